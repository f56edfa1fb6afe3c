//! Lists the objects in a Terraform or OpenTofu state.

use serde_json::Value as Json;

use super::StoredObject;
use crate::terraform_state::{Instance, ResourceSummary, Summary};

/// The type of the generic resource, whose `path` is its script.
const GENERIC_TYPE: &str = "denobridge_resource";

/// Returns the instances of managed resources, including tainted and deposed ones.
pub fn to_objects(state: Summary) -> Vec<StoredObject> {
    let mut objects = Vec::new();
    for resource in state.resources.into_iter().filter(ResourceSummary::is_managed) {
        for instance in &resource.instances {
            let Some(id) = instance.id() else { continue };

            objects.push(StoredObject {
                address: resource.instance_address(instance),
                type_name: resource.type_name.clone(),
                id: id.to_owned(),
                script: instance.path().filter(|_| resource.type_name == GENERIC_TYPE).map(str::to_owned),
                provider_id: None,
                is_superseded: instance.is_superseded(),
                scalars: instance.scalars(),
            });
        }
    }
    objects
}

/// Returns the type, the script and the attributes of each managed instance that has this ID.
pub fn with_id(state: Summary<Instance<Json>>, id: &str) -> Vec<(StoredObject, Json)> {
    let mut objects = Vec::new();
    for resource in state.resources.into_iter().filter(|resource| resource.mode == "managed") {
        let instances = resource.instances.into_iter().filter_map(|instance| instance.attributes);

        for attributes in instances.filter(|attributes| attributes["id"] == id) {
            let script = attributes["path"].as_str().filter(|_| resource.type_name == GENERIC_TYPE).map(str::to_owned);
            let type_name = resource.type_name.clone();
            objects
                .push((StoredObject { type_name, id: id.to_owned(), script, ..StoredObject::default() }, attributes));
        }
    }
    objects
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn lists_managed_instances() {
        let attributes = json!({ "id": "x", "path": "a.ts" });
        let instances = json!([
            { "index_key": 0, "attributes": attributes },
            { "index_key": 1, "attributes": attributes, "status": "tainted" },
            { "index_key": 1, "attributes": attributes, "deposed": "00000001" },
        ]);
        let state = json!({ "version": 4, "resources": [
            { "mode": "managed", "module": "module.app", "type": "ci_queue", "name": "a", "instances": instances },
            { "mode": "data", "type": "ci_queue", "name": "b", "instances": instances },
            { "mode": "managed", "type": GENERIC_TYPE, "name": "c", "instances": [{ "attributes": attributes }] },
        ]});

        let objects = to_objects(Summary::from_slice(state.to_string().as_bytes()).unwrap());

        let summary = objects.iter().map(|object| (&*object.address, object.is_superseded, object.script.as_deref()));
        assert_eq!(
            Vec::from_iter(summary),
            [
                ("module.app.ci_queue.a[0]", false, None),
                ("module.app.ci_queue.a[1]", true, None),
                ("module.app.ci_queue.a[1]", true, None),
                ("denobridge_resource.c", false, Some("a.ts")),
            ]
        );
    }
}

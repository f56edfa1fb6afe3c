//! Lists the objects in a Terraform or OpenTofu state.

use denobridge_core::hinted::Hinted;
use serde::Deserialize;
use serde_json::Value as Json;

use super::StoredObject;
use crate::terraform_state::State;

/// The type of the generic resource, whose `path` is its script.
const GENERIC_TYPE: &str = "denobridge_resource";

#[derive(Default, Deserialize)]
#[serde(default)]
struct Attributes {
    id: Json,
    path: Json,
}

/// Returns the instances of managed resources, including tainted and deposed ones.
pub fn parse(state: &[u8]) -> Result<Vec<StoredObject>, Hinted> {
    let state = State::<Attributes>::from_slice(state).map_err(|error| Hinted::new(error.to_string()))?;

    let mut objects = Vec::new();
    for resource in state.resources.iter().filter(|resource| resource.is_managed()) {
        for instance in &resource.instances {
            let Some(attributes) = &instance.attributes else { continue };
            let Some(id) = attributes.id.as_str() else { continue };

            objects.push(StoredObject {
                address: resource.instance_address(instance),
                type_name: resource.type_name.clone(),
                id: id.to_owned(),
                script: attributes.path.as_str().filter(|_| resource.type_name == GENERIC_TYPE).map(str::to_owned),
                provider_id: None,
                is_superseded: instance.deposed.is_some() || instance.status.as_deref() == Some("tainted"),
            });
        }
    }
    Ok(objects)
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

        let objects = parse(state.to_string().as_bytes()).unwrap();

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

//! Infers resource addresses from the local state file, because Terraform does not send them to providers.

use std::collections::HashMap;
use std::path::Path;
use std::sync::Arc;

use denobridge_hosts::terraform_state::{ResourceSummary, Summary};

/// The size of the largest state file to index. Inferring addresses from a larger file would take too long.
const MAX_FILE_BYTES: u64 = 64 << 20;

/// Maps a resource type and ID to the resource's address, or to `None` if several resources share that ID.
#[derive(Debug, Default)]
pub(crate) struct AddressIndex(HashMap<(String, String), Option<ResourceAddress>>);

/// An address and the module that it is in.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct ResourceAddress {
    pub(crate) address: Arc<str>,
    pub(crate) module: Option<Arc<str>>,
    pub(crate) name: Arc<str>,
}

/// Reads a file unless it exceeds `MAX_FILE_BYTES`.
fn read_if_small(path: &Path) -> Option<Vec<u8>> {
    if path.metadata().ok()?.len() > MAX_FILE_BYTES {
        return None;
    }
    std::fs::read(path).ok()
}

impl AddressIndex {
    /// Indexes a state file. A missing or unreadable file gives an empty index.
    pub(crate) fn read(path: Option<&Path>) -> Self {
        let state = path.and_then(read_if_small).and_then(|contents| Summary::from_slice(&contents).ok());
        let Some(state) = state else { return Self::default() };

        let mut addresses = HashMap::new();
        for resource in state.resources.into_iter().filter(ResourceSummary::is_managed) {
            for instance in &resource.instances {
                let Some(id) = instance.id() else { continue };
                let address = ResourceAddress {
                    address: resource.instance_address(instance).into(),
                    module: resource.module.as_deref().map(Into::into),
                    name: resource.name.as_str().into(),
                };

                // An ID that several objects share identifies none of them.
                addresses
                    .entry((resource.type_name.clone(), id.to_owned()))
                    .and_modify(|existing| *existing = None)
                    .or_insert(Some(address));
            }
        }

        Self(addresses)
    }

    /// Returns the address of the object with this type and ID, unless there are several.
    pub(crate) fn find(&self, type_name: &str, id: &str) -> Option<&ResourceAddress> {
        self.0.get(&(type_name.to_owned(), id.to_owned()))?.as_ref()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn ambiguous_ids_have_no_address() {
        let dir = tempfile::tempdir().unwrap();
        let path = dir.path().join("terraform.tfstate");
        let state = serde_json::json!({ "version": 4, "resources": [
            { "mode": "managed", "type": "t", "name": "a", "instances": [
                { "index_key": "x", "attributes": { "id": "1" } }, { "index_key": 2, "attributes": { "id": "2" } } ] },
            { "mode": "managed", "type": "t", "name": "b", "module": "module.m[0]", "instances": [
                { "attributes": { "id": "3" } }, { "attributes": { "id": "1" } }, { "attributes": {} } ] },
            { "mode": "data", "type": "t", "name": "c", "instances": [ { "attributes": { "id": "4" } } ] },
        ]});
        std::fs::write(&path, state.to_string()).unwrap();
        let addresses = AddressIndex::read(Some(&path));
        let find = |id| addresses.find("t", id).map(|address| address.address.to_string());
        assert_eq!(find("1"), None, "two objects have it");
        assert_eq!(find("2").as_deref(), Some("t.a[2]"));
        assert_eq!(find("3").as_deref(), Some("module.m[0].t.b"));
        assert_eq!(find("4"), None, "a data source");
        assert_eq!(addresses.find("t", "3").unwrap().module.as_deref(), Some("module.m[0]"));
        assert!(AddressIndex::read(None).0.is_empty());
    }
}

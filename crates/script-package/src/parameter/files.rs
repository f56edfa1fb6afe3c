//! The part of a parameter that describes each script.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use crate::folder::ScriptIndex;

/// The requested permissions, by file.
type Requests = BTreeMap<String, Vec<String>>;

/// The components and permissions of a package's scripts.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub(super) struct StoredFiles {
    scripts: ScriptIndex,
    /// Each distinct list of permissions. The scripts of a generated package all request the same ones.
    permissions: Vec<PermissionGroup>,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
struct PermissionGroup {
    asks: Vec<String>,
    files: Vec<String>,
}

impl StoredFiles {
    pub(super) fn new(scripts: ScriptIndex, requests: Requests) -> Self {
        let mut groups: BTreeMap<Vec<String>, Vec<String>> = BTreeMap::new();
        for (file, asks) in requests {
            groups.entry(asks).or_default().push(file);
        }

        let permissions = groups.into_iter().map(|(asks, files)| PermissionGroup { asks, files }).collect();
        Self { scripts, permissions }
    }

    /// Returns the arguments of [`Self::new`].
    pub(super) fn into_parts(self) -> (ScriptIndex, Requests) {
        let mut requests = Requests::new();
        for PermissionGroup { asks, files } in self.permissions {
            requests.extend(files.into_iter().map(|file| (file, asks.clone())));
        }

        (self.scripts, requests)
    }
}

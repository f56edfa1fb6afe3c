//! Finds the permission requests that the user reviewed when the SDK was generated.

use denobridge_script_provider::package::{PackageScript, ScriptPackage, former_names};

use crate::parameter::StoredMetadata;

/// Returns the reviewed requests of a script, which may have been renamed since.
///
/// A stack keeps its old SDK's parameter until an update finishes, so regenerating the SDK does not reach a refresh.
pub(super) fn requests(package: &ScriptPackage, script: &PackageScript, metadata: &StoredMetadata) -> Vec<String> {
    let names = former_names::all_names(script);
    let former_file = names.iter().find_map(|name| metadata.scripts.defining_file(name));
    if let Some(requests) = metadata.asks.get(former_file.unwrap_or(&script.file)) {
        return requests.clone();
    }

    let is_renamed = |file: &String| package.scripts.iter().all(|script| script.file != *file);
    if former_file.is_some() || !metadata.asks.keys().any(is_renamed) {
        return Vec::new();
    }

    // The type was renamed too. The parameter does not store `*`, but those requests are the ones that all scripts had.
    let has_unprivileged_script = package
        .scripts
        .iter()
        .any(|script| metadata.scripts.contains(&script.file) && !metadata.asks.contains_key(&script.file));
    let is_shared = |entry: &&String| metadata.asks.values().all(|requests| requests.contains(entry));
    script.asks.iter().filter(|entry| !has_unprivileged_script && is_shared(entry)).cloned().collect()
}

#[cfg(test)]
mod tests {
    use serde_json::{Value as Json, json};

    use super::*;
    use crate::folder::ScriptIndex;

    fn script(file: &str, name: &str, asks: &[&str]) -> Json {
        json!({ "file": file, "location": file, "asks": asks, "description": { "kind": "resource", "name": name } })
    }

    /// Returns the reviewed requests of the first script, for an SDK that was generated from `topic.ts` and `user.ts`.
    fn reviewed(scripts: &[Json]) -> Vec<String> {
        let package = |scripts: &[Json]| -> ScriptPackage {
            serde_json::from_value(json!({ "name": "infra", "version": "1.0.0", "scripts": scripts })).unwrap()
        };
        let before = package(&[script("topic.ts", "Topic", &["read", "net"]), script("user.ts", "User", &["read"])]);

        let mut metadata = StoredMetadata::new(before.name.clone(), before.version.clone());
        metadata.asks = super::super::requested_permissions(&before);
        metadata.scripts = ScriptIndex::from_package(&before);

        let after = package(scripts);
        requests(&after, &after.scripts[0], &metadata)
    }

    #[test]
    fn requests_follow_renamed_script() {
        let asks = ["read", "net", "run"];

        assert_eq!(reviewed(&[script("channel.ts", "Topic", &asks)]), ["read", "net"]);
        assert_eq!(reviewed(&[script("channel.ts", "Channel", &asks)]), ["read"]);
    }

    #[test]
    fn added_script_needs_review() {
        let added = script("channel.ts", "Channel", &["read"]);

        assert!(reviewed(&[added, script("topic.ts", "Topic", &[]), script("user.ts", "User", &[])]).is_empty());
    }
}

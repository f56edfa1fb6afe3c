//! Warns if an SDK no longer matches the scripts of its package.

use std::collections::BTreeMap;

use denobridge_core::hinted::Hinted;

use super::summary_cache::SummaryCache;
use crate::api_summary::{ApiChanges, ApiSummary};
use crate::folder::SkippedFiles;
use crate::parameter::StoredMetadata;

/// Describes the differences between the SDK and the scripts that loaded. `command` regenerates the SDK, and the
/// keys of `renamed` are the former names of resources.
pub(super) fn warnings(
    metadata: &StoredMetadata,
    current_api: &ApiSummary,
    renamed: &BTreeMap<String, String>,
    summaries: &SummaryCache,
    skipped: &SkippedFiles,
    command: &str,
) -> Vec<String> {
    let package = &metadata.name;

    let mut warnings = Vec::new();
    for (file, reason) in skipped {
        warnings.push(format!("skipping {file} in the package {package}:\n{reason}"));
    }

    for resource in metadata.offer.missing_resources(current_api).filter(|name| !renamed.contains_key(*name)) {
        // A skipped script is broken. Otherwise, the resource may have been removed on purpose.
        let file = metadata.scripts.defining_file(resource).map_or("its script", String::as_str);
        let hint = if skipped.contains_key(file) {
            format!("fix {file}")
        } else {
            format!(
                "restore {file} if any stack still has resources of this type. Otherwise, regenerate the SDK: {command}"
            )
        };
        let message = format!("the resource {resource} of the package {package} is unavailable");
        warnings.push(Hinted::new(message).or_hint(hint).to_string());
    }

    // Regenerating the SDK is the wrong advice while scripts are broken or missing, or if they cannot have changed.
    let is_pinned = metadata.embedded().is_some() || metadata.pin.is_some();
    if warnings.is_empty()
        && !is_pinned
        && let Some(message) = describe_changes(metadata, current_api, summaries)
    {
        warnings.push(Hinted::new(message).or_hint(format!("regenerate the SDK: {command}")).to_string());
    }

    warnings
}

/// Describes the changes since SDK generation, or returns `None` if there are none.
fn describe_changes(metadata: &StoredMetadata, current_api: &ApiSummary, summaries: &SummaryCache) -> Option<String> {
    let package = &metadata.name;

    // A parameter without a digest has the complete summary.
    let Some(digest) = &metadata.digest else { return list_all_changes(package, &metadata.offer.diff(current_api)) };

    if *digest == current_api.digest() {
        // The SDK may come from another machine. Cache its summary while the scripts still match.
        if !summaries.contains(digest) {
            summaries.store(current_api);
        }

        let has_other_secrets =
            metadata.secrets_digest.as_ref().is_some_and(|digest| *digest != current_api.secrets_digest());
        return has_other_secrets.then(|| {
            format!("the sensitive properties of the package {package} have changed since its SDK was generated")
        });
    }

    if let Some(earlier_api) = summaries.load(digest) {
        return list_all_changes(package, &earlier_api.diff(current_api));
    }

    let changes = metadata.offer.diff(&current_api.outline());
    if changes.is_empty() {
        return Some(format!("the properties of the package {package} have changed since its SDK was generated"));
    }

    let heading = format!("the package {package} has changed since its SDK was generated; the changes include:");
    Some(with_changes(heading, &changes))
}

fn list_all_changes(package: &str, changes: &ApiChanges) -> Option<String> {
    if changes.is_empty() {
        return None;
    }

    let heading = if changes.breaking.is_empty() {
        format!("the package {package} has changed since its SDK was generated; the SDK is missing these additions:")
    } else {
        format!("the package {package} has breaking changes since its SDK was generated:")
    };
    Some(with_changes(heading, changes))
}

fn with_changes(heading: String, changes: &ApiChanges) -> String {
    let mut lines = vec![heading];
    lines.extend(changes.breaking.iter().chain(&changes.new).map(|change| format!("  {change}")));
    lines.join("\n")
}

#[cfg(test)]
mod tests {
    use serde_json::{Value as Json, json};

    use super::*;

    const NO_CACHE: SummaryCache = SummaryCache { dir: None };

    fn api(note_inputs: &Json, functions: &Json) -> ApiSummary {
        let resources = json!({ "notes:index:Note": { "inputProperties": note_inputs } });
        ApiSummary::from_schema(&json!({ "resources": resources, "functions": functions }))
    }

    fn original_api() -> ApiSummary {
        api(&json!({ "size": { "type": "integer" } }), &json!({}))
    }

    fn changed_api() -> ApiSummary {
        api(&json!({ "size": { "type": "string" } }), &json!({}))
    }

    fn new_metadata() -> StoredMetadata {
        let mut metadata = StoredMetadata::new("notes".to_owned(), "1.0.0".to_owned());
        metadata.set_api(&original_api());
        metadata
    }

    #[test]
    fn ignores_changed_descriptions() {
        let described = api(&json!({ "size": { "type": "integer", "description": "In bytes." } }), &json!({}));

        assert_eq!(describe_changes(&new_metadata(), &described, &NO_CACHE), None);
    }

    #[test]
    fn digest_detects_changes_without_cache() {
        let message = describe_changes(&new_metadata(), &changed_api(), &NO_CACHE).unwrap();
        assert_eq!(message, "the properties of the package notes have changed since its SDK was generated");

        let with_function = api(&json!({}), &json!({ "notes:index:getNote": {} }));
        let message = describe_changes(&new_metadata(), &with_function, &NO_CACHE).unwrap();
        assert!(message.ends_with("the changes include:\n  function getNote was added"), "{message}");
    }

    #[test]
    fn earlier_run_enables_details() {
        let dir = tempfile::tempdir().unwrap();
        let summaries = SummaryCache { dir: Some(dir.path().join("new")) };
        assert_eq!(describe_changes(&new_metadata(), &original_api(), &summaries), None);

        let message = describe_changes(&new_metadata(), &changed_api(), &summaries).unwrap();
        assert!(message.ends_with("`size` of resource Note changed from integer to string"), "{message}");
    }

    #[test]
    fn released_parameter_keeps_details() {
        let mut metadata = StoredMetadata::new("notes".to_owned(), "1.0.0".to_owned());
        metadata.offer = original_api();

        let message = describe_changes(&metadata, &changed_api(), &NO_CACHE).unwrap();
        assert!(message.ends_with("`size` of resource Note changed from integer to string"), "{message}");
    }

    #[test]
    fn changed_secret_makes_only_a_new_sdk_stale() {
        let marked = api(&json!({ "size": { "type": "integer", "secret": true } }), &json!({}));
        let mut metadata = new_metadata();

        let message = describe_changes(&metadata, &marked, &NO_CACHE).unwrap();
        assert_eq!(message, "the sensitive properties of the package notes have changed since its SDK was generated");

        metadata.secrets_digest = None;
        assert_eq!(describe_changes(&metadata, &marked, &NO_CACHE), None);

        metadata.set_api(&marked);
        assert_eq!(describe_changes(&metadata, &marked, &NO_CACHE), None);
    }
}

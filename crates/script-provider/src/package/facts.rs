//! Component-level metadata, which a script declares in the `x-component` keyword of its props schema.

use std::collections::BTreeMap;

use denobridge_deno::lifecycle::Lifecycle;
use serde::Deserialize;
use serde_json::Value as Json;

use super::{Description, ScriptPackage};

/// The number of scripts that one warning names.
const MAX_NAMED_FILES: usize = 5;

/// The metadata that a script declares about its component.
#[derive(Clone, Debug, Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct Facts {
    /// Problems in the script that do not prevent it from running.
    pub warnings: Vec<String>,
    /// A message for each option that differs from a valid one by a letter.
    pub misspellings: Vec<String>,
    /// Other problems that stop an author's commands, but not the package's users.
    pub errors: Vec<String>,
    /// A message with hints for each fact about the server that a call can need, and that the script does not declare.
    pub missing_facts: Vec<String>,
    /// The format of the ID, such as `{project}/{id}`.
    pub import_id: Option<String>,
    /// Whether a refresh passes `revision` to `read`.
    pub shares_reads: bool,
    /// The stored fixes, if the script imports them.
    pub fixes: Option<Json>,
    /// Additional metadata, if the component is a `RestResource`.
    pub rest: Option<RestFacts>,
}

/// The metadata of a `RestResource`.
#[derive(Clone, Debug, Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct RestFacts {
    /// The placeholders of the ID.
    pub id_parts: Vec<String>,
    /// The props that select the collection.
    pub parents: Vec<String>,
    /// Whether the API, or each parent, has only one such object.
    pub is_singleton: bool,
    /// Whether a create may take over an existing object.
    pub overwrites: bool,
    /// The props that cannot be changed after creation.
    pub create_only: Vec<String>,
    /// Whether an update replaces the whole object with the props.
    pub update_drops_fields: bool,
    /// Whether an update leaves out unchanged props.
    pub omits_unchanged: bool,
    /// The HTTP method for updates, or `None` if updates are disabled or implemented by a function.
    pub update_method: Option<String>,
    /// Whether every change of the configuration replaces the object, although no prop is marked `x-replaces`.
    pub replaces_on_change: bool,
    /// Whether the object remains after a delete by design.
    pub delete_resets: bool,
    /// The paths that may work as `verifyPath`, best first.
    pub verify_candidates: Vec<String>,
}

/// The result of the last `denobridge check --probe --fix`, as the fixes file records it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Verification {
    /// No result is stored, as is usual for a hand-written script.
    Unrecorded,
    /// The resource has not passed the probes.
    Unverified,
    /// The resource passed the probes, which did not exercise these props.
    Partial(Vec<String>),
    /// The resource passed the probes, which exercised every prop.
    Verified,
}

impl Verification {
    /// Returns the label for the resource's documentation, if it needs one.
    pub fn note(&self) -> Option<String> {
        match self {
            Self::Unrecorded | Self::Verified => None,
            Self::Unverified => {
                Some("**Unverified:** this resource has not passed `denobridge check --probe`.".to_owned())
            }
            Self::Partial(untested) => Some(format!(
                "**Partly verified:** `denobridge check --probe` did not test `{}`.",
                untested.join("`, `")
            )),
        }
    }
}

impl Facts {
    /// Reads a component's metadata. Returns the default if the keyword is missing or malformed.
    pub fn of(description: &Description) -> Self {
        description
            .props
            .as_ref()
            .and_then(|props| props.get("x-component"))
            .and_then(|facts| Self::deserialize(facts).ok())
            .unwrap_or_default()
    }

    /// Returns `true` if `modifyPlan` and `update` need to know whether the object was created or imported.
    pub(super) fn needs_origin(description: &Description) -> bool {
        description.props.as_ref().is_some_and(|props| props["x-component"]["needsOrigin"] == true)
    }

    /// Returns the methods and options of a resource, or `None` if it has no props schema to declare them in.
    pub fn lifecycle(description: &Description) -> Option<Lifecycle> {
        description.props.as_ref().map(|props| Lifecycle::from_json(&props["x-component"]))
    }

    /// Returns the label that the resource's fixes give it.
    pub fn verification(&self) -> Verification {
        let Some(fixes) = &self.fixes else { return Verification::Unrecorded };
        let untested = Vec::<String>::deserialize(&fixes["untested"]).unwrap_or_default();

        match fixes["verified"].as_bool() {
            _ if !untested.is_empty() => Verification::Partial(untested),
            Some(true) => Verification::Verified,
            Some(false) => Verification::Unverified,
            None => Verification::Unrecorded,
        }
    }
}

/// Returns a warning for each fact that a resource has not declared, with the scripts that lack it.
pub fn missing_fact_warnings(package: &ScriptPackage) -> Vec<String> {
    let mut files_by_message = BTreeMap::<_, Vec<_>>::new();
    for script in &package.scripts {
        for message in Facts::of(&script.description).missing_facts {
            files_by_message.entry(message).or_default().push(script.file.as_str());
        }
    }

    let format = |(message, files): (String, Vec<&str>)| match files.split_at_checked(MAX_NAMED_FILES) {
        Some((named, others @ [_, ..])) => format!("{} and {} more: {message}", named.join(", "), others.len()),
        _ => format!("{}: {message}", files.join(", ")),
    };
    files_by_message.into_iter().map(format).collect()
}

/// Returns `true` if a script sets the flag `name` in `x-component`.
pub(super) fn has_flag(description: &Description, name: &str) -> bool {
    description.props.as_ref().is_some_and(|props| props["x-component"][name] == true)
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn verification(fixes: Json) -> Verification {
        Facts { fixes: Some(fixes), ..Facts::default() }.verification()
    }

    #[test]
    fn released_labels_keep_their_meaning() {
        assert_eq!(verification(json!({})), Verification::Unrecorded);
        assert_eq!(verification(json!({ "verified": true })), Verification::Verified);
        assert_eq!(verification(json!({ "verified": false })), Verification::Unverified);
    }

    #[test]
    fn label_names_untested_props() {
        let note = verification(json!({ "verified": false, "untested": ["tags", "rules.port"] })).note();
        assert_eq!(note.unwrap(), "**Partly verified:** `denobridge check --probe` did not test `tags`, `rules.port`.");
    }
}

//! Maps the diagnostics of scripts to typed attributes.

use denobridge_core::cty::{Path, PathStep};
use denobridge_core::hinted::Hinted;
use denobridge_core::{Diagnostic, Diagnostics};

use super::AttributeLayout;
use super::layout::WRITE_ONLY_VERSION;
use crate::client;
use crate::package::schema::{TypeMismatch, resolve_path};

impl AttributeLayout {
    /// Rewrites the attribute paths of a script's diagnostics.
    pub(crate) fn remap_diagnostics(&self, diagnostics: Diagnostics) -> Diagnostics {
        diagnostics
            .into_iter()
            .map(|diagnostic| {
                let path = self.remap_path(&diagnostic.attribute);
                let (attribute, detail) = client::display_location(path, diagnostic.detail);
                Diagnostic { attribute, detail, ..diagnostic }
            })
            .collect()
    }

    /// Converts the path of a prop or an output to a typed one, or to the root if there is none.
    pub(crate) fn remap_path(&self, path: &Path) -> Path {
        let Some((PathStep::Attribute(first), rest)) = path.steps().split_first() else { return Path::root() };
        let steps: Vec<String> = rest.iter().filter_map(step_name).collect();

        match &**first {
            "props" => resolve_path(&self.props, &steps).path,
            "write_only_props" => resolve_path(&self.write_only, &steps).path,
            "state" | "result" => resolve_path(&self.state, &steps).path,
            "sensitive_state" | "sensitive_result" => resolve_path(&self.sensitive, &steps).path,
            "id" => Path::root().attribute("id"),
            "write_only_props_version" if self.tracks_write_only_props() => Path::root().attribute(WRITE_ONLY_VERSION),
            _ => Path::root(),
        }
    }
}

fn step_name(step: &PathStep) -> Option<String> {
    match step {
        PathStep::Attribute(name) | PathStep::Key(name) => Some(name.to_string()),
        PathStep::Index(index) => Some(index.to_string()),
        PathStep::Element(_) => None,
    }
}

/// Returns an error for a response that violates the schema. `note` explains which values were stored anyway.
pub(super) fn mismatch_error(mismatches: &[TypeMismatch], file: &str, method: &str, note: &str) -> Option<Diagnostic> {
    let messages: Vec<String> = match mismatches {
        [] => return None,
        [mismatch] => vec![format!("{mismatch}.")],
        _ => mismatches.iter().map(|mismatch| format!("\n  - {mismatch}")).collect(),
    };

    let message =
        format!("The response of script {file} to \"{method}\" does not match its schema: {}{note}", messages.concat());
    let detail = Hinted::new(message).or_hint("correct the returned value or the schema").spaced();
    Some(Diagnostic::error("The response does not match the schema", detail))
}

/// Warns about response fields that have no attribute.
pub(super) fn undeclared_fields_warning(names: &[String], file: &str, method: &str) -> Option<Diagnostic> {
    if names.is_empty() {
        return None;
    }

    let message = format!(
        "Script {file} returned fields from \"{method}\" that its schema does not declare: {}. They are not stored.",
        names.join(", ")
    );
    let hint = "add the fields to the schema, or remove them from the response";
    let detail = Hinted::new(message).or_hint(hint).spaced();
    Some(Diagnostic::warning("Undeclared response fields ignored", detail))
}

/// Warns about server-chosen props that are missing because `read` failed after `method`.
pub(super) fn failed_read_warning(paths: &[Path], file: &str, method: &str) -> Diagnostic {
    let message = format!(
        "Script {file} could not read the object after \"{method}\", so {} {} stored as null until the next refresh. \
         Dependent resources receive null too.",
        format_paths(paths),
        if paths.len() == 1 { "is" } else { "are" }
    );
    let hint = format!("wait in \"{method}\" until the object can be read, or return these values in its state");
    let detail = Hinted::new(message).or_hint(hint).spaced();
    Diagnostic::warning("Server-chosen values are missing", detail)
}

/// Warns about props that fall back to their defaults because `read` omitted them.
pub(super) fn reset_to_default_warning(paths: &[Path], file: &str) -> Option<Diagnostic> {
    if paths.is_empty() {
        return None;
    }

    let message = format!(
        "Script {file} did not return {} from \"read\", so the default replaces the stored value.",
        format_paths(paths)
    );
    let hint = "return every prop that has a default. If the API cannot return it, mark it \"x-unreadable\": true";
    let detail = Hinted::new(message).or_hint(hint).spaced();
    Some(Diagnostic::warning("Props reset to their defaults", detail))
}

/// The summary of the warning about a removed attribute that the plan does not reset.
pub const KEPT_VALUE_SUMMARY: &str = "Removed attribute is not reset";

/// Warns about a server-chosen attribute that was removed from the configuration, and that the plan does not reset.
pub(super) fn kept_value_warning(name: &str) -> Diagnostic {
    let detail = format!(
        "`{name}` was removed from the configuration, but the provider cannot reset it, so the server may keep its \
         current value. Set it to the value that you want. Otherwise, this warning ends after the next update of the \
         resource."
    );
    Diagnostic::warning(KEPT_VALUE_SUMMARY, detail)
}

fn format_paths(paths: &[Path]) -> String {
    paths.iter().map(|path| format!("`{path}`")).collect::<Vec<_>>().join(", ")
}

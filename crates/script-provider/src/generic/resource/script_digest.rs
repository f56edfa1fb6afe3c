//! Opt-in detection of script changes. `script_digest` holds a digest of the file at `path`, excluding its imports.

use std::path::PathBuf;

use denobridge_core::Diagnostic;
use denobridge_core::cty::{Path, Type, Value};
use denobridge_core::hinted::Hinted;
use denobridge_core::planning::same_value;
use denobridge_framework::{PlanEdit, PlanKind};
use sha2::{Digest as _, Sha256};

use crate::client::attribute;
use denobridge_deno::command::Location;

/// The attribute that enables detection.
pub(super) const DETECT_SCRIPT_CHANGES: &str = "detect_script_changes";
/// The attribute that holds the digest.
const SCRIPT_DIGEST: &str = "script_digest";

pub(super) fn is_enabled(object: &Value) -> bool {
    attribute(object, DETECT_SCRIPT_CHANGES).as_bool() == Some(true)
}

/// Returns a warning if detection is enabled for a script that is not a local file.
pub(super) fn ineffective_warning(config: &Value) -> Option<Diagnostic> {
    let script = attribute(config, "path").as_str().filter(|_| is_enabled(config))?;
    if !matches!(Location::parse(script, ".".as_ref()), Ok(Location::Remote(_))) {
        return None;
    }

    let message = "`detect_script_changes` has no effect, because `path` is not a local file.";
    let hint =
        "remove `detect_script_changes`. To update the object for a new script, put a version in `path` or `props`.";
    let warning = Diagnostic::warning("Script changes are not detected", Hinted::new(message).or_hint(hint).spaced());
    Some(warning.at(Path::root().attribute(DETECT_SCRIPT_CHANGES)))
}

/// Returns the digest to plan, if it is known. A changed digest alone causes an update.
///
/// A new digest stays unknown until apply. Otherwise, editing the script between plan and apply would make the host
/// report an inconsistent result as a provider bug.
pub(super) fn planned_digest(plan: &mut PlanEdit) -> Option<Value> {
    if plan.kind() == PlanKind::Delete {
        return None;
    }

    let prior = attribute(plan.prior(), SCRIPT_DIGEST);
    let digest = current_digest(plan.planned(), prior)?;
    if digest.is_null() || same_value(prior, &digest) {
        return Some(digest);
    }

    if plan.kind() == PlanKind::Update && digests_differ(prior, &digest) && !plan.has_changes() {
        plan.expect_changes();
    }
    None
}

pub(super) fn set(plan: &mut PlanEdit, digest: Value) {
    plan.set(SCRIPT_DIGEST, digest);
}

/// Returns `true` if the script differs from the one that last created or updated the object.
pub(super) fn has_changed(prior: &Value, planned: &Value) -> bool {
    digests_differ(attribute(prior, SCRIPT_DIGEST), attribute(planned, SCRIPT_DIGEST))
}

/// Returns `true` if both digests are set and differ. Recording the first digest is not a change.
fn digests_differ(prior: &Value, planned: &Value) -> bool {
    !prior.is_null() && !planned.is_null() && !same_value(prior, planned)
}

/// Fills in a digest that was unknown in the plan.
pub(super) fn resolve_unknown(object: Value) -> Value {
    if attribute(&object, SCRIPT_DIGEST).is_known() {
        return object;
    }

    let null = Value::null(Type::String);
    let digest = current_digest(&object, &null).unwrap_or(null);
    object.with_attribute(SCRIPT_DIGEST, digest)
}

/// Returns the current digest: null if detection is off, and `None` if it is unknown.
fn current_digest(object: &Value, prior: &Value) -> Option<Value> {
    let enabled = attribute(object, DETECT_SCRIPT_CHANGES);
    if !enabled.is_known() || !attribute(object, "path").is_known() {
        return None;
    }
    if !is_enabled(object) {
        return Some(Value::null(Type::String));
    }

    let script = attribute(object, "path").as_str()?;
    match file_digest(script) {
        Some(digest) => Some(Value::string(digest)),
        // A missing script fails with a better error when it is called.
        None => Some(prior.clone()),
    }
}

/// Returns the absolute path of a script, if it is a local file.
pub(super) fn local_file(script: &str) -> Option<PathBuf> {
    let current_dir = std::env::current_dir().ok()?;
    let location = Location::parse(script, &current_dir).ok()?;
    location.file().map(std::path::Path::to_owned)
}

fn file_digest(script: &str) -> Option<String> {
    let contents = std::fs::read(local_file(script)?).ok()?;

    let hash = Sha256::digest(contents);
    Some(format!("sha256:{}", hex::encode(hash)))
}

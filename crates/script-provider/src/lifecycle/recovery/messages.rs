//! The diagnostics about existing objects, with the names and commands of the current tool.

use denobridge_core::hinted::{HintLine, Hinted};
use denobridge_core::url::redact_urls;
use denobridge_core::{Call, Diagnostic, Diagnostics};
use denobridge_hosts::tool::Tool;
use denobridge_process::shell;
use serde_json::json;

use super::resume::INTERRUPTED;
use super::{ADOPT_VARIABLE, Comparison, EXISTS_SUMMARY};
use crate::client::Script;

const MAY_EXIST_SUMMARY: &str = "The object may already exist";
const REFUSAL_SUMMARY: &str = "Failed to adopt the existing object";

/// The hint for a create that ended without a response, in a script without `find`.
pub(super) const DEFINE_FIND_HINT: &str = "look for the object before you retry, and import or delete it. If the script \
    defines \"find\" and \"read\", the next run finds the object instead of creating another";

/// The same hint if `find` has returned another object.
pub(super) const CHECK_SERVER_HINT: &str = "check the server before you retry, and delete the new object if it exists. \
    \"find\" returned an older object, so the next run may not find the new one";

/// The same hint for any other script with `find`.
pub(super) fn retry_hint(script: &Script) -> String {
    format!("run again with {}. If \"find\" returns the object, that run adopts it", adopt_setting(script))
}

fn tool(script: &Script) -> Tool {
    script.runner.ownership.tool()
}

fn adopt_setting(script: &Script) -> String {
    format!("{ADOPT_VARIABLE}={}", script.type_name())
}

/// Returns the instruction to import an object.
fn import_step(script: &Script, id: &str) -> String {
    let mut import_id = id.to_owned();

    if script.resource_type.as_ref().is_some_and(|resource_type| resource_type.is_generic()) {
        let granted = &script.spec.permissions;
        let permissions = if granted.all { json!({ "all": true }) } else { json!({ "allow": granted.allow }) };
        import_id =
            json!({ "id": id, "path": redact_urls(&script.spec.script), "permissions": permissions }).to_string();
    }

    match tool(script) {
        Tool::Pulumi => format!("set the resource option `import` to {import_id:?}"),
        tool => format!("run `{} import ADDRESS {}`", tool.executable_name(), shell::quote(&import_id)),
    }
}

fn exists_error(message: String, hint: String) -> Diagnostic {
    Diagnostic::error(EXISTS_SUMMARY, Hinted::new(message).or_hint(hint).spaced())
}

/// `is_recorded` is whether an interrupted create with these props has a record.
pub(super) fn lost_error(script: &Script, id: &str, is_recorded: bool) -> Diagnostic {
    let setting = if is_recorded { format!("{ADOPT_VARIABLE}={INTERRUPTED}") } else { adopt_setting(script) };
    let message = format!(
        "Script {} found the object {id:?}, so nothing was created. An interrupted run may have left it.",
        redact_urls(&script.spec.script)
    );
    let hint = format!(
        "if no other project manages the object, adopt it by running once with {setting}. To import it instead, {}",
        import_step(script, id)
    );
    exists_error(message, hint)
}

/// The reason why a create does not adopt the object of a record.
pub(super) enum Doubt {
    /// Nothing proves that the object belongs to this resource.
    Unproven,
    /// Only the response to its create had some of its outputs.
    Incomplete,
    /// `read` does not find it.
    Missing,
    /// `read` fails with these errors.
    Unreadable(Diagnostics),
}

/// Returns the errors that stop a create once, because an interrupted one may have made its object.
pub(super) fn interrupted_errors(script: &Script, id: Option<&str>, doubt: Doubt) -> Diagnostics {
    let (problem, fix) = match (id, &doubt) {
        (Some(id), Doubt::Missing) => (
            format!(
                "An interrupted run created the object {id:?} with these props, but the server does not return it."
            ),
            format!(
                "if the object is not visible yet, wait until it is, and run once with {ADOPT_VARIABLE}={INTERRUPTED}. \
                 If it was deleted, or belongs to another provider configuration, run again without that variable"
            ),
        ),
        (Some(id), Doubt::Unreadable(_)) => (
            format!("An interrupted run created the object {id:?} with these props, but reading it failed."),
            format!(
                "fix the cause of the failed read, and run once with {ADOPT_VARIABLE}={INTERRUPTED}. If the object was \
                 deleted, run again without that variable"
            ),
        ),
        (Some(id), Doubt::Incomplete) => (
            format!("An interrupted run created the object {id:?} with these props, and lost its unreadable outputs."),
            format!(
                "if no other project manages the object, delete it. To keep it without those outputs, {}",
                import_step(script, id)
            ),
        ),
        (Some(id), Doubt::Unproven) => (
            format!("An interrupted run created the object {id:?} with these props, but the state lacks it."),
            format!(
                "if no other project manages the object, adopt it by running once with {ADOPT_VARIABLE}={INTERRUPTED}. \
                 To import it instead, {}",
                import_step(script, id)
            ),
        ),
        (None, _) => (
            "An earlier create with these props ended without an ID.".to_owned(),
            "look for the object on the server. If it exists, import or delete it".to_owned(),
        ),
    };

    let message = format!("{problem} This run did not repeat the create, but the next run creates a new object.");
    let mut errors =
        Diagnostics::from(Diagnostic::error(MAY_EXIST_SUMMARY, Hinted::new(message).or_hint(fix).spaced()));

    if let Doubt::Unreadable(causes) = doubt {
        errors.extend(causes);
    }
    errors
}

pub(super) fn orphan_error(process: u32) -> Diagnostic {
    let message = "The provider of a killed run is still running, and may be creating an object with these props. This \
                   run did not repeat the create.";
    let hint = format!("wait until the process {process} has exited, or terminate it. Then run again");
    Diagnostic::error(MAY_EXIST_SUMMARY, Hinted::new(message).or_hint(hint).spaced())
}

/// Terraform shows only one of several warnings with the same summary, so the summary has the ID.
pub(super) fn skipped_delete_warning(id: &str) -> Diagnostic {
    let message = "A create of this run returned the same object, so the delete would have removed the object of that \
                   resource. The object was overwritten instead of recreated.";
    let hint = "to recreate such an object, let its replacement delete first. To rename its resource, add a `moved` \
                block or an alias";
    Diagnostic::warning(format!("The object {id:?} was not deleted"), Hinted::new(message).or_hint(hint).spaced())
}

pub(super) fn unchecked_delete_error(id: &str) -> Diagnostic {
    let message = format!(
        "A create of this run also returned the ID {id:?}, and the read that tells the two objects apart failed. \
         Nothing was deleted."
    );
    let hint = "check the server before you run again, because the next run deletes the object. If the old and the new \
                resource have the same object, remove the old entry from the state";
    Diagnostic::error("The object may belong to another resource", Hinted::new(message).or_hint(hint).spaced())
}

/// Terraform shows only one of several warnings with the same summary, so the summary has the ID.
pub(super) fn resumption_warning(id: &str, comparison: &Comparison) -> Diagnostic {
    let mut detail =
        "An interrupted run created that object, so the resource takes it instead of creating one.".to_owned();

    let changed = quote_names(comparison.changed.iter().map(String::as_str));
    if !changed.is_empty() {
        detail += &format!(" The adoption changes {changed}.");
    }
    Diagnostic::warning(format!("Adopting the existing object {id:?}"), detail)
}

pub(super) fn unrecorded_warning(error: &std::io::Error) -> Diagnostic {
    let message = format!("If this run is killed, the next one may duplicate objects. The cause is: {error}.");
    let hint = "set DENOBRIDGE_CACHE to a writable folder";
    Diagnostic::warning("Failed to record a create", Hinted::new(message).or_hint(hint).spaced())
}

pub(super) fn twin_error(id: &str) -> Diagnostic {
    let message = format!(
        "The create has overwritten the object {id:?}, which this run created for another resource. Nothing was stored, \
         because deleting either resource would delete that object."
    );
    exists_error(message, "give the resources different props, or remove one, and then run with a refresh".to_owned())
}

pub(super) fn in_state_error(call: &Call, script: &Script, id: &str, address: &str) -> Diagnostic {
    let import = import_step(script, id);

    let hint = match tool(script) {
        // Pulumi ignores `import` for a resource that has this ID already.
        Tool::Pulumi if call.subject() == Some(address) => format!(
            "the resource has a new provider. Only if this object is yours and on another server, give the resource a \
             new name without an alias, and {import}. If the server is the same, set `deleteBeforeReplace` to recreate it"
        ),
        Tool::Pulumi => format!(
            "if you renamed that resource, add an alias. If this resource replaces it, set `deleteBeforeReplace`. Only if \
             this object is on another server, {import}"
        ),
        Tool::Terraform | Tool::OpenTofu => format!(
            "if you renamed that resource, add a `moved` block. If this resource replaces it, let the \
             replacement delete first. Only if this object is on another server, {import}"
        ),
    };

    let message = format!("The object {id:?} matches this resource, but the state has that ID as {address}.");
    exists_error(message, hint)
}

pub(super) fn clash_error(id: &str) -> Diagnostic {
    let message = format!("The object {id:?} matches this resource, but another resource has it too.");
    exists_error(message, "give the resources different props".to_owned())
}

pub(super) fn unreadable_state_error(script: &Script, id: &str, reason: Hinted) -> Diagnostic {
    let message = format!(
        "The object {id:?} matches this resource, so nothing was created. It cannot be adopted, because the state could not \
         be read: {}.",
        reason.message
    );

    let fix = reason.hint.map(|hint| format!("{}\n", HintLine(hint))).unwrap_or_default();
    let import = HintLine(format!("if the state does not have the object, {}", import_step(script, id)));
    Diagnostic::error(EXISTS_SUMMARY, format!("{message}\n\n{fix}{import}"))
}

pub(super) fn same_id_error(script: &Script, id: &str) -> Diagnostic {
    let message = format!(
        "The create returned the ID {id:?} of the object that it replaces. Nothing was stored, because deleting the old \
         entry would delete that object."
    );
    let hint = match tool(script) {
        Tool::Pulumi => {
            "to recreate the object, set `deleteBeforeReplace`. To keep it, run `pulumi state untaint`, or \
                         set DENOBRIDGE_UNTAINT after a failed create"
                .to_owned()
        }
        tool => format!(
            "to recreate the object, remove `create_before_destroy`. To keep it, run `{} untaint`",
            tool.executable_name()
        ),
    };
    exists_error(message, with_import_hint(script, id, &hint))
}

/// Adds the fix for a state entry that has the same ID on another server.
fn with_import_hint(script: &Script, id: &str, hint: &str) -> String {
    format!("{hint}. Only if the new object is on another server, {}", import_step(script, id))
}

pub(super) fn stored_id_error(script: &Script, id: &str) -> Diagnostic {
    let message = format!(
        "The create returned the ID {id:?}, which the state already has, so it may have overwritten that object. \
         Nothing was stored, because deleting the old entry would delete the object."
    );
    let fix = if tool(script) == Tool::Pulumi { "set `deleteBeforeReplace`" } else { "remove `create_before_destroy`" };
    let hint = format!("to replace the object, {fix}");
    exists_error(message, with_import_hint(script, id, &hint))
}

pub(super) fn unchecked_id_warning(id: &str, mut reason: Hinted) -> Diagnostic {
    reason.message = format!(
        "The create returned the ID of an existing object. If the state has that ID, deleting the old entry deletes \
         the new object. The state could not be read: {}.",
        reason.message
    );
    Diagnostic::warning(format!("The new object {id:?} may be deleted"), reason.spaced())
}

pub(super) fn shared_object_warning(id: &str) -> Diagnostic {
    let message = "Two creates returned this ID for equal replacing props. One may have overwritten the other, and \
                   deleting either resource would delete the object.";
    let hint = "remove one resource from the state, then give it different props or remove it from the configuration";
    Diagnostic::warning(format!("Two resources share the object {id:?}"), Hinted::new(message).or_hint(hint).spaced())
}

pub(super) fn refusal(id: &str, reason: &str) -> Diagnostic {
    let message = format!("The object {id:?} exists, but {reason}. It was not added to the state.");
    let hint = "delete the object, and run again to create it";
    Diagnostic::error(REFUSAL_SUMMARY, Hinted::new(message).or_hint(hint).spaced())
}

/// Formats names as code, which the Pulumi server translates.
pub(super) fn quote_names<'a>(names: impl IntoIterator<Item = &'a str>) -> String {
    Vec::from_iter(names.into_iter().map(|name| format!("`{name}`"))).join(", ")
}

/// Terraform shows only one of several warnings with the same summary, so the summary has the ID.
pub(super) fn announcement(id: &str, comparison: &Comparison, write_only: &[&str]) -> Diagnostic {
    let unreadable = |replaces: bool| {
        comparison.unreadable.iter().filter(move |prop| prop.replaces == replaces).map(|prop| prop.name.as_str())
    };
    let changed = quote_names(comparison.changed.iter().map(String::as_str));
    let overwritten = quote_names(unreadable(false).chain(write_only.iter().copied()));
    let kept = quote_names(unreadable(true));

    let mut detail =
        format!("{ADOPT_VARIABLE} lists this type, so the resource takes that object instead of creating one.");
    if !changed.is_empty() {
        detail += &format!(" The adoption changes {changed}.");
    }
    if !overwritten.is_empty() {
        detail += &format!(" It also sets {overwritten}, which cannot be read.");
    }
    if !kept.is_empty() {
        detail += &format!(
            " The object keeps its own {kept}, which cannot be read or updated. Replace the object if the value differs."
        );
    }
    Diagnostic::warning(format!("Adopting the existing object {id:?}"), detail)
}

pub(crate) fn may_adopt_warning() -> Diagnostic {
    let message = format!(
        "{ADOPT_VARIABLE} lists this type, but the resource's props or settings are unknown until the apply. If an \
         object then matches, the resource adopts and overwrites it."
    );
    let hint = "to see the adoption in a plan, first apply the resources that it depends on";
    Diagnostic::warning("An existing object may be adopted", Hinted::new(message).or_hint(hint).spaced())
}

pub(super) fn cannot_find_warning(script: &Script) -> Diagnostic {
    let message = format!(
        "{ADOPT_VARIABLE} lists this type, but script {} cannot find objects. The resource calls \"create\" as usual.",
        redact_urls(&script.spec.script)
    );
    let hint = "define \"find\" and \"read\", or set \"unique\" for a REST resource without \"overwrite\". Otherwise, \
                import the object";

    let summary = format!("No object can be adopted for {}", script.type_name());
    Diagnostic::warning(summary, Hinted::new(message).or_hint(hint).spaced())
}

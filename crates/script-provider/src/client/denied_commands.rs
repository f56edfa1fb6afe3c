//! Reports a command that Deno refused to start, even if the script caught the error.
//!
//! A cloud SDK catches the refusal of its credential helper, and continues with other credentials. The script library
//! therefore takes the process off the network, and refuses later calls.

use denobridge_core::Diagnostic;
use denobridge_core::hinted::HintLine;
use denobridge_core::url::redact_urls;
use denobridge_deno::permission::PermissionDenial;
use denobridge_deno::{ScriptError, ScriptErrorKind};

use super::Script;
use super::diagnostics::ScriptMethod;
use super::script::SHARED_PROCESS_NOTE;

const SUMMARY: &str = "A command was denied";
const CONSEQUENCE: &str = "Its process then lost network access, because a library may fall back to other credentials.";

/// A refusal that the user has not asked for.
pub(super) struct DeniedCommand<'s> {
    script: &'s Script,
    /// Deno's error message.
    message: String,
    /// The error that the call would have had. `None` if a variable such as `LD_LIBRARY_PATH` caused the refusal.
    error: Option<ScriptError>,
}

impl<'s> DeniedCommand<'s> {
    /// Returns `None` if the user's `deny` list caused the refusal.
    pub(super) fn new(script: &'s Script, method: ScriptMethod, message: String) -> Option<Self> {
        let error = PermissionDenial::find(&message).map(|denied| ScriptError {
            script: script.spec.script.clone(),
            method: Some(method.name().to_owned()),
            kind: ScriptErrorKind::PermissionDenied {
                denied: Box::new(denied),
                message: message.clone(),
                object: None,
            },
        });

        let permissions = &script.spec.permissions;
        let is_optional = permissions.deny.iter().any(|entry| entry == "run" || entry == "all")
            || error.as_ref().is_some_and(|error| error.deny_list_advice(permissions).is_some());
        (!is_optional).then_some(Self { script, message, error })
    }

    /// Returns `true` if the call's own error already reports this refusal.
    pub(super) fn is_reported_by(&self, error: &ScriptError) -> bool {
        match missing_permission(error) {
            Some(denied) => Some(denied) == self.permission(),
            None => error.detail().contains(&self.message),
        }
    }

    pub(super) fn error(&self) -> Diagnostic {
        Diagnostic::error(SUMMARY, self.describe())
    }

    /// Explains the refusal and its fix.
    pub(super) fn describe(&self) -> String {
        let script = redact_urls(&self.script.spec.script);
        let mut consequence = CONSEQUENCE.to_owned();
        if self.script.runner.is_shared(&self.script.spec) {
            consequence = format!("{consequence} {SHARED_PROCESS_NOTE}");
        }

        let Some((error, denied)) = self.error.as_ref().zip(self.permission()) else {
            let reason = self.message.trim_end_matches('.');
            let hint = HintLine(ScriptError::LOADER_VARIABLE_HINT);
            return format!("Script {script} could not run a command: {reason}. {consequence}\n\n{hint}");
        };

        let entry = denied.allow_entry();
        let command = match &denied.target {
            Some(program) if denied.permission == "run" => format!("`{program}`"),
            _ => "a command".to_owned(),
        };

        let owner_hint = self.script.runner.owner.as_ref().and_then(|owner| owner.hint(error));
        let grant_hint = owner_hint.or_else(|| error.advice().map(|advice| HintLine(advice).to_string()));

        // `node:child_process` needs other permissions before Deno sees the program.
        let denial = if denied.permission == "run" { entry.as_str() } else { "run" };
        let deny_hint =
            HintLine(format!("if the script works without the command, add {denial:?} to `permissions.deny`"));

        format!(
            "Script {script} could not run {command} without the permission {entry:?}. {consequence}\n\n{}\n{deny_hint}",
            grant_hint.unwrap_or_default()
        )
    }

    fn permission(&self) -> Option<&PermissionDenial> {
        missing_permission(self.error.as_ref()?)
    }
}

/// Returns `true` if Deno refused a connection, as it does with each one after a denied command.
pub(super) fn lacks_network(error: &ScriptError) -> bool {
    missing_permission(error).is_some_and(|denied| denied.permission == "net")
}

fn missing_permission(error: &ScriptError) -> Option<&PermissionDenial> {
    match &error.kind {
        ScriptErrorKind::PermissionDenied { denied, .. } => Some(denied),
        _ => None,
    }
}

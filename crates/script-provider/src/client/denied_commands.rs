//! Reports a command that Deno refused to start, even if the script caught the error.
//!
//! A cloud SDK catches the refusal of its credential helper, and continues with other credentials.

use denobridge_core::Diagnostic;
use denobridge_core::hinted::HintLine;
use denobridge_core::url::redact_urls;
use denobridge_deno::permission::PermissionDenial;
use denobridge_deno::{ScriptError, ScriptErrorKind};

use super::Script;
use super::diagnostics::ScriptMethod;

const SUMMARY: &str = "A command was denied";
const CONSEQUENCE: &str = "The script or one of its libraries caught the error, and may have used a fallback, such as \
                           other credentials.";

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

        let deny_list_advice = error.as_ref().and_then(|error| error.deny_list_advice(&script.spec.permissions));
        deny_list_advice.is_none().then_some(Self { script, message, error })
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

    /// Returns the warning, unless the provider has already shown it for this script.
    pub(super) fn first_warning(&self) -> Option<Diagnostic> {
        let key = (self.script.spec.script.clone(), self.message.clone());
        let is_first = self.script.runner.reported_denials.lock().insert(key);
        is_first.then(|| Diagnostic::warning(SUMMARY, self.describe()))
    }

    /// Explains the refusal and its fix.
    pub(super) fn describe(&self) -> String {
        let script = redact_urls(&self.script.spec.script);
        let Some((error, denied)) = self.error.as_ref().zip(self.permission()) else {
            let reason = self.message.trim_end_matches('.');
            let hint = HintLine(ScriptError::LOADER_VARIABLE_HINT);
            return format!("Script {script} could not run a command: {reason}. {CONSEQUENCE}\n\n{hint}");
        };

        let entry = denied.allow_entry();
        let command = match &denied.target {
            Some(program) if denied.permission == "run" => format!("`{program}`"),
            _ => "a command".to_owned(),
        };

        let owner_hint = self.script.runner.owner.as_ref().and_then(|owner| owner.hint(error));
        let grant_hint = owner_hint.or_else(|| error.advice().map(|advice| HintLine(advice).to_string()));
        let deny_hint =
            HintLine(format!("if the script works without the command, add {entry:?} to `permissions.deny`"));

        format!(
            "Script {script} could not run {command} without the permission {entry:?}. {CONSEQUENCE}\n\n{}\n{deny_hint}",
            grant_hint.unwrap_or_default()
        )
    }

    fn permission(&self) -> Option<&PermissionDenial> {
        missing_permission(self.error.as_ref()?)
    }
}

fn missing_permission(error: &ScriptError) -> Option<&PermissionDenial> {
    match &error.kind {
        ScriptErrorKind::PermissionDenied { denied, .. } => Some(denied),
        _ => None,
    }
}

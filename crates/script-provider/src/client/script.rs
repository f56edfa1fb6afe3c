//! A script with everything that is needed to call it.

use std::fmt::Display;
use std::sync::{Arc, LazyLock};

use denobridge_core::Diagnostic;
use denobridge_core::cty::{Path, Value};
use denobridge_core::hinted::HintLine;
use denobridge_core::url::redact_urls;
use denobridge_deno::command::Location;
use denobridge_deno::lifecycle::Lifecycle;
use denobridge_deno::{ScriptError, ScriptErrorKind, ScriptSpec};
use denobridge_framework::Context;
use denobridge_process::shell;

use super::diagnostics::{ScriptMethod, append_note};
use super::protocol::Request;
use super::sensitive_fields::SensitiveFields;
use super::{ResourceType, Scope, ScriptCall, ScriptRunner, attribute};

/// The variable that lists the imported objects which have no unreadable values besides the configured ones.
const NO_SECRETS_VARIABLE: &str = "DENOBRIDGE_NO_SECRETS";

pub(super) const SHARED_PROCESS_NOTE: &str =
    "The package has `\"process\": \"shared\"`, so another script may be the cause.";

/// A script that is ready to be called. A generic component builds it from its attributes, and a typed component from
/// its package.
pub(crate) struct Script {
    pub runner: Arc<ScriptRunner>,
    pub spec: ScriptSpec,
    /// The methods and options that the schema declares. Without them, the script is started to report them.
    pub declared: Option<Lifecycle>,
    /// The fields to redact from the trace log.
    pub sensitive_fields: Arc<SensitiveFields>,
    /// Whether `read` receives a revision.
    pub shares_reads: bool,
    /// The type whose objects the script manages, if it is a resource.
    pub resource_type: Option<Arc<ResourceType>>,
}

impl Script {
    /// Creates a script that has no schema.
    pub(crate) fn new(runner: Arc<ScriptRunner>, spec: ScriptSpec) -> Self {
        Self {
            runner,
            spec,
            declared: None,
            sensitive_fields: Arc::default(),
            shares_reads: false,
            resource_type: None,
        }
    }

    /// Returns `true` if the user has asked to adopt existing objects of the script's type.
    pub(crate) fn adopts(&self) -> bool {
        self.resource_type.as_ref().is_some_and(|resource_type| resource_type.is_listed_in(&self.runner.adopted_types))
    }

    /// Returns `true` if requests have the fields that decide about missing facts. The Go provider's scripts get none.
    pub(crate) fn checks_facts(&self, lifecycle: Lifecycle) -> bool {
        self.declared.is_some() || lifecycle.checks_facts
    }

    /// Returns the `uneditable` field of a request.
    pub(crate) fn uneditable(&self, lifecycle: Lifecycle) -> Option<bool> {
        let is_remote = Location::parse(&self.spec.script, "".as_ref()).is_ok_and(|script| script.file().is_none());
        (self.checks_facts(lifecycle) && (self.runner.is_embedded || is_remote)).then_some(true)
    }

    /// Returns `true` if [`NO_SECRETS_VARIABLE`] lists the object, as `TYPE` or `TYPE@ID`.
    pub(crate) fn has_no_secrets(&self, object: &Value) -> bool {
        static LIST: LazyLock<String> = LazyLock::new(|| std::env::var(NO_SECRETS_VARIABLE).unwrap_or_default());

        let Some(resource_type) = &self.resource_type else { return false };
        LIST.split(',').any(|entry| match entry.trim().split_once('@') {
            Some((name, id)) => resource_type.is_listed_in(name) && attribute(object, "id").as_str() == Some(id),
            None => resource_type.is_listed_in(entry),
        })
    }

    /// Returns the hint for an imported object that may have no value for an unreadable prop.
    pub(super) fn no_secrets_hint(&self, object: &Value) -> String {
        let id = attribute(object, "id").as_str().unwrap_or("ID");
        let setting = shell::quote(&format!("{}@{id}", self.type_name()));
        format!("if the object has no such value, apply once with {NO_SECRETS_VARIABLE}={setting}")
    }

    /// Returns the name by which the users of the current tool know the resource's type.
    pub(crate) fn type_name(&self) -> String {
        let tool = self.runner.ownership.tool();
        self.resource_type.as_ref().map_or("TYPE".to_owned(), |resource_type| resource_type.name_in(tool))
    }

    /// Prepares to send `request`.
    pub(crate) fn call<'c>(&'c self, context: &'c Context, request: &impl Request, scope: Scope) -> ScriptCall<'c> {
        ScriptCall::new(context, self, request, scope)
    }

    /// Returns the methods and options of a resource. A failure is reported as one of `method`.
    pub(crate) async fn lifecycle(&self, context: &Context, method: ScriptMethod) -> Result<Lifecycle, Diagnostic> {
        self.try_lifecycle(context).await.map_err(|error| self.error_diagnostic(method, &error))
    }

    /// Like [`lifecycle`](Self::lifecycle), but returns the script's error.
    pub(crate) async fn try_lifecycle(&self, context: &Context) -> Result<Lifecycle, ScriptError> {
        match self.declared {
            Some(declared) => Ok(declared),
            None => self.runner.lifecycle(context, &self.spec).await,
        }
    }

    /// Returns `true` if the script depends on provider settings that are unknown until apply.
    pub(crate) async fn depends_on_unknown_settings(&self, context: &Context) -> bool {
        self.runner.depends_on_unknown_settings(context, &self.spec).await
    }

    /// Builds the diagnostic for a contract violation, in the format `Script <path> <problem>`.
    pub(crate) fn contract_violation(&self, method: ScriptMethod, problem: impl Display) -> Diagnostic {
        method.error(format!("Script {} {problem}", redact_urls(&self.spec.script)))
    }

    /// Returns the diagnostic for a failed call.
    pub(crate) fn error_diagnostic(&self, method: ScriptMethod, error: &ScriptError) -> Diagnostic {
        let permissions = &self.spec.permissions;
        let detail = error.detail();

        // Deno rejects an unknown permission kind with a usage error such as `unexpected argument '--allow-foo'`. The
        // user never wrote that flag, so report the entry in `permissions` that produced it.
        for (list, entries) in [("allow", &permissions.allow), ("deny", &permissions.deny)] {
            let mut kinds = entries.iter().filter_map(|entry| entry.split('=').next());
            let is_rejected = |kind: &&str| {
                ['=', '\''].iter().any(|end| detail.contains(&format!("unexpected argument '--{list}-{kind}{end}")))
            };

            if let Some(kind) = kinds.find(is_rejected)
                && let Err(problem) = super::permission::check_permission(kind)
            {
                let detail = format!("Invalid entry in `permissions.{list}`: {problem}");
                return Diagnostic::error("Unknown permission", detail).at(Path::root().attribute("permissions"));
            }
        }

        let owner = self.runner.owner.as_ref();
        let hint = match error.deny_list_advice(permissions) {
            Some(advice) => owner.and_then(|owner| owner.deny_list_hint(error)).or(Some(HintLine(advice).to_string())),
            None => owner.and_then(|owner| owner.hint(error)),
        };

        let mut diagnostic = method.error_diagnostic(error, hint);
        let affects_process =
            matches!(error.kind, ScriptErrorKind::Ended { .. } | ScriptErrorKind::OutputClosed { .. });
        if affects_process && self.runner.is_shared(&self.spec) {
            diagnostic.detail = append_note(&diagnostic.detail, SHARED_PROCESS_NOTE);
        }
        diagnostic
    }
}

//! The problems that a probe can detect.

use denobridge_core::Diagnostic;
use serde::Serialize;
use serde_json::Value as Json;

use crate::{Environment, Finding, Fix, Severity};

/// The kind of a problem. `crates/check/spec/output.md` describes each one.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum Cause {
    Normalized,
    ServerFilled,
    NotReturned,
    NotUpdated,
    NotRemoved,
    Overwritten,
    Different,
    Cleared,
    LostOutput,
    CopiedSecret,
    PlanNotEmpty,
    UnexpectedReplacement,
    ScriptReplacement,
    PlanFailed,
    CreateFailed,
    ReadFailed,
    UpdateFailed,
    ImportFailed,
    DeleteFailed,
    NotFound,
    NotDeleted,
    SecondDeleteFailed,
    ListFailed,
    EmptyListFailed,
    NotListed,
    FindFailed,
    AlreadyExists,
    TakesOver,
    ParallelWrites,
    ChangesParent,
    ValueRejected,
    NotExercised,
    MissingOption,
    Singleton,
    Removed,
    UpgradeFailed,
    CreatedAgain,
    Replaced,
    Updated,
    NullOutput,
    ChangedOutput,
    SensitiveOutput,
    RequiredSetting,
    ChangedLifecycle,
    UndeclaredRename,
    ScriptWarning,
    Setup,
}

impl Cause {
    /// Returns the troubleshooting advice to show when no candidate fix worked.
    fn advice(self) -> Option<&'static str> {
        Some(match self {
            Self::NotReturned | Self::LostOutput => "return the value from `read`, and check its name in responses",
            Self::CopiedSecret => "mark the output \"x-sensitive\": true, or false if the match is a coincidence",
            Self::NotUpdated => "check how the update sends this prop, and whether it depends on another prop",
            Self::NotRemoved => "the update must clear the value in the way that the API expects",
            Self::Overwritten | Self::Cleared => "the update must send the values that it does not change",
            Self::Different => {
                "if the server rewrites the value, convert it back in `read` or `fields`, or accept only the server's format"
            }
            Self::PlanNotEmpty => "check that `read` returns every prop and that `modifyPlan` requests no change",
            Self::ScriptReplacement => {
                "the generated documentation shows only the replacements that the schema declares"
            }
            Self::ImportFailed => {
                "import calls `read` with only the ID and null props; handle that case, or pass --skip-import"
            }
            Self::NotFound => {
                "check how `read` looks for the object in the response, and that it accepts the object's ID. If the \
                 server shows a new object only after a delay, `create` must wait for it"
            }
            Self::NotDeleted => {
                "`read` must report a deleted object as missing; for a REST API, see `isNotFound` and `isDeleted`"
            }
            Self::SecondDeleteFailed => {
                "`delete` must succeed for a missing object. For a REST API, see `isNotFound`; it never sees status 401 \
                 or 403, so handle those in a `delete` function"
            }
            Self::FindFailed => "`find` must return `{ id }` for the props of an existing object",
            Self::ListFailed | Self::EmptyListFailed | Self::NotListed => {
                "`list` must return the IDs of all objects; for a REST API, see `list` and `paging`"
            }
            Self::AlreadyExists => "use values in the examples that no object has",
            Self::TakesOver => {
                "`create` must fail if the object exists. With `resource()`, set the option `id`; for a REST API, see \
                 `exists` and `unique`"
            }
            Self::ChangesParent => "give the parent's prop \"x-computed\" or \"x-reset\" instead of a default",
            Self::ValueRejected => "if the prop depends on other props, add an example that sets them together",
            Self::NotExercised => {
                "add an example that changes them in place, or give each its own `examples` for --probe"
            }
            Self::Singleton => "name it with --resource to check it",
            Self::Removed => "restore the script, or list the resource in `renamedFrom` of the one that succeeds it",
            Self::CreatedAgain => {
                "every method must accept the IDs of earlier versions. If `read` uses a new prop, declare its \
                 \"x-renamed-from\", or set it in `migrateState`"
            }
            Self::Replaced => {
                "check what `modifyPlan`, `x-contents` or a write-only prop compares with the stored state"
            }
            Self::ChangedOutput => {
                "resources that use this value would be updated or replaced; keep it, and add an output for the new one"
            }
            Self::SensitiveOutput => "tell Terraform users to mark each `output` that has this value `sensitive`",
            Self::RequiredSetting => "give the setting a default, or tell users to set it before they upgrade",
            Self::ChangedLifecycle => "if you intend that, describe it in your release notes",
            Self::UndeclaredRename => "Pulumi's state has the earlier name; restore it, or add \"x-renamed-from\"",
            _ => return None,
        })
    }
}

/// An error or warning that a probe detected.
#[derive(Clone, Debug)]
pub(crate) struct Problem {
    pub cause: Cause,
    pub message: String,
    pub details: Vec<String>,
    /// The HTTP requests that led to the problem.
    pub requests: Vec<String>,
    /// Replaces the usual advice for the cause.
    pub hint: Option<&'static str>,
    /// An edit of the script that explains the observed values, but that no probe can try.
    pub proposal: Option<Fix>,
    pub is_warning: bool,
    /// The number of the probe's step, starting at 1.
    pub step: usize,
    /// The dotted path of the affected prop or output, such as `settings.color`.
    pub path: Option<String>,
    /// The `x-equality` rule that explains a normalized value.
    pub rule: Option<&'static str>,
    /// The configured value. Null if it is sensitive.
    pub planned: Json,
    /// The server's value. Null if it is sensitive.
    pub actual: Json,
    /// The props that a failed update tried to set.
    pub changed: Vec<String>,
    /// The props that a failed update tried to remove.
    pub removed: Vec<String>,
}

impl Problem {
    pub(crate) fn error(cause: Cause, message: impl Into<String>) -> Self {
        Self {
            cause,
            message: message.into(),
            details: Vec::new(),
            requests: Vec::new(),
            hint: None,
            proposal: None,
            is_warning: false,
            step: 0,
            path: None,
            rule: None,
            planned: Json::Null,
            actual: Json::Null,
            changed: Vec::new(),
            removed: Vec::new(),
        }
    }

    pub(crate) fn warning(cause: Cause, message: impl Into<String>) -> Self {
        Self { is_warning: true, ..Self::error(cause, message) }
    }

    pub(crate) fn at(self, path: impl Into<String>) -> Self {
        Self { path: Some(path.into()), ..self }
    }

    pub(crate) fn with_hint(self, hint: &'static str) -> Self {
        Self { hint: Some(hint), ..self }
    }

    /// Attributes the problem to the version that `--from` names.
    pub(crate) fn in_earlier_version(self) -> Self {
        Self { message: format!("earlier version: {}", self.message), ..self }
    }

    pub(crate) fn with_details<'d>(mut self, diagnostics: impl IntoIterator<Item = &'d Diagnostic>) -> Self {
        for Diagnostic { summary, detail, attribute, .. } in diagnostics {
            let location = if attribute.is_root() { String::new() } else { format!(" (at {attribute})") };
            self.details.push(format!("{summary}{location}\n{detail}"));
        }
        self
    }

    /// Returns the name of the affected top-level prop or output, which is the first segment of the path.
    pub(crate) fn prop(&self) -> Option<&str> {
        self.path.as_deref()?.split('.').next()
    }

    /// Returns `true` if the problem is located in the top-level `prop`, or is a failed update that touched `prop`.
    pub(crate) fn involves(&self, prop: &str) -> bool {
        self.prop() == Some(prop) || self.changed.iter().chain(&self.removed).any(|name| name == prop)
    }

    /// Returns `true` if the problem involves `prop` and no other prop.
    pub(crate) fn involves_only(&self, prop: &str) -> bool {
        self.involves(prop) && self.changed.iter().chain(&self.removed).all(|path| path.split('.').next() == Some(prop))
    }

    /// Returns `true` if both values describe the same problem, regardless of the step in which it occurred.
    pub(crate) fn is_same(&self, other: &Self) -> bool {
        self.cause == other.cause
            && self.path == other.path
            && self.rule == other.rule
            && (self.path.is_some() || self.message == other.message)
    }

    pub(crate) fn into_finding(self, fix: Option<Fix>, environment: &dyn Environment) -> Finding {
        let fix = fix.or(self.proposal);
        let hint = fix.as_ref().map(|fix| fix.description.as_str()).or(self.hint).or(self.cause.advice());
        Finding {
            severity: if self.is_warning { Severity::Warning } else { Severity::Error },
            code: self.cause,
            path: self.path,
            message: environment.redact(&self.message),
            details: self.details.iter().map(|detail| environment.redact(detail)).collect(),
            requests: self.requests.iter().map(|line| environment.redact(line)).collect(),
            hint: hint.map(str::to_owned),
            fix,
        }
    }
}

/// Formats names as `` `a`, `b` ``.
pub(crate) fn quote_all(names: &[String]) -> String {
    names.iter().map(|name| format!("`{name}`")).collect::<Vec<_>>().join(", ")
}

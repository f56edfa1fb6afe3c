//! The configured responses and faults.

use std::collections::BTreeMap;

use serde::Deserialize;
use serde_json::Value as Json;

/// The source of a value.
#[derive(Clone, Debug, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum ValueRule {
    /// A constant.
    Constant(Json),
    /// Another attribute of the same object, or else of the resource.
    Copy(String),
    /// A template that interpolates attributes: `thing-{name}`.
    Text(String),
    /// The next value of a named counter in the cloud, starting at 1. The name may interpolate attributes.
    Counter(String),
    /// An entry in the object's private data.
    Private(String),
    /// A string of this many bytes.
    Bytes(usize),
    /// Null.
    Null,
}

/// The condition of a response or fault. All specified fields must match.
#[derive(Clone, Debug, Default, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct Condition {
    /// There is a file of that name in the cloud's folder.
    pub file: Option<String>,
    /// There is no file of that name in the cloud's folder.
    pub no_file: Option<String>,
    /// The operation's call number in this process, starting at 1.
    pub call: Option<usize>,
    /// Attributes (of the configuration; where there is none, of the state) that have these values.
    #[serde(default)]
    pub attributes: BTreeMap<String, Json>,
}

/// A configured response. The first match is used; without one, the operation runs normally.
#[derive(Clone, Debug, Default, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct ResponseSpec {
    /// The condition. Defaults to always.
    #[serde(default)]
    pub when: Condition,
    /// Attributes to override in the resulting state.
    #[serde(default)]
    pub set: BTreeMap<String, ValueRule>,
    /// The diagnostics. The state is returned even with errors.
    #[serde(default)]
    pub diagnostics: Vec<DiagnosticSpec>,
    /// Return no object: it was deleted, not created or not found.
    #[serde(default)]
    pub gone: bool,
    /// For updates: leave the object unchanged.
    #[serde(default)]
    pub unchanged: bool,
    /// Private data that are set.
    #[serde(default)]
    pub private: BTreeMap<String, Json>,
    /// For plans: the attributes that force replacement.
    #[serde(default)]
    pub replace: Vec<Vec<PathStepSpec>>,
    /// The delay in milliseconds.
    #[serde(default)]
    pub delay_ms: u64,
}

/// A diagnostic.
#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct DiagnosticSpec {
    /// The severity.
    pub severity: SeveritySpec,
    /// The summary.
    pub summary: String,
    /// The detail.
    #[serde(default)]
    pub detail: String,
    /// The attribute path.
    #[serde(default)]
    pub path: Vec<PathStepSpec>,
}

/// The severity.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum SeveritySpec {
    /// An error.
    Error,
    /// A warning.
    Warning,
}

/// A step of a path: `{"attribute": "disk"}`, `{"index": 0}` or `{"key": "a"}`.
#[derive(Clone, Debug, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum PathStepSpec {
    /// An attribute or block.
    Attribute(String),
    /// An element of a list.
    Index(i64),
    /// An element of a map.
    Key(String),
}

/// A configured function error.
#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct FunctionErrorSpec {
    /// The condition. `attributes` refers to parameters.
    #[serde(default)]
    pub when: Condition,
    /// The error message.
    pub text: String,
    /// The zero-based index of the invalid argument.
    pub argument: Option<i64>,
}

/// A process or transport fault and its condition.
#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct FaultSpec {
    /// The procedure as protocol 6 spells it, such as `ReadResource`.
    pub procedure: String,
    /// The condition. `attributes` is not supported here.
    #[serde(default)]
    pub when: Condition,
    /// The kind of fault.
    pub then: Fault,
}

/// The kind of fault.
#[derive(Clone, Debug, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Fault {
    /// Exit like a Go program that panics with this message.
    Panic(String),
    /// Exit with this code.
    Exit(i32),
    /// Never respond.
    Hang,
    /// Return a gRPC error status.
    Status {
        /// The status, such as 13 for Internal.
        code: i32,
        /// The error message.
        message: String,
    },
    /// Return an empty response.
    Empty,
    /// Write lines to stderr, then respond normally.
    Stderr(String),
    /// Respond normally after this many milliseconds.
    DelayMs(u64),
}

//! The values that a call is about.

use denobridge_core::cty::{Type, Value};
use denobridge_core::mask::Secrets;

use super::attribute;

/// Determines what a call redacts, and which attributes its diagnostics can point to.
#[derive(Clone)]
pub(crate) struct Scope {
    /// The object that the paths of diagnostics refer to.
    pub(super) object: Value,
    pub(super) secrets: Secrets,
    /// The params, such as `props`, for which the user configured no value. They are `{}` over stdio, but null over
    /// HTTP.
    pub(super) omitted: Vec<&'static str>,
}

impl Scope {
    /// Creates the scope of a call about `object`, and redacts its secrets.
    pub(crate) fn of(object: &Value) -> Self {
        let omitted = if attribute(object, "props").is_null() { vec!["props", "nextProps"] } else { Vec::new() };
        Self { object: object.clone(), secrets: Secrets::default(), omitted }.redacting(object)
    }

    /// Creates the scope of a call that has no object, and redacts the marked values in `props`.
    pub(crate) fn of_props(props: Value) -> Self {
        Self::of(&Value::object([("props", props)]))
    }

    /// Creates the scope of a call that has no object, and redacts `secrets`.
    pub(crate) fn of_secrets(secrets: Secrets) -> Self {
        Self { object: Value::null(Type::Dynamic), secrets, omitted: Vec::new() }
    }

    /// Also redacts the secrets of `object`.
    pub(crate) fn redacting(mut self, object: &Value) -> Self {
        self.secrets.add_all(attribute(object, "sensitive_state"));
        self.secrets.add_all(attribute(object, "write_only_props"));
        self.secrets.add_marked(object);
        self
    }

    /// Adds the stored object that the call changes.
    pub(crate) fn with_prior(mut self, prior: &Value) -> Self {
        if attribute(prior, "props").is_null() {
            self.omitted.push("currentProps");
        }
        self.redacting(prior)
    }
}

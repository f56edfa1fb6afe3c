//! Input and result conversion, shared by data sources and ephemeral resources.

use denobridge_core::cty::{Type, Value};
use denobridge_core::planning::mark_sensitive;
use denobridge_core::schema::Schema;
use denobridge_core::{Diagnostic, Diagnostics};
use denobridge_framework::Context;

use super::{Component, diagnostics};
use crate::package::schema::{OnMissing, object_with_defaults};

impl Component {
    pub(super) fn apply_defaults(&self, config: &Value) -> Value {
        object_with_defaults(&self.layout.props, config)
    }

    /// Validates a configuration. Returns the script's input and the configuration with defaults.
    pub(crate) async fn prepare_input(
        &self,
        context: &Context,
        schema: &Schema,
        config: &Value,
    ) -> Result<(Value, Value), Diagnostics> {
        let config = self.apply_defaults(config);
        let errors = self.check_props(context, schema, &config).await;
        if errors.has_errors() {
            return Err(errors);
        }

        let marked = mark_sensitive(&schema.block, &config);
        let props = self.layout.script_props(&marked, &self.layout.omitted_props(&config));

        // Diagnostics can refer to the results.
        let null = Value::null(Type::Dynamic);
        let input = Value::object([("props", props), ("result", null.clone()), ("sensitive_result", null)]);
        Ok((input, config))
    }

    /// Adds the script's result to the configuration, with an error if it violates the schema.
    pub(crate) fn with_result(&self, config: Value, result: &Value, method: &str) -> (Value, Option<Diagnostic>) {
        let outputs = ["result", "sensitive_result"].map(|name| crate::client::attribute(result, name));
        let omitted = self.layout.omitted_props(&config);
        let (object, mismatches) = self.layout.with_outputs(config, outputs, &omitted, OnMissing::Report);

        let mismatches: Vec<_> = mismatches.into_iter().map(rename_state_to_result).collect();
        let error = diagnostics::mismatch_error(&mismatches, &self.script.file, method, "");
        (self.layout.with_output_names(object), error)
    }
}

/// Replaces `state` with `result` in a mismatch's path, because only resources call their outputs `state`.
fn rename_state_to_result(mut mismatch: crate::package::schema::TypeMismatch) -> crate::package::schema::TypeMismatch {
    for (state, result) in [("state", "result"), ("sensitive_state", "sensitiveResult")] {
        if let Some(rest) = mismatch.path.strip_prefix(state)
            && (rest.is_empty() || rest.starts_with(['.', '[']))
        {
            mismatch.path = format!("{result}{rest}");
            break;
        }
    }
    mismatch
}

//! Prop validation and result conversion, shared by data sources and ephemeral resources.

use denobridge_core::cty::Value;
use denobridge_core::planning::mark_sensitive;
use denobridge_core::schema::Schema;
use denobridge_core::{Diagnostic, Diagnostics};
use denobridge_framework::Context;

use super::{Component, diagnostics};
use crate::package::schema::{OnMissing, object_with_defaults};
use crate::package::validation;

impl Component {
    /// Validates the known props. `config` has the component's attributes.
    pub(crate) fn check_props(&self, config: &Value) -> Diagnostics {
        self.check_with_defaults(&self.apply_defaults(config))
    }

    /// Validates a configuration after defaults are applied, because a required prop may have a default.
    fn check_with_defaults(&self, config: &Value) -> Diagnostics {
        let omitted = self.layout.omitted_props(config);
        let problems = self.props.as_ref().map(|checker| checker.check(&self.layout.script_props(config, &omitted)));
        let write_only = self.write_only.as_ref().map(|checker| checker.check(&self.layout.write_only_props(config)));
        let problems = [problems, write_only].into_iter().flatten().flatten();
        validation::to_diagnostics(&problems.collect::<Vec<_>>())
    }

    fn apply_defaults(&self, config: &Value) -> Value {
        object_with_defaults(&self.layout.props, config)
    }

    /// Validates a configuration. Returns the generic component's input and the configuration with defaults.
    pub(crate) fn prepare_input(
        &self,
        context: &Context,
        generic: &Schema,
        schema: &Schema,
        config: &Value,
    ) -> Result<(Value, Value), Diagnostics> {
        let config = self.apply_defaults(config);
        let errors = self.check_with_defaults(&config);
        if errors.has_errors() {
            return Err(errors);
        }
        let marked = mark_sensitive(&schema.block, &config);
        let props = self.layout.script_props(&marked, &self.layout.omitted_props(&config));
        Ok((self.script.build_input(context, generic, [("props", props)]), config))
    }

    /// Adds the generic component's result to the configuration, with an error if it violates the schema.
    pub(crate) fn with_result(&self, config: Value, result: &Value, method: &str) -> (Value, Option<Diagnostic>) {
        let nothing = Value::null(denobridge_core::cty::Type::Dynamic);
        let part = |name: &str| result.attribute(name).unwrap_or(&nothing);
        let omitted = self.layout.omitted_props(&config);
        let (object, mismatches) =
            self.layout.with_outputs(config, [part("result"), part("sensitive_result")], &omitted, OnMissing::Report);
        let mismatches: Vec<_> = mismatches.into_iter().map(rename_state_to_result).collect();
        (object, diagnostics::mismatch_error(&mismatches, &self.script.file, method, ""))
    }
}

/// Components other than resources call their outputs `result` instead of `state`.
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

//! Prop validation and result conversion, shared by data sources and ephemeral resources.

use denobridge_core::cty::Value;
use denobridge_core::planning::mark_sensitive;
use denobridge_core::schema::Schema;
use denobridge_core::{Diagnostic, Diagnostics};
use denobridge_framework::Context;

use super::{Component, messages};
use crate::typed::schema::{Missing, object_with_defaults};
use crate::typed::validation;

impl Component {
    /// Validates the known props. `config` has the component's attributes.
    pub fn check_props(&self, config: &Value) -> Diagnostics {
        self.check_filled(&self.filled(config))
    }

    /// Validates a configuration after defaults are applied, because a required prop may have a default.
    fn check_filled(&self, config: &Value) -> Diagnostics {
        let left_out = self.layout.left_out(config);
        let problems = self.props.as_ref().map(|checker| checker.check(&self.layout.props_of(config, &left_out)));
        let write_only = self.write_only.as_ref().map(|checker| checker.check(&self.layout.write_only_of(config)));
        let problems = [problems, write_only].into_iter().flatten().flatten();
        validation::diagnostics(&problems.collect::<Vec<_>>())
    }

    /// Applies defaults to a configuration.
    fn filled(&self, config: &Value) -> Value {
        object_with_defaults(&self.layout.props, config)
    }

    /// Validates a configuration. Returns the generic component's input and the configuration with defaults.
    pub fn asked(
        &self,
        context: &Context,
        generic: &Schema,
        schema: &Schema,
        config: &Value,
    ) -> Result<(Value, Value), Diagnostics> {
        let config = self.filled(config);
        let wrong = self.check_filled(&config);
        if wrong.has_errors() {
            return Err(wrong);
        }
        let marked = mark_sensitive(&schema.block, &config);
        let props = self.layout.props_of(&marked, &self.layout.left_out(&config));
        Ok((self.script.object(context, generic, [("props", props)]), config))
    }

    /// Adds the generic component's result to the configuration, with an error if it violates the schema.
    pub fn with_result(&self, config: Value, result: &Value, method: &str) -> (Value, Option<Diagnostic>) {
        let nothing = Value::null(denobridge_core::cty::Type::Dynamic);
        let part = |name: &str| result.attribute(name).unwrap_or(&nothing);
        let left_out = self.layout.left_out(&config);
        let (object, mismatches) = self.layout.with_answers(
            config,
            [part("result"), part("sensitive_result")],
            &left_out,
            Missing::IsMismatch,
        );
        let mismatches: Vec<_> = mismatches.into_iter().map(as_result).collect();
        (object, messages::mismatches(&mismatches, &self.script.file, method, ""))
    }
}

/// Components other than resources call their outputs `result` instead of `state`.
fn as_result(mut mismatch: crate::typed::schema::Mismatch) -> crate::typed::schema::Mismatch {
    for (state, result) in [("state", "result"), ("sensitive_state", "sensitiveResult")] {
        if let Some(rest) = mismatch.place.strip_prefix(state)
            && (rest.is_empty() || rest.starts_with(['.', '[']))
        {
            mismatch.place = format!("{result}{rest}");
            break;
        }
    }
    mismatch
}

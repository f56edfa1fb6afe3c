//! Validates values against parts of a schema.

use std::collections::HashMap;

use denobridge_core::cty::Value;
use jsonschema::Validator;

use super::cursor::SchemaCursor;
use crate::client::values;
use crate::package::validation::compile;

/// The validator of each position in a schema. Compiling one copies the whole document, so it happens only once.
#[derive(Default)]
pub(super) struct Validators<'s>(HashMap<SchemaCursor<'s>, Option<Validator>>);

impl<'s> Validators<'s> {
    /// Returns `true` if `value` meets every constraint of `schema`.
    pub(super) fn is_valid(&mut self, schema: &SchemaCursor<'s>, value: &Value) -> bool {
        let validator = self.0.entry(schema.clone()).or_insert_with(|| {
            #[cfg(test)]
            super::tests::count_compilation();

            compile(&schema.to_schema()).ok()
        });

        validator.as_ref().is_some_and(|validator| validator.is_valid(&values::to_json(value)))
    }
}

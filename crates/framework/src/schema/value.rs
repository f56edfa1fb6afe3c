//! Validates values against a schema.

use denobridge_core::cty::Value;
use denobridge_core::planning::rules;
use denobridge_core::schema::Block;
use denobridge_core::{Diagnostic, Diagnostics};

/// Returns all errors in a configuration: type mismatches, missing required attributes, configured read-only
/// attributes, invalid block counts and disallowed values. Optional attributes may be null, and unknown values are
/// skipped. Diagnostics never include configured values.
#[must_use]
pub fn check_value(block: &Block, value: &Value) -> Diagnostics {
    let mismatches = rules::object_conforms(block, value);
    if !mismatches.is_empty() {
        // The other checks require a value of the correct type.
        return mismatches
            .into_iter()
            .map(|violation| Diagnostic::error("Incorrect value type", violation.message).at(violation.path))
            .collect();
    }

    crate::validate::configuration(block, value)
}

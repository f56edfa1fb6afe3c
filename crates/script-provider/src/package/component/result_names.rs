//! Spells the fields inside dynamic outputs and imported props in snake case.
//!
//! These values have no configuration to take a spelling from. Only collections of objects are renamed: Pulumi has a
//! type for those, and translates their names like those of nested attributes. A union keeps the declared names.

use std::sync::Arc;

use denobridge_core::cty::Value;
use denobridge_core::planning::same_value;

use super::AttributeLayout;
use crate::client::attribute;
use crate::package::rules::{Spelling, respell_by_shape};
use crate::package::schema::Property;

impl AttributeLayout {
    /// Gives the fields inside dynamic props and outputs their declared names.
    pub(crate) fn with_declared_names(&self, fields: Value) -> Value {
        let mut fields = self.rules.with_declared_names(fields);
        for output in self.renamed_outputs() {
            fields = respell_attribute(fields, &output.script, output, Spelling::Declared);
        }
        fields
    }

    /// Spells the outputs of `object` in snake case.
    pub(crate) fn with_output_names(&self, mut object: Value) -> Value {
        for output in self.renamed_outputs() {
            object = respell_attribute(object, &output.terraform, output, Spelling::SnakeCase);
        }
        object
    }

    /// Like [`Self::with_output_names`], but an unchanged output stays as in `prior`, so that it causes no diff.
    pub(super) fn with_changed_output_names(&self, mut object: Value, prior: &Value) -> Value {
        for output in self.renamed_outputs() {
            let name = &output.terraform;
            let Some(value) = object.attribute(name) else { continue };
            let stored = attribute(prior, name);

            let declared = respell_by_shape(&output.shape, stored, Spelling::Declared);
            object = if same_value(&declared, value) {
                let unchanged = stored.clone().with_marks(value.marks_deep());
                object.with_attribute(Arc::clone(name), unchanged)
            } else {
                respell_attribute(object, name, output, Spelling::SnakeCase)
            };
        }
        object
    }

    /// Spells the props and outputs of an imported or listed object in snake case.
    pub(crate) fn with_imported_names(&self, object: Value) -> Value {
        let mut object = self.with_output_names(object);
        for prop in self.props.iter().filter(|prop| self.is_renamed(prop)) {
            // Pulumi has no type for a prop and an output that disagree about their fields.
            let output = self.state.iter().chain(&self.sensitive).find(|output| output.script == prop.script);
            if output.is_none_or(|output| output.shape.declared().ty() == prop.shape.declared().ty()) {
                object = respell_attribute(object, &prop.terraform, prop, Spelling::SnakeCase);
            }
        }
        object
    }

    /// Returns the renamed outputs. An output that is also a prop has the configured spelling instead.
    pub(super) fn renamed_outputs(&self) -> impl Iterator<Item = &Property> {
        let outputs = self.state.iter().chain(&self.sensitive).filter(|output| self.is_renamed(output));
        outputs.filter(|output| self.props.iter().all(|prop| prop.script != output.script))
    }

    fn is_renamed(&self, property: &Property) -> bool {
        !self.keeps_declared_names && property.shape.contains_dynamic()
    }
}

/// Renames the fields inside the value that `object` has at `name`.
fn respell_attribute(object: Value, name: &Arc<str>, property: &Property, spelling: Spelling) -> Value {
    let Some(value) = object.attribute(name) else { return object };
    let renamed = respell_by_shape(&property.shape, value, spelling);
    object.with_attribute(Arc::clone(name), renamed)
}

//! Determines which nested values of a stored secret output are secret themselves.
//!
//! An output that contains a secret is stored as one secret. The stored inputs still have the program's own marks, so a
//! value that appears in plaintext among the inputs is not a secret. All other values stay hidden.

use std::collections::HashSet;
use std::sync::Arc;

use denobridge_core::cty::{Marks, Value};
use denobridge_core::mask::carry_marks;
use denobridge_core::planning::{mark_sensitive, with_elements};

use super::ResourceSecrets;
use super::copies::{SECRET_PART, SecretInputs, named_children, scalar_to_string};
use crate::property_value::{PropertyMap, PropertyValue};
use crate::translate::inputs;

/// The parts of a configuration that are stored in plaintext.
#[derive(Default)]
struct PlaintextInputs {
    keys: HashSet<Arc<str>>,
    string_values: HashSet<String>,
    /// Numbers and booleans are often equal by chance, so they are paired with the name of their field.
    scalars_by_field: HashSet<(String, String)>,
}

impl PlaintextInputs {
    fn from_config(config: &Value) -> Self {
        let mut plaintext_inputs = Self::default();
        plaintext_inputs.collect("", config);
        plaintext_inputs
    }

    fn collect(&mut self, name: &str, value: &Value) {
        // A marked value is secret, along with everything inside it.
        if !value.marks().is_empty() {
            return;
        }

        // A string matches in any field. Numbers and booleans are often equal by chance, so they only match in a field
        // of the same name.
        if let Some(text) = scalar_to_string(value) {
            if value.as_str().is_some() {
                self.string_values.insert(text);
            } else {
                self.scalars_by_field.insert((name.to_owned(), text));
            }
        }

        if let Some(entries) = value.as_entries() {
            self.keys.extend(entries.keys().cloned());
        }

        for (name, child) in named_children(name, value) {
            self.collect(name, child);
        }
    }

    /// Adds `marks` to each scalar that does not appear among the plaintext inputs.
    fn mark_non_inputs(&self, name: &str, value: &Value, marks: Marks) -> Value {
        if value.marks().contains(Marks::SECRET) {
            return value.clone();
        }

        // A scalar that the inputs already store in plaintext is not a secret.
        if let Some(text) = scalar_to_string(value) {
            let is_plaintext_input =
                self.string_values.contains(&text) || self.scalars_by_field.contains(&(name.to_owned(), text));
            return if is_plaintext_input { value.clone() } else { value.clone().with_marks(marks) };
        }

        let children = named_children(name, value).map(|(name, child)| self.mark_non_inputs(name, child, marks));
        let marked = with_elements(value, children.collect());

        // A key can be a secret too, but cannot carry a mark. Withhold the whole map if any key is not in the inputs.
        let has_non_input_key =
            value.as_entries().is_some_and(|entries| entries.keys().any(|key| !self.keys.contains(key)));
        if has_non_input_key { marked.with_marks(Marks::WITHHELD) } else { marked }
    }

    /// Replaces the strings that are plaintext inputs with null.
    fn strip_inputs(&self, property: &mut PropertyValue) {
        match property {
            PropertyValue::String(text) if self.string_values.contains(text) => *property = PropertyValue::Null,
            PropertyValue::Secret(inner) => self.strip_inputs(inner),
            PropertyValue::Array(items) => {
                for item in items {
                    self.strip_inputs(item);
                }
            }
            PropertyValue::Object(entries) => {
                for entry in entries.values_mut() {
                    self.strip_inputs(entry);
                }
            }
            _ => {}
        }
    }

    /// Marks the values in a secret output that do not appear among the plaintext inputs.
    fn mark_output(&self, name: &str, output: &Value, has_known_secret: bool) -> Value {
        if has_known_secret {
            // The known secret explains why the output is encrypted, so its other values only need to be withheld.
            self.mark_non_inputs(name, output, Marks::WITHHELD)
        } else {
            // The program may have marked the output with `additionalSecretOutputs`, which providers do not see.
            self.mark_non_inputs(name, output, SECRET_PART).with_marks(Marks::WITHHELD)
        }
    }
}

fn is_secret_collection(property: &PropertyValue) -> bool {
    property.is_secret() && matches!(property.plain(), PropertyValue::Array(_) | PropertyValue::Object(_))
}

impl ResourceSecrets<'_> {
    /// Registers the secrets of a stored resource for redaction.
    pub(crate) fn register(&self, outputs: &PropertyMap, old_inputs: &PropertyMap) {
        self.log.learn(old_inputs);
        if !outputs.values().any(is_secret_collection) {
            return self.log.learn(outputs);
        }

        // One secret makes a whole collection secret. Remove its plaintext inputs, so that they are not redacted too.
        let (config, _) = inputs::root(old_inputs, self.fields, inputs::Origin::State);
        let plaintext_inputs = PlaintextInputs::from_config(&config);
        let mut outputs = outputs.clone();
        for output in outputs.values_mut() {
            if is_secret_collection(output) {
                plaintext_inputs.strip_inputs(output);
            }
        }
        self.log.learn(&outputs);

        // The schema can declare a plaintext input sensitive.
        if let Some(block) = self.block {
            self.log.learn_value(block, &config);
        }
    }

    /// Moves the mark of each secret collection in a stored state to the secrets inside it.
    pub(crate) fn narrow_marks(&self, mut state: Value, old_inputs: &PropertyMap) -> Value {
        let is_marked_collection = |value: &Value| !value.marks().is_empty() && value.children().next().is_some();
        // Pulumi stores a list of at most one block as that block, which then has the mark.
        let is_candidate = |output: &Value| {
            is_marked_collection(output) || matches!(output.as_elements(), Some([block]) if is_marked_collection(block))
        };

        let Some(block) = self.block else { return state };
        if !state.children().any(is_candidate) {
            return state;
        }

        let (config, _) = inputs::root(old_inputs, self.fields, inputs::Origin::State);
        let plaintext_inputs = PlaintextInputs::from_config(&config);
        let secret_inputs = SecretInputs::from_resource_config(&config);
        let settings = self.settings.read();
        let declared = mark_sensitive(block, &state.clone().without_marks_deep());

        for field in self.fields.fields().filter(|field| !field.sensitive) {
            let name = &field.terraform;
            let Some(output) = state.attribute(name).filter(|output| is_candidate(output)) else { continue };

            // Replace the output's mark with the marks of its input, then mark any copies of other secrets.
            let mut output = output.clone().without_marks_deep();
            if let Some(input) = config.attribute(name) {
                output = carry_marks(input, output);
            }
            let has_copy = secret_inputs.has_copy_in(name, &output) || settings.has_copy_in(name, &output);
            let inputs = Vec::from_iter(config.attribute(name));
            let output = settings.mark_copies(name, &secret_inputs.mark_copies(name, &output, &inputs), &inputs);

            // If no known secret explains the mark, the program may have set it with `additionalSecretOutputs`. Values
            // that are not plaintext inputs then stay secret.
            let has_marks = |value: &Value| !value.marks_deep().is_empty();
            let has_known_secret = has_copy || has_marks(&output) || declared.attribute(name).is_some_and(has_marks);
            let marked = plaintext_inputs.mark_output(name, &output, has_known_secret);
            state = state.with_attribute(Arc::clone(name), marked);
        }

        state
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn output_marks(output: &[(&str, &str)]) -> (Marks, Vec<Marks>) {
        let tags = [("key", Value::string("canary").with_marks(Marks::SECRET)), ("subnet", Value::string("public"))];
        let config = Value::object([("tags", Value::object(tags))]);
        let output = Value::object(output.iter().map(|(key, text)| (*key, Value::string(*text))));
        let output = SecretInputs::from_resource_config(&config).mark_copies("all", &output, &[]);
        let marked = PlaintextInputs::from_config(&config).mark_output("all", &output, !output.marks_deep().is_empty());
        (marked.marks(), marked.children().map(Value::marks).collect())
    }

    #[test]
    fn plaintext_inputs_are_unmarked() {
        let marks = output_marks(&[("key", "canary"), ("subnet", "public")]);
        assert_eq!(marks, (Marks::NONE, vec![Marks::SECRET, Marks::NONE]));
    }

    #[test]
    fn server_values_are_withheld() {
        let marks = output_marks(&[("key", "a canary"), ("region", "north"), ("subnet", "public")]);
        assert_eq!(marks, (Marks::WITHHELD, vec![Marks::SECRET, Marks::WITHHELD, Marks::NONE]));
    }

    #[test]
    fn withholds_document_containing_secret() {
        let marks = output_marks(&[("key", r#"{"key":"canary","subnet":"public"}"#)]);
        assert_eq!(marks, (Marks::NONE, vec![Marks::WITHHELD]));
    }

    #[test]
    fn unexplained_outputs_stay_secret() {
        let marks = output_marks(&[("key", "generated"), ("subnet", "public")]);
        assert_eq!(marks, (Marks::WITHHELD, vec![SECRET_PART, Marks::NONE]));
    }
}

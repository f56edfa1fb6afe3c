//! Finds secret inputs that a provider has copied to other attributes, such as `tagsAll` or a manifest's `object`.

use std::collections::BTreeSet;
use std::sync::Arc;

use denobridge_core::cty::{Marks, Value, ValueKind};
use denobridge_core::mask::{Secrets, is_long};
use denobridge_core::planning::{mark_sensitive, same_value, with_elements};

use super::ResourceSecrets;
use crate::translate::align;

/// The marks of a scalar that is secret only as a part of a secret collection. Pulumi encrypts it and logs redact it, but
/// it hides no values of other resources from policies.
pub(super) const SECRET_PART: Marks = Marks::SECRET.union(Marks::WITHHELD);

/// The secret values of a configuration, indexed for finding copies of them.
#[derive(Default)]
pub(crate) struct SecretInputs {
    /// Secrets that are long enough to recognise inside other strings.
    long: Secrets,
    /// Pairs of field name and secret. An equal value in a field of that name is a copy, however short it is.
    by_field_name: BTreeSet<(String, String)>,
    /// Secret strings. An equal value is a copy, regardless of its field name.
    exact_strings: BTreeSet<String>,
    /// The secrets that have a mark of their own, unlike the parts of a secret collection.
    marked_scalars: BTreeSet<String>,
}

impl SecretInputs {
    pub(crate) fn from_resource_config(config: &Value) -> Self {
        let mut inputs = Self::default();
        inputs.collect("", config, false);
        inputs.long.add_marked(config);
        Self { long: inputs.long.long(), ..inputs }
    }

    /// Collects the secrets in provider settings. Settings apply to all resources, so a short secret only matches under
    /// the same field name, to avoid coincidences.
    pub(crate) fn from_provider_config(config: &Value) -> Self {
        Self { exact_strings: BTreeSet::new(), ..Self::from_resource_config(config) }
    }

    /// Returns the secrets that are long enough to recognise inside other strings.
    pub(crate) fn long(&self) -> &Secrets {
        &self.long
    }

    fn collect(&mut self, name: &str, value: &Value, inside_secret: bool) {
        let is_secret = inside_secret || !value.marks().is_empty();
        if is_secret && let Some(text) = scalar_to_string(value) {
            if !value.marks().is_empty() && !value.marks().contains(Marks::WITHHELD) {
                self.marked_scalars.insert(text.clone());
            }
            if value.as_str().is_some() {
                self.exact_strings.insert(text.clone());
            }
            self.by_field_name.insert((name.to_owned(), text));
        }

        for (name, child) in named_children(name, value) {
            self.collect(name, child, is_secret);
        }
    }

    pub(super) fn has_copy_in(&self, name: &str, value: &Value) -> bool {
        // A marked value is encrypted already.
        if self.by_field_name.is_empty() || !value.marks().is_empty() {
            return false;
        }

        if let Some(text) = scalar_to_string(value) {
            let equals_secret = self.exact_strings.contains(&text);
            // A secret that is not in `exact_strings` must be long, or appear under the same field name.
            return equals_secret || self.long.contains(&text) || self.by_field_name.contains(&(name.to_owned(), text));
        }

        if let ValueKind::Map(_, entries) = value.kind()
            && entries.keys().any(|key| self.long.contains(key))
        {
            return true;
        }

        named_children(name, value).any(|(name, child)| self.has_copy_in(name, child))
    }

    fn contains_marked_scalar(&self, value: &Value) -> bool {
        let text = scalar_to_string(value).unwrap_or_default();
        self.marked_scalars.iter().any(|secret| text == *secret || (is_long(secret) && text.contains(secret)))
    }

    /// Marks the copies of secrets inside `value`, and leaves the rest of the value unmarked.
    ///
    /// A part that repeats one of the plaintext `inputs` at its own path is not a copy, because Pulumi stores that input.
    pub(crate) fn mark_copies(&self, name: &str, value: &Value, inputs: &[&Value]) -> Value {
        let inputs: Vec<_> = inputs.iter().copied().filter(|input| input.marks().is_empty()).collect();
        let is_repeated = inputs.iter().any(|input| input.marks_deep().is_empty() && same_value(input, value));
        if is_repeated || !self.has_copy_in(name, value) {
            return value.clone();
        }

        if value.children().next().is_none() {
            // Withhold a JSON document instead of marking it secret, which would make every string inside it a secret.
            let is_container =
                value.as_str().is_some_and(|text| text.starts_with(['{', '[']) && !self.exact_strings.contains(text));
            if is_container {
                return value.clone().with_marks(Marks::WITHHELD);
            }

            let marks = if self.contains_marked_scalar(value) { Marks::SECRET } else { SECRET_PART };
            return value.clone().with_marks(marks);
        }

        let mut children = Vec::new();
        for (index, (child_name, child)) in named_children(name, value).enumerate() {
            let below: Vec<_> = inputs.iter().flat_map(|input| inputs_below(input, child_name, index)).collect();
            children.push(self.mark_copies(child_name, child, &below));
        }
        let marked = with_elements(value, children);

        // Map keys cannot have marks, so withhold the whole map if a key contains a secret.
        let is_input_key =
            |key: &Arc<str>| inputs.iter().filter_map(|input| input.as_entries()).any(|map| map.contains_key(key));
        if let ValueKind::Map(_, entries) = value.kind()
            && entries.keys().any(|key| self.long.contains(key) && !is_input_key(key))
        {
            return marked.with_marks(Marks::WITHHELD);
        }

        marked
    }
}

/// Returns the parts of `input` at the path of an output's child. The elements of a set have no position.
fn inputs_below<'v>(input: &'v Value, name: &str, index: usize) -> Vec<&'v Value> {
    match input.kind() {
        ValueKind::Set(..) => input.children().collect(),
        ValueKind::Map(_, entries) | ValueKind::Object(entries) => Vec::from_iter(entries.get(name)),
        _ => Vec::from_iter(input.as_elements().and_then(|elements| elements.get(index))),
    }
}

pub(crate) fn scalar_to_string(value: &Value) -> Option<String> {
    match value.kind() {
        ValueKind::String(text) if !text.is_empty() => Some(text.to_string()),
        ValueKind::Number(number) => Some(number.to_string()),
        ValueKind::Bool(flag) => Some(flag.to_string()),
        _ => None,
    }
}

/// Returns the children of a value, with their field names. An element has the name of its list.
pub(crate) fn named_children<'v>(name: &'v str, value: &'v Value) -> impl Iterator<Item = (&'v str, &'v Value)> {
    let fields = value.as_entries().into_iter().flatten().map(|(name, field)| (&**name, field));
    let elements = value.as_elements().into_iter().flatten().map(move |element| (name, element));
    fields.chain(elements)
}

impl ResourceSecrets<'_> {
    /// Copies secret marks to `value` from the configuration or, for unset attributes, from the state. Copies of secret
    /// inputs are marked too.
    pub(crate) fn copy_marks(&self, value: &Value, config: &Value, prior: &Value) -> Value {
        let mut value = value.clone();
        for field in self.fields.fields() {
            let name = &field.terraform;
            let Some(attribute) = value.attribute(name) else { continue };

            let configured = config.attribute(name).filter(|configured| !configured.is_null());
            let Some(source) = configured.or_else(|| prior.attribute(name)) else { continue };
            let mut marked = align::with_marks_of(attribute, source);

            // The provider may have moved a stored secret to another key, so the output stays encrypted.
            let has_lost_marks = marked.marks_deep().is_empty() && !source.marks_deep().is_empty();
            if configured.is_none() && has_lost_marks && !marked.is_null() {
                marked = marked.with_marks(Marks::WITHHELD);
            }
            value = value.with_attribute(Arc::clone(name), marked);
        }

        self.mark_copies(value, config)
    }

    /// Marks each copy of a secret from `config` or from the provider's settings.
    ///
    /// Skips the ID, which Pulumi cannot encrypt, and attributes that equal their input, which already have its marks.
    pub(crate) fn mark_copies(&self, value: Value, config: &Value) -> Value {
        let secret_inputs = SecretInputs::from_resource_config(config);
        let settings = self.settings.read();

        let mut object = value;
        for field in self.fields.fields().filter(|field| !field.is_id) {
            let name = &field.terraform;
            let Some(attribute) = object.attribute(name) else { continue };

            let has_copy = secret_inputs.has_copy_in(name, attribute) || settings.has_copy_in(name, attribute);
            if !has_copy || config.attribute(name).is_some_and(|input| same_value(input, attribute)) {
                continue;
            }

            let inputs = Vec::from_iter(config.attribute(name));
            let marked = settings.mark_copies(name, &secret_inputs.mark_copies(name, attribute, &inputs), &inputs);
            object = object.with_attribute(Arc::clone(name), marked);
        }

        object
    }

    /// Returns `true` if an ID would reveal a sensitive or secret attribute of the state.
    pub(crate) fn is_revealed_by(&self, id: &str, state: &Value) -> bool {
        let Some(block) = self.block else { return false };

        let secrets = SecretInputs::from_resource_config(&mark_sensitive(block, state));
        secrets.has_copy_in("id", &Value::string(id))
    }
}

#[cfg(test)]
mod tests {
    use denobridge_core::cty::Type;

    use super::*;

    #[test]
    fn copies_of_parts_stay_parts() {
        let tags = Value::object([("cidr", Value::string("0.0.0.0/0"))]).with_marks(Marks::SECRET);
        let config = Value::object([("tags", tags), ("key", Value::string("canary").with_marks(Marks::SECRET))]);
        let output = Value::tuple(["0.0.0.0/0", "a canary", "other"].map(Value::string));

        let marked = SecretInputs::from_resource_config(&config).mark_copies("all", &output, &[]);
        assert_eq!(marked.children().map(Value::marks).collect::<Vec<_>>(), [SECRET_PART, Marks::SECRET, Marks::NONE]);
    }

    #[test]
    fn repeated_plaintext_input_is_no_copy() {
        let metadata = |uid| Value::object([("namespace", Value::string("orders")), ("uid", uid)]);
        let input = metadata(Value::null(Type::String));
        let secrets = SecretInputs::from_resource_config(&Value::string("orders").with_marks(Marks::SECRET));

        for (uid, marks) in [("1234", Marks::NONE), ("orders", Marks::SECRET)] {
            let marked = secrets.mark_copies("metadata", &metadata(Value::string(uid)), &[&input]);
            assert_eq!(marked.children().map(Value::marks).collect::<Vec<_>>(), [Marks::NONE, marks]);
        }
    }

    #[test]
    fn only_long_secrets_match_substrings() {
        let secret = |value: Value| value.with_marks(Marks::SECRET);
        let config = Value::object([
            ("token", secret(Value::string("correct-horse"))),
            ("code", secret(Value::string("ab"))),
            ("port", secret(Value::number(1))),
            ("name", Value::string("not-a-secret")),
        ]);
        let (resource, provider) =
            (SecretInputs::from_resource_config(&config), SecretInputs::from_provider_config(&config));
        for (name, value, expected) in [
            ("url", Value::string("https://u:correct-horse@host"), (true, true)),
            ("code", Value::tuple([Value::string("ab")]), (true, true)),
            ("alias", Value::string("ab"), (true, false)),
            ("alias", Value::string("table"), (false, false)),
            ("spec", Value::object([("port", Value::number(1))]), (true, true)),
            ("generation", Value::number(1), (false, false)),
            ("arn", Value::string("not-a-secret"), (false, false)),
        ] {
            assert_eq!(
                (resource.has_copy_in(name, &value), provider.has_copy_in(name, &value)),
                expected,
                "{name}: {value:?}"
            );
        }
    }
}

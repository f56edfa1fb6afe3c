//! Converts inputs to expressions.
//!
//! A Terraform subexpression is translated only if it evaluates to the value of the corresponding Pulumi input.
//! Otherwise, the value is recorded as frozen and becomes a literal, or a part of a configuration key if it is
//! secret or comes from outside the repository.

mod config_keys;
mod frozen;
mod parts;
mod reads;
mod secrecy;
mod shared_keys;
mod strings;

use std::collections::{BTreeMap, BTreeSet, HashMap, HashSet};
use std::sync::Arc;

use denobridge_pulumi::property_value::{PropertyMap, PropertyValue};
use denobridge_sdk_gen::{ObjectNames, Shape};

pub(super) use self::config_keys::{ConfigKey, ConfigKeys, VariableModes, format_step, variable_words};
use self::frozen::FrozenArgument;
use self::parts::FrozenPart;
use self::secrecy::is_labeled_credential;
use super::data_sources::DataSource;
use super::inputs::element_selector;
use super::matching::{agrees, element_shape, field_term, pair_elements};
use super::outputs::RootOutput;
use super::plan::Resource;
use super::program::ProgramSource;
use super::references::ReferenceResolver;
use super::released_keys::{self, KeyLayout};
use super::settings::ProviderSettings;
use super::variables::field_shape;
use crate::address::{Address, InstanceKey};
use crate::credentials::is_credential_key;
use crate::names::IdentifierAllocator;
use crate::program::{Expression, Language};
use crate::secret_copies::SecretCopies;
use crate::terraform::evaluation::{Exposure, Form, Inputs, Term};
use crate::terraform::origins::Selector;

/// Converts the inputs of one declaration after another.
pub(super) struct ExpressionBuilder<'p> {
    pub language: &'p Language,
    pub secrets: SecretCopies,
    pub layout: KeyLayout,
    pub modes: &'p VariableModes,
    pub source: ProgramSource<'p>,
    pub resources: &'p [Resource],
    pub data_sources: &'p HashMap<Address, DataSource>,
    /// The identifier of each resource.
    pub names: &'p [String],
    /// The `for_each` keys of all instances, which their names make public.
    pub instance_keys: HashSet<String>,
    pub references: ReferenceResolver<'p>,
    pub identifiers: IdentifierAllocator,
    pub configuration: ConfigKeys,
    /// The function calls so far, in dependency order.
    pub calls: Vec<FunctionCall>,
    /// The identifiers of the secret keys and function calls so far, and `IDENTIFIER.PROPERTY` for resources.
    pub secret_results: HashSet<String>,
    pub owner: DeclarationContext,
}

pub(super) struct FunctionCall {
    pub address: Address,
    pub properties: Vec<(String, Expression)>,
    pub context: DeclarationContext,
}

/// The current resource, data source, provider or output.
#[derive(Default)]
pub(super) struct DeclarationContext {
    pub identifier: String,
    pub title: String,
    /// The address without instance keys.
    pub block: String,
    pub instance_keys: Vec<String>,
    /// The resource, or the first one that reads the data source. An output follows the last resource, and a provider
    /// has none.
    pub resource: Option<usize>,
    /// Whether Terraform gets the stored values from the current variables, apart from the `ignored` properties.
    pub is_confirmed: bool,
    pub ignored: Vec<String>,
    pub is_call: bool,
    /// The arguments of the provider's block.
    pub settings: Option<Term>,
    pub is_sensitive_output: bool,
    /// The resources that each property refers to.
    pub referenced: BTreeMap<String, BTreeSet<usize>>,
    /// The frozen arguments, keyed by their Terraform name.
    pub frozen: BTreeMap<String, FrozenArgument>,
    /// The arguments with a constant that contains the text of a secret.
    pub exposed: BTreeSet<String>,
    /// The blocks whose stored attributes went into a frozen value.
    pub copied_blocks: BTreeSet<String>,
    /// The frozen parts of the current argument that need a configuration key.
    pub parts: Vec<FrozenPart>,
}

/// Returns the `for_each` keys in an address.
pub(super) fn instance_keys(address: &Address) -> Vec<String> {
    let steps = address.module.0.iter().chain([&address.resource]);
    steps
        .filter_map(|step| if let Some(InstanceKey::Name(key)) = &step.key { Some(key.clone()) } else { None })
        .collect()
}

/// The location of a value within the inputs of the current declaration.
#[derive(Clone, Default)]
struct InputPath {
    property: String,
    argument: String,
    /// The path in Pulumi's notation.
    text: String,
    selectors: Vec<Selector>,
    is_secret: bool,
    /// Whether the value is a secret itself, rather than a part of one.
    is_marked: bool,
    /// Whether the value is inside a JSON document.
    is_encoded: bool,
    /// Whether the name or the text around the value suggests a credential.
    is_credential: bool,
    /// The inputs that are already recorded for an enclosing value.
    explained: Arc<BTreeSet<Arc<str>>>,
}

impl InputPath {
    fn new(property: &str, argument: &str) -> Self {
        let root = Self { property: property.to_owned(), argument: argument.to_owned(), ..Self::default() };
        root.child(property, [Selector::Name(argument.to_owned())])
    }

    fn child(&self, text: &str, selectors: impl IntoIterator<Item = Selector>) -> Self {
        let mut next = Self { is_marked: false, ..self.clone() };
        next.text.push_str(text);
        next.selectors.extend(selectors);
        next
    }

    fn with_secrecy(&self, is_secret: bool) -> Self {
        Self { is_secret, is_marked: self.is_marked && is_secret, ..self.clone() }
    }

    fn explaining(&self, inputs: &Inputs) -> Self {
        if !self.lacks_any(inputs) {
            return self.clone();
        }
        Self { explained: Arc::new(&*self.explained | &inputs.names), ..self.clone() }
    }

    /// Returns `true` if no enclosing value has one of these inputs.
    fn lacks_any(&self, inputs: &Inputs) -> bool {
        !inputs.names.is_subset(&self.explained)
    }
}

impl ExpressionBuilder<'_> {
    /// Converts the inputs of the current declaration.
    ///
    /// A provider's computed `settings` are read from the configuration as a whole. Such inputs and unknown inputs are
    /// replaced with an output that depends on their configuration key.
    pub(super) fn convert_properties(
        &mut self,
        names: &ObjectNames,
        arguments: &Term,
        inputs: &mut PropertyMap,
        settings: Option<&ProviderSettings>,
    ) -> Vec<(String, Expression)> {
        let mut properties = Vec::new();
        for field in names.fields().filter(|field| field.is_input()) {
            let name = field.pulumi.to_string();
            let mut at = InputPath::new(&name, &field.terraform);
            if field.flattened {
                // Pulumi has a single value where Terraform has a collection with one element.
                at.selectors.push(Selector::Element);
            }
            at.is_credential = is_labeled_credential(&name, inputs);

            let is_variable = settings.is_some_and(|settings| settings.computed.contains(&name));
            let expression = match inputs.get_mut(&name) {
                Some(value) if is_variable && !value.is_null() => {
                    let sources = settings.and_then(|settings| settings.external.get(&name));
                    let is_external = sources.is_some() && !value.contains_unknown();
                    let key = self.setting_key(field, value, &at, is_external);

                    key.variable.sources.extend(sources.into_iter().flatten().cloned());
                    Some(key.supply(value))
                }
                value => self.convert_entry(&field_term(arguments, field), value, field_shape(field), &at),
            };
            if let Some(mut expression) = expression {
                self.store_parts(&mut expression, &at);
                if let Some(argument) = self.owner.frozen.get_mut(&at.argument) {
                    argument.reads_file = is_file(&expression);
                }
                properties.push((name, expression));
            }
        }

        // Put `name` first, followed by the other short values.
        properties.sort_by_key(|(name, value)| {
            let is_long =
                matches!(value, Expression::List(_) | Expression::Object(_) | Expression::Map(_) | Expression::Json(_));
            (name != "name", is_long)
        });
        properties
    }

    /// Converts the value of the current output. If any part is secret, so is the whole, as in every language's result.
    pub(super) fn convert_output(&mut self, output: &RootOutput, value: &mut PropertyValue) -> Expression {
        // A sensitive output does not make its inputs secret.
        *value = value.without_secrets();

        let at = InputPath::new("value", "value");
        let term = self.source.evaluation.outputs.get(&output.name).unwrap_or(&output.term);
        let mut expression = self.convert_value(term, value, &Shape::Dynamic, &at);
        self.store_parts(&mut expression, &at);
        if !value.contains_secret() && !output.value.is_secret() {
            return expression;
        }

        *value = value.without_secrets().into_secret();
        let is_collection = matches!(expression, Expression::List(_) | Expression::Map(_));
        let needs_mark = is_collection || (output.value.is_secret() && !self.is_secret_result(&expression));
        secret_if(expression, needs_mark)
    }

    /// Converts an object entry. Returns `None` for null, since Pulumi omits null entries and its type checks reject
    /// them.
    fn convert_entry(
        &mut self,
        term: &Term,
        value: Option<&mut PropertyValue>,
        shape: &Shape,
        at: &InputPath,
    ) -> Option<Expression> {
        let Some(value) = value.filter(|value| !value.is_null()) else {
            self.freeze_choice(&term.inputs(), at);
            return None;
        };
        Some(self.convert_value(term, value, shape, at))
    }

    fn convert_value(&mut self, term: &Term, value: &mut PropertyValue, shape: &Shape, at: &InputPath) -> Expression {
        if let PropertyValue::Secret(inner) = value {
            let expression =
                self.convert_value(term, inner, shape, &InputPath { is_marked: true, ..at.with_secrecy(true) });
            if inner.is_secret() {
                *value = value.without_secrets().into_secret();
            }
            return expression;
        }

        // Values inside a JSON document or an output have no secret marks, so take their secrecy from the term.
        let is_structure = matches!(term.form, Form::List(_) | Form::Set(_) | Form::Map(_));
        let has_secret_input = if is_structure {
            self.owner.is_sensitive_output && term.own_inputs().is_secret
        } else {
            (at.is_encoded || self.owner.is_sensitive_output) && term.inputs().is_secret
        };
        let at = &at.with_secrecy(at.is_secret || has_secret_input);

        // Try to translate the value as a whole, before falling back to its elements or to a literal.
        let whole = at.with_secrecy(at.is_secret || value.contains_secret());
        if let Some(expression) = self.translate(term, value, shape, &whole.explaining(&term.frozen)) {
            self.freeze_choice(&term.frozen, &whole);
            self.mark_if_secret(value, &expression);
            return expression;
        }

        let has_literal_keys = self.has_literal_keys(term, value, shape, at);
        match value {
            PropertyValue::Array(values) => {
                let at = self.freeze_structure(term, &whole).with_secrecy(at.is_secret);
                let list = self.convert_list(term, values, shape, &at);
                self.join_parts(term, list, value, &at)
            }
            PropertyValue::Object(entries) if has_literal_keys => {
                let at = self.freeze_structure(term, &whole).with_secrecy(at.is_secret);
                let object = self.convert_object(term, entries, shape, &at);
                self.join_parts(term, object, value, &at)
            }
            _ => {
                let expression = self.convert_literal(term, value, shape, &whole);
                self.mark_if_secret(value, &expression);
                expression
            }
        }
    }

    /// Translates the whole term to an equivalent expression, if possible.
    fn translate(
        &mut self,
        term: &Term,
        value: &mut PropertyValue,
        shape: &Shape,
        at: &InputPath,
    ) -> Option<Expression> {
        match (&term.form, &*value) {
            (Form::Read(read), PropertyValue::Unknown) => self.require_variable(read, value, shape),
            (_, PropertyValue::Unknown | PropertyValue::Null) => None,
            (Form::Computed(None), _) => self.traced_reference(value, at),
            (Form::Read(read), _) if agrees(term, Some(value), shape) => self.read(read, value, shape, at),
            (_, PropertyValue::String(text)) => self.translate_string(term, text, at),
            _ => None,
        }
    }

    fn convert_literal(&mut self, term: &Term, value: &mut PropertyValue, shape: &Shape, at: &InputPath) -> Expression {
        let is_constant = !term.has_reads() && !term.is_computed() && agrees(term, Some(value), shape);
        let inputs = term.inputs();
        let mut exposure = self.exposure(term, value, shape, at);
        let is_outside_code = exposure != Exposure::Code;
        let has_secret = matches!(value, PropertyValue::String(text) if self.secrets.is_in(text, exposure));

        // Treat a copy of a secret as secret too. If the Terraform code already has it in plaintext, only report it.
        let is_literal_in_source =
            is_constant && !term.is_null() && !is_outside_code && !self.owner.is_sensitive_output;
        let at = &at.with_secrecy(at.is_secret || (has_secret && !is_literal_in_source));
        if has_secret && !at.is_secret {
            self.owner.exposed.insert(at.argument.clone());
        }

        // A constant loses nothing, unless an input has chosen it or it is the text of a template file.
        if !is_constant || is_outside_code || at.lacks_any(&inputs) {
            self.freeze_value(term, &inputs, at);
        } else {
            self.freeze_choice(&inputs, at);
        }
        self.add_copied_blocks(&inputs);

        if self.layout == KeyLayout::Parts && !at.is_credential {
            exposure = released_keys::exposure(exposure, &inputs, &self.source.evaluation.variables);
        }

        // Only plaintext from the repository is written in the program.
        let hides_keys = matches!(value, PropertyValue::Object(_)) && !self.has_workspace_keys(term);
        let is_encrypted = at.is_secret || exposure == Exposure::Private || hides_keys;
        let is_readable = !is_encrypted && exposure != Exposure::PerWorkspace;
        match value {
            PropertyValue::Null => Expression::Null,
            PropertyValue::Unknown => self.extract_to_config(value, shape, at, false).supply(value),
            PropertyValue::Bool(flag) if is_readable => Expression::Bool(*flag),
            PropertyValue::Number(number) if is_readable => Expression::Number(*number),
            PropertyValue::String(text) if is_readable => strings::literal(text),
            // A Node.js SDK drops a sensitive input that is falsy, so wrap the empty string in an explicit secret.
            PropertyValue::String(text) if text.is_empty() && exposure == Exposure::Code => {
                Expression::Secret(Box::new(Expression::String(String::new())))
            }
            _ => self.add_part(term, value, inputs.names, at, is_encrypted),
        }
    }

    fn convert_list(&mut self, term: &Term, values: &mut [PropertyValue], shape: &Shape, at: &InputPath) -> Expression {
        // Find the term for each value. A value without a matching item is treated as computed from the whole list.
        let items = term.items().unwrap_or_default();
        let mut terms = vec![Term::computed(None, [term]).inside(term); values.len()];

        for (partner, item) in pair_elements(&items, values, shape).into_iter().zip(items) {
            match partner {
                Some(position) => terms[position] = item,
                None => self.freeze_choice(&item.inputs(), at),
            }
        }

        let mut elements = Vec::new();
        for (index, (value, term)) in values.iter_mut().zip(terms).enumerate() {
            let at = at.child(&format!("[{index}]"), [element_selector(shape, index)]);
            elements.push(self.convert_value(&term, value, element_shape(shape), &at));
        }
        Expression::List(elements)
    }

    /// Returns `true` if `value` has keys that can be written as literals in the generated program.
    fn has_literal_keys(&self, term: &Term, value: &PropertyValue, shape: &Shape, at: &InputPath) -> bool {
        let PropertyValue::Object(entries) = value else { return false };
        if matches!(shape, Shape::Object(_)) {
            return true;
        }

        let is_one_value =
            self.has_workspace_keys(term) || (!entries.is_empty() && self.has_private_keys(term, value, shape, at));
        if is_one_value && !value.contains_unknown() {
            return false;
        }

        // The keys of a secret map are secret too, unless the configuration spells them out.
        let has_keys_in_source = matches!(term.form, Form::Map(_)) && !term.structure.is_secret;

        // A map with references or unknown values cannot be stored as a single secret.
        let needs_separate_entries =
            (has_keys_in_source && term.has_reads()) || entries.values().any(PropertyValue::contains_unknown);

        entries.keys().all(|key| {
            let is_secret =
                (at.is_secret && !needs_separate_entries) || (!has_keys_in_source && self.secrets.is_whole_in(key));
            // Pulumi YAML reads a key that starts with `fn::` as a function call.
            let is_function = *self.language == Language::Yaml && key.to_lowercase().starts_with("fn::");
            !is_secret && !is_function
        })
    }

    fn convert_object(&mut self, term: &Term, entries: &mut PropertyMap, shape: &Shape, at: &InputPath) -> Expression {
        if let Shape::Object(names) = shape {
            let mut fields = Vec::new();
            for field in names.fields() {
                let mut at = at.child(&format!(".{}", field.pulumi), [Selector::Name(field.terraform.to_string())]);
                if field.flattened {
                    // Pulumi has a single value where Terraform has a collection with one element.
                    at.selectors.push(Selector::Element);
                }
                at.is_credential = is_labeled_credential(&field.pulumi, entries);

                let value = entries.get_mut(&*field.pulumi);
                if let Some(expression) = self.convert_entry(&field_term(term, field), value, field_shape(field), &at) {
                    fields.push((field.pulumi.to_string(), expression));
                }
            }
            return Expression::Object(fields);
        }

        // A map has no declared fields, so take the keys from both the expression and the value.
        let keys: BTreeSet<_> = term.entries().unwrap_or_default().into_keys().chain(entries.keys().cloned()).collect();
        let mut converted = Vec::new();
        for key in keys {
            let mut at = at.child(&format!(".{key}"), [Selector::Name(key.clone())]);
            at.is_credential = is_credential_key(&key) || is_labeled_credential(&key, entries);

            let value = entries.get_mut(&key);
            if let Some(expression) = self.convert_entry(&term.attribute(&key), value, element_shape(shape), &at) {
                converted.push((key, expression));
            }
        }
        Expression::Map(converted)
    }
}

fn is_file(expression: &Expression) -> bool {
    match expression {
        Expression::Base64(inner) | Expression::Secret(inner) => is_file(inner),
        other => matches!(other, Expression::File(..)),
    }
}

fn secret_if(expression: Expression, is_secret: bool) -> Expression {
    if is_secret { Expression::Secret(Box::new(expression)) } else { expression }
}

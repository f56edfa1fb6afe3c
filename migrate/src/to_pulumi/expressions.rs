//! Converts inputs to expressions. References and configuration keys replace all secrets.

use std::collections::{BTreeMap, BTreeSet, HashMap};

use denobridge_core::mask::{Secrets, is_long};
use denobridge_pulumi::property_value::{self, PropertyMap, PropertyValue};
use denobridge_sdk_gen::{ObjectNames, Shape};

use super::inputs::element_selector;
use super::plan::Resource;
use super::references::{OutputLink, ReferenceResolver};
use super::variables::{ConfigVariable, field_shape};
use crate::names::{IdentifierAllocator, kebab_case, path_suffix};
use crate::program::{ConfigInput, Expression, Language, OutputReference};
use crate::terraform::origins::{Selector, Tracer, ValueOrigins};

/// Converts the inputs of one declaration after another.
pub(super) struct ExpressionBuilder<'p> {
    pub language: &'p Language,
    pub secrets: Secrets,
    pub tracer: Tracer<'p>,
    pub resources: &'p [Resource],
    /// The identifier of each resource.
    pub names: &'p [String],
    pub references: ReferenceResolver<'p>,
    pub identifiers: IdentifierAllocator,
    pub configuration: ConfigKeys,
    pub owner: DeclarationContext,
}

/// The configuration keys so far.
#[derive(Default)]
pub(super) struct ConfigKeys {
    pub variables: Vec<ConfigVariable>,
    pub inputs: Vec<ConfigInput>,
    keys: IdentifierAllocator,
    /// The identifier for each long secret, which several resources may use.
    shared: HashMap<String, String>,
}

/// The current resource or provider.
#[derive(Default)]
pub(super) struct DeclarationContext {
    pub identifier: String,
    pub title: String,
    /// `None` for a provider.
    pub resource: Option<usize>,
    /// The resources that each property refers to.
    pub referenced: BTreeMap<String, BTreeSet<usize>>,
    /// The resources that a literal may have been computed from.
    pub hidden: BTreeSet<usize>,
    /// The properties with such a literal.
    pub frozen: BTreeSet<String>,
}

/// A part of the owner's inputs.
#[derive(Clone, Default)]
pub(super) struct InputPath {
    property: String,
    /// The path in Pulumi's notation.
    text: String,
    selectors: Vec<Selector>,
    pub is_secret: bool,
    /// The Terraform variable that the value comes from.
    variable: Option<String>,
}

impl InputPath {
    pub(super) fn child(&self, text: &str, selectors: impl IntoIterator<Item = Selector>) -> Self {
        let mut next = self.clone();
        next.variable = None;
        next.text.push_str(text);
        next.selectors.extend(selectors);
        next
    }
}

impl ExpressionBuilder<'_> {
    /// Converts the owner's inputs. The `variable` ones are read from the configuration as a whole. Each input that is
    /// unknown or `variable` becomes an output that depends on its configuration key.
    pub(super) fn convert_properties(
        &mut self,
        names: &ObjectNames,
        inputs: &mut PropertyMap,
        is_variable: impl Fn(&str) -> bool,
    ) -> Vec<(String, Expression)> {
        let property = |(name, value): (&String, &mut PropertyValue)| {
            let field = names.by_pulumi(name)?;
            let root = InputPath { property: name.clone(), ..InputPath::default() };
            let mut at = root.child(name, [Selector::Name(field.terraform.to_string())]);
            at.selectors.extend(field.flattened.then_some(Selector::Element));
            let expression = match is_variable(name) {
                true => self.extract_to_config(value, field_shape(field), &at),
                false => self.convert_value(value, field_shape(field), &at),
            };
            Some((name.clone(), expression))
        };
        let mut properties: Vec<_> =
            inputs.iter_mut().filter(|(_, value)| !value.is_null()).filter_map(property).collect();
        // Short values come first, and the name before them.
        properties.sort_by_key(|(name, value)| {
            (
                name != "name",
                matches!(value, Expression::List(_) | Expression::Object(_) | Expression::Map(_) | Expression::Json(_)),
            )
        });
        properties
    }

    fn convert_value(&mut self, value: &mut PropertyValue, shape: &Shape, at: &InputPath) -> Expression {
        if let PropertyValue::Secret(inner) = value {
            return self.convert_value(inner, shape, &InputPath { is_secret: true, ..at.clone() });
        }
        let user = self.owner.resource;
        let origins = user
            .map(|user| self.tracer.trace_resource(&self.resources[user].address, &at.selectors))
            .unwrap_or_default();
        if let Some(link) = user.and_then(|user| self.references.find_exact(user, &origins, value)) {
            return self.add_reference(link, at);
        }
        let is_passed = origins.variables.len() == 1 && origins.public.is_empty() && origins.parts.is_empty();
        let at = &InputPath { variable: origins.passed_variable.clone().filter(|_| is_passed), ..at.clone() };
        let element = shape.element().unwrap_or(&Shape::Dynamic);
        match value {
            PropertyValue::Array(items) => {
                let item = |(index, item)| {
                    self.convert_value(
                        item,
                        element,
                        &at.child(&format!("[{index}]"), [element_selector(shape, index)]),
                    )
                };
                Expression::List(items.iter_mut().enumerate().map(item).collect())
            }
            PropertyValue::Object(entries) if self.has_literal_keys(entries, shape, at) => {
                self.convert_object(entries, shape, at)
            }
            PropertyValue::Null => Expression::Null,
            PropertyValue::Unknown => self.extract_to_config(value, shape, at),
            PropertyValue::String(text) => self
                .convert_base64(text, &origins, at)
                .unwrap_or_else(|| self.convert_computed_string(text, &origins, at)),
            other => {
                self.record_indirect_dependencies(&origins, &[], at);
                match other {
                    PropertyValue::Bool(flag) if !at.is_secret => Expression::Bool(*flag),
                    PropertyValue::Number(number) if !at.is_secret => Expression::Number(*number),
                    _ => self.add_variable(&other.clone().into_secret(), shape, at).0,
                }
            }
        }
    }

    fn has_literal_keys(&self, entries: &PropertyMap, shape: &Shape, at: &InputPath) -> bool {
        // The keys of a secret map are secret too, unless the configuration spells them out.
        let is_written = |key: &String| {
            let origins = |user: usize| {
                let at = at.child("", [Selector::Name(key.clone())]);
                self.tracer.trace_resource(&self.resources[user].address, &at.selectors)
            };
            self.owner.resource.map(origins).is_some_and(|it| !it.references.is_empty() || !it.parts.is_empty())
        };
        let is_opaque = at.is_secret
            && !matches!(shape, Shape::Object(_))
            && !entries.values().any(PropertyValue::contains_unknown)
            && !entries.keys().any(is_written);
        // YAML reads such a key as a function.
        let is_function = |key: &String| *self.language == Language::Yaml && key.to_lowercase().starts_with("fn::");
        entries.keys().all(|key| !is_opaque && !is_function(key) && !self.secrets.contains(key))
    }

    fn convert_object(&mut self, entries: &mut PropertyMap, shape: &Shape, at: &InputPath) -> Expression {
        // Pulumi omits null entries, and its type checks reject them.
        let entries = entries.iter_mut().filter(|(_, entry)| !entry.is_null()).map(|(key, entry)| {
            let field = if let Shape::Object(names) = shape { names.by_pulumi(key) } else { None };
            let name = field.map_or_else(|| key.clone(), |field| field.terraform.to_string());
            let only = field.filter(|field| field.flattened).map(|_| Selector::Element);
            let at = at.child(&format!(".{key}"), [Selector::Name(name)].into_iter().chain(only));
            let shape = field.map(field_shape).or(shape.element()).unwrap_or(&Shape::Dynamic);
            (key.clone(), self.convert_value(entry, shape, &at))
        });
        if matches!(shape, Shape::Object(_)) {
            Expression::Object(entries.collect())
        } else {
            Expression::Map(entries.collect())
        }
    }

    pub(super) fn add_reference(&mut self, link: OutputLink, at: &InputPath) -> Expression {
        let OutputLink { resource, path, is_optional, is_secret, is_digits } = link;
        self.owner.referenced.entry(at.property.clone()).or_default().insert(resource);
        let output = OutputReference { resource: self.names[resource].clone(), path, is_optional };
        let output = if is_digits { Expression::Digits(output) } else { Expression::Output(output) };
        if at.is_secret && !is_secret { Expression::Secret(Box::new(output)) } else { output }
    }

    /// Records the resources that a value is computed from, unless it refers to an instance of the same block.
    pub(super) fn record_indirect_dependencies(&mut self, origins: &ValueOrigins, linked: &[usize], at: &InputPath) {
        for part in &origins.parts {
            let instances = self.references.matching_instances(&part.resource);
            // A function may have changed one use of a value, while another use became a reference.
            let uses = || origins.parts.iter().filter(|other| other.resource == part.resource).count();
            let needed = if origins.transformed.contains(part) { uses() } else { 1 };
            if !instances.is_empty() && linked.iter().filter(|index| instances.contains(index)).count() < needed {
                self.owner.hidden.extend(instances);
                self.owner.frozen.insert(at.property.clone());
            }
        }
    }

    /// Reads a secret string from the configuration.
    pub(super) fn secret_expression(&mut self, text: &str, at: &InputPath) -> Expression {
        if text.is_empty() {
            // A Node.js SDK drops a sensitive input that is falsy.
            return Expression::Secret(Box::new(Expression::String(String::new())));
        }
        if let Some(identifier) = self.configuration.shared.get(text) {
            return Expression::Identifier(identifier.clone());
        }
        let (expression, _) = self.add_variable(&PropertyValue::from(text).into_secret(), &Shape::String, at);
        if let (Expression::Identifier(identifier), true) = (&expression, is_long(text)) {
            self.configuration.shared.insert(text.to_owned(), identifier.clone());
        }
        expression
    }

    /// Reads `value` from the configuration, and replaces it with a placeholder for the value that the key will have.
    fn extract_to_config(&mut self, value: &mut PropertyValue, shape: &Shape, at: &InputPath) -> Expression {
        let given = if at.is_secret { value.clone().into_secret() } else { value.clone() };
        let (expression, key) = self.add_variable(&given, shape, at);
        let secret = given.contains_secret();
        *value = PropertyValue::Output(property_value::Output { value: None, secret, dependencies: vec![key] });
        expression
    }

    /// Adds a configuration key, and returns it after the expression that reads it.
    fn add_variable(&mut self, value: &PropertyValue, shape: &Shape, at: &InputPath) -> (Expression, String) {
        let DeclarationContext { identifier, title, resource, .. } = &self.owner;
        let words = match &at.variable {
            // A key needs two words to differ from its identifier.
            Some(name) if kebab_case(name).contains('-') => name.clone(),
            Some(name) => format!("{name} value"),
            None => format!("{identifier} {}", path_suffix(&at.text)),
        };
        let key = self.configuration.keys.allocate(&kebab_case(&words));
        let identifier = self.identifiers.allocate(&self.language.to_identifier(&words));
        let mut variable = ConfigVariable::new(key.clone(), value, shape, format!("`{}` of {title}", at.text));
        variable.is_provider_setting = resource.is_none();
        variable.is_secret |= variable.value.as_ref().is_some_and(|text| self.secrets.contains(text));
        let (kind, is_secret) = (variable.kind, variable.is_secret);
        self.configuration.inputs.push(ConfigInput {
            identifier: identifier.clone(),
            key: key.clone(),
            kind,
            is_secret,
        });
        self.configuration.variables.push(variable);
        (Expression::Identifier(identifier), key)
    }
}

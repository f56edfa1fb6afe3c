//! Translates the uses of variables, resources and data sources.

use denobridge_pulumi::property_value::{PropertyValue, json};
use denobridge_sdk_gen::Shape;
use serde_json::Value as Json;

use super::{DeclarationContext, ExpressionBuilder, FunctionCall, InputPath, instance_keys, secret_if};
use crate::address::Address;
use crate::program::{Accessor, Expression, OutputReference};
use crate::terraform::evaluation::{Exposure, KeyAccess, MapKeys, Read, SourceKind};
use crate::terraform::origins::{Reference, Selector};
use crate::to_pulumi::data_sources::block_address;
use crate::to_pulumi::identifiers::call_words;
use crate::to_pulumi::references::{OutputLink, find_in_result};

/// Every language prints the integers below this limit without an exponent.
const MAX_DIGITS_VALUE: u64 = 1_000_000_000_000_000;

impl ExpressionBuilder<'_> {
    /// Translates a read of a variable, resource or data source, if its current value matches `value`.
    pub(super) fn read(
        &mut self,
        read: &Read,
        value: &PropertyValue,
        shape: &Shape,
        at: &InputPath,
    ) -> Option<Expression> {
        let current = read.value()?;

        // Terraform converts types implicitly. The only conversion that the program repeats is from an integer to a
        // string.
        let is_digits = is_digits_of(current, value);
        if !is_digits && !is_same_value(current, value, shape) {
            return None;
        }

        // Inside a JSON document, avoid outputs that are numbers or maps, since each language encodes them differently.
        let is_portable =
            !at.is_encoded || is_digits || current.is_string() || current.is_boolean() || current[0].is_string();
        let (expression, is_secret) = match &read.source.kind {
            SourceKind::Variable(name) => self.read_variable(name, read, at)?,
            _ if !is_portable => return None,
            SourceKind::Data(address) => self.read_result(address, read, at)?,
            SourceKind::Resource(address) => {
                let reference = Reference { resource: address.clone(), path: read.path.clone() };
                let link = self.references.find_exact(self.owner.resource?, &[reference], current)?;
                self.read_output(link, at)
            }
        };

        let expression = if is_digits { Expression::Digits(Box::new(expression)) } else { expression };
        Some(secret_if(expression, at.is_secret && !is_secret))
    }

    /// Returns the expression that reads a variable from the configuration, and whether its value is secret.
    fn read_variable(&mut self, name: &str, read: &Read, at: &InputPath) -> Option<(Expression, bool)> {
        if self.modes.frozen.contains(name) {
            return None;
        }

        let path = read.path.iter().map(accessor).collect::<Option<Vec<_>>>()?;
        let mut value = json::decode_value(read.source.value.clone()?).ok()?;
        if read.inputs().is_secret || at.is_marked || self.is_credential(name, read, at) {
            value = value.into_secret();
        } else if matches!(&value, PropertyValue::String(text) if text.starts_with('\n'))
            && read.inputs().exposure != Exposure::Private
        {
            // Pulumi drops a leading line break when it saves a plaintext value.
            return None;
        }

        let key = self.variable_key(name, &value, &Shape::Dynamic);
        let is_secret = key.variable.is_secret;
        if path.is_empty() {
            key.is_read_whole = true;
            return Some((Expression::Identifier(key.identifier.clone()), is_secret));
        }

        // A program receives an encrypted key as an `Output`, like the result of a call.
        key.fields.push(read.path.clone());
        let field = OutputReference { resource: key.identifier.clone(), path, is_optional: false };
        Some((if is_secret { Expression::Result(field) } else { Expression::Field(field) }, is_secret))
    }

    fn read_output(&mut self, link: OutputLink, at: &InputPath) -> (Expression, bool) {
        let OutputLink { resource, path, is_optional, is_secret } = link;
        self.owner.referenced.entry(at.property.clone()).or_default().insert(resource);

        let reference = OutputReference { resource: self.names[resource].clone(), path, is_optional };
        (Expression::Output(reference), is_secret)
    }

    fn read_result(&mut self, address: &Address, read: &Read, at: &InputPath) -> Option<(Expression, bool)> {
        let data = self.data_sources.get(address)?;
        let OutputLink { path, is_optional, .. } = find_in_result(data, &read.path)?;

        let position =
            self.calls.iter().position(|call| call.address == *address).unwrap_or_else(|| self.add_call(address));
        let call = &self.calls[position].context;
        self.owner.referenced.entry(at.property.clone()).or_default().extend(call.referenced.values().flatten());

        // The frozen arguments of the call also freeze the argument that reads its result.
        self.owner.copied_blocks.extend(call.copied_blocks.iter().cloned());
        for name in call.frozen.values().flat_map(|argument| &argument.inputs.names) {
            self.owner.frozen.entry(at.argument.clone()).or_default().inputs.names.insert(name.clone());
        }

        let reference = OutputReference { resource: call.identifier.clone(), path, is_optional };
        Some((Expression::Result(reference), false))
    }

    fn add_call(&mut self, address: &Address) -> usize {
        let data = &self.data_sources[address];
        let context = DeclarationContext {
            identifier: self.identifiers.allocate(&self.language.to_identifier(&call_words(address))),
            title: format!("{}data.{}.{}", address.module, address.type_name, address.resource),
            block: block_address(address),
            instance_keys: instance_keys(address),
            resource: self.owner.resource,
            is_confirmed: self.owner.is_confirmed,
            is_call: true,
            ..DeclarationContext::default()
        };

        // Convert the call's arguments in the call's own context, then restore the context of the reading declaration.
        let reader = std::mem::replace(&mut self.owner, context);
        let arguments = self.source.evaluation.data.get(address).unwrap_or(&data.arguments);
        let properties = self.convert_properties(&data.names.fields, arguments, &mut data.inputs.clone(), None);
        let context = std::mem::replace(&mut self.owner, reader);

        // The whole result of a call is secret if any of its arguments or results is.
        let has_secret_argument = properties.iter().any(|(_, argument)| self.is_secret_result(argument));
        if has_secret_argument || data.outputs.values().any(PropertyValue::contains_secret) {
            self.secret_results.insert(context.identifier.clone());
        }

        self.calls.push(FunctionCall { address: address.clone(), properties, context });
        self.calls.len() - 1
    }

    /// Reads a variable from a key that the user must set, since the state has no value for a write-only argument.
    pub(super) fn require_variable(
        &mut self,
        read: &Read,
        value: &mut PropertyValue,
        shape: &Shape,
    ) -> Option<Expression> {
        let SourceKind::Variable(name) = &read.source.kind else { return None };
        if !read.path.is_empty() || has_property_names(shape) || self.modes.frozen.contains(name) {
            return None;
        }

        let key = self.variable_key(name, &PropertyValue::Unknown.into_secret(), shape);
        key.is_read_whole = true;
        Some(key.supply(value))
    }

    /// Finds a reference for an expression with an unknown result. Such an expression may merely select between
    /// attributes, and the stored value shows which one was selected.
    pub(super) fn traced_reference(&mut self, value: &PropertyValue, at: &InputPath) -> Option<Expression> {
        if self.owner.is_call || at.is_encoded {
            return None;
        }

        let user = self.owner.resource?;
        let origins = self.source.tracer.trace_resource(&self.resources.get(user)?.address, &at.selectors);

        // If a constant could have produced the value, an attribute with the same value may be a coincidence.
        let encoded = json::encode_value(&value.without_secrets());
        if origins.constants.contains(&encoded) {
            return None;
        }

        let link = self.references.find_exact(user, &origins.references, &encoded)?;

        // A map key that only the value reveals may come from outside the Terraform code.
        let is_readable = |key: &String| {
            let step = Selector::Name(key.clone());
            let is_written = origins.references.iter().any(|reference| reference.path.contains(&step));
            let exposure = if is_written { Exposure::Code } else { Exposure::Private };
            MapKeys::Computed.are_readable(KeyAccess::Given(exposure))
        };
        if link.path.iter().any(|step| matches!(step, Accessor::Key(key) if !is_readable(key))) {
            return None;
        }

        let (expression, is_secret) = self.read_output(link, at);
        Some(secret_if(expression, at.is_secret && !is_secret))
    }
}

/// Returns `true` if `value` is a string that every language prints for the integer `number`.
pub(super) fn is_digits_of(number: &Json, value: &PropertyValue) -> bool {
    let is_small = number.as_i64().is_some_and(|number| number.unsigned_abs() < MAX_DIGITS_VALUE);
    is_small
        && matches!(value, PropertyValue::String(text) if text.parse::<Json>().is_ok_and(|parsed| parsed == *number))
}

fn accessor(step: &Selector) -> Option<Accessor> {
    match step {
        // YAML references cannot express some keys that contain a backslash.
        Selector::Name(key) if !key.contains('\\') => Some(Accessor::Key(key.clone())),
        Selector::Index(index) => usize::try_from(*index).ok().map(Accessor::Index),
        _ => None,
    }
}

fn has_property_names(shape: &Shape) -> bool {
    matches!(shape, Shape::Object(_)) || shape.element().is_some_and(has_property_names)
}

/// Returns `true` if a program can pass `current` on without Terraform's conversions.
fn is_same_value(current: &Json, value: &PropertyValue, shape: &Shape) -> bool {
    if has_property_names(shape) {
        return false;
    }

    let Ok(current) = json::decode_value(current.clone()) else { return false };
    match (current, value.without_secrets(), shape) {
        (PropertyValue::Array(current), PropertyValue::Array(items), Shape::Set(_)) => {
            current.len() == items.len() && items.iter().all(|item| current.contains(item))
        }
        (current, value, _) => current == value,
    }
}

//! Builds a module for each component and its types.

use std::collections::BTreeMap;
use std::rc::Rc;

use denobridge_core::schema::{Block, FunctionSignature};
use rustc_hash::FxHashMap;

use super::naming::component_token;
use super::template::{Definition, Types};
use super::types::Side;
use super::writer::{Context, FunctionTypes, PropertyLocation, Writer, required};
use super::{Repair, text};
use crate::error::SchemaError;
use crate::names::{ComponentNames, Field, Returns};
use crate::package::docs::Docs;
use crate::package::spec::{FunctionSpec, ObjectTypeSpec, PropertySpec, ResourceSpec, ReturnSpec, TypeSpec};

/// A module's contribution to the package.
#[derive(Default)]
pub(super) struct Module {
    pub(super) types: Types<Definition>,
    pub(super) resources: BTreeMap<String, ResourceSpec>,
    pub(super) functions: BTreeMap<String, FunctionSpec>,
}

impl Module {
    /// Visits the types of the components' own properties.
    pub(super) fn for_each_type(&mut self, visit: &mut impl FnMut(&mut TypeSpec)) {
        self.resources.values_mut().for_each(|resource| resource.for_each_type(visit));
        self.functions.values_mut().for_each(|function| function.for_each_type(visit));
    }

    /// Replaces each reference to a key of `renamed` with its value.
    pub(super) fn rename_references(&mut self, renamed: &FxHashMap<Rc<str>, Rc<str>>) {
        for reference in self.types.values_mut().flat_map(|ty| &mut ty.references) {
            if let Some(token) = renamed.get(reference) {
                *reference = Rc::clone(token);
            }
        }
        self.for_each_type(&mut |ty| ty.replace_tokens(&mut |token| renamed.get(token).map(|token| &**token)));
    }
}

/// A resource called `name`.
pub(super) fn resource(context: Context<'_>, name: &str, names: &ComponentNames, block: &Block) -> Module {
    let (fields, docs) = (&*names.fields, Docs::Block(block));
    let mut writer = Writer::new(context);
    writer.objects.visit(name, fields.fields().filter(|field| is_input(field)), docs, Side::Input);
    writer.objects.visit(name, fields.fields(), docs, Side::Output);
    writer.objects.visit(name, fields.fields(), docs, Side::Input);
    let is_property = |field: &Field| &*field.pulumi != "id";
    let is_input = |field: &Field| is_property(field) && is_input(field);
    let properties = writer.properties(name, fields, docs, PropertyLocation::TopLevel, is_property);
    let spec = ResourceSpec {
        description: component_description(context, &block.description.text),
        required: required(fields, Side::Output, is_property),
        input_properties: writer.properties(name, fields, docs, PropertyLocation::TopLevel, is_input),
        required_inputs: required(fields, Side::Input, is_input),
        state_inputs: Some(ObjectTypeSpec {
            description: format!("Input properties used for looking up and filtering {name} resources.\n"),
            properties: properties.clone(),
            ..ObjectTypeSpec::default()
        }),
        properties,
        deprecation_message: deprecation(context, block),
        ..ResourceSpec::default()
    };
    Module { types: writer.types(), resources: [(names.token.to_string(), spec)].into(), ..Module::default() }
}

/// A data source called `name`.
pub(super) fn data_source(context: Context<'_>, name: &str, names: &ComponentNames, block: &Block) -> Module {
    let (fields, docs) = (&*names.fields, Docs::Block(block));
    let mut writer = Writer::new(context);
    writer.objects.visit(name, fields.fields().filter(|field| is_input(field)), docs, Side::Input);
    writer.objects.visit(name, fields.fields(), docs, Side::Output);
    let object = |what: &str, side, keep: fn(&Field) -> bool| ObjectTypeSpec {
        description: format!("A collection of {what} {name}.\n"),
        properties: writer.properties(name, fields, docs, PropertyLocation::DataSource, keep),
        required: required(fields, side, keep),
        ..ObjectTypeSpec::default()
    };
    let inputs = object("arguments for invoking", Side::Input, is_input);
    let outputs = object("values returned by", Side::Output, |_| true);
    let spec = FunctionSpec {
        description: component_description(context, &block.description.text),
        inputs: Some(inputs).filter(|inputs| !inputs.properties.is_empty()),
        outputs: Some(outputs).filter(|outputs| !outputs.properties.is_empty()).map(ReturnSpec::Object),
        deprecation_message: deprecation(context, block),
        ..FunctionSpec::default()
    };
    Module { types: writer.types(), functions: [(names.token.to_string(), spec)].into(), ..Module::default() }
}

/// A function called `name` with these parameters.
pub(super) fn function(
    context: Context<'_>,
    name: &str,
    parameters: &[Field],
    returns: &Returns,
    signature: &FunctionSignature,
) -> Result<Module, SchemaError> {
    let mut types = FunctionTypes { context, types: BTreeMap::new() };
    let mut inputs = ObjectTypeSpec::default();
    let documented = signature.parameters.iter().chain(&signature.variadic);
    for (field, parameter) in parameters.iter().zip(documented) {
        let ty = types.ty(&super::fields::function_type_name(name, &field.pulumi), &field.shape)?;
        let description = text::terminate_lines(&parameter.description.text);
        inputs.properties.insert(field.pulumi.to_string(), PropertySpec { ty, description, ..PropertySpec::default() });
        if field.required {
            inputs.required.push(field.pulumi.to_string());
        }
    }
    let result = format!("{name}Result");
    let outputs = match returns {
        Returns::Object(table) => ReturnSpec::Object(types.object(&result, table)?),
        Returns::Value(field) => ReturnSpec::Value(types.ty(&result, &field.shape)?),
        Returns::Fields => ReturnSpec::Value(TypeSpec::any()),
    };
    let texts = [signature.summary.as_str(), &signature.description.text];
    let texts: Vec<_> = texts.into_iter().filter(|text| !text.is_empty()).collect();
    let spec = FunctionSpec {
        description: text::terminate_lines(&texts.join("\n\n")),
        inputs: Some(inputs).filter(|inputs| !inputs.properties.is_empty()),
        multi_argument_inputs: parameters.iter().map(|field| field.pulumi.to_string()).collect(),
        outputs: Some(outputs),
        deprecation_message: signature.deprecation.clone().filter(|text| !text.is_empty()),
    };
    let functions = [(component_token(context.package, context.module, name), spec)].into();
    Ok(Module { types: types.types, functions, ..Module::default() })
}

fn is_input(field: &Field) -> bool {
    field.optional || field.required
}

/// A component's description, which the Go bridge omits.
pub(super) fn component_description(context: Context<'_>, text: &str) -> String {
    if context.repairs.contains(Repair::Descriptions) {
        text::terminate_lines(&context.describe(text))
    } else {
        String::new()
    }
}

pub(super) fn deprecation(context: Context<'_>, block: &Block) -> Option<String> {
    let said = context.repairs.contains(Repair::Deprecations);
    said.then(|| context.deprecation(block.deprecation.as_deref())).flatten()
}

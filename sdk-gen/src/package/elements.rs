//! Enum and union types for the elements of arrays and maps, which a Terraform schema cannot express.

use std::collections::BTreeMap;

use denobridge_core::cty::{Type, Value, json};

use super::spec::{ComplexTypeSpec, EnumTypeSpec, EnumValueSpec, PackageSpec, Properties, ReturnSpec, TypeSpec};
use super::type_names;
use super::types::verbatim_type;
use crate::case::pascal_case;
use crate::languages::last_segment;
use crate::names::{ObjectNames, PackageNames, Shape};
use crate::native;
use crate::options::Refinements;

/// Controls which collection elements get open types in SDKs.
///
/// An open enum is a union of the enum and its primitive type.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub enum ElementStyle {
    /// No open types: elements are primitives or `any`.
    #[default]
    Plain,
    /// No open types, but the enums are declared. Compatible with `Plain` in every language.
    Constants,
    /// Open types in top-level inputs. Breaks .NET and Java programs, because those SDKs wrap unions in a class.
    OpenInputs,
    /// Open types everywhere. Also breaks YAML programs, which cannot assign an enum output to an input.
    Open,
}

/// An array or map property, possibly of further arrays or maps.
#[derive(Clone, Debug, PartialEq)]
pub struct Collection {
    /// The script names of the enclosing properties and of the property itself.
    pub path: Vec<String>,
    /// The type of the innermost elements.
    pub element: ElementType,
    /// Whether to use the exact type, even if programs written for the plain type no longer compile.
    pub exact: bool,
}

/// The type of a collection's elements.
#[derive(Clone, Debug, PartialEq)]
#[non_exhaustive]
pub enum ElementType {
    /// One of these strings, or one of these numbers.
    Enum(Vec<Value>),
    /// A value of one of these types.
    Union(Vec<Type>),
}

type TypeMap = BTreeMap<String, ComplexTypeSpec>;

/// The direction in which a property's values travel.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Direction {
    Input,
    Output,
    /// Inputs and outputs share nested object types.
    Both,
}

/// Replaces the plain element types in `spec`.
pub(super) fn refine_element_types(spec: &mut PackageSpec, names: &PackageNames, refinements: &Refinements) {
    let provider = native::token(&spec.name, "Provider");
    for collection in &refinements.provider {
        refine_collection(spec, &provider, &names.provider, collection, refinements);
    }

    for component in names.components() {
        let collections = refinements.components.get(&(component.kind, component.type_name.to_string()));
        for collection in collections.into_iter().flatten() {
            refine_collection(spec, &component.token, &component.fields, collection, refinements);
        }
    }
}

fn refine_collection(
    spec: &mut PackageSpec,
    owner: &str,
    fields: &ObjectNames,
    collection: &Collection,
    refinements: &Refinements,
) {
    let style = refinements.style;
    if style == ElementStyle::Plain && !collection.exact {
        return;
    }

    let Some(path) = pulumi_path(fields, &collection.path) else { return };
    let token = enum_token(&spec.name, owner, &path);

    // Move the types out of `spec`, so that they can be borrowed mutably alongside the root properties.
    let mut types = std::mem::take(&mut spec.types);
    for direction in [Direction::Input, Direction::Output] {
        let Some(root) = root_properties(spec, owner, direction) else { continue };
        let Some(element) = find_element(root, &mut types, &path) else { continue };

        // A nested property belongs to an object type that inputs and outputs share.
        let direction = if path.len() > 1 { Direction::Both } else { direction };
        let is_open =
            style == ElementStyle::Open || (style == ElementStyle::OpenInputs && direction == Direction::Input);

        match &collection.element {
            ElementType::Enum(values) if element.is_string() || *element == TypeSpec::number() => {
                // An exact enum replaces the primitive type, and an open enum accepts both. Otherwise, the element
                // keeps its type and the enum only provides constants.
                let ty = element.clone();
                if collection.exact {
                    *element = TypeSpec::named(&token);
                } else if is_open {
                    *element = TypeSpec::one_of([ty.clone(), TypeSpec::named(&token)]);
                }

                let definition = EnumTypeSpec { ty, values: enum_members(values) };
                types.insert(token.clone(), ComplexTypeSpec::Enum(definition));
            }
            ElementType::Enum(_) => {}
            ElementType::Union(alternatives) => {
                // Narrowing an output breaks TypeScript programs, and a single alternative changes the type in Go.
                let is_compatible = is_open && direction == Direction::Input && alternatives.len() > 1;
                let union = TypeSpec::one_of(alternatives.iter().map(verbatim_type));
                if (collection.exact || is_compatible) && is_python_compatible(&union, direction) {
                    *element = union;
                }
            }
        }
    }

    spec.types = types;
}

/// Returns `true` if the Python SDK can handle the union. See [`crate::languages::unions`].
fn is_python_compatible(union: &TypeSpec, direction: Direction) -> bool {
    !union.alternatives().iter().any(|ty| ty.is_array() || (ty.is_map() && direction != Direction::Input))
}

fn pulumi_path<'n>(fields: &'n ObjectNames, script_path: &[String]) -> Option<Vec<&'n str>> {
    let mut fields = Some(fields);
    let mut path = Vec::new();

    for name in script_path {
        let names = fields?;
        let field = names.by_script(name)?;
        path.push(&*field.pulumi);

        let mut shape = names.sdk_shape(field);
        while let Some(element) = shape.element() {
            shape = element;
        }
        fields = match shape {
            Shape::Object(nested) => Some(nested),
            _ => None,
        };
    }
    Some(path)
}

/// The top-level inputs or outputs of a function, a resource or the provider.
fn root_properties<'s>(spec: &'s mut PackageSpec, owner: &str, direction: Direction) -> Option<&'s mut Properties> {
    if let Some(function) = spec.functions.get_mut(owner) {
        return match (direction, &mut function.inputs, &mut function.outputs) {
            (Direction::Input, Some(object), _) | (Direction::Output, _, Some(ReturnSpec::Object(object))) => {
                Some(&mut object.properties)
            }
            _ => None,
        };
    }

    let resource = spec.resources.get_mut(owner).unwrap_or(&mut spec.provider);
    Some(if direction == Direction::Input { &mut resource.input_properties } else { &mut resource.properties })
}

/// The innermost element type of the property at `path`.
fn find_element<'s>(root: &'s mut Properties, types: &'s mut TypeMap, path: &[&str]) -> Option<&'s mut TypeSpec> {
    let (name, parents) = path.split_last()?;
    let properties = if parents.is_empty() {
        root
    } else {
        let token = find_element(root, types, parents)?.token()?.to_owned();
        let ComplexTypeSpec::Object(object) = types.get_mut(&token)? else { return None };
        &mut object.properties
    };

    innermost_type(&mut properties.get_mut(*name)?.ty)
}

fn innermost_type(ty: &mut TypeSpec) -> Option<&mut TypeSpec> {
    if !ty.is_array() && !ty.is_map() {
        return Some(ty);
    }

    let element = ty.children_mut().next()?;
    innermost_type(element)
}

/// Returns the token of an element enum, which holds its path until [`type_names::assign`] names it.
fn enum_token(package: &str, owner: &str, path: &[&str]) -> String {
    let mut name = pascal_case(last_segment(owner));
    for property in path {
        name = type_names::of_property(&name, property);
    }
    native::token(package, &name)
}

/// Returns a member for each distinct value.
fn enum_members(values: &[Value]) -> Vec<EnumValueSpec> {
    let mut members: Vec<EnumValueSpec> = Vec::new();
    for value in values.iter().filter_map(|value| json::to_json(value, &value.ty()).ok()) {
        if members.iter().all(|member| member.value != value) {
            members.push(EnumValueSpec { name: None, value });
        }
    }
    members
}

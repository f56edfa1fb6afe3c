//! Types of properties, and the named types that they refer to.

use std::collections::BTreeMap;

use denobridge_core::cty::{Type, Value, ValueKind};
use serde_json::json;

use super::docs::{self, DocSource};
use super::precision::Precision;
use super::spec::{ComplexTypeSpec, EnumTypeSpec, EnumValueSpec, ObjectTypeSpec, Properties, PropertySpec, TypeSpec};
use super::type_names;
use crate::case::pascal_case;
use crate::error::SchemaError;
use crate::names::{Field, ObjectNames, Shape};
use crate::native;

/// Collects the named types of a package.
pub(super) struct TypeWriter<'p> {
    package: &'p str,
    types: BTreeMap<String, ComplexTypeSpec>,
    /// The owner of each type, by lowercase token.
    owners: BTreeMap<String, String>,
}

/// Whether programs write the values of a type or only read them.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Direction {
    Input,
    OutputOnly,
}

/// The current object type or attribute in the traversal.
#[derive(Clone)]
struct TypeLocation<'s> {
    /// The name for a type declared here.
    type_name: String,
    /// The location as shown in error messages.
    path: String,
    docs: DocSource<'s>,
    side: Direction,
    precision: Precision<'s>,
}

impl<'p> TypeWriter<'p> {
    pub(super) fn new(package: &'p str) -> Self {
        Self { package, types: BTreeMap::new(), owners: BTreeMap::new() }
    }

    pub(super) fn finish(self) -> BTreeMap<String, ComplexTypeSpec> {
        self.types
    }

    /// The properties of a resource, function or provider called `name` in Pulumi and `path` in messages.
    pub(super) fn root_properties(
        &mut self,
        name: &str,
        path: &str,
        fields: &ObjectNames,
        docs: DocSource<'_>,
        side: Direction,
        precision: Precision<'_>,
    ) -> Result<Properties, SchemaError> {
        // Function names start in lowercase, but type names do not.
        let parent = TypeLocation { type_name: pascal_case(name), path: format!("{path}, "), docs, side, precision };

        let mut properties = Properties::new();
        for field in fields.properties() {
            let property = self.property_spec(fields, field, &parent)?;
            properties.insert(field.pulumi.to_string(), property);
        }
        Ok(properties)
    }

    fn property_spec(
        &mut self,
        names: &ObjectNames,
        field: &Field,
        parent: &TypeLocation<'_>,
    ) -> Result<PropertySpec, SchemaError> {
        let entry = parent.docs.find(&field.terraform);
        let declared = names.declared_type(field);
        let nested_docs = match declared {
            Some(declared) => DocSource::Attributes(&declared.attributes),
            None => entry.inside,
        };

        let location = TypeLocation {
            type_name: type_names::of_property(&parent.type_name, &field.pulumi),
            path: format!("{}{}", parent.path, field.terraform),
            docs: nested_docs,
            // Everything nested in an output-only field is output-only too.
            side: if field.is_input() { parent.side } else { Direction::OutputOnly },
            precision: parent.precision.field(field),
        };

        let mut ty = match declared {
            Some(declared) => self.shape_type(&declared.shape, &location)?,
            None => self.field_type(field, &location)?,
        };

        // Pulumi's `integer` has 32 bits in Java and .NET, so wider integers fall back to `number`.
        let is_wide = location.precision.is_wide() && ty.is_integer_or_collection();
        if is_wide {
            ty = self.shape_type(&field.shape, &location)?;
        }

        Ok(PropertySpec {
            ty,
            description: docs::description_text(&entry.description),
            deprecation_message: docs::deprecation_message(entry.deprecation),
            secret: field.sensitive,
            will_replace_on_changes: field.replaces(),
            default: None,
            is_wide_integer: is_wide,
            language: None,
        })
    }

    fn field_type(&mut self, field: &Field, location: &TypeLocation<'_>) -> Result<TypeSpec, SchemaError> {
        if let Some(annotations) = &field.annotations {
            if !annotations.union_of.is_empty() {
                return Ok(TypeSpec::one_of(annotations.union_of.iter().map(verbatim_type)));
            }

            let primitive = matches!(field.shape, Shape::String | Shape::Number | Shape::Bool);
            if !annotations.enum_values.is_empty() && primitive {
                return self.enum_type(field, &annotations.enum_values, location);
            }
        }

        let is_whole = field.is_whole() || location.precision.has_integer_elements();
        if is_whole && let Some(integers) = integer_type(&field.shape) {
            return Ok(integers);
        }

        match field.shape.element() {
            Some(element) if field.flattened => self.shape_type(element, location),
            _ => self.shape_type(&field.shape, location),
        }
    }

    fn shape_type(&mut self, shape: &Shape, location: &TypeLocation<'_>) -> Result<TypeSpec, SchemaError> {
        Ok(match shape {
            Shape::String => TypeSpec::string(),
            Shape::Number => TypeSpec::number(),
            Shape::Bool => TypeSpec::boolean(),
            Shape::Dynamic => TypeSpec::any(),
            Shape::List(element) | Shape::Set(element) => TypeSpec::array(self.shape_type(element, location)?),
            Shape::Map(element) => TypeSpec::map(self.shape_type(element, location)?),
            // An object type would reject the undeclared fields.
            Shape::Object(names) if names.is_open => TypeSpec::map(TypeSpec::any()),
            Shape::Object(names) => self.object_type(names, location)?,
            Shape::Tuple(elements) => {
                let mut types = Vec::new();
                for (index, element) in elements.iter().enumerate() {
                    let mut location = location.clone();
                    location.type_name.push_str(&format!("Item{}", index + 1));
                    location.path.push_str(&format!("[{index}]"));
                    types.push(self.shape_type(element, &location)?);
                }

                TypeSpec::array(TypeSpec::one_of(types))
            }
        })
    }

    fn object_type(&mut self, names: &ObjectNames, location: &TypeLocation<'_>) -> Result<TypeSpec, SchemaError> {
        let field_location = TypeLocation { path: format!("{}.", location.path), ..location.clone() };

        let mut properties = Properties::new();
        let mut required_inputs = Vec::new();
        let mut required_outputs = Vec::new();
        for field in names.properties() {
            // Providers never return write-only values.
            if field.write_only && location.side == Direction::OutputOnly {
                continue;
            }

            properties.insert(field.pulumi.to_string(), self.property_spec(names, field, &field_location)?);
            if field.required {
                required_inputs.push(field.pulumi.to_string());
            }
            if location.precision.is_always_present(field) && !field.write_only {
                required_outputs.push(field.pulumi.to_string());
            }
        }
        required_inputs.sort();
        required_outputs.sort();

        let mut spec = ObjectTypeSpec { properties, ..ObjectTypeSpec::default() };
        match location.side {
            Direction::OutputOnly => spec.required = required_outputs,
            // Inputs and outputs share one `required` list, so it only has the properties that both require. Only
            // TypeScript supports separate lists.
            Direction::Input => {
                spec.required =
                    required_inputs.iter().filter(|name| required_outputs.contains(name)).cloned().collect();
                if required_inputs != required_outputs {
                    let nodejs = json!({"requiredInputs": required_inputs, "requiredOutputs": required_outputs});
                    spec.language = Some(json!({"nodejs": nodejs}));
                }
            }
        }

        self.add_type(ComplexTypeSpec::Object(spec), location)
    }

    fn enum_type(
        &mut self,
        field: &Field,
        values: &[Value],
        location: &TypeLocation<'_>,
    ) -> Result<TypeSpec, SchemaError> {
        // Pulumi rejects an integer member that needs more than 32 bits.
        let fits_in_32_bits = |value: &Value| match value.kind() {
            ValueKind::Number(number) => number.to_i64().is_some_and(|integer| i32::try_from(integer).is_ok()),
            _ => true,
        };
        let is_integer = field.is_whole() && values.iter().all(fits_in_32_bits);

        let ty = if is_integer { TypeSpec::integer() } else { self.shape_type(&field.shape, location)? };

        let mut specs: Vec<EnumValueSpec> = Vec::new();
        for (index, value) in values.iter().enumerate() {
            let position = index + 1;
            let error = |problem: &str| SchemaError::InvalidEnum {
                attribute: location.path.clone(),
                problem: format!("value {position} {problem}"),
            };

            if value.ty() != field.ty {
                return Err(error(&format!("is not a {}", field.ty)));
            }

            let value = match value.kind() {
                ValueKind::String(text) => json!(&**text),
                ValueKind::Bool(value) => json!(value),
                ValueKind::Number(number) => {
                    number.to_string().parse().map_err(|_| error("cannot be represented in JSON"))?
                }
                _ => return Err(error("is null or unknown")),
            };
            if specs.iter().any(|spec| spec.value == value) {
                return Err(error("is a duplicate"));
            }
            specs.push(EnumValueSpec { name: None, value });
        }

        self.add_type(ComplexTypeSpec::Enum(EnumTypeSpec { ty, values: specs }), location)
    }

    fn add_type(&mut self, spec: ComplexTypeSpec, location: &TypeLocation<'_>) -> Result<TypeSpec, SchemaError> {
        let token = native::token(self.package, &location.type_name);
        if let Some(first) = self.owners.insert(token.to_lowercase(), location.path.clone()) {
            return Err(SchemaError::TokenCollision { first, second: location.path.clone(), token });
        }

        let reference = TypeSpec::named(&token);
        self.types.insert(token, spec);
        Ok(reference)
    }
}

/// The type of a number, or of a collection of numbers, if they are integers.
fn integer_type(shape: &Shape) -> Option<TypeSpec> {
    match shape {
        Shape::Number => Some(TypeSpec::integer()),
        Shape::List(element) | Shape::Set(element) => integer_type(element).map(TypeSpec::array),
        Shape::Map(element) => integer_type(element).map(TypeSpec::map),
        _ => None,
    }
}

/// The type of a union alternative. Unions are sent as dynamic values without name translation, so objects get no named
/// type.
pub(super) fn verbatim_type(ty: &Type) -> TypeSpec {
    match ty {
        Type::String => TypeSpec::string(),
        Type::Number => TypeSpec::number(),
        Type::Bool => TypeSpec::boolean(),
        Type::Dynamic => TypeSpec::any(),
        Type::List(element) | Type::Set(element) => TypeSpec::array(verbatim_type(element)),
        Type::Map(element) => TypeSpec::map(verbatim_type(element)),
        Type::Object(_) => TypeSpec::map(TypeSpec::any()),
        Type::Tuple(elements) => TypeSpec::array(TypeSpec::one_of(elements.iter().map(verbatim_type))),
    }
}

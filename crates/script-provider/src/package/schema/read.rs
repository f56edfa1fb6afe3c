//! Parses JSON Schema into shapes and properties.

use std::cell::{Cell, RefCell};
use std::collections::{BTreeMap, HashSet};
use std::sync::Arc;

use denobridge_core::cty::{Type, Value};
use denobridge_sdk_gen::ElementType;
use denobridge_sdk_gen::native::{self, PropertyScope};
use serde_json::{Map, Value as Json};

use super::flatten::{FlatSchema, SchemaDocument};
use super::reset::read_reset;
use super::shape::{Property, SchemaMetadata, Shape};
use super::{OnMissing, SchemaLocation, from_script, with_defaults};
use crate::client::values;
use crate::package::ProviderError;
use crate::package::error::SchemaErrorKind;
use crate::package::names::{camel_case, snake_case};
use crate::package::rules::{
    CONTENTS, CREATE_ONLY, ENVIRONMENT, EXTRA_FIELD_KEYWORDS, KEEP_NAMES, RENAMED_FROM, RESET, UNREADABLE,
    parse_contents, parse_names,
};
use crate::package::sdk::EXACT_TYPES;

/// The number of fields in the dynamic values of a document after which a repeated field is no longer expanded.
///
/// Such fields do not affect any type. Documentation and `x-renamed-from` use them, so small schemas keep all of them.
const MAX_DYNAMIC_FIELDS: usize = 30_000;

/// Reads the properties of an object schema.
pub(in crate::package) fn read_object(
    schema: &Json,
    location: &SchemaLocation<'_>,
) -> Result<Vec<Property>, ProviderError> {
    let reader = SchemaReader::new(schema);
    let flat = reader.document.flatten(schema, &[], location)?;

    let is_object = flat.keywords.get("type").is_none_or(|name| name == "object") && !flat.recursive;
    if !is_object || flat.keywords.contains_key("prefixItems") || flat.keywords.contains_key("items") {
        return Err(location.error(SchemaErrorKind::NoObject));
    }

    let mut object = Shape::Object(reader.read_properties(&flat, location)?.into());
    let is_sensitive = reader.document.apply_marks(schema, &mut object);

    // The root has no attribute, so its mark applies to each property.
    let mut properties = object.properties_mut().to_vec();
    for property in &mut properties {
        property.metadata.sensitive |= is_sensitive;
    }
    Ok(properties)
}

/// Reads a schema of any type, such as a function parameter's. Returns its shape, metadata and nullability.
///
/// The value has no attributes, so a mark on any part makes all of it sensitive.
pub(in crate::package) fn read_value(
    schema: &Json,
    location: &SchemaLocation<'_>,
) -> Result<(Shape, SchemaMetadata, bool), ProviderError> {
    // A missing schema allows any value.
    let schema = if schema.is_null() { &Json::Bool(true) } else { schema };

    let reader = SchemaReader::new(schema);
    let ParsedSchema { shape, mut metadata, nullable } = reader.read_schema(schema, &[], location)?;
    metadata.sensitive = reader.document.apply_marks(schema, &mut Shape::dynamic());
    Ok((shape, metadata, nullable))
}

struct SchemaReader<'d> {
    document: SchemaDocument<'d>,
    /// The number of fields read in dynamic values.
    dynamic_fields: Cell<usize>,
    /// The outermost union, tuple or collection that is being read.
    container: RefCell<Option<Container>>,
}

/// A union, tuple or collection, which is dynamic as a whole if a part of it is.
#[derive(Default)]
struct Container {
    /// The number of enclosing unions and tuples. One that has a field is dynamic.
    unions: usize,
    has_dynamic_field: bool,
    /// The fields not to expand again.
    expanded: HashSet<Json>,
}

struct ParsedSchema {
    shape: Shape,
    metadata: SchemaMetadata,
    nullable: bool,
}

impl ParsedSchema {
    /// Records the SDK type of this element in the metadata of its collection.
    fn record_element_type(&self, collection: &mut SchemaMetadata) {
        collection.exact_types |= self.metadata.exact_types;
        collection.element = match &self.shape {
            // Pulumi's unions cannot include null.
            Shape::Dynamic { union_of, .. } if !self.nullable => Some(ElementType::Union(union_of.clone())),
            _ if !self.metadata.allowed.is_empty() => Some(ElementType::Enum(self.metadata.allowed.clone())),
            _ => self.metadata.element.clone(),
        };
    }
}

impl<'d> SchemaReader<'d> {
    fn new(root: &'d Json) -> Self {
        Self { document: SchemaDocument::new(root), dynamic_fields: Cell::new(0), container: RefCell::new(None) }
    }

    fn read_properties(
        &self,
        flat: &FlatSchema,
        location: &SchemaLocation<'_>,
    ) -> Result<Vec<Property>, ProviderError> {
        let required: Vec<&str> = array(&flat.keywords, "required").iter().filter_map(Json::as_str).collect();
        let is_open =
            EXTRA_FIELD_KEYWORDS.iter().filter_map(|name| flat.keywords.get(*name)).any(|value| value != false);

        let mut names: BTreeMap<String, &String> = BTreeMap::new();
        let mut properties = Vec::new();
        for (script, schema) in object(&flat.keywords, "properties").into_iter().flatten() {
            let location = location.property(script);
            let terraform = snake_case(script).ok_or_else(|| location.error(SchemaErrorKind::Unnameable))?;

            let ParsedSchema { shape, mut metadata, nullable } = self.read_field(schema, &flat.followed, &location)?;
            let mut shape = normalize_shape(shape, &mut metadata);
            let keywords = self.document.flatten(schema, &flat.followed, &location)?.keywords;
            if metadata.keeps_names {
                shape.keep_declared_names();
            }

            metadata.default = read_default(keywords.get("default"), &shape, &location)?;
            metadata.reset = read_reset(keywords.get(RESET), &shape, &metadata.allowed, &location)?;
            metadata.has_open_parent = is_open;
            metadata.in_sensitive_config = metadata.sensitive;

            // Different script names, such as `maxSize` and `max_size`, can map to the same Terraform name.
            if let Some(other) = names.insert(terraform.clone(), script) {
                return Err(location.error(SchemaErrorKind::SameName { other: other.clone(), name: terraform }));
            }

            properties.push(Property {
                pulumi: script.as_str().into(),
                script: script.as_str().into(),
                terraform: terraform.into(),
                shape,
                required: required.contains(&script.as_str()),
                nullable,
                metadata,
            });
        }
        Ok(properties)
    }

    /// Runs `read` for the contents of a container.
    fn within_container<T>(&self, read: impl FnOnce() -> T) -> T {
        if self.container.borrow().is_some() {
            return read();
        }

        self.container.replace(Some(Container::default()));
        let result = read();
        self.container.take();
        result
    }

    /// Runs `read` for the contents of a union or tuple.
    fn within_union<T>(&self, read: impl FnOnce() -> T) -> T {
        self.within_container(|| {
            self.container.borrow_mut().get_or_insert_default().unions += 1;
            let result = read();
            self.container.borrow_mut().get_or_insert_default().unions -= 1;
            result
        })
    }

    /// Reads a property or a tuple element. Beyond [`MAX_DYNAMIC_FIELDS`], a repeated one is free-form.
    fn read_field(
        &self,
        schema: &Json,
        followed: &[String],
        location: &SchemaLocation<'_>,
    ) -> Result<ParsedSchema, ProviderError> {
        let is_repeated = self.container.borrow().as_ref().is_some_and(|container| container.expanded.contains(schema));
        if is_repeated {
            let flat = self.document.flatten(schema, followed, location)?;
            let metadata = read_metadata(&flat.keywords);
            return Ok(ParsedSchema { shape: Shape::dynamic(), metadata, nullable: flat.nullable });
        }

        let field = self.read_schema(schema, followed, location)?;
        if let Some(container) = self.container.borrow_mut().as_mut() {
            self.count_field(container, schema, &field.shape);
        }
        Ok(field)
    }

    /// Counts a field that is part of a dynamic value, and records it as expanded once there are too many.
    fn count_field(&self, container: &mut Container, schema: &Json, shape: &Shape) {
        container.has_dynamic_field = container.has_dynamic_field || shape.contains_dynamic();
        if container.unions == 0 && !container.has_dynamic_field {
            return;
        }

        self.dynamic_fields.set(self.dynamic_fields.get() + 1);

        let is_primitive = matches!(shape, Shape::String | Shape::Bool | Shape::Number { .. });
        if self.dynamic_fields.get() > MAX_DYNAMIC_FIELDS && !is_primitive {
            container.expanded.insert(schema.clone());
        }
    }

    fn read_schema(
        &self,
        schema: &Json,
        followed: &[String],
        location: &SchemaLocation<'_>,
    ) -> Result<ParsedSchema, ProviderError> {
        let flat = self.document.flatten(schema, followed, location)?;
        let mut metadata = read_metadata(&flat.keywords);
        if flat.recursive {
            return Ok(ParsedSchema { shape: Shape::dynamic(), metadata, nullable: flat.nullable });
        }

        let shape = match self.shape_from_values(&flat, &mut metadata) {
            Some(shape) => shape,
            None => self.shape_from_type(&flat, &mut metadata, location)?,
        };
        Ok(ParsedSchema { shape, metadata, nullable: flat.nullable })
    }

    /// Derives the shape from `enum` or `const`.
    fn shape_from_values(&self, flat: &FlatSchema, metadata: &mut SchemaMetadata) -> Option<Shape> {
        let values: Vec<&Json> = match flat.keywords.get("const") {
            Some(value) => vec![value],
            None => flat.keywords.get("enum")?.as_array()?.iter().collect(),
        };

        let shapes: Vec<Shape> = values.iter().map(|value| infer_shape(value)).collect();
        let first = shapes.first()?;
        let has_single_type = shapes.iter().all(|shape| shape.ty() == first.ty());

        // Only strings and numbers become enums, so other types return without recording their allowed values.
        let shape = match first {
            Shape::String if has_single_type => Shape::String,
            Shape::Number { .. } if has_single_type => {
                let integer = flat.keywords.get("type").is_some_and(|name| name == "integer")
                    || shapes.iter().all(|shape| matches!(shape, Shape::Number { integer: true }));
                Shape::Number { integer }
            }
            Shape::Bool if has_single_type => return Some(Shape::Bool),
            _ => return Some(union_shape(shapes)),
        };

        metadata.allowed = values.iter().filter_map(|value| values::from_json(value).ok()).collect();
        metadata.allowed.dedup();
        metadata.fits_in_32_bits =
            values.iter().all(|value| value.as_i64().is_some_and(|integer| i32::try_from(integer).is_ok()));
        Some(shape)
    }

    fn shape_from_type(
        &self,
        flat: &FlatSchema,
        metadata: &mut SchemaMetadata,
        location: &SchemaLocation<'_>,
    ) -> Result<Shape, ProviderError> {
        let keywords = &flat.keywords;
        if let Some(Json::Array(types)) = keywords.get("type") {
            let shapes =
                types.iter().filter_map(Json::as_str).map(|name| shape_from_name(name).unwrap_or_else(Shape::dynamic));
            return Ok(union_shape(shapes.collect()));
        }

        let name = keywords.get("type").and_then(Json::as_str);
        let has_children = keywords.contains_key("properties") || keywords.contains_key("items");
        let branches = [array(keywords, "anyOf"), array(keywords, "oneOf")].concat();

        // If the schema has an explicit type, `anyOf` and `oneOf` only constrain its values and do not form a union.
        let has_explicit_type = has_children || name.is_some_and(|name| name != "object");
        if !has_explicit_type && !branches.is_empty() {
            return self.within_union(|| self.read_union(&branches, flat, metadata, location));
        }

        match name {
            Some("object") => self.object_shape(flat, metadata, location),
            Some("array") => self.array_shape(flat, metadata, location),
            Some(name) => Ok(shape_from_name(name).unwrap_or_else(Shape::dynamic)),
            // Without `type`, infer the type from the other keywords.
            None if keywords.contains_key("properties") || keywords.contains_key("additionalProperties") => {
                self.object_shape(flat, metadata, location)
            }
            None if keywords.contains_key("items") || keywords.contains_key("prefixItems") => {
                self.array_shape(flat, metadata, location)
            }
            None => Ok(Shape::dynamic()),
        }
    }

    /// Reads `anyOf` or `oneOf` branches. Returns a primitive shape if they all share that type, and a union otherwise.
    fn read_union(
        &self,
        branches: &[Json],
        flat: &FlatSchema,
        metadata: &mut SchemaMetadata,
        location: &SchemaLocation<'_>,
    ) -> Result<Shape, ProviderError> {
        let parts = branches
            .iter()
            .filter(|branch| **branch != Json::Bool(false))
            .map(|branch| self.read_schema(branch, &flat.followed, location))
            .collect::<Result<Vec<_>, _>>()?;

        metadata.sensitive |= parts.iter().any(|part| part.metadata.sensitive || part.shape.contains_sensitive());
        metadata.fits_in_32_bits |= parts.iter().all(|part| part.metadata.fits_in_32_bits);

        // A union of string enums, or of number enums, is itself an enum.
        let is_enum = parts.iter().all(|part| !part.metadata.allowed.is_empty());
        let allowed: Vec<_> = parts.iter().flat_map(|part| part.metadata.allowed.clone()).collect();
        let shape = union_shape(parts.into_iter().map(|part| part.shape).collect());
        if is_enum && matches!(shape, Shape::String | Shape::Number { .. }) {
            metadata.allowed = allowed;
        }
        Ok(shape)
    }

    fn object_shape(
        &self,
        flat: &FlatSchema,
        metadata: &mut SchemaMetadata,
        location: &SchemaLocation<'_>,
    ) -> Result<Shape, ProviderError> {
        if object(&flat.keywords, "properties").is_some_and(|properties| !properties.is_empty()) {
            let mut properties = self.read_properties(flat, location)?;
            for property in &mut properties {
                property.pulumi = nested_pulumi_name(&property.script);
            }
            return Ok(Shape::Object(properties.into()));
        }

        // An object without declared properties is a map, which is free-form unless its values have a schema.
        let Some(schema @ Json::Object(_)) = flat.keywords.get("additionalProperties") else {
            return Ok(Shape::free_form(Type::map(Type::Dynamic)));
        };

        let element = self.within_container(|| self.read_schema(schema, &flat.followed, &location.elements()))?;
        metadata.sensitive |= element.metadata.sensitive;
        element.record_element_type(metadata);
        Ok(Shape::Map(Box::new(element.shape)))
    }

    fn array_shape(
        &self,
        flat: &FlatSchema,
        metadata: &mut SchemaMetadata,
        location: &SchemaLocation<'_>,
    ) -> Result<Shape, ProviderError> {
        if !flat.keywords.contains_key("prefixItems")
            && let Some(schema @ (Json::Object(_) | Json::Bool(true))) = flat.keywords.get("items")
        {
            let element = self.within_container(|| self.read_schema(schema, &flat.followed, &location.elements()))?;
            metadata.sensitive |= element.metadata.sensitive;
            element.record_element_type(metadata);
            return Ok(Shape::List(Box::new(element.shape)));
        }

        // A tuple or an untyped array becomes a dynamic value, which is sensitive if any of its elements is.
        let items = array(&flat.keywords, "prefixItems").iter();
        let elements = items.map(|schema| self.read_field(schema, &flat.followed, &location.elements()));

        let mut declared = Vec::new();
        for element in self.within_union(|| elements.collect::<Result<Vec<_>, _>>())? {
            metadata.sensitive |= element.metadata.sensitive;
            declared.push(element.shape);
        }

        if declared.is_empty() {
            return Ok(Shape::free_form(Type::list(Type::Dynamic)));
        }
        let element = Shape::Dynamic { union_of: Vec::new(), declared };
        Ok(Shape::List(Box::new(element)).into_dynamic())
    }
}

fn read_default(
    default: Option<&Json>,
    shape: &Shape,
    location: &SchemaLocation<'_>,
) -> Result<Option<Value>, ProviderError> {
    let Some(default) = default.filter(|default| !default.is_null()) else { return Ok(None) };

    let invalid_default = |reason: String| location.error(SchemaErrorKind::Default(reason));
    let value = values::from_json(default).map_err(|error| invalid_default(error.to_string()))?;

    let mut mismatches = Vec::new();
    let value = from_script(shape, &value, OnMissing::UseNull, &mut mismatches);
    if let Some(mismatch) = mismatches.first() {
        return Err(invalid_default(mismatch.to_string()));
    }

    Ok(Some(with_defaults(shape, &value)))
}

/// Replaces a collection that Terraform cannot represent with a dynamic shape.
///
/// Terraform supports neither dynamic values in collections nor nested attributes in collections of collections.
fn normalize_shape(shape: Shape, metadata: &mut SchemaMetadata) -> Shape {
    let (Shape::List(element) | Shape::Map(element)) = &shape else { return shape };

    let has_nested_object_collection = !matches!(**element, Shape::Object(_)) && element.contains_object();
    if !has_nested_object_collection && !element.contains_dynamic() {
        return shape;
    }

    metadata.sensitive |= shape.contains_sensitive();
    shape.into_dynamic()
}

/// Combines alternative shapes. Returns a primitive shape if they all share that type, and a union otherwise.
fn union_shape(shapes: Vec<Shape>) -> Shape {
    if let Some(first) = shapes.first()
        && first.ty().is_primitive()
        && shapes.iter().all(|shape| shape.ty() == first.ty())
    {
        if matches!(first, Shape::Number { .. }) {
            let integer = shapes.iter().all(|shape| matches!(shape, Shape::Number { integer: true }));
            return Shape::Number { integer };
        }
        return first.clone();
    }

    // Terraform has no union types, so use a dynamic shape that records the distinct alternatives.
    let mut union_of: Vec<Type> = Vec::new();
    for shape in &shapes {
        let types = match shape {
            // One unconstrained alternative makes the union unconstrained.
            Shape::Dynamic { union_of, .. } if union_of.is_empty() => {
                return Shape::Dynamic { union_of: Vec::new(), declared: shapes };
            }
            Shape::Dynamic { union_of, .. } => union_of.clone(),
            other => vec![other.verbatim_type()],
        };

        for ty in types {
            if !union_of.contains(&ty) {
                union_of.push(ty);
            }
        }
    }
    Shape::Dynamic { union_of, declared: shapes }
}

/// Returns the shape of a bare type name.
fn shape_from_name(name: &str) -> Option<Shape> {
    Some(match name {
        "string" => Shape::String,
        "boolean" => Shape::Bool,
        "number" => Shape::Number { integer: false },
        "integer" => Shape::Number { integer: true },
        "object" => Shape::free_form(Type::map(Type::Dynamic)),
        "array" => Shape::free_form(Type::list(Type::Dynamic)),
        _ => return None,
    })
}

fn infer_shape(value: &Json) -> Shape {
    match value {
        Json::String(_) => Shape::String,
        Json::Bool(_) => Shape::Bool,
        Json::Number(number) => Shape::Number { integer: number.is_i64() || number.is_u64() },
        Json::Array(_) => Shape::free_form(Type::list(Type::Dynamic)),
        Json::Object(_) => Shape::free_form(Type::map(Type::Dynamic)),
        Json::Null => Shape::dynamic(),
    }
}

fn read_metadata(keywords: &Map<String, Json>) -> SchemaMetadata {
    let text = |name: &str| keywords.get(name).and_then(Json::as_str).filter(|text| !text.is_empty());
    let flag = |name: &str| keywords.get(name).and_then(Json::as_bool).unwrap_or(false);

    let deprecation = match text("x-deprecated") {
        Some(message) => Some(message.to_owned()),
        // An empty string means deprecated without a message.
        None if flag("deprecated") || flag("x-deprecated") => Some(String::new()),
        None => None,
    };

    SchemaMetadata {
        description: text("description").or_else(|| text("title")).map(str::to_owned),
        deprecation,
        sensitive: flag("x-sensitive"),
        in_sensitive_config: false,
        replaces: flag("x-replaces"),
        declares_replaces: keywords.contains_key("x-replaces"),
        contents: keywords.get(CONTENTS).and_then(parse_contents),
        former_names: keywords.get(RENAMED_FROM).and_then(parse_names).unwrap_or_default(),
        create_only: flag(CREATE_ONLY),
        unreadable: flag(UNREADABLE),
        has_open_parent: false,
        variable: text(ENVIRONMENT).map(str::to_owned),
        autonamed: flag("x-autonamed"),
        keeps_names: flag(KEEP_NAMES),
        default: None,
        reset: None,
        allowed: Vec::new(),
        element: None,
        exact_types: flag(EXACT_TYPES),
        fits_in_32_bits: fits_in_32_bits(keywords),
    }
}

fn fits_in_32_bits(keywords: &Map<String, Json>) -> bool {
    let bound = |name: &str| keywords.get(name).and_then(Json::as_f64);
    let min = f64::from(i32::MIN);
    let max = f64::from(i32::MAX);

    let fits_lower = bound("minimum").is_some_and(|bound| bound >= min)
        || bound("exclusiveMinimum").is_some_and(|bound| bound + 1.0 >= min);
    let fits_upper = bound("maximum").is_some_and(|bound| bound <= max)
        || bound("exclusiveMaximum").is_some_and(|bound| bound - 1.0 <= max);
    fits_lower && fits_upper
}

/// Returns the Pulumi name of a nested property. The component decides top-level names.
fn nested_pulumi_name(script: &str) -> Arc<str> {
    if native::is_property_name(PropertyScope::Nested, script) {
        return script.into();
    }

    let snake_name = snake_case(script).unwrap_or_default();
    format!("{}Value", camel_case(&snake_name)).into()
}

fn array<'k>(keywords: &'k Map<String, Json>, name: &str) -> &'k [Json] {
    keywords.get(name).and_then(Json::as_array).map(Vec::as_slice).unwrap_or_default()
}

fn object<'k>(keywords: &'k Map<String, Json>, name: &str) -> Option<&'k Map<String, Json>> {
    keywords.get(name).and_then(Json::as_object)
}

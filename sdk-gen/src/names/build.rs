//! Builds name tables from a schema and rejects name collisions.

use std::collections::BTreeMap;
use std::sync::Arc;

use denobridge_core::cty::Type;
use denobridge_core::limits::MAX_DEPTH;
use denobridge_core::schema::{
    Annotations, Attribute, AttributeType, Block, FunctionSignature, NestedBlock, Nesting, ProviderSchema, Schema,
};

use super::{
    ComponentNames, DeclaredObject, DeclaredObjects, DeclaredType, Field, FieldSource, ObjectNames, ResourceId,
    ReturnKind, Shape,
};
use crate::case::camel_case;
use crate::error::SchemaError;
use crate::languages::{SdkLanguage, property_names};
use crate::native::{self, ComponentKind, PropertyScope};
use crate::options::Refinements;

static NO_OBJECTS: DeclaredObjects = DeclaredObjects::new();

/// Builds the name table of the provider's configuration.
pub(crate) fn build_provider(schema: &Schema, refinements: &Refinements) -> Result<Arc<ObjectNames>, SchemaError> {
    let location =
        SchemaLocation::new("provider configuration".to_owned(), PropertyScope::Provider, refinements.language);
    block_table(&schema.block, &refinements.provider_objects, &location)
}

/// Builds the name tables of a component that has a schema.
pub(crate) fn build_component(
    kind: ComponentKind,
    type_name: &Arc<str>,
    token: Arc<str>,
    schema: &Schema,
    provider_schema: &ProviderSchema,
    refinements: &Refinements,
) -> Result<Arc<ComponentNames>, SchemaError> {
    let objects_of = |kind| refinements.component_objects.get(&(kind, type_name.to_string())).unwrap_or(&NO_OBJECTS);

    let location = SchemaLocation::root(kind, type_name, refinements.language);
    let fields = block_table(&schema.block, objects_of(kind), &location)?;

    let id = if kind == ComponentKind::Resource { resource_id(&fields) } else { ResourceId::Absent };
    let returns = match kind {
        ComponentKind::ListResource => {
            let objects = objects_of(ComponentKind::Resource);
            ReturnKind::Object(list_result_table(type_name, provider_schema, objects, &location)?)
        }
        _ => ReturnKind::Fields,
    };

    Ok(Arc::new(ComponentNames {
        kind,
        token,
        type_name: Arc::clone(type_name),
        fields,
        own: pulumi_only_inputs(kind),
        parameters: Arc::default(),
        returns,
        id,
    }))
}

/// Builds the name tables of a function.
pub(crate) fn build_function(
    name: &Arc<str>,
    token: Arc<str>,
    signature: &FunctionSignature,
    language: Option<SdkLanguage>,
) -> Result<Arc<ComponentNames>, SchemaError> {
    let kind = ComponentKind::Function;
    let location = SchemaLocation::root(kind, name, language);

    let mut fields = Vec::new();
    for parameter in &signature.parameters {
        let field = plain_field(&parameter.name, &parameter.ty, &location)?;
        fields.push(Field { required: !parameter.allow_null, optional: parameter.allow_null, ..field });
    }
    if let Some(variadic) = &signature.variadic {
        // The variadic arguments are passed as one optional list.
        let field = plain_field(&variadic.name, &Type::list(variadic.ty.clone()), &location)?;
        fields.push(Field { optional: true, ..field });
    }

    // An object's fields become the function's outputs. Any other value becomes a single result field.
    let returns = match build_shape(&signature.returns, &location.child("result")?)? {
        Shape::Object(names) => ReturnKind::Object(names),
        shape => {
            let ty = signature.returns.without_optional();
            let field = Field::new(native::RESULT.into(), native::RESULT.into(), ty, shape);
            ReturnKind::Value(Box::new(Field { computed: true, ..field }))
        }
    };

    let parameters = fields.iter().map(|field| Arc::clone(&field.terraform)).collect();
    Ok(Arc::new(ComponentNames {
        kind,
        token,
        type_name: Arc::clone(name),
        fields: Arc::new(build_table(fields, &location)?),
        own: pulumi_only_inputs(kind),
        parameters,
        returns,
        id: ResourceId::Absent,
    }))
}

pub(crate) fn pulumi_only_inputs(kind: ComponentKind) -> Arc<ObjectNames> {
    let input = |terraform: &str, pulumi: &str, shape: Shape| Field {
        optional: true,
        ..Field::new(terraform.into(), pulumi.into(), shape.ty(), shape)
    };

    let fields = match kind {
        ComponentKind::Action => vec![input("triggers", native::TRIGGERS, Shape::Dynamic)],
        ComponentKind::ListResource => vec![
            input("include_resource", native::INCLUDE_RESOURCE, Shape::Bool),
            input("limit", native::LIMIT, Shape::Number),
        ],
        _ => Vec::new(),
    };
    Arc::new(ObjectNames::new(fields))
}

/// Builds the name table for the result of a list resource.
///
/// Each item has a display name, an identity if the resource declares one, and optionally the full object.
fn list_result_table(
    type_name: &str,
    provider_schema: &ProviderSchema,
    objects: &DeclaredObjects,
    location: &SchemaLocation,
) -> Result<Arc<ObjectNames>, SchemaError> {
    let location = SchemaLocation { level: PropertyScope::Nested, ..location.child("results")? };
    let computed_field = |terraform: &str, pulumi: &str, shape: Shape| Field {
        computed: true,
        ..Field::new(terraform.into(), pulumi.into(), shape.ty(), shape)
    };

    let mut fields = vec![computed_field("display_name", "displayName", Shape::String)];
    if let Some(identity) = provider_schema.identities.get(type_name) {
        let shape = build_shape(&identity.implied_type(), &location.child("identity")?)?;
        fields.push(computed_field("identity", "identity", shape));
    }

    if let Some(resource) = provider_schema.resources.get(type_name) {
        let location = SchemaLocation { is_copy: true, ..location.child("resource")? };
        let object = Shape::Object(block_table(&resource.block, objects, &location)?);
        // The full object is optional, because it is only returned if the caller sets `includeResource`.
        fields.push(Field { computed: false, optional: true, ..computed_field("resource", "resource", object) });
    }

    let item = Shape::Object(Arc::new(ObjectNames::new(fields)));
    let results = computed_field("results", "results", Shape::List(Arc::new(item)));
    Ok(Arc::new(ObjectNames::new(vec![results])))
}

fn resource_id(fields: &ObjectNames) -> ResourceId {
    match fields.by_terraform("id") {
        Some(field) if field.is_id => ResourceId::Computed,
        // Pulumi displays and stores IDs in plaintext, so a sensitive attribute cannot be the ID.
        Some(field) if field.ty == Type::String && !field.sensitive && !field.write_only => ResourceId::Property,
        _ => ResourceId::Absent,
    }
}

/// The current position in the schema.
struct SchemaLocation {
    /// The position as shown in error messages.
    text: String,
    level: PropertyScope,
    depth: usize,
    language: Option<SdkLanguage>,
    /// Whether the object is a copy of a resource's root block in a list result. An explicit name that is reserved in
    /// the copy's scope gets a suffix instead of causing an error.
    is_copy: bool,
}

impl SchemaLocation {
    fn new(text: String, level: PropertyScope, language: Option<SdkLanguage>) -> Self {
        Self { text, level, depth: 0, language, is_copy: false }
    }

    fn root(kind: ComponentKind, type_name: &str, language: Option<SdkLanguage>) -> Self {
        Self::new(format!("{kind} {type_name}"), kind.level(), language)
    }

    fn child(&self, name: &str) -> Result<Self, SchemaError> {
        let text = match self.level {
            PropertyScope::Nested => format!("{}.{name}", self.text),
            _ => format!("{}, {name}", self.text),
        };
        if self.depth >= MAX_DEPTH {
            return Err(SchemaError::TooDeep { place: text });
        }

        Ok(Self { depth: self.depth + 1, ..Self::new(text, PropertyScope::Nested, self.language) })
    }
}

fn block_table(
    block: &Block,
    objects: &DeclaredObjects,
    location: &SchemaLocation,
) -> Result<Arc<ObjectNames>, SchemaError> {
    object_table(&block.attributes, &block.blocks, objects, false, location)
}

fn object_table(
    attributes: &[Attribute],
    blocks: &[NestedBlock],
    objects: &DeclaredObjects,
    is_open: bool,
    location: &SchemaLocation,
) -> Result<Arc<ObjectNames>, SchemaError> {
    let mut fields = Vec::new();
    let mut declared_types = BTreeMap::new();

    for attribute in attributes {
        let script_name = attribute.annotations.as_ref().and_then(|annotations| annotations.script_name.as_ref());
        let declared_object = script_name.and_then(|name| objects.get(name));
        let field = attribute_field(attribute, declared_object, location)?;

        // A dynamic value stays untyped if Pulumi cannot name its fields, as when two of them differ only in case.
        if field.shape == Shape::Dynamic
            && let Some(object) = declared_object
            && let Ok(declared) = declared_type(object, &location.child(&attribute.name)?)
        {
            declared_types.insert(Arc::clone(&field.terraform), declared);
        }
        fields.push(field);
    }

    for nested in blocks {
        fields.push(nested_block_field(nested, location)?);
    }

    let table = build_table(fields, location)?;
    Ok(Arc::new(table.with_declared_types(declared_types, is_open)))
}

fn attribute_field(
    attribute: &Attribute,
    declared_object: Option<&DeclaredObject>,
    location: &SchemaLocation,
) -> Result<Field, SchemaError> {
    let child_location = location.child(&attribute.name)?;
    let (shape, source) = match &attribute.ty {
        AttributeType::Plain(ty) => (build_shape(ty, &child_location)?, FieldSource::Attribute),
        AttributeType::Nested(nested) => {
            let objects = declared_object.map_or(&NO_OBJECTS, |object| &object.nested);
            let is_open = declared_object.is_some_and(|object| object.is_open);
            let object = Shape::Object(object_table(&nested.attributes, &[], objects, is_open, &child_location)?);
            (apply_nesting(nested.nesting, object), FieldSource::NestedAttribute(nested.nesting))
        }
    };

    // A resource's `id` is its Pulumi ID if it is a string that only the provider sets. Pulumi IDs cannot be secret.
    let ty = attribute.implied_type();
    let computed_only = attribute.computed && !attribute.required && !attribute.optional;
    let is_id = location.level == PropertyScope::Resource
        && &*attribute.name == "id"
        && ty == Type::String
        && computed_only
        && !attribute.sensitive;

    let names = named_field(&attribute.name, attribute.annotations.as_deref(), is_id, location)?;
    Ok(Field {
        ty,
        shape,
        source,
        required: attribute.required,
        optional: attribute.optional,
        computed: attribute.computed,
        // Pulumi stores inputs, so write-only values must be encrypted.
        sensitive: attribute.sensitive || attribute.write_only,
        write_only: attribute.write_only,
        is_id,
        annotations: attribute.annotations.clone(),
        ..names
    })
}

fn declared_type(object: &DeclaredObject, location: &SchemaLocation) -> Result<DeclaredType, SchemaError> {
    let fields = object_table(&object.attributes, &[], &object.nested, object.is_open, location)?;

    let mut shape = Shape::Object(fields);
    for nesting in object.collections.iter().rev() {
        shape = apply_nesting(*nesting, shape);
    }

    Ok(DeclaredType { shape, attributes: object.attributes.clone() })
}

fn nested_block_field(nested: &NestedBlock, location: &SchemaLocation) -> Result<Field, SchemaError> {
    let content = block_table(&nested.block, &NO_OBJECTS, &location.child(&nested.name)?)?;
    Ok(Field {
        ty: nested.implied_type(),
        shape: apply_nesting(nested.nesting, Shape::Object(content)),
        source: FieldSource::Block(nested.nesting),
        required: nested.min_items > 0,
        optional: nested.min_items == 0,
        computed: nested.block.computed,
        ..named_field(&nested.name, None, false, location)?
    })
}

/// Creates a field of a plain type. The caller marks the field as required or optional.
fn plain_field(name: &Arc<str>, ty: &Type, location: &SchemaLocation) -> Result<Field, SchemaError> {
    let shape = build_shape(ty, &location.child(name)?)?;
    Ok(Field { ty: ty.without_optional(), shape, ..named_field(name, None, false, location)? })
}

/// Converts a type to a shape, building a name table for each nested object.
fn build_shape(ty: &Type, location: &SchemaLocation) -> Result<Shape, SchemaError> {
    Ok(match ty {
        Type::String => Shape::String,
        Type::Number => Shape::Number,
        Type::Bool => Shape::Bool,
        Type::Dynamic => Shape::Dynamic,
        Type::List(element) => Shape::List(Arc::new(build_shape(element, &location.child("*")?)?)),
        Type::Set(element) => Shape::Set(Arc::new(build_shape(element, &location.child("*")?)?)),
        Type::Map(element) => Shape::Map(Arc::new(build_shape(element, &location.child("*")?)?)),
        Type::Object(object) => {
            let mut fields = Vec::new();
            for (name, ty) in &object.attributes {
                let field = plain_field(name, ty, location)?;
                let optional = object.optional.contains(name);
                fields.push(Field { required: !optional, optional, ..field });
            }
            Shape::Object(Arc::new(build_table(fields, location)?))
        }
        Type::Tuple(elements) => {
            let mut shapes = Vec::new();
            for (index, element) in elements.iter().enumerate() {
                let location = location.child(&index.to_string())?;
                shapes.push(build_shape(element, &location)?);
            }
            Shape::Tuple(shapes.into())
        }
    })
}

/// Wraps an object shape according to its nesting mode.
pub(crate) fn apply_nesting(nesting: Nesting, object: Shape) -> Shape {
    match nesting {
        Nesting::Single | Nesting::Group => object,
        Nesting::List => Shape::List(Arc::new(object)),
        Nesting::Set => Shape::Set(Arc::new(object)),
        Nesting::Map => Shape::Map(Arc::new(object)),
    }
}

/// Creates a field with only its Terraform, Pulumi and script names set.
fn named_field(
    terraform: &Arc<str>,
    annotations: Option<&Annotations>,
    is_id: bool,
    location: &SchemaLocation,
) -> Result<Field, SchemaError> {
    let explicit_name = annotations.and_then(|annotations| annotations.pulumi_name.clone());
    let pulumi = match explicit_name {
        // The resource's ID keeps the otherwise reserved name `id`.
        _ if is_id => Arc::clone(terraform),
        // A name that is valid on a resource can be reserved in its copy in a list result. Add a suffix there instead
        // of failing.
        Some(name) if location.is_copy => native::free_property_name(location.level, name.to_string()).into(),
        Some(name) if native::is_reserved(location.level, &name) => {
            return Err(SchemaError::ReservedName {
                place: location.text.clone(),
                attribute: terraform.to_string(),
                name: name.to_string(),
            });
        }
        Some(name) => name,
        None => native::property_name(location.level, terraform).into(),
    };

    if let Some(problem) = native::property_name_error(&pulumi) {
        return Err(SchemaError::InvalidName {
            place: location.text.clone(),
            attribute: terraform.to_string(),
            name: pulumi.to_string(),
            problem,
        });
    }

    let script = annotations
        .and_then(|annotations| annotations.script_name.clone())
        .unwrap_or_else(|| camel_case(terraform).into());
    Ok(Field { script, ..Field::new(Arc::clone(terraform), pulumi, Type::Dynamic, Shape::Dynamic) })
}

/// Sorts fields into a table and rejects duplicate names.
fn build_table(mut fields: Vec<Field>, location: &SchemaLocation) -> Result<ObjectNames, SchemaError> {
    fields.sort_by(|left, right| left.terraform.cmp(&right.terraform));
    ensure_unique(fields.iter(), "Terraform", location, |field| field.terraform.to_string())?;

    // Some SDK generators ignore case and non-alphanumeric characters.
    ensure_unique(fields.iter(), "Pulumi programs", location, |field| {
        field
            .pulumi
            .chars()
            .filter(char::is_ascii_alphanumeric)
            .map(|character| character.to_ascii_lowercase())
            .collect()
    })?;

    // Only check explicit script names, so that the built-in `id` does not conflict with a script's own `id` field.
    let script_fields = fields
        .iter()
        .filter(|field| field.annotations.as_ref().is_some_and(|annotations| annotations.script_name.is_some()));
    ensure_unique(script_fields, "scripts", location, |field| field.script.to_string())?;

    let mut renames = BTreeMap::new();
    if let Some(language) = location.language {
        property_names::rename_unusable(&mut fields, location.level, language, &mut renames);
    }
    property_names::accept_other_languages(&fields, location.level, &mut renames);

    Ok(ObjectNames::new(fields).with_renames(renames))
}

fn ensure_unique<'f>(
    fields: impl Iterator<Item = &'f Field>,
    language: &'static str,
    location: &SchemaLocation,
    key: impl Fn(&Field) -> String,
) -> Result<(), SchemaError> {
    let mut seen: BTreeMap<String, &Field> = BTreeMap::new();
    for field in fields {
        if let Some(first) = seen.insert(key(field), field) {
            let name = match language {
                "scripts" => &field.script,
                "Terraform" => &field.terraform,
                _ => &field.pulumi,
            };
            return Err(SchemaError::NameCollision {
                place: location.text.clone(),
                first: first.terraform.to_string(),
                second: field.terraform.to_string(),
                name: name.to_string(),
                language,
            });
        }
    }
    Ok(())
}

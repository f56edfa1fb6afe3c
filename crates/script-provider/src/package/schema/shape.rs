//! A parsed schema: the structure of values and the metadata of each property.

use std::sync::Arc;

use denobridge_core::cty::{Type, Value};
use denobridge_sdk_gen::ElementType;

use crate::package::names::pascal_case;

/// The structure of values.
#[derive(Clone, Debug, PartialEq)]
pub(in crate::package) enum Shape {
    /// A string.
    String,
    /// A boolean.
    Bool,
    /// A number.
    Number {
        /// Whether the number must be an integer.
        integer: bool,
    },
    /// An array of one kind of element.
    List(Box<Shape>),
    /// An object with arbitrary keys.
    Map(Box<Shape>),
    /// An object with declared properties.
    Object(Arc<[Property]>),
    /// A dynamic value, for types that Terraform cannot express.
    Dynamic {
        /// The allowed types. If empty, any type is allowed.
        union_of: Vec<Type>,
        /// The shapes that the schema allows here. Empty for a free-form or recursive value.
        declared: Vec<Shape>,
    },
}

/// A property of an object.
#[derive(Clone, Debug, PartialEq)]
pub(in crate::package) struct Property {
    /// The property's name in scripts.
    pub script: Arc<str>,
    /// The property's name in Terraform.
    pub terraform: Arc<str>,
    /// The property's name in Pulumi. This is the script name, unless Pulumi does not allow it.
    pub pulumi: Arc<str>,
    pub shape: Shape,
    /// Whether the schema requires the property.
    pub required: bool,
    /// Whether the schema allows null.
    pub nullable: bool,
    pub metadata: SchemaMetadata,
}

#[derive(Clone, Debug, Default, PartialEq)]
pub(in crate::package) struct SchemaMetadata {
    /// A description in Markdown.
    pub description: Option<String>,
    /// `Some` when deprecated; the text may be empty.
    pub deprecation: Option<String>,
    pub sensitive: bool,
    /// Whether scripts read this provider setting from `config.sensitive`. A mark on the whole `config`, on a catchall
    /// or on a field in a tuple hides a setting without moving it, because released scripts read it from `config`.
    pub in_sensitive_config: bool,
    /// Whether a change replaces the object.
    pub replaces: bool,
    /// Whether `x-replaces` is set, even to `false`.
    pub declares_replaces: bool,
    /// `Some` if the value names a file or folder whose contents count. Holds the patterns to exclude.
    pub contents: Option<Vec<String>>,
    /// The names that the property had in earlier versions of the script.
    pub former_names: Vec<String>,
    /// Whether the value cannot change after the object is created.
    pub create_only: bool,
    /// Whether `read` cannot return the value.
    pub unreadable: bool,
    /// Whether the enclosing object also accepts undeclared fields.
    pub has_open_parent: bool,
    /// The environment variable that supplies an omitted provider setting.
    pub variable: Option<String>,
    /// Whether Pulumi auto-generates a name if the value is omitted.
    pub autonamed: bool,
    /// Whether programs read the fields inside dynamic values under their declared names.
    pub keeps_names: bool,
    /// The default value, with Terraform's names.
    pub default: Option<Value>,
    /// The value of `x-reset`, with the script's names.
    pub reset: Option<Value>,
    /// The allowed values. If empty, any value is allowed.
    pub allowed: Vec<Value>,
    /// The innermost element type of an array or map, if it is an enum or a union.
    pub element: Option<ElementType>,
    /// Whether SDKs use exact element types here and in nested properties.
    pub exact_types: bool,
    /// Whether the schema limits a number to the range of a signed 32-bit integer.
    pub fits_in_32_bits: bool,
}

impl Property {
    /// Returns this property's script name if it is sensitive, or else the names of its nested sensitive properties.
    pub(crate) fn sensitive_names(&self) -> Vec<Arc<str>> {
        if self.metadata.sensitive {
            return vec![Arc::clone(&self.script)];
        }

        match self.shape.properties() {
            Some(properties) => properties.iter().flat_map(Self::sensitive_names).collect(),
            None => Vec::new(),
        }
    }

    /// Prefixes the Terraform name of a top-level property whose name is reserved.
    pub(crate) fn prefix_terraform_name(&mut self, prefix: &str) {
        self.terraform = format!("{prefix}_{}", self.terraform.trim_start_matches('_')).into();
    }

    /// Prefixes the Pulumi name.
    pub(crate) fn prefix_pulumi_name(&mut self, prefix: &str) {
        self.pulumi = format!("{prefix}{}", pascal_case(&self.script)).into();
    }

    /// Returns `true` if the configuration must set the property.
    pub(crate) fn is_required_in_config(&self) -> bool {
        self.required && !self.nullable && self.metadata.default.is_none()
    }

    /// Returns `true` if an omitted value is sent as null, because the schema requires the field.
    pub(crate) fn is_null_if_absent(&self) -> bool {
        self.required && self.nullable
    }
}

impl Shape {
    /// Returns an unconstrained dynamic value.
    pub(crate) fn dynamic() -> Self {
        Self::Dynamic { union_of: Vec::new(), declared: Vec::new() }
    }

    /// Returns a dynamic value of type `ty`, whose content the schema does not describe.
    pub(crate) fn free_form(ty: Type) -> Self {
        Self::Dynamic { union_of: vec![ty], declared: Vec::new() }
    }

    /// Returns a dynamic value that holds this shape.
    pub(crate) fn into_dynamic(self) -> Self {
        Self::Dynamic { union_of: vec![self.verbatim_type()], declared: vec![self] }
    }

    /// Returns the collection that a dynamic value stands for, or else this shape.
    pub(crate) fn declared(&self) -> &Self {
        let Self::Dynamic { declared, .. } = self else { return self };
        match declared.as_slice() {
            [collection @ (Self::List(_) | Self::Map(_))] => collection,
            _ => self,
        }
    }

    /// Turns each dynamic value into a union with one branch, because the fields of a union are never renamed.
    pub(super) fn keep_declared_names(&mut self) {
        if let Self::Dynamic { union_of, .. } = self {
            *self = Self::Dynamic { union_of: union_of.clone(), declared: vec![self.clone()] };
        }
        for property in self.properties_mut() {
            property.shape.keep_declared_names();
        }
    }

    /// Like [`declared`](Self::declared), but also for a value that keeps its names.
    pub(crate) fn declared_despite_names(&self) -> &Self {
        match self {
            Self::Dynamic { declared, .. } if matches!(declared[..], [Self::Dynamic { .. }]) => {
                declared[0].declared_despite_names()
            }
            _ => self.declared(),
        }
    }

    /// Returns the shapes that a value can have: those that a dynamic value declares, or else this one.
    pub(crate) fn alternatives(&self) -> Vec<&Self> {
        match self {
            Self::Dynamic { declared, .. } if !declared.is_empty() => {
                declared.iter().flat_map(Self::alternatives).collect()
            }
            _ => vec![self],
        }
    }

    /// Returns the properties of each outermost object, looking through collections and dynamic values.
    pub(crate) fn declared_objects(&self) -> Vec<&[Property]> {
        match self {
            Self::Object(properties) => vec![properties],
            Self::List(element) | Self::Map(element) => element.declared_objects(),
            Self::Dynamic { declared, .. } => declared.iter().flat_map(Self::declared_objects).collect(),
            _ => Vec::new(),
        }
    }

    /// Returns the Terraform type for values of this shape.
    pub(crate) fn ty(&self) -> Type {
        match self {
            Self::String => Type::String,
            Self::Bool => Type::Bool,
            Self::Number { .. } => Type::Number,
            Self::List(element) => Type::list(element.ty()),
            Self::Map(element) => Type::map(element.ty()),
            Self::Object(properties) => object_type(properties),
            Self::Dynamic { .. } => Type::Dynamic,
        }
    }

    /// Returns the type without renamed fields, for use in a union.
    pub(crate) fn verbatim_type(&self) -> Type {
        match self {
            Self::List(element) => Type::list(element.verbatim_type()),
            Self::Map(element) => Type::map(element.verbatim_type()),
            // The type can leave out the fields, because JSON Schema validation checks them.
            Self::Object(_) => Type::map(Type::Dynamic),
            other => other.ty(),
        }
    }

    /// Returns `true` if this shape or any nested shape is dynamic.
    pub(crate) fn contains_dynamic(&self) -> bool {
        self.any(&|shape| matches!(shape, Self::Dynamic { .. }))
    }

    /// Returns `true` if this shape or any nested shape is an object with declared properties.
    pub(crate) fn contains_object(&self) -> bool {
        self.any(&|shape| matches!(shape, Self::Object(_)))
    }

    fn any(&self, predicate: &dyn Fn(&Self) -> bool) -> bool {
        if predicate(self) {
            return true;
        }

        match self {
            Self::List(element) | Self::Map(element) => element.any(predicate),
            Self::Object(properties) => properties.iter().any(|property| property.shape.any(predicate)),
            _ => false,
        }
    }

    /// Returns `true` if any nested property is sensitive.
    pub(crate) fn contains_sensitive(&self) -> bool {
        match self {
            Self::List(element) | Self::Map(element) => element.contains_sensitive(),
            Self::Object(properties) => {
                properties.iter().any(|property| property.metadata.sensitive || property.shape.contains_sensitive())
            }
            _ => false,
        }
    }

    /// Returns `true` if any nested property has `x-reset`.
    pub(crate) fn contains_reset(&self) -> bool {
        let mut properties = self.declared_objects().into_iter().flatten();
        properties.any(|property| property.metadata.reset.is_some() || property.shape.contains_reset())
    }

    /// Returns the properties of an object, looking through any enclosing lists and maps.
    pub(crate) fn properties(&self) -> Option<&Arc<[Property]>> {
        match self {
            Self::Object(properties) => Some(properties),
            Self::List(element) | Self::Map(element) => element.properties(),
            _ => None,
        }
    }

    /// Like [`properties`](Self::properties), but mutable, and empty if there is no object.
    pub(super) fn properties_mut(&mut self) -> &mut [Property] {
        match self {
            Self::Object(properties) => Arc::make_mut(properties),
            Self::List(element) | Self::Map(element) => element.properties_mut(),
            _ => &mut [],
        }
    }

    /// Returns the type's name in messages, such as `a number`.
    pub(crate) fn display_name(&self) -> &'static str {
        match self {
            Self::String => "a string",
            Self::Bool => "a boolean",
            Self::Number { integer: true } => "an integer",
            Self::Number { integer: false } => "a number",
            Self::List(_) => "an array",
            Self::Map(_) | Self::Object(_) => "an object",
            Self::Dynamic { .. } => "anything",
        }
    }
}

/// Returns the type of objects with these properties.
fn object_type(properties: &[Property]) -> Type {
    Type::object(properties.iter().map(|property| (Arc::clone(&property.terraform), property.shape.ty())))
}

//! Provider schemas.
//!
//! These types mirror Terraform protocol 6. [`Annotations`] add metadata for Pulumi and for validation that is not sent
//! to Terraform.

mod catalog;
mod kind;

use std::collections::BTreeMap;
use std::sync::Arc;

pub use self::catalog::{CatalogError, SchemaCatalog, SchemaDecoder};
pub use self::kind::SchemaKind;
use crate::cty::{Type, Value};

/// The format of a description.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum DescriptionKind {
    /// Plain text.
    #[default]
    Plain,
    /// Markdown.
    Markdown,
}

/// Documentation text and its format. Empty text means that there is no description.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Description {
    /// The text.
    pub text: String,
    /// The format of a description.
    pub kind: DescriptionKind,
}

impl From<&str> for Description {
    fn from(text: &str) -> Self {
        Self { text: text.to_owned(), kind: DescriptionKind::Plain }
    }
}

/// A versioned schema. The version is stored alongside the state.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Schema {
    /// The schema version, which may be 0. Never negative on the wire.
    pub version: i64,
    /// The root block.
    pub block: Block,
}

/// The schema of a configuration block, which consists of attributes and nested blocks.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Block {
    /// Attributes, in the order they were declared.
    pub attributes: Vec<Attribute>,
    /// Nested blocks, in the order they were declared.
    pub blocks: Vec<NestedBlock>,
    /// The description.
    pub description: Description,
    /// The deprecation message, if the block is deprecated. May be empty.
    pub deprecation: Option<String>,
    /// The provider may fill the block when the configuration leaves it out (protocol 6.11).
    pub computed: bool,
}

/// The schema of one attribute of a block or nested object.
#[derive(Clone, Debug, PartialEq)]
pub struct Attribute {
    /// The name in configuration and state.
    pub name: Arc<str>,
    /// A plain type, or nested attributes.
    pub ty: AttributeType,
    /// The description.
    pub description: Description,
    /// Whether the configuration must set the attribute.
    pub required: bool,
    /// Whether the configuration may set the attribute.
    pub optional: bool,
    /// Whether the provider may set the attribute.
    pub computed: bool,
    /// The value must not be shown.
    pub sensitive: bool,
    /// The value is given to the provider and never stored (Terraform 1.11).
    pub write_only: bool,
    /// The deprecation message, if the attribute is deprecated. May be empty.
    pub deprecation: Option<String>,
    /// Metadata that is not sent to Terraform.
    pub annotations: Option<Arc<Annotations>>,
}

/// The type of an attribute.
#[derive(Clone, Debug, PartialEq)]
pub enum AttributeType {
    /// A plain Terraform type, such as `list(string)`.
    Plain(Type),
    /// Nested attributes.
    Nested(NestedObject),
}

/// The type of an attribute whose value consists of objects that have their own attribute schemas.
#[derive(Clone, Debug, PartialEq)]
pub struct NestedObject {
    /// The nesting mode. Never [`Nesting::Group`].
    pub nesting: Nesting,
    /// The attributes of each object.
    pub attributes: Vec<Attribute>,
}

/// A nested block.
#[derive(Clone, Debug, PartialEq)]
pub struct NestedBlock {
    /// The name in configuration and state.
    pub name: Arc<str>,
    /// The nesting mode.
    pub nesting: Nesting,
    /// The content of each block.
    pub block: Block,
    /// The minimum count for a list or set. 0 means no limit.
    pub min_items: u64,
    /// The maximum count for a list or set. 0 means no limit.
    pub max_items: u64,
}

/// Describes how many objects a nested block or attribute holds, and in which kind of collection.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Nesting {
    /// At most one object.
    Single,
    /// Exactly one object, which is empty rather than null when omitted. Only valid for blocks.
    Group,
    /// An ordered list.
    List,
    /// An unordered set without duplicates.
    Set,
    /// A map keyed by label.
    Map,
}

/// Attribute metadata for the Pulumi protocol server, sdk-gen and validation.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Annotations {
    /// The name in scripts, if it differs from the camel-cased attribute name.
    pub script_name: Option<Arc<str>>,
    /// The name in Pulumi programs, if it differs from the camel-cased attribute name.
    pub pulumi_name: Option<Arc<str>>,
    /// The allowed values. If empty, any value is allowed.
    pub enum_values: Vec<Value>,
    /// The member types, if the attribute is a union. Unions are sent as dynamic values on the wire.
    pub union_of: Vec<Type>,
    /// Numbers must be integers. Terraform has no integer type.
    pub whole_number: bool,
    /// A change of this attribute replaces the resource.
    pub replaces: bool,
    /// Under Pulumi, an omitted value is auto-generated from the resource name.
    pub autonamed: bool,
    /// The value to plan if the configuration omits the attribute. An attribute with a default is optional and
    /// computed.
    pub default: Option<Value>,
    /// Whether plans reuse the prior value of this computed attribute (e.g., an ID) instead of marking it unknown.
    pub keeps_state: bool,
    /// A script cannot read the value back from its server.
    #[doc(hidden)]
    pub unreadable: bool,
}

impl Attribute {
    /// Creates an attribute of a plain type, with all flags unset.
    #[must_use]
    pub fn new(name: impl Into<Arc<str>>, ty: Type) -> Self {
        Self::with_type(name, AttributeType::Plain(ty))
    }

    /// Creates a nested attribute, with all flags unset.
    #[must_use]
    pub fn nested(name: impl Into<Arc<str>>, nesting: Nesting, attributes: Vec<Attribute>) -> Self {
        Self::with_type(name, AttributeType::Nested(NestedObject { nesting, attributes }))
    }

    fn with_type(name: impl Into<Arc<str>>, ty: AttributeType) -> Self {
        Self {
            name: name.into(),
            ty,
            description: Description::default(),
            required: false,
            optional: false,
            computed: false,
            sensitive: false,
            write_only: false,
            deprecation: None,
            annotations: None,
        }
    }

    /// Returns the type of the attribute's values.
    #[must_use]
    pub fn implied_type(&self) -> Type {
        match &self.ty {
            AttributeType::Plain(ty) => ty.without_optional(),
            AttributeType::Nested(nested) => nested.implied_type(),
        }
    }
}

impl NestedObject {
    /// Returns the type of one object.
    #[must_use]
    pub fn object_type(&self) -> Type {
        Type::object(self.attributes.iter().map(|attribute| (Arc::clone(&attribute.name), attribute.implied_type())))
    }

    /// Returns the type of the whole attribute.
    #[must_use]
    pub fn implied_type(&self) -> Type {
        self.nesting.wrap(self.object_type())
    }
}

impl NestedBlock {
    /// Returns the type of the whole block collection. It is dynamic for list and map blocks with dynamic attributes,
    /// which Terraform represents as tuples and objects.
    #[must_use]
    pub fn implied_type(&self) -> Type {
        let content = self.block.implied_type();
        if content.has_dynamic() && matches!(self.nesting, Nesting::List | Nesting::Map) {
            return Type::Dynamic;
        }
        self.nesting.wrap(content)
    }
}

impl Nesting {
    /// Returns the type that holds objects of type `element` in this nesting.
    #[must_use]
    pub fn wrap(self, element: Type) -> Type {
        match self {
            Self::Single | Self::Group => element,
            Self::List => Type::list(element),
            Self::Set => Type::set(element),
            Self::Map => Type::map(element),
        }
    }
}

impl Block {
    /// Returns the type that values of this block have.
    #[must_use]
    pub fn implied_type(&self) -> Type {
        let attributes =
            self.attributes.iter().map(|attribute| (Arc::clone(&attribute.name), attribute.implied_type()));
        let blocks = self.blocks.iter().map(|block| (Arc::clone(&block.name), block.implied_type()));
        Type::object(attributes.chain(blocks))
    }

    /// Looks up an attribute by name.
    #[must_use]
    pub fn attribute(&self, name: &str) -> Option<&Attribute> {
        self.attributes.iter().find(|attribute| &*attribute.name == name)
    }

    /// Looks up a nested block by name.
    #[must_use]
    pub fn nested_block(&self, name: &str) -> Option<&NestedBlock> {
        self.blocks.iter().find(|block| &*block.name == name)
    }
}

impl Schema {
    /// Returns the type that values of this schema have.
    #[must_use]
    pub fn implied_type(&self) -> Type {
        self.block.implied_type()
    }
}

/// The schema of a resource's identity: a flat object.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct IdentitySchema {
    /// The identity schema version.
    pub version: i64,
    /// Attributes of primitive types or lists of them.
    pub attributes: Vec<IdentityAttribute>,
}

/// An attribute of an identity.
#[derive(Clone, Debug, PartialEq)]
pub struct IdentityAttribute {
    /// The name.
    pub name: Arc<str>,
    /// The type.
    pub ty: Type,
    /// Whether import requires the attribute.
    pub required_for_import: bool,
    /// Whether the attribute is optional for import.
    pub optional_for_import: bool,
    /// The description.
    pub description: String,
}

impl IdentitySchema {
    /// Returns the object type of an identity with this schema.
    #[must_use]
    pub fn implied_type(&self) -> Type {
        Type::object(self.attributes.iter().map(|attribute| (Arc::clone(&attribute.name), attribute.ty.clone())))
    }
}

/// The signature of a function.
#[derive(Clone, Debug, PartialEq)]
pub struct FunctionSignature {
    /// Positional parameters.
    pub parameters: Vec<FunctionParameter>,
    /// The variadic parameter, if any.
    pub variadic: Option<FunctionParameter>,
    /// The type of the result.
    pub returns: Type,
    /// A one-line summary.
    pub summary: String,
    /// The description.
    pub description: Description,
    /// The deprecation message, if the function is deprecated. May be empty.
    pub deprecation: Option<String>,
}

/// A parameter of a function.
#[derive(Clone, Debug, PartialEq)]
pub struct FunctionParameter {
    /// The parameter name, used in documentation and messages.
    pub name: Arc<str>,
    /// The type that Terraform converts the argument to.
    pub ty: Type,
    /// Whether null may be passed.
    pub allow_null: bool,
    /// Whether unknown values may be passed. If not, Terraform returns unknown without calling the function.
    pub allow_unknown: bool,
    /// The description.
    pub description: Description,
}

/// The schemas of a provider and all its components. Responses share it through an `Arc`.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct ProviderSchema {
    /// The provider's own configuration.
    pub provider: Schema,
    /// The `provider_meta` block of modules, if the provider has one.
    pub provider_meta: Option<Schema>,
    /// Managed resources by type name.
    pub resources: BTreeMap<Arc<str>, Schema>,
    /// Identities of managed resources by type name.
    pub identities: BTreeMap<Arc<str>, IdentitySchema>,
    /// Data sources by type name.
    pub data_sources: BTreeMap<Arc<str>, Schema>,
    /// Ephemeral resources by type name.
    pub ephemeral_resources: BTreeMap<Arc<str>, Schema>,
    /// List resources by type name.
    pub list_resources: BTreeMap<Arc<str>, Schema>,
    /// State stores by type name.
    pub state_stores: BTreeMap<Arc<str>, Schema>,
    /// Actions by type name.
    pub actions: BTreeMap<Arc<str>, Schema>,
    /// Functions by name.
    pub functions: BTreeMap<Arc<str>, FunctionSignature>,
}

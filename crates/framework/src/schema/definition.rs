//! Builders for schemas, blocks and attributes.

use std::sync::Arc;

use denobridge_core::cty::{Type, Value};
use denobridge_core::schema::{
    Annotations, Attribute, AttributeType, Block, Description, DescriptionKind, NestedBlock, NestedObject, Nesting,
    Schema,
};

use crate::model::ToValue;

/// A builder for an attribute.
#[derive(Clone, Debug, PartialEq)]
pub struct AttributeDefinition {
    /// The name in configuration and state.
    pub name: Arc<str>,
    /// A plain type or nested attributes.
    pub ty: TypeDefinition,
    /// The configuration must set the attribute. Overrides `optional`.
    pub required: bool,
    /// The configuration may set the attribute. This is the default if no flag is set.
    pub optional: bool,
    /// The provider may set the attribute.
    pub computed: bool,
    /// The value is hidden in output.
    pub sensitive: bool,
    /// The value is sent to the provider but never stored.
    pub write_only: bool,
    /// The value to plan if the configuration omits the attribute. Implies optional and computed.
    pub default: Option<Value>,
    /// Changing the value forces replacement.
    pub replace: bool,
    /// Plans use the prior value instead of an unknown value.
    pub keep: bool,
    /// The description.
    pub description: Description,
    /// The deprecation message, if deprecated.
    pub deprecation: Option<String>,
    /// Metadata that is not sent to Terraform. The fields above override `replaces`, `default` and `keeps_state`.
    pub annotations: Annotations,
}

/// The declared type of an attribute.
#[derive(Clone, Debug, PartialEq)]
pub enum TypeDefinition {
    /// A plain type.
    Plain(Type),
    /// Nested attributes.
    Nested(Nesting, Vec<AttributeDefinition>),
}

impl AttributeDefinition {
    /// Creates an attribute with no flags set.
    #[must_use]
    pub fn new(name: impl Into<Arc<str>>, ty: TypeDefinition) -> Self {
        Self {
            name: name.into(),
            ty,
            required: false,
            optional: false,
            computed: false,
            sensitive: false,
            write_only: false,
            default: None,
            replace: false,
            keep: false,
            description: Description::default(),
            deprecation: None,
            annotations: Annotations::default(),
        }
    }

    /// Requires the configuration to set the attribute.
    #[must_use]
    pub fn required(mut self) -> Self {
        self.required = true;
        self
    }

    /// Allows the configuration to set the attribute.
    #[must_use]
    pub fn optional(mut self) -> Self {
        self.optional = true;
        self
    }

    /// Allows the provider to set the attribute.
    #[must_use]
    pub fn computed(mut self) -> Self {
        self.computed = true;
        self
    }

    /// Hides the value in output.
    #[must_use]
    pub fn sensitive(mut self) -> Self {
        self.sensitive = true;
        self
    }

    /// Omits the value from plan and state.
    #[must_use]
    pub fn write_only(mut self) -> Self {
        self.write_only = true;
        self
    }

    /// Sets the value to plan if the configuration omits the attribute.
    #[must_use]
    #[allow(clippy::needless_pass_by_value)] // Lets callers write `.default(1)` without a borrow.
    pub fn default(mut self, value: impl ToValue) -> Self {
        self.default = Some(value.to_value());
        self
    }

    /// Forces replacement when the value changes.
    #[must_use]
    pub fn requires_replace(mut self) -> Self {
        self.replace = true;
        self
    }

    /// Plans the prior value instead of an unknown value.
    #[must_use]
    pub fn use_state_for_unknown(mut self) -> Self {
        self.keep = true;
        self
    }

    /// Sets a plain-text description.
    #[must_use]
    pub fn describe(mut self, text: impl Into<String>) -> Self {
        self.description = Description { text: text.into(), kind: DescriptionKind::Plain };
        self
    }

    /// Sets a Markdown description.
    #[must_use]
    pub fn markdown(mut self, text: impl Into<String>) -> Self {
        self.description = Description { text: text.into(), kind: DescriptionKind::Markdown };
        self
    }

    /// Sets a deprecation message, which should name an alternative.
    #[must_use]
    pub fn deprecated(mut self, instead: impl Into<String>) -> Self {
        self.deprecation = Some(instead.into());
        self
    }

    /// Restricts the allowed values, or the elements of a collection.
    #[must_use]
    pub fn one_of<V: ToValue>(mut self, values: impl IntoIterator<Item = V>) -> Self {
        self.annotations.enum_values = values.into_iter().map(|value| value.to_value()).collect();
        self
    }

    /// Resolves the flags and builds the attribute.
    #[must_use]
    pub fn build(self) -> Attribute {
        // A default makes the attribute optional and computed, unless it is required, write-only or read-only. The
        // schema check reports those conflicts.
        let can_default = !self.required && !self.write_only && (self.optional || !self.computed);
        let has_default = can_default && self.default.is_some();
        let has_no_flag = !(self.required || self.optional || self.computed);

        let annotations =
            Annotations { replaces: self.replace, keeps_state: self.keep, default: self.default, ..self.annotations };
        let annotations = if annotations == Annotations::default() { None } else { Some(Arc::new(annotations)) };

        Attribute {
            name: self.name,
            ty: self.ty.build(),
            description: self.description,
            required: self.required,
            optional: !self.required && (self.optional || has_default || has_no_flag),
            computed: self.computed || has_default,
            sensitive: self.sensitive,
            write_only: self.write_only,
            deprecation: self.deprecation,
            annotations,
        }
    }
}

impl TypeDefinition {
    fn build(self) -> AttributeType {
        match self {
            Self::Plain(ty) => AttributeType::Plain(ty),
            Self::Nested(nesting, attributes) => {
                let attributes = attributes.into_iter().map(AttributeDefinition::build).collect();
                AttributeType::Nested(NestedObject { nesting, attributes })
            }
        }
    }
}

/// A builder for the content of a block.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct BlockDefinition {
    /// Attributes in order.
    pub attributes: Vec<AttributeDefinition>,
    /// Nested blocks in order.
    pub blocks: Vec<NestedBlockDefinition>,
    /// The description.
    pub description: Description,
    /// The deprecation message, if deprecated.
    pub deprecation: Option<String>,
    /// The provider may set the block if the configuration omits it (protocol 6.11).
    pub computed: bool,
}

impl BlockDefinition {
    /// Creates a block with these attributes.
    #[must_use]
    pub fn of(attributes: impl IntoIterator<Item = AttributeDefinition>) -> Self {
        Self { attributes: attributes.into_iter().collect(), ..Self::default() }
    }

    /// Resolves all flags and builds the block.
    #[must_use]
    pub fn build(self) -> Block {
        Block {
            attributes: self.attributes.into_iter().map(AttributeDefinition::build).collect(),
            blocks: self.blocks.into_iter().map(NestedBlockDefinition::build).collect(),
            description: self.description,
            deprecation: self.deprecation,
            computed: self.computed,
        }
    }
}

/// A builder for a nested block.
#[derive(Clone, Debug, PartialEq)]
pub struct NestedBlockDefinition {
    /// The name in configuration and state.
    pub name: Arc<str>,
    /// The nesting mode.
    pub nesting: Nesting,
    /// The content of each block.
    pub content: BlockDefinition,
    /// The minimum count for a list or set, or 1 for a required single block. 0 means no limit.
    pub min_items: u64,
    /// The maximum count for a list or set. 0 means no limit.
    pub max_items: u64,
}

impl NestedBlockDefinition {
    /// Creates a nested block without count limits.
    #[must_use]
    pub fn new(name: impl Into<Arc<str>>, nesting: Nesting, content: BlockDefinition) -> Self {
        Self { name: name.into(), nesting, content, min_items: 0, max_items: 0 }
    }

    /// Sets the minimum number of blocks.
    #[must_use]
    pub fn at_least(mut self, count: u64) -> Self {
        self.min_items = count;
        self
    }

    /// Sets the maximum number of blocks.
    #[must_use]
    pub fn at_most(mut self, count: u64) -> Self {
        self.max_items = count;
        self
    }

    /// Adds a nested block.
    #[must_use]
    pub fn block(mut self, block: NestedBlockDefinition) -> Self {
        self.content.blocks.push(block);
        self
    }

    /// Sets a plain-text description.
    #[must_use]
    pub fn describe(mut self, text: impl Into<String>) -> Self {
        self.content.description = Description { text: text.into(), kind: DescriptionKind::Plain };
        self
    }

    /// Sets a Markdown description.
    #[must_use]
    pub fn markdown(mut self, text: impl Into<String>) -> Self {
        self.content.description = Description { text: text.into(), kind: DescriptionKind::Markdown };
        self
    }

    /// Sets a deprecation message, which should name an alternative.
    #[must_use]
    pub fn deprecated(mut self, instead: impl Into<String>) -> Self {
        self.content.deprecation = Some(instead.into());
        self
    }

    /// Allows the provider to set the block if the configuration omits it.
    #[must_use]
    pub fn computed(mut self) -> Self {
        self.content.computed = true;
        self
    }

    /// Resolves all flags and builds the block.
    #[must_use]
    pub fn build(self) -> NestedBlock {
        // Terraform requires both limits of a required single block to be 1.
        let required_single = self.nesting == Nesting::Single && self.min_items == 1 && self.max_items == 0;
        NestedBlock {
            name: self.name,
            nesting: self.nesting,
            block: self.content.build(),
            min_items: self.min_items,
            max_items: if required_single { 1 } else { self.max_items },
        }
    }
}

/// A builder for a component schema.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct SchemaDefinition {
    /// The schema version, which is stored with the state.
    pub version: i64,
    /// The root block.
    pub root: BlockDefinition,
}

impl SchemaDefinition {
    /// Adds a nested block.
    #[must_use]
    pub fn block(mut self, block: NestedBlockDefinition) -> Self {
        self.root.blocks.push(block);
        self
    }

    /// Sets the schema version.
    #[must_use]
    pub fn version(mut self, version: i64) -> Self {
        self.version = version;
        self
    }

    /// Sets a plain-text description.
    #[must_use]
    pub fn describe(mut self, text: impl Into<String>) -> Self {
        self.root.description = Description { text: text.into(), kind: DescriptionKind::Plain };
        self
    }

    /// Sets a Markdown description.
    #[must_use]
    pub fn markdown(mut self, text: impl Into<String>) -> Self {
        self.root.description = Description { text: text.into(), kind: DescriptionKind::Markdown };
        self
    }

    /// Sets a deprecation message, which should name an alternative.
    #[must_use]
    pub fn deprecated(mut self, instead: impl Into<String>) -> Self {
        self.root.deprecation = Some(instead.into());
        self
    }

    /// Resolves all flags and builds the schema.
    #[must_use]
    pub fn build(self) -> Schema {
        Schema { version: self.version, block: self.root.build() }
    }
}

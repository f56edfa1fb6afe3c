//! Schemas in the file.

use std::collections::BTreeMap;

use serde::Deserialize;
use serde_json::Value as Json;

use super::ValueRule;

/// Attributes and blocks.
#[derive(Debug, Default, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct BlockSpec {
    /// Attributes by name.
    #[serde(default)]
    pub attributes: BTreeMap<String, AttributeSpec>,
    /// Nested blocks by name.
    #[serde(default)]
    pub blocks: BTreeMap<String, NestedBlockSpec>,
    /// The description.
    #[serde(default)]
    pub description: String,
    /// The deprecation message.
    pub deprecated: Option<String>,
}

/// An attribute. Without any of `required`, `optional` and `computed` it is optional.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct AttributeSpec {
    /// Its type as Terraform writes types in JSON, such as `"string"` or `["list", ["object", {"a": "number"}]]`.
    #[serde(rename = "type")]
    pub ty: Option<Json>,
    /// Nested attributes, instead of a type. Requires protocol 6.
    pub nested: Option<NestedAttributesSpec>,
    /// The configuration must set it.
    #[serde(default)]
    pub required: bool,
    /// The configuration may set it.
    #[serde(default)]
    pub optional: bool,
    /// The provider may set it.
    #[serde(default)]
    pub computed: bool,
    /// Its value must not be shown.
    #[serde(default)]
    pub sensitive: bool,
    /// Its value is given to the provider and stored nowhere.
    #[serde(default)]
    pub write_only: bool,
    /// The default value.
    pub default: Option<Json>,
    /// A change replaces the object.
    #[serde(default)]
    pub replace: bool,
    /// Once known, it stays known in plans.
    #[serde(default)]
    pub keep: bool,
    /// The description.
    #[serde(default)]
    pub description: String,
    /// The deprecation message.
    pub deprecated: Option<String>,
    /// The value computed during apply if the attribute is not configured. Defaults to null.
    pub value: Option<ValueRule>,
    /// Compute `value` during planning. Only for top-level attributes.
    #[serde(default)]
    pub planned: bool,
}

/// Nested attributes.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct NestedAttributesSpec {
    /// The nesting mode; never `group`.
    pub nesting: NestingSpec,
    /// The attributes by name.
    pub attributes: BTreeMap<String, AttributeSpec>,
}

/// A nested block.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct NestedBlockSpec {
    /// The nesting mode.
    pub nesting: NestingSpec,
    /// The schema of each block.
    #[serde(default)]
    pub schema: BlockSpec,
    /// The minimum number of blocks, or 0 for no limit.
    #[serde(default)]
    pub min_items: u64,
    /// The maximum number of blocks, or 0 for no limit.
    #[serde(default)]
    pub max_items: u64,
}

/// The nesting mode.
#[derive(Clone, Copy, Debug, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum NestingSpec {
    /// One or none.
    Single,
    /// Always one.
    Group,
    /// In order.
    List,
    /// Without order.
    Set,
    /// By label.
    Map,
}

//! The format of the provider file. `tests/providers/README.md` has examples.
//!
//! Unknown fields are errors, reported with their line.

mod responses;
mod schema;

use std::collections::BTreeMap;

use serde::Deserialize;

pub(crate) use responses::{
    Condition, DiagnosticSpec, Fault, FaultSpec, FunctionErrorSpec, PathStepSpec, ResponseSpec, SeveritySpec, ValueRule,
};
pub(crate) use schema::{AttributeSpec, BlockSpec, NestedBlockSpec, NestingSpec};

/// A provider.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct ProviderFile {
    /// The plugin protocol version: 5 or 6.
    #[serde(default = "default_protocol")]
    pub protocol: u8,
    /// The configuration schema.
    #[serde(default)]
    pub config: BlockSpec,
    /// Responses to configuration validation. Only `when` and `diagnostics` apply.
    #[serde(default)]
    pub validate: Vec<ResponseSpec>,
    /// Responses to `ConfigureProvider`. Only `when` and `diagnostics` apply.
    #[serde(default)]
    pub configure: Vec<ResponseSpec>,
    /// Managed resources by type name.
    #[serde(default)]
    pub resources: BTreeMap<String, ResourceSpec>,
    /// Data sources by type name.
    #[serde(default)]
    pub data_sources: BTreeMap<String, DataSourceSpec>,
    /// Functions by name.
    #[serde(default)]
    pub functions: BTreeMap<String, FunctionSpec>,
    /// Ephemeral resources by type name.
    #[serde(default)]
    pub ephemeral_resources: BTreeMap<String, EphemeralResourceSpec>,
    /// Process and transport faults.
    #[serde(default)]
    pub faults: Vec<FaultSpec>,
    /// Exit if a request omits a mandatory value, like providers that decode without checking.
    #[serde(default)]
    pub crash_on_absent_values: bool,
}

fn default_protocol() -> u8 {
    6
}

/// A managed resource.
#[derive(Debug, Default, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct ResourceSpec {
    /// The schema version.
    #[serde(default)]
    pub version: i64,
    /// The number of additional copies, named `NAME_2` and so on, for testing large schemas.
    #[serde(default)]
    pub copies: usize,
    /// Attributes and blocks.
    #[serde(default)]
    pub schema: BlockSpec,
    /// The template for an object's unique key and import ID, such as `{region}/{name}`. Defaults to `{id}` if that attribute
    /// exists.
    pub key: Option<String>,
    /// Do not store objects in the cloud; reads return the prior state.
    #[serde(default)]
    pub stateless: bool,
    /// The object's identity, by attribute.
    #[serde(default)]
    pub identity: BTreeMap<String, IdentityAttributeSpec>,
    /// Responses to validation.
    #[serde(default)]
    pub validate: Vec<ResponseSpec>,
    /// Changes to the plan that the schema implies.
    #[serde(default)]
    pub plan: Vec<ResponseSpec>,
    /// Responses to create.
    #[serde(default)]
    pub create: Vec<ResponseSpec>,
    /// Responses to read.
    #[serde(default)]
    pub read: Vec<ResponseSpec>,
    /// Responses to update.
    #[serde(default)]
    pub update: Vec<ResponseSpec>,
    /// Responses to delete.
    #[serde(default)]
    pub delete: Vec<ResponseSpec>,
    /// Responses to import.
    #[serde(default)]
    pub import: Vec<ResponseSpec>,
    /// State upgrades, by source version.
    #[serde(default)]
    pub upgrades: BTreeMap<i64, UpgradeSpec>,
}

/// An identity attribute.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct IdentityAttributeSpec {
    /// Its type, as Terraform writes types in JSON.
    #[serde(rename = "type")]
    pub ty: serde_json::Value,
    /// Whether it is optional for import.
    #[serde(default)]
    pub optional: bool,
}

/// A state upgrade from one version to the next.
#[derive(Clone, Debug, Default, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct UpgradeSpec {
    /// The expected stored state. A mismatch is an error that shows both, which detects state reconstructed from other
    /// sources.
    pub expect: Option<serde_json::Value>,
    /// Maps old attribute names to new ones.
    #[serde(default)]
    pub rename: BTreeMap<String, String>,
    /// Attributes to remove.
    #[serde(default)]
    pub remove: Vec<String>,
    /// Attributes that are set.
    #[serde(default)]
    pub set: BTreeMap<String, serde_json::Value>,
}

/// A data source.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct DataSourceSpec {
    /// Attributes and blocks.
    #[serde(default)]
    pub schema: BlockSpec,
    /// Responses to validation.
    #[serde(default)]
    pub validate: Vec<ResponseSpec>,
    /// Responses to read.
    #[serde(default)]
    pub read: Vec<ResponseSpec>,
}

/// An ephemeral resource.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct EphemeralResourceSpec {
    /// Attributes and blocks.
    #[serde(default)]
    pub schema: BlockSpec,
    /// Milliseconds until renewal. Defaults to never.
    pub renew_after_ms: Option<u64>,
    /// Responses to open.
    #[serde(default)]
    pub open: Vec<ResponseSpec>,
    /// Responses to renew.
    #[serde(default)]
    pub renew: Vec<ResponseSpec>,
    /// Responses to close.
    #[serde(default)]
    pub close: Vec<ResponseSpec>,
}

/// A function.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct FunctionSpec {
    /// Its parameters in order.
    #[serde(default)]
    pub parameters: Vec<ParameterSpec>,
    /// The variadic parameter.
    pub variadic: Option<ParameterSpec>,
    /// The type of its result, as Terraform writes types in JSON.
    pub returns: serde_json::Value,
    /// The description.
    #[serde(default)]
    pub description: String,
    /// The result; parameters can be referred to by name, and all of them are the list `arguments`.
    pub result: ValueRule,
    /// The conditions under which it fails.
    #[serde(default)]
    pub errors: Vec<FunctionErrorSpec>,
}

/// A parameter of a function.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct ParameterSpec {
    /// Its name.
    pub name: String,
    /// Its type, as Terraform writes types in JSON.
    #[serde(rename = "type")]
    pub ty: serde_json::Value,
    /// Whether null may be passed.
    #[serde(default)]
    pub allow_null: bool,
    /// Whether unknown values may be passed.
    #[serde(default)]
    pub allow_unknown: bool,
    /// The description.
    #[serde(default)]
    pub description: String,
}

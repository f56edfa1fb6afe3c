//! The response to `schema`. See `crates/script-provider/spec/schema-method.md`.

use std::collections::BTreeMap;

use schemars::JsonSchema;
use serde::{Deserialize, Deserializer, Serialize};
use serde_json::Value as Json;

/// The component that a script declares. Schemas are unmodified JSON Schema, draft 2020-12.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", expecting = "an object with `kind`")]
pub struct Description {
    /// The kind of component.
    pub kind: Kind,
    /// The component's name in PascalCase. Defaults to the file name.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub name: Option<String>,
    /// A description in Markdown.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub description: Option<String>,
    /// Marks the component as deprecated.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub deprecated: Option<Deprecation>,
    /// The schema of the inputs.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub props: Option<Json>,
    /// The schema of the inputs that are never stored.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub write_only_props: Option<Json>,
    /// The schema of the state or result.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub state: Option<Json>,
    /// The schema of the sensitive state or result.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub sensitive_state: Option<Json>,
    /// The functions that the script defines, by name.
    #[serde(default, deserialize_with = "or_default", skip_serializing_if = "BTreeMap::is_empty")]
    pub functions: BTreeMap<String, FunctionDescription>,
    /// The schema of the search criteria, if the script implements `list`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub list: Option<Json>,
    /// The version of the stored format.
    #[serde(default, deserialize_with = "or_default")]
    pub state_version: u32,
}

/// The kind of component that a script implements.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "lowercase")]
pub enum Kind {
    /// A managed resource.
    Resource,
    /// A data source.
    Datasource,
    /// An ephemeral resource.
    Ephemeral,
    /// An action.
    Action,
    /// A set of pure functions.
    Function,
}

/// A deprecation flag or message.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(untagged)]
pub enum Deprecation {
    /// Whether the item is deprecated.
    Flag(bool),
    /// A deprecation message that explains what to use instead.
    Sentence(String),
}

/// A function of a script.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(expecting = "an object with `parameters` and `returns`")]
pub struct FunctionDescription {
    /// A description in Markdown.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub description: Option<String>,
    /// Marks the function as deprecated.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub deprecated: Option<Deprecation>,
    /// The positional parameters.
    #[serde(default, deserialize_with = "or_default")]
    pub parameters: Vec<ParameterDescription>,
    /// The parameter that receives any remaining arguments.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub variadic: Option<ParameterDescription>,
    /// JSON Schema of the result.
    #[serde(default)]
    pub returns: Json,
}

/// A parameter of a function.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(expecting = "an object with `name` and `schema`")]
pub struct ParameterDescription {
    /// The parameter's name.
    pub name: String,
    /// A description in Markdown.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub description: Option<String>,
    /// JSON Schema of the argument.
    #[serde(default)]
    pub schema: Json,
}

/// Treats a `null` field as omitted.
fn or_default<'de, D: Deserializer<'de>, T: Default + Deserialize<'de>>(deserializer: D) -> Result<T, D::Error> {
    Ok(Option::deserialize(deserializer)?.unwrap_or_default())
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn ignores_null_and_unknown_fields() {
        let read = |response| serde_json::from_value::<Description>(response).unwrap();
        let bare = read(json!({ "kind": "function" }));
        let members = [
            "name",
            "description",
            "deprecated",
            "props",
            "state",
            "functions",
            "list",
            "stateVersion",
            "sensitiveState",
        ];
        let mut nulls = json!({ "kind": "function", "icon": "a.png" });
        members.into_iter().for_each(|name| nulls[name] = Json::Null);
        assert_eq!(read(nulls), bare);
        let function = json!({ "parameters": null, "variadic": null, "deprecated": "Use another." });
        let described = read(json!({ "kind": "function", "functions": { "f": function } }));
        assert_eq!(described.functions["f"].deprecated, Some(Deprecation::Sentence("Use another.".to_owned())));
    }
}

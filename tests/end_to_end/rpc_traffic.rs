//! Validates the script traffic in the provider's log against the OpenRPC contracts.

use std::collections::BTreeMap;
use std::sync::Arc;

use anyhow::{Context as _, Result, bail};
use denobridge_script_provider::contracts::Contract;
use serde_json::{Map, Value as Json, json};

/// The module of the log lines with traffic.
const LOG_MODULE: &str = "json-rpc";

/// Which responses to validate.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum ResponseValidation {
    /// All of them.
    Enabled,
    /// None: the scripts intentionally return invalid responses.
    Disabled,
}

pub(crate) struct ContractValidator {
    /// The methods, by contract and name.
    methods: BTreeMap<(&'static str, String), MethodSchema>,
}

struct MethodSchema {
    params: Json,
    result: Json,
    document: Arc<Json>,
}

impl ContractValidator {
    /// Reads the documents as they are committed.
    pub(crate) fn read(project: &std::path::Path) -> Result<Self> {
        let mut methods = BTreeMap::new();
        for contract in Contract::ALL.into_iter().filter(|contract| *contract != Contract::Http) {
            let file = project.join("crates/script-provider/spec").join(contract.file_name());
            let text = std::fs::read_to_string(&file).with_context(|| format!("failed to read {}", file.display()))?;
            let document: Arc<Json> = Arc::new(serde_json::from_str(&text)?);
            for method in document["methods"].as_array().into_iter().flatten() {
                let name = method["name"].as_str().unwrap_or_default().to_owned();
                let (params, result) = (params_schema(method), method["result"]["schema"].clone());
                let document = Arc::clone(&document);
                methods.insert((contract.file_name(), name), MethodSchema { params, result, document });
            }
        }
        Ok(Self { methods })
    }

    /// Checks every request and response in a JSON log and returns their number.
    ///
    /// # Errors
    /// Lists every violation.
    pub(crate) fn check(&self, log: &str, responses: ResponseValidation) -> Result<usize> {
        let (mut seen, mut wrong) = (0, Vec::new());
        // A response belongs to the preceding request for the same method, because cases make one call at a time.
        let mut kinds: BTreeMap<(String, String), &'static str> = BTreeMap::new();
        for line in log.lines() {
            let Ok(Json::Object(line)) = serde_json::from_str::<Json>(line) else { continue };
            if line.get("@module").and_then(Json::as_str) != Some(LOG_MODULE) {
                continue;
            }
            let text = |name: &str| line.get(name).and_then(Json::as_str).unwrap_or_default();
            let key = (text("script").to_owned(), text("method").to_owned());
            let (problem, shown) = match text("@message") {
                "call" => {
                    let params = parse_json(text("params"))?;
                    let kind = contract_kind(&key.1, &params);
                    kinds.insert(key.clone(), kind);
                    (self.find_violation(kind, &key.1, &params, true), params)
                }
                "answer" if responses == ResponseValidation::Enabled => {
                    let result = parse_json(text("result"))?;
                    let Some(kind) = kinds.get(&key) else { bail!("response to {key:?} without a request") };
                    (self.find_violation(kind, &key.1, &result, false), result)
                }
                _ => continue,
            };
            seen += 1;
            wrong.extend(problem.map(|problem| format!("{} {}: {problem}\n  {shown}", text("@message"), key.1)));
        }
        if wrong.is_empty() { Ok(seen) } else { bail!("the traffic violates the contract:\n{}", wrong.join("\n")) }
    }

    fn find_violation(&self, kind: &'static str, method: &str, json: &Json, is_call: bool) -> Option<String> {
        match self.methods.get(&(kind, method.to_owned())) {
            None => Some(format!("{kind} has no method {method}")),
            Some(method) => {
                let schema = if is_call { &method.params } else { &method.result };
                find_schema_violation(json, schema, &method.document)
            }
        }
    }
}

/// Describes the first way in which `value` violates `schema`. References point to the `components` of `document`.
pub(crate) fn find_schema_violation(value: &Json, schema: &Json, document: &Json) -> Option<String> {
    if schema.is_null() {
        return None;
    }
    match jsonschema::validator_for(&json!({ "allOf": [schema], "components": document["components"] })) {
        Ok(validator) => validator.validate(value).err().map(|error| format!("{}: {error}", error.instance_path())),
        Err(error) => Some(format!("invalid schema: {error}")),
    }
}

/// The contract that applies to a call.
fn contract_kind(method: &str, params: &Json) -> &'static str {
    let contract = match method {
        "read" if params.get("id").is_none() => Contract::Datasource,
        "open" | "renew" | "close" => Contract::Ephemeral,
        "invoke" => Contract::Action,
        "call" => Contract::Function,
        _ => Contract::Resource,
    };
    contract.file_name()
}

fn parse_json(text: &str) -> Result<Json> {
    serde_json::from_str(text).with_context(|| format!("invalid JSON: {text}"))
}

/// The parameters of a method as an object schema without additional properties.
fn params_schema(method: &Json) -> Json {
    let params: Vec<&Json> = method["params"].as_array().into_iter().flatten().collect();
    let name = |param: &Json| param["name"].as_str().unwrap_or_default().to_owned();
    let properties: Map<String, Json> = params.iter().map(|param| (name(param), param["schema"].clone())).collect();
    let required: Vec<String> =
        params.iter().filter(|param| param["required"] == true).map(|param| name(param)).collect();
    json!({ "type": "object", "properties": properties, "required": required, "additionalProperties": false })
}

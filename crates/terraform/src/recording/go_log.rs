//! Parses the Go bridge's `PULUMI_TF_DEBUG_GRPC` logs. Each entry has a `name`, a `request` in protobuf text format and
//! a `response` from Go's `encoding/json`, followed by a comma and a newline. A JSON array of entries is also accepted.

use bytes::Bytes;
use prost::Message as _;
use prost_reflect::{DeserializeOptions, DynamicMessage, Kind, MessageDescriptor};
use serde_json::{Map, Value as Json};

use super::messages::find_method;

/// A single call in a Go bridge log.
#[derive(Clone, Debug)]
pub struct Entry {
    /// The RPC name.
    pub procedure: String,
    /// The encoded request.
    pub request: Bytes,
    /// The encoded response, or the error.
    pub answer: Result<Bytes, String>,
}

/// A parsed Go bridge log.
#[derive(Clone, Debug)]
pub struct Log {
    /// The protocol version: 5 or 6.
    pub protocol: u32,
    /// The calls in order.
    pub entries: Vec<Entry>,
}

/// RPC names that are specific to protocol 5.
const V5_ONLY_RPCS: [&str; 5] =
    ["GetSchema", "PrepareProviderConfig", "Configure", "ValidateResourceTypeConfig", "ValidateDataSourceConfig"];

/// Maps the Go function names in log entries to RPC names.
///
/// The Go bridge names each entry after the caller of the function that sent the request. In protocol 5, the caller is
/// an adapter with the same name as the RPC. In protocol 6, the caller is one of the functions listed here.
const RPC_BY_CALLER: [(&str, &str); 12] = [
    ("validateProviderConfig", "ValidateProviderConfig"),
    ("ConfigureWithContext", "ConfigureProvider"),
    ("validateResourceConfig", "ValidateResourceConfig"),
    ("upgradeResourceState", "UpgradeResourceState"),
    ("readResource", "ReadResource"),
    ("importResource", "ImportResourceState"),
    ("plan", "PlanResourceChange"),
    ("CreateWithContext", "ApplyResourceChange"),
    ("UpdateWithContext", "ApplyResourceChange"),
    ("DeleteWithContext", "ApplyResourceChange"),
    ("validateDataResourceConfig", "ValidateDataResourceConfig"),
    ("readDataSource", "ReadDataSource"),
];

/// Returns the RPC for a fully qualified Go bridge function name.
fn rpc_name(name: &str) -> &str {
    let function = name.rsplit('.').next().unwrap_or(name);

    // Closures are named `func1`, `func2` and so on. Only the schema cache makes a call from a closure.
    if let Some(number) = function.strip_prefix("func")
        && !number.is_empty()
        && number.bytes().all(|byte| byte.is_ascii_digit())
    {
        return "GetProviderSchema";
    }

    match RPC_BY_CALLER.iter().find(|(caller, _)| *caller == function) {
        Some((_, procedure)) => procedure,
        None => function,
    }
}

/// Parses a log.
///
/// # Errors
/// The log is invalid. The message identifies the entry and the cause.
pub fn read(text: &str) -> Result<Log, String> {
    // A log is normally a sequence of comma-terminated objects. Wrap it in brackets to parse it as a JSON array.
    let text = text.trim().trim_end_matches(',');
    let array = if text.starts_with('[') { text.to_owned() } else { format!("[{text}]") };
    let raw: Vec<Json> = serde_json::from_str(&array).map_err(|error| format!("invalid Go bridge log: {error}"))?;

    // The log does not state its protocol version, so infer the version from the RPC names.
    let names = raw
        .iter()
        .map(|entry| entry["name"].as_str().map(rpc_name))
        .collect::<Option<Vec<_>>>()
        .ok_or("invalid Go bridge log: an entry is missing the `name` field")?;
    let is_v5 = names.iter().any(|name| V5_ONLY_RPCS.contains(name));
    let protocol = if is_v5 { 5 } else { 6 };

    let mut entries = Vec::with_capacity(raw.len());
    for (index, (json, name)) in raw.iter().zip(names).enumerate() {
        let entry =
            parse_entry(protocol, name, json).map_err(|error| format!("entry {} ({name}): {error}", index + 1))?;
        entries.push(entry);
    }

    Ok(Log { protocol, entries })
}

fn parse_entry(protocol: u32, procedure: &str, json: &Json) -> Result<Entry, String> {
    let method = find_method(protocol, procedure)?;

    let request = json["request"].as_str().ok_or("missing field `request`")?;
    let request = DynamicMessage::parse_text_format(method.input(), request)
        .map_err(|error| format!("failed to parse the request as protobuf text format: {error}"))?;

    let errors: Vec<&str> = json["error"].as_array().into_iter().flatten().filter_map(Json::as_str).collect();
    let answer = match json.get("response") {
        Some(response) if errors.is_empty() && !response.is_null() => Ok(encode_response(response, &method.output())?),
        _ => Err(errors.join("\n")),
    };

    Ok(Entry { procedure: procedure.to_owned(), request: request.encode_to_vec().into(), answer })
}

fn encode_response(response: &Json, descriptor: &MessageDescriptor) -> Result<Bytes, String> {
    // Older logs encode the JSON as a string.
    let response = match response {
        Json::String(text) => {
            serde_json::from_str(text).map_err(|error| format!("failed to parse the response as JSON: {error}"))?
        }
        other => other.clone(),
    };

    // Ignore fields that have been removed from the protocol.
    let options = DeserializeOptions::new().deny_unknown_fields(false);
    let json = from_go_json(response, descriptor);
    let message = DynamicMessage::deserialize_with_options(descriptor.clone(), json, &options)
        .map_err(|error| format!("failed to decode the response: {error}"))?;

    Ok(message.encode_to_vec().into())
}

/// Converts Go's `encoding/json` output to protobuf JSON. They differ only in `oneof` fields, which Go wraps in an
/// object under the capitalized `oneof` name.
fn from_go_json(json: Json, descriptor: &MessageDescriptor) -> Json {
    let Json::Object(fields) = json else { return json };

    let mut converted = Map::new();
    for (name, value) in fields {
        let oneof = descriptor.oneofs().find(|oneof| to_pascal_case(oneof.name()) == name);
        match (oneof, value) {
            // Unwrap a `oneof`: `{"Selector": {"AttributeName": …}}` becomes `{"attribute_name": …}`.
            (Some(oneof), Json::Object(wrapper)) => {
                for (name, value) in wrapper {
                    if let Some(field) = oneof.fields().find(|field| to_pascal_case(field.name()) == name) {
                        converted.insert(field.name().to_owned(), convert_field(value, &field.kind()));
                    }
                }
            }
            (_, mut value) => {
                if let Some(field) = descriptor.get_field_by_name(&name) {
                    value = convert_field(value, &field.kind());
                }
                converted.insert(name, value);
            }
        }
    }

    Json::Object(converted)
}

fn convert_field(json: Json, kind: &Kind) -> Json {
    let Kind::Message(descriptor) = kind else { return json };

    match json {
        Json::Array(items) => items.into_iter().map(|item| convert_field(item, kind)).collect(),
        Json::Object(entries) if descriptor.is_map_entry() => {
            let kind = descriptor.map_entry_value_field().kind();
            Json::Object(entries.into_iter().map(|(key, value)| (key, convert_field(value, &kind))).collect())
        }
        other => from_go_json(other, descriptor),
    }
}

fn to_pascal_case(name: &str) -> String {
    let mut result = String::with_capacity(name.len());
    for word in name.split('_') {
        let mut chars = word.chars();
        if let Some(first) = chars.next() {
            result.extend(first.to_uppercase());
            result.push_str(chars.as_str());
        }
    }
    result
}

//! Converts protocol messages to and from recording JSON.
//!
//! The format is protobuf JSON with the original field names and with binary fields decoded: values use
//! [`denobridge_core::recording::to_json`], stored state and types are JSON, and private data is a string.

use std::sync::LazyLock;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use bytes::Bytes;
use denobridge_core::DynamicValue;
use denobridge_core::cty::{Value, msgpack};
use denobridge_core::recording::{self, Placeholders};
use prost::Message as _;
use prost_reflect::{
    DescriptorPool, DynamicMessage, FieldDescriptor, Kind, MessageDescriptor, MethodDescriptor, SerializeOptions,
};
use serde_json::{Map, Value as Json, json};

use super::stored_state;
use super::value_schema::{MessageContext, ValueSchema};

static DESCRIPTOR_POOL: LazyLock<Result<DescriptorPool, String>> = LazyLock::new(|| {
    let descriptors: &[u8] = include_bytes!(concat!(env!("OUT_DIR"), "/descriptors.bin"));
    DescriptorPool::decode(descriptors).map_err(|error| error.to_string())
});

/// Looks up an RPC in protocol 5 or 6.
///
/// # Errors
/// The RPC does not exist.
pub(super) fn find_method(protocol: u32, procedure: &str) -> Result<MethodDescriptor, String> {
    let pool = DESCRIPTOR_POOL.as_ref().map_err(Clone::clone)?;
    pool.get_service_by_name(&format!("tfplugin{protocol}.Provider"))
        .and_then(|service| service.methods().find(|method| method.name() == procedure))
        .ok_or_else(|| format!("unknown RPC {procedure} in protocol {protocol}"))
}

/// The context for redacting secrets.
pub(super) struct RedactionContext<'a> {
    pub placeholders: &'a Placeholders,
    /// Values of the same component that contain marks.
    pub marked: &'a [Value],
}

impl RedactionContext<'_> {
    /// Marks the parts of a value that are secret according to the schema or the component's other values.
    pub(super) fn apply_marks(&self, shape: &ValueSchema<'_>, value: Value) -> Value {
        self.marked.iter().fold(shape.apply_marks(value), |value, from| recording::carry_marks(from, value))
    }
}

/// Converts an encoded message to recording JSON. Pass `None` for `secrets` if the message is already redacted.
///
/// # Errors
/// The message cannot be decoded.
pub(super) fn to_json(
    bytes: &[u8],
    descriptor: &MessageDescriptor,
    context: MessageContext<'_>,
    secrets: Option<&RedactionContext<'_>>,
) -> Result<Json, String> {
    let message = DynamicMessage::decode(descriptor.clone(), bytes).map_err(|error| error.to_string())?;
    let mut json = to_protobuf_json(&message)?;

    walk_message(descriptor, &mut json, context, &mut |leaf, json| {
        *json = field_to_json(leaf, std::mem::take(json), secrets);
        Ok(())
    })?;

    Ok(json)
}

fn to_protobuf_json(message: &DynamicMessage) -> Result<Json, String> {
    let options = SerializeOptions::new().use_proto_field_name(true).stringify_64_bit_integers(false);
    message.serialize_with_options(serde_json::value::Serializer, &options).map_err(|error| error.to_string())
}

/// Fields for the client's version and capabilities, which differ between denobridge and the Go bridge.
pub(super) const CLIENT_FIELDS: [&str; 2] = ["terraform_version", "client_capabilities"];

/// Re-encodes a message without its [`CLIENT_FIELDS`].
pub(super) fn strip_client_fields(bytes: &[u8], descriptor: MessageDescriptor) -> Option<Vec<u8>> {
    let mut message = DynamicMessage::decode(descriptor, bytes).ok()?;
    for field in CLIENT_FIELDS {
        message.clear_field_by_name(field);
    }
    Some(message.encode_to_vec())
}

/// Encodes a recorded message.
///
/// # Errors
/// The JSON does not match the message type. The error includes the location.
pub(super) fn from_json(
    mut json: Json,
    descriptor: &MessageDescriptor,
    context: MessageContext<'_>,
) -> Result<Bytes, String> {
    walk_message(descriptor, &mut json, context, &mut |leaf, json| {
        *json = field_from_json(&leaf, std::mem::take(json)).map_err(|error| format!("{}: {error}", leaf.field))?;
        Ok(())
    })?;

    let message = DynamicMessage::deserialize(descriptor.clone(), json).map_err(|error| error.to_string())?;
    Ok(message.encode_to_vec().into())
}

/// A field whose recording format differs from protobuf JSON.
struct SpecialField<'a> {
    field: &'a str,
    kind: SpecialFieldKind,
    shape: Option<ValueSchema<'a>>,
}

enum SpecialFieldKind {
    Value,
    RawState,
    Bytes,
}

type Visitor<'v> = &'v mut dyn FnMut(SpecialField<'_>, &mut Json) -> Result<(), String>;

fn walk_message(
    descriptor: &MessageDescriptor,
    json: &mut Json,
    context: MessageContext<'_>,
    visit: Visitor<'_>,
) -> Result<(), String> {
    let Json::Object(fields) = json else { return Ok(()) };

    // A nested message, such as an imported resource, can name a different type than its parent.
    let type_name = ["type_name", "target_type_name", "action_type"]
        .iter()
        .find_map(|field| fields.get(*field)?.as_str())
        .unwrap_or(context.name)
        .to_owned();
    let context = MessageContext { name: &type_name, ..context };

    for field in descriptor.fields() {
        let Some(value) = fields.get_mut(field.name()) else { continue };

        if field.is_map() {
            // Protobuf describes a map as a list of entry messages. Only values that are messages need a visit.
            let Kind::Message(entry_type) = field.kind() else { continue };
            let Kind::Message(value_type) = entry_type.map_entry_value_field().kind() else { continue };
            let Json::Object(entries) = value else { continue };
            for entry in entries.values_mut() {
                walk_message(&value_type, entry, context, visit)?;
            }
        } else if field.is_list()
            && let Json::Array(items) = value
        {
            for (index, item) in items.iter_mut().enumerate() {
                walk_field(&field, item, index, context, visit)?;
            }
        } else {
            walk_field(&field, value, 0, context, visit)?;
        }
    }

    Ok(())
}

fn walk_field(
    field: &FieldDescriptor,
    json: &mut Json,
    index: usize,
    context: MessageContext<'_>,
    visit: Visitor<'_>,
) -> Result<(), String> {
    let kind = match field.kind() {
        Kind::Bytes => SpecialFieldKind::Bytes,
        Kind::Message(message) => match message.name() {
            "DynamicValue" => SpecialFieldKind::Value,
            "RawState" => SpecialFieldKind::RawState,
            _ => return walk_message(&message, json, context, visit),
        },
        _ => return Ok(()),
    };

    let shape = context.field_schema(field.name(), index);
    visit(SpecialField { field: field.name(), kind, shape }, json)
}

fn is_private_field(field: &str) -> bool {
    field.ends_with("private")
}

pub(super) fn decode_bytes(json: &Json) -> Bytes {
    json.as_str().and_then(|text| STANDARD.decode(text).ok()).unwrap_or_default().into()
}

fn field_to_json(leaf: SpecialField<'_>, json: Json, secrets: Option<&RedactionContext<'_>>) -> Json {
    match leaf.kind {
        SpecialFieldKind::Value => value_to_json(leaf.shape, &json, secrets),
        SpecialFieldKind::RawState => stored_state::state_to_json(leaf.shape.as_ref(), json, secrets),
        // A `type` field holds a JSON-encoded Terraform type, which is recorded as plain JSON.
        SpecialFieldKind::Bytes if leaf.field == "type" => serde_json::from_slice(&decode_bytes(&json)).unwrap_or(json),
        SpecialFieldKind::Bytes => {
            // Opaque bytes may contain secrets, so they are replaced as a whole when redacting.
            let bytes = decode_bytes(&json);
            match (secrets, std::str::from_utf8(&bytes)) {
                (Some(secrets), _) => secrets.placeholders.bytes(&bytes).into(),
                (None, Ok(text)) if is_private_field(leaf.field) => text.into(),
                _ => json,
            }
        }
    }
}

/// Returns the placeholder for an undecodable value, which might contain secrets.
pub(super) fn unreadable_placeholder() -> Json {
    json!({"$unreadable": true})
}

fn value_to_json(shape: Option<ValueSchema<'_>>, json: &Json, secrets: Option<&RedactionContext<'_>>) -> Json {
    let Some(shape) = shape else { return unreadable_placeholder() };

    let encoded = match json.get("json") {
        Some(text) => DynamicValue::Json(decode_bytes(text)),
        None => DynamicValue::MessagePack(decode_bytes(&json["msgpack"])),
    };
    let ty = shape.ty();
    let Ok(value) = encoded.decode(&ty) else { return unreadable_placeholder() };

    match secrets {
        None => recording::to_json(&value, &ty, &Placeholders::default()),
        Some(secrets) => recording::to_json(&secrets.apply_marks(&shape, value), &ty, secrets.placeholders),
    }
}

fn field_from_json(leaf: &SpecialField<'_>, json: Json) -> Result<Json, String> {
    match leaf.kind {
        SpecialFieldKind::Value => {
            let shape = leaf.shape.as_ref().ok_or("the schema does not define a type for this value")?;
            let ty = shape.ty();
            let value = recording::from_json(&json, &ty)?;
            let bytes = msgpack::encode(&value, &ty).map_err(|error| error.to_string())?;
            Ok(json!({"msgpack": STANDARD.encode(bytes)}))
        }
        SpecialFieldKind::RawState => {
            let mut fields = if let Json::Object(fields) = json { fields } else { Map::new() };
            if let Some(state) = fields.get_mut("json") {
                *state = STANDARD.encode(state.to_string()).into();
            }
            Ok(Json::Object(fields))
        }
        SpecialFieldKind::Bytes if leaf.field == "type" => Ok(STANDARD.encode(json.to_string()).into()),
        SpecialFieldKind::Bytes => Ok(STANDARD.encode(json.as_str().unwrap_or_default()).into()),
    }
}

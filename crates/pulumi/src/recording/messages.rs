//! Converts Pulumi protocol messages to and from JSON.

use std::sync::LazyLock;

use denobridge_hosts::pulumi_state::parse_urn;
use prost::Message as _;
use prost_reflect::{DescriptorPool, DynamicMessage, MessageDescriptor, MethodDescriptor, SerializeOptions};
use serde_json::{Value as Json, json};
use tonic::Status;

use crate::proto::google::rpc;

static DESCRIPTOR_POOL: LazyLock<Result<DescriptorPool, String>> = LazyLock::new(|| {
    let descriptors: &[u8] = include_bytes!(concat!(env!("OUT_DIR"), "/descriptors.bin"));
    DescriptorPool::decode(descriptors).map_err(|error| error.to_string())
});

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct CallTarget {
    /// The token of the resource type or function.
    pub token: Option<String>,
    /// The URN of the resource.
    pub urn: Option<String>,
}

impl CallTarget {
    pub(super) fn from_request(request: &Json) -> Self {
        let text = |name: &str| request[name].as_str().filter(|text| !text.is_empty()).map(str::to_owned);
        let urn = text("urn");

        let token = text("tok").or_else(|| text("token")).or_else(|| text("type")).or_else(|| {
            let (token, _) = parse_urn(urn.as_deref()?)?;
            Some(token.to_owned())
        });

        Self { token, urn }
    }
}

fn method_descriptor(procedure: &str) -> Result<MethodDescriptor, String> {
    let pool = DESCRIPTOR_POOL.as_ref().map_err(Clone::clone)?;
    pool.get_service_by_name("pulumirpc.ResourceProvider")
        .and_then(|service| service.methods().find(|method| method.name() == procedure))
        .ok_or_else(|| format!("unknown Pulumi RPC {procedure}"))
}

pub(super) fn request_to_json(procedure: &str, bytes: &[u8]) -> Result<Json, String> {
    to_json(method_descriptor(procedure)?.input(), bytes)
}

pub(super) fn response_to_json(procedure: &str, bytes: &[u8]) -> Result<Json, String> {
    to_json(method_descriptor(procedure)?.output(), bytes)
}

fn to_json(descriptor: MessageDescriptor, bytes: &[u8]) -> Result<Json, String> {
    let message = DynamicMessage::decode(descriptor, bytes).map_err(|error| error.to_string())?;
    let options = SerializeOptions::new().use_proto_field_name(true).stringify_64_bit_integers(false);
    message.serialize_with_options(serde_json::value::Serializer, &options).map_err(|error| error.to_string())
}

/// Returns the bytes of a recorded request.
pub(crate) fn request_from_json(procedure: &str, request: &Json) -> Result<Vec<u8>, String> {
    let descriptor = method_descriptor(procedure)?.input();
    let message = DynamicMessage::deserialize(descriptor, request.clone())
        .map_err(|error| format!("failed to decode the recorded request: {error}"))?;
    Ok(message.encode_to_vec())
}

/// Converts a status and its recognized details to JSON.
pub(crate) fn status_to_json(status: &Status) -> Json {
    let decoded = rpc::Status::decode(status.details()).unwrap_or_default();

    let mut details = Vec::new();
    for detail in &decoded.details {
        let name = detail.type_url.rsplit('/').next().unwrap_or_default();
        let descriptor = DESCRIPTOR_POOL.as_ref().ok().and_then(|pool| pool.get_message_by_name(name));
        let message = descriptor.and_then(|descriptor| to_json(descriptor, &detail.value).ok());
        details.push(json!({"type": name, "value": message}));
    }

    let code = format!("{:?}", status.code());
    json!({"code": code, "message": status.message(), "details": details})
}

//! Matches requests to recorded responses during replay.
//!
//! Requests can arrive in any order. Identical requests receive their responses in recorded order, and the last one
//! repeats.

use bytes::Bytes;
use denobridge_core::provider::GetProviderSchemaResponse;
use denobridge_core::recording::{Difference, differences};
use denobridge_core::schema::ProviderSchema;
use parking_lot::Mutex;
use prost::Message as _;
use serde_json::{Value as Json, json};
use tonic::Status;

use super::go_log::Log;
use super::messages;
use super::value_schema::MessageContext;
use crate::proto::tfplugin6 as pb;
use crate::wire6::{self, host};

/// The status message prefix that identifies a recorded error.
pub(super) const RECORDED_ERROR_PREFIX: char = '\u{1e}';

/// One recorded `Provider` call.
#[derive(Clone, Debug)]
pub struct RecordedCall {
    /// The RPC name.
    pub procedure: String,
    /// The component's type name.
    pub resource: Option<String>,
    /// The request.
    pub request: Json,
    /// The encoded request, if available.
    pub encoded: Option<Bytes>,
    /// The recorded response.
    pub answer: RecordedResponse,
}

/// The recorded response.
#[derive(Clone, Debug)]
pub enum RecordedResponse {
    /// A response in recording JSON.
    Readable(Json),
    /// An encoded response.
    Encoded(Bytes),
    /// An error in recording JSON.
    Error(Json),
}

/// A request that is not in the recording.
#[derive(Clone, Debug)]
pub struct UnmatchedRequest {
    /// The RPC name.
    pub procedure: String,
    /// The component's type name.
    pub resource: Option<String>,
    /// The differences from the closest recorded request, or `None` if this RPC was never recorded for the component.
    pub differences: Option<Vec<Difference>>,
}

impl std::fmt::Display for UnmatchedRequest {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let target = match &self.resource {
            Some(resource) => format!(" for {resource}"),
            None => String::new(),
        };

        let Some(differences) = &self.differences else {
            return write!(f, "no {} request{target} was recorded", self.procedure);
        };

        write!(f, "the {} request{target} differs from the recording:", self.procedure)?;
        for difference in differences {
            write!(f, "\n  {difference}")?;
        }
        Ok(())
    }
}

/// A recording and its replay state.
pub struct Tape {
    protocol: u32,
    /// Whether the recording is a Go bridge log.
    is_go_log: bool,
    schema: GetProviderSchemaResponse,
    calls: Vec<RecordedCall>,
    state: Mutex<ReplayState>,
}

#[derive(Default)]
struct ReplayState {
    used: Vec<bool>,
    unknown: Vec<UnmatchedRequest>,
    exact: usize,
}

impl Tape {
    /// Creates a tape from a provider's schema and its recorded calls.
    #[must_use]
    pub fn new(schema: GetProviderSchemaResponse, calls: Vec<RecordedCall>) -> Self {
        let state = ReplayState { used: vec![false; calls.len()], ..ReplayState::default() };
        Self { protocol: 6, is_go_log: false, schema, calls, state: Mutex::new(state) }
    }

    /// Loads a Go bridge log.
    ///
    /// # Errors
    /// The log has no schema, or a request cannot be decoded.
    pub fn of_go_log(log: Log) -> Result<Self, String> {
        // Requests can only be decoded with the schema, so find it first. Protocol 5 names that RPC `GetSchema`.
        let is_schema = |procedure: &str| procedure == "GetProviderSchema" || procedure == "GetSchema";
        let encoded_schema = log
            .entries
            .iter()
            .find(|entry| is_schema(&entry.procedure))
            .and_then(|entry| entry.answer.as_ref().ok())
            .ok_or("cannot decode the log because it does not contain the provider schema")?;
        let schema = decode_schema(log.protocol, encoded_schema)?;

        let mut calls = Vec::new();
        for entry in log.entries.into_iter().filter(|entry| !is_schema(&entry.procedure)) {
            let (resource, request) = decode_request(&schema.schema, log.protocol, &entry.procedure, &entry.request)?;
            let answer = match entry.answer {
                Ok(response) => RecordedResponse::Encoded(response),
                Err(message) => RecordedResponse::Error(json!({"kind": "internal", "message": message})),
            };
            let encoded = Some(entry.request);
            calls.push(RecordedCall { procedure: entry.procedure, resource, request, encoded, answer });
        }

        Ok(Self { protocol: log.protocol, is_go_log: true, ..Self::new(schema, calls) })
    }

    /// Returns the recorded provider schema.
    #[must_use]
    pub fn schema(&self) -> &GetProviderSchemaResponse {
        &self.schema
    }

    /// Returns the recorded calls, in request order.
    #[must_use]
    pub fn calls(&self) -> &[RecordedCall] {
        &self.calls
    }

    /// Returns the protocol version: 5 or 6.
    pub(super) fn protocol(&self) -> u32 {
        self.protocol
    }

    /// Returns the number of calls that have not been replayed.
    #[must_use]
    pub fn unused(&self) -> usize {
        self.state.lock().used.iter().filter(|used| !**used).count()
    }

    /// Returns the number of requests that matched byte for byte, apart from client metadata. Always zero for
    /// denobridge recordings, which are redacted.
    #[must_use]
    pub fn exact(&self) -> usize {
        self.state.lock().exact
    }

    /// Returns and clears the requests that had no recorded response.
    #[must_use]
    pub fn take_unknown(&self) -> Vec<UnmatchedRequest> {
        std::mem::take(&mut self.state.lock().unknown)
    }

    /// Returns the response or stream events for an encoded request.
    pub(super) fn respond(&self, procedure: &str, request: &[u8]) -> Result<Vec<Bytes>, Status> {
        let output = messages::find_method(self.protocol, procedure).map_err(Status::unimplemented)?.output();

        // Handle the RPCs that do not need a matching recorded call.
        match procedure {
            "GetProviderSchema" => return Ok(vec![wire6::encode_provider_schema(&self.schema).encode_to_vec().into()]),
            "GetSchema" => {
                let schema = crate::wire5::provider_schema(wire6::encode_provider_schema(&self.schema));
                return Ok(vec![schema.encode_to_vec().into()]);
            }
            "GetResourceIdentitySchemas" => {
                let identity_schemas = wire6::encode_identity_schemas(&self.schema.schema.identities);
                let response = pb::get_resource_identity_schemas::Response { identity_schemas, ..Default::default() };
                return Ok(vec![response.encode_to_vec().into()]);
            }
            // Replay has no running work to stop.
            "StopProvider" | "Stop" => return Ok(vec![Bytes::new()]),
            // The Go bridge only upgrades state when the schema version changes, so its logs may lack this RPC.
            "UpgradeResourceState" if self.is_go_log && !self.calls.iter().any(|call| call.procedure == procedure) => {
                return Err(Status::unimplemented("the log does not contain an UpgradeResourceState call"));
            }
            _ => {}
        }

        let schema = &self.schema.schema;
        let (resource, decoded) =
            decode_request(schema, self.protocol, procedure, request).map_err(Status::invalid_argument)?;
        let response = self.find_call(procedure, resource.as_deref(), &decoded, request).map_err(|unmatched| {
            // Store the unmatched request, so that the replay can report it.
            let message = format!("no recorded response: {unmatched}");
            self.state.lock().unknown.push(unmatched);
            Status::failed_precondition(message)
        })?;

        let context = MessageContext { schema, procedure, name: resource.as_deref().unwrap_or_default() };
        let encode = |json: Json| {
            messages::from_json(json, &output, context).map_err(|error| {
                Status::data_loss(format!("failed to decode the recorded {procedure} response: {error}"))
            })
        };

        match response {
            RecordedResponse::Encoded(bytes) => Ok(vec![bytes]),
            // The prefix distinguishes a recorded error from a failure of the replay itself.
            RecordedResponse::Error(error) => Err(Status::internal(format!("{RECORDED_ERROR_PREFIX}{error}"))),
            // A stream is recorded as an `events` array, with one message per event.
            RecordedResponse::Readable(mut json) => match json.get_mut("events").map(Json::take) {
                Some(Json::Array(events)) => events.into_iter().map(encode).collect(),
                _ => Ok(vec![encode(json)?]),
            },
        }
    }

    /// Encodes a recorded request.
    pub(super) fn encode_request(&self, call: &RecordedCall) -> Result<Bytes, String> {
        if let Some(bytes) = &call.encoded {
            return Ok(bytes.clone());
        }

        let input = messages::find_method(self.protocol, &call.procedure)?.input();
        messages::from_json(call.request.clone(), &input, self.message_context(call))
    }

    /// Converts an encoded response to recording JSON.
    pub(super) fn response_to_json(&self, call: &RecordedCall, response: &[u8]) -> Result<Json, String> {
        let output = messages::find_method(self.protocol, &call.procedure)?.output();
        messages::to_json(response, &output, self.message_context(call), None)
    }

    fn message_context<'a>(&'a self, call: &'a RecordedCall) -> MessageContext<'a> {
        let name = call.resource.as_deref().unwrap_or_default();
        MessageContext { schema: &self.schema.schema, procedure: &call.procedure, name }
    }

    fn is_exact_match(&self, procedure: &str, recorded: &[u8], actual: &[u8]) -> bool {
        let Ok(method) = messages::find_method(self.protocol, procedure) else { return false };
        let Some(recorded) = messages::strip_client_fields(recorded, method.input()) else { return false };

        messages::strip_client_fields(actual, method.input()) == Some(recorded)
    }

    fn find_call(
        &self,
        procedure: &str,
        resource: Option<&str>,
        request: &Json,
        encoded: &[u8],
    ) -> Result<RecordedResponse, UnmatchedRequest> {
        let mut state = self.state.lock();
        let mut last_used_response = None;
        let mut closest: Option<Vec<Difference>> = None;

        for (index, call) in self.calls.iter().enumerate() {
            if call.procedure != procedure || call.resource.as_deref() != resource {
                continue;
            }

            let mut mismatches = differences(&call.request, request);

            // A field that the recording omits is equivalent to null.
            mismatches.retain(|difference| difference.recorded.is_some() || difference.now != Some(Json::Null));

            if self.is_go_log {
                // The Go bridge reports a different client version and different capabilities, so ignore those fields.
                mismatches.retain(|difference| {
                    !messages::CLIENT_FIELDS.iter().any(|field| difference.path.starts_with(field))
                });
            }

            // Track the most similar request, to report its differences if no request matches.
            if !mismatches.is_empty() {
                if closest.as_ref().is_none_or(|closest| mismatches.len() < closest.len()) {
                    closest = Some(mismatches);
                }
                continue;
            }

            if state.used[index] {
                last_used_response = Some(&call.answer);
                continue;
            }

            state.used[index] = true;
            if call.encoded.as_ref().is_some_and(|recorded| self.is_exact_match(procedure, recorded, encoded)) {
                state.exact += 1;
            }
            return Ok(call.answer.clone());
        }

        // Once every matching call has been replayed, repeat the last response.
        last_used_response.cloned().ok_or_else(|| UnmatchedRequest {
            procedure: procedure.to_owned(),
            resource: resource.map(str::to_owned),
            differences: closest,
        })
    }
}

/// Decodes a schema response from either protocol.
fn decode_schema(protocol: u32, response: &[u8]) -> Result<GetProviderSchemaResponse, String> {
    let decode_error = |error: prost::DecodeError| format!("failed to decode the recorded schema: {error}");

    let response = match protocol {
        5 => {
            let v5_response =
                crate::proto::tfplugin5::get_provider_schema::Response::decode(response).map_err(decode_error)?;
            crate::wire5::widened_schema(v5_response)
        }
        _ => pb::get_provider_schema::Response::decode(response).map_err(decode_error)?,
    };

    Ok(host::decode_provider_schema(response, Default::default()))
}

/// Decodes the recorded responses to GetProviderSchema and GetResourceIdentitySchemas.
///
/// # Errors
/// A response is invalid.
pub fn recorded_schema(schema: &Json, identities: Option<&Json>) -> Result<GetProviderSchemaResponse, String> {
    let empty_schema = ProviderSchema::default();
    let encode = |procedure: &str, json: &Json| {
        let output = messages::find_method(6, procedure)?.output();
        let context = MessageContext { schema: &empty_schema, procedure, name: "" };
        messages::from_json(json.clone(), &output, context)
    };

    let schema_bytes = encode("GetProviderSchema", schema)?;
    let schema = pb::get_provider_schema::Response::decode(schema_bytes).map_err(|error| error.to_string())?;

    let identity_bytes = match identities {
        Some(json) => encode("GetResourceIdentitySchemas", json)?,
        None => Bytes::new(),
    };
    let identities =
        pb::get_resource_identity_schemas::Response::decode(identity_bytes).map_err(|error| error.to_string())?;

    Ok(host::decode_provider_schema(schema, identities.identity_schemas))
}

/// Decodes a request into its component name and JSON.
fn decode_request(
    schema: &ProviderSchema,
    protocol: u32,
    procedure: &str,
    request: &[u8],
) -> Result<(Option<String>, Json), String> {
    const NAME_FIELDS: [&str; 4] = ["type_name", "target_type_name", "action_type", "name"];

    // Decode twice: first to find the component's name, then to decode the values with that component's schema.
    let input = messages::find_method(protocol, procedure)?.input();
    let fields = messages::to_json(request, &input, MessageContext { schema, procedure, name: "" }, None)?;
    let resource = NAME_FIELDS.into_iter().find_map(|field| fields[field].as_str()).map(str::to_owned);

    let context = MessageContext { schema, procedure, name: resource.as_deref().unwrap_or_default() };
    let request = messages::to_json(request, &input, context, None)?;
    Ok((resource, request))
}

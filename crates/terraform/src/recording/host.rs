//! Replays recorded requests through the Terraform protocol server and verifies that the responses match the recording.

use std::sync::Arc;

use bytes::Bytes;
use denobridge_core::Provider;
use denobridge_core::recording::{Difference, differences, error_from_json};
use futures::TryStreamExt as _;
use http::uri::PathAndQuery;
use serde_json::{Value as Json, json};
use tonic::client::Grpc;
use tonic::transport::Channel;
use tonic::{Request, Status};

use super::messages::unreadable_placeholder;
use super::replay::in_memory_channel;
use super::tape::{RecordedCall, RecordedResponse, Tape};
use crate::codec::PassthroughCodec;
use crate::serve;

/// RPCs that the protocol server handles without the provider.
const SERVER_HANDLED_RPCS: [&str; 5] =
    ["GetMetadata", "GetFunctions", "GetResourceIdentitySchemas", "StopProvider", "Stop"];

/// A simulated Terraform client connected to the protocol server.
pub struct Host {
    tape: Arc<Tape>,
    grpc: Grpc<Channel>,
}

impl Host {
    /// Connects to a provider that replays the tape, using the tape's protocol version. Requires a Tokio runtime.
    #[must_use]
    pub fn new(tape: Arc<Tape>, provider: Arc<dyn Provider>) -> Self {
        let (channel, server_stream) = in_memory_channel();
        serve::serve_in_process(server_stream, provider, tape.protocol());
        Self { tape, grpc: Grpc::new(channel).max_decoding_message_size(usize::MAX) }
    }

    /// Replays a request and returns the differences from the recorded response. Returns `None` for RPCs that do not
    /// reach the provider.
    ///
    /// # Errors
    /// The recorded request cannot be sent.
    pub async fn ask(&self, call: &RecordedCall) -> Result<Option<Vec<Difference>>, String> {
        if SERVER_HANDLED_RPCS.contains(&call.procedure.as_str()) {
            return Ok(None);
        }

        let replayed = self.send_request(call).await?;
        let mismatches = match (&call.answer, replayed) {
            (RecordedResponse::Error(error), responses) => self.compare_error(call, error, responses)?,
            (_, Err(status)) => vec![unexpected_error(&status)],
            // Go bridge logs store encoded responses. They have no identity schemas, so identities cannot be compared.
            (RecordedResponse::Encoded(recorded), Ok(responses)) => {
                let mut recorded = self.tape.response_to_json(call, recorded)?;
                let actual = self.decode_unary(call, &responses)?;
                drop_unreadable_identities(&mut recorded);
                ignore_null_differences(differences(&recorded, &actual))
            }
            // denobridge recordings store JSON, with the messages of a stream under `events`.
            (RecordedResponse::Readable(recorded), Ok(responses)) => {
                let actual = if recorded.get("events").is_some() {
                    json!({"events": self.decode_stream(call, &responses)?})
                } else {
                    self.decode_unary(call, &responses)?
                };
                ignore_null_differences(differences(recorded, &actual))
            }
        };

        Ok(Some(mismatches))
    }

    async fn send_request(&self, call: &RecordedCall) -> Result<Result<Vec<Bytes>, Status>, String> {
        let request = self.tape.encode_request(call)?;
        let path = format!("/tfplugin{}.Provider/{}", self.tape.protocol(), call.procedure);
        let path = PathAndQuery::try_from(path).map_err(|error| error.to_string())?;

        let mut grpc = self.grpc.clone();
        grpc.ready().await.map_err(|error| format!("failed to connect to the protocol server: {error}"))?;

        // A unary response is a stream of one message.
        Ok(match grpc.server_streaming(Request::new(request), path, PassthroughCodec).await {
            Ok(responses) => responses.into_inner().try_collect().await,
            Err(status) => Err(status),
        })
    }

    fn decode_stream(&self, call: &RecordedCall, responses: &[Bytes]) -> Result<Vec<Json>, String> {
        responses.iter().map(|response| self.tape.response_to_json(call, response)).collect()
    }

    fn decode_unary(&self, call: &RecordedCall, responses: &[Bytes]) -> Result<Json, String> {
        let response = responses.first().map(AsRef::as_ref).unwrap_or_default();
        self.tape.response_to_json(call, response)
    }

    /// Checks that the replayed call reports the recorded `error`.
    ///
    /// The message may appear in a response, because the protocol server converts errors to diagnostics so that
    /// Terraform displays them.
    fn compare_error(
        &self,
        call: &RecordedCall,
        error: &Json,
        responses: Result<Vec<Bytes>, Status>,
    ) -> Result<Vec<Difference>, String> {
        let text = error_from_json(error).to_string();
        let now = match responses {
            Ok(responses) => Json::Array(self.decode_stream(call, &responses)?),
            Err(status) => status.message().into(),
        };

        // Validation is optional. The server reports success if it is unimplemented.
        let is_unchecked = error["kind"] == "unimplemented" && call.procedure.starts_with("Validate");
        if is_unchecked || contains_text(&now, &text) {
            return Ok(Vec::new());
        }

        Ok(vec![Difference { path: "error".to_owned(), recorded: Some(error.clone()), now: Some(now) }])
    }
}

/// Removes the identities that could not be decoded.
///
/// Go bridge logs have no identity schemas, so the protocol server can neither decode nor return their identities.
fn drop_unreadable_identities(json: &mut Json) {
    match json {
        Json::Object(fields) => {
            fields.retain(|_, field| field["identity_data"] != unreadable_placeholder());
            for field in fields.values_mut() {
                drop_unreadable_identities(field);
            }
        }
        Json::Array(items) => {
            for item in items {
                drop_unreadable_identities(item);
            }
        }
        _ => {}
    }
}

/// Treats null and absent fields as equal.
fn ignore_null_differences(mut differences: Vec<Difference>) -> Vec<Difference> {
    let has_value = |json: &Option<Json>| json.as_ref().is_some_and(|json| !json.is_null());
    differences.retain(|difference| has_value(&difference.recorded) || has_value(&difference.now));
    differences
}

fn unexpected_error(status: &Status) -> Difference {
    let error = json!({"code": format!("{:?}", status.code()), "message": status.message()});
    Difference { path: "error".to_owned(), recorded: None, now: Some(error) }
}

fn contains_text(response: &Json, text: &str) -> bool {
    match response {
        Json::String(message) => message.contains(text),
        Json::Array(items) => items.iter().any(|item| contains_text(item, text)),
        Json::Object(fields) => fields.values().any(|field| contains_text(field, text)),
        _ => false,
    }
}

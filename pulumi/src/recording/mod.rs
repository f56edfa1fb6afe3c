//! Records engine requests and responses with secrets redacted, and replays them.
//!
//! Messages use protobuf JSON with the original field names. Property values keep their wire format, including
//! signatures.

mod messages;
mod metadata;
mod player;
mod secrets;

use std::sync::Arc;

use denobridge_core::recording::{CallStart, Exchange, Recorder, Side};
use serde_json::{Value as Json, json};
use tonic::Status;

use crate::package::LoadedPackage;
use crate::service::ListPage;
use secrets::MessageRedactor;

pub use player::Player;
pub(crate) use secrets::SecretNames;

/// A response that a recording can hold.
pub(crate) trait RecordedResponse {
    fn to_json(&self, procedure: &str) -> Result<Json, String>;
}

impl<T: prost::Message> RecordedResponse for T {
    fn to_json(&self, procedure: &str) -> Result<Json, String> {
        messages::response_to_json(procedure, &self.encode_to_vec())
    }
}

impl RecordedResponse for ListPage {
    fn to_json(&self, procedure: &str) -> Result<Json, String> {
        let messages: Result<Vec<_>, _> = self.0.iter().map(|message| message.to_json(procedure)).collect();
        Ok(json!({"messages": messages?}))
    }
}

/// An engine call that is being recorded.
pub(crate) struct RecordedCall {
    recorder: Arc<Recorder>,
    begun: CallStart,
    procedure: &'static str,
    request: Json,
    about: messages::CallTarget,
}

impl RecordedCall {
    /// Starts recording a call and registers its secrets, which are also redacted from nested calls. The schemas of the
    /// candidate `packages` identify secret properties.
    pub(crate) fn start(
        recorder: &Arc<Recorder>,
        procedure: &'static str,
        packages: &[Arc<LoadedPackage>],
        request: &impl prost::Message,
    ) -> Self {
        let (recorder, begun) = (Arc::clone(recorder), recorder.begin());
        let request =
            messages::request_to_json(procedure, &request.encode_to_vec()).unwrap_or_else(decode_error_to_json);
        let about = messages::CallTarget::from_request(&request);
        let mut concealed = request.clone();
        MessageRedactor::new(recorder.placeholders(), packages, &about, procedure).redact_message(&mut concealed);
        recorder.placeholders().assign(about.urn.as_deref(), &concealed);
        Self { recorder, begun, procedure, request, about }
    }

    /// Writes the finished call, using the currently loaded packages.
    pub(crate) fn finish(self, packages: &[Arc<LoadedPackage>], answer: Result<&impl RecordedResponse, &Status>) {
        let Self { recorder, begun, procedure, mut request, about } = self;
        let answer = match answer {
            Ok(answer) => Ok(answer.to_json(procedure).unwrap_or_else(decode_error_to_json)),
            Err(status) => Err(messages::status_to_json(status)),
        };
        let concealing = MessageRedactor::new(recorder.placeholders(), packages, &about, procedure);
        concealing.redact_message(&mut request);
        recorder.placeholders().mask_call(about.urn.as_deref(), &mut [&mut request]);
        let concealing = concealing.for_response();
        let conceal = |mut json: Json| {
            concealing.redact_message(&mut json);
            json
        };
        let exchange = Exchange {
            side: Side::Door,
            procedure: procedure.to_owned(),
            resource: about.token,
            subject: about.urn,
            request,
            answer: answer.map(conceal).map_err(conceal),
        };
        recorder.end(begun, exchange);
    }
}

fn decode_error_to_json(error: String) -> Json {
    json!({"$unreadable": error})
}

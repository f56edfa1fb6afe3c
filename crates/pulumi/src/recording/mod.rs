//! Records engine requests and responses with secrets redacted, and replays them.
//!
//! Messages use protobuf JSON with the original field names. Property values keep their wire format, including
//! signatures.

pub(crate) mod messages;
mod metadata;
mod secrets;

use std::sync::Arc;

use denobridge_core::recording::{CallProtocol, CallStart, Exchange, Recorder};
use serde_json::{Value as Json, json};
use tonic::Status;

use self::secrets::MessageRedactor;
use crate::package::LoadedPackage;

/// A response that a recording can hold.
pub(crate) trait RecordedResponse {
    fn to_json(&self, procedure: &str) -> Result<Json, String>;
}

impl<T: prost::Message> RecordedResponse for T {
    fn to_json(&self, procedure: &str) -> Result<Json, String> {
        messages::response_to_json(procedure, &self.encode_to_vec())
    }
}

/// An engine call that is being recorded.
pub(crate) struct RecordedCall {
    recorder: Arc<Recorder>,
    start: CallStart,
    procedure: &'static str,
    request: Json,
    target: messages::CallTarget,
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
        let start = recorder.begin();
        let request =
            messages::request_to_json(procedure, &request.encode_to_vec()).unwrap_or_else(decode_error_to_json);
        let target = messages::CallTarget::from_request(&request);

        let mut redacted = request.clone();
        MessageRedactor::new(recorder.placeholders(), packages, &target, procedure).redact_message(&mut redacted);
        recorder.placeholders().assign(target.urn.as_deref(), &redacted);

        Self { recorder: Arc::clone(recorder), start, procedure, request, target }
    }

    /// Writes the finished call, using the currently loaded packages.
    pub(crate) fn finish(self, packages: &[Arc<LoadedPackage>], result: Result<&impl RecordedResponse, &Status>) {
        let Self { recorder, start, procedure, mut request, target } = self;
        let result = match result {
            Ok(response) => Ok(response.to_json(procedure).unwrap_or_else(decode_error_to_json)),
            Err(status) => Err(messages::status_to_json(status)),
        };

        // Redact the request first, so that its secrets are recognized when the response repeats them.
        let redactor = MessageRedactor::new(recorder.placeholders(), packages, &target, procedure);
        redactor.redact_message(&mut request);
        recorder.placeholders().mask_call(target.urn.as_deref(), &mut [&mut request]);

        let redactor = redactor.for_response();
        let redact = |mut json: Json| {
            redactor.redact_message(&mut json);
            json
        };

        let exchange = Exchange {
            side: CallProtocol::Door,
            procedure: procedure.to_owned(),
            resource: target.token,
            subject: target.urn,
            request,
            answer: result.map(redact).map_err(redact),
        };
        recorder.end(start, exchange);
    }
}

fn decode_error_to_json(error: String) -> Json {
    json!({"$unreadable": error})
}

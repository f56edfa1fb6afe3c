//! Records engine requests and responses with secrets redacted, and replays them.
//!
//! Messages use protobuf JSON with the original field names. Property values keep their wire format, including
//! signatures.

mod messages;
mod player;
mod records;
mod secrets;

use std::sync::Arc;

use denobridge_core::recording::{Begun, Exchange, Recorder, Side};
use serde_json::{Value as Json, json};
use tonic::Status;

use crate::package::LoadedPackage;
use secrets::Concealing;

pub use player::Player;
pub(crate) use secrets::SecretNames;

/// An engine call that is being recorded.
pub(crate) struct RecordedCall {
    recorder: Arc<Recorder>,
    begun: Begun,
    procedure: &'static str,
    request: Json,
    about: messages::About,
}

impl RecordedCall {
    /// Starts recording a call and registers its secrets, which are also redacted from nested calls. The schemas of the
    /// candidate `packages` identify secret properties.
    pub(crate) fn begin(
        recorder: &Arc<Recorder>,
        procedure: &'static str,
        packages: &[Arc<LoadedPackage>],
        request: &impl prost::Message,
    ) -> Self {
        let (recorder, begun) = (Arc::clone(recorder), recorder.begin());
        let request = messages::request_to_json(procedure, &request.encode_to_vec()).unwrap_or_else(unreadable);
        let about = messages::About::of(&request);
        let mut concealed = request.clone();
        Concealing::new(recorder.placeholders(), packages, &about, procedure).message(&mut concealed);
        recorder.placeholders().assign(about.urn.as_deref(), &concealed);
        Self { recorder, begun, procedure, request, about }
    }

    /// Writes the finished call, using the currently loaded packages.
    pub(crate) fn end(self, packages: &[Arc<LoadedPackage>], answer: Result<&impl prost::Message, &Status>) {
        let Self { recorder, begun, procedure, mut request, about } = self;
        let answer = match answer {
            Ok(answer) => Ok(messages::response_to_json(procedure, &answer.encode_to_vec()).unwrap_or_else(unreadable)),
            Err(status) => Err(messages::status_to_json(status)),
        };
        let concealing = Concealing::new(recorder.placeholders(), packages, &about, procedure);
        concealing.message(&mut request);
        recorder.placeholders().mask_call(about.urn.as_deref(), &mut [&mut request]);
        let concealing = concealing.of_answer();
        let conceal = |mut json: Json| {
            concealing.message(&mut json);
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

fn unreadable(error: String) -> Json {
    json!({"$unreadable": error})
}

//! Replays recorded engine requests without an engine.

use std::sync::Arc;

use prost::Message;
use serde_json::Value as Json;
use tonic::{Request, Response, Status};

use crate::deployment::EngineEnvironment;
use crate::package::PackageSource;
use crate::proto::pulumirpc::resource_provider_server::ResourceProvider as _;
use crate::recording::{RecordedResponse, messages};
use crate::service::options::Options;
use crate::service::{InstanceHandle, InstanceState, Service};

/// A provider instance that receives recorded requests.
pub struct Player(InstanceHandle);

impl Player {
    /// Creates an instance for a package source. Logs are discarded.
    #[must_use]
    pub fn new(options: Options, source: Arc<dyn PackageSource>) -> Self {
        // There is no engine to send logs to.
        let options = Options { engine_address: Some(String::new()), ..options };
        Self(InstanceHandle(Arc::new(InstanceState::new(EngineEnvironment::default(), options, source))))
    }

    /// Replays a request and returns the response or error in recording format. Returns `None` for RPCs that only
    /// manage the engine connection.
    ///
    /// # Errors
    /// The request is not valid for the RPC, or the RPC cannot be replayed.
    pub async fn play(&self, procedure: &str, request: &Json) -> Result<Option<Result<Json, Json>>, String> {
        let bytes = messages::request_from_json(procedure, request)?;

        macro_rules! call {
            ($method:ident) => {
                encode_response(procedure, Service.$method(self.request(&bytes)?).await)?
            };
        }

        Ok(Some(match procedure {
            "Parameterize" => call!(parameterize),
            "GetSchema" => call!(get_schema),
            "CheckConfig" => call!(check_config),
            "DiffConfig" => call!(diff_config),
            "Configure" => call!(configure),
            "Check" => call!(check),
            "Diff" => call!(diff),
            "Create" => call!(create),
            "Read" => call!(read),
            "Update" => call!(update),
            "Delete" => call!(delete),
            "Invoke" => call!(invoke),
            "List" => call!(list_page),
            "Call" => call!(call),
            "GetMapping" => call!(get_mapping),
            "GetMappings" => call!(get_mappings),
            "Handshake" | "Attach" | "Cancel" | "GetPluginInfo" => return Ok(None),
            _ => return Err(format!("replaying {procedure} is not supported")),
        }))
    }

    fn request<Q: Message + Default>(&self, bytes: &[u8]) -> Result<Request<Q>, String> {
        let mut request = Request::new(Q::decode(bytes).map_err(|error| error.to_string())?);
        request.extensions_mut().insert(self.0.clone());
        Ok(request)
    }
}

fn encode_response(
    procedure: &str,
    result: Result<Response<impl RecordedResponse>, Status>,
) -> Result<Result<Json, Json>, String> {
    Ok(match result {
        Ok(response) => Ok(response.into_inner().to_json(procedure)?),
        Err(status) => Err(messages::status_to_json(&status)),
    })
}

#[cfg(test)]
mod tests {
    use async_trait::async_trait;
    use denobridge_core::Call;
    use serde_json::json;

    use super::*;
    use crate::{PackageError, Parameter, ServedPackage};

    struct EmptySource;

    #[async_trait]
    impl PackageSource for EmptySource {
        async fn resolve(&self, _: &Call, _: Parameter) -> Result<ServedPackage, PackageError> {
            Err(PackageError::Unavailable("no packages".to_owned()))
        }
    }

    #[tokio::test]
    async fn skips_only_connection_rpcs() {
        let player = Player::new(Options::new("test", "1.0.0", None), Arc::new(EmptySource));
        assert_eq!(player.play("Cancel", &json!({})).await, Ok(None));
        assert_eq!(player.play("Construct", &json!({})).await.unwrap_err(), "replaying Construct is not supported");
    }
}

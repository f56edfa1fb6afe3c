//! Serves Pulumi's analyzer protocol, through which the engine asks a policy pack about each resource. Not a stable
//! API.

use std::io;
use std::net::Ipv4Addr;

use async_trait::async_trait;
use denobridge_hosts::pulumi_preview::is_internal;
use parking_lot::Mutex;
use serde_json::{Map, Value as Json};
use tonic::transport::server::TcpIncoming;
use tonic::{Request, Response, Status};

use self::rpc::analyzer_server::{Analyzer, AnalyzerServer};
use crate::property_value::{json, wire};
use crate::proto::Struct;
use crate::server::MAX_MESSAGE_BYTES;

#[allow(dead_code, unreachable_pub, clippy::all, clippy::unwrap_used, rust_2018_idioms)]
mod rpc {
    include!(concat!(env!("OUT_DIR"), "/analyzer/pulumirpc.rs"));
}

const PACK_NAME: &str = "denobridge";
const VERSION: &str = env!("CARGO_PKG_VERSION");

/// The text that replaces a secret, and each copy of a secret setting, in the engine's events.
const SECRET_PLACEHOLDER: &str = "[secret]";

/// The minimum length of a secret whose copies the engine redacts.
const MIN_SECRET_BYTES: usize = 3;

type Properties = Map<String, Json>;

/// Checks the resources that the engine sends to the analyzer.
#[async_trait]
pub trait Policy: Send + Sync + 'static {
    /// Checks a resource, or a component, which has no `provider_inputs`. Secrets are hidden as in the engine's events.
    /// An error is a violation.
    async fn check(&self, urn: String, inputs: Properties, provider_inputs: Option<Properties>) -> Result<(), String>;
}

/// Serves `policy` in the background until `shutdown` completes. Returns the loopback port.
pub fn serve(policy: Box<dyn Policy>, shutdown: impl Future<Output = ()> + Send + 'static) -> io::Result<u16> {
    let incoming = TcpIncoming::bind((Ipv4Addr::LOCALHOST, 0).into())?.with_nodelay(Some(true));
    let port = incoming.local_addr()?.port();

    let service = Service { policy, secret_settings: Mutex::default() };
    let server = AnalyzerServer::new(service).max_decoding_message_size(MAX_MESSAGE_BYTES);
    // If the server fails, the engine fails the update.
    tokio::spawn(tonic::transport::Server::builder().serve_with_incoming_shutdown(server, incoming, shutdown));
    Ok(port)
}

struct Service {
    policy: Box<dyn Policy>,
    secret_settings: Mutex<Vec<String>>,
}

impl Service {
    fn decode(&self, properties: Option<Struct>) -> Result<Properties, Status> {
        let properties = wire::decode(properties).map_err(|error| Status::invalid_argument(error.to_string()))?;
        let mut properties = json::encode(&properties);

        let secrets = self.secret_settings.lock();
        for value in properties.values_mut() {
            hide_secrets(value, &secrets);
        }
        Ok(properties)
    }
}

fn hide_secrets(value: &mut Json, secrets: &[String]) {
    match value {
        Json::Object(fields) if json::is_secret(fields) => *value = SECRET_PLACEHOLDER.into(),
        Json::Object(fields) => {
            for field in fields.values_mut() {
                hide_secrets(field, secrets);
            }
        }
        Json::Array(items) => {
            for item in items {
                hide_secrets(item, secrets);
            }
        }
        Json::String(text) if !wire::is_unknown(text) => {
            for secret in secrets {
                *text = text.replace(secret, SECRET_PLACEHOLDER);
            }
        }
        _ => {}
    }
}

#[async_trait]
impl Analyzer for Service {
    async fn get_plugin_info(&self, _: Request<()>) -> Result<Response<rpc::PluginInfo>, Status> {
        Ok(Response::new(rpc::PluginInfo { version: VERSION.to_owned() }))
    }

    async fn get_analyzer_info(&self, _: Request<()>) -> Result<Response<rpc::AnalyzerInfo>, Status> {
        Ok(Response::new(rpc::AnalyzerInfo { name: PACK_NAME.to_owned(), version: VERSION.to_owned() }))
    }

    async fn configure_stack(
        &self,
        request: Request<rpc::AnalyzerStackConfigureRequest>,
    ) -> Result<Response<rpc::AnalyzerStackConfigureResponse>, Status> {
        let rpc::AnalyzerStackConfigureRequest { config_secret_keys, mut config } = request.into_inner();

        let mut secrets: Vec<_> = config_secret_keys.iter().filter_map(|key| config.remove(key)).collect();
        secrets.retain(|secret| secret.len() >= MIN_SECRET_BYTES);
        // Redact the longest secrets first, because one secret can contain another.
        secrets.sort_by_key(|secret| std::cmp::Reverse(secret.len()));

        *self.secret_settings.lock() = secrets;
        Ok(Response::new(rpc::AnalyzerStackConfigureResponse {}))
    }

    async fn analyze(&self, request: Request<rpc::AnalyzeRequest>) -> Result<Response<rpc::AnalyzeResponse>, Status> {
        let rpc::AnalyzeRequest { properties, urn, provider } = request.into_inner();
        if is_internal(&urn) {
            return Ok(Response::new(rpc::AnalyzeResponse::default()));
        }

        let inputs = self.decode(properties)?;
        let provider_inputs = provider.map(|provider| self.decode(provider.properties)).transpose()?;

        let mut diagnostics = Vec::new();
        if let Err(message) = self.policy.check(urn, inputs, provider_inputs).await {
            diagnostics.push(rpc::AnalyzeDiagnostic {
                policy_name: "integrations".to_owned(),
                policy_pack_name: PACK_NAME.to_owned(),
                policy_pack_version: VERSION.to_owned(),
                message,
                enforcement_level: rpc::EnforcementLevel::Mandatory.into(),
            });
        }

        Ok(Response::new(rpc::AnalyzeResponse { diagnostics }))
    }
}

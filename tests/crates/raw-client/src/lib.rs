//! A minimal go-plugin host for tests. It starts a plugin with mutual TLS and makes raw gRPC calls; [`call_every_procedure`] makes
//! all of them. This crate also contains the test providers and the tests of the Terraform protocol server.
//!
//! Every failure panics.
#![allow(clippy::unwrap_used, clippy::expect_used, clippy::panic)]
#![cfg(unix)]

mod calls;
mod certificate;
pub mod go_host;
mod schema;

use std::future::Future;
use std::path::PathBuf;
use std::pin::Pin;
use std::process::Stdio;
use std::sync::Arc;
use std::task::{Context, Poll};
use std::time::Duration;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD_NO_PAD;
use denobridge_core::cty::{Type, Value};
use denobridge_core::{DynamicValue, limits};
use denobridge_terraform::proto::tfplugin6 as pb;
use hyper_util::rt::TokioIo;
use rustls::pki_types::{CertificateDer, ServerName};
use rustls::{ClientConfig, RootCertStore};
use tokio::io::{AsyncBufReadExt as _, AsyncReadExt as _, BufReader};
use tokio::net::UnixStream;
use tokio::process::{Child, ChildStderr, ChildStdout, Command};
use tokio_rustls::TlsConnector;
use tonic::codegen::{Service, http};
use tonic::transport::{Channel, Endpoint};

pub use calls::{CallInputs, CallResult, CallResults, call_every_procedure};
pub use certificate::ClientCertificate;

/// The magic cookie that Terraform sets.
pub const MAGIC_COOKIE: (&str, &str) =
    ("TF_PLUGIN_MAGIC_COOKIE", "d602bf8f470bc67ca7faa0386276bbdd4330efaf76d1a219cb4d6991ca9872b2");

/// The timeout of each operation.
pub const TIMEOUT: Duration = Duration::from_secs(30);

/// Awaits `work`, and panics on timeout.
pub async fn with_timeout<T>(what: &str, work: impl Future<Output = T>) -> T {
    tokio::time::timeout(TIMEOUT, work).await.unwrap_or_else(|_| panic!("{what}: not within {TIMEOUT:?}"))
}

fn client_config_builder(
    server: CertificateDer<'static>,
) -> rustls::ConfigBuilder<ClientConfig, rustls::client::WantsClientCert> {
    let mut roots = RootCertStore::empty();
    roots.add(server).unwrap();
    ClientConfig::builder_with_provider(denobridge_tls::provider())
        .with_safe_default_protocol_versions()
        .unwrap()
        .with_root_certificates(roots)
}

/// The plugin as a process, after its handshake.
pub struct PluginProcess {
    /// The process.
    pub child: Child,
    /// The fields of the handshake line.
    pub fields: Vec<String>,
    /// Kept open: the plugin may write to it.
    stdout: BufReader<ChildStdout>,
    stderr: BufReader<ChildStderr>,
    certificate: Option<ClientCertificate>,
}

impl PluginProcess {
    /// Starts a plugin as Terraform does.
    pub async fn start(program: &str) -> Self {
        Self::start_with(program, &[]).await
    }

    /// Starts a plugin with additional environment variables.
    pub async fn start_with(program: &str, variables: &[(&str, &str)]) -> Self {
        let certificate = ClientCertificate::HOST;
        let mut variables = variables.to_vec();
        variables.push(("PLUGIN_CLIENT_CERT", certificate.pem));
        let mut plugin = Self::launch(program, &variables).await;
        plugin.certificate = Some(certificate);
        plugin
    }

    /// Starts a plugin without TLS, as with `TF_DISABLE_PLUGIN_TLS`.
    pub async fn start_without_tls(program: &str) -> Self {
        Self::launch(program, &[]).await
    }

    async fn launch(program: &str, variables: &[(&str, &str)]) -> Self {
        let mut command = Command::new(program);
        // A proxy starts a child plugin, which must be killed with it.
        #[cfg(unix)]
        command.process_group(0);
        let mut child = command
            .env_clear()
            .env(MAGIC_COOKIE.0, MAGIC_COOKIE.1)
            .env("PLUGIN_PROTOCOL_VERSIONS", "5,6")
            .envs(variables.iter().copied())
            .stdout(Stdio::piped())
            .stderr(Stdio::piped())
            .kill_on_drop(true)
            .spawn()
            .unwrap();
        let mut stdout = BufReader::new(child.stdout.take().unwrap());
        let mut stderr = BufReader::new(child.stderr.take().unwrap());
        let mut line = String::new();
        if with_timeout("the handshake", stdout.read_line(&mut line)).await.unwrap() == 0 {
            let mut message = String::new();
            with_timeout("why there is no handshake", stderr.read_to_string(&mut message)).await.unwrap();
            panic!("{program} has ended without a handshake: {message}");
        }
        let fields = line.trim_end().split('|').map(str::to_owned).collect();
        Self { child, fields, stdout, stderr, certificate: None }
    }

    /// Where the plugin listens.
    pub fn socket_path(&self) -> PathBuf {
        PathBuf::from(&self.fields[3])
    }

    fn server_certificate(&self) -> CertificateDer<'static> {
        STANDARD_NO_PAD.decode(&self.fields[5]).unwrap().into()
    }

    /// Connects as the host that started the plugin.
    pub async fn connect(&self) -> Channel {
        self.try_connect(self.certificate.as_ref()).await.unwrap()
    }

    /// Connects with another certificate or with none; an error when the plugin refuses.
    pub async fn try_connect(&self, shown: Option<&ClientCertificate>) -> Result<Channel, tonic::transport::Error> {
        let tls = (!self.fields[5].is_empty()).then(|| {
            let server = self.server_certificate();
            let mut config = match shown {
                Some(certificate) => certificate.client_config(server),
                None => client_config_builder(server).with_no_client_auth(),
            };
            config.alpn_protocols = vec![b"h2".to_vec()];
            TlsConnector::from(Arc::new(config))
        });
        let connector = Connector { socket: self.socket_path(), tls };
        with_timeout("connecting", Endpoint::from_static("http://localhost").connect_with_connector(connector)).await
    }

    /// The provider service, with go-plugin's limits.
    pub async fn provider_client(&self) -> Client {
        client(self.connect().await)
    }

    /// Waits for a line of standard error that has this text.
    pub async fn wait_for_stderr_line(&mut self, text: &str) -> String {
        let mut line = String::new();
        while !line.contains(text) {
            line.clear();
            let length = self.stderr.read_line(&mut line).await.unwrap();
            assert!(length > 0, "standard error ended before {text:?}");
        }
        line
    }

    /// The plugin's complete stderr output.
    pub async fn kill_and_read_stderr(self) -> String {
        self.kill_and_read_output().await.1
    }

    /// The plugin's complete stdout (after the handshake) and stderr output.
    pub async fn kill_and_read_output(mut self) -> (String, String) {
        drop(self.child.start_kill());
        let (mut stdout, mut stderr) = (String::new(), String::new());
        with_timeout("standard output", self.stdout.read_to_string(&mut stdout)).await.unwrap();
        with_timeout("standard error", self.stderr.read_to_string(&mut stderr)).await.unwrap();
        (stdout, stderr)
    }
}

impl Drop for PluginProcess {
    fn drop(&mut self) {
        // The process itself is always killed, including on platforms without process groups.
        #[cfg(unix)]
        if let Some(group) = self.child.id().and_then(|id| rustix::process::Pid::from_raw(i32::try_from(id).ok()?)) {
            let _ = rustix::process::kill_process_group(group, rustix::process::Signal::KILL);
        }
    }
}

/// A client of the provider service.
pub type Client = pb::provider_client::ProviderClient<Channel>;

/// A client with go-plugin's limits.
pub fn client(channel: Channel) -> Client {
    Client::new(channel)
        .max_decoding_message_size(limits::MAX_MESSAGE_BYTES)
        .max_encoding_message_size(limits::MAX_MESSAGE_BYTES)
}

#[derive(Clone)]
struct Connector {
    socket: PathBuf,
    tls: Option<TlsConnector>,
}

trait AsyncStream: tokio::io::AsyncRead + tokio::io::AsyncWrite + Send + Unpin {}

impl<T: tokio::io::AsyncRead + tokio::io::AsyncWrite + Send + Unpin> AsyncStream for T {}

impl Service<http::Uri> for Connector {
    type Response = TokioIo<Box<dyn AsyncStream>>;
    type Error = std::io::Error;
    type Future = Pin<Box<dyn Future<Output = std::io::Result<Self::Response>> + Send>>;

    fn poll_ready(&mut self, _: &mut Context<'_>) -> Poll<std::io::Result<()>> {
        Poll::Ready(Ok(()))
    }

    fn call(&mut self, _: http::Uri) -> Self::Future {
        let Self { socket, tls } = self.clone();
        Box::pin(async move {
            let stream = UnixStream::connect(socket).await?;
            let stream: Box<dyn AsyncStream> = match tls {
                None => Box::new(stream),
                Some(tls) => Box::new(tls.connect(ServerName::try_from("localhost").unwrap(), stream).await?),
            };
            Ok(TokioIo::new(stream))
        })
    }
}

/// A value on the wire.
pub fn to_wire(value: &Value) -> Option<pb::DynamicValue> {
    let msgpack = DynamicValue::from(value.clone()).to_msgpack(&value.ty()).unwrap();
    Some(pb::DynamicValue { msgpack, json: Default::default() })
}

/// A value from the wire.
pub fn from_wire(wire: Option<pb::DynamicValue>, ty: &Type) -> Value {
    DynamicValue::MessagePack(wire.unwrap().msgpack).decode(ty).unwrap()
}

/// Severity, summary and detail of each message.
pub fn diagnostic_texts(diagnostics: &[pb::Diagnostic]) -> Vec<(&'static str, &str, &str)> {
    diagnostics
        .iter()
        .map(|diagnostic| {
            (diagnostic.severity().as_str_name(), diagnostic.summary.as_str(), diagnostic.detail.as_str())
        })
        .collect()
}

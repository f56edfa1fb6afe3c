//! Starts a Terraform provider and connects to it.

use std::path::Path;
use std::process::Stdio;
use std::time::{Duration, Instant};

use anyhow::{Context, Result, bail, ensure};
use denobridge_bench_procfs::Process;
use hyper_util::rt::TokioIo;
use tokio::io::{AsyncBufReadExt as _, BufReader};
use tokio::net::UnixStream;
use tokio::process::{Child, Command};
use tonic::transport::{Channel, Endpoint};

use crate::requests;
use crate::wire::get_provider_schema::{Request, Response};
use crate::wire::provider_client::ProviderClient;

/// A client for the provider. Clones share the connection.
pub(crate) type Client = ProviderClient<Channel>;

/// The environment variable by which a provider detects that a host started it.
const MAGIC_COOKIE_KEY: &str = "TF_PLUGIN_MAGIC_COOKIE";
const MAGIC_COOKIE_VALUE: &str = "d602bf8f470bc67ca7faa0386276bbdd4330efaf76d1a219cb4d6991ca9872b2";

/// Terraform reads schemas up to this size, in bytes.
const MAX_RESPONSE_BYTES: usize = 64 << 20;

const HANDSHAKE_TIMEOUT: Duration = Duration::from_secs(60);

/// A running provider.
pub(crate) struct Plugin {
    child: Child,
    pub process: Process,
    pub started: Instant,
    pub client: Client,
}

impl Plugin {
    /// Starts a provider without TLS and connects to its socket.
    pub(crate) async fn start(program: &Path) -> Result<Self> {
        let started = Instant::now();
        let mut child = Command::new(program)
            .env(MAGIC_COOKIE_KEY, MAGIC_COOKIE_VALUE)
            .env("PLUGIN_PROTOCOL_VERSIONS", "6")
            .env_remove("PLUGIN_CLIENT_CERT")
            .env_remove("TF_LOG")
            .stdout(Stdio::piped())
            .stderr(Stdio::null())
            .kill_on_drop(true)
            .spawn()
            .context("failed to start the provider")?;
        let process = Process(child.id().context("the provider exited immediately")?);

        let stdout = child.stdout.take().context("stdout is not piped")?;
        let mut output = BufReader::new(stdout);
        let mut line = String::new();
        tokio::time::timeout(HANDSHAKE_TIMEOUT, output.read_line(&mut line))
            .await
            .context("the handshake timed out")??;

        let channel = connect(&line).await.with_context(|| format!("failed to connect to {line:?}"))?;
        let client = ProviderClient::new(channel).max_decoding_message_size(MAX_RESPONSE_BYTES);
        Ok(Self { child, process, started, client })
    }

    pub(crate) async fn get_schema(&mut self) -> Result<Response> {
        let schema = self.client.get_provider_schema(Request {}).await?.into_inner();
        requests::ensure_no_errors(&schema.diagnostics)?;
        Ok(schema)
    }

    /// Sends an empty configuration.
    pub(crate) async fn configure(&mut self) -> Result<()> {
        let response = self.client.configure_provider(requests::configure_request()).await?.into_inner();
        requests::ensure_no_errors(&response.diagnostics)
    }

    pub(crate) async fn kill(mut self) -> Result<()> {
        self.child.kill().await.context("failed to kill the provider")
    }
}

/// Connects to the address in a handshake such as `1|6|unix|/path|grpc|`.
async fn connect(line: &str) -> Result<Channel> {
    let fields: Vec<&str> = line.trim().split('|').collect();
    let [_, version, network, address, ..] = fields[..] else { bail!("the handshake has too few fields") };
    ensure!(version == "6" && network == "unix", "expected protocol 6 over a Unix socket");

    let address = address.to_owned();
    let connector = tower::service_fn(move |_| {
        let address = address.clone();
        async move { UnixStream::connect(address).await.map(TokioIo::new) }
    });

    Ok(Endpoint::from_static("http://localhost").connect_with_connector(connector).await?)
}

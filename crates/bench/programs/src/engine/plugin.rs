//! Starts a Pulumi plugin and connects to it.

use std::path::Path;
use std::process::Stdio;
use std::time::{Duration, Instant};

use anyhow::{Context, Result};
use denobridge_bench_procfs::Process;
use prost_types::Struct;
use tokio::io::{AsyncBufReadExt as _, BufReader};
use tokio::process::{Child, Command};
use tonic::transport::{Channel, Endpoint};

use crate::wire::parameterize_request::{Parameters, ParametersArgs};
use crate::wire::resource_provider_client::ResourceProviderClient;
use crate::wire::{ConfigureRequest, ParameterizeRequest};

/// A client for the plugin. Clones share the connection.
pub(crate) type Client = ResourceProviderClient<Channel>;

/// The message size limit of Pulumi's engine.
const MAX_RESPONSE_BYTES: usize = 400 << 20;

/// The timeout for the handshake and for each call.
const TIMEOUT: Duration = Duration::from_secs(600);

/// A running plugin.
pub(crate) struct Plugin {
    child: Child,
    pub process: Process,
    /// The time until the plugin printed its port.
    pub startup: Duration,
    pub client: Client,
}

impl Plugin {
    pub(crate) async fn start(program: &Path, engine: &str) -> Result<Self> {
        let mut command = Command::new(program);
        // Keep stdin open, because the plugin treats EOF as the engine's exit.
        command.arg(engine).stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::null()).kill_on_drop(true);

        let started = Instant::now();
        let mut child = command.spawn().context("failed to start the plugin")?;
        let process = Process(child.id().context("the plugin exited immediately")?);

        let mut output = BufReader::new(child.stdout.as_mut().context("stdout is not piped")?);
        let mut line = String::new();
        tokio::time::timeout(TIMEOUT, output.read_line(&mut line)).await.context("the plugin printed no port")??;
        let startup = started.elapsed();

        let port: u16 =
            line.trim().parse().with_context(|| format!("the plugin printed {line:?} instead of a port"))?;
        let channel = Endpoint::try_from(format!("http://127.0.0.1:{port}"))?.timeout(TIMEOUT).connect().await?;
        let client = ResourceProviderClient::new(channel).max_decoding_message_size(MAX_RESPONSE_BYTES);

        Ok(Self { child, process, startup, client })
    }

    /// Calls Parameterize and returns the package name.
    pub(crate) async fn parameterize(&mut self, parameters: Parameters) -> Result<String> {
        let request = ParameterizeRequest { parameters: Some(parameters) };
        let response = self.client.parameterize(request).await.context("Parameterize failed")?;
        Ok(response.into_inner().name)
    }

    /// Calls Parameterize with a provider's path as the command-line argument.
    pub(crate) async fn load_provider(&mut self, provider: &str) -> Result<String> {
        self.parameterize(Parameters::Args(ParametersArgs { args: vec![provider.to_owned()] })).await
    }

    /// Sends an empty configuration.
    pub(crate) async fn configure(&mut self) -> Result<()> {
        let request = ConfigureRequest {
            args: Some(Struct::default()),
            accept_secrets: true,
            accept_resources: true,
            sends_old_inputs: true,
            ..ConfigureRequest::default()
        };

        self.client.configure(request).await.context("Configure failed")?;
        Ok(())
    }

    /// Returns the process of the bridged provider.
    pub(crate) fn provider_process(&self) -> Option<Process> {
        self.process.children().into_iter().find(|child| child.is_terraform_provider())
    }

    /// Kills the plugin and its provider, which would outlive the Go bridge.
    pub(crate) async fn kill(&mut self) -> Result<()> {
        #[cfg(target_os = "linux")]
        if let Some(Process(id)) = self.provider_process() {
            let pid = nix::unistd::Pid::from_raw(id.try_into()?);
            nix::sys::signal::kill(pid, nix::sys::signal::SIGKILL)?;
        }

        self.child.kill().await.context("failed to kill the plugin")
    }
}

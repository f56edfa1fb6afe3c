//! Launches a provider as Terraform does, or attaches to a running one.
//!
//! The result is a [`ExternalProvider`], which stops its process in [`ExternalProvider::shutdown`] or kills it on drop.
//! The plugin side of the handshake is in `serve`.

mod channel;
mod handshake;
mod log_level;
mod output;
mod process;
mod reattach;
mod tls;

use std::ffi::OsString;
use std::io;
use std::path::PathBuf;
use std::process::{Command, Stdio};
use std::sync::Arc;
use std::time::Duration;

use backon::Retryable as _;
use denobridge_core::call::LogSink;
use futures::future::BoxFuture;
use thiserror::Error;
use tokio::process::Child;
use tonic::transport::Channel;

use crate::client::{DEFAULT_STOP_GRACE, ExternalProvider};
use crate::cookie::MAGIC_COOKIE;
use channel::Address;
use handshake::Handshake;
use output::OutputCollector;
pub(crate) use process::ProviderProcess;
pub use reattach::{Reattach, ReattachError, parse_reattach};

/// Validates a handshake line. Exposed for fuzzing.
pub fn check_handshake(line: &str) -> Result<(), String> {
    Handshake::parse(line).map(drop)
}

/// The default handshake timeout, which matches Terraform's.
pub const DEFAULT_START_LIMIT: Duration = Duration::from_secs(60);

/// The retry delays for an executable that is still open for writing.
const BUSY_RETRY_DELAYS: [Duration; 3] =
    [Duration::from_millis(50), Duration::from_millis(100), Duration::from_millis(200)];

/// The supported protocol versions.
const PROTOCOL_VERSIONS: &str = "5,6";

/// Spawns processes and ensures that they are cleaned up.
pub trait Spawner: Send + Sync {
    /// Starts the command, whose output is piped.
    fn spawn(&self, command: Command) -> BoxFuture<'static, io::Result<SpawnedProcess>>;
}

/// A process that was started.
pub struct SpawnedProcess {
    /// The process.
    pub child: Child,
    /// A guard that terminates the process's descendants on drop.
    pub group: Box<dyn Send + Sync>,
}

/// A spawner that kills each process on drop, but not its descendants.
#[derive(Clone, Copy, Debug, Default)]
pub struct PlainSpawner;

impl Spawner for PlainSpawner {
    fn spawn(&self, command: Command) -> BoxFuture<'static, io::Result<SpawnedProcess>> {
        let mut command = tokio::process::Command::from(command);
        command.kill_on_drop(true);

        Box::pin(async move {
            let child = command.spawn()?;
            Ok(SpawnedProcess { child, group: Box::new(()) })
        })
    }
}

/// How to start a provider.
pub struct LaunchOptions {
    /// The display name in messages, such as `hashicorp/random 3.6.3`.
    pub name: String,
    /// The executable.
    pub program: PathBuf,
    /// Command-line arguments. Some tools' dev overrides need them; registry providers do not.
    pub arguments: Vec<OsString>,
    /// Variables to add to the inherited environment.
    pub environment: Vec<(OsString, OsString)>,
    /// The working directory. Defaults to the current directory.
    pub directory: Option<PathBuf>,
    /// The handshake timeout.
    pub start_limit: Duration,
    /// How long to wait for a cancelled call to return after the provider has been sent `StopProvider`.
    pub stop_grace: Duration,
    /// Receives the provider's log.
    pub log: Arc<dyn LogSink>,
    /// Spawns the process.
    pub spawner: Arc<dyn Spawner>,
    /// The consumer of the provider's stdout and stderr.
    pub listener: Listener,
}

/// The consumer of the provider's stdout and stderr.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Listener {
    /// denobridge sets the provider's log level, forwards its log and includes recent output in crash errors.
    #[default]
    Us,
    /// The provider inherits stderr without log filtering, and the host can read its gRPC stdio stream.
    Host,
}

impl LaunchOptions {
    /// Creates options with the default timeouts.
    #[must_use]
    pub fn new(
        name: impl Into<String>,
        program: impl Into<PathBuf>,
        log: Arc<dyn LogSink>,
        spawner: Arc<dyn Spawner>,
    ) -> Self {
        Self {
            name: name.into(),
            program: program.into(),
            arguments: Vec::new(),
            environment: Vec::new(),
            directory: None,
            start_limit: DEFAULT_START_LIMIT,
            stop_grace: DEFAULT_STOP_GRACE,
            log,
            spawner,
            listener: Listener::Us,
        }
    }
}

/// Why a provider did not start.
#[derive(Debug, Error)]
pub enum LaunchError {
    /// The program could not be started.
    #[error("failed to start provider {name} ({}): {reason}", program.display())]
    NotStarted {
        /// The provider's display name.
        name: String,
        /// The path to the provider's executable.
        program: PathBuf,
        /// The underlying IO error.
        reason: io::Error,
    },
    /// The process exited before the handshake.
    #[error("provider {name} exited before completing the plugin handshake: {end}")]
    Ended {
        /// The provider's display name.
        name: String,
        /// The exit status and recent output.
        end: String,
    },
    /// The handshake timed out.
    #[error("provider {name} did not complete the plugin handshake within {}s{said}", limit.as_secs_f64())]
    Silent {
        /// The provider's display name.
        name: String,
        /// The handshake timeout.
        limit: Duration,
        /// The provider's recent output.
        said: String,
    },
    /// The handshake is invalid or unsupported.
    #[error("provider {name} is not a compatible plugin: {reason}{said}")]
    NoPlugin {
        /// The provider's display name.
        name: String,
        /// The underlying error.
        reason: String,
        /// The provider's recent output.
        said: String,
    },
    /// The connection failed.
    #[error("failed to connect to provider {name}: {reason}{said}")]
    NotConnected {
        /// The provider's display name.
        name: String,
        /// The underlying error.
        reason: String,
        /// The provider's recent output.
        said: String,
    },
}

/// Starts a provider and connects to it.
///
/// # Errors
/// The program fails to start, exits early, times out or is not a compatible plugin.
pub async fn launch(options: LaunchOptions) -> Result<ExternalProvider, LaunchError> {
    let PluginConnection { protocol, channel, process } = connect(&options).await?;
    Ok(ExternalProvider::new(options.name, protocol, channel, Some(process), options.stop_grace))
}

/// A provider that was started, and the connection to it.
pub(crate) struct PluginConnection {
    pub(crate) protocol: u32,
    pub(crate) channel: Channel,
    pub(crate) process: ProviderProcess,
}

/// Starts a provider and connects to it without sending any requests.
pub(crate) async fn connect(options: &LaunchOptions) -> Result<PluginConnection, LaunchError> {
    // go-plugin uses mutual TLS. The provider receives this certificate, and returns its own in the handshake.
    let certificate = tls::ClientCertificate::new().map_err(|reason| LaunchError::NotConnected {
        name: options.name.clone(),
        reason: format!("failed to generate a client certificate: {reason}"),
        said: String::new(),
    })?;

    let mut spawned = spawn_with_retry(options, &certificate.pem).await?;
    let output = Arc::new(OutputCollector::new(options.name.clone(), Arc::clone(&options.log)));
    output.forward_stderr(spawned.child.stderr.take());
    let handshake = read_handshake(options, &mut spawned, &output).await?;

    let not_connected =
        |reason: String| LaunchError::NotConnected { name: options.name.clone(), reason, said: output.recent_output() };
    let tls = match handshake.certificate {
        Some(server) => Some(certificate.client_config(server).map_err(not_connected)?),
        None => None,
    };
    let channel = channel::connect(handshake.address, tls).await.map_err(not_connected)?;

    // Go providers send later output through a gRPC stream. When proxying, leave that stream for the host to read.
    if options.listener == Listener::Us {
        output.forward_stdio(channel.clone());
    }

    let process = ProviderProcess::new(spawned, output, channel.clone());
    Ok(PluginConnection { protocol: handshake.protocol, channel, process })
}

/// Connects to a running provider, which is never terminated.
///
/// # Errors
/// The connection fails.
pub async fn attach(name: &str, reattach: &Reattach) -> Result<ExternalProvider, LaunchError> {
    let channel = channel::connect(reattach.address.clone(), None)
        .await
        .map_err(|reason| LaunchError::NotConnected { name: name.to_owned(), reason, said: String::new() })?;
    Ok(ExternalProvider::new(name.to_owned(), reattach.protocol, channel, None, DEFAULT_STOP_GRACE))
}

async fn spawn_with_retry(options: &LaunchOptions, client_certificate: &str) -> Result<SpawnedProcess, LaunchError> {
    let spawn = || options.spawner.spawn(build_command(options, client_certificate));
    spawn
        .retry(BUSY_RETRY_DELAYS.into_iter())
        // A newly written executable can be briefly busy (`ETXTBSY`): a concurrently forked process holds the writable
        // file descriptor until it calls `exec`.
        .when(|error| error.kind() == io::ErrorKind::ExecutableFileBusy)
        .await
        .map_err(|error| spawn_error(options, error))
}

fn spawn_error(options: &LaunchOptions, reason: io::Error) -> LaunchError {
    LaunchError::NotStarted { name: options.name.clone(), program: options.program.clone(), reason }
}

fn build_command(options: &LaunchOptions, client_certificate: &str) -> Command {
    let is_set = |name: &str| std::env::var_os(name).is_some_and(|level| !level.is_empty());
    // Either denobridge sets the log level and reads the log, or the provider writes directly to the host's stderr.
    let (log_vars, stderr) = match options.listener {
        Listener::Us => (log_level::log_env_vars(&options.program, &*options.log, is_set), Stdio::piped()),
        Listener::Host => (Vec::new(), Stdio::inherit()),
    };

    let mut command = Command::new(&options.program);
    command.args(&options.arguments).stdin(Stdio::null()).stdout(Stdio::piped()).stderr(stderr);
    if let Some(dir) = &options.directory {
        command.current_dir(dir);
    }

    // Set the variables of go-plugin's handshake.
    let (cookie_name, cookie_value) = MAGIC_COOKIE;
    command
        .env(cookie_name, cookie_value)
        .env("PLUGIN_PROTOCOL_VERSIONS", PROTOCOL_VERSIONS)
        .env("PLUGIN_MIN_PORT", "10000")
        .env("PLUGIN_MAX_PORT", "25000")
        .env("PLUGIN_CLIENT_CERT", client_certificate);

    // The current process may itself be a plugin. Do not pass its host's handshake settings on to the provider.
    command
        .env_remove("PLUGIN_UNIX_SOCKET_DIR")
        .env_remove("PLUGIN_UNIX_SOCKET_GROUP")
        .env_remove("PLUGIN_MULTIPLEX_GRPC");

    // Unix socket paths have a length limit, which a long temporary directory would exceed.
    if let Some(dir) = fallback_socket_dir() {
        command.env("PLUGIN_UNIX_SOCKET_DIR", dir);
    }

    command.envs(log_vars);
    for (name, value) in &options.environment {
        command.env(name, value);
    }

    command
}

/// Returns a directory for the provider's socket, if the temporary directory would make the socket path too long.
fn fallback_socket_dir() -> Option<&'static str> {
    // macOS limits socket paths to 103 bytes, and go-plugin appends up to 17 (`/plugin` and ten digits).
    const MAX_DIR_BYTES: usize = 103 - 17;

    let is_too_long = std::env::temp_dir().as_os_str().len() > MAX_DIR_BYTES;
    (cfg!(unix) && is_too_long).then_some("/tmp")
}

/// Waits for the handshake line.
async fn read_handshake(
    options: &LaunchOptions,
    spawned: &mut SpawnedProcess,
    output: &Arc<OutputCollector>,
) -> Result<Handshake, LaunchError> {
    let name = options.name.clone();
    let Some(stdout) = spawned.child.stdout.take() else {
        return Err(spawn_error(options, io::Error::other("stdout is not piped")));
    };

    let Ok(line) = tokio::time::timeout(options.start_limit, output.read_first_line(stdout)).await else {
        return Err(LaunchError::Silent { name, limit: options.start_limit, said: output.recent_output() });
    };

    // Stdout closed before the handshake, so the provider has probably exited. Wait briefly for its exit status.
    let Some(line) = line else {
        let status = match tokio::time::timeout(Duration::from_secs(1), spawned.child.wait()).await {
            Ok(status) => process::format_exit_status(status),
            Err(_) => "stdout was closed".to_owned(),
        };
        output.drain().await;
        return Err(LaunchError::Ended { name, end: format!("{status}{}", output.recent_output()) });
    };

    Handshake::parse(&line).map_err(|reason| LaunchError::NoPlugin { name, reason, said: output.recent_output() })
}

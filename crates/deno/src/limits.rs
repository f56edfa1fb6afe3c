//! Timeouts and resource limits for scripts.
//!
//! [`setting`] holds the name of each limit, so errors can tell users which one to raise.

use std::time::Duration;

/// Names of the settings behind [`Limits`], as users write them in the provider configuration.
pub mod setting {
    /// Setting of [`Limits::start`](super::Limits::start).
    pub const START: &str = "start_timeout";
    /// Setting of [`Limits::call`](super::Limits::call).
    pub const CALL: &str = "call_timeout";
    /// Setting of [`Limits::stop`](super::Limits::stop).
    pub const STOP: &str = "stop_timeout";
    /// Setting of [`Limits::idle`](super::Limits::idle).
    pub const IDLE: &str = "idle_timeout";
    /// Setting of [`Limits::download`](super::Limits::download).
    pub const DOWNLOAD: &str = "download_timeout";
    /// Setting of [`Limits::message_bytes`](super::Limits::message_bytes).
    pub const MESSAGE_BYTES: &str = "max_message_bytes";
    /// Setting of [`Limits::processes`](super::Limits::processes).
    pub const PROCESSES: &str = "max_processes_per_script";
}

/// Timeouts and resource limits for a script.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Limits {
    /// The timeout from spawning Deno to the `health` response. Defaults to 60s, to allow for dependency downloads.
    pub start: Duration,
    /// The call timeout. `None` waits until cancellation. Defaults to 30 minutes, which allows for slow APIs but stops a
    /// hung script from blocking a run forever.
    pub call: Option<Duration>,
    /// The time between sending `shutdown` and killing the process. Defaults to 5s.
    pub stop: Duration,
    /// The time after which an idle process is stopped. Defaults to 60s.
    pub idle: Duration,
    /// How long a download of Deno may make no progress. Defaults to 5 minutes.
    pub download: Duration,
    /// The maximum size of a message from a script, in bytes. Defaults to 256 MiB, the limit of Terraform and Pulumi.
    pub message_bytes: usize,
    /// The maximum number of processes per script. Defaults to 16, above Terraform's default parallelism of 10.
    pub processes: usize,
}

impl Default for Limits {
    fn default() -> Self {
        Self {
            start: Duration::from_secs(60),
            call: Some(Duration::from_secs(30 * 60)),
            stop: Duration::from_secs(5),
            idle: Duration::from_secs(60),
            download: Duration::from_secs(5 * 60),
            message_bytes: 256 << 20,
            processes: 16,
        }
    }
}

//! Makes a script wait for a debugger.

use std::env;
use std::ffi::OsString;
use std::net::{Ipv4Addr, SocketAddr, TcpListener};
use std::num::NonZeroU16;
use std::path::Path;
use std::time::{Duration, Instant};

use crate::limits::Limits;
use crate::log::{LogLevel, LogSink};

/// The port on which debuggers look for Deno by default.
const DEFAULT_INSPECTOR_PORT: u16 = 9229;

/// The variable that names the script to debug.
const SCRIPT_VARIABLE: &str = "DENOBRIDGE_INSPECT";
const PORT_VARIABLE: &str = "DENOBRIDGE_INSPECT_PORT";

/// Stands for no timeout in the limits that require one.
const ONE_YEAR: Duration = Duration::from_secs(365 * 24 * 60 * 60);

/// How long to wait for an exiting process to release the port.
const PORT_TIMEOUT: Duration = Duration::from_secs(2);
const PORT_POLL_INTERVAL: Duration = Duration::from_millis(50);

/// The settings of Deno's inspector.
#[derive(Clone, Debug)]
pub struct Inspector {
    /// The end of the script's path, or `None` for every script.
    script: Option<String>,
    port: u16,
}

impl Inspector {
    /// Creates an inspector for every script of a pool.
    pub fn new(port: u16) -> Self {
        Self { script: None, port }
    }

    /// Returns the inspector that the environment requests.
    pub(crate) fn from_environment(log: &dyn LogSink) -> Option<Self> {
        let script = env::var(SCRIPT_VARIABLE).ok().filter(|script| !script.is_empty())?;

        let setting = env::var(PORT_VARIABLE).unwrap_or_default();
        let port = setting.parse().ok().map(NonZeroU16::get);
        if port.is_none() && !setting.is_empty() {
            let message = format!("{PORT_VARIABLE} must be between 1 and 65535; using port {DEFAULT_INSPECTOR_PORT}");
            log.log(LogLevel::Warning, &script, &message);
        }

        Some(Self { script: Some(script), port: port.unwrap_or(DEFAULT_INSPECTOR_PORT) })
    }

    /// Returns `true` if the script at this path or URL waits for a debugger.
    pub(crate) fn applies_to(&self, script: &Path) -> bool {
        self.script.as_deref().is_none_or(|name| script.ends_with(name.trim_start_matches("./")))
    }

    /// Lifts the timeouts that a paused script would hit. Each script keeps one process, which the debugger stays
    /// attached to.
    pub(crate) fn adjust_limits(limits: &mut Limits) {
        limits.start = ONE_YEAR;
        limits.call = None;
        limits.idle = ONE_YEAR;
        limits.processes = 1;
    }

    /// Returns the inspector's address. A debugger can run any code, so the host is not configurable.
    pub(crate) fn address(&self) -> SocketAddr {
        (Ipv4Addr::LOCALHOST, self.port).into()
    }

    pub(crate) fn flag(&self) -> OsString {
        format!("--inspect-wait={}", self.address()).into()
    }

    /// Waits briefly for the port to become free. If it does not, Deno fails and reports that.
    pub(crate) async fn wait_for_port(&self) {
        let started = Instant::now();
        while TcpListener::bind(self.address()).is_err() && started.elapsed() < PORT_TIMEOUT {
            tokio::time::sleep(PORT_POLL_INTERVAL).await;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn matches_whole_path_components() {
        let applies = |name: &str| {
            let inspector = Inspector { script: Some(name.to_owned()), port: DEFAULT_INSPECTOR_PORT };
            inspector.applies_to(Path::new("/project/infra/bucket.ts"))
        };

        assert!(["bucket.ts", "infra/bucket.ts", "./infra/bucket.ts"].into_iter().all(applies));
        assert!(!["ket.ts", "bucket", "other/bucket.ts"].into_iter().any(applies));
    }
}

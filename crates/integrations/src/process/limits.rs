//! Timeouts and resource limits for integrations.

use std::time::Duration;

use crate::configuration::{Integration, Program};
use crate::protocol::MAXIMUM_LINE;

/// Limits for an integration's process. The call timeout is [`Integration::timeout`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Limits {
    /// The timeout from spawning to the `initialize` response. Defaults to 10s, for interpreters on busy machines.
    pub start: Duration,
    /// The startup timeout for Deno scripts. Defaults to 60s, to allow for dependency downloads.
    pub script_start: Duration,
    /// The maximum number of concurrent calls. A queued call's timeout starts when it is sent.
    pub in_flight: usize,
    /// The maximum number of restarts per run.
    pub restarts: u32,
    /// How long to wait before the first restart and before later ones.
    pub backoff: [Duration; 2],
    /// The time between `shutdown` and SIGTERM. Defaults to 2s.
    pub grace: Duration,
    /// The time between SIGTERM and SIGKILL. Defaults to 0.5s.
    pub termination: Duration,
    /// The longest line in either direction, in bytes.
    pub line: usize,
    /// The number of log lines allowed in a burst before [`Self::log_rate`] applies.
    pub log_burst: u32,
    /// The sustained number of log lines per second. Excess lines are dropped and counted.
    pub log_rate: u32,
    /// The number of invalid messages tolerated before the process is killed.
    pub faults: u32,
}

impl Default for Limits {
    fn default() -> Self {
        Self {
            start: Duration::from_secs(10),
            script_start: Duration::from_secs(60),
            in_flight: 16,
            restarts: 2,
            backoff: [Duration::from_millis(100), Duration::from_millis(400)],
            grace: Duration::from_secs(2),
            termination: Duration::from_millis(500),
            line: MAXIMUM_LINE,
            log_burst: 1000,
            log_rate: 100,
            faults: 100,
        }
    }
}

impl Limits {
    /// Returns the startup timeout, or the integration's call timeout if that is longer.
    #[must_use]
    pub(crate) fn start_of(&self, integration: &Integration) -> Duration {
        let limit = match integration.program {
            Program::Command(_) => self.start,
            Program::Script { .. } => self.script_start,
        };
        limit.max(integration.timeout)
    }

    /// Returns the delay before a restart. Restarts are numbered from 1.
    pub(super) fn restart_delay(&self, restart: u32) -> Duration {
        let [first_delay, later_delay] = self.backoff;
        if restart > 1 { later_delay } else { first_delay }
    }
}

//! Decides how long a change may continue after an interruption.

use std::time::Duration;

/// CI systems kill a cancelled job after about seven seconds, and the host needs part of that to store its state.
const UNATTENDED_GRACE: Duration = Duration::from_secs(2);

/// The time that a change has to finish after Ctrl-C or the cancellation of a job.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct InterruptGrace {
    pub any_change: Duration,
    /// A shorter time for a `create` that has reported its ID, whose object can be stored without a response.
    pub with_id: Option<Duration>,
}

impl InterruptGrace {
    /// `stop_timeout` is `None` unless the user set it.
    pub(crate) fn new(stop_timeout: Option<Duration>, has_terminal: bool) -> Self {
        match stop_timeout {
            Some(limit) => Self { any_change: limit, with_id: None },
            None => Self { any_change: Duration::MAX, with_id: (!has_terminal).then_some(UNATTENDED_GRACE) },
        }
    }
}

/// Returns `true` if the host runs at a terminal. A provider's own standard streams are always pipes.
pub(crate) fn has_terminal() -> bool {
    if cfg!(unix) {
        std::fs::File::open("/dev/tty").is_ok()
    } else {
        // On Windows, CI jobs have a console too.
        ["CI", "TF_BUILD"].into_iter().all(|name| std::env::var_os(name).is_none())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn shortens_only_unattended_default() {
        let limit = Duration::from_secs(60);

        assert_eq!(InterruptGrace::new(None, false).with_id, Some(UNATTENDED_GRACE));
        assert_eq!(InterruptGrace::new(None, true), InterruptGrace { any_change: Duration::MAX, with_id: None });
        assert_eq!(InterruptGrace::new(Some(limit), false), InterruptGrace { any_change: limit, with_id: None });
    }
}

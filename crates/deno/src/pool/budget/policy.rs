//! Decides how to start a process at the limit. It uses no clock or IO, so it can be tested directly.

use std::time::Instant;

/// Idle processes are only replaced while at least `limit / RESERVE_DIVISOR` processes are unblocked. Otherwise,
/// blocked processes could fill the limit and force all other scripts to restart for every call.
const RESERVE_DIVISOR: usize = 6;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum ProcessStatus {
    /// The process has had no calls since the given time.
    Idle(Instant),
    /// Expected to be idle soon.
    Working,
    /// Waiting for something that may take indefinitely.
    Blocked,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum StartDecision {
    /// Stop the process at this index.
    Replace(usize),
    Exceed,
    Wait,
}

/// Decides how to start a process when the limit is reached.
///
/// `last_used` is the time of the script's last call, if the script ran before and has no process now.
pub(super) fn decide_at_limit(limit: usize, processes: &[ProcessStatus], last_used: Option<Instant>) -> StartDecision {
    let unblocked = processes.iter().filter(|status| **status != ProcessStatus::Blocked).count();

    match select_victim(processes, last_used) {
        // Replace an idle process, unless too few unblocked processes remain for the other scripts.
        Some(index) if unblocked >= limit / RESERVE_DIVISOR => StartDecision::Replace(index),
        // A blocked process may never become idle, so each one allows an extra process.
        _ if unblocked < limit => StartDecision::Exceed,
        _ => StartDecision::Wait,
    }
}

/// Selects the least recently used idle process, unless the host is cycling through more scripts than the limit.
///
/// In a cycle, every process was used more recently than the script that is starting. The least recently used process
/// is then needed next, and stopping it would make every call restart its script. The most recently used process is
/// needed last, so it is selected instead.
fn select_victim(processes: &[ProcessStatus], last_used: Option<Instant>) -> Option<usize> {
    let idle = processes.iter().enumerate().filter_map(|(index, status)| match status {
        ProcessStatus::Idle(since) => Some((*since, index)),
        ProcessStatus::Working | ProcessStatus::Blocked => None,
    });
    let (oldest_use, oldest) = idle.clone().min()?;
    let (_, newest) = idle.max()?;

    let is_cycling = last_used.is_some_and(|used| used < oldest_use);
    Some(if is_cycling { newest } else { oldest })
}

#[cfg(test)]
mod tests {
    use super::ProcessStatus::{Blocked, Idle, Working};
    use super::*;
    use std::collections::HashMap;
    use std::time::Duration;

    /// Counts the starts that sequential calls of `scripts` cause.
    fn count_starts(limit: usize, scripts: impl Iterator<Item = u32>) -> usize {
        let (mut running, mut used, mut starts, mut now) = (Vec::new(), HashMap::new(), 0, Instant::now());
        for script in scripts {
            if !running.contains(&script) {
                if running.len() == limit {
                    let statuses: Vec<_> = running.iter().map(|script| Idle(used[script])).collect();
                    running.remove(select_victim(&statuses, used.get(&script).copied()).unwrap());
                }
                running.push(script);
                starts += 1;
            }
            now += Duration::from_millis(1);
            used.insert(script, now);
        }
        starts
    }

    #[test]
    fn cycle_restarts_only_excess_scripts() {
        for scripts in [25, 30, 50] {
            let count = scripts as usize;
            let starts = count_starts(24, (0..scripts).cycle().take(count * 10));
            assert!(starts <= count + 9 * (count - 23), "{starts} starts for {scripts} scripts");
        }
    }

    #[test]
    fn frequently_used_scripts_keep_their_processes() {
        assert_eq!(count_starts(4, (1..50).flat_map(|script| [0, script])), 50);
        assert!(count_starts(24, (0..50).chain((0..10).cycle().take(1000))) <= 50 + 2 * 10);
    }

    #[test]
    fn only_blocked_processes_raise_the_limit() {
        let idle = Idle(Instant::now());
        assert_eq!(decide_at_limit(2, &[Working, Working], None), StartDecision::Wait);
        assert_eq!(decide_at_limit(2, &[Working, Blocked], None), StartDecision::Exceed);
        assert_eq!(decide_at_limit(2, &[Working, Blocked, Working], None), StartDecision::Wait);
        assert_eq!(decide_at_limit(2, &[Blocked, idle], None), StartDecision::Replace(1));
        assert_eq!(decide_at_limit(24, &[vec![Blocked; 100], vec![idle]].concat(), None), StartDecision::Exceed);
    }
}

//! Decides when to start more processes. It uses no clock or IO, so it can be tested directly.
//!
//! Startup costs tens of milliseconds of CPU and tens of megabytes, so the pool grows only if the queue is:
//! - *stalled*: no process has become free for one startup time; or
//! - *slow*: draining it at the current rate would take several startup times.
//!
//! A call must also have waited one startup time since the last process became ready. The pool then doubles. Many slow
//! calls get their processes quickly, while a slow first call wastes one process rather than fifteen.

use std::time::{Duration, Instant};

/// The lower bound of the startup time estimate. Shorter measurements are unreliable, and shorter waits are negligible.
const MIN_STARTUP_TIME: Duration = Duration::from_millis(50);
/// The assumed startup time before the first measurement.
const DEFAULT_STARTUP_TIME: Duration = Duration::from_millis(250);
/// A queue is slow if draining it would take this many startup times.
const SLOW_QUEUE_FACTOR: u32 = 4;

/// Timing statistics for one script.
#[derive(Debug)]
pub(super) struct ScalingStats {
    start: Option<Duration>,
    /// The moving average of the time between completions while calls are queued.
    interval: Duration,
    last_free: Instant,
    last_start: Instant,
}

/// A snapshot of the queue and the processes.
#[derive(Debug, Clone, Copy)]
pub(super) struct LoadSnapshot {
    pub(super) waiting: usize,
    pub(super) longest_wait: Duration,
    pub(super) processes: usize,
    pub(super) starting: usize,
    pub(super) max_processes: usize,
}

impl ScalingStats {
    pub(super) fn new(now: Instant) -> Self {
        Self { start: None, interval: Duration::ZERO, last_free: now, last_start: now }
    }

    /// Returns the estimated startup time.
    pub(super) fn startup_time(&self) -> Duration {
        self.start.unwrap_or(DEFAULT_STARTUP_TIME).max(MIN_STARTUP_TIME)
    }

    /// Records that a process became ready.
    pub(super) fn record_startup(&mut self, elapsed: Duration, now: Instant) {
        self.start = match self.start {
            Some(average) => Some(moving_average(average, elapsed)),
            None => Some(elapsed),
        };

        self.last_free = now;
        self.last_start = now;
    }

    pub(super) fn record_completion(&mut self, has_waiters: bool, now: Instant) {
        // Without queued calls, the time between completions would include idle time.
        if has_waiters {
            self.interval = moving_average(self.interval, now.duration_since(self.last_free));
        }
        self.last_free = now;
    }

    /// Returns the number of additional processes to start for the given load.
    pub(super) fn processes_to_start(&self, load: LoadSnapshot, now: Instant) -> usize {
        let LoadSnapshot { waiting, longest_wait, processes, starting, max_processes } = load;
        let capacity = max_processes.saturating_sub(processes + starting);
        if waiting == 0 || starting > 0 || capacity == 0 {
            return 0;
        }
        if processes == 0 {
            return 1;
        }

        // Only grow once a call has waited as long as a startup takes. Count from when the last process became ready,
        // because time spent waiting for that process says nothing about the duration of calls.
        let startup_time = self.startup_time();
        let waited = longest_wait.min(now.duration_since(self.last_start));
        if waited < startup_time {
            return 0;
        }

        let is_stalled = now.duration_since(self.last_free) >= startup_time;
        let drain_time = self.interval.saturating_mul(u32::try_from(waiting).unwrap_or(u32::MAX));
        if !is_stalled && drain_time <= startup_time * SLOW_QUEUE_FACTOR {
            return 0;
        }

        // Double the pool, but start at most one process per queued call.
        processes.min(waiting).min(capacity)
    }
}

/// Updates an exponential moving average, giving the new sample a weight of one quarter.
fn moving_average(average: Duration, sample: Duration) -> Duration {
    (average * 3 + sample) / 4
}

#[cfg(test)]
mod tests {
    use super::*;

    const MS: Duration = Duration::from_millis(1);

    /// Runs calls that take `call` each, all there at the start, and returns the most processes and the time at the end.
    fn simulate_calls(calls: usize, call: Duration, start: Duration) -> (usize, Duration) {
        let zero = Instant::now();
        let mut stats = ScalingStats::new(zero);
        let (mut waiting, mut ends, mut ready): (usize, Vec<Duration>, Vec<Duration>) = (calls, vec![], vec![]);
        let mut processes = 0;
        for step in 0..1_000_000 {
            let time = MS * step / 10;
            let now = zero + time;
            let mut free = 0;
            ready.retain(|at| {
                let done = *at <= time;
                if done {
                    stats.record_startup(start, now);
                    processes += 1;
                    free += 1;
                }
                !done
            });
            ends.retain(|at| {
                let done = *at <= time;
                if done {
                    stats.record_completion(waiting > 0, now);
                    free += 1;
                }
                !done
            });
            free += processes - free - ends.len();
            for _ in 0..free.min(waiting) {
                waiting -= 1;
                ends.push(time + call);
            }
            if waiting == 0 && ends.is_empty() {
                return (processes + ready.len(), time);
            }
            let load =
                LoadSnapshot { waiting, longest_wait: time, processes, starting: ready.len(), max_processes: 16 };
            ready.extend(vec![time + start; stats.processes_to_start(load, now)]);
        }
        panic!("never ended");
    }

    #[test]
    fn many_quick_calls_need_one_process() {
        assert_eq!(simulate_calls(200, MS, MS * 60).0, 1);
        assert_eq!(simulate_calls(10, MS * 5, MS * 60).0, 1);
    }

    #[test]
    fn slow_calls_run_in_parallel() {
        let (processes, time) = simulate_calls(10, MS * 2000, MS * 60);
        assert_eq!(processes, 10);
        assert!(time < MS * 3000, "{time:?}");
    }

    #[test]
    fn long_queue_adds_processes() {
        let (processes, time) = simulate_calls(200, MS * 40, MS * 60);
        assert!((4..=16).contains(&processes), "{processes}");
        assert!(time < MS * 2500, "{time:?}");
    }

    #[test]
    fn respects_limit_and_empty_queue() {
        assert_eq!(simulate_calls(1000, MS * 500, MS * 60).0, 16);
        let stats = ScalingStats::new(Instant::now());
        let idle =
            LoadSnapshot { waiting: 0, longest_wait: Duration::ZERO, processes: 0, starting: 0, max_processes: 16 };
        assert_eq!(stats.processes_to_start(idle, Instant::now()), 0);
    }
}

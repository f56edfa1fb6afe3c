//! Runs test suites concurrently, so that one uses the CPU while another waits.

use std::fs::File;
use std::io::{Read, Seek, SeekFrom, Write};
use std::process::{Child, Command, Stdio};
use std::thread;
use std::time::{Duration, Instant};

use anyhow::{Context, Result, anyhow};

use super::durations;
use crate::process;

/// Tests often wait for a process or the disk, so one for each core would leave the CPU idle.
const TESTS_PER_CORE: usize = 2;

const POLL_INTERVAL: Duration = Duration::from_millis(100);

/// The number of tests that a suite runs at once.
#[derive(Clone, Copy)]
pub(super) enum Load {
    OneCore,
    AllCores,
}

/// A test suite to run.
pub(super) struct Job {
    name: String,
    command: Command,
    load: Load,
    /// The longest time in which no test may pass.
    timeout: Duration,
    streams: bool,
}

struct RunningJob {
    job: Job,
    child: Child,
    started: Instant,
    last_progress: Instant,
    log: File,
    /// The start of a line that the suite has not finished.
    partial_line: Vec<u8>,
    output: String,
    tests: Vec<(String, Duration)>,
}

pub(super) struct FinishedJob {
    pub name: String,
    pub duration: Duration,
    pub output: String,
    /// The tests whose durations the suite reported.
    pub tests: Vec<(String, Duration)>,
    pub result: Result<()>,
}

impl Job {
    pub(super) fn new(name: &str, command: Command, load: Load, timeout: Duration) -> Self {
        Self { name: name.to_owned(), command, load, timeout, streams: false }
    }

    /// Prints the output as it arrives, so that a long suite shows a failure early.
    pub(super) fn streaming(self) -> Self {
        Self { streams: true, ..self }
    }

    fn concurrent_tests(&self, cores: usize) -> usize {
        match self.load {
            Load::OneCore => 1,
            Load::AllCores => cores,
        }
    }

    fn start(mut self) -> Result<RunningJob> {
        // Unlike a pipe, a file does not block the reader if a test leaks a process.
        let log = tempfile::NamedTempFile::new()?;
        self.command.stdin(Stdio::null()).stdout(log.as_file().try_clone()?).stderr(log.as_file().try_clone()?);

        let child = self.command.spawn().with_context(|| format!("failed to start {}", self.name))?;
        Ok(RunningJob {
            job: self,
            child,
            started: Instant::now(),
            last_progress: Instant::now(),
            log: log.reopen()?,
            partial_line: Vec::new(),
            output: String::new(),
            tests: Vec::new(),
        })
    }
}

impl RunningJob {
    /// Returns the outcome if the suite has exited. Kills a suite that exceeds its timeout.
    fn try_wait(&mut self) -> Result<Option<Result<(), String>>> {
        if let Some(status) = self.child.try_wait()? {
            let outcome = if status.success() { Ok(()) } else { Err(format!("failed with {status}")) };
            return Ok(Some(outcome));
        }

        if self.last_progress.elapsed() < self.job.timeout {
            return Ok(None);
        }

        self.child.kill()?;
        self.child.wait()?;

        let mut reason = format!("timed out after {} s", self.job.timeout.as_secs());
        let stuck = stuck_tests(&self.whole_log()?);
        if !stuck.is_empty() {
            reason += &format!(" in {}", stuck.join(", "));
        }
        Ok(Some(Err(reason)))
    }

    fn whole_log(&mut self) -> Result<String> {
        let position = self.log.stream_position()?;
        let mut bytes = Vec::new();

        self.log.rewind()?;
        self.log.read_to_end(&mut bytes)?;
        self.log.seek(SeekFrom::Start(position))?;

        Ok(String::from_utf8_lossy(&bytes).into_owned())
    }

    /// Returns the lines that the suite printed since the last call, without those of passed tests.
    fn read_lines(&mut self, has_exited: bool) -> Result<String> {
        self.log.read_to_end(&mut self.partial_line)?;
        if has_exited && !self.partial_line.is_empty() {
            self.partial_line.push(b'\n');
        }

        let length = self.partial_line.iter().rposition(|byte| *byte == b'\n').map_or(0, |index| index + 1);
        let bytes: Vec<u8> = self.partial_line.drain(..length).collect();
        let text = String::from_utf8_lossy(&bytes);
        if text.split_inclusive('\n').any(is_progress) {
            self.last_progress = Instant::now();
        }

        self.tests.extend(text.lines().filter_map(durations::parse));
        let lines: String = text.split_inclusive('\n').filter(|line| !is_progress(line)).collect();

        self.output.push_str(&lines);
        Ok(lines)
    }

    fn finish(self, outcome: Result<(), String>) -> FinishedJob {
        let program = process::shell_quote(&self.job.command.get_program().to_string_lossy());
        let result = outcome.map_err(|reason| anyhow!("{program} {reason}"));
        let duration = self.started.elapsed();

        FinishedJob { name: self.job.name, duration, output: self.output, tests: self.tests, result }
    }
}

/// Returns `true` for the lines with which Rust's test harness and Deno report started and passed tests.
fn is_progress(line: &str) -> bool {
    [" ... ok\n", " ... ok (", " ... ok <"].iter().any(|result| line.contains(result)) || line.starts_with("running ")
}

/// Returns the tests that a log of Rust's test harness or Deno shows as started, but not as finished.
fn stuck_tests(log: &str) -> Vec<String> {
    let slow = log.lines().filter_map(|line| line.strip_suffix(" has been running for over 60 seconds"));
    let unfinished = slow.filter(|test| !log.contains(&format!("{test} ... ")));

    // A runner with one thread prints a test's name first, and its result later.
    let current = log.lines().last().and_then(|line| line.trim_end().strip_suffix(" ..."));

    unfinished.chain(current).map(|test| format!("`{}`", test.trim_start_matches("test "))).collect()
}

/// Starts each job as soon as there is room for it, preferring earlier ones. A failure does not stop the other jobs.
pub(super) fn run(mut pending: Vec<Job>, cores: usize, out: &mut impl Write) -> Result<Vec<FinishedJob>> {
    let mut running: Vec<RunningJob> = Vec::new();
    let mut finished = Vec::new();
    let mut last_printed = String::new();

    while !pending.is_empty() || !running.is_empty() {
        let used: usize = running.iter().map(|suite| suite.job.concurrent_tests(cores)).sum();
        let free = cores * TESTS_PER_CORE - used;

        if let Some(index) = pending.iter().position(|job| job.concurrent_tests(cores) <= free) {
            running.push(pending.remove(index).start()?);
            continue;
        }

        thread::sleep(POLL_INTERVAL);

        for mut suite in std::mem::take(&mut running) {
            let outcome = suite.try_wait()?;
            let lines = suite.read_lines(outcome.is_some())?;

            if suite.job.streams && !lines.trim().is_empty() {
                if last_printed != suite.job.name {
                    writeln!(out, "-- {}", suite.job.name)?;
                    last_printed.clone_from(&suite.job.name);
                }
                write!(out, "{lines}")?;
            }

            let Some(outcome) = outcome else {
                running.push(suite);
                continue;
            };

            match &outcome {
                Ok(()) => writeln!(out, "-- passed {}", suite.job.name)?,
                Err(reason) => writeln!(out, "-- FAILED {}: {reason}", suite.job.name)?,
            }
            last_printed.clear();
            finished.push(suite.finish(outcome));
        }
    }

    Ok(finished)
}

#[cfg(all(test, unix))]
mod tests {
    use super::*;

    const TIMEOUT: Duration = Duration::from_secs(60);

    fn shell_job(name: &str, script: &str, timeout: Duration) -> Job {
        let mut command = Command::new("sh");
        command.args(["-c", script, name]);

        Job::new(name, command, Load::OneCore, timeout)
    }

    #[test]
    fn runs_all_jobs_and_captures_failures() {
        let jobs = ["1", "2", "0"].map(|code| shell_job(code, "echo out-$0; printf err-$0 >&2; exit $0", TIMEOUT));

        let mut finished = run(jobs.into(), 1, &mut Vec::new()).unwrap();
        finished.sort_by(|one, other| one.name.cmp(&other.name));

        assert_eq!(finished.iter().map(|job| job.result.is_ok()).collect::<Vec<_>>(), [true, false, false]);
        assert_eq!(finished[1].output, "out-1\nerr-1\n");
    }

    #[test]
    fn prints_output_before_the_suite_exits() {
        let mut printed = tempfile::NamedTempFile::new().unwrap();
        let script = format!("echo failure; until grep -q failure '{}'; do sleep 0.1; done", printed.path().display());

        let finished = run(vec![shell_job("suite", &script, TIMEOUT).streaming()], 1, &mut printed).unwrap();

        assert!(finished[0].result.is_ok());
    }

    #[test]
    fn kills_a_suite_after_its_timeout() {
        let job = shell_job("suite", "exec sleep 600", Duration::ZERO);

        let finished = run(vec![job], 1, &mut Vec::new()).unwrap();

        assert_eq!(finished[0].result.as_ref().unwrap_err().to_string(), "sh timed out after 0 s");
    }

    #[test]
    fn names_only_unfinished_tests() {
        let slow = |name: &str| format!("test {name} has been running for over 60 seconds\n");
        let parallel = slow("a::slow") + &slow("a::stuck") + "test a::slow ... ok\n";

        assert_eq!(stuck_tests(&parallel), ["`a::stuck`"]);
        assert_eq!(stuck_tests("first ... ok (1ms)\nfails the call ..."), ["`fails the call`"]);
    }
}

//! `denobridge doctor`: checks the installed tools and plugins, and suggests fixes.

mod checks;
mod plugins;
mod probe;
mod project;

use std::fmt;
use std::process::ExitCode;

use clap::Args;

use super::hosts::{HostError, Machine};

/// Arguments of `denobridge doctor`.
#[derive(Debug, Args)]
pub struct Arguments {}

/// The status of a check.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Verdict {
    /// The check passed.
    Good,
    /// An optional component is not installed.
    Absent,
    /// Some features may be unavailable.
    Limited,
    /// A required component is broken.
    Wrong,
}

/// The result of one check.
#[derive(Clone, Debug, PartialEq, Eq)]
struct Finding {
    verdict: Verdict,
    subject: &'static str,
    /// The observed version, path or error.
    found: String,
    /// The suggested fix.
    advice: Option<String>,
}

impl Finding {
    fn new(verdict: Verdict, subject: &'static str, found: impl Into<String>) -> Self {
        Self { verdict, subject, found: found.into(), advice: None }
    }

    /// A check that could not be completed. The error's hint becomes the advice.
    fn failure(subject: &'static str, error: &HostError) -> Self {
        let message = error.to_string();
        match message.split_once("\nhint: ") {
            Some((found, hint)) => Self::new(Verdict::Wrong, subject, found).advise(hint),
            None => Self::new(Verdict::Wrong, subject, message),
        }
    }

    fn advise(mut self, advice: impl Into<String>) -> Self {
        self.advice = Some(advice.into());
        self
    }
}

impl fmt::Display for Finding {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let mark = match self.verdict {
            Verdict::Good => "ok  ",
            Verdict::Absent => "-   ",
            Verdict::Limited => "note",
            Verdict::Wrong => "BAD ",
        };
        write!(formatter, "{mark}  {:<18} {}", self.subject, self.found)?;
        if let Some(advice) = &self.advice {
            for line in advice.lines() {
                write!(formatter, "\n      {:<18} {line}", "")?;
            }
        }
        Ok(())
    }
}

/// Prints the results. Exits with 1 if a check fails.
pub async fn run(_: &Arguments) -> ExitCode {
    let findings = checks::all(&Machine::this()).await;
    for finding in &findings {
        println!("{finding}");
    }
    let wrong = findings.iter().filter(|finding| finding.verdict == Verdict::Wrong).count();
    if wrong == 0 {
        println!("\nNo problems found.");
        return ExitCode::SUCCESS;
    }
    println!("\nFound {wrong} {}.", if wrong == 1 { "problem" } else { "problems" });
    ExitCode::FAILURE
}

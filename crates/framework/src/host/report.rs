//! Step results and test assertions.

use std::fmt::{Display, Formatter, Write as _};

use denobridge_core::diagnostics::{Diagnostic, Diagnostics, Severity};
use denobridge_core::planning::rules::{Rule, Violation};

use super::Exchange;

/// The result of a host operation.
#[derive(Clone, Debug)]
#[must_use]
pub struct Step<T> {
    /// The result, which may be partial if the step failed.
    pub value: T,
    /// The step's diagnostics and exchanges.
    pub report: Report,
}

/// The diagnostics, rule violations and exchanges of a step. [`Display`] prints them with sensitive values redacted.
#[derive(Clone, Debug, Default)]
pub struct Report {
    /// The provider's diagnostics and an error for each violation, in order.
    pub diagnostics: Diagnostics,
    /// The rule violations.
    pub violations: Vec<Violation>,
    /// The requests that were made, in order.
    pub exchanges: Vec<Exchange>,
}

impl Report {
    /// Whether the step failed.
    #[must_use]
    pub fn failed(&self) -> bool {
        self.diagnostics.has_errors()
    }

    /// Appends another report.
    pub fn extend(&mut self, other: Report) {
        self.diagnostics.extend(other.diagnostics);
        self.violations.extend(other.violations);
        self.exchanges.extend(other.exchanges);
    }

    pub(super) fn add_violations(&mut self, subject: &str, violations: Vec<Violation>) {
        self.diagnostics.extend(violations.iter().map(|violation| violation.to_diagnostic(subject)));
        self.violations.extend(violations);
    }
}

impl Display for Report {
    fn fmt(&self, f: &mut Formatter<'_>) -> std::fmt::Result {
        if self.diagnostics.is_empty() {
            writeln!(f, "no diagnostics")?;
        }
        for diagnostic in self.diagnostics.iter() {
            write_diagnostic(f, diagnostic)?;
        }
        for exchange in &self.exchanges {
            write_exchange(f, exchange)?;
        }
        Ok(())
    }
}

fn write_diagnostic(f: &mut Formatter<'_>, diagnostic: &Diagnostic) -> std::fmt::Result {
    let severity = match diagnostic.severity {
        Severity::Error => "error",
        Severity::Warning => "warning",
    };
    write!(f, "{severity}: {}", diagnostic.summary)?;
    if !diagnostic.attribute.is_root() {
        write!(f, " (at {})", diagnostic.attribute)?;
    }
    f.write_char('\n')?;

    for line in diagnostic.detail.lines().filter(|line| !line.is_empty()) {
        writeln!(f, "  {line}")?;
    }
    Ok(())
}

fn write_exchange(f: &mut Formatter<'_>, exchange: &Exchange) -> std::fmt::Result {
    writeln!(f, "{} {}", exchange.procedure, exchange.type_name)?;

    for (arrow, values) in [("->", &exchange.sent), ("<-", &exchange.received)] {
        for (name, value) in values {
            if value.is_null() {
                writeln!(f, "  {arrow} {name}: null")?;
            } else {
                writeln!(f, "  {arrow} {name}: {value:?}")?;
            }
        }
    }

    if let Some(failure) = &exchange.failure {
        writeln!(f, "  request failed: {failure}")?;
    }
    for violation in &exchange.violations {
        writeln!(f, "  violation ({:?}): {violation}", violation.rule)?;
    }
    Ok(())
}

/// Test assertions. On failure they panic with the full report.
#[allow(clippy::panic)] // Test assertions fail by panicking.
impl<T> Step<T> {
    /// Asserts that the step succeeded and returns its value. Warnings are allowed.
    ///
    /// # Panics
    /// Panics if the step failed or a response violated a rule.
    #[track_caller]
    pub fn expect_ok(self) -> T {
        if self.report.failed() {
            panic!("expected the step to succeed\n{}", self.report);
        }
        self.value
    }

    /// Asserts that the step failed and returns its value.
    ///
    /// # Panics
    /// Panics unless the summary or detail of an error contains `text`.
    #[track_caller]
    pub fn expect_error(self, text: &str) -> T {
        let has_text = |error: &Diagnostic| error.summary.contains(text) || error.detail.contains(text);
        if !self.report.diagnostics.errors().any(has_text) {
            panic!("expected the step to fail with an error containing {text:?}\n{}", self.report);
        }
        self.value
    }

    /// Asserts that a response violated `rule` and returns the step's value.
    ///
    /// # Panics
    /// Panics if `rule` was not violated, or if another rule was.
    #[track_caller]
    pub fn expect_violation(self, rule: Rule) -> T {
        let violations = &self.report.violations;
        if violations.is_empty() || violations.iter().any(|violation| violation.rule != rule) {
            panic!("expected the step to violate only Rule::{rule:?}\n{}", self.report);
        }
        self.value
    }
}

/// Test assertions for steps with an optional value.
#[allow(clippy::panic)] // Test assertions fail by panicking.
impl<T> Step<Option<T>> {
    /// Asserts that the step succeeded with a value and returns it.
    ///
    /// # Panics
    /// Panics if the step failed, a response violated a rule, or the value is `None`.
    #[track_caller]
    pub fn expect_some(self) -> T {
        let report = self.report.to_string();
        match self.expect_ok() {
            Some(value) => value,
            None => panic!("expected the step to return a value\n{report}"),
        }
    }

    /// Asserts that the step succeeded without a value.
    ///
    /// # Panics
    /// Panics if the step failed, a response violated a rule, or the value is `Some`.
    #[track_caller]
    pub fn expect_none(self) {
        let report = self.report.to_string();
        if self.expect_ok().is_some() {
            panic!("expected the step to return no value\n{report}");
        }
    }
}

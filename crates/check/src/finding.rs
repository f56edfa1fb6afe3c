//! The results of a check. They are also the format of `--json`.

use serde::Serialize;

use crate::{Cause, Fix};

/// The result for one resource.
#[derive(Debug, Serialize)]
pub struct ResourceReport {
    /// The Terraform resource type.
    pub resource: String,
    /// The script's path in the package.
    pub file: String,
    /// The verdict.
    pub status: Status,
    /// The problems, in the order of their discovery.
    pub findings: Vec<Finding>,
    /// The steps that did not run. They do not affect the verdict.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub skipped: Vec<SkippedStep>,
    /// The paths of the props that `--probe` did not exercise, if the resource passed.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub untested: Vec<String>,
    /// The objects that may still exist.
    pub leftovers: Vec<String>,
    /// The objects that remain because their resource has no `delete`.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub retained: Vec<String>,
}

impl ResourceReport {
    /// Whether an existing object has the values of an example.
    pub fn is_blocked(&self) -> bool {
        self.findings.iter().any(|finding| finding.code == Cause::AlreadyExists)
    }
}

/// A step that did not run.
#[derive(Debug, PartialEq, Eq, Serialize)]
pub struct SkippedStep {
    /// The name of the step.
    pub step: String,
    /// Why the step did not run.
    pub reason: String,
}

/// The verdict for one resource.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "lowercase")]
pub enum Status {
    /// No finding is an error.
    Passed,
    /// A finding is an error, an object remains, or the check was interrupted.
    Failed,
    /// The resource was not checked, because doing so could change an object that already exists.
    Skipped,
}

/// A problem, and what to do about it. No field contains a known secret.
#[derive(Debug, Serialize)]
pub struct Finding {
    /// Whether this finding fails the resource.
    pub severity: Severity,
    /// The kind of problem.
    pub(crate) code: Cause,
    /// The path of the affected prop or output.
    pub path: Option<String>,
    /// A summary in one line.
    pub message: String,
    /// The errors of the script.
    pub details: Vec<String>,
    /// The HTTP requests of the step that has failed.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub requests: Vec<String>,
    /// A description of `fix`, or troubleshooting advice if there is no fix.
    pub hint: Option<String>,
    /// A change that removed the problem when the probe was repeated with it, if one was found.
    pub fix: Option<Fix>,
}

/// The severity of a finding.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "lowercase")]
pub enum Severity {
    /// The resource fails.
    Error,
    /// The resource can still pass.
    Warning,
    /// `--fix` has stored the fix.
    Fixed,
}

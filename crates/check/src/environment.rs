//! The interface through which a check starts providers and reports progress.

use async_trait::async_trait;
use denobridge_core::cty::Value;
use denobridge_framework::host::Host;
use denobridge_script_provider::package::ScriptPackage;

use crate::SkippedStep;

/// Two handles to one configured provider.
pub struct Hosts {
    /// The host for regular calls, which an interruption cancels.
    pub main: Host,
    /// The host for cleanup calls, which keeps working after the first interruption.
    pub cleanup: Host,
}

/// The progress of a check.
#[derive(Clone, Copy)]
pub enum Event<'a> {
    /// A step has succeeded.
    Passed(&'a str),
    /// A step did not run. The resource's report lists it too.
    Skipped {
        /// The name of the step.
        step: &'a str,
        /// Why the step did not run.
        reason: &'a str,
    },
    /// Information that needs no action.
    Note(&'a str),
}

/// The services that the caller provides to a check.
#[async_trait(?Send)]
pub trait Environment {
    /// Starts the provider of `package` with the user's settings, and optionally one more setting.
    async fn start(&self, package: &ScriptPackage, setting: Option<(&str, String)>) -> Result<Hosts, String>;

    /// Returns the name and value of each string setting of `package`.
    fn settings(&self, package: &ScriptPackage) -> Vec<(String, String)>;

    /// Whether the user has asked to stop.
    fn is_interrupted(&self) -> bool;

    /// Shows progress.
    fn report(&self, event: Event<'_>);

    /// Returns the steps that were reported as skipped since the previous call.
    fn take_skipped(&self) -> Vec<SkippedStep>;

    /// Returns the latest lines of the HTTP log since the previous call, unless they were shown already.
    fn take_requests(&self) -> Vec<String>;

    /// Formats a value without its secrets.
    fn format_value(&self, value: &Value) -> String;

    /// Redacts the known secrets in `text`.
    fn redact(&self, text: &str) -> String;
}

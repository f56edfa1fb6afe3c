//! Connects a check to the command line's settings and output.

use std::cell::RefCell;
use std::rc::Rc;
use std::sync::Arc;

use async_trait::async_trait;
use denobridge_check::{Environment, Event, Finding, Hosts, ResourceReport, Severity, SkippedStep, Status};
use denobridge_core::Diagnostic;
use denobridge_core::cty::Value;
use denobridge_script_package::{self as script_package, ScriptPackage};
use denobridge_script_provider::generic::{GenericOptions, Runtime};
use serde_json::json;

use super::permission_hint::PermissionHints;
use crate::cli::local::interrupt::InterruptHandler;
use crate::cli::local::package::ProviderSettings;
use crate::cli::local::permissions::PermissionFlags;
use crate::cli::local::printer::{Printer, Verbosity};
use crate::cli::local::style::Style;
use crate::cli::local::{self, SetupError, permission_list};

#[derive(Clone)]
pub(super) struct Terminal<'a> {
    pub printer: &'a Arc<Printer>,
    pub runtime: &'a Runtime,
    pub settings: ProviderSettings,
    pub permissions: PermissionFlags,
    pub interrupts: InterruptHandler,
    /// The skipped steps of the current resource. Both versions of an upgrade share them.
    pub skipped: Rc<RefCell<Vec<SkippedStep>>>,
}

impl Terminal<'_> {
    /// Starts and configures a provider. The diagnostics of the configuration go to `output`.
    pub(super) async fn start_hosts(
        &self,
        package: &ScriptPackage,
        settings: &ProviderSettings,
        output: &Printer,
    ) -> Result<Hosts, SetupError> {
        let hints = PermissionHints {
            scripts: package.scripts.clone(),
            flags: self.permissions.clone(),
            settings: self.settings(package),
        };
        let runtime = self.runtime.with_hints(Arc::new(hints));
        let options = GenericOptions { runtime, deno: settings.deno.as_ref().map(Into::into) };
        let provider = script_package::provider(package, options).map_err(|error| error.to_string())?;

        let main = local::start_host(provider, self.printer, &self.interrupts.stop).await?;
        settings.configure(&main, json!(self.permissions), output).await?;

        let cleanup = main.with_call(local::call_context(self.printer, &self.interrupts.abort));
        Ok(Hosts { main, cleanup })
    }

    /// Starts the provider of a published version. Its diagnostics are printed only if they include an error.
    pub(super) async fn start_earlier_hosts(&self, package: &ScriptPackage) -> Result<Hosts, SetupError> {
        if let Ok(hosts) = self.start(package, None).await {
            return Ok(hosts);
        }

        // Repeat the failed start to print its diagnostics.
        let hosts = self.start_hosts(package, &self.settings, self.printer).await;
        hosts.map_err(|error| format!("earlier version: {error}").into())
    }

    pub(super) fn print_findings(&self, findings: &[Finding]) {
        for finding in findings {
            match finding.severity {
                Severity::Error => self.printer.failure(&finding.message),
                Severity::Warning => self.printer.diagnostic(&Diagnostic::warning(&finding.message, "")),
                Severity::Fixed => self.printer.success(&format!("fixed: {}", finding.message)),
            }

            for line in finding.details.iter().flat_map(|detail| detail.lines()).filter(|line| !line.is_empty()) {
                self.printer.note(line);
            }
            for line in &finding.requests {
                self.printer.print_request(line);
            }

            // `--fix` only stores safe fixes. One that could delete an object or hide a change is only a proposal.
            let label = match &finding.fix {
                Some(_) if finding.severity == Severity::Fixed => "stored",
                Some(fix) if fix.is_safe => "fix",
                Some(_) => "proposal",
                None => "hint",
            };
            if let Some(hint) = &finding.hint {
                self.printer.note(&format!("{label}: {hint}"));
            }
        }
    }

    pub(super) fn print_retained(&self, reports: &[ResourceReport]) {
        let retained: Vec<_> = reports.iter().flat_map(|report| &report.retained).collect();
        if !retained.is_empty() {
            self.printer.blank_line();
            self.printer.print_line("These objects remain, because their resources have no `delete`:");
            for object in retained {
                self.printer.note(object);
            }
        }
    }

    /// Prints any leftover objects and the overall result. Returns `true` if the check passed.
    pub(super) fn print_summary(&self, reports: &[ResourceReport]) -> bool {
        let printer = self.printer;
        let with_status = |status| reports.iter().filter(move |report| report.status == status);
        let mut failures: Vec<_> = with_status(Status::Failed).map(|report| report.resource.as_str()).collect();

        if self.is_interrupted() {
            printer.failure("the check was interrupted");
            failures.push("interrupted");
        }

        let leftovers: Vec<_> = reports.iter().flat_map(|report| &report.leftovers).collect();
        if !leftovers.is_empty() {
            printer.blank_line();
            printer.failure("these objects may still exist; check them on the server:");
            for object in leftovers {
                printer.note(object);
            }
            failures.push("cleanup");
        }

        self.print_retained(reports);

        let partial: Vec<_> = reports.iter().filter(|report| !report.untested.is_empty()).collect();
        if !partial.is_empty() {
            printer.blank_line();
            printer.print_line("These resources are only partly verified, because some props are untested:");
            for report in partial {
                printer.note(&format!("{}: `{}`", report.resource, report.untested.join("`, `")));
            }
        }

        let warning_count = reports
            .iter()
            .flat_map(|report| &report.findings)
            .filter(|finding| finding.severity == Severity::Warning)
            .count();
        let warnings = match warning_count {
            0 => String::new(),
            1 => " (1 warning)".to_owned(),
            count => format!(" ({count} warnings)"),
        };

        printer.blank_line();
        let passed = with_status(Status::Passed).count();
        if !failures.is_empty() {
            printer.failure(&format!("failed: {}{warnings}", failures.join(", ")));
        } else if passed == 0 {
            printer.print_line(&format!("- every resource was skipped{warnings}"));
        } else {
            printer.success(&format!("{passed} of {} resources passed{warnings}", reports.len()));
        }
        failures.is_empty()
    }
}

#[async_trait(?Send)]
impl Environment for Terminal<'_> {
    async fn start(&self, package: &ScriptPackage, setting: Option<(&str, String)>) -> Result<Hosts, String> {
        let mut settings = self.settings.clone();
        if let Some((name, value)) = setting {
            settings.config[name] = json!(value);
        }

        // Discard warnings about the settings, because they were printed when the first provider was configured.
        let silent = Printer::new(Box::new(std::io::sink()), Style::PLAIN, Verbosity::Results);
        self.start_hosts(package, &settings, &silent).await.map_err(|error| error.to_string())
    }

    fn settings(&self, package: &ScriptPackage) -> Vec<(String, String)> {
        permission_list::string_settings(package.config.as_ref(), &self.settings)
    }

    fn is_interrupted(&self) -> bool {
        self.interrupts.stop.is_cancelled()
    }

    fn report(&self, event: Event<'_>) {
        match event {
            Event::Passed(step) => self.printer.success(&self.redact(step)),
            Event::Note(text) => self.printer.note(&format!("note: {}", self.redact(text))),
            Event::Skipped { step, reason } => {
                let skipped = SkippedStep { step: self.redact(step), reason: self.redact(reason) };

                // A repeated probe skips the same steps again.
                if !self.skipped.borrow().contains(&skipped) {
                    self.printer.print_line(&format!("- skipped {}: {}", skipped.step, skipped.reason));
                    self.skipped.borrow_mut().push(skipped);
                }
            }
        }
    }

    fn take_skipped(&self) -> Vec<SkippedStep> {
        self.skipped.take()
    }

    fn take_requests(&self) -> Vec<String> {
        self.printer.take_requests()
    }

    fn format_value(&self, value: &Value) -> String {
        self.printer.format_value(value)
    }

    fn redact(&self, text: &str) -> String {
        self.printer.redact(text)
    }
}

//! Turns the responses of integrations into verdicts, diagnostics, findings and report entries.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use denobridge_core::call::{LogLevel, LogSink};
use denobridge_core::{Diagnostic, Diagnostics};
use parking_lot::Mutex;
use serde_json::{Map, Value as Json};

use super::LocalEngine;
use crate::ci_commands;
use crate::configuration::{Integration, ValueMode};
use crate::engine::blind_spots::BlindSpot;
use crate::engine::effect::{HookPosition, ResponseEffect, response_effect};
use crate::engine::label::ResponseText;
use crate::engine::{HookCall, Outcome, PostponedCheck};
use crate::process::{Client, Failure};
use crate::protocol::{HookResult, Status};
use crate::report::ResponseRecord;
use crate::review::{Finding, Level};
use crate::run_state::{RunFolder, Verdict};

impl LocalEngine {
    /// Records a response in the report, and adds its effect to `outcome`.
    pub(super) fn apply_response(
        &self,
        call: &HookCall<'_>,
        subject: &str,
        integration: &Integration,
        response: Result<HookResult, Failure>,
        elapsed: Duration,
        outcome: &mut Outcome,
    ) {
        let position = HookPosition::from_hook(call.hook);
        let effect = response_effect(integration, position, &response);
        let known = call.secrets.unwrap_or(&self.known);
        let text = self.lines.format_response(integration, call, &response, known);

        if let Some(report) = &self.report {
            let metadata = response.as_ref().ok().and_then(|result| result.metadata.clone());
            // An integration that receives sensitive values may echo them.
            let metadata = metadata.map(|metadata| match known.scrub_json(Json::Object(metadata)) {
                Json::Object(metadata) => metadata,
                _ => Map::new(),
            });

            let (metadata, warning) = self.metadata.accept(&integration.name, metadata.as_ref());
            if let Some(warning) = warning {
                self.log.log(LogLevel::Warn, &integration.name, &warning, &[]);
            }

            report.append_response(&ResponseRecord {
                run: call.run,
                hook: call.hook,
                request: call.number,
                subject,
                integration: &integration.name,
                status: response.as_ref().ok().map(|result| result.status),
                effect: effect.name(),
                messages: &text.to_lines(),
                metadata,
                duration: elapsed,
            });
        }

        // A review collects each response as a finding, instead of emitting diagnostics or halting the run.
        let level = Level::of_response(integration.fail_mode, &response);
        if let Some(findings) = &self.checks.findings {
            outcome.denied |= level >= Level::Error;

            if let Some(finding) = Finding::for_response(call, integration, level, text.to_lines()) {
                findings.add(finding);
            }
            return;
        }

        // Save the decision to the run directory, where the other provider processes can read it.
        if effect.halts() || effect == ResponseEffect::ApplyDenied {
            let verdict = Verdict { integration: Arc::clone(&integration.name), message: text.to_lines().join("\n") };
            let write = if effect.halts() { RunFolder::halt } else { RunFolder::deny_apply };
            self.save_verdict(&verdict, write);
        }

        // Report a permanent failure once, not for every resource.
        let is_permanent = response.as_ref().is_err_and(Failure::is_lasting);
        if effect == ResponseEffect::Warning && is_permanent && !insert_name(&self.disabled, &integration.name) {
            return;
        }

        outcome.denied |= effect.denies() || effect == ResponseEffect::ApplyDenied;
        let earlier_diagnostics = outcome.diagnostics.len();

        let is_plain_pass = level == Level::Note;
        match &self.checks.notes {
            Some(notes) if is_plain_pass && call.hook.subject() == crate::HookSubject::Stage => {
                notes.print_once(call, &integration.name, &text.to_lines());
            }
            _ => self.emit_response(call, integration, effect, &text, &mut outcome.diagnostics),
        }

        // The host ignores diagnostics at the end of a stage, but `denobridge run` prints them.
        if position.is_end_of_stage() && !is_plain_pass {
            outcome.diagnostics.push(stage_end_diagnostic(call, integration, effect, &text.to_lines()));
        }

        if let Some(observer) = &self.checks.observer
            && let Some(finding) = Finding::for_response(call, integration, level, text.to_lines())
        {
            observer.add_finding(finding, outcome.diagnostics.iter().skip(earlier_diagnostics));
        }
    }

    /// Warns about a blind spot, or blocks the operation if the check is undecided.
    pub(super) fn report_blind_spot(
        &self,
        call: &HookCall<'_>,
        subject: &str,
        integration: &Integration,
        spot: &BlindSpot,
        outcome: &mut Outcome,
    ) {
        if let Some(report) = &self.report {
            report.append_response(&ResponseRecord {
                run: call.run,
                hook: call.hook,
                request: call.number,
                subject,
                integration: &integration.name,
                status: if spot.is_undecided() { None } else { Some(Status::Warn) },
                effect: if spot.is_postponed { "postponed" } else { spot.effect.name() },
                messages: &spot.to_lines(),
                metadata: None,
                duration: Duration::ZERO,
            });
        }

        let level = if spot.is_undecided() { Level::Error } else { Level::Warning };
        let mut finding = Finding::for_call(call, integration, level, spot.to_finding_lines()).into_blind_spot();
        if spot.is_general {
            finding = finding.without_resource();
        }

        let summary = format!("[{}] {}", integration.name, spot.message);
        let diagnostic = if spot.is_undecided() { Diagnostic::error } else { Diagnostic::warning };
        let diagnostic = diagnostic(summary, spot.hint_line());

        if spot.is_postponed
            && let (Some(postponed), Some(change)) = (call.context.postponed, call.context.change)
        {
            let provider = Arc::clone(&change.resource.provider);
            postponed.add(PostponedCheck { provider, finding, summary: diagnostic.summary });
            return;
        }
        if let Some(findings) = &self.checks.findings {
            findings.add(finding);
            outcome.denied |= spot.is_undecided();
            return;
        }

        // The host ignores diagnostics at the end of a stage, so the saved verdict blocks the apply.
        if spot.effect == ResponseEffect::ApplyDenied {
            let verdict = Verdict { integration: Arc::clone(&integration.name), message: spot.to_hinted().to_string() };
            self.save_verdict(&verdict, RunFolder::deny_apply);
        }
        outcome.denied |= spot.effect.denies() || spot.effect == ResponseEffect::ApplyDenied;

        if let Some(observer) = &self.checks.observer {
            observer.add_finding(finding, [&diagnostic]);
        }
        outcome.diagnostics.push(diagnostic);
    }

    /// Emits a response as a diagnostic or a log message.
    fn emit_response(
        &self,
        call: &HookCall<'_>,
        integration: &Integration,
        effect: ResponseEffect,
        text: &ResponseText,
        diagnostics: &mut Diagnostics,
    ) {
        // The first line becomes the summary. A response without text is dropped only if it has no effect.
        let lines = text.to_lines();
        let (first, detail) = match lines.split_first() {
            Some((first, rest)) => (first.as_str(), rest.join("\n")),
            None if effect == ResponseEffect::Logged => return,
            None => ("check failed (no reason given)", String::new()),
        };

        let label = call.subject();
        match effect {
            ResponseEffect::Logged | ResponseEffect::ApplyDenied => {
                let level = if effect == ResponseEffect::Logged { LogLevel::Info } else { LogLevel::Error };
                let log: &dyn LogSink = match call.log {
                    Some(log) => log.as_ref(),
                    None => self.log.as_ref(),
                };
                let message = ci_commands::escape(&format!("{label}: {}", text.to_log_entry()));
                log.log(level, &integration.name, &message, &[]);
            }
            ResponseEffect::Warning | ResponseEffect::WarningAndHalt => {
                let mut summary = format!("[{}] {label}: {first}", integration.name);

                // Number repeated summaries, because Terraform collapses warnings that have the same summary.
                if !call.context.is_check {
                    summary = self.lines.unique_summary(summary);
                }
                diagnostics.push(Diagnostic::warning(summary, detail));
            }
            ResponseEffect::Error | ResponseEffect::Denied | ResponseEffect::DeniedAndHalt => {
                diagnostics.push(Diagnostic::error(format!("[{}] {label}: {first}", integration.name), detail));
            }
        }
    }

    /// Emits the one-time warnings about an integration.
    pub(super) fn emit_warnings(&self, client: &Client, position: HookPosition, outcome: &mut Outcome) {
        if position.is_end_of_stage() {
            return;
        }

        Self::emit_hook_warnings(client, position, outcome);

        let integration = client.integration();
        if insert_name(&self.warned, &integration.name) && integration.values == ValueMode::Full {
            let summary =
                format!("[{}] receives sensitive values in plaintext (`values = \"full\"`)", integration.name);
            outcome.diagnostics.push(Diagnostic::warning(summary, ""));
        }
    }

    /// Warns once about each subscription that has no effect.
    pub(super) fn emit_hook_warnings(client: &Client, position: HookPosition, outcome: &mut Outcome) {
        if position.is_end_of_stage() {
            return;
        }

        for remark in client.take_remarks() {
            let summary = format!("[{}] {remark}", client.integration().name);
            outcome.diagnostics.push(Diagnostic::warning(summary, ""));
        }
    }

    /// Blocks the operation because a hard integration has no usable hook. A review reports an error, not a denial.
    pub(super) fn reject_unenforceable(
        &self,
        call: &HookCall<'_>,
        subject: &str,
        integration: &Integration,
        denial: HookResult,
        outcome: &mut Outcome,
    ) {
        let Some(findings) = &self.checks.findings else {
            return self.apply_response(call, subject, integration, Ok(denial), Duration::ZERO, outcome);
        };

        findings.add(Finding::for_call(call, integration, Level::Error, denial.messages.unwrap_or_default()));
        outcome.denied = true;
    }

    /// Warns once if the report cannot be written. The host accepts no diagnostics at the end of a stage.
    pub(super) fn emit_report_warning(&self, position: HookPosition, outcome: &mut Outcome) {
        if !position.is_end_of_stage()
            && let Some(report) = &self.report
            && let Some(warning) = report.take_warning()
        {
            outcome.diagnostics.push(warning);
        }
    }
}

/// Returns whether `name` was newly inserted.
fn insert_name(set: &Mutex<BTreeSet<Arc<str>>>, name: &Arc<str>) -> bool {
    set.lock().insert(Arc::clone(name))
}

/// Returns the diagnostic for a response at the end of a stage.
fn stage_end_diagnostic(
    call: &HookCall<'_>,
    integration: &Integration,
    effect: ResponseEffect,
    lines: &[String],
) -> Diagnostic {
    let (message, detail) = match lines.split_first() {
        Some((first, rest)) => (first.as_str(), rest.join("\n")),
        None => ("check failed (no reason given)", String::new()),
    };
    let summary = format!("[{}] {}: {message}", integration.name, call.subject());

    if effect == ResponseEffect::ApplyDenied {
        Diagnostic::error(summary, detail)
    } else {
        Diagnostic::warning(summary, detail)
    }
}

//! Formats the output of `denobridge integrations check`.

use std::fmt::Write as _;

use denobridge_core::url::redact_urls;
use denobridge_integrations::configuration::{FailMode, Integration, Program};
use denobridge_integrations::process::lines;
use denobridge_integrations::protocol::{HookResult, RequestedAction, Status};

use super::events::HookEvent;

/// Formats the number of integrations.
pub(super) fn format_count(integrations: usize) -> String {
    let noun = if integrations == 1 { "integration" } else { "integrations" };
    format!("{integrations} {noun}")
}

/// Summarizes an integration's configuration.
pub(super) fn format_integration(integration: &Integration) -> String {
    let program = match &integration.program {
        Program::Command(words) => words.join(" "),
        Program::Script { script, permissions } => format!("{script} (permissions: {permissions})"),
    };
    let program = redact_urls(&program);

    let fail_mode = match integration.fail_mode {
        FailMode::Soft => "soft",
        FailMode::Hard => "hard",
    };
    let values = integration.values.name();

    let hooks = match &integration.hooks {
        None => "all subscribed".to_owned(),
        Some(hooks) => hooks.iter().map(ToString::to_string).collect::<Vec<_>>().join(", "),
    };
    let providers = match integration.providers.as_slice() {
        [] => "all".to_owned(),
        providers => providers.join(", "),
    };

    let timeout = integration.timeout;
    format!(
        "{}: {program}\n  fail_mode: {fail_mode}; timeout: {timeout:?}; values: {values}; hooks: {hooks}; \
         providers: {providers}\n",
        integration.name
    )
}

/// Formats a result's status, followed by its messages and metadata.
pub(super) fn format_result(event: &HookEvent, result: &HookResult) -> String {
    let status = match result.status {
        Status::Pass => "pass",
        Status::Warn => "warn",
        Status::Fail => "fail",
    };
    let halt = match result.action {
        Some(RequestedAction::Halt) => " (halt requested)",
        None => "",
    };

    let mut text = format_row(event, &format!("{status}{halt}"));
    for message in lines(result) {
        let _ = writeln!(text, "    {message}");
    }
    for (name, value) in result.metadata.iter().flatten() {
        let _ = writeln!(text, "    {name} = {value}");
    }
    text
}

/// Formats an event and its outcome as one row.
pub(super) fn format_row(event: &HookEvent, outcome: &str) -> String {
    let subject = event.resource_name();
    format!("  {:<20} {subject:<24} {outcome}\n", event.hook.configured())
}

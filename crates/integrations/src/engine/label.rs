//! Formats resource labels and integration messages.

use std::collections::HashMap;
use std::fmt;
use std::sync::Arc;

use denobridge_core::cty::{Value, ValueKind};
use denobridge_core::hinted::{HintLine, Hinted};
use parking_lot::Mutex;

use super::HookCall;
use crate::configuration::{FailMode, Integration};
use crate::process::{self, Failure};
use crate::protocol::HookResult;
use crate::redaction::KnownSecrets;
use crate::{Hook, HookTiming};

/// Attributes that identify an object before it has an ID.
const NAME_ATTRIBUTES: [&str; 8] = ["name", "bucket", "path", "filename", "file", "key", "title", "label"];

/// The longest name taken from a value, in characters.
const MAX_NAME_CHARS: usize = 80;

/// The display name of a resource or stage.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Label(Arc<str>);

impl Label {
    /// Creates the label for a stage hook.
    pub(crate) fn for_stage(hook: Hook) -> Self {
        Self(hook.configured().into())
    }

    /// Creates the label for an instance whose address is known.
    pub(crate) fn from_address(address: &str) -> Self {
        Self(address.into())
    }

    /// Creates a label from an instance's type and ID, falling back to the first name attribute in `values`.
    pub(crate) fn for_instance(type_name: &str, id: Option<&str>, values: &[&Value], known: &KnownSecrets) -> Self {
        if let Some(id) = id.filter(|id| !known.would_redact(id)) {
            return Self(format!("{type_name} {id}").into());
        }

        match values.iter().find_map(|value| find_name(value, known)) {
            Some(name) => Self(format!("{type_name} {name}").into()),
            None => Self(type_name.into()),
        }
    }

    pub(crate) fn as_str(&self) -> &str {
        &self.0
    }
}

impl fmt::Display for Label {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

/// Looks for a name in a script's user-supplied `props`, then in the top-level attributes.
fn find_name(value: &Value, known: &KnownSecrets) -> Option<String> {
    if let Some(props) = value.attribute("props")
        && let Some(name) = name_attribute(props, known)
    {
        return Some(name);
    }
    name_attribute(value, known)
}

/// Returns the first non-empty name attribute of `object`, redacted and truncated.
fn name_attribute(object: &Value, known: &KnownSecrets) -> Option<String> {
    let name = NAME_ATTRIBUTES.iter().find_map(|attribute| match object.attribute(attribute)?.kind() {
        ValueKind::String(text) if !text.is_empty() => Some(text),
        _ => None,
    })?;

    Some(known.scrub(name).chars().take(MAX_NAME_CHARS).collect())
}

/// Explains the effect of a failed hook call.
pub(super) fn describe_consequence(fail_mode: FailMode, moment: HookTiming) -> &'static str {
    match (fail_mode, moment) {
        (FailMode::Soft, _) => "The operation continues because the integration's fail_mode is \"soft\".",
        (_, HookTiming::Before) => "The operation is blocked because the integration's fail_mode is \"hard\".",
        (_, HookTiming::After) => "Further operations are blocked because the integration's fail_mode is \"hard\".",
    }
}

/// The redacted text of a response or a failure.
pub(super) struct ResponseText {
    /// The integration's messages, or the description of a failure, which may quote those messages.
    messages: Vec<String>,
    /// The fix that denobridge suggests for a failure.
    hint: Option<String>,
}

impl ResponseText {
    /// Returns the messages, followed by the hint.
    pub(super) fn to_lines(&self) -> Vec<String> {
        let hint = self.hint.as_ref().map(|hint| HintLine(hint).to_string());
        self.messages.iter().cloned().chain(hint).collect()
    }

    /// Returns the messages on one line, and each hint on its own.
    pub(super) fn to_log_entry(&self) -> Hinted {
        // The protocol has no field for hints, so integrations write theirs into their messages.
        let label = HintLine("");
        let message = self.messages.join("; ").replace(&format!("; {label}"), &format!("\n{label}"));
        Hinted::new(message).or_optional_hint(self.hint.as_deref())
    }
}

/// Formats integration responses.
pub(super) struct ResponseFormatter {
    /// Whether the responses belong to a review, which has no operations to block.
    is_review: bool,
    /// The use count of each warning summary. Hosts collapse warnings that have the same summary.
    used: Mutex<HashMap<String, u32>>,
}

impl ResponseFormatter {
    pub(super) fn new(is_review: bool) -> Self {
        Self { is_review, used: Mutex::default() }
    }

    /// Returns the messages in a response, or a description of the failure.
    pub(super) fn format_response(
        &self,
        integration: &Integration,
        call: &HookCall<'_>,
        response: &Result<HookResult, Failure>,
        known: &KnownSecrets,
    ) -> ResponseText {
        match response {
            Ok(result) => {
                // Keep every line of a check, since a single response holds all violations of a plan document.
                let messages = if call.context.is_check {
                    process::all_redacted_lines(result, known)
                } else {
                    process::redacted_lines(result, known)
                };
                ResponseText { messages, hint: None }
            }
            Err(failure) => {
                let Hinted { message, hint, .. } = failure.to_hinted();
                let messages = self.describe_failure(integration.fail_mode, call.hook, &known.scrub(&message));

                // Drop the hint once the secret limit is reached, because all of it would be redacted.
                let hint = if known.is_full() { None } else { hint.map(|hint| known.scrub(&hint).into_owned()) };
                ResponseText { messages, hint }
            }
        }
    }

    fn describe_failure(&self, fail_mode: FailMode, hook: Hook, reason: &str) -> Vec<String> {
        let mut messages = vec![format!("{hook} hook failed: {reason}")];
        if !self.is_review {
            messages.push(describe_consequence(fail_mode, hook.moment()).to_owned());
        }
        messages
    }

    /// Appends a counter to a summary that has been used before.
    pub(super) fn unique_summary(&self, summary: String) -> String {
        let mut used = self.used.lock();
        let count = used.entry(summary.clone()).or_insert(0);
        *count += 1;

        if *count == 1 { summary } else { format!("{summary} ({count})") }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn review_blocks_no_operations() {
        let describe =
            |is_review| ResponseFormatter::new(is_review).describe_failure(FailMode::Hard, Hook::PostPlan, "boom");

        assert_eq!(describe(true), ["post-plan hook failed: boom"]);
        assert!(describe(false)[1].starts_with("Further operations are blocked"));
    }
}

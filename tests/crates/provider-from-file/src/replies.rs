//! Response selection and handling shared by all operations.

use std::time::Duration;

use anyhow::Result;
use denobridge_core::cty::{Type, Value};
use denobridge_core::{Diagnostic, Diagnostics, Severity};
use denobridge_framework::PrivateData;

use crate::cloud::Cloud;
use crate::format::{DiagnosticSpec, Reply, SeveritySpec};
use crate::rules::{Scope, to_path};

/// The first reply whose condition is met.
pub(crate) fn select_reply<'r>(
    cloud: &Cloud,
    operation: &str,
    replies: &'r [Reply],
    object: &Value,
) -> Option<&'r Reply> {
    let call = cloud.next_call_number(operation);
    replies.iter().find(|reply| cloud.matches(&reply.when, call, object))
}

/// Returns the matching response after its delay.
pub(crate) async fn await_reply<'r>(
    cloud: &Cloud,
    operation: &str,
    replies: &'r [Reply],
    object: &Value,
) -> Option<&'r Reply> {
    let reply = select_reply(cloud, operation, replies, object)?;
    if reply.delay_ms > 0 {
        tokio::time::sleep(Duration::from_millis(reply.delay_ms)).await;
    }
    Some(reply)
}

pub(crate) fn reply_diagnostics(reply: Option<&Reply>) -> Diagnostics {
    reply.map(|reply| reply.diagnostics.iter().map(diagnostic).collect()).unwrap_or_default()
}

fn diagnostic(spec: &DiagnosticSpec) -> Diagnostic {
    Diagnostic {
        severity: match spec.severity {
            SeveritySpec::Error => Severity::Error,
            SeveritySpec::Warning => Severity::Warning,
        },
        summary: spec.summary.clone(),
        detail: spec.detail.clone(),
        attribute: to_path(&spec.path),
    }
}

/// Sets the private data of a response.
///
/// # Errors
/// A key is reserved by the framework.
pub(crate) fn set_private_data(reply: Option<&Reply>, private: &mut PrivateData) -> Result<()> {
    for (key, value) in reply.into_iter().flat_map(|reply| &reply.private) {
        private.set(key, value)?;
    }
    Ok(())
}

/// The state with the attributes that a reply sets.
///
/// # Errors
/// A rule fails.
pub(crate) fn apply_overrides(reply: Option<&Reply>, scope: &Scope<'_>, ty: &Type, mut state: Value) -> Result<Value> {
    for (name, rule) in reply.into_iter().flat_map(|reply| &reply.set) {
        let Some(ty) = ty.as_object().and_then(|object| object.attributes.get(name.as_str())) else {
            anyhow::bail!("a reply sets {name:?}, which the schema does not have");
        };
        let value = scope.evaluate(rule, ty, &state)?;
        state = state.with_attribute(name.as_str(), value);
    }
    Ok(state)
}

/// Converts an error in the provider file to a diagnostic.
pub(crate) fn error_diagnostic(error: &anyhow::Error) -> Diagnostic {
    Diagnostic::error("The provider's file is wrong", format!("{error:#}."))
}

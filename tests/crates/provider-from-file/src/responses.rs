//! Response selection and handling shared by all operations.

use std::time::Duration;

use anyhow::Result;
use denobridge_core::cty::{Type, Value};
use denobridge_core::{Diagnostic, Diagnostics, Severity};
use denobridge_framework::PrivateData;

use crate::cloud::FakeCloud;
use crate::format::{DiagnosticSpec, ResponseSpec, SeveritySpec};
use crate::rules::{RuleContext, to_path};

/// The first reply whose condition is met.
pub(crate) fn select_response<'r>(
    cloud: &FakeCloud,
    operation: &str,
    replies: &'r [ResponseSpec],
    object: &Value,
) -> Option<&'r ResponseSpec> {
    let call = cloud.next_call_number(operation);
    replies.iter().find(|reply| cloud.matches_condition(&reply.when, call, object))
}

/// Returns the matching response after its delay.
pub(crate) async fn await_response<'r>(
    cloud: &FakeCloud,
    operation: &str,
    replies: &'r [ResponseSpec],
    object: &Value,
) -> Option<&'r ResponseSpec> {
    let reply = select_response(cloud, operation, replies, object)?;
    if reply.delay_ms > 0 {
        tokio::time::sleep(Duration::from_millis(reply.delay_ms)).await;
    }
    Some(reply)
}

pub(crate) fn response_diagnostics(reply: Option<&ResponseSpec>) -> Diagnostics {
    reply.map(|reply| reply.diagnostics.iter().map(build_diagnostic).collect()).unwrap_or_default()
}

fn build_diagnostic(spec: &DiagnosticSpec) -> Diagnostic {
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
pub(crate) fn set_private_data(reply: Option<&ResponseSpec>, private: &mut PrivateData) -> Result<()> {
    for (key, value) in reply.into_iter().flat_map(|reply| &reply.private) {
        private.set(key, value)?;
    }
    Ok(())
}

/// The state with the attributes that a reply sets.
///
/// # Errors
/// A rule fails.
pub(crate) fn apply_overrides(
    reply: Option<&ResponseSpec>,
    scope: &RuleContext<'_>,
    ty: &Type,
    mut state: Value,
) -> Result<Value> {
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

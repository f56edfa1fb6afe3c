//! Invokes an action.

use std::sync::Arc;

use denobridge_core::cty::Value;
use denobridge_core::{Diagnostic, Diagnostics};
use denobridge_framework::Context;
use denobridge_framework::erased::Progress;

use super::object::props_json;
use crate::client::protocol::InvokeRequest;
use crate::client::{Scope, Script};

pub(crate) async fn invoke(
    context: &Context,
    script: &Script,
    config: &Value,
    progress: &Progress,
) -> Result<Diagnostics, Diagnostic> {
    let progress = progress.clone();
    // Some scripts add a trailing newline, but hosts add their own.
    let on_progress = Arc::new(move |message: String| progress.report(message.trim_end()));

    let request = InvokeRequest { props: props_json(config) };
    let call = script.call(context, &request, Scope::of(config)).with_progress(on_progress);

    let (response, mut diagnostics) = call.request().await?;
    call.check_done(&response, &mut diagnostics)?;
    Ok(diagnostics)
}

//! A gRPC proxy for the provider in `PROXIED_PROGRAM`, with the observer that `PROXIED_OBSERVER` selects.
#![allow(clippy::unwrap_used, clippy::expect_used, clippy::panic)]

use std::process::ExitCode;
use std::sync::Arc;

use async_trait::async_trait;
use denobridge_core::provider::*;
use denobridge_core::{Call, CallError, Diagnostic, Diagnostics, Provider};
use denobridge_terraform::launch::PlainSpawner;
use denobridge_terraform::{LaunchOptions, Observer, ProxyOptions, proxy};
use futures::StreamExt as _;

#[tokio::main]
async fn main() -> ExitCode {
    let silent = Arc::clone(Call::new().log_sink());
    let program = std::env::var_os("PROXIED_PROGRAM").unwrap_or_default();
    let observer: Option<Arc<dyn Observer>> = match std::env::var("PROXIED_OBSERVER").unwrap_or_default().as_str() {
        "" => None,
        "quiet" => Some(Arc::new(TestObserver(ObserverMode::Quiet))),
        "loud" => Some(Arc::new(TestObserver(ObserverMode::Warn))),
        _ => Some(Arc::new(TestObserver(ObserverMode::Deny))),
    };
    let launch = LaunchOptions::new("example/proxied", program, silent, Arc::new(PlainSpawner));
    match proxy(ProxyOptions { provider_type: "proxied".to_owned(), launch, observer }).await {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => {
            eprintln!("{error}");
            ExitCode::FAILURE
        }
    }
}

/// The observer's behaviour.
#[derive(Clone, Copy, PartialEq)]
enum ObserverMode {
    /// Nothing.
    Quiet,
    /// Add a warning to every response.
    Warn,
    /// Replace every response with an error.
    Deny,
}

struct TestObserver(ObserverMode);

#[async_trait]
impl Observer for TestObserver {
    fn mount(&self, provider: Arc<dyn Provider>) -> Arc<dyn Provider> {
        Arc::new(Layered(ObserverLayer { inner: provider, mode: self.0 }))
    }

    fn wants_plans_of_deletions(&self) -> bool {
        self.0 == ObserverMode::Deny
    }

    async fn stopping(&self) {
        eprintln!("the observer hears of the stop");
    }

    async fn finish(&self) {
        eprintln!("the observer finishes");
    }
}

struct ObserverLayer {
    inner: Arc<dyn Provider>,
    mode: ObserverMode,
}

impl ObserverLayer {
    fn denial(&self) -> Option<Diagnostics> {
        (self.mode == ObserverMode::Deny).then(|| Diagnostic::error("refused", "by the observer").into())
    }

    fn add_warning(&self, diagnostics: &mut Diagnostics) {
        if self.mode == ObserverMode::Warn {
            diagnostics.push(Diagnostic::warning("seen", "by the observer"));
        }
    }
}

macro_rules! observe_methods {
    ($($procedure:ident($request:ident) -> $response:ident;)*) => {
        #[async_trait]
        impl Layer for ObserverLayer {
            fn inner(&self) -> &dyn Provider {
                &*self.inner
            }

            $(
                async fn $procedure(&self, call: &Call, request: $request) -> Result<$response, CallError> {
                    if let Some(diagnostics) = self.denial() {
                        #[allow(clippy::needless_update)] // Some answers have nothing but diagnostics.
                        return Ok($response { diagnostics, ..Default::default() });
                    }
                    let mut answer = self.inner.$procedure(call, request).await?;
                    self.add_warning(&mut answer.diagnostics);
                    Ok(answer)
                }
            )*

            async fn invoke_action(
                &self,
                call: &Call,
                request: InvokeActionRequest,
            ) -> Result<InvokeActionResponse, CallError> {
                if let Some(diagnostics) = self.denial() {
                    let end = InvokeActionEvent::Completed(diagnostics);
                    return Ok(InvokeActionResponse { events: futures::stream::once(async { end }).boxed() });
                }
                let answer = self.inner.invoke_action(call, request).await?;
                let seen = Self { inner: Arc::clone(&self.inner), mode: self.mode };
                let events = answer.events.map(move |event| match event {
                    InvokeActionEvent::Completed(mut diagnostics) => {
                        seen.add_warning(&mut diagnostics);
                        InvokeActionEvent::Completed(diagnostics)
                    }
                    other => other,
                });
                Ok(InvokeActionResponse { events: events.boxed() })
            }
        }
    };
}

observe_methods! {
    configure_provider(ConfigureProviderRequest) -> ConfigureProviderResponse;
    read_resource(ReadResourceRequest) -> ReadResourceResponse;
    plan_resource_change(PlanResourceChangeRequest) -> PlanResourceChangeResponse;
    apply_resource_change(ApplyResourceChangeRequest) -> ApplyResourceChangeResponse;
    import_resource_state(ImportResourceStateRequest) -> ImportResourceStateResponse;
    read_data_source(ReadDataSourceRequest) -> ReadDataSourceResponse;
    open_ephemeral_resource(OpenEphemeralResourceRequest) -> OpenEphemeralResourceResponse;
}

//! Injects process and transport faults.

use std::future::Future;
use std::sync::Arc;
use std::time::Duration;

use async_trait::async_trait;
use denobridge_core::cty::{Type, Value};
use denobridge_core::provider::*;
use denobridge_core::{Call, CallError, Provider};
use denobridge_terraform::WireStatus;

use crate::cloud::FakeCloud;
use crate::format::{Fault, FaultSpec};

/// A layer that injects the configured faults.
pub(crate) struct FaultLayer {
    /// The wrapped provider.
    pub inner: Arc<dyn Provider>,
    /// The configured faults.
    pub faults: Arc<Faults>,
}

/// The configured faults.
pub(crate) struct Faults {
    /// The first fault whose condition matches is injected.
    pub specs: Vec<FaultSpec>,
    /// The cloud in which conditions are evaluated.
    pub cloud: Arc<FakeCloud>,
}

impl Faults {
    /// The fault for this call, among those that `which` accepts.
    fn find(&self, procedure: &str, operation: &str, which: impl Fn(&Fault) -> bool) -> Option<&Fault> {
        let call = self.cloud.next_call_number(&format!("{operation} {procedure}"));
        let nothing = Value::null(Type::Dynamic);
        let found = |spec: &&FaultSpec| {
            spec.procedure == procedure && which(&spec.then) && self.cloud.matches_condition(&spec.when, call, &nothing)
        };
        self.specs.iter().find(found).map(|spec| &spec.then)
    }

    /// The gRPC status to return for a procedure, given its name in either protocol.
    pub(crate) fn injected_status(&self, procedure: &str) -> Option<WireStatus> {
        let procedure = match procedure {
            "GetSchema" => "GetProviderSchema",
            "PrepareProviderConfig" => "ValidateProviderConfig",
            "Configure" => "ConfigureProvider",
            "ValidateResourceTypeConfig" => "ValidateResourceConfig",
            "ValidateDataSourceConfig" => "ValidateDataResourceConfig",
            "Stop" => "StopProvider",
            procedure => procedure,
        };
        match self.find(procedure, "status", |fault| matches!(fault, Fault::Status { .. }))? {
            Fault::Status { code, message } => Some(WireStatus { code: *code, message: message.clone() }),
            _ => None,
        }
    }
}

/// Exits like a Go program that panics.
pub(crate) fn simulate_go_panic(text: &str) -> ! {
    eprintln!(
        "panic: {text}\n\ngoroutine 1 [running]:\nmain.crash()\n\tprovider/main.go:42 +0x1d\nmain.main()\n\tprovider/main.go:7 +0x25"
    );
    std::process::exit(2)
}

impl Around for FaultLayer {
    fn inner(&self) -> &dyn Provider {
        &*self.inner
    }

    async fn around<T: Send>(
        &self,
        procedure: &'static str,
        _: &Call,
        response: impl Future<Output = Result<T, CallError>> + Send,
    ) -> Result<T, CallError> {
        let happens = |fault: &Fault| !matches!(fault, Fault::Status { .. } | Fault::Empty);
        match self.faults.find(procedure, "fault", happens) {
            Some(Fault::Panic(text)) => simulate_go_panic(text),
            Some(Fault::Exit(code)) => std::process::exit(*code),
            Some(Fault::Hang) => std::future::pending().await,
            Some(Fault::Stderr(text)) => eprintln!("{text}"),
            Some(Fault::DelayMs(delay)) => tokio::time::sleep(Duration::from_millis(*delay)).await,
            Some(Fault::Status { .. } | Fault::Empty) | None => {}
        }
        response.await
    }
}

/// A layer that returns empty responses where configured.
pub(crate) struct EmptyResponseLayer {
    /// The wrapped provider.
    pub inner: Arc<dyn Provider>,
    /// The configured faults.
    pub faults: Arc<Faults>,
}

macro_rules! empty_responses {
    ($($method:ident $name:literal ($request:ident) -> $response:ident;)*) => {
        #[async_trait]
        impl Layer for EmptyResponseLayer {
            fn inner(&self) -> &dyn Provider {
                &*self.inner
            }
            $(
                async fn $method(&self, call: &Call, request: $request) -> Result<$response, CallError> {
                    match self.faults.find($name, "empty", |fault| matches!(fault, Fault::Empty)) {
                        Some(_) => Ok($response::default()),
                        None => self.inner.$method(call, request).await,
                    }
                }
            )*
        }
    };
}

empty_responses! {
    upgrade_resource_state "UpgradeResourceState" (UpgradeResourceStateRequest) -> UpgradeResourceStateResponse;
    read_resource "ReadResource" (ReadResourceRequest) -> ReadResourceResponse;
    plan_resource_change "PlanResourceChange" (PlanResourceChangeRequest) -> PlanResourceChangeResponse;
    apply_resource_change "ApplyResourceChange" (ApplyResourceChangeRequest) -> ApplyResourceChangeResponse;
    import_resource_state "ImportResourceState" (ImportResourceStateRequest) -> ImportResourceStateResponse;
    read_data_source "ReadDataSource" (ReadDataSourceRequest) -> ReadDataSourceResponse;
    open_ephemeral_resource "OpenEphemeralResource" (OpenEphemeralResourceRequest) -> OpenEphemeralResourceResponse;
    call_function "CallFunction" (CallFunctionRequest) -> CallFunctionResponse;
}

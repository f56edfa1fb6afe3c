//! The provider that `cargo xtask bench framework` measures. It does no work, and its schema must match that of
//! `tests/tools/bench-provider/main.go`, which uses terraform-plugin-framework.

use std::collections::{BTreeMap, BTreeSet};
use std::process::ExitCode;
use std::sync::Arc;

use denobridge_framework::prelude::*;
use denobridge_terraform::{ServeOptions, refuse_direct_start, serve, started_by_host};

/// The number of `bench_thing_*` resource types.
const RESOURCE_TYPE_COUNT: usize = 500;

/// An empty model.
#[derive(Model)]
struct EmptyModel {}

/// A resource without attributes, which isolates the framework's overhead.
struct EmptyResource;

#[resource]
impl Resource for EmptyResource {
    type Model = EmptyModel;

    async fn create(&self, _: &Context, request: CreateRequest<'_, Self>) -> Outcome<EmptyModel> {
        Ok(request.plan)
    }

    async fn read(&self, _: &Context, request: ReadRequest<'_, Self>) -> Result<Option<EmptyModel>, Failure> {
        Ok(Some(request.state))
    }

    async fn update(&self, _: &Context, request: UpdateRequest<'_, Self>) -> Outcome<EmptyModel> {
        Ok(request.plan)
    }

    async fn delete(&self, _: &Context, _: DeleteRequest<'_, Self>) -> Result<(), Failure> {
        Ok(())
    }
}

/// A thing.
#[derive(Model)]
struct ThingModel {
    /// The identifier.
    #[tf(computed, keep)]
    id: Tf<String>,
    /// The display name.
    #[tf(required)]
    name: Tf<String>,
    /// The purpose.
    description: Tf<String>,
    /// The size.
    size: Tf<i64>,
    /// Whether the thing is enabled.
    enabled: Tf<bool>,
    /// The listening ports.
    ports: Tf<Vec<Tf<i64>>>,
    /// The member names.
    members: Tf<BTreeSet<String>>,
    /// The tags.
    tags: Tf<BTreeMap<String, Tf<String>>>,
    /// The network endpoint.
    endpoint: Tf<Endpoint>,
}

#[derive(Model)]
struct Endpoint {
    /// The host name.
    #[tf(required)]
    host: Tf<String>,
    /// The port number.
    port: Tf<i64>,
}

/// A resource of ordinary size.
struct ThingResource;

#[resource]
impl Resource for ThingResource {
    type Model = ThingModel;

    async fn create(&self, _: &Context, request: CreateRequest<'_, Self>) -> Outcome<ThingModel> {
        let id = request.plan.name.require()?.clone();
        Ok(ThingModel { id: id.into(), ..request.plan })
    }

    async fn read(&self, _: &Context, request: ReadRequest<'_, Self>) -> Result<Option<ThingModel>, Failure> {
        Ok(Some(request.state))
    }

    async fn update(&self, _: &Context, request: UpdateRequest<'_, Self>) -> Outcome<ThingModel> {
        Ok(request.plan)
    }

    async fn delete(&self, _: &Context, _: DeleteRequest<'_, Self>) -> Result<(), Failure> {
        Ok(())
    }
}

fn build_provider() -> Result<impl denobridge_core::Provider, BuildError> {
    let mut builder = ProviderBuilder::new("bench").add_resource("bench_empty", EmptyResource);
    for number in 0..RESOURCE_TYPE_COUNT {
        builder = builder.add_resource(format!("bench_thing_{number:03}"), ThingResource);
    }
    builder.build()
}

#[tokio::main]
async fn main() -> ExitCode {
    if !started_by_host() {
        return refuse_direct_start("terraform-provider-bench");
    }

    let provider = match build_provider() {
        Ok(provider) => Arc::new(provider),
        Err(error) => return report_failure(&error),
    };

    match serve(provider, ServeOptions::new("registry.terraform.io/denobridge/bench")).await {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => report_failure(&error),
    }
}

fn report_failure(error: &dyn std::error::Error) -> ExitCode {
    eprintln!("{error}");
    ExitCode::FAILURE
}

//! Tests the field options and handler conveniences as a provider author uses them.
#![allow(clippy::unwrap_used, clippy::panic)]

mod editions;
mod failures;
mod flatten;
mod hook_replacements;
mod identities;
mod ignored_values;
mod imports;
mod json_configs;
mod plan_hooks;
mod plans;
mod present_outputs;
mod recorded_creates;
mod settings;
mod stored_state;
mod timeouts;
mod unknowns;
mod validation;
mod write_only;

use std::sync::Arc;

use denobridge_core::cty::{Type, json};
use denobridge_core::planning::{Action, with_elements};
use denobridge_core::provider::Layered;
use denobridge_core::provider::reencode::Reencode;
use denobridge_framework::Edition;
use denobridge_framework::host::{Host, HostOptions, ResourceState};
use denobridge_framework::prelude::*;
use serde_json::Value as Json;

/// A configuration in which `"?"` is unknown.
fn config(json: &Json) -> Value {
    fn mark_unknowns(value: &Value) -> Value {
        match value.as_str() {
            Some("?") => Value::unknown(Type::Dynamic),
            _ => with_elements(value, value.children().map(mark_unknowns).collect()),
        }
    }
    mark_unknowns(&json::from_json(json, &json::implied_type(json)).unwrap())
}

fn to_json(value: &Value) -> Json {
    json::to_json(value, &value.ty()).unwrap()
}

/// A resource whose server passes each object through a function.
struct EchoResource<M>(fn(M) -> M);

#[resource]
impl<M: Model> Resource for EchoResource<M> {
    type Model = M;

    async fn create(&self, _: &Context, request: CreateRequest<'_, Self>) -> Outcome<M> {
        Ok(self.0(request.plan))
    }

    async fn read(&self, _: &Context, request: ReadRequest<'_, Self>) -> Result<Option<M>, Failure> {
        Ok(Some(self.0(request.state)))
    }

    async fn update(&self, context: &Context, request: UpdateRequest<'_, Self>) -> Outcome<M> {
        self.create(context, request.into()).await
    }

    async fn delete(&self, _: &Context, _: DeleteRequest<'_, Self>) -> Result<(), Failure> {
        Ok(())
    }
}

fn provider(resource: impl Resource) -> ProviderBuilder {
    ProviderBuilder::new("test").edition(Edition::V3).add_resource("test_thing", resource)
}

fn build_error<M: Model>() -> String {
    provider(EchoResource::<M>(|model| model)).build().err().unwrap().to_string()
}

async fn start_host(provider: ProviderBuilder) -> Host {
    let provider = Layered(Reencode::new(Arc::new(provider.build().unwrap())));
    Host::start(Arc::new(provider), HostOptions::default()).await.unwrap()
}

/// Applies each configuration in turn, and checks its action. Returns the last state.
async fn apply_steps(host: &Host, steps: &[(Json, Action)]) -> ResourceState {
    let (resource, mut state) = (host.resource("test_thing", "one").unwrap(), None);
    for (written, expected) in steps {
        let converged = resource.converge(&config(written), state.as_ref()).await.expect_some();
        assert_eq!(converged.action, *expected, "{written}");
        state = Some(converged.state);
    }
    state.unwrap()
}

//! The managed resource.

use async_trait::async_trait;
use denobridge_core::cty::{Type, Value};
use denobridge_core::schema::{IdentityAttribute, IdentitySchema, Schema};
use denobridge_core::{Diagnostic, Diagnostics};
use denobridge_framework::erased::*;
use denobridge_framework::{Context, PlanEdit};
use serde_json::json;

use super::components::{fill_computed, get_behavior, run_behavior};
use super::{attribute, component_schema};

/// `does`, `secret`, `id`, `key` and the write-only `password`.
pub(super) struct TestResource;

/// One of its objects.
pub(super) fn resource_state(secret: Option<Value>, id: Value) -> Value {
    let null = || Value::null(Type::String);
    let secret = secret.unwrap_or_else(null);
    Value::object([("does", null()), ("secret", secret), ("id", id), ("key", null()), ("password", null())])
}

/// Stores `does` in the private data, for delete and read.
fn applied_state(planned: Value) -> Value {
    fill_computed(planned)
}

#[async_trait]
impl ErasedResource for TestResource {
    fn schema(&self) -> Schema {
        component_schema(vec![attribute("password", |a| (a.optional, a.write_only) = (true, true))])
    }

    async fn validate(&self, _: &Context, config: &Value) -> Diagnostics {
        if get_behavior(config) == "panic in validation" {
            panic!("deliberate")
        }
        Diagnostics::new()
    }

    fn identity_schema(&self) -> Option<IdentitySchema> {
        let id = IdentityAttribute {
            name: "id".into(),
            ty: Type::String,
            required_for_import: true,
            optional_for_import: false,
            description: String::new(),
        };
        Some(IdentitySchema { version: 1, attributes: vec![id] })
    }

    async fn modify_plan(&self, _: &Context, plan: &mut PlanEdit) -> Diagnostics {
        if get_behavior(plan.planned()) == "panic in planning" {
            panic!("deliberate")
        }
        Diagnostics::new()
    }

    async fn create(&self, context: &Context, request: Create<'_>) -> Outcome {
        if get_behavior(&request.config) == "slow" {
            context.call().log(denobridge_core::call::LogLevel::Info, "kinds", "waiting to be stopped");
            context.call().cancellation().cancelled().await;
            let stopped = Diagnostic::error("stopped", "The object is there in part.");
            return Outcome { state: Some(applied_state(request.planned)), diagnostics: stopped.into() };
        }
        let diagnostics = run_behavior(context, &request.config);
        if let Err(error) = request.private.set("secret", &request.config.attribute("password").and_then(Value::as_str))
        {
            return Outcome::failed(Diagnostic::error("", error.to_string()));
        }
        Outcome { state: Some(applied_state(request.planned)), diagnostics }
    }

    async fn read(&self, context: &Context, request: Read<'_>) -> Outcome {
        let diagnostics = run_behavior(context, &request.state);
        Outcome { state: Some(request.state), diagnostics }
    }

    async fn update(&self, context: &Context, request: Update<'_>) -> Outcome {
        let diagnostics = run_behavior(context, &request.config);
        Outcome { state: Some(applied_state(request.planned)), diagnostics }
    }

    async fn delete(&self, context: &Context, request: Delete<'_>) -> Diagnostics {
        run_behavior(context, &request.prior)
    }

    async fn import(&self, context: &Context, request: Import<'_>) -> Outcome {
        let ImportTarget::Id(id) = request.target;
        let diagnostics = run_behavior(context, &Value::object([("does", Value::string(id))]));
        Outcome { state: Some(fill_computed(resource_state(None, Value::string(id)))), diagnostics }
    }

    async fn upgrade_identity(&self, _: &Context, request: UpgradeIdentity) -> Result<Value, Diagnostics> {
        if request.identity["id"] == json!("panic") {
            panic!("deliberate")
        }
        Ok(Value::object([("id", Value::string(request.identity["id"].as_str().unwrap_or_default()))]))
    }

    fn move_sources(&self) -> Vec<MoveSource> {
        vec![MoveSource::of_type("old_thing")]
    }

    async fn take_over(&self, _: &Context, request: Move<'_>) -> Outcome {
        let secret = &request.state["secret"];
        if request.state["does"] == json!("panic") {
            panic!("deliberate, with {secret}")
        }
        if request.state["does"] == json!("fail") {
            return Outcome::failed(Diagnostic::error("", format!("cannot use {secret}")));
        }
        Outcome::of(fill_computed(resource_state(
            request.state["secret"].as_str().map(Value::string),
            Value::string("1"),
        )))
    }

    fn generates_config(&self) -> bool {
        true
    }

    async fn generate_config(&self, context: &Context, state: Value) -> Outcome {
        let diagnostics = run_behavior(context, &state);
        let null = || Value::null(Type::String);
        let config = state.with_attribute("id", null()).with_attribute("key", null());
        Outcome { state: Some(config), diagnostics }
    }

    async fn upgrade(&self, context: &Context, request: Upgrade) -> Outcome {
        let part = |name: &str| Value::string(request.state[name].as_str().unwrap_or_default());
        let secret = Some(part("secret"));
        let diagnostics = run_behavior(context, &Value::object(["does", "secret"].map(|name| (name, part(name)))));
        Outcome { state: Some(fill_computed(resource_state(secret, Value::string("1")))), diagnostics }
    }
}

//! The components that are not managed resources.

use std::time::{Duration, SystemTime};

use async_trait::async_trait;
use denobridge_core::call::LogLevel;
use denobridge_core::cty::{Type, Value};
use denobridge_core::schema::{FunctionParameter, FunctionSignature, Schema};
use denobridge_core::{Diagnostic, Diagnostics};
use denobridge_framework::erased::*;
use denobridge_framework::provider::Configured;
use denobridge_framework::{ConfigureContext, Context, PrivateData};

use super::component_schema;

/// The generated secret.
const GENERATED_SECRET: &str = "c4nary-made";

pub(super) fn str_or_empty(value: Option<&Value>) -> &str {
    value.and_then(Value::as_str).unwrap_or_default()
}

pub(super) fn get_behavior(value: &Value) -> &str {
    str_or_empty(value.attribute("does"))
}

/// The configuration with computed attributes filled in.
pub(super) fn fill_computed(config: Value) -> Value {
    config.with_attribute("id", Value::string("1")).with_attribute("key", Value::string(GENERATED_SECRET))
}

/// Formats the secrets in a value, as a careless provider might in a message.
fn format_secrets(value: &Value) -> String {
    let parts = value.as_entries().into_iter().flatten();
    parts.map(|(name, value)| format!(" {name}={}", value.as_str().unwrap_or_default())).collect()
}

/// Runs before each operation: logs, then panics or fails if configured to.
pub(super) fn run_behavior(context: &Context, value: &Value) -> Diagnostics {
    let secrets = format_secrets(value);
    context.call().log(LogLevel::Trace, "kinds", &format!("working with{secrets}"));
    match get_behavior(value) {
        "panic" => panic!("deliberate, with{secrets}"),
        "fail" => Diagnostic::error("", format!("cannot use{secrets}")).into(),
        _ => Diagnostics::new(),
    }
}

pub(super) async fn configure(context: ConfigureContext) -> Configured {
    let secrets = format_secrets(&context.config);
    context.call.log(LogLevel::Trace, "kinds", &format!("configured with{secrets}"));
    match get_behavior(&context.config) {
        "panic" => panic!("deliberate, with{secrets}"),
        "fail" => Configured { diagnostics: Diagnostic::error("", secrets).into(), ..Configured::default() },
        _ => Configured::default(),
    }
}

pub(super) fn shout_signature() -> FunctionSignature {
    let text = FunctionParameter {
        name: "text".into(),
        ty: Type::String,
        allow_null: false,
        allow_unknown: false,
        description: "".into(),
    };
    FunctionSignature {
        parameters: vec![text],
        variadic: None,
        returns: Type::String,
        summary: "Shouts".to_owned(),
        description: "".into(),
        deprecation: None,
    }
}

/// Whether a validation is to panic: the other components panic later.
fn validate_config(config: &Value) -> Diagnostics {
    if get_behavior(config) == "panic in validation" {
        panic!("deliberate, with{}", format_secrets(config))
    }
    Diagnostics::new()
}

pub(super) struct LookupDataSource;

#[async_trait]
impl ErasedDataSource for LookupDataSource {
    fn schema(&self) -> Schema {
        component_schema(Vec::new())
    }

    async fn validate(&self, _: &Context, config: &Value) -> Diagnostics {
        validate_config(config)
    }

    async fn read(&self, context: &Context, config: Value) -> ReadResult {
        let diagnostics = run_behavior(context, &config);
        ReadResult { state: Some(fill_computed(config)), deferred: None, diagnostics }
    }
}

pub(super) struct TokenResource;

impl TokenResource {
    fn run_stored_behavior(&self, context: &Context, private: &PrivateData) -> Diagnostics {
        let word: String = private.get("does").ok().flatten().unwrap_or_default();
        run_behavior(context, &Value::object([("does", Value::string(word.trim_start_matches("later ")))]))
    }
}

#[async_trait]
impl ErasedEphemeralResource for TokenResource {
    fn schema(&self) -> Schema {
        component_schema(Vec::new())
    }

    async fn validate(&self, _: &Context, config: &Value) -> Diagnostics {
        validate_config(config)
    }

    async fn open(&self, context: &Context, config: Value, private: &mut PrivateData) -> OpenResult {
        let diagnostics = run_behavior(context, &config);
        let kept =
            private.set("does", &get_behavior(&config)).and_then(|()| private.set("secret", &format_secrets(&config)));
        if let Err(error) = kept {
            return OpenResult {
                diagnostics: Diagnostic::error("", error.to_string()).into(),
                ..OpenResult::default()
            };
        }
        let renew_at = Some(SystemTime::UNIX_EPOCH + Duration::from_secs(60));
        OpenResult { result: Some(fill_computed(config)), renew_at, deferred: None, diagnostics }
    }

    async fn renew(&self, context: &Context, private: &mut PrivateData) -> RenewResult {
        RenewResult { renew_at: None, diagnostics: self.run_stored_behavior(context, private) }
    }

    async fn close(&self, context: &Context, private: &PrivateData) -> Diagnostics {
        self.run_stored_behavior(context, private)
    }
}

pub(super) struct RebootAction;

#[async_trait]
impl ErasedAction for RebootAction {
    fn schema(&self) -> Schema {
        component_schema(Vec::new())
    }

    async fn validate(&self, _: &Context, config: &Value) -> Diagnostics {
        validate_config(config)
    }

    async fn plan(&self, _: &Context, config: &Value) -> ActionPlan {
        if get_behavior(config) == "panic in planning" {
            panic!("deliberate, with{}", format_secrets(config))
        }
        ActionPlan::default()
    }

    async fn invoke(&self, context: &Context, config: Value, progress: &Progress) -> Diagnostics {
        progress.report(format!("going on with{}", format_secrets(&config)));
        if get_behavior(&config) == "slow" {
            context.call().cancellation().cancelled().await;
            return Diagnostic::error("stopped", "").into();
        }
        run_behavior(context, &config)
    }
}

pub(super) struct TestListResource;

#[async_trait]
impl ErasedListResource for TestListResource {
    fn schema(&self) -> Schema {
        component_schema(Vec::new())
    }

    async fn validate(&self, _: &Context, config: &Value) -> Diagnostics {
        validate_config(config)
    }

    async fn list(&self, context: &Context, query: ListQuery, sink: &ListSink) -> Diagnostics {
        for number in 0..3 {
            let id = Value::string(number.to_string());
            let object = super::resource::resource_state(query.config.attribute("secret").cloned(), id.clone());
            let listed = ListItem {
                identity: Value::object([("id", id)]),
                display_name: format!("thing {number}"),
                object: query.include_object.then_some(object),
                diagnostics: Diagnostics::new(),
            };
            if !sink.push(listed).await {
                break;
            }
        }
        run_behavior(context, &query.config)
    }
}

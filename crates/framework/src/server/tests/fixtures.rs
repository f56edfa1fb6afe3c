//! A provider with one component of every kind, each of which does what its configuration's `does` says.

use std::collections::BTreeMap;
use std::sync::Mutex;
use std::time::{Duration, SystemTime};

use async_trait::async_trait;
use bytes::Bytes;
use denobridge_core::cty::{Type, Value};
use denobridge_core::provider::*;
use denobridge_core::schema::{
    Attribute, Block, FunctionParameter, FunctionSignature, IdentityAttribute, IdentitySchema, Schema,
};
use denobridge_core::{Diagnostic, Diagnostics};

use crate::erased::*;
use crate::{Context, PrivateData, ProviderBuilder};

/// A text that must never be seen.
pub(crate) const CANARY: &str = "canary-8f1d";

pub(crate) fn attribute(name: &str, change: impl FnOnce(&mut Attribute)) -> Attribute {
    let mut attribute = Attribute::new(name, Type::String);
    change(&mut attribute);
    attribute
}

/// `does` and `secret` are configured, `id` is computed.
pub(crate) fn schema() -> Schema {
    let attributes = vec![
        attribute("does", |a| a.required = true),
        attribute("secret", |a| (a.optional, a.sensitive) = (true, true)),
        attribute("id", |a| a.computed = true),
    ];
    Schema { version: 2, block: Block { attributes, ..Block::default() } }
}

pub(crate) fn config(does: &str) -> Value {
    object_value(does, Value::null(Type::String))
}

pub(crate) fn object_value(does: &str, id: Value) -> Value {
    Value::object([("does", Value::string(does)), ("secret", Value::string(CANARY)), ("id", id)])
}

pub(crate) fn with_id(config: &Value) -> Value {
    config.clone().with_attribute("id", Value::string("1"))
}

pub(crate) fn behavior_of(value: &Value) -> String {
    value.attribute("does").and_then(Value::as_str).unwrap_or_default().to_owned()
}

/// What every component does before its work: panic, fail or tell a secret.
pub(crate) fn inject_failure(word: &str) -> Diagnostics {
    match word {
        "panic" => panic!("deliberate"),
        "fail" => Diagnostic::error("", format!("cannot use {CANARY}")).into(),
        _ => Diagnostics::new(),
    }
}

pub(crate) fn validate_config(config: &Value) -> Diagnostics {
    match behavior_of(config).as_str() {
        "panic in validate" => panic!("deliberate"),
        "invalid" => Diagnostic::error("invalid", format!("not {CANARY}")).into(),
        _ => Diagnostics::new(),
    }
}

pub(crate) struct TestDataSource;

#[async_trait]
impl ErasedDataSource for TestDataSource {
    fn schema(&self) -> Schema {
        schema()
    }

    async fn validate(&self, _: &Context, config: &Value) -> Diagnostics {
        validate_config(config)
    }

    async fn read(&self, context: &Context, config: Value) -> ReadResult {
        match behavior_of(&config).as_str() {
            "unknown" => ReadResult::of(config.with_attribute("id", Value::unknown(Type::String))),
            "null" => ReadResult::of(Value::null(config.ty())),
            "defer" => ReadResult { deferred: Some(Deferred::AbsentPrerequisite), ..ReadResult::default() },
            "meta" => {
                let meta = context.provider_meta().and_then(|meta| meta.attribute("team")).cloned();
                ReadResult::of(config.with_attribute("id", meta.unwrap_or_else(|| Value::string("none"))))
            }
            word => ReadResult { state: Some(with_id(&config)), diagnostics: inject_failure(word), deferred: None },
        }
    }
}

pub(crate) struct TestEphemeralResource;

#[async_trait]
impl ErasedEphemeralResource for TestEphemeralResource {
    fn schema(&self) -> Schema {
        schema()
    }

    async fn validate(&self, _: &Context, config: &Value) -> Diagnostics {
        validate_config(config)
    }

    async fn open(&self, _: &Context, config: Value, private: &mut PrivateData) -> OpenResult {
        let word = behavior_of(&config);
        private.set("word", &word).unwrap();
        let renew_at = Some(SystemTime::UNIX_EPOCH + Duration::from_secs(60));
        let result = if word == "other" {
            with_id(&config).with_attribute("does", Value::string("?"))
        } else {
            with_id(&config)
        };
        OpenResult { result: Some(result), renew_at, deferred: None, diagnostics: inject_failure(&word) }
    }

    async fn renew(&self, _: &Context, private: &mut PrivateData) -> RenewResult {
        let word: String = private.get("word").unwrap().unwrap();
        private.set("renewed", &true).unwrap();
        RenewResult { renew_at: None, diagnostics: inject_failure(word.trim_start_matches("later ")) }
    }

    async fn close(&self, _: &Context, private: &PrivateData) -> Diagnostics {
        let word: String = private.get("word").unwrap().unwrap();
        inject_failure(word.trim_start_matches("later "))
    }
}

pub(crate) struct TestAction;

#[async_trait]
impl ErasedAction for TestAction {
    fn schema(&self) -> Schema {
        schema()
    }

    async fn validate(&self, _: &Context, config: &Value) -> Diagnostics {
        validate_config(config)
    }

    async fn plan(&self, _: &Context, config: &Value) -> ActionPlan {
        let deferred = match behavior_of(config).as_str() {
            "defer" => Some(Deferred::ProviderConfigUnknown),
            "defer wrongly" => Some(Deferred::AbsentPrerequisite),
            _ => None,
        };
        ActionPlan { deferred, diagnostics: inject_failure(&behavior_of(config)) }
    }

    async fn invoke(&self, context: &Context, config: Value, progress: &Progress) -> Diagnostics {
        progress.report("one");
        tokio::task::yield_now().await;
        progress.report(format!("two {CANARY}"));
        if behavior_of(&config) == "slow" {
            context.call().cancellation().cancelled().await;
            return Diagnostic::error("stopped", "").into();
        }
        inject_failure(&behavior_of(&config))
    }
}

pub(crate) struct TestListResource;

#[async_trait]
impl ErasedListResource for TestListResource {
    fn schema(&self) -> Schema {
        let attributes = vec![attribute("does", |a| a.required = true)];
        Schema { version: 0, block: Block { attributes, ..Block::default() } }
    }

    async fn validate(&self, _: &Context, config: &Value) -> Diagnostics {
        validate_config(config)
    }

    async fn list(&self, _: &Context, query: ListQuery, sink: &ListSink) -> Diagnostics {
        for number in 0..5 {
            let identity = Value::object([("id", Value::string(number.to_string()))]);
            let identity =
                if behavior_of(&query.config) == "no identity" { Value::null(identity.ty()) } else { identity };
            let object = query.include_object.then(|| object_value("x", Value::string(number.to_string())));
            let display_name = format!("thing {number}");
            let listed = ListItem { identity, display_name, object, diagnostics: Diagnostics::new() };
            if !sink.push(listed).await {
                return Diagnostics::new();
            }
        }
        inject_failure(&behavior_of(&query.config))
    }
}

#[derive(Default)]
pub(crate) struct TestStateStore {
    pub(crate) word: Mutex<String>,
    pub(crate) states: Mutex<BTreeMap<String, Bytes>>,
}

impl TestStateStore {
    fn inject_failure(&self) -> Diagnostics {
        let word = self.word.lock().unwrap().clone();
        inject_failure(word.trim_start_matches("later "))
    }

    fn fail_or<T>(&self, result: T) -> Result<T, Diagnostics> {
        let diagnostics = self.inject_failure();
        if diagnostics.has_errors() { Err(diagnostics) } else { Ok(result) }
    }
}

#[async_trait]
impl ErasedStateStore for TestStateStore {
    fn schema(&self) -> Schema {
        schema()
    }

    async fn validate(&self, _: &Context, config: &Value) -> Diagnostics {
        validate_config(config)
    }

    async fn configure(&self, _: &Context, config: Value) -> Diagnostics {
        *self.word.lock().unwrap() = behavior_of(&config);
        inject_failure(&behavior_of(&config))
    }

    async fn read(&self, _: &Context, state_id: &str) -> Result<Option<Bytes>, Diagnostics> {
        let state = self.states.lock().unwrap().get(state_id).cloned();
        self.fail_or(state)
    }

    async fn write(&self, _: &Context, state_id: &str, state: Bytes) -> Diagnostics {
        self.states.lock().unwrap().insert(state_id.to_owned(), state);
        self.inject_failure()
    }

    async fn lock(&self, _: &Context, state_id: &str, operation: &str) -> Result<String, Diagnostics> {
        self.fail_or(format!("{state_id} for {operation}"))
    }

    async fn unlock(&self, _: &Context, _: &str, lock_id: &str) -> Diagnostics {
        if lock_id.is_empty() { Diagnostic::error("no lock", "").into() } else { self.inject_failure() }
    }

    async fn list(&self, _: &Context) -> Result<Vec<String>, Diagnostics> {
        let names = self.states.lock().unwrap().keys().cloned().collect();
        self.fail_or(names)
    }

    async fn delete(&self, _: &Context, state_id: &str) -> Diagnostics {
        self.states.lock().unwrap().remove(state_id);
        self.inject_failure()
    }
}

/// A resource with an identity that reads as it is.
#[derive(Default)]
pub(crate) struct TestResource {
    pub(crate) identity: bool,
}

#[async_trait]
impl ErasedResource for TestResource {
    fn schema(&self) -> Schema {
        schema()
    }

    async fn validate(&self, _: &Context, config: &Value) -> Diagnostics {
        validate_config(config)
    }

    fn identity_schema(&self) -> Option<IdentitySchema> {
        let id = IdentityAttribute {
            name: "id".into(),
            ty: Type::String,
            required_for_import: true,
            optional_for_import: false,
            description: String::new(),
        };
        self.identity.then(|| IdentitySchema { version: 1, attributes: vec![id] })
    }

    async fn modify_plan(&self, _: &Context, plan: &mut crate::PlanEdit) -> Diagnostics {
        inject_failure(behavior_of(plan.planned()).trim_start_matches("plan "))
    }

    async fn create(&self, _: &Context, request: Create<'_>) -> Outcome {
        let diagnostics = inject_failure(&behavior_of(&request.config));
        Outcome { state: (!diagnostics.has_errors()).then(|| with_id(&request.planned)), diagnostics }
    }

    async fn read(&self, context: &Context, request: Read<'_>) -> Outcome {
        match behavior_of(&request.state).as_str() {
            "rename" => Outcome::of(request.state.with_attribute("id", Value::string("2"))),
            "wait" => {
                context.call().cancellation().cancelled().await;
                Outcome::of(request.state)
            }
            word => Outcome { diagnostics: inject_failure(word), state: Some(request.state) },
        }
    }

    async fn update(&self, _: &Context, request: Update<'_>) -> Outcome {
        let diagnostics = inject_failure(&behavior_of(&request.config));
        Outcome { state: Some(request.planned), diagnostics }
    }

    async fn delete(&self, _: &Context, request: Delete<'_>) -> Diagnostics {
        inject_failure(&behavior_of(&request.prior))
    }

    async fn import(&self, _: &Context, request: Import<'_>) -> Outcome {
        let ImportTarget::Id(id) = request.target;
        Outcome { diagnostics: inject_failure(id), state: Some(object_value("x", Value::string(id))) }
    }

    async fn import_by_identity(&self, _: &Context, request: ImportIdentity<'_>) -> Outcome {
        let id = request.identity.attribute("id").unwrap().clone();
        Outcome { diagnostics: inject_failure(id.as_str().unwrap()), state: Some(object_value("x", id)) }
    }

    async fn upgrade_identity(&self, _: &Context, request: UpgradeIdentity) -> Result<Value, Diagnostics> {
        let name = request.identity["name"].as_str().unwrap();
        inject_failure(name);
        Ok(Value::object([("id", Value::string(name))]))
    }

    async fn defer(&self, _: &Context, value: Option<&Value>) -> Option<Deferred> {
        value.is_some_and(|value| behavior_of(value) == "defer").then_some(Deferred::ResourceConfigUnknown)
    }

    fn move_sources(&self) -> Vec<MoveSource> {
        let named = MoveSource { provider_address: Some("other/old".to_owned()), ..MoveSource::of_type("old_thing") };
        vec![named, MoveSource::of_type("panic")]
    }

    async fn take_over(&self, _: &Context, request: Move<'_>) -> Outcome {
        inject_failure(request.type_name);
        request.private.set("from", &request.type_name).unwrap();
        Outcome::of(object_value("moved", Value::string(request.state["name"].as_str().unwrap())))
    }

    async fn generate_config(&self, _: &Context, state: Value) -> Outcome {
        inject_failure(&behavior_of(&state));
        Outcome::of(crate::plan::config_of(&self.schema().block, &state))
    }

    fn state_upgrades(&self) -> StateUpgrades {
        StateUpgrades::default()
            .from_version(0, |mut state| {
                inject_failure(state["was"].as_str().unwrap_or_default());
                state["v1"] = state["was"].take();
                Ok(state)
            })
            .from_version(1, |mut state| {
                state["does"] = state["v1"].take();
                Ok(state)
            })
    }
}

fn parameter(name: &str, ty: Type) -> FunctionParameter {
    FunctionParameter { name: name.into(), ty, allow_null: false, allow_unknown: false, description: "".into() }
}

/// `repeat(text, count, rest...)`.
pub(crate) fn repeat_signature() -> FunctionSignature {
    FunctionSignature {
        parameters: vec![parameter("text", Type::String), parameter("count", Type::Number)],
        variadic: Some(parameter("rest", Type::String)),
        returns: Type::String,
        summary: "Repeats".to_owned(),
        description: "".into(),
        deprecation: None,
    }
}

pub(crate) fn repeat(arguments: Vec<Value>) -> Result<Value, FunctionError> {
    let text = arguments[0].as_str().unwrap();
    match text {
        "panic" => panic!("deliberate"),
        "number" => Ok(Value::number(1)),
        "wrong rest" => Err(argument_error(3, "not that")),
        _ => {
            let count: usize = arguments[1].as_number().unwrap().to_string().parse().unwrap();
            Ok(Value::string(text.repeat(count)))
        }
    }
}

pub(crate) fn builder() -> ProviderBuilder {
    let team = attribute("team", |a| a.optional = true);
    let meta = Schema { version: 0, block: Block { attributes: vec![team], ..Block::default() } };
    ProviderBuilder::new("test")
        .meta_schema(meta)
        .resource("test_object", Box::new(TestResource { identity: true }))
        .resource("test_plain", Box::new(TestResource::default()))
        .data_source("test_lookup", Box::new(TestDataSource))
        .ephemeral_resource("test_token", Box::new(TestEphemeralResource))
        .action("test_reboot", Box::new(TestAction))
        .list_resource("test_object", Box::new(TestListResource))
        .state_store("test_store", Box::<TestStateStore>::default())
        .function("repeat", function(repeat_signature(), repeat))
        .function("repeat_later", async_function(repeat_signature(), async |arguments| repeat(arguments)))
}

pub(crate) fn provider() -> impl denobridge_core::Provider {
    builder().build().unwrap()
}

pub(crate) fn format_diagnostics(diagnostics: &Diagnostics) -> String {
    diagnostics.iter().map(|diagnostic| format!("{}: {}\n", diagnostic.summary, diagnostic.detail)).collect()
}

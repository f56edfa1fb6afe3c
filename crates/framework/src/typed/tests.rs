mod components;
mod functions;
mod precision;
mod upgrades;

use std::sync::Arc;

use denobridge_core::cty::{Type, Value};
use denobridge_core::planning::Action;
use denobridge_core::schema::Schema;

use super::changes;
use crate::host::{Host, HostOptions, Step};
use crate::prelude::*;
use crate::schema::{SchemaProblemKind, list, number, resource as resource_schema, string};

#[derive(Model)]
struct Thing {
    #[tf(computed, keep)]
    id: Tf<String>,
    #[tf(required)]
    name: Tf<String>,
}

/// Only what must be written.
struct ThingResource;

#[resource]
impl Resource for ThingResource {
    type Model = Thing;
    type Private = u32;

    async fn create(&self, _: &Context, request: CreateRequest<'_, Self>) -> Outcome<Thing> {
        *request.private += 1;
        let thing = Thing { id: "id-1".into(), ..request.plan };
        if thing.name.require()? == "half" {
            return Err(Failure::new("Half made", "The rest is missing.").with_partial_state(thing));
        }
        Ok(thing)
    }

    async fn read(&self, _: &Context, request: ReadRequest<'_, Self>) -> Result<Option<Thing>, Failure> {
        Ok(Some(Thing { name: format!("made {} times", request.private).into(), ..request.state }))
    }

    async fn delete(&self, _: &Context, _: DeleteRequest<'_, Self>) -> Result<(), Failure> {
        Ok(())
    }
}

async fn start_host() -> Host {
    let provider = ProviderBuilder::new("test").add_resource("test_thing", ThingResource).build().unwrap();
    Host::start(Arc::new(provider), HostOptions::default()).await.unwrap()
}

fn named_config(name: &str) -> Value {
    Value::object([("name", Value::string(name))])
}

fn expect_success<T>(step: Step<T>) -> T {
    assert!(!step.report.failed(), "{:?}", step.report);
    step.value
}

#[tokio::test]
async fn defaults_to_replacement_and_import_by_id() {
    let host = start_host().await;
    let thing = host.resource("test_thing", "one").unwrap();
    let config = thing.config(&named_config("a")).unwrap();
    let plan = expect_success(thing.plan(&config, None).await).unwrap();
    let state = expect_success(thing.apply(&plan, &config).await).unwrap();
    let refreshed = expect_success(thing.refresh(&state).await).unwrap();
    assert_eq!(refreshed.value.attribute("name"), Some(&Value::string("made 1 times")), "private data were kept");

    let config = thing.config(&named_config("b")).unwrap();
    let plan = expect_success(thing.plan(&config, Some(&state)).await).unwrap();
    assert_eq!(plan.action, Action::Replace);
    assert_eq!(plan.requires_replace, [Path::root().attribute("name")]);

    let imported = expect_success(thing.import("id-7").await).unwrap();
    assert_eq!(imported.value.attribute("id"), Some(&Value::string("id-7")));

    let mut stored = thing.store(&state).unwrap();
    stored.attributes["gone"] = serde_json::json!(1);
    assert_eq!(expect_success(thing.load(&stored).await).unwrap().value, state.value);
}

#[tokio::test]
async fn partial_create_keeps_tainted_state() {
    let host = start_host().await;
    let thing = host.resource("test_thing", "one").unwrap();
    let config = thing.config(&named_config("half")).unwrap();
    let plan = expect_success(thing.plan(&config, None).await).unwrap();
    let step = thing.apply(&plan, &config).await;
    assert_eq!(step.report.diagnostics.errors().next().unwrap().summary, "Half made");
    assert!(step.value.unwrap().tainted);
}

struct CustomSchemaResource(Schema);

#[resource]
impl Resource for CustomSchemaResource {
    type Model = Thing;

    fn schema(&self) -> Schema {
        self.0.clone()
    }

    async fn create(&self, _: &Context, request: CreateRequest<'_, Self>) -> Outcome<Thing> {
        Ok(request.plan)
    }

    async fn read(&self, _: &Context, request: ReadRequest<'_, Self>) -> Result<Option<Thing>, Failure> {
        Ok(Some(request.state))
    }

    async fn delete(&self, _: &Context, _: DeleteRequest<'_, Self>) -> Result<(), Failure> {
        Ok(())
    }
}

#[test]
fn reports_all_schema_model_mismatches() {
    let schema = resource_schema([number("id").computed(), list("Tags", Type::Dynamic)]).build();
    let error =
        ProviderBuilder::new("test").add_resource("test_thing", CustomSchemaResource(schema)).build().err().unwrap();
    let BuildError::Schema { problems, .. } = &error else { panic!("{error}") };
    let errors: Vec<(String, SchemaProblemKind)> =
        problems.iter().map(|problem| (problem.path.to_string(), problem.fault.clone())).collect();
    let at = |path: &str, fault| (path.to_owned(), fault);
    assert_eq!(
        errors,
        [
            at("Tags", SchemaProblemKind::Name),
            at("Tags", SchemaProblemKind::DynamicInCollection),
            at("id", SchemaProblemKind::ModelType { model: "Thing", schema: Type::Number, held: Type::String }),
            at("Tags", SchemaProblemKind::NotInModel { model: "Thing" }),
            at("name", SchemaProblemKind::NotInSchema { model: "Thing" }),
        ]
    );
    let text = error.to_string();
    assert!(text.starts_with("provider test has 5 errors in its schemas:\n  - resource test_thing, Tags: "), "{text}");
    let agreed = resource_schema([string("id").computed(), string("name")]).build();
    assert!(ProviderBuilder::new("test").add_resource("test_thing", CustomSchemaResource(agreed)).build().is_ok());
}

#[test]
fn changes_include_old_and_new_values() {
    let object = |a: i64, b: i64| Value::object([("a", Value::number(a)), ("b", Value::number(b))]);
    let changed = changes(&object(1, 2), &object(1, 3));
    assert_eq!(changed.len(), 1);
    assert_eq!(
        (&*changed[0].name, &changed[0].old, &changed[0].new),
        ("b", &Some(Value::number(2)), &Some(Value::number(3)))
    );
    let null = Value::null(object(1, 2).ty());
    assert_eq!(changes(&null, &object(1, 2)).len(), 2);
    assert_eq!(changes(&object(1, 2), &object(1, 2)), []);
}

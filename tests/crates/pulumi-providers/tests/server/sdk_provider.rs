//! A provider with the inconvenient behaviour of real SDKv2 providers, and the server that it manages.
//!
//! It finds objects by name, returns planned values along with errors, cannot read passwords, and normalises rules.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard};

use async_trait::async_trait;
use denobridge_core::cty::{Path, Type, Value, msgpack};
use denobridge_core::planning::{same_value, unknowns_as_null};
use denobridge_core::provider::*;
use denobridge_core::schema::{Nesting, ProviderSchema};
use denobridge_core::{Call, CallError, Diagnostic, Diagnostics, DynamicValue, Provider};
use denobridge_pulumi::{Conventions, LifecycleOptions, PackageError, PackageSource, Parameter, ServedPackage};
use denobridge_sdk_gen::{BridgedOptions, generate_bridged};

use crate::bridged_schema::{attribute, build_schema, nested_block};

#[derive(Default)]
pub(crate) struct FakeBackend {
    pub objects: BTreeMap<String, Value>,
    /// Makes the next apply fail after it has written only these attributes.
    pub fail_after: Option<&'static [&'static str]>,
    pub unreadable: bool,
    /// Makes an apply return an attribute of the wrong type.
    pub garbled: bool,
    /// Applies block while a test holds this lock.
    pub gate: Arc<tokio::sync::Mutex<()>>,
    /// Whether the last apply had been cancelled when it finished.
    pub cancelled: bool,
    /// Chooses the ID of a new object from its name. By default, the server generates one.
    pub id_for: Option<fn(&str) -> String>,
    pub applies: usize,
    pub reads: usize,
    pub options: LifecycleOptions,
    /// Runs after each deletion.
    pub side_effect: Option<fn(&mut BTreeMap<String, Value>)>,
}

#[derive(Clone, Default)]
pub(crate) struct SdkProvider(Arc<Mutex<FakeBackend>>);

impl SdkProvider {
    pub(crate) fn backend(&self) -> MutexGuard<'_, FakeBackend> {
        self.0.lock().unwrap()
    }

    pub(crate) fn object_names(&self) -> Vec<String> {
        self.backend().objects.keys().cloned().collect()
    }

    pub(crate) fn get(&self, name: &str, attribute: &str) -> String {
        get_string(&self.backend().objects[name], attribute)
    }

    pub(crate) fn set(&self, name: &str, attribute: &str, value: Value) {
        let objects = &mut self.backend().objects;
        objects.insert(name.to_owned(), objects[name].clone().with_attribute(attribute, value));
    }
}

fn schema() -> ProviderSchema {
    let mut attributes = Vec::from(["owner", "password", "zone"].map(|name| attribute(name, Type::String, "o")));
    attributes.extend(["id", "name", "zone_id"].map(|name| attribute(name, Type::String, "oc")));
    attributes.extend([
        attribute("inherit", Type::Bool, "o"),
        attribute("hosts", Type::list(Type::String), "o"),
        attribute("tags", Type::map(Type::String), "o"),
        attribute("tags_all", Type::map(Type::String), "oc"),
        attribute("manifest", Type::Dynamic, "o"),
    ]);
    let rule = vec![attribute("protocol", Type::String, "r"), attribute("note", Type::String, "o")];
    let spec =
        vec![attribute("verbs", Type::set(Type::String), "o"), attribute("labels", Type::map(Type::String), "o")];
    let blocks = vec![nested_block("rule", Nesting::Set, 0, rule), nested_block("spec", Nesting::List, 1, spec)];
    ProviderSchema { resources: [("sdk_thing".into(), build_schema(attributes, blocks))].into(), ..Default::default() }
}

fn decode(value: &DynamicValue) -> Value {
    value.decode(&schema().resources["sdk_thing"].implied_type()).unwrap()
}

fn get_attribute(object: &Value, name: &str) -> Value {
    object.attribute(name).unwrap().clone()
}

fn get_string(object: &Value, name: &str) -> String {
    object.attribute(name).and_then(Value::as_str).unwrap_or_default().to_owned()
}

fn attribute_error(summary: &str, attribute: &str) -> Diagnostics {
    Diagnostic::error(summary, "").at(Path::root().attribute(attribute)).into()
}

fn with_default(object: Value, name: &str, default: Value) -> Value {
    if get_attribute(&object, name).is_null() { object.with_attribute(name, default) } else { object }
}

fn plan_state(prior: &Value, proposed: Value) -> Value {
    let mut planned =
        with_default(with_default(proposed, "id", Value::unknown(Type::String)), "inherit", Value::bool(true));
    let rules = get_attribute(&planned, "rule");
    let normalised = rules.children().map(|rule| match rule.attribute("protocol").and_then(Value::as_str) {
        Some(protocol) => rule.clone().with_attribute("protocol", Value::string(protocol.to_lowercase())),
        None => rule.clone(),
    });
    let normalised = Value::set(rules.ty().element().unwrap().clone(), normalised);
    planned = planned.with_attribute("rule", if rules.is_known() { normalised } else { get_attribute(prior, "rule") });
    let mut tags = get_attribute(&planned, "tags").as_entries().cloned().unwrap_or_default();
    tags.insert("team".into(), Value::string("core"));
    planned = planned.with_attribute("tags_all", Value::map(Type::String, tags));
    match get_attribute(&planned, "spec").as_elements() {
        Some([spec]) if spec.is_known() && !prior.is_null() && !same_value(prior, &planned) => {
            let spec = with_default(spec.clone(), "labels", Value::map::<&str>(Type::String, []));
            planned.with_attribute("spec", Value::list(spec.ty(), [spec]))
        }
        _ => planned,
    }
}

#[async_trait]
impl Provider for SdkProvider {
    async fn get_provider_schema(
        &self,
        _: &Call,
        _: GetProviderSchemaRequest,
    ) -> Result<GetProviderSchemaResponse, CallError> {
        let (server_capabilities, diagnostics) = Default::default();
        Ok(GetProviderSchemaResponse { schema: Arc::new(schema()), server_capabilities, diagnostics })
    }

    async fn validate_resource_config(
        &self,
        _: &Call,
        request: ValidateResourceConfigRequest,
    ) -> Result<ValidateResourceConfigResponse, CallError> {
        let config = decode(&request.config);
        let rules = get_attribute(&config, "rule");
        let diagnostics = if !rules.is_known() || !rules.children().all(Value::is_known) {
            attribute_error("Value Conversion Error", "rule")
        } else if !get_attribute(&config, "zone").is_null() && !get_attribute(&config, "zone_id").is_null() {
            attribute_error("Conflicting configuration arguments", "zone")
        } else {
            Diagnostics::new()
        };
        Ok(ValidateResourceConfigResponse { diagnostics })
    }

    async fn plan_resource_change(
        &self,
        _: &Call,
        request: PlanResourceChangeRequest,
    ) -> Result<PlanResourceChangeResponse, CallError> {
        let planned = plan_state(&decode(&request.prior_state), decode(&request.proposed_new_state));
        let untyped = get_attribute(&planned, "manifest").children().any(|value| value.ty() == Type::Dynamic);
        Ok(PlanResourceChangeResponse {
            diagnostics: if untyped {
                attribute_error("Map elements differ in type", "manifest")
            } else {
                Diagnostics::new()
            },
            planned_state: planned.into(),
            requires_replace: vec![Path::root().attribute("zone")],
            legacy_type_system: true,
            ..Default::default()
        })
    }

    async fn apply_resource_change(
        &self,
        call: &Call,
        request: ApplyResourceChangeRequest,
    ) -> Result<ApplyResourceChangeResponse, CallError> {
        self.backend().applies += 1;
        let gate = Arc::clone(&self.backend().gate);
        drop(gate.lock().await);
        let mut server = self.backend();
        server.cancelled = call.cancellation().is_cancelled();
        let (prior, planned) = (decode(&request.prior_state), decode(&request.planned_state));
        let existing = server.objects.remove(&get_string(&prior, "name"));
        if planned.is_null() {
            server.side_effect.inspect(|side_effect| side_effect(&mut server.objects));
            return Ok(ApplyResourceChangeResponse::default());
        }
        let id = server.id_for.map_or(format!("id-{}", server.applies), |id_for| id_for(&get_string(&planned, "name")));
        let state = with_default(unknowns_as_null(&planned), "id", Value::string(id));
        let failure = server.fail_after.take();
        let object = match failure.zip(existing) {
            Some((written, old)) => {
                written.iter().fold(old, |old, name| old.with_attribute(*name, get_attribute(&state, name)))
            }
            None => state.clone(),
        };
        server.objects.insert(get_string(&object, "name"), object);
        let new_state = if server.garbled {
            let garbled = state.with_attribute("hosts", Value::object([("a", Value::tuple([Value::number(1)]))]));
            DynamicValue::MessagePack(msgpack::encode(&garbled, &garbled.ty()).unwrap())
        } else {
            state.into()
        };
        let diagnostics = failure.map(|_| attribute_error("Refused", "owner")).unwrap_or_default();
        Ok(ApplyResourceChangeResponse { new_state, diagnostics, legacy_type_system: true, ..Default::default() })
    }

    async fn read_resource(&self, _: &Call, request: ReadResourceRequest) -> Result<ReadResourceResponse, CallError> {
        let (mut server, state) = (self.backend(), decode(&request.current_state));
        server.reads += 1;
        let found = server.objects.get(&get_string(&state, "name")).cloned();
        let found = found.map(|found| found.with_attribute("password", get_attribute(&state, "password")).into());
        let diagnostics = if server.unreadable { attribute_error("Unreachable", "id") } else { Diagnostics::new() };
        Ok(ReadResourceResponse { new_state: found.unwrap_or_default(), diagnostics, ..Default::default() })
    }

    async fn import_resource_state(
        &self,
        _: &Call,
        request: ImportResourceStateRequest,
    ) -> Result<ImportResourceStateResponse, CallError> {
        let state = self.backend().objects[&request.id].clone().into();
        let imported = ImportedResource { type_name: request.type_name, state, ..Default::default() };
        Ok(ImportResourceStateResponse { imported_resources: vec![imported], ..Default::default() })
    }
}

#[async_trait]
impl PackageSource for SdkProvider {
    async fn resolve(&self, _: &Call, _: Parameter) -> Result<ServedPackage, PackageError> {
        Ok(ServedPackage {
            provider: Arc::new(self.clone()),
            package: generate_bridged(&schema(), &BridgedOptions::new("sdk", "1.0.0")).unwrap(),
            name: "sdk".to_owned(),
            version: "1.0.0".to_owned(),
            conventions: Conventions::GoBridge,
            takes_over: Vec::new(),
        })
    }

    fn lifecycle_options(&self, _: &Parameter) -> LifecycleOptions {
        self.backend().options
    }
}

//! Generates the protocol's JSON Schema (2020-12) from the message types.
//!
//! Objects allow additional properties, so that fields can be added without a new protocol version.

use schemars::generate::{SchemaGenerator, SchemaSettings};
use serde_json::{Map, Value as Json, json};

use super::{
    Action, Counts, DiagnosticMessage, HookResult, Initialize, Initialized, LogMessage, MAXIMUM_LINE, Operation,
    PROTOCOL_VERSION, PlannedChange, Resource, Run, Shutdown,
};
use crate::{Hook, HookSubject, HookTiming};

/// Whether a field is required.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Presence {
    Required,
    /// Omitted if the provider failed or the value is unknown.
    Optional,
}

use Presence::{Optional, Required};

/// Returns the JSON Schema of every message in both directions.
///
/// `$defs` holds each method's params as `METHOD.params` and its result as `METHOD.result` (`hook.result` for all
/// hooks). The enclosing JSON-RPC messages are `to_integration` and `to_host`.
#[must_use]
pub fn schema() -> Json {
    // Each direction needs its own generator, since a field with a default is optional only when it is deserialized.
    let settings = SchemaSettings::draft2020_12();
    let mut outgoing = settings.clone().for_serialize().into_generator();
    let mut incoming = settings.for_deserialize().into_generator();

    let mut definitions = Map::new();
    let mut define = |name: &str, schema: Json| definitions.insert(name.to_owned(), schema);

    define("initialize.params", outgoing.subschema_for::<Initialize>().to_value());
    define("initialize.result", incoming.subschema_for::<Initialized>().to_value());
    define("shutdown.params", outgoing.subschema_for::<Shutdown>().to_value());
    define("shutdown.result", json!({ "description": "Any value, typically null." }));
    define("hook.result", incoming.subschema_for::<HookResult>().to_value());
    define("log.params", incoming.subschema_for::<LogMessage>().to_value());
    define("cancel.params", object_schema(&[("id", json!({ "type": "integer" }), Required)]));

    for hook in Hook::ALL {
        define(&format!("{}.params", hook.method()), params_schema(*hook, &mut outgoing));
    }

    define("to_integration", outgoing_schema());
    define("to_host", incoming_schema());

    // Add the types that the messages refer to.
    definitions.extend(incoming.take_definitions(true));
    definitions.extend(outgoing.take_definitions(true));
    add_context_fields(&mut definitions);
    definitions.sort_keys();

    json!({
        "$schema": "https://json-schema.org/draft/2020-12/schema",
        "title": format!("Messages between denobridge and integrations, protocol version {PROTOCOL_VERSION}"),
        "description": format!(
            "JSON-RPC 2.0 in UTF-8, with one object per line and at most {MAXIMUM_LINE} bytes per line, except for \
             `plan_stage_complete`. \
             Receivers must ignore unknown fields."
        ),
        "anyOf": [schema_ref("to_integration"), schema_ref("to_host")],
        "$defs": definitions,
    })
}

/// Declares the optional fields that the engine adds to the serialized message types.
fn add_context_fields(definitions: &mut Map<String, Json>) {
    const ROOT_MODULE: &str = "The path of the Terraform root module or the Pulumi project, if known.";
    let fields = [
        ("Run", "root_module", ROOT_MODULE),
        ("Run", "plan_file", "The file that `denobridge integrations review` read."),
        ("PlannedChange", "root_module", ROOT_MODULE),
        ("Resource", "previous_address", "The address before a `moved` block or an alias changed it."),
        ("Resource", "previous_name", "The name in `previous_address`."),
    ];

    for (definition, name, description) in fields {
        definitions[definition]["properties"][name] = json!({ "description": description, "type": ["string", "null"] });
    }
}

fn schema_ref(name: &str) -> Json {
    json!({ "$ref": format!("#/$defs/{name}") })
}

/// Returns the schema of a hook's [`Event::params`](super::Event::params).
fn params_schema(hook: Hook, generator: &mut SchemaGenerator) -> Json {
    let mut fields = vec![("run", generator.subschema_for::<Run>().to_value(), Required)];

    match hook.subject() {
        HookSubject::Stage => {
            fields.push(("operation", generator.subschema_for::<Operation>().to_value(), Required));
            fields.push(("workspace", json!({ "type": ["string", "null"] }), Required));

            if hook.moment() == HookTiming::After {
                fields.push(("counts", generator.subschema_for::<Counts>().to_value(), Optional));
                fields.push(("duration_ms", milliseconds_schema(), Optional));
                fields.push(("summary", json!({ "type": "string" }), Optional));
            }

            if hook == Hook::PlanStageComplete {
                fields.push(("changes", generator.subschema_for::<Vec<PlannedChange>>().to_value(), Optional));

                let removal = object_schema(&[
                    ("address", json!({ "type": "string" }), Required),
                    ("root_module", json!({ "type": ["string", "null"] }), Required),
                ]);
                fields.push(("removals", json!({ "type": "array", "items": removal }), Optional));
                fields.push(("plan", json!({ "type": "object" }), Optional));
            }
        }
        HookSubject::Instance => {
            fields.push(("resource", generator.subschema_for::<Resource>().to_value(), Required));

            for (name, presence) in state_fields(hook) {
                let state = json!({
                    "description": "The attribute values, excluding the paths listed in `redacted` and `unknown`.",
                    "type": ["object", "null"],
                });
                fields.push((name, state, *presence));
            }
            for name in ["redacted", "unknown"] {
                fields.push((name, state_paths_schema(), Required));
            }

            let causes = json!({ "type": "object", "additionalProperties": { "type": "string" } });
            fields.push(("unknown_causes", causes, Optional));
            fields.push(("unknown_arguments", json!({ "type": "array", "items": { "type": "string" } }), Optional));
            fields.push(("can_wait", json!({ "type": "boolean" }), Optional));
            fields.push(("ambiguous_address", json!({ "type": "boolean" }), Optional));

            add_hook_fields(hook, generator, &mut fields);
        }
    }

    object_schema(&fields)
}

/// Returns the names of the state fields in a hook's event, and whether each is required.
fn state_fields(hook: Hook) -> &'static [(&'static str, Presence)] {
    match hook {
        Hook::PrePlan => &[("prior_state", Required), ("proposed_state", Required)],
        Hook::PostPlan => &[("prior_state", Required), ("planned_state", Optional)],
        Hook::PreApply => &[("prior_state", Required), ("planned_state", Required)],
        Hook::PostApply => &[("prior_state", Required), ("planned_state", Optional), ("new_state", Optional)],
        Hook::PreRefresh => &[("prior_state", Required)],
        Hook::PostRefresh => &[("prior_state", Required), ("new_state", Optional)],
        Hook::PreReadDataSource => &[("config", Required)],
        Hook::PostReadDataSource => &[("config", Required), ("new_state", Optional)],
        // Ephemeral results are never sent, and actions have no state.
        Hook::PreOpenEphemeral | Hook::PostOpenEphemeral | Hook::PreInvokeAction | Hook::PostInvokeAction => {
            &[("config", Required)]
        }
        Hook::InitStageStart
        | Hook::InitStageComplete
        | Hook::PlanStageStart
        | Hook::PlanStageComplete
        | Hook::ApplyStageStart
        | Hook::ApplyStageComplete => &[],
    }
}

fn add_hook_fields(hook: Hook, generator: &mut SchemaGenerator, fields: &mut Vec<(&'static str, Json, Presence)>) {
    let paths = || json!({ "type": "array", "items": { "type": "string" } });
    let boolean = || json!({ "type": "boolean" });

    if matches!(hook, Hook::PostPlan | Hook::PreApply | Hook::PostApply) {
        let presence = if hook == Hook::PreApply { Required } else { Optional };
        fields.push(("action", generator.subschema_for::<Action>().to_value(), presence));
    }
    if hook == Hook::PostPlan {
        fields.push(("requires_replace", paths(), Optional));
        fields.push(("action_reason", json!({ "type": "string" }), Optional));
    }

    // The engine adds these fields from the context of the call, so not every event has them.
    if matches!(hook, Hook::PrePlan | Hook::PostPlan | Hook::PreApply | Hook::PostApply) {
        fields.push(("import", boolean(), Optional));
        fields.push(("provider_config", json!({ "type": ["object", "null"] }), Optional));
    }
    if matches!(hook, Hook::PrePlan | Hook::PostPlan) {
        fields.push(("removed_from_state", boolean(), Optional));
    }

    if matches!(hook, Hook::PreRefresh | Hook::PostRefresh) {
        fields.push(("import", boolean(), Optional));
    }
    if hook == Hook::PostRefresh {
        fields.push(("drift", paths(), Optional));
    }

    if hook.moment() == HookTiming::After {
        let diagnostics = generator.subschema_for::<Vec<DiagnosticMessage>>().to_value();
        fields.push(("diagnostics", diagnostics, Required));
        fields.push(("duration_ms", milliseconds_schema(), Required));
    }
}

fn milliseconds_schema() -> Json {
    json!({ "type": "integer", "minimum": 0 })
}

/// Returns the schema of `redacted` and `unknown`, which map each state's name to a list of dotted paths.
fn state_paths_schema() -> Json {
    json!({ "type": "object", "additionalProperties": { "type": "array", "items": { "type": "string" } } })
}

fn object_schema(fields: &[(&'static str, Json, Presence)]) -> Json {
    let mut properties = Map::new();
    let mut required = Vec::new();
    for (name, schema, presence) in fields {
        properties.insert((*name).to_owned(), schema.clone());
        if *presence == Required {
            required.push(*name);
        }
    }

    json!({ "type": "object", "properties": properties, "required": required })
}

/// Returns the schema of the messages that an integration receives: requests and the `cancel` notification.
fn outgoing_schema() -> Json {
    let mut messages = vec![request_schema("initialize")];
    messages.extend(Hook::ALL.iter().map(|hook| request_schema(hook.method())));
    messages.push(request_schema("shutdown"));
    messages.push(notification_schema("cancel"));

    json!({ "oneOf": messages })
}

fn request_schema(method: &str) -> Json {
    let mut fields = call_fields(method);
    fields.push(("id", json!({ "type": "integer" }), Required));
    object_schema(&fields)
}

fn notification_schema(method: &str) -> Json {
    object_schema(&call_fields(method))
}

/// Returns the fields that requests and notifications share.
fn call_fields(method: &str) -> Vec<(&'static str, Json, Presence)> {
    vec![
        ("jsonrpc", json!({ "const": "2.0" }), Required),
        ("method", json!({ "const": method }), Required),
        ("params", schema_ref(&format!("{method}.params")), Required),
    ]
}

/// Returns the schema of the messages that an integration sends: responses and the `log` notification.
fn incoming_schema() -> Json {
    let version = || ("jsonrpc", json!({ "const": "2.0" }), Required);
    let id = || ("id", json!({ "type": "integer" }), Required);
    let results = ["initialize.result", "hook.result", "shutdown.result"].map(schema_ref);
    let error = object_schema(&[
        ("code", json!({ "type": "integer" }), Required),
        ("message", json!({ "type": "string" }), Required),
        ("data", json!({}), Optional),
    ]);

    json!({
        "anyOf": [
            object_schema(&[version(), id(), ("result", json!({ "anyOf": results }), Required)]),
            object_schema(&[version(), id(), ("error", error, Required)]),
            notification_schema("log"),
        ]
    })
}

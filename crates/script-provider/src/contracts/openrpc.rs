//! Generates the OpenRPC documents for stdio scripts.

use schemars::{JsonSchema, SchemaGenerator};
use serde_json::{Map, Value, json};

use super::Contract;
use super::package_types::{
    CommandDeniedParams, CommandOutputParams, Evaluated, Hashed, HttpRequestParams, Match, Migrated,
    ReportSecretParams, StopCommandParams,
};
use super::types::*;
use crate::client::protocol::{
    CallRequest, CloseRequest, ConfigureRequest, CreateRequest, DeleteRequest, EvaluateRequest, FindRequest,
    HashContentsRequest, InvokeRequest, ListRequest, MigrateStateRequest, ModifyPlanRequest, OpenRequest,
    ReadDataRequest, ReadRequest, RenewRequest, UpdateRequest, ValidateRequest,
};
use crate::client::validate::Verdict;
use crate::package::Description;

/// Builds the OpenRPC document that lists the methods of one kind of script.
pub(super) fn document(contract: Contract) -> Value {
    let mut methods = MethodsBuilder::new();
    methods.add_required::<HealthParams, Health>(
        "health",
        "Checks that the script is ready. Called first in every process.",
    );
    methods.add_optional::<ConfigureRequest, Ignored>(
        "configure",
        "Sends the provider configuration. Called once per process, before other methods, if `health` returned \
         `configure: true`.",
    );
    methods.add_optional::<Nothing, Description>(
        "schema",
        "Returns the script's schema, for typed packages. Must work without `configure`, in a process that has \
         no permissions.",
    );

    match contract {
        Contract::Resource => add_resource_methods(&mut methods),
        Contract::Datasource => methods.add_required::<ReadDataRequest, Data>("read", "Reads the data source."),
        Contract::Ephemeral => {
            methods.add_required::<OpenRequest, Opened>("open", "Opens the ephemeral resource.");
            methods.add_optional::<RenewRequest, OrNull<Renewed>>("renew", "Renews the ephemeral resource.");
            methods.add_optional::<CloseRequest, OrNull<Done>>("close", "Closes the ephemeral resource.");
        }
        Contract::Action => methods.add_required::<InvokeRequest, OrNull<Done>>("invoke", "Invokes the action."),
        Contract::Function => methods.add_required::<CallRequest, Data>("call", "Calls one of the script's functions."),
        Contract::Http => {}
    }
    if matches!(contract, Contract::Resource | Contract::Datasource | Contract::Ephemeral) {
        methods.add_optional::<EvaluateRequest, Evaluated>(
            "evaluate",
            "Calls the default and equality functions declared in the schema.",
        );
    }
    methods.add_optional::<ValidateRequest, Verdict>(
        "validate",
        "Decides whether a value is valid. Only called if its schema has `validate: true` in `x-component`.",
    );

    methods.add_notification::<CancelParams>(
        "$/cancelRequest",
        "Cancels a pending request. Only sent if `health` returned `cancel: true`.",
        "bridge to script",
    );
    methods.add_notification::<ProgressParams>(
        "invokeProgress",
        "Reports the progress of a request.",
        "script to bridge",
    );
    methods.add_notification::<ReportSecretParams>(
        "reportSecret",
        "Redacts a value from the later logs and errors of the process.",
        "script to bridge",
    );
    methods.add_notification::<CommandOutputParams>(
        "commandOutput",
        "Logs the output of a command that a request has started.",
        "script to bridge",
    );
    methods.add_notification::<HttpRequestParams>("httpRequest", "Adds a request to the HTTP log.", "script to bridge");
    methods.add_notification::<CommandDeniedParams>(
        "commandDenied",
        "Reports a command that Deno refused to start, even if the script caught the error.",
        "script to bridge",
    );
    methods.add_request::<StopCommandParams>("stopCommand", "Stops all processes of a command, and waits for them.");
    methods.add_request::<CallParams>("reportWrite", "Waits until a create that is about to write has been recorded.");
    methods.add_request::<LockParams>("lock", "Waits until no other call holds the key.");
    methods.add_request::<CallParams>("unlock", "Releases the keys of a call before it ends.");
    methods.add_required::<Nothing, Ignored>("shutdown", "Requests that the process exit. Always the last call.");

    let title = format!("Script contract: {}", contract_name(contract));
    json!({
        "openrpc": "1.3.2",
        "info": {
            "title": title,
            "version": env!("CARGO_PKG_VERSION"),
            "description": "JSON-RPC 2.0 over stdin and stdout, with one message per line. In responses, `null` fields are \
             treated as omitted and unknown fields are ignored.",
        },
        "methods": methods.methods,
        "components": { "schemas": methods.generator.take_definitions(true) },
    })
}

fn contract_name(contract: Contract) -> &'static str {
    match contract {
        Contract::Resource => "resource",
        Contract::Datasource => "data source",
        Contract::Ephemeral => "ephemeral resource",
        Contract::Action => "action",
        Contract::Function => "functions",
        Contract::Http => "HTTP",
    }
}

fn add_resource_methods(methods: &mut MethodsBuilder) {
    methods.add_required::<CreateRequest, Created>("create", "Creates an object.");
    methods.add_optional::<FindRequest, OrNull<Match>>(
        "find",
        "Looks for an existing object before a create. Only called if `health` or the schema declares `find`.",
    );
    methods.add_notification::<ReportIdParams>(
        "reportId",
        "Reports the ID during `create`, so that the object is stored even if the call fails.",
        "script to bridge",
    );
    methods.add_required::<ReadRequest, Found>("read", "Reads the current props and state of an object.");
    methods.add_required::<UpdateRequest, Updated>("update", "Updates an object.");
    methods.add_required::<DeleteRequest, OrNull<Done>>("delete", "Deletes an object.");
    methods.add_optional::<ModifyPlanRequest, OrNull<PlanChanges>>("modifyPlan", "Reviews a planned change.");
    methods
        .add_optional::<MigrateStateRequest, Migrated>("migrateState", "Migrates stored state to the current schema.");
    methods
        .add_optional::<HashContentsRequest, Hashed>("hashContents", "Hashes the files of a prop with `x-contents`.");
    methods.add_optional::<ListRequest, Page>("list", "Lists existing objects.");
}

struct MethodsBuilder {
    generator: SchemaGenerator,
    methods: Vec<Value>,
}

impl MethodsBuilder {
    fn new() -> Self {
        Self { generator: super::schema_generator(), methods: Vec::new() }
    }

    /// Adds a required method.
    fn add_required<P: JsonSchema, R: JsonSchema>(&mut self, name: &str, summary: &str) {
        let result = self.generator.subschema_for::<R>();
        let result = json!({ "name": format!("{name}Result"), "schema": result });
        self.add::<P>(name, summary, "result", result);
    }

    /// Adds a method for which a script may return "Method not found".
    fn add_optional<P: JsonSchema, R: JsonSchema>(&mut self, name: &str, summary: &str) {
        self.add_required::<P, R>(name, &format!("{summary} This method is optional."));
        if let Some(Value::Object(method)) = self.methods.last_mut() {
            method.insert("errors".to_owned(), json!([{ "code": -32601, "message": "Method not found" }]));
        }
    }

    /// Adds a method that the script calls.
    fn add_request<P: JsonSchema>(&mut self, name: &str, summary: &str) {
        self.add_required::<P, Ignored>(name, summary);
        if let Some(Value::Object(method)) = self.methods.last_mut() {
            method.insert("x-direction".to_owned(), json!("script to bridge"));
        }
    }

    /// Adds a message that has no response.
    fn add_notification<P: JsonSchema>(&mut self, name: &str, summary: &str, direction: &str) {
        self.add::<P>(name, summary, "x-direction", json!(direction));
    }

    fn add<P: JsonSchema>(&mut self, name: &str, summary: &str, extra_key: &str, extra_value: Value) {
        // OpenRPC lists each field as a named parameter, so the struct gets no schema of its own.
        let params_schema = P::json_schema(&mut self.generator).to_value();
        let required = params_schema["required"].as_array().cloned().unwrap_or_default();
        let fields = params_schema["properties"].as_object().cloned().unwrap_or_default();
        let params: Vec<Value> = fields
            .into_iter()
            .map(|(name, schema)| {
                let is_required = required.contains(&json!(name));
                json!({ "required": is_required, "name": name, "schema": schema })
            })
            .collect();

        let mut method = Map::new();
        method.insert("name".to_owned(), json!(name));
        method.insert("summary".to_owned(), json!(summary));
        method.insert("paramStructure".to_owned(), json!("by-name"));
        method.insert("params".to_owned(), json!(params));
        method.insert(extra_key.to_owned(), extra_value);
        self.methods.push(Value::Object(method));
    }
}

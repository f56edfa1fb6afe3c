//! Generates the OpenAPI document for the older HTTP contract.

use schemars::{JsonSchema, SchemaGenerator};
use serde_json::{Map, Value, json};

use super::http_types::{
    Create, Created, Delete, Failure, Health, ModifyPlan, Opened, PlanChanges, Progress, Read, Renewed, Update, Updated,
};
use super::package_types::{Evaluated, Migrated};
use super::types::{ConfigureParams, Nothing, PropsParams};
use crate::client::protocol::{EvaluateRequest, MigrateStateRequest};
use crate::package::Description;

pub(super) fn document() -> Value {
    let mut paths = PathsBuilder::new();
    paths.add_health();
    paths.add::<ConfigureParams>(
        "/configure",
        "Sends the provider configuration to a script that requested it",
        |responses| {
            responses.no_content("204", "The configuration was accepted");
        },
    );
    paths.add::<Nothing>("/schema", "Returns the script's schema, for typed packages", |responses| {
        responses.json::<Description>("200", "The script's schema");
        responses.no_content("404", "The script does not declare a schema");
    });

    paths.add::<Create>("/create", "Creates an object", |responses| {
        responses.json::<Created>("200", "The object was created");
    });
    paths.add::<Read>("/read", "Reads an object or a data source", |responses| {
        responses.json::<Value>(
            "200",
            "For a resource, the current `props` and `state`, or `exists: false`. For a data source, the result",
        );
    });
    paths.add::<Update>("/update", "Updates an object", |responses| {
        responses.json::<Updated>("200", "The object was updated");
        responses.no_content("204", "The object was updated and its state is unchanged");
        responses.json::<Failure>("422", "The change requires replacing the object");
    });
    paths.add::<Delete>("/delete", "Deletes an object", |responses| {
        responses.no_content("204", "The object was deleted")
    });
    paths.add::<ModifyPlan>("/modify-plan", "Reviews a planned change", |responses| {
        responses.json::<PlanChanges>("200", "Modifications to the plan");
        responses.no_content("204", "The plan is unchanged");
        responses.no_content("404", "The script does not implement plan modification");
    });
    paths.add::<MigrateStateRequest>("/migrate-state", "Migrates stored state to the current schema", |responses| {
        responses.json::<Migrated>("200", "The migrated attributes");
        responses.no_content("404", "The script has no migration");
    });
    paths.add::<EvaluateRequest>(
        "/evaluate",
        "Calls the default and equality functions declared in the schema",
        |responses| {
            responses.json::<Evaluated>("200", "The results");
        },
    );

    paths.add::<PropsParams>("/open", "Opens an ephemeral resource", |responses| {
        responses.json::<Opened>("200", "The ephemeral resource was opened");
    });
    paths.add::<Value>("/renew", "Renews an ephemeral resource", |responses| {
        responses.json::<Renewed>("200", "The ephemeral resource was renewed");
        responses.no_content("404", "The script does not support renewal");
    });
    paths.add::<Value>("/close", "Closes an ephemeral resource", |responses| {
        responses.no_content("204", "The ephemeral resource was closed");
        responses.no_content("404", "The script does not implement `/close`");
    });

    paths.add::<PropsParams>("/invoke", "Invokes an action", |responses| {
        responses.content::<Progress>(
            "200",
            "A stream of progress events that ends when the action completes",
            "application/jsonl",
        );
    });

    let description = "The script's default export must have a `fetch` method, as required by `deno serve`.";
    json!({
        "openapi": "3.1.0",
        "info": {
            "title": "Script contract: HTTP",
            "version": env!("CARGO_PKG_VERSION"),
            "description": description,
        },
        "paths": paths.paths,
        "components": { "schemas": paths.generator.take_definitions(true) },
    })
}

struct PathsBuilder {
    generator: SchemaGenerator,
    paths: Map<String, Value>,
}

struct ResponsesBuilder<'p> {
    generator: &'p mut SchemaGenerator,
    responses: Map<String, Value>,
}

impl PathsBuilder {
    fn new() -> Self {
        Self { generator: super::schema_generator(), paths: Map::new() }
    }

    fn add_health(&mut self) {
        let schema = self.generator.subschema_for::<Health>();
        let content = json!({ "application/json": { "schema": schema } });
        let ready = json!({ "description": "The script is ready and reports its capabilities", "content": content });

        let responses = json!({ "200": ready, "204": { "description": "The script is ready" } });
        let get = json!({ "get": { "summary": "Polled until the script is ready", "responses": responses } });
        self.paths.insert("/health".to_owned(), get);
    }

    /// Adds a `POST` path whose request body is a `B`. Every path also gets the common error responses.
    fn add<B: JsonSchema>(&mut self, path: &str, summary: &str, add_responses: impl FnOnce(&mut ResponsesBuilder<'_>)) {
        let body = self.generator.subschema_for::<B>();

        let mut responses = ResponsesBuilder { generator: &mut self.generator, responses: Map::new() };
        add_responses(&mut responses);
        responses.json::<Failure>("4XX", "The request is invalid");
        responses.json::<Failure>("5XX", "The operation failed");

        let post = json!({ "post": {
            "summary": summary,
            "requestBody": { "required": true, "content": { "application/json": { "schema": body } } },
            "responses": responses.responses,
        } });
        self.paths.insert(path.to_owned(), post);
    }
}

impl ResponsesBuilder<'_> {
    fn json<T: JsonSchema>(&mut self, status: &str, description: &str) {
        self.content::<T>(status, description, "application/json");
    }

    fn content<T: JsonSchema>(&mut self, status: &str, description: &str, media_type: &str) {
        let schema = self.generator.subschema_for::<T>();
        let response = json!({ "description": description, "content": { media_type: { "schema": schema } } });
        self.responses.insert(status.to_owned(), response);
    }

    fn no_content(&mut self, status: &str, description: &str) {
        self.responses.insert(status.to_owned(), json!({ "description": description }));
    }
}

//! Takes a script from Parameterize to Delete with the requests that Pulumi's engine would send.

use std::fs;
use std::path::PathBuf;

use anyhow::{Context as _, Result};
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use denobridge_pulumi::proto::Struct;
use denobridge_pulumi::proto::pulumirpc::diff_response::DiffChanges;
use denobridge_pulumi::proto::pulumirpc::parameterize_request::{Parameters, ParametersArgs, ParametersValue};
use denobridge_pulumi::proto::pulumirpc::resource_provider_client::ResourceProviderClient;
use denobridge_pulumi::proto::pulumirpc::*;
use denobridge_test_macros::needs;
use denobridge_test_support::{deno, link_executable, project_root};
use serde_json::{Value, json};
use tempfile::TempDir;
use tonic::transport::Channel;

use crate::plugin::{PluginProcess, start_plugin, struct_to_json, to_struct};

/// The field and value with which Pulumi marks a secret.
const SIGNATURE_FIELD: &str = "4dabf18193072939515e22adb298388d";
const SECRET_SIGNATURE: &str = "1b47061264138c4ac30d75fd1eb44270";

/// The file that the script manages, which is also the object's ID.
const NOTE: &str = "note.txt";

#[needs(deno)]
#[tokio::test]
async fn script_package_lifecycle() -> Result<()> {
    let script = script_path().display().to_string();
    let arguments = [script.as_str(), "--name=notes", "--request=read", "--request=write"];
    let settings = json!({ "permissions": { "allow": ["read", "write"] } });
    let mut stack = Stack::start("denobridge", &arguments, &settings, "notes:index:Note").await?;

    let outputs = stack.create_and_update(|text| json!({ "path": NOTE, "text": text })).await?;
    assert_eq!(outputs["receipt"], json!({ SIGNATURE_FIELD: SECRET_SIGNATURE, "value": "wrote second" }));

    let moved = stack.check(&json!({ "path": "other.txt", "text": "second" })).await?;
    assert_eq!(stack.diff(&moved).await?.replaces, ["path"]);

    stack.refresh_and_delete("/text").await
}

/// denobridge's own Terraform provider stands in for a third-party one, which would need Go.
#[needs(deno)]
#[tokio::test]
async fn bridged_provider_lifecycle() -> Result<()> {
    let arguments = ["./terraform-provider-denobridge"];
    let token = "denobridge:index/resource:Resource";
    let mut stack = Stack::start("terraform-provider", &arguments, &json!({}), token).await?;

    let inputs = |text: &str| {
        json!({
            "path": script_path(),
            "props": { "path": NOTE, "text": text },
            "permissions": { "all": true },
        })
    };

    let outputs = stack.create_and_update(inputs).await?;
    assert_eq!(outputs["props"]["text"], "second");

    stack.refresh_and_delete("/props/text").await
}

fn script_path() -> PathBuf {
    project_root().join("tests/bridge/lifecycle/note.ts")
}

/// A configured plugin and the state of its one resource.
struct Stack {
    client: ResourceProviderClient<Channel>,
    urn: String,
    inputs: Option<Struct>,
    outputs: Option<Struct>,
    _plugin: PluginProcess,
    dir: TempDir,
}

impl Stack {
    /// Generates a package in one plugin process, then starts another with the parameter that an SDK would hold.
    async fn start(plugin_name: &str, arguments: &[&str], settings: &Value, token: &str) -> Result<Self> {
        let dir = tempfile::tempdir()?;
        link_executable(&deno(), &dir.path().join("deno"))?;
        link_executable(env!("CARGO_BIN_EXE_denobridge").as_ref(), &dir.path().join("terraform-provider-denobridge"))?;

        let parameter = generate_package(&dir, plugin_name, arguments, token).await?;

        let (plugin, url) = start_plugin(dir.path(), plugin_name)?;
        let mut client = ResourceProviderClient::connect(url).await?;
        client.parameterize(ParameterizeRequest { parameters: Some(Parameters::Value(parameter)) }).await?;

        let args = Some(to_struct(settings));
        client.configure(ConfigureRequest { args, accept_secrets: true, ..Default::default() }).await?;

        let urn = format!("urn:pulumi:test::test::{token}::note");
        Ok(Self { client, urn, inputs: None, outputs: None, _plugin: plugin, dir })
    }

    /// Previews and applies the inputs for two texts, and returns the outputs.
    async fn create_and_update(&mut self, inputs: impl Fn(&str) -> Value) -> Result<Value> {
        let first = self.check(&inputs("first")).await?;
        let create = CreateRequest { urn: self.urn.clone(), properties: Some(first.clone()), ..Default::default() };

        self.client.create(CreateRequest { preview: true, ..create.clone() }).await?;
        assert_eq!(self.note(), None);

        let created = self.client.create(create).await?.into_inner();
        assert_eq!(created.id, NOTE);
        assert_eq!(self.note().as_deref(), Some("first"));

        self.inputs = Some(first.clone());
        self.outputs = created.properties;
        assert_eq!(self.diff(&first).await?.changes(), DiffChanges::DiffNone);

        let second = self.check(&inputs("second")).await?;
        let diff = self.diff(&second).await?;
        assert_eq!(diff.changes(), DiffChanges::DiffSome);
        assert!(diff.replaces.is_empty());

        let update = UpdateRequest {
            id: NOTE.to_owned(),
            urn: self.urn.clone(),
            old_inputs: self.inputs.replace(second.clone()),
            olds: self.outputs.clone(),
            news: Some(second),
            ..Default::default()
        };
        self.client.update(UpdateRequest { preview: true, ..update.clone() }).await?;
        assert_eq!(self.note().as_deref(), Some("first"));

        self.outputs = self.client.update(update).await?.into_inner().properties;
        assert_eq!(self.note().as_deref(), Some("second"));

        Ok(struct_to_json(self.outputs.clone()))
    }

    /// `text_pointer` locates the note's text in the outputs.
    async fn refresh_and_delete(mut self, text_pointer: &str) -> Result<()> {
        let read = ReadRequest {
            id: NOTE.to_owned(),
            urn: self.urn.clone(),
            inputs: self.inputs.clone(),
            properties: self.outputs.clone(),
            ..Default::default()
        };

        fs::write(self.dir.path().join(NOTE), "drifted")?;
        let properties = self.client.read(read.clone()).await?.into_inner().properties;
        assert_eq!(struct_to_json(properties.clone()).pointer(text_pointer), Some(&json!("drifted")));

        let delete = DeleteRequest { id: NOTE.to_owned(), urn: self.urn.clone(), properties, ..Default::default() };
        self.client.delete(delete).await?;
        assert_eq!(self.note(), None);

        // An empty ID reports that the object no longer exists.
        assert_eq!(self.client.read(read).await?.into_inner().id, "");
        Ok(())
    }

    async fn check(&mut self, inputs: &Value) -> Result<Struct> {
        let news = Some(to_struct(inputs));
        let request = CheckRequest { urn: self.urn.clone(), olds: self.inputs.clone(), news, ..Default::default() };

        let response = self.client.check(request).await?.into_inner();
        assert_eq!(response.failures, []);

        response.inputs.context("Check returned no inputs")
    }

    async fn diff(&mut self, inputs: &Struct) -> Result<DiffResponse> {
        let request = DiffRequest {
            id: NOTE.to_owned(),
            urn: self.urn.clone(),
            old_inputs: self.inputs.clone(),
            olds: self.outputs.clone(),
            news: Some(inputs.clone()),
            ..Default::default()
        };

        Ok(self.client.diff(request).await?.into_inner())
    }

    fn note(&self) -> Option<String> {
        fs::read_to_string(self.dir.path().join(NOTE)).ok()
    }
}

/// Sends the requests of `pulumi package gen-sdk`, and checks that the schema has the resource type `token`.
async fn generate_package(
    dir: &TempDir,
    plugin_name: &str,
    arguments: &[&str],
    token: &str,
) -> Result<ParametersValue> {
    let (_plugin, url) = start_plugin(dir.path(), plugin_name)?;
    let mut client = ResourceProviderClient::connect(url).await?;

    let args = arguments.iter().map(ToString::to_string).collect();
    let parameters = Some(Parameters::Args(ParametersArgs { args }));
    let package = client.parameterize(ParameterizeRequest { parameters }).await?.into_inner();

    let request = GetSchemaRequest {
        subpackage_name: package.name.clone(),
        subpackage_version: package.version.clone(),
        ..Default::default()
    };
    let response = client.get_schema(request).await?.into_inner();
    let schema: Value = serde_json::from_str(&response.schema)?;
    assert!(schema["resources"][token].is_object(), "the schema lacks {token}");

    let encoded = schema["parameterization"]["parameter"].as_str().context("the schema has no parameter")?;
    Ok(ParametersValue { name: package.name, version: package.version, value: STANDARD.decode(encoded)? })
}

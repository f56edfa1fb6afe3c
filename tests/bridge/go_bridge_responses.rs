//! Compares responses with those that the Go dynamic bridge's tests recorded for a resource with primitive attributes
//! (`go_bridge_answers/*.json`, from pulumi/pulumi-terraform-bridge, Apache-2.0). `terraform-provider-everything` has the
//! same schema and runs under the recorded provider's name.
//!
//! The responses must be equal, except for the additional fields in [`EXTRA_FIELDS`] and for secret wrappers, which the recording
//! engine did not accept.

use anyhow::{Context as _, Result, ensure};
use denobridge_pulumi::proto::pulumirpc::parameterize_request::{Parameters, ParametersArgs};
use denobridge_pulumi::proto::pulumirpc::resource_provider_client::ResourceProviderClient;
use denobridge_pulumi::proto::pulumirpc::*;
use denobridge_test_macros::needs;
use denobridge_test_support::{find_tool, link_executable};
use serde_json::{Value, json};

use crate::plugin::{start_plugin, struct_to_json, to_struct};

/// Response fields that the Go bridge omits, with the reason.
const EXTRA_FIELDS: [(&str, &str, &str); 8] = [
    ("diff-none", "deleteBeforeReplace", "replacements delete first, as in Terraform"),
    ("diff-some", "deleteBeforeReplace", "replacements delete first, as in Terraform"),
    ("diff-all", "deleteBeforeReplace", "replacements delete first, as in Terraform"),
    ("diff-none", "hasDetailedDiff", "differences are told in detail by default"),
    ("diff-some", "hasDetailedDiff", "differences are told in detail by default"),
    ("diff-some", "detailedDiff", "differences are told in detail by default"),
    ("diff-all", "hasDetailedDiff", "differences are told in detail by default"),
    ("diff-all", "detailedDiff", "differences are told in detail by default"),
];

const RESOURCE_TOKEN: &str = "pfprovider:index/primitive:Primitive";

#[needs(go_providers)]
#[tokio::test]
async fn responses_match_go_bridge() -> Result<()> {
    let temp = tempfile::tempdir()?;
    let provider = temp.path().join("terraform-provider-pfprovider");
    link_executable(&find_tool("bin/terraform-provider-everything")?, &provider)?;
    let (_plugin, address) = start_plugin(temp.path(), "terraform-provider")?;
    let mut client = ResourceProviderClient::connect(address).await?;

    let urn = || format!("urn:pulumi:test::test::{RESOURCE_TOKEN}::prim");
    let inputs = json!({
        "attrBoolRequired": true,
        "attrStringRequired": "s",
        "attrIntRequired": 64,
        "attrNumberRequired": 12.3456,
        "attrStringDefaultOverridden": "overridden",
    });
    let with = |base: &Value, more: Value| {
        let mut merged = base.as_object().cloned().unwrap_or_default();
        merged.extend(more.as_object().cloned().unwrap_or_default());
        Value::Object(merged)
    };
    let stored = with(&inputs, json!({ "attrStringDefault": "default-value", "id": "output-id" }));
    let mut seen: Vec<(&str, Value)> = Vec::new();

    let args = vec![provider.display().to_string()];
    let parameters = Some(Parameters::Args(ParametersArgs { args }));
    let response = client.parameterize(ParameterizeRequest { parameters }).await?.into_inner();
    seen.push(("parameterize", json!({ "name": response.name, "version": response.version })));
    client.configure(ConfigureRequest { args: Some(to_struct(&json!({}))), ..Default::default() }).await?;

    let request = CheckRequest { urn: urn(), news: Some(to_struct(&inputs)), ..Default::default() };
    let response = client.check(request).await?.into_inner();
    ensure!(response.failures.is_empty(), "{:?}", response.failures);
    seen.push(("check", json!({ "inputs": struct_to_json(response.inputs) })));

    for (name, preview) in [("create-preview", true), ("create", false)] {
        let properties = Some(to_struct(&inputs));
        let request = CreateRequest { urn: urn(), properties, preview, ..Default::default() };
        let response = client.create(request).await?.into_inner();
        let id = if response.id.is_empty() { json!({}) } else { json!({ "id": response.id }) };
        seen.push((name, with(&id, json!({ "properties": struct_to_json(response.properties) }))));
    }

    let computed = json!({
        "attrBoolComputed": false,
        "attrBoolRequired": true,
        "attrIntComputed": 128,
        "attrIntRequired": 64,
        "attrNumberRequired": 12.3456,
        "attrStringComputed": "t",
        "attrStringRequired": "s",
        "id": "example-id",
    });
    let changed = json!({ "attrBoolRequired": true, "attrStringRequired": "u", "attrIntRequired": 64 });
    let all_changed = json!({
        "attrBoolRequired": false,
        "attrStringRequired": "u",
        "attrIntRequired": 65,
        "attrNumberRequired": 12.3456789,
    });
    for (name, olds, news) in
        [("diff-none", &stored, &inputs), ("diff-some", &computed, &changed), ("diff-all", &computed, &all_changed)]
    {
        let request = DiffRequest {
            id: "example-id".to_owned(),
            urn: urn(),
            olds: Some(to_struct(olds)),
            news: Some(to_struct(news)),
            old_inputs: Some(to_struct(&inputs)),
            ..Default::default()
        };
        seen.push((name, diff_to_json(client.diff(request).await?.into_inner())));
    }

    let before = with(&stored, json!({ "attrStringRequired": "before" }));
    let request = UpdateRequest {
        id: "output-id".to_owned(),
        urn: urn(),
        olds: Some(to_struct(&before)),
        news: Some(to_struct(&inputs)),
        old_inputs: Some(to_struct(&with(&inputs, json!({ "attrStringRequired": "before" })))),
        ..Default::default()
    };
    let response = client.update(request).await?.into_inner();
    seen.push(("update", json!({ "properties": struct_to_json(response.properties) })));

    let found = with(&stored, json!({ "attrStringComputed": "t" }));
    for (name, id, properties) in [("read", "output-id", Some(&found)), ("import", "imported", None)] {
        let inputs = properties.map(|_| to_struct(&json!({})));
        let properties = properties.map(to_struct);
        let request = ReadRequest { id: id.to_owned(), urn: urn(), properties, inputs, ..Default::default() };
        let response = client.read(request).await?.into_inner();
        let (inputs, properties) = (struct_to_json(response.inputs), struct_to_json(response.properties));
        seen.push((name, json!({ "id": response.id, "inputs": inputs, "properties": properties })));
    }

    let properties = Some(to_struct(&stored));
    client.delete(DeleteRequest { id: "output-id".to_owned(), urn: urn(), properties, ..Default::default() }).await?;
    seen.push(("delete", json!({})));

    let differences: Vec<String> =
        seen.iter().filter_map(|(name, ours)| describe_difference(name, ours).transpose()).collect::<Result<_>>()?;
    ensure!(differences.is_empty(), "{}", differences.join("\n\n"));
    Ok(())
}

/// Describes the differences from the Go bridge's response.
fn describe_difference(name: &str, ours: &Value) -> Result<Option<String>> {
    let path = format!("{}/tests/bridge/go_bridge_responses/{name}.json", env!("CARGO_MANIFEST_DIR"));
    let theirs: Value = serde_json::from_str(&std::fs::read_to_string(&path).with_context(|| path.clone())?)?;
    let mut compared = ours.clone();
    if let Some(fields) = compared.as_object_mut() {
        fields.retain(|field, _| !EXTRA_FIELDS.iter().any(|(of, more, _)| *of == name && more == field));
    }
    if normalize(&compared) == normalize(&theirs) {
        return Ok(None);
    }
    Ok(Some(format!("{name}\n  ours:   {}\n  theirs: {}", normalize(&compared), normalize(&theirs))))
}

/// Pulumi's wire signature for secrets.
const SIGNATURE_KEY: &str = "4dabf18193072939515e22adb298388d";

/// Sorts fields, unwraps secrets and converts numbers to doubles, the only number type in Pulumi's protocol.
fn normalize(value: &Value) -> Value {
    match value {
        Value::Number(number) => json!(number.as_f64()),
        Value::Array(items) => Value::Array(items.iter().map(normalize).collect()),
        Value::Object(fields) if fields.contains_key(SIGNATURE_KEY) => normalize(&fields["value"]),
        Value::Object(fields) => {
            let mut members: Vec<_> = fields.iter().collect();
            members.sort_by_key(|(name, _)| name.as_str());
            Value::Object(members.into_iter().map(|(name, value)| (name.clone(), normalize(value))).collect())
        }
        other => other.clone(),
    }
}

fn diff_to_json(response: DiffResponse) -> Value {
    let mut diff = json!({ "changes": response.changes().as_str_name() });
    let mut set = |name: &str, value: Value| diff.as_object_mut().map(|diff| diff.insert(name.to_owned(), value));
    for (name, list) in [("diffs", &response.diffs), ("replaces", &response.replaces), ("stables", &response.stables)] {
        if !list.is_empty() {
            set(name, json!(list));
        }
    }
    if response.delete_before_replace {
        set("deleteBeforeReplace", json!(true));
    }
    if response.has_detailed_diff {
        set("hasDetailedDiff", json!(true));
    }
    if !response.detailed_diff.is_empty() {
        set("detailedDiff", json!(response.detailed_diff.keys().collect::<Vec<_>>()));
    }
    diff
}

//! What the package of a foreign provider is asked besides its resources.

use denobridge_core::cty::Type;
use denobridge_core::schema::{Attribute, ProviderSchema};
use denobridge_pulumi::property_value::{PropertyValue, wire};
use denobridge_pulumi::proto::pulumirpc::parameterize_request::{Parameters, ParametersArgs};
use denobridge_pulumi::proto::pulumirpc::*;
use denobridge_pulumi::translate::{inputs, outputs};
use denobridge_sdk_gen::{BridgedOptions, Repairs, generate_bridged};
use serde_json::{Value as Json, json};
use tonic::Code;

use crate::bridged::BridgedServer;
use crate::support::{TestServer, UNKNOWN_SENTINEL, json_to_struct, secret, struct_to_json};

fn terraform_config_request(package: &str) -> CallRequest {
    CallRequest { tok: format!("pulumi:providers:{package}/terraformConfig"), ..CallRequest::default() }
}

async fn parameterize(server: &mut BridgedServer) {
    let parameters = Some(Parameters::Args(ParametersArgs::default()));
    server.server.client.parameterize(ParameterizeRequest { parameters }).await.expect("is the package");
}

#[tokio::test]
async fn exposes_config_with_terraform_names() {
    let mut server = BridgedServer::start_default().await;
    let error = server.server.client.call(terraform_config_request("acme")).await.unwrap_err();
    assert_eq!(error.message(), "provider acme is not configured");
    server.configure(json!({"endPoint": "e", "credentials": {"innerText": "t"}, "apiKey": secret(json!("k"))})).await;
    let response = server.server.client.call(terraform_config_request("acme")).await.expect("answers").into_inner();
    let expected = json!({"result": {
        "end_point": secret(json!("e")),
        "name": secret(Json::Null),
        "credentials": secret(json!({"inner_text": "t", "flag": null})),
        "api_key": secret(json!("k")),
        "vault": secret(json!([])),
    }});
    assert_eq!(struct_to_json(&response.r#return.expect("a result")), expected);
    let unknown = CallRequest { tok: "acme:index/server:Server/reboot".to_owned(), ..CallRequest::default() };
    assert_eq!(server.server.client.call(unknown).await.unwrap_err().code(), Code::Unimplemented);
}

#[tokio::test]
async fn withholds_unknown_config() {
    let mut server = BridgedServer::start_default().await;
    server.configure(json!({"endPoint": UNKNOWN_SENTINEL})).await;
    let error = server.server.client.call(terraform_config_request("acme")).await.unwrap_err();
    let expected =
        "cannot call terraformConfig on provider acme: some configuration values are unknown until `pulumi up`";
    assert_eq!(error.message(), expected);
}

#[tokio::test]
async fn native_package_provides_mappings() {
    let server = TestServer::start().await;
    let mut client = server.client.clone();

    let request = GetMappingsRequest { key: "terraform".to_owned() };
    assert_eq!(client.get_mappings(request).await.unwrap().into_inner().providers, ["demo"]);

    let request = GetMappingRequest { key: "terraform".to_owned(), provider: "demo".to_owned() };
    let mapping: Json = serde_json::from_slice(&client.get_mapping(request).await.unwrap().into_inner().data).unwrap();
    assert_eq!(mapping["resources"]["demo_thing"]["tok"], "demo:index:Thing");
}

#[tokio::test]
async fn provides_mappings_for_pulumi_convert() {
    let mut bridged = BridgedServer::start_default().await;
    let request = GetMappingsRequest { key: "terraform".to_owned() };
    assert_eq!(bridged.server.client.get_mappings(request.clone()).await.unwrap_err().code(), Code::Unimplemented);
    parameterize(&mut bridged).await;
    let known = bridged.server.client.get_mappings(request).await.expect("answers").into_inner();
    assert_eq!(known.providers, ["acme"]);
    let other = bridged.server.client.get_mappings(GetMappingsRequest { key: "other".to_owned() }).await;
    assert!(other.expect("answers").into_inner().providers.is_empty());

    let request = |provider: &str| GetMappingRequest { key: "tf".to_owned(), provider: provider.to_owned() };
    let error = bridged.server.client.get_mapping(request("aws")).await.unwrap_err();
    assert_eq!(error.message(), r#"no mapping for provider "aws": this package bridges "acme""#);
    let mapping = bridged.server.client.get_mapping(request("acme")).await.expect("answers").into_inner();
    let mapping: Json = serde_json::from_slice(&mapping.data).expect("JSON");
    let renamed = json!({"tok": "acme:index/server:Server", "fields": {"id": {"name": "serverId"}}, "idFields": null});
    assert_eq!(mapping["resources"]["acme_server"], renamed);
    assert_eq!(mapping["dataSources"]["acme_zone"]["tok"], "acme:index/getZone:getZone");
    let server = &mapping["provider"]["resources"]["acme_server"];
    let number = json!({"type": 3, "optional": true});
    assert_eq!(server["size_gb"], number);
    let disk = json!({"type": 5, "element": {"resource": {"size_gb": number}}, "optional": true, "maxItems": 1});
    assert_eq!(server["disk"], disk);
    assert_eq!(server["tag"], json!({"type": 5, "element": {"schema": {"type": 4}}, "optional": true}));
    let key = json!({"type": 4, "optional": true, "sensitive": true});
    assert_eq!(mapping["provider"]["schema"]["api_key"], key);
    assert_eq!(mapping["functions"]["join"], json!({"tok": "acme:index/join:join"}));
    let join = json!({
        "parameters": [{"name": "first", "type": "string"}],
        "variadicParameter": {"name": "rest", "type": "dynamic", "allowNullValue": true},
        "return": "string",
    });
    assert_eq!(mapping["provider"]["functions"]["join"], join);
}

#[tokio::test]
async fn parameterized_plugin_reports_package_version() {
    let mut server = BridgedServer::start_default().await;
    let plugin = server.server.client.get_plugin_info(()).await.expect("answers").into_inner();
    parameterize(&mut server).await;
    let package = server.server.client.get_plugin_info(()).await.expect("answers").into_inner();
    assert_ne!(plugin.version, "1.2.3");
    assert_eq!(package.version, "1.2.3");
}

#[test]
fn reads_legacy_property_names_with_secrets() {
    let ty = Type::object([("6qi", Type::String)]);
    let mut schema = ProviderSchema::default();
    schema.provider.block.attributes.push(Attribute { optional: true, ..Attribute::new("with-dash", ty) });
    let repairs = Repairs::all().with_identifiers(true);
    let package = generate_bridged(&schema, &BridgedOptions { repairs, ..BridgedOptions::new("acme", "1.0.0") });
    let names = &package.unwrap().names.provider;
    let properties = |json| wire::decode(Some(json_to_struct(json))).unwrap();
    let old = properties(json!({"with-dash": {"6qi": secret(json!("s"))}}));
    for origin in [inputs::Origin::Program, inputs::Origin::State] {
        let (value, errors) = inputs::root(&old, names, origin);
        assert_eq!(errors, []);
        let current = &outputs::root(&value, names)["withDash"];
        assert!(current.contains_secret());
        assert_eq!(current.without_secrets(), PropertyValue::Object(properties(json!({"sixQi": "s"}))));
    }
}

use denobridge_framework::documentation::Documentation;
use denobridge_framework::prelude::*;
use serde_json::json;

use crate::{config, start_host, to_json};

#[derive(Model)]
struct RegionConfig {
    #[tf(default = "eu", requires_replace)]
    region: Tf<String>,
}

struct RegionComponent;

impl DataSource for RegionComponent {
    type Model = RegionConfig;

    async fn read(&self, _: &Context, request: ConfigRequest<'_, RegionConfig>) -> Result<RegionConfig, Failure> {
        Ok(request.config)
    }
}

#[ephemeral_resource]
impl EphemeralResource for RegionComponent {
    type Model = RegionConfig;

    async fn open(&self, _: &Context, request: OpenRequest<'_, Self>) -> Result<RegionConfig, Failure> {
        assert_eq!(request.config.region.require()?, "eu");
        Ok(request.config)
    }
}

impl Action for RegionComponent {
    type Config = RegionConfig;

    async fn invoke(&self, context: &Context, request: InvokeRequest<'_, RegionConfig>) -> Result<(), Failure> {
        request.progress.report(format!("{} {}", request.config.region.require()?, context.data::<String>()?));
        Ok(())
    }
}

#[tokio::test]
async fn defaults_apply_to_all_components() {
    let provider = ProviderBuilder::new("test")
        .configured_by(async |request: ConfigureRequest<RegionConfig>| Ok(request.config.region.require()?.clone()))
        .add_data_source("test_lookup", RegionComponent)
        .add_ephemeral_resource("test_lookup", RegionComponent)
        .add_action("test_lookup", RegionComponent);
    let (host, empty) = (start_host(provider).await, config(&json!({})));
    host.configure(&empty).await.expect_ok();
    let data_source = host.data_source("test_lookup", "one").unwrap();
    let empty = data_source.config(&empty).unwrap();
    assert_eq!(to_json(&data_source.read(&empty).await.expect_some()), json!({"region": "eu"}));
    host.ephemeral_resource("test_lookup", "one").unwrap().open(&empty).await.expect_some();
    assert_eq!(host.action("test_lookup", "one").unwrap().invoke(&empty).await.expect_ok(), ["eu eu"]);
    let pages = Documentation::new("test", host.schema().clone()).generate().pages;
    assert!(pages.iter().all(|page| page.text.contains("Default:") && !page.text.contains("replaces")));
}

/// Cargo sets the `CARGO_` variables for tests.
#[derive(Model)]
struct Settings {
    #[tf(required, env = "TEST_UNSET", env = "CARGO_MANIFEST_DIR")]
    token: Secret<String>,
    #[tf(env = "TEST_UNSET", default = 3)]
    retries: u8,
}

async fn configure_errors<M: Model>(written: serde_json::Value, describe: fn(M) -> String) -> String {
    let configure =
        move |request: ConfigureRequest<M>| std::future::ready(Err::<(), _>(describe(request.config).into()));
    let host = start_host(ProviderBuilder::new("test").configured_by(configure)).await;
    host.configure(&config(&written)).await.report.diagnostics.errors().map(|error| error.detail.clone()).collect()
}

#[tokio::test]
async fn environment_supplies_redacted_settings() {
    let describe = |settings: Settings| format!("{} {}", settings.token.expose(), settings.retries);
    assert_eq!(configure_errors(json!({}), describe).await, "(sensitive) 3");
    let length = |settings: Settings| settings.token.expose().len().to_string();
    assert_eq!(configure_errors(json!({"token": "given"}), length).await, "5");
    let block = Settings::schema(0).block;
    assert!(block.attributes.iter().all(|attribute| attribute.optional && !attribute.computed));
}

#[tokio::test]
async fn environment_values_are_validated() {
    #[derive(Model)]
    struct InvalidSettings {
        #[tf(required, env = "TEST_UNSET")]
        url: String,
        #[tf(env = "CARGO_MANIFEST_DIR")]
        port: Option<u16>,
        #[tf(env = "CARGO_MANIFEST_DIR", one_of = ["eu"])]
        region: Option<String>,
    }
    let errors = |written| configure_errors(written, |_: InvalidSettings| String::new());
    assert!(errors(json!({"port": 1})).await.ends_with("or the environment variable TEST_UNSET."));
    assert!(errors(json!({"url": "a"})).await.ends_with("CARGO_MANIFEST_DIR sets \"port\", so it must be a number."));
    let expected = r#""region" must be one of "eu". The value is from the environment variable CARGO_MANIFEST_DIR."#;
    assert_eq!(errors(json!({"url": "a", "port": 1})).await, expected);
}

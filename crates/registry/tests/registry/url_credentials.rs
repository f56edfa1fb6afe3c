//! Errors never show the credentials in a URL.

use crate::context::setup_registry;

#[tokio::test]
async fn mirror_errors_omit_credentials() {
    let (_authority, mirror, context) = setup_registry().await;
    let host = mirror.host();
    for url in [
        format!("https://reader:hunter2@{host}/mirror/"),
        format!("https://hunter2@{host}/mirror/?signature=hunter2"),
        format!("http://reader:hunter2@{host}/mirror/"),
        format!("https://reader:hunter2/x@{host}/mirror/"),
        format!("reader:hunter2@{host}/mirror/"),
    ] {
        context.write_config(&format!("provider_installation {{ network_mirror {{ url = {url:?} }} }}"));
        let error = context.install_output(&format!("{host}/acme/none"), "").await;
        assert!(error.contains("HOST/mirror/") && !error.contains("hunter2"), "{url}: {error}");
    }
}

#[tokio::test]
async fn address_and_proxy_errors_omit_credentials() {
    let (_authority, registry, mut context) = setup_registry().await;
    let host = registry.host();
    let error = context.install_output(&format!("reader:hunter2@{host}/acme/none"), "").await;
    assert!(error.contains("must not contain credentials") && !error.contains("hunter2"), "{error}");

    for proxy in [format!("ftp://reader:hunter2@{host}"), format!("http://reader:hunter2@{host}x")] {
        let error = context.set_env("HTTPS_PROXY", &proxy).install_output("registry.example/acme/none", "").await;
        assert!(error.contains("HTTPS_PROXY") && !error.contains("hunter2"), "{proxy}: {error}");
    }
}

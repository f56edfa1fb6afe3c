//! Registries, networks and disks that fail, and what the user is told then.

use std::time::Duration;

use denobridge_registry_testing::{Fault, Package, Proxy, Registry, Response, Server, SigningKey, current_platform};
use denobridge_test_macros::needs;
use serde_json::json;

use super::context::{TestContext, setup_registry};

async fn setup_published() -> (denobridge_registry_testing::CertificateAuthority, Registry, TestContext, String) {
    let (authority, registry, context) = setup_registry().await;
    registry.publish(&Package::new("acme/random", "1.0.0"), &[&SigningKey::new()]);
    let address = format!("{}/acme/random", registry.host());
    (authority, registry, context, address)
}

#[tokio::test]
async fn reports_host_errors() {
    let (_authority, registry, mut context, address) = setup_published().await;
    context.set_env("TF_REGISTRY_CLIENT_TIMEOUT", "1").set_env("DENOBRIDGE_PROVIDER_DOWNLOAD_TIMEOUT", "1");
    let says = |status, text: &str| Fault::Respond(Response { status, ..Response::bytes(text.as_bytes().to_vec()) });
    let redirect = |to: &str| Fault::Respond(Response::status(302).header("Location", to));
    let circle = format!("{}/v1/providers/acme/random/versions", registry.server.url());
    let limited = Fault::Respond(Response::status(429).header("Retry-After", "3600"));
    let evil = Package::new("acme/random", "1.0.0").with_executable(b"evil").build_archive();
    let slow = || Fault::Delay(Duration::from_secs(20));
    let mut texts = Vec::new();
    for (name, part, fault) in [
        ("no discovery document", "terraform.json", says(404, "")),
        ("no registry", "terraform.json", Fault::Respond(Response::json(&json!({ "modules.v1": "/" })))),
        ("a page", "terraform.json", says(200, "<html>Please log in</html>")),
        ("unknown", "versions", says(404, r#"{"errors":["Not Found"]}"#)),
        ("needs a token", "versions", says(401, r#"{"errors":["who are you?"]}"#)),
        ("forbidden archive", ".zip", says(403, "<xml/>")),
        ("too many requests", "versions", limited),
        ("broken", "versions", says(500, "")),
        ("garbled", "versions", says(200, "{")),
        ("half an answer", "versions", Fault::Truncate),
        ("half an archive", ".zip", Fault::Truncate),
        ("another archive", ".zip", Fault::Respond(Response::bytes(evil))),
        ("no archive", ".zip", says(404, "")),
        ("in a circle", "versions", redirect(&circle)),
        ("without TLS", "versions", redirect("http://127.0.0.1:1/")),
        ("slow", "versions", slow()),
        ("slow archive", ".zip", slow()),
    ] {
        registry.server.clear_faults();
        registry.server.inject_fault(part, fault);
        texts.push(format!("{name}: {}", context.install_output(&address, "").await));
        let left = context.file_names(&context.cache_path(&address, "1.0.0"));
        assert!(left.iter().all(|name| name.ends_with(".lock")), "{name}: {left:?}");
    }
    registry.server.clear_faults();
    context.install(&address, "").await.unwrap();
    insta::assert_snapshot!(texts.join("\n"), @r#"
    no discovery document: HOST is not a provider registry: https://HOST/.well-known/terraform.json does not list the "providers.v1" service
    hint: check the hostname in the address. If HOST is unreachable, configure a `network_mirror` or `filesystem_mirror` in the Terraform CLI configuration.
    no registry: HOST is not a provider registry: https://HOST/.well-known/terraform.json does not list the "providers.v1" service
    hint: check the hostname in the address. If HOST is unreachable, configure a `network_mirror` or `filesystem_mirror` in the Terraform CLI configuration.
    a page: failed to fetch https://HOST/.well-known/terraform.json: expected content type application/json, found ""
    hint: check the hostname; a proxy or captive portal may have intercepted the request
    unknown: provider HOST/acme/random was not found in the registry HOST
    hint: check the spelling of the namespace and type. A private registry may hide providers that your token cannot read.
    needs a token: failed to fetch https://HOST/v1/providers/acme/random/versions: the server returned 401 Unauthorized: who are you?
    hint: no token is configured for HOST; add a `credentials "HOST"` block to the Terraform CLI configuration
    forbidden archive: failed to fetch https://HOST/files/terraform-provider-random_1.0.0_PLATFORM.zip: the server returned 403 Forbidden
    hint: no token is configured for HOST; add a `credentials "HOST"` block to the Terraform CLI configuration
    too many requests: failed to fetch https://HOST/v1/providers/acme/random/versions: the server returned 429 Too Many Requests
    hint: the rate limit was exceeded; retry in 3600s, or use a mirror
    broken: failed to fetch https://HOST/v1/providers/acme/random/versions: the server returned 500 Internal Server Error
    hint: retry later, or use a mirror
    garbled: invalid response from https://HOST/v1/providers/acme/random/versions: EOF while parsing an object at line 1 column 1
    half an answer: failed to fetch https://HOST/v1/providers/acme/random/versions: the connection closed after 49 of 98 bytes: error reading a body from connection: end of file before message length reached
    hint: check your network connection, set HTTPS_PROXY, or configure a `network_mirror` or `filesystem_mirror` in the Terraform CLI configuration (TF_CLI_CONFIG_FILE). A cached provider works offline if you specify its exact version.
    half an archive: failed to fetch https://HOST/files/terraform-provider-random_1.0.0_PLATFORM.zip: the connection closed after 92 of 185 bytes: error reading a body from connection: end of file before message length reached
    hint: check your network connection, set HTTPS_PROXY, or configure a `network_mirror` or `filesystem_mirror` in the Terraform CLI configuration (TF_CLI_CONFIG_FILE). A cached provider works offline if you specify its exact version.
    another archive: failed to verify HOST/acme/random 1.0.0 from https://HOST/files/terraform-provider-random_1.0.0_PLATFORM.zip: checksum mismatch: expected zh:SUM, found zh:SUM
    hint: retry the download; if the mismatch persists, the package may have been tampered with
    no archive: failed to fetch https://HOST/files/terraform-provider-random_1.0.0_PLATFORM.zip: the server returned 404 Not Found
    hint: report the broken link to the registry's operator, or select another version
    in a circle: failed to fetch https://HOST/v1/providers/acme/random/versions: too many redirects
    hint: report the broken link to the registry's operator, or select another version
    without TLS: failed to fetch https://HOST/v1/providers/acme/random/versions: refusing a redirect from HTTPS to http://127.0.0.1:1/
    hint: report the broken link to the registry's operator, or select another version
    slow: failed to fetch https://HOST/v1/providers/acme/random/versions: timed out after 1s (limit set by TF_REGISTRY_CLIENT_TIMEOUT)
    hint: check your network connection, set HTTPS_PROXY, or configure a `network_mirror` or `filesystem_mirror` in the Terraform CLI configuration (TF_CLI_CONFIG_FILE). A cached provider works offline if you specify its exact version.
    slow archive: failed to fetch https://HOST/files/terraform-provider-random_1.0.0_PLATFORM.zip: timed out after 1s (limit set by DENOBRIDGE_PROVIDER_DOWNLOAD_TIMEOUT)
    hint: check your network connection, set HTTPS_PROXY, or configure a `network_mirror` or `filesystem_mirror` in the Terraform CLI configuration (TF_CLI_CONFIG_FILE). A cached provider works offline if you specify its exact version.
    "#);
}

#[tokio::test]
async fn retries_transient_errors() {
    let (_authority, registry, context, address) = setup_published().await;
    for part in ["terraform.json", "versions", "download", "SUMS", ".zip"] {
        registry.server.inject_fault(part, Fault::RespondTimes(1, Response::status(503)));
    }
    registry.server.inject_fault(".sig", Fault::RespondTimes(1, Response::status(429).header("Retry-After", "1")));
    context.install(&address, "").await.unwrap();
    assert_eq!(registry.download_count(), 2);
}

#[tokio::test]
async fn sends_token_only_to_its_host() {
    let (authority, registry, mut context, address) = setup_published().await;
    let host = registry.host();
    context.set_env(&format!("TF_TOKEN_{host}"), "hunter2");
    let name = format!("terraform-provider-random_1.0.0_{}.zip", current_platform());
    let archive = Package::new("acme/random", "1.0.0").build_archive();
    let elsewhere = Server::start(&authority, move |_| Response::bytes(archive.clone())).await;
    let redirect = Response::status(307).header("Location", &format!("{}/{name}?X-Signature=s3cret", elsewhere.url()));
    registry.server.inject_fault(".zip", Fault::Respond(redirect));
    context.install(&address, "").await.unwrap();
    assert!(
        registry.server.requests().iter().all(|request| request.authorization.as_deref() == Some("Bearer hunter2"))
    );
    assert_eq!(elsewhere.requests().len(), 1);
    assert_eq!(elsewhere.requests()[0].authorization, None);
}

#[tokio::test]
async fn reports_token_errors() {
    let (authority, registry, mut context, address) = setup_published().await;
    let host = registry.host();
    registry.server.inject_fault("versions", Fault::Respond(Response::status(401)));
    context.write_config(&format!("credentials \"{host}\" {{ token = \"hunter2\" }}"));
    let wrong = context.install_output(&address, "").await;
    let elsewhere = Server::start(&authority, |_| Response::status(403)).await;
    let redirect = Response::status(302).header("Location", &format!("{}/x?X-Signature=s3cret", elsewhere.url()));
    registry.server.inject_fault("versions", Fault::Respond(redirect));
    context.set_env("TF_TOKEN_other_example", "x");
    let not_sent = context.install_output(&address, "").await;
    context.write_config(&format!("credentials \"{host}\" {{ token = \"hunter\\n2\" }}"));
    let unusable = context.install_output(&address, "").await;
    let texts = [wrong, not_sent, unusable].join("\n");
    assert!(!texts.contains("hunter") && !texts.contains("s3cret"));
    insta::assert_snapshot!(texts, @"
    failed to fetch https://HOST/v1/providers/acme/random/versions: the server returned 401 Unauthorized
    hint: check that the token from the credentials block in HOME/.terraformrc is valid and can read this provider
    failed to fetch https://HOST/x: the server returned 403 Forbidden
    hint: the token from the credentials block in HOME/.terraformrc is for localhost and was not sent to HOST; the registry must serve this file without authentication or from its own host
    failed to fetch https://HOST/.well-known/terraform.json: the token from the credentials block in HOME/.terraformrc contains an invalid character
    hint: remove line breaks and control characters from the token
    ");
}

#[tokio::test]
async fn discovery_redirect_does_not_leak_token() {
    let (authority, registry, mut context, _) = setup_published().await;
    let to = format!("{}/.well-known/terraform.json", registry.server.url());
    let front = Server::start(&authority, move |_| Response::status(302).header("Location", &to)).await;
    context.set_env(&format!("TF_TOKEN_{}", front.host()), "hunter2");
    context.install(&format!("{}/acme/random", front.host()), "").await.unwrap();
    assert_eq!(front.requests()[0].authorization.as_deref(), Some("Bearer hunter2"));
    assert!(registry.server.requests().iter().all(|request| request.authorization.is_none()));
}

#[tokio::test]
async fn rejects_untrusted_certificate_with_hint() {
    let (_authority, registry, mut context, address) = setup_published().await;
    context.set_env("SSL_CERT_FILE", "");
    insta::assert_snapshot!(context.install_output(&address, "").await, @"
    failed to fetch https://HOST/.well-known/terraform.json: invalid peer certificate: the issuer is not trusted
    hint: to trust a private certificate authority, set SSL_CERT_FILE to its certificate
    ");
    context.set_env("SSL_CERT_DIR", context.path("certificates").to_str().unwrap());
    std::fs::create_dir(context.path("certificates")).unwrap();
    std::fs::rename(context.path("ca.pem"), context.path("certificates/ca.pem")).unwrap();
    context.install(&address, "").await.unwrap();
    drop(registry);
}

#[tokio::test]
async fn proxy_applies_except_to_loopback() {
    let (_authority, registry, mut context, address) = setup_published().await;
    let proxy = Proxy::start(registry.server.port()).await;
    context.set_env("https_proxy", &format!("http://{}", proxy.address()));
    context.install("registry.example/acme/random", "").await.unwrap();
    assert!(
        proxy.requested_hosts().iter().all(|host| host == "registry.example:443")
            && !proxy.requested_hosts().is_empty()
    );
    let request_count = proxy.requested_hosts().len();
    context.install(&address, "").await.unwrap();
    assert_eq!(proxy.requested_hosts().len(), request_count);
}

#[tokio::test]
async fn socks_proxy_resolves_hostnames() {
    for (variable, scheme) in [("ALL_PROXY", "socks5"), ("all_proxy", "socks5h"), ("HTTPS_PROXY", "SOCKS5")] {
        let (_authority, registry, mut context, address) = setup_published().await;
        let proxy = Proxy::start(registry.server.port()).await;
        context.set_env(variable, &format!("{scheme}://{}", proxy.address()));
        context.install("registry.example/acme/random", "").await.unwrap();
        assert!(
            proxy.requested_hosts().iter().all(|host| host == "registry.example:443")
                && !proxy.requested_hosts().is_empty()
        );
        let request_count = proxy.requested_hosts().len();
        context.install(&address, "").await.unwrap();
        assert_eq!(proxy.requested_hosts().len(), request_count, "{variable}");
    }
}

#[tokio::test]
async fn proxy_error_omits_password() {
    let (_authority, _registry, mut context, _) = setup_published().await;
    let mut messages = Vec::new();
    for proxy in ["socks9://user:hunter2@127.0.0.1:1", "http://user:hunter2@:x"] {
        context.set_env("HTTPS_PROXY", proxy);
        messages.push(context.install_output("registry.example/acme/random", "").await);
    }
    assert!(!messages.concat().contains("hunter2"), "{messages:?}");
    insta::assert_snapshot!(messages.join("\n"), @r#"
    failed to fetch https://registry.example/.well-known/terraform.json: failed to use HTTPS_PROXY: unsupported proxy scheme "socks9": expected http, https, socks5 or socks5h
    hint: correct or unset the variable, or add the host to NO_PROXY
    failed to fetch https://registry.example/.well-known/terraform.json: failed to use HTTPS_PROXY: invalid proxy URL: empty host
    hint: correct or unset the variable, or add the host to NO_PROXY
    "#);
}

#[tokio::test]
async fn rejects_malicious_archives() {
    let (_authority, registry, mut context, _) = setup_published().await;
    let key = SigningKey::new();
    let package = |name: &str| Package::new(&format!("acme/{name}"), "1.0.0");
    registry.publish(&package("escape").with_file("../../evil", b""), &[&key]);
    registry.publish(&package("bomb").with_file("zeros", &vec![0; 3 << 20]), &[&key]);
    registry.publish(&package("empty").without_files().with_file("README.md", b"hello"), &[&key]);
    registry.publish(&package("page"), &[]);
    context.set_env("DENOBRIDGE_PROVIDER_MAX_BYTES", "1048576");
    let page = format!("[\"{}/acme/page\"]", registry.host());
    context.write_config(&format!(
        "provider_installation {{ network_mirror {{ url = \"{}\" include = {page} }}\n direct {{ exclude = {page} }} }}",
        registry.mirror_url()
    ));
    let name = format!("terraform-provider-page_1.0.0_{}.zip", current_platform());
    registry.server.inject_fault(
        "page/1.0.0.json",
        Fault::Respond(Response::json(&json!({
            "archives": { current_platform(): { "url": format!("/files/{name}") } }
        }))),
    );
    registry.replace_file(&name, b"<html>");
    let mut texts = Vec::new();
    for name in ["escape", "bomb", "empty", "page"] {
        texts
            .push(format!("{name}: {}", context.install_output(&format!("{}/acme/{name}", registry.host()), "").await));
    }
    insta::assert_snapshot!(texts.join("\n"), @r#"
    escape: failed to unpack https://HOST/files/terraform-provider-escape_1.0.0_PLATFORM.zip: invalid file name "../../evil"
    hint: select another version, or report the corrupt package to its author
    bomb: the archive from https://HOST/files/terraform-provider-bomb_1.0.0_PLATFORM.zip unpacks to more than 1048576 bytes
    hint: if this size is expected, increase DENOBRIDGE_PROVIDER_MAX_BYTES
    empty: no provider executable starting with "terraform-provider-empty" was found in https://HOST/files/terraform-provider-empty_1.0.0_PLATFORM.zip
    hint: add the executable to the directory, or report the incomplete package to its author
    page: failed to unpack https://HOST/files/terraform-provider-page_1.0.0_PLATFORM.zip: invalid Zip archive: Could not find EOCD
    hint: select another version, or report the corrupt package to its author
    "#);
}

/// Passes the provider address to the child process of [`full_disk_leaves_no_partial_install`].
const SMALL_DISK_ENV_VAR: &str = "DENOBRIDGE_TEST_SMALL_DISK";

async fn install_on_small_disk(address: &str) {
    let environment = denobridge_registry::Environment::of_process();
    let requirement = denobridge_registry::Requirement::parse(address, "1.0.0").unwrap();
    let installer = denobridge_registry::Installer::from_environment(&environment).unwrap();
    println!("told: {}", installer.install(&requirement).await.unwrap_err().report());
    let dir = environment.variable("PULUMI_DYNAMIC_TF_PLUGIN_CACHE_DIR").unwrap();
    let left = std::fs::read_dir(format!("{dir}/{address}/1.0.0")).unwrap().flatten();
    let left: Vec<_> =
        left.map(|entry| entry.file_name()).filter(|name| !name.to_string_lossy().ends_with("lock")).collect();
    assert!(left.is_empty(), "{left:?}");
}

#[needs(user_namespaces)]
#[tokio::test]
async fn full_disk_leaves_no_partial_install() {
    if let Ok(address) = std::env::var(SMALL_DISK_ENV_VAR) {
        return install_on_small_disk(&address).await;
    }
    let mount = "mount -t tmpfs -o size=256k none \"$PULUMI_DYNAMIC_TF_PLUGIN_CACHE_DIR\"";
    let (_authority, registry, mut context, address) = setup_published().await;
    let noise: Vec<u8> = (0..1u32 << 20).map(|n| n.wrapping_mul(2_654_435_761).to_le_bytes()[3]).collect();
    registry.publish(&Package::new("acme/random", "1.0.0").with_file("noise", &noise), &[&SigningKey::new()]);
    std::fs::create_dir(context.path("small")).unwrap();
    context.set_env("PULUMI_DYNAMIC_TF_PLUGIN_CACHE_DIR", context.path("small").to_str().unwrap());
    context.set_env(SMALL_DISK_ENV_VAR, &address);
    let script =
        format!("{mount} && \"$0\" --include-ignored --nocapture failures::full_disk_leaves_no_partial_install");
    let mut command = tokio::process::Command::new("unshare");
    command.args(["-rm", "sh", "-c", &script]).arg(std::env::current_exe().unwrap());
    command.env_clear().env("PATH", std::env::var_os("PATH").unwrap()).envs(&context.variables);
    let output = command.output().await.unwrap();
    let text = String::from_utf8(output.stdout).unwrap();
    assert!(output.status.success(), "{text}{}", String::from_utf8_lossy(&output.stderr));
    let message = text.lines().find_map(|line| line.split_once("told: ")).unwrap().1;
    let message = regex::Regex::new(r"-\w{6}/").unwrap().replace(message, "-RANDOM/").into_owned();
    insta::assert_snapshot!(context.normalize(&message), @"HOME/small/HOST/acme/random/1.0.0/.PLATFORM-RANDOM/unpacked/noise: No space left on device (os error 28)");
}

#[tokio::test]
async fn token_follows_discovered_registry_url() {
    let (authority, registry, mut context, _) = setup_published().await;
    let service = json!({ "providers.v1": format!("{}/v1/providers", registry.server.url()) });
    let front = Server::start(&authority, move |_| Response::json(&service)).await;
    context.set_env(&format!("TF_TOKEN_{}", front.host()), "hunter2");
    context.install(&format!("{}/acme/random", front.host()), "").await.unwrap();
    assert!(
        registry.server.requests().iter().all(|request| request.authorization.as_deref() == Some("Bearer hunter2"))
    );
}

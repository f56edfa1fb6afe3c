//! `oci_mirror`, compared with OpenTofu.

use std::fs;

use denobridge_registry_testing::{
    CertificateAuthority, Fault, OciAuth, OciRegistry, Package, Response, current_platform, write_executable,
};
use denobridge_test_macros::needs;
use serde_json::json;

use super::context::TestContext;
use super::platforms::{OTHER_PLATFORM, archive_hash, checksums, package};
use super::tools::{locked_hashes, run_init};

const CREDENTIALS_BLOCK: &str = r#"oci_credentials "HOST" { username = "ada", password = "hunter2" }"#;
const DOCKER_CONFIG: &str = ".docker/config.json";

/// The address names the test server, so that no fallback to the provider's registry can leave this machine.
fn address(registry: &OciRegistry) -> String {
    format!("{}/acme/random", registry.server.host())
}

/// Starts a registry and configures a machine for it. `HOST` in `settings` is the registry's host.
async fn setup_mirror(auth: OciAuth, settings: &str) -> (OciRegistry, TestContext) {
    let authority = CertificateAuthority::new();
    let packages = [
        package(&current_platform(), b"ours"),
        package(OTHER_PLATFORM, b"theirs"),
        Package::new("acme/random", "1.1.0+b1"),
    ];
    let registry = OciRegistry::start(&authority, auth, "mirror/acme-random", &packages).await;
    let mut context = TestContext::new(&authority);
    let text = r#"provider_installation {
        oci_mirror {
            repository_template = "HOST/${ hostname == "other.example" ? "other" : "mirror" }/${namespace}-${type}"
        }
    }
    "#;
    context.write_config(&(text.to_owned() + settings).replace("HOST", &registry.server.host()));
    context.set_env("PATH", context.path("").to_str().unwrap());
    let helper = r#"#!/bin/sh
        read -r url
        case "$1 $url" in "get https://localhost:"*) echo '{"Username": "ada", "Secret": "hunter2"}';; esac"#;
    write_executable(&context.path("docker-credential-good"), helper).unwrap();
    let helper = "#!/bin/sh\necho credentials not found in native keychain\nexit 1\n";
    write_executable(&context.path("docker-credential-empty"), helper).unwrap();
    (registry, context)
}

#[needs(tofu)]
#[tokio::test]
async fn all_credential_kinds_match_opentofu() {
    let specific = r#"oci_credentials "HOST" { username = "ada", password = "stale" }
        oci_credentials "HOST/mirror/acme" { username = "ada", password = "other" }"#;
    for (auth, settings, docker) in [
        (OciAuth::Anonymous, "", "not JSON"),
        (OciAuth::PublicToken, "", r#"{"auths": {"HOST": {}}, "credsStore": "empty"}"#),
        (OciAuth::Basic, CREDENTIALS_BLOCK, r#"{"auths": {"HOST": {"auth": "YWRhOnN0YWxl"}}}"#),
        (OciAuth::PrivateToken, specific, r#"{"auths": {"HOST/mirror": {"auth": "YWRhOmh1bnRlcjI="}}}"#),
        (OciAuth::PrivateToken, "", r#"{"credHelpers": {"HOST": "good"}, "credsStore": "empty"}"#),
        (OciAuth::Basic, r#"oci_default_credentials { docker_credentials_helper = "good" }"#, "{}"),
        (OciAuth::PrivateToken, r#"oci_credentials "HOST" { access_token = "issued", refresh_token = "r" }"#, "{}"),
    ] {
        let (registry, context) = setup_mirror(auth, settings).await;
        context.write(DOCKER_CONFIG, docker.replace("HOST", &registry.server.host()));
        let installed = context.install(&address(&registry), ">= 1").await.unwrap();
        assert_eq!(installed.version.to_string(), "1.1.0+b1");
        assert!(registry.storage.requests().iter().all(|request| request.authorization.is_none()));
        run_init("tofu", &context, &address(&registry), ">= 1").await.unwrap();
        assert_eq!(
            locked_hashes(&context),
            installed.hashes.iter().map(ToString::to_string).collect(),
            "{settings} {docker}"
        );
    }
}

#[tokio::test]
async fn records_other_platform_hashes_without_download() {
    let (registry, context) =
        setup_mirror(OciAuth::Basic, r#"oci_default_credentials { docker_style_config_files = ["a.json"] }"#).await;
    context.write("a.json", json!({ "auths": { registry.server.host(): { "auth": "YWRhOmh1bnRlcjI=" } } }).to_string());
    let found = checksums(&context, &address(&registry)).await;
    assert!(found.hashes.contains(&archive_hash(b"theirs")), "{found:?}");
    assert_eq!((found.platforms.len(), registry.storage.requests().len()), (2, 1));
}

#[tokio::test]
async fn authentication_errors_omit_secrets() {
    let mut errors = Vec::new();
    for settings in [
        "oci_default_credentials { discover_ambient_credentials = false }",
        &CREDENTIALS_BLOCK.replace("hunter2", "stale"),
        r#"oci_credentials "HOST" { username = "ada" }"#,
        r#"oci_credentials "HOST" { docker_credentials_helper = "missing" }"#,
    ] {
        let (registry, context) = setup_mirror(OciAuth::PrivateToken, settings).await;
        context.write(DOCKER_CONFIG, r#"{"credsStore": "good"}"#);
        errors.push(context.install_output(&address(&registry), "").await);
    }
    insta::assert_snapshot!(errors.join("\n"));
}

#[tokio::test]
async fn rejects_invalid_content() {
    let (registry, context) = setup_mirror(OciAuth::Anonymous, "").await;
    let index = json!({ "mediaType": "application/vnd.oci.image.index.v1+json" });
    let mismatched = Response::json(&index).header("Docker-Content-Digest", &format!("sha256:{}", "0".repeat(64)));
    let plaintext = Response::status(401).header("WWW-Authenticate", r#"Bearer realm="http://localhost:1/token""#);
    let mut errors = vec![
        context.install_output(&address(&registry), "2.0.0").await,
        context.install_output(&address(&registry).replace("random", "none"), "").await,
    ];
    for (path, reply) in [
        ("manifests/1.0.0", Response::json(&index)),
        ("manifests/1.0.0", mismatched),
        ("manifests/sha256", Response::json(&index)),
        ("blobs/", Response::bytes(package(OTHER_PLATFORM, b"modified").build_archive())),
        ("manifests/", plaintext),
    ] {
        registry.server.inject_fault(path, Fault::Respond(reply));
        errors.push(context.install_output(&address(&registry), "1.0.0").await);
        registry.server.clear_faults();
    }
    insta::assert_snapshot!(errors.join("\n"));
    assert!(fs::read_dir(context.cache_path(&address(&registry), "1.0.0").join(current_platform())).is_err());
}

#[tokio::test]
async fn redirect_target_receives_no_credentials() {
    let (registry, context) = setup_mirror(OciAuth::Anonymous, CREDENTIALS_BLOCK).await;
    let storage = registry.storage.url();
    registry.server.inject_fault("tags/", Fault::Respond(Response::status(307).header("Location", &storage)));
    let challenge = Response::status(401).header("WWW-Authenticate", &format!("Bearer realm=\"{storage}/token\""));
    registry.storage.inject_fault("", Fault::Respond(challenge));
    context.install(&address(&registry), "").await.unwrap_err();
    assert_eq!(registry.storage.requests().iter().map(|request| &request.authorization).collect::<Vec<_>>(), [&None]);
}

//! Certificates, proxies, logins and compression, compared with Terraform and OpenTofu against the same server.

use std::fs;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use denobridge_core::call::ProgressSink;
use denobridge_http::progress;
use denobridge_registry_testing::{
    CertificateAuthority, Fault, Package, Proxy, Registry, Response, SigningKey, find_tool,
};
use denobridge_test_macros::needs;

use super::context::TestContext;

/// `ada:p%40:ss` in basic authentication.
const BASIC_AUTH_HEADER: &str = "Basic YWRhOnAlNDA6c3M=";

/// A registry with one provider, and a machine that trusts the registry's certificate.
struct TransportFixture {
    registry: Registry,
    context: TestContext,
    address: String,
}

impl TransportFixture {
    async fn new(authority: &CertificateAuthority) -> Self {
        let registry = Registry::start(authority).await;
        registry.publish(&Package::new("acme/random", "1.0.0"), &[&SigningKey::new()]);
        Self { address: format!("{}/acme/random", registry.host()), context: TestContext::new(authority), registry }
    }

    /// Whether Terraform, OpenTofu and denobridge, in this order, install the provider.
    async fn install_with_each_tool(&self) -> [bool; 3] {
        self.context
            .write_config(&format!("provider_installation {{\n direct {{ include = [{:?}] }}\n}}", self.address));
        let terraform = self.init_succeeds("terraform");
        let (terraform, tofu) = tokio::join!(terraform, self.init_succeeds("tofu"));
        [terraform, tofu, self.install().await.inspect_err(|error| println!("denobridge: {error}")).is_ok()]
    }

    async fn init_succeeds(&self, name: &str) -> bool {
        let project = tempfile::tempdir().unwrap();
        let provider = format!("random = {{ source = {:?} }}", self.address);
        let text = format!("terraform {{\n required_providers {{\n {provider}\n }}\n}}\n");
        fs::write(project.path().join("main.tf"), text).unwrap();
        let mut command = tokio::process::Command::new(find_tool(&format!("bin/{name}")).unwrap());
        command.args(["init", "-no-color"]).current_dir(&project).env_clear().envs(&self.context.variables);
        let output = command.env("CHECKPOINT_DISABLE", "1").output().await.unwrap();
        println!("{name}: {}", String::from_utf8_lossy(&output.stderr));
        output.status.success()
    }

    /// Installs into an empty cache.
    async fn install(&self) -> Result<(), String> {
        let _ = fs::remove_dir_all(self.context.path(".pulumi"));
        let installed = self.context.install(&self.address, "").await;
        installed.map(drop).map_err(|error| self.context.normalize(&error.report()))
    }

    fn set_path_env(&mut self, variable: &str, names: &[&str]) {
        let paths = std::env::join_paths(names.iter().map(|name| self.context.path(name))).unwrap();
        self.context.set_env(variable, paths.to_str().unwrap());
    }

    fn write_netrc(&self, name: &str) {
        let text = format!("machine {}\n  login ada\n  password p%40:ss\n", self.registry.host());
        fs::write(self.context.path(name), text).unwrap();
    }
}

#[needs(terraform, tofu)]
#[tokio::test]
async fn self_signed_certificate_requires_trust() {
    let setup = TransportFixture::new(&CertificateAuthority::self_signed()).await;
    assert_eq!(setup.install_with_each_tool().await, [true; 3]);
    fs::write(setup.context.path("ca.pem"), CertificateAuthority::self_signed().certificate_pem()).unwrap();
    assert!(setup.install().await.unwrap_err().contains("invalid peer certificate"));
}

#[needs(terraform, tofu)]
#[tokio::test]
async fn skips_unusable_certificate_paths() {
    let mut setup = TransportFixture::new(&CertificateAuthority::new()).await;
    let context = &setup.context;
    fs::create_dir_all(context.path("certificates/nested")).unwrap();
    let malformed = "-----BEGIN CERTIFICATE-----\n!\n-----END CERTIFICATE-----\n";
    let not_x509 = malformed.replace('!', "AQID");
    let bundle = format!("{malformed}{not_x509}{}", fs::read_to_string(context.path("ca.pem")).unwrap());
    fs::write(context.path("certificates/bundle"), bundle).unwrap();
    fs::write(context.path("certificates/binary.der"), [0x30, 0x82, 0xff]).unwrap();
    setup.set_path_env("SSL_CERT_FILE", &["missing.pem"]);
    setup.set_path_env("SSL_CERT_DIR", &["missing", "certificates"]);
    assert_eq!(setup.install_with_each_tool().await, [true; 3]);

    setup.set_path_env("SSL_CERT_DIR", &["certificates/nested"]);
    insta::assert_snapshot!(setup.install().await.unwrap_err(), @"
    failed to fetch https://HOST/.well-known/terraform.json: invalid peer certificate: the issuer is not trusted; SSL_CERT_FILE: failed to read HOME/missing.pem: No such file or directory (os error 2); SSL_CERT_DIR: HOME/certificates/nested contains no PEM certificates; no trusted certificates are installed
    hint: to trust a private certificate authority, set SSL_CERT_FILE to its certificate
    ");
}

#[needs(terraform, tofu)]
#[tokio::test]
async fn ignores_irrelevant_proxy_variables() {
    let mut setup = TransportFixture::new(&CertificateAuthority::new()).await;
    let proxy = Proxy::start(setup.registry.server.port()).await;
    let unusable = format!("socks://{}", proxy.address());
    setup.context.set_env("HTTPS_PROXY", &unusable).set_env("http_proxy", "http://:x").set_env("ALL_PROXY", &unusable);
    assert_eq!(setup.install_with_each_tool().await, [true; 3]);
    assert!(proxy.requested_hosts().is_empty());

    setup.context.set_env("HTTPS_PROXY", "").set_env("https_proxy", &format!("ada:secret@{}", proxy.address()));
    setup.context.set_env("NO_PROXY", "registry.example:8443, .registry.example, 10.0.0.0/99");
    setup.address = "registry.example/acme/random".to_owned();
    assert_eq!(setup.install_with_each_tool().await, [true; 3]);
    assert!(!proxy.requested_hosts().is_empty());
}

#[needs(terraform, tofu)]
#[tokio::test]
async fn decodes_gzip_responses() {
    let mut setup = TransportFixture::new(&CertificateAuthority::new()).await;
    setup.registry.server.inject_fault("/", Fault::Rewrite(Response::gzip));
    assert_eq!(setup.install_with_each_tool().await, [true; 3]);

    setup.registry.server.inject_fault(".zip", Fault::Respond(Response::bytes(vec![0; 1 << 20]).gzip()));
    setup.context.set_env("DENOBRIDGE_PROVIDER_MAX_BYTES", "100000");
    assert!(setup.install().await.unwrap_err().contains("the response exceeds 100000 bytes"));
}

#[needs(terraform, tofu)]
#[tokio::test]
async fn netrc_applies_only_to_archives() {
    let setup = TransportFixture::new(&CertificateAuthority::new()).await;
    setup.write_netrc(".netrc");
    setup.registry.server.inject_fault("/", Fault::RequireAuth(None));
    setup.registry.server.inject_fault(".zip", Fault::RequireAuth(Some(BASIC_AUTH_HEADER.to_owned())));
    assert_eq!(setup.install_with_each_tool().await, [true, false, true], "OpenTofu does not read .netrc");
}

#[tokio::test]
async fn netrc_preserves_token_and_anonymous_access() {
    let mut setup = TransportFixture::new(&CertificateAuthority::new()).await;
    setup.write_netrc("logins");
    setup.set_path_env("NETRC", &["logins"]);
    setup.registry.server.inject_fault(".zip", Fault::RequireAuth(None));
    setup.install().await.unwrap();

    setup.registry.server.inject_fault(".zip", Fault::RequireAuth(Some("another login".to_owned())));
    let error = setup.install().await.unwrap_err();
    assert!(error.contains("401 Unauthorized") && error.contains("HOME/logins"), "{error}");

    setup.context.set_env(&format!("TF_TOKEN_{}", setup.registry.host()), "token");
    for header in ["Bearer token", BASIC_AUTH_HEADER] {
        setup.registry.server.inject_fault(".zip", Fault::RequireAuth(Some(header.to_owned())));
        setup.install().await.unwrap();
    }
}

#[tokio::test]
async fn netrc_login_does_not_follow_redirects() {
    let authority = CertificateAuthority::new();
    let (setup, storage) =
        (TransportFixture::new(&authority).await, TransportFixture::new(&authority).await.registry.server);
    setup.write_netrc(".netrc");
    let archive = Package::new("acme/random", "1.0.0").build_archive();
    storage.inject_fault("/", Fault::Respond(Response::bytes(archive)));
    setup
        .registry
        .server
        .inject_fault(".zip", Fault::Respond(Response::status(302).header("Location", &storage.url())));
    setup.install().await.unwrap();
    assert_eq!(storage.requests().into_iter().map(|request| request.authorization).collect::<Vec<_>>(), [None]);
}

#[derive(Default)]
struct RecordingProgress(Mutex<Vec<String>>);

impl ProgressSink for RecordingProgress {
    fn progress(&self, message: &str) {
        self.0.lock().unwrap().push(message.to_owned());
    }
}

#[tokio::test]
async fn slow_download_reports_progress_without_timeout() {
    let mut setup = TransportFixture::new(&CertificateAuthority::new()).await;
    setup.context.set_env("DENOBRIDGE_PROVIDER_DOWNLOAD_TIMEOUT", "2").set_env("DENOBRIDGE_PROVIDER_LOCK_TIMEOUT", "2");
    setup.registry.server.inject_fault(".zip", Fault::Trickle(30, Duration::from_millis(100)));
    let reports = Arc::new(RecordingProgress::default());
    let install = || setup.context.install(&setup.address, "");
    progress::report_to(reports.clone(), async { tokio::try_join!(install(), install()) }).await.unwrap();
    assert_eq!(setup.registry.download_count(), 1);
    let reports = reports.0.lock().unwrap().join("\n");
    for expected in ["Downloading 0.0 of 0.0 MiB: terraform-provider-random", "Waiting for another", "Downloaded"] {
        assert!(reports.contains(expected), "{reports}");
    }
}

#[tokio::test]
async fn stalled_download_times_out() {
    let mut setup = TransportFixture::new(&CertificateAuthority::new()).await;
    setup.context.set_env("DENOBRIDGE_PROVIDER_DOWNLOAD_TIMEOUT", "1");
    setup.registry.server.inject_fault(".zip", Fault::Trickle(1, Duration::from_secs(60)));
    let error = setup.install().await.unwrap_err();
    assert!(
        error.contains("stalled for 1s after 0 bytes (limit set by DENOBRIDGE_PROVIDER_DOWNLOAD_TIMEOUT)"),
        "{error}"
    );
}

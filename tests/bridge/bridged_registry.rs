//! Tests `pulumi package gen-sdk` with working registries, failing registries and concurrent downloads.
// Clippy does not recognize these helpers as test code.
#![allow(clippy::unwrap_used, clippy::panic)]

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::process::{Output, Stdio};
use std::time::Duration;

use denobridge_registry_testing::{
    CertificateAuthority, Fault, Package, Registry, Response, SigningKey, current_platform,
};
use denobridge_test_macros::needs;
use denobridge_test_support::{find_tool, link_executable};
use futures::future::join_all;
use regex::Regex;
use tokio::process::Command;

/// A real provider, published under a test name.
const PROVIDER: &str = "acme/time";
const VERSION: &str = "0.14.2";

/// An isolated home directory, cache, registry and plugin.
struct TestEnv {
    dir: tempfile::TempDir,
    registry: Registry,
    key: SigningKey,
}

fn time_provider_package() -> Package {
    let binary = find_tool("bin/terraform-provider-time").unwrap();
    Package::new(PROVIDER, VERSION).with_executable_from(&binary)
}

impl TestEnv {
    async fn new() -> Self {
        let authority = CertificateAuthority::new();
        let dir = tempfile::tempdir().unwrap();
        let context = Self { registry: Registry::start(&authority).await, key: SigningKey::new(), dir };
        std::fs::write(context.path("ca.pem"), authority.certificate_pem()).unwrap();
        std::fs::write(context.path("terraform.rc"), "").unwrap();
        std::fs::create_dir(context.path("bin")).unwrap();
        let plugin = env!("CARGO_BIN_EXE_denobridge");
        link_executable(Path::new(plugin), &context.path("bin/pulumi-resource-denobridge")).unwrap();
        let host = find_tool("bin/pulumi-language-yaml").unwrap();
        link_executable(&host, &context.path("bin/pulumi-language-yaml")).unwrap();
        context
    }

    fn path(&self, name: &str) -> PathBuf {
        self.dir.path().join(name)
    }

    fn publish(&self, package: &Package) {
        self.registry.publish(package, &[&self.key]);
    }

    /// The Pulumi CLI, in a folder of this machine.
    fn pulumi(&self, dir: &str, words: &[&str]) -> Command {
        let program = find_tool("bin/pulumi").unwrap();
        let dir = self.path(dir);
        std::fs::create_dir_all(&dir).unwrap();
        let mut path = vec![self.path("bin")];
        path.extend(std::env::split_paths(&std::env::var_os("PATH").unwrap_or_default()));
        let mut command = Command::new(program);
        command.args(words).args(["--non-interactive", "--color", "never"]).current_dir(dir);
        command
            .env("PATH", std::env::join_paths(path).unwrap())
            .env("HOME", self.dir.path())
            .env("DENOBRIDGE_CACHE", self.path("denobridge-cache"))
            .env("PULUMI_HOME", self.path("pulumi-home"))
            .env("PULUMI_BACKEND_URL", format!("file://{}", self.dir.path().display()))
            .env("PULUMI_CONFIG_PASSPHRASE", "correct horse battery staple")
            .env("PULUMI_SKIP_UPDATE_CHECK", "1")
            .env("PULUMI_DISABLE_AUTOMATIC_PLUGIN_ACQUISITION", "1")
            .env("PULUMI_DYNAMIC_TF_PLUGIN_CACHE_DIR", self.path("cache"))
            .env("SSL_CERT_FILE", self.path("ca.pem"))
            .env("TF_CLI_CONFIG_FILE", self.path("terraform.rc"))
            .env("TF_REGISTRY_DISCOVERY_RETRY", "1")
            .env("TF_PROVIDER_DOWNLOAD_RETRY", "1");
        command.stdin(Stdio::null()).stdout(Stdio::piped()).stderr(Stdio::piped()).kill_on_drop(true);
        command
    }

    /// `pulumi package gen-sdk` of a provider of this machine's registry.
    fn gen_sdk(&self, dir: &str, provider: &str, rest: &[&str]) -> Command {
        let plugin = self.path("bin/pulumi-resource-denobridge");
        let address = format!("{}/{provider}", self.registry.host());
        let mut command = self.pulumi(dir, &["package", "gen-sdk", "--language", "yaml", "--out", "sdks"]);
        command.arg(plugin).arg("--").arg(address).args(rest);
        command
    }

    async fn run_success(&self, mut command: Command) -> String {
        let output = command.output().await.unwrap();
        assert!(output.status.success(), "{}", self.normalize_output(&output));
        self.normalize_output(&output)
    }

    async fn run_failure(&self, mut command: Command) -> String {
        let output = command.output().await.unwrap();
        assert!(!output.status.success(), "it succeeded");
        self.normalize_output(&output)
    }

    /// The output, without values that vary between runs.
    fn normalize_output(&self, output: &Output) -> String {
        let text = String::from_utf8_lossy(&output.stdout) + String::from_utf8_lossy(&output.stderr);
        let text = text.replace(self.dir.path().to_str().unwrap(), "[DIR]").replace(&current_platform(), "[PLATFORM]");
        let text = text.replace(&self.registry.host(), "[REGISTRY]");
        let filters = [
            (include_str!("../support/timing_lines.regex"), ""),
            (r"[0-9a-f]{64}", "[SUM]"),
            (r"h1:[A-Za-z0-9+/]{43}=", "h1:[SUM]"),
            (r"\([0-9A-F]{16}\)", "([KEY])"),
            (r"after \d+ of \d+ bytes", "after [SIZE] of [SIZE] bytes"),
            (r"\x1b\[[0-9;]*m", ""),
        ];
        let filtered = filters.iter().fold(text, |text, (pattern, replacement)| {
            Regex::new(pattern).unwrap().replace_all(&text, *replacement).into_owned()
        });
        filtered.lines().map(str::trim_end).filter(|line| !line.is_empty()).collect::<Vec<_>>().join("\n")
    }

    /// The files below a folder, with their contents.
    fn read_files(&self, dir: &str) -> BTreeMap<String, Vec<u8>> {
        let root = self.path(dir);
        let (mut files, mut open) = (BTreeMap::new(), vec![root.clone()]);
        while let Some(folder) = open.pop() {
            for entry in std::fs::read_dir(folder).unwrap().flatten() {
                match entry.path() {
                    path if path.is_dir() => open.push(path),
                    path => {
                        let name = path.strip_prefix(&root).unwrap().to_string_lossy().into_owned();
                        files.insert(name, std::fs::read(path).unwrap());
                    }
                }
            }
        }
        files
    }
}

#[needs(go_providers, pulumi)]
#[tokio::test(flavor = "multi_thread")]
async fn generated_sdk_is_reproducible_and_records_source() {
    let context = TestEnv::new().await;
    context.publish(&time_provider_package().for_platforms(&[&current_platform(), "plan9_mips"]));
    // Without a version, from the registry; then the exact version, from the cache.
    context.run_success(context.gen_sdk("first", PROVIDER, &[])).await;
    context.registry.server.inject_fault("", Fault::Respond(Response::status(500)));
    context.run_success(context.gen_sdk("second", PROVIDER, &[VERSION])).await;
    assert_eq!(context.read_files("first"), context.read_files("second"));

    let files = context.read_files("first");
    let file: String = files.values().map(|content| String::from_utf8_lossy(content).into_owned()).collect();
    let value = Regex::new("value: \"?([A-Za-z0-9+/=]+)").unwrap().captures(&file).unwrap()[1].to_owned();
    let value = base64::Engine::decode(&base64::engine::general_purpose::STANDARD, value).unwrap();
    let value: serde_json::Value = serde_json::from_slice(&value).unwrap();
    let remote = &value["remote"];
    assert_eq!(remote["url"], format!("{}/{PROVIDER}", context.registry.host()));
    assert_eq!(remote["version"], VERSION);
    assert!(remote["hashes"].as_array().unwrap().len() >= 2, "the archive's and the files': {remote}");
}

#[needs(go_providers, pulumi)]
#[tokio::test(flavor = "multi_thread")]
async fn reports_registry_failures() {
    let mut messages = Vec::new();
    let faults: [(&str, &str, Fault); 6] = [
        ("unknown provider", "/versions", Fault::Respond(Response::status(404))),
        ("no access", "/versions", Fault::Respond(Response::status(401))),
        ("too many questions", "/versions", Fault::Respond(Response::status(429).header("Retry-After", "3600"))),
        ("out of order", "/versions", Fault::Respond(Response::status(500))),
        ("not JSON", "/versions", Fault::Respond(Response::bytes(b"<html>".to_vec()))),
        ("half an archive", ".zip", Fault::Truncate),
    ];
    let context = TestEnv::new().await;
    context.publish(&time_provider_package());
    for (name, path, fault) in faults {
        context.registry.server.inject_fault(path, fault);
        messages.push(format!("# {name}\n{}", context.run_failure(context.gen_sdk("sdk", PROVIDER, &[])).await));
        context.registry.server.clear_faults();
    }
    let packages: [(&str, &str, Package); 3] = [
        ("not a provider", "acme/script", Package::new("acme/script", "1.0.0")),
        (
            "ends at once",
            "acme/broken",
            Package::new("acme/broken", "1.0.0").with_executable(b"#!/bin/sh\necho no licence found >&2\nexit 3\n"),
        ),
        (
            "not for this platform",
            "acme/elsewhere",
            Package::new("acme/elsewhere", "1.0.0").for_platforms(&["plan9_mips"]),
        ),
    ];
    for (name, provider, package) in packages {
        context.publish(&package);
        messages.push(format!("# {name}\n{}", context.run_failure(context.gen_sdk("sdk", provider, &[])).await));
    }
    messages.push(format!(
        "# no such version\n{}",
        context.run_failure(context.gen_sdk("sdk", PROVIDER, &["~> 9.0"])).await
    ));
    let package = Package::new("acme/forged", "1.0.0");
    context.registry.publish_signed(&package, Some(&SigningKey::new()), &[&context.key]);
    messages.push(format!(
        "# signed by a stranger\n{}",
        context.run_failure(context.gen_sdk("sdk", "acme/forged", &[])).await
    ));
    let package = Package::new("acme/replaced", "1.0.0");
    context.publish(&package);
    context
        .registry
        .replace_file(&package.archive_name(&current_platform()), &package.with_file("more", b"more").build_archive());
    messages.push(format!(
        "# another archive\n{}",
        context.run_failure(context.gen_sdk("sdk", "acme/replaced", &[])).await
    ));
    insta::assert_snapshot!(messages.join("\n\n"));
}

/// A program that uses the SDK in the folder `sdks` beside it.
const YAML_PROGRAM: &str = "name: hashes\nruntime: yaml\nresources:\n  static:\n    type: time:Static\n    properties: { rfc3339: \"2026-01-02T03:04:05Z\" }\n";

#[needs(go_providers, pulumi)]
#[tokio::test(flavor = "multi_thread")]
async fn sdk_requires_recorded_provider() {
    let context = TestEnv::new().await;
    context.publish(&time_provider_package());
    context.run_success(context.gen_sdk("project", PROVIDER, &[])).await;
    std::fs::write(context.path("project/Pulumi.yaml"), YAML_PROGRAM).unwrap();
    context.run_success(context.pulumi("project", &["stack", "init", "dev"])).await;
    context.run_success(context.pulumi("project", &["preview"])).await;

    // A modified installation is reinstalled.
    let name = context.read_files("cache").into_keys().find(|name| name.contains("terraform-provider-time")).unwrap();
    let installed = context.path("cache").join(&name);
    let mut content = std::fs::read(&installed).unwrap();
    let last = content.len() - 1;
    content[last] ^= 1;
    let original = context.read_files("cache")[&name].clone();
    std::fs::write(&installed, &content).unwrap();
    let message = context.run_success(context.pulumi("project", &["preview"])).await;
    assert!(message.contains("because the cached copy was modified"), "{message}");
    assert_eq!(std::fs::read(&installed).unwrap(), original);

    // On another machine, the registry serves a different, validly signed archive for the same version.
    std::fs::remove_dir_all(context.path("cache")).unwrap();
    context.publish(&time_provider_package().with_file("more", b"more"));
    let message = context.run_failure(context.pulumi("project", &["preview"])).await;
    let pattern = Regex::new(r"\[REGISTRY\]/acme/time .* does not match the recorded checksums.*\s+hint: .*").unwrap();
    insta::assert_snapshot!(pattern.find(&message).map_or(message.as_str(), |found| found.as_str()));
}

#[needs(go_providers, pulumi)]
#[tokio::test(flavor = "multi_thread")]
async fn concurrent_downloads_survive_killed_process() {
    let context = TestEnv::new().await;
    context.publish(&time_provider_package());
    context.registry.server.inject_fault(".zip", Fault::Delay(Duration::from_secs(2)));
    let commands = (0..16).map(|number| context.gen_sdk(&format!("sdk-{number}"), PROVIDER, &[]));
    let mut running: Vec<_> = commands.map(|mut command| command.spawn().unwrap()).collect();
    // The process that requests the archive holds the lock. It can be any of these; killing three leaves enough for every
    // order.
    while context.registry.download_count() == 0 {
        tokio::time::sleep(Duration::from_millis(10)).await;
    }
    for killed in running.drain(..3) {
        drop(killed);
    }
    let outputs = join_all(running.into_iter().map(tokio::process::Child::wait_with_output)).await;
    for output in outputs {
        let output = output.unwrap();
        assert!(output.status.success(), "{}", context.normalize_output(&output));
    }
    assert!(context.registry.download_count() <= 4, "{} downloads", context.registry.download_count());
    let reference = context.read_files("sdk-3");
    for number in 4..16 {
        assert_eq!(context.read_files(&format!("sdk-{number}")), reference, "{number}");
    }
    let cached = context.read_files("cache");
    let executables = cached.keys().filter(|name| name.contains("terraform-provider-time")).count();
    assert_eq!(executables, 1, "{:?}", cached.keys());
}

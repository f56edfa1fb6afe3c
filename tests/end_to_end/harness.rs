//! Runs the cases in `tests/cases/`, `tests/reports/` and `tests/opentofu/`. The cases in `tests/peers/` and `tests/browser/`
//! run only through their own `cargo xtask` commands.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::{env, fs};

use anyhow::{Context as _, Result, bail, ensure};
use parking_lot::Mutex;
use regex::Regex;

use denobridge::plugins::GO_PLUGIN_NAMES;

use crate::key_service::KeyService;
use crate::rpc_traffic::{ContractValidator, ResponseValidation};
use crate::shell;
use denobridge_test_support::{copy_dir, find_tool, link_executable};

/// The other workspace executables that cases need.
const WORKSPACE_BINARIES: [&str; 4] =
    ["terraform-provider-minimal", "terraform-provider-sqlite", "loopback-registry", "terraform-provider-from-file"];

/// The cases that also run on the oldest supported Terraform version.
const OLDEST_TERRAFORM_CASES: [&str; 7] = [
    "framework/minimal/terraform",
    "integrations/terraform",
    "terraform/ephemeral",
    "terraform/function",
    "terraform/import",
    "terraform/life_cycle",
    "terraform/write_only",
];

/// Matches the lines that Terraform prints only when a step is slow. `tidy_terraform.py` reads the same file.
const TIMING_LINE_PATTERN: &str = include_str!("../support/timing_lines.regex");

/// A variant in which a case runs.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum RunMode {
    Plain,
    Reencoded,
    OldestTerraform,
}

impl RunMode {
    pub(crate) fn suffix(self) -> &'static str {
        match self {
            Self::Plain => "",
            Self::Reencoded => " (re-encoded)",
            Self::OldestTerraform => " (Terraform 1.11)",
        }
    }
}

/// One folder with a `steps.sh`.
#[derive(Clone)]
pub(crate) struct TestCase {
    /// `terraform/life_cycle`.
    pub name: String,
    dir: PathBuf,
}

impl TestCase {
    /// The variants in which the case runs.
    pub(crate) fn modes(&self) -> impl Iterator<Item = RunMode> {
        let reencoded = self.uses_embedded_provider().then_some(RunMode::Reencoded);
        let oldest = OLDEST_TERRAFORM_CASES.contains(&self.name.as_str()).then_some(RunMode::OldestTerraform);
        [RunMode::Plain].into_iter().chain(reencoded).chain(oldest)
    }

    /// The provider of `framework/examples/` that the case is about: `sqlite` for `framework/sqlite/life_cycle`.
    pub(crate) fn example_name(&self) -> Option<&str> {
        self.name.strip_prefix("framework/")?.split('/').next()
    }

    /// Whether the case exercises the embedded provider through the `Provider` trait.
    fn uses_embedded_provider(&self) -> bool {
        let is_about_something_else = self.example_name().is_some()
            || self.is_bridged()
            || self.is_regression()
            || self.uses_go_bridge()
            || self.name.starts_with("browser/")
            || self.name.starts_with("harness/")
            || self.name.starts_with("try/")
            || self.name.starts_with("examples/try")
            || self.name.starts_with("install/");
        !is_about_something_else
    }

    /// Whether the case is in `tests/peers/` and runs the Go bridge.
    pub(crate) fn uses_go_bridge(&self) -> bool {
        self.name.starts_with("peers/")
    }

    /// Whether the case is one of `tests/reports/`.
    pub(crate) fn is_regression(&self) -> bool {
        self.name.starts_with("reports/")
    }

    /// Whether the case uses third-party providers.
    pub(crate) fn is_bridged(&self) -> bool {
        ["bridged/", "integrations/", "opentofu/"].iter().any(|prefix| self.name.starts_with(prefix))
    }
}

/// The setup shared by all cases: the tools, and a directory of programs that comes first on PATH.
pub(crate) struct Harness {
    project: PathBuf,
    /// Whether the other programs of the workspace are built.
    is_built: Mutex<bool>,
    /// The programs that are already linked.
    linked: Mutex<BTreeSet<String>>,
    programs: tempfile::TempDir,
    npm_cache: PathBuf,
    key_service: KeyService,
    /// The directory of the Go bridge. Without it, the `peers/` cases are ignored.
    peers: Option<PathBuf>,
    filters: Vec<(Regex, &'static str)>,
}

impl Harness {
    pub(crate) fn prepare() -> Result<Self> {
        let project = PathBuf::from(env!("CARGO_MANIFEST_DIR"));
        let programs = tempfile::tempdir()?;
        let binary = &copy_stripped_binary(&programs.path().join("stripped"))?;
        for name in ["denobridge", "terraform-provider-denobridge", "pulumi-resource-denobridge"] {
            link_executable(binary, &programs.path().join(name))?;
        }
        for plugin in GO_PLUGIN_NAMES {
            link_executable(binary, &programs.path().join(format!("pulumi-resource-{plugin}")))?;
        }
        link_executable(
            &env::current_exe()?,
            &programs.path().join(format!("pulumi-resource-{}", crate::kinds_plugin::NAME)),
        )?;
        for (name, variable) in [
            ("deno", "DENOBRIDGE_TEST_DENO"),
            ("terraform", "DENOBRIDGE_TEST_TERRAFORM"),
            ("tofu", "DENOBRIDGE_TEST_OPENTOFU"),
            ("pulumi", "DENOBRIDGE_TEST_PULUMI"),
        ] {
            link_executable(&find_tool(name, variable)?, &programs.path().join(name))?;
        }
        let language_host = find_tool("pulumi-language-yaml", "DENOBRIDGE_TEST_PULUMI_LANGUAGE_YAML")?;
        link_executable(&language_host, &programs.path().join("pulumi-language-yaml"))?;
        let terraform_configuration = format!(
            "provider_installation {{\n  dev_overrides {{\n    \"brad-jones/denobridge\" = {0:?}\n    \"example.com/demo/minimal\" = {0:?}\n    \"example.com/demo/sqlite\" = {0:?}\n  }}\n}}\n",
            programs.path()
        );
        fs::write(programs.path().join("terraform.rc"), terraform_configuration)?;
        let peers = env::var_os("DENOBRIDGE_TEST_PEERS").map(PathBuf::from);
        let npm_cache = npm_cache_dir(&programs.path().join("deno"))?;
        Ok(Self {
            project,
            is_built: Mutex::default(),
            linked: Mutex::default(),
            programs,
            npm_cache,
            key_service: KeyService::start()?,
            peers,
            filters: output_filters()?,
        })
    }

    /// All cases in order of name.
    pub(crate) fn cases(&self) -> Vec<TestCase> {
        let mut cases = Vec::new();
        for (root, prefix) in [
            ("tests/cases", ""),
            ("tests/reports", "reports/"),
            ("tests/opentofu", "opentofu/"),
            ("tests/peers", "peers/"),
            ("tests/browser", "browser/"),
        ] {
            let root = self.project.join(root);
            let mut open = vec![root.clone()];
            while let Some(dir) = open.pop() {
                let Ok(entries) = fs::read_dir(&dir) else { continue };
                for entry in entries.flatten().filter(|entry| entry.path().is_dir()) {
                    open.push(entry.path());
                }
                if dir.join("steps.sh").is_file() {
                    let name = dir.strip_prefix(&root).unwrap_or(&dir).to_string_lossy().replace('\\', "/");
                    cases.push(TestCase { name: format!("{prefix}{name}"), dir });
                }
            }
        }
        cases.sort_by(|left, right| left.name.cmp(&right.name));
        cases
    }

    /// The reason to report a case as ignored, if it needs an optional tool that was not specified.
    pub(crate) fn skip_reason(&self, case: &TestCase) -> Option<&'static str> {
        if case.uses_go_bridge() && self.peers.is_none() {
            Some("needs the Go bridge: run `cargo xtask peers`")
        } else if case.name.starts_with("browser/") && env::var_os("DENOBRIDGE_TEST_CHROMIUM").is_none() {
            Some("needs Chromium: run `cargo xtask browser`")
        } else {
            None
        }
    }

    /// Installs an example provider as a plugin for both tools, once.
    fn install_example(&self, name: &str) -> Result<()> {
        let mut linked = self.linked.lock();
        if !linked.contains(name) {
            self.build_binaries()?;
            let binary = binary_path(&format!("terraform-provider-{name}"))?;
            for plugin in ["terraform-provider", "pulumi-resource"] {
                link_executable(&binary, &self.programs.path().join(format!("{plugin}-{name}")))?;
            }
            linked.insert(name.to_owned());
        }
        Ok(())
    }

    /// Puts the third-party providers and the test registry on PATH, once.
    fn install_third_party_providers(&self) -> Result<()> {
        let mut linked = self.linked.lock();
        if linked.contains("loopback-registry") {
            return Ok(());
        }
        self.build_binaries()?;
        link_executable(&binary_path("loopback-registry")?, &self.programs.path().join("loopback-registry"))?;
        for name in ["time", "everything", "classic"] {
            let variable = format!("DENOBRIDGE_TEST_TERRAFORM_PROVIDER_{}", name.to_uppercase());
            let name = format!("terraform-provider-{name}");
            let file = find_tool(&name, &variable)?;
            link_executable(&file, &self.programs.path().join(name))?;
        }
        linked.insert("loopback-registry".to_owned());
        Ok(())
    }

    /// The provider for the `reports/` cases.
    fn build_file_provider(&self) -> Result<PathBuf> {
        self.build_binaries()?;
        binary_path("terraform-provider-from-file")
    }

    /// Builds [`WORKSPACE_BINARIES`] once, in the current target directory.
    ///
    /// Including a workspace test selects the same dependency features as `cargo test --workspace`, which avoids a rebuild.
    fn build_binaries(&self) -> Result<()> {
        let mut is_built = self.is_built.lock();
        if *is_built {
            return Ok(());
        }
        let target = build_dir()?.parent().context("the build has no target folder")?;
        let mut build = Command::new(env::var_os("CARGO").unwrap_or_else(|| "cargo".into()));
        build.args(["build", "--quiet", "--workspace", "--test", "bounded"]);
        build.args(WORKSPACE_BINARIES.into_iter().flat_map(|program| ["--bin", program]));
        build.arg("--target-dir").arg(target).current_dir(&self.project).stdin(Stdio::null());
        // The build script of `ring` watches these variables, so inheriting them would rebuild most of the workspace.
        for (name, _) in env::vars_os() {
            if ["CARGO_PKG_", "CARGO_MANIFEST_"].iter().any(|prefix| name.to_string_lossy().starts_with(prefix)) {
                build.env_remove(name);
            }
        }
        if !cfg!(debug_assertions) {
            build.arg("--release");
        }
        let output = build.output().context("failed to start cargo")?;
        if !output.status.success() {
            bail!("failed to build the test providers:\n{}", String::from_utf8_lossy(&output.stderr));
        }
        *is_built = true;
        Ok(())
    }

    /// Runs one case and compares what it printed.
    pub(crate) fn run(&self, case: &TestCase, mode: RunMode) -> Result<()> {
        if let Some(example) = case.example_name() {
            self.install_example(example)?;
        }
        if case.is_bridged() || case.uses_go_bridge() {
            self.install_third_party_providers()?;
        }
        let sandbox = tempfile::Builder::new().prefix("denobridge-case-").tempdir()?;
        // Tools print resolved paths, so the filters must know this one.
        let sandbox_path = sandbox.path().canonicalize()?;
        let work = sandbox_path.join("work");
        copy_dir(&case.dir, &work)?;
        copy_dir(&self.project.join("tests/scripts"), &sandbox_path.join("scripts"))?;
        let mut command = self.command(&work, &sandbox_path, mode)?;
        if case.is_regression() {
            command.env("FROM_FILE", self.build_file_provider()?);
        }
        if let Some(peers) = &self.peers {
            command.env("PEERS", peers);
        }
        let output = shell::run(&mut command, &sandbox_path, shell::timeout()?)?;
        let seen = self.normalize(&output.stdout, &sandbox_path);
        let errors = self.normalize(&output.stderr, &sandbox_path);
        self.check_traffic(&sandbox_path)?;
        if has_reports_enabled(&work) && crate::integrations_report::check(&self.project, &work)? == 0 {
            bail!("the integration reports contain no events");
        }
        let oldest_file = case.dir.join("expected-1.11.txt");
        let has_own_output = mode == RunMode::OldestTerraform && oldest_file.exists();
        let expected_file = if has_own_output { oldest_file } else { case.dir.join("expected.txt") };
        let expected = fs::read_to_string(&expected_file).unwrap_or_default();
        if seen == expected {
            return Ok(());
        }
        if (mode == RunMode::Plain || has_own_output) && env::var_os("UPDATE_EXPECT").is_some() {
            fs::write(&expected_file, &seen)?;
            return Ok(());
        }
        let difference = similar::TextDiff::from_lines(&expected, &seen);
        bail!(
            "{} differs:\n{}\n--- further output\n{errors}",
            expected_file.display(),
            difference.unified_diff().header("expected", "seen")
        );
    }

    /// Validates a case's recorded script traffic against the contracts.
    fn check_traffic(&self, sandbox: &Path) -> Result<()> {
        for entry in fs::read_dir(sandbox)? {
            let name = entry?.file_name().to_string_lossy().into_owned();
            if !name.starts_with("json-rpc") {
                continue;
            }
            let responses =
                if name.contains("damaged") { ResponseValidation::Disabled } else { ResponseValidation::Enabled };
            let log = fs::read_to_string(sandbox.join(&name))?;
            let seen = ContractValidator::read(&self.project)?.check(&log, responses).with_context(|| name.clone())?;
            if seen == 0 {
                bail!("{name} contains no script traffic");
            }
        }
        let file = sandbox.join("http-traffic.jsonl");
        if file.exists() { crate::http_traffic::check(&self.project, &fs::read_to_string(file)?) } else { Ok(()) }
    }

    fn command(&self, work: &Path, sandbox: &Path, mode: RunMode) -> Result<Command> {
        let mut path = vec![self.programs.path()];
        let oldest = self.project.join(".tools/terraform-1.11");
        if mode == RunMode::OldestTerraform {
            ensure!(oldest.join("terraform").is_file(), "Terraform 1.11 is not installed: run `cargo xtask tools`");
            path.insert(0, &oldest);
        }
        let backend = sandbox.join("backend");
        fs::create_dir_all(&backend)?;
        let mut command = shell::command(r#"set -uo pipefail; . "$SUPPORT/steps.sh"; . ./steps.sh"#, sandbox, &path)?;
        command
            .current_dir(work)
            .env("PROJECT", &self.project)
            .env("SUPPORT", self.project.join("tests/support"))
            .env("NPM_CACHE", &self.npm_cache)
            .env("SCRIPTS", sandbox.join("scripts"))
            .env("PROGRAMS", self.programs.path())
            .env("TF_CLI_CONFIG_FILE", self.programs.path().join("terraform.rc"))
            .env("PULUMI_HOME", sandbox.join("pulumi-home"))
            .env("PULUMI_BACKEND_URL", format!("file://{}", backend.display()))
            .envs(&self.key_service.environment)
            // Used by the cases that unset PULUMI_OPTION_SECRETS_PROVIDER.
            .env("PULUMI_CONFIG_PASSPHRASE", "correct horse battery staple")
            .env("PULUMI_SKIP_UPDATE_CHECK", "1")
            .env("PULUMI_DISABLE_AUTOMATIC_PLUGIN_ACQUISITION", "1")
            // `pulumi install` ignores the variable above.
            .env("PULUMI_PLUGIN_DOWNLOAD_URL_OVERRIDES", ".*=disabled://plugins")
            .env("PULUMI_DISABLE_REGISTRY_RESOLVE", "1");
        if mode == RunMode::Reencoded {
            command.env("DENOBRIDGE_REENCODE", "1");
        }
        Ok(command)
    }

    fn normalize(&self, text: &str, sandbox: &Path) -> String {
        let mut text = text.replace(&*sandbox.to_string_lossy(), "[DIR]");
        text = text.replace(&*self.programs.path().to_string_lossy(), "[PROGRAMS]");
        for (pattern, replacement) in &self.filters {
            text = pattern.replace_all(&text, *replacement).into_owned();
        }
        let mut lines: Vec<&str> = text.lines().map(str::trim_end).collect();
        while lines.last().is_some_and(|line| line.is_empty()) {
            lines.pop();
        }
        lines.join("\n") + "\n"
    }
}

/// Whether the case enables integration reports. It may have copied its configuration from another case.
fn has_reports_enabled(work: &Path) -> bool {
    let configuration = fs::read_to_string(work.join("integrations.toml"));
    configuration.is_ok_and(|text| text.starts_with("report = "))
}

/// Copies denobridge into `dir` without symbols. They are more than half of the file, which many cases compress and hash.
fn copy_stripped_binary(dir: &Path) -> Result<PathBuf> {
    fs::create_dir(dir)?;
    let binary = dir.join("denobridge");
    // `cargo xtask installation` tests executables that were built elsewhere.
    let built = env::var_os("DENOBRIDGE_TEST_EXECUTABLE").unwrap_or_else(|| env!("CARGO_BIN_EXE_denobridge").into());
    let status = Command::new("strip").arg("-o").arg(&binary).arg(built).status();
    ensure!(status.context("failed to run strip")?.success(), "failed to strip the denobridge binary");
    Ok(binary)
}

/// The directory in which Deno caches npm packages outside the cases.
fn npm_cache_dir(deno: &Path) -> Result<PathBuf> {
    let output = Command::new(deno).args(["info", "--json"]).output().context("failed to run deno")?;
    let info: serde_json::Value = serde_json::from_slice(&output.stdout).context("`deno info` failed")?;
    info["npmCache"].as_str().map(PathBuf::from).context("`deno info` reported no npm cache")
}

/// The directory of this build's executables.
fn build_dir() -> Result<&'static Path> {
    Path::new(env!("CARGO_BIN_EXE_denobridge")).parent().context("the build has no folder")
}

fn binary_path(name: &str) -> Result<PathBuf> {
    Ok(build_dir()?.join(format!("{name}{}", env::consts::EXE_SUFFIX)))
}

/// Replacements for output that varies between runs.
fn output_filters() -> Result<Vec<(Regex, &'static str)>> {
    [
        // Pulumi's YAML host colours its errors even when colours are disabled.
        (r"\x1b\[[0-9;]*m", ""),
        (TIMING_LINE_PATTERN, ""),
        (r"after [0-9]+(\.[0-9]+)?m?[0-9]*s", "after [TIME]"),
        (r"\([0-9]+(\.[0-9]+)?s\)", "([TIME])"),
        (r"Duration: [0-9ms]+", "Duration: [TIME]"),
        (r"\b[0-9]+(\.[0-9]+)? ?(ms|µs)\b", "[TIME]"),
        (r"(127\.0\.0\.1|localhost):[0-9]+", "$1:[PORT]"),
        // The name of the module for unset variables depends on the environment.
        (r" --preload=\S+\.mjs", ""),
        // The ids of providers.
        (r"::[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}", "::[ID]"),
        // Ciphertexts are randomized.
        (r#""ciphertext": "v1:[^"]+""#, r#""ciphertext": "[CIPHERTEXT]""#),
        (r"[0-9]{4}-[0-9]{2}-[0-9]{2}T[0-9:.]+(Z|[+-][0-9]{2}:?[0-9]{2})", "[MOMENT]"),
    ]
    .into_iter()
    .map(|(pattern, replacement)| Ok((Regex::new(pattern)?, replacement)))
    .collect()
}

//! Runs the cases in `tests/cases/`, `tests/reports/` and `tests/opentofu/`. The cases in `tests/peers/` and `tests/browser/`
//! run only through their own `cargo xtask` commands.

use std::path::{Path, PathBuf};
use std::process::Command;
use std::{env, fs};

use anyhow::{Context as _, Result, bail};
use denobridge_test_support::{copy_dir, project_root};
use regex::Regex;

use crate::case::{RunMode, TestCase};
use crate::key_service::KeyService;
use crate::programs::Programs;
use crate::rpc_traffic::{ContractValidator, ResponseValidation};
use crate::shell;

/// Matches the lines that Terraform prints only when a step is slow. `tidy_terraform.py` reads the same file.
const TIMING_LINE_PATTERN: &str = include_str!("../support/timing_lines.regex");

/// The setup shared by all cases.
pub(crate) struct Harness {
    project: PathBuf,
    programs: Programs,
    key_service: KeyService,
    filters: Vec<(Regex, &'static str)>,
}

impl Harness {
    pub(crate) fn prepare() -> Result<Self> {
        Ok(Self {
            project: project_root().to_path_buf(),
            programs: Programs::prepare()?,
            key_service: KeyService::start()?,
            filters: output_filters()?,
        })
    }

    /// Runs one case and compares what it printed.
    pub(crate) fn run(&self, case: &TestCase, mode: RunMode) -> Result<()> {
        let programs = self.programs.link_for(case, &case.needs(mode))?;
        let sandbox = tempfile::Builder::new().prefix("denobridge-case-").tempdir()?;
        // Tools print resolved paths, so the filters must know this one.
        let sandbox_path = sandbox.path().canonicalize()?;
        let work = sandbox_path.join("work");
        copy_dir(&case.dir, &work)?;
        copy_dir(&self.project.join("tests/scripts"), &sandbox_path.join("scripts"))?;

        let mut command = self.command(&work, &sandbox_path, programs.path(), mode)?;
        if case.declares("deno") {
            command.env("NPM_CACHE", npm_cache_dir(&programs.path().join("deno"))?);
        }
        if case.is_regression() {
            command.env("FROM_FILE", self.programs.build("terraform-provider-from-file")?);
        }
        if let Some(peers) = env::var_os("DENOBRIDGE_TEST_PEERS") {
            command.env("PEERS", peers);
        }

        let output = shell::run(&mut command, &sandbox_path, shell::timeout()?)?;
        let seen = self.normalize(&output.stdout, &sandbox_path, programs.path());
        let errors = self.normalize(&output.stderr, &sandbox_path, programs.path());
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
            "{} differs:\n{}\n--- further output\n{errors}\n\
             hint: if the change is intended, run `cargo xtask generate --cases {}`",
            expected_file.display(),
            difference.unified_diff().header("expected", "seen"),
            case.name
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

    fn command(&self, work: &Path, sandbox: &Path, programs: &Path, mode: RunMode) -> Result<Command> {
        let backend = sandbox.join("backend");
        fs::create_dir_all(&backend)?;
        let mut command =
            shell::command(r#"set -uo pipefail; . "$SUPPORT/steps.sh"; . ./steps.sh"#, sandbox, &[programs])?;
        command
            .current_dir(work)
            .env("PROJECT", &self.project)
            .env("SUPPORT", self.project.join("tests/support"))
            .env("SCRIPTS", sandbox.join("scripts"))
            .env("PROGRAMS", programs)
            .env("TF_CLI_CONFIG_FILE", programs.join("terraform.rc"))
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

    fn normalize(&self, text: &str, sandbox: &Path, programs: &Path) -> String {
        let mut text = text.replace(&*sandbox.to_string_lossy(), "[DIR]");
        for dir in [programs, self.programs.dir.path()] {
            text = text.replace(&*dir.to_string_lossy(), "[PROGRAMS]");
        }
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

/// The directory in which Deno caches npm packages outside the cases.
fn npm_cache_dir(deno: &Path) -> Result<PathBuf> {
    let output = Command::new(deno).args(["info", "--json"]).output().context("failed to run deno")?;
    let info: serde_json::Value = serde_json::from_slice(&output.stdout).context("`deno info` failed")?;
    info["npmCache"].as_str().map(PathBuf::from).context("`deno info` reported no npm cache")
}

/// Replacements for output that varies between runs.
fn output_filters() -> Result<Vec<(Regex, &'static str)>> {
    [
        // Pulumi's YAML host colours its errors even when colours are disabled.
        (r"\x1b\[[0-9;]*m", ""),
        (TIMING_LINE_PATTERN, ""),
        // Pulumi downloads its YAML host, unless it finds one on PATH.
        (r"(?m)^ *warning: using pulumi-language-yaml from \$PATH.*\n", ""),
        // The stack trace of a YAML program is that of the host.
        (r"(?m)^ +\S+ — /.*\.go:[0-9]+\n", ""),
        (r"after [0-9]+(\.[0-9]+)?m?[0-9]*s", "after [TIME]"),
        (r"\([0-9]+(\.[0-9]+)?s\)", "([TIME])"),
        (r"Duration: [0-9ms]+", "Duration: [TIME]"),
        (r"\b[0-9]+(\.[0-9]+)? ?(ms|µs)\b", "[TIME]"),
        (r"(127\.0\.0\.1|localhost):[0-9]+", "$1:[PORT]"),
        // The name of the module for unset variables depends on the environment.
        (r" --preload=\S+\.mjs", ""),
        // The implicit grants depend on Deno's version.
        (r"( --allow-sys=|,)cpus,systemMemoryInfo,\S+", ""),
        (r"( --allow-env=|,)NODE_USE_SYSTEM_CA", ""),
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

//! The individual checks.

use std::path::{Path, PathBuf};

use denobridge_deno::install::InstallError;
use denobridge_deno::version::query_version;
use denobridge_deno::{Deno, FindError};
use denobridge_package_support::identity::VERSION;
use denobridge_registry::Platform;

use super::probe::{capture_stdout, deno_search, parse_version};
use super::{CheckResult, CheckStatus, dev_builds, plugins, project};
use crate::cli::dev::checkout::Checkout;
use crate::cli::hosts::{SystemEnv, Tool, check_writable};

/// The newest release lines that have been tested, as the manual lists them.
const NEWEST_TESTED: [(&str, [u64; 2]); 4] =
    [("Deno", [2, 9]), ("Terraform", [1, 15]), ("OpenTofu", [1, 13]), ("Pulumi", [3, 281])];

/// Runs all checks in dependency order.
pub(super) async fn run_all(system: &SystemEnv) -> Vec<CheckResult> {
    let deno = Deno::from(deno_search(system)).locate().await;

    let mut findings =
        vec![check_denobridge(system), check_deno(system, &deno).await, check_deno_cache(deno.as_deref().ok())];
    for tool in Tool::ALL {
        findings.extend(check_host(system, tool));
    }

    let checkout = Checkout::find(system, &system.working_dir);
    findings.extend(project::check_dev_packages(system));
    findings.extend(dev_builds::check(system, &checkout));
    findings.extend(project::check_library_copies(&checkout));
    findings
}

fn check_denobridge(system: &SystemEnv) -> CheckResult {
    let location = match &system.program {
        Some(program) => program.to_string_lossy(),
        None => "unknown location".into(),
    };

    let summary = format!("{VERSION} for {}, {location}", Platform::current());
    CheckResult::new(CheckStatus::Passed, "denobridge", summary)
}

/// Checks the Deno executable that a provider would use.
async fn check_deno(system: &SystemEnv, deno: &Result<PathBuf, FindError>) -> CheckResult {
    let subject = "Deno";
    match deno {
        Ok(program) => match query_version(program).await {
            Ok(version) => supported_version(subject, [version.major, version.minor, version.patch], program),
            Err(error) => CheckResult::new(CheckStatus::Failed, subject, error.to_string()).with_hint(error.advice()),
        },
        // Deno is downloaded on demand if there is a cache folder.
        Err(FindError::NotAllowed { wish: requested, found: installed }) if deno_search(system).cache.is_some() => {
            let summary = format!("no installed version matches {requested}{installed}");
            CheckResult::new(CheckStatus::Limited, subject, summary).with_hint(
                "Deno will be downloaded when the first script runs. To avoid the download, install Deno 2 \
                 (https://docs.deno.com/runtime/getting_started/installation/).",
            )
        }
        Err(FindError::NotAllowed { wish: requested, found: installed }) => CheckResult::new(
            CheckStatus::Failed,
            subject,
            format!("no installed version matches {requested}{installed}"),
        )
        .with_hint(format!(
            "Install Deno 2 (https://docs.deno.com/runtime/getting_started/installation/). Automatic \
                 download is unavailable: {}",
            InstallError::NoFolder
        )),
        Err(error) => CheckResult::new(CheckStatus::Failed, subject, error.to_string()).with_hint(error.advice()),
    }
}

/// Reports a version that is not too old.
fn supported_version(subject: &'static str, [major, minor, patch]: [u64; 3], program: &Path) -> CheckResult {
    let found = format!("{major}.{minor}.{patch}, {}", program.display());

    match NEWEST_TESTED.iter().find(|(name, tested)| *name == subject && [major, minor] > *tested) {
        Some((_, [major, minor])) => CheckResult::new(CheckStatus::Limited, subject, found).with_hint(format!(
            "This is newer than {subject} {major}.{minor}, the newest tested version. If a command fails, upgrade denobridge."
        )),
        None => CheckResult::new(CheckStatus::Passed, subject, found),
    }
}

/// Checks Deno's module cache. With an empty cache, the first run needs network access.
fn check_deno_cache(deno: Option<&Path>) -> CheckResult {
    let subject = "Deno cache";
    let Some(deno) = deno else {
        return CheckResult::new(CheckStatus::Absent, subject, "skipped because Deno was not found");
    };

    let output = capture_stdout(deno, &["info", "--json"]).unwrap_or_default();
    let info: serde_json::Value = serde_json::from_str(&output).unwrap_or_default();
    let Some(dir) = info["denoDir"].as_str() else {
        return CheckResult::new(CheckStatus::Limited, subject, "`deno info` did not report a cache folder");
    };

    match check_writable(Path::new(dir)) {
        Ok(true) => CheckResult::new(CheckStatus::Passed, subject, dir),
        Ok(false) => CheckResult::new(CheckStatus::Passed, subject, format!("{dir} (not created yet)")),
        Err(error) => {
            let hint = "Scripts that import packages will fail to start. Fix the folder's ownership, or set DENO_DIR \
                        to another folder.";
            CheckResult::new(CheckStatus::Failed, subject, format!("{dir} is not writable: {error}")).with_hint(hint)
        }
    }
}

/// Checks a tool, its denobridge plugin and the project in the working folder.
fn check_host(system: &SystemEnv, tool: Tool) -> Vec<CheckResult> {
    let (subject, minimum_version) = match tool {
        Tool::Terraform => ("Terraform", [1, 11, 0]),
        Tool::OpenTofu => ("OpenTofu", [1, 11, 0]),
        Tool::Pulumi => ("Pulumi", [3, 200, 0]),
    };

    let name = tool.executable_name();
    let Some(executable) = system.find_on_path(name) else {
        return vec![CheckResult::new(CheckStatus::Absent, subject, format!("`{name}` is not on PATH"))];
    };

    let path = executable.display();
    let version_check = match capture_stdout(&executable, &["version"]).map(|text| parse_version(&text)) {
        Ok(Some(version @ [major, minor, patch])) => {
            let finding = |verdict| CheckResult::new(verdict, subject, format!("{major}.{minor}.{patch}, {path}"));
            if version >= minimum_version {
                supported_version(subject, version.map(u64::from), &executable)
            } else if tool == Tool::Pulumi {
                finding(CheckStatus::Limited).with_hint("denobridge is tested with Pulumi 3.200 and later.")
            } else {
                finding(CheckStatus::Limited)
                    .with_hint(format!("Write-only props and ephemeral resources require {subject} 1.11 or later."))
            }
        }
        Ok(None) => {
            CheckResult::new(CheckStatus::Limited, subject, format!("failed to determine the version of {path}"))
        }
        Err(reason) => CheckResult::new(CheckStatus::Failed, subject, format!("{path}: {reason}")),
    };

    let project_checks = project::check(system, tool);
    let mut plugin_check = plugins::check(system, tool);

    // `denobridge dev` sets up a package without `denobridge install`, so suggest that only to a project that lacks a plugin.
    let lacks_plugin = project_checks.iter().any(|check| check.verdict != CheckStatus::Passed);
    if plugin_check.verdict == CheckStatus::Absent && !lacks_plugin {
        plugin_check.found += " (optional)";
        plugin_check.hint = None;
    }

    let mut findings = vec![version_check, plugin_check];
    findings.extend(project_checks);
    findings
}

#[cfg(test)]
#[cfg(unix)]
mod tests {
    use std::os::unix::fs::symlink;

    use denobridge_registry_testing::write_executable;

    use super::*;
    use crate::cli::hosts::system_with_home;
    use crate::cli::hosts::terraform::{go_provider_address, provider_dir, user_mirror_dir};
    use crate::cli::plugin_files::provider_path;

    struct Fixture {
        dir: tempfile::TempDir,
        system: SystemEnv,
    }

    impl Fixture {
        fn new() -> Self {
            let dir = tempfile::tempdir().unwrap();
            let home = dir.path().to_owned();
            std::fs::create_dir(home.join("bin")).unwrap();
            let mut system = system_with_home(&home);
            system.variables.insert("DENOBRIDGE_CACHE".to_owned(), home.join("downloads").into());
            Self { dir, system }
        }

        fn write_program(&self, name: &str, text: &str) {
            let path = self.dir.path().join("bin").join(name);
            write_executable(&path, format!("#!/bin/sh\n{text}\n")).unwrap();
        }

        fn install_plugin(&self, tool: Tool, version: &str, target: &str) {
            let file = if tool == Tool::Pulumi {
                self.dir
                    .path()
                    .join(format!(".pulumi/plugins/resource-denobridge-v{version}/pulumi-resource-denobridge"))
            } else {
                let dir = provider_dir(&user_mirror_dir(&self.system).unwrap(), &go_provider_address(tool));
                provider_path(&dir, "denobridge", version)
            };
            std::fs::create_dir_all(file.parent().unwrap()).unwrap();
            symlink(self.dir.path().join(target), file).unwrap();
        }

        async fn report(&self) -> String {
            let lines: Vec<String> = run_all(&self.system).await.iter().map(ToString::to_string).collect();
            let text = lines.join("\n").replace(&*self.dir.path().to_string_lossy(), "[HOME]");
            text.replace(VERSION, "[VERSION]").replace(&Platform::current().to_string(), "[PLATFORM]")
        }
    }

    #[tokio::test]
    async fn reports_missing_tools() {
        insta::assert_snapshot!(Fixture::new().report().await);
    }

    #[tokio::test]
    async fn reports_healthy_installation() {
        let fake = Fixture::new();
        fake.write_program(
            "deno",
            "[ $1 = --version ] && echo deno 2.9.8 || echo '{\"denoDir\": \"'$(dirname $0)'/cache\"}'",
        );
        fake.write_program("terraform", "echo Terraform v1.14.0");
        fake.write_program("tofu", "echo OpenTofu v1.12.6");
        fake.write_program("pulumi", "echo v3.274.1");
        fake.install_plugin(Tool::Terraform, "0.4.1", "denobridge");
        fake.install_plugin(Tool::OpenTofu, VERSION, "denobridge");
        fake.install_plugin(Tool::Pulumi, VERSION, "denobridge");
        insta::assert_snapshot!(fake.report().await);
    }

    #[test]
    fn notes_versions_newer_than_the_manual_lists() {
        let manual = include_str!("../../../docs/guides/install.md");

        for (subject, [major, minor]) in NEWEST_TESTED {
            let row = manual.lines().rfind(|line| line.starts_with(&format!("| {subject} |"))).unwrap();
            assert!(row.split('|').nth(4).unwrap().starts_with(&format!(" {major}.{minor}.")), "{row}");

            let status = |version| supported_version(subject, version, Path::new("tool")).verdict;
            assert_eq!(status([major, minor, 99]), CheckStatus::Passed);
            assert_eq!(status([major, minor + 1, 0]), CheckStatus::Limited);
        }
    }

    #[tokio::test]
    async fn accepts_downloaded_deno_and_validates_override() {
        let mut fake = Fixture::new();
        fake.write_program("deno", "echo deno 1.46.3");
        fake.write_program("node", "echo v22");
        let line = |report: String| report.lines().find(|line| line.contains(" Deno ")).unwrap_or_default().to_owned();
        let none = "Deno               no installed version matches 2.0.0 or newer ([HOME]/bin/deno is 1.46.3)";
        assert_eq!(line(fake.report().await), format!("note  {none}"));
        let downloaded = fake.dir.path().join("downloads/deno/v2.4.0");
        std::fs::create_dir_all(&downloaded).unwrap();
        write_executable(&downloaded.join("deno"), "#!/bin/sh\necho deno 2.4.0\n").unwrap();
        assert_eq!(line(fake.report().await), "ok    Deno               2.4.0, [HOME]/downloads/deno/v2.4.0/deno");
        let node = fake.dir.path().join("bin/node");
        fake.system.variables.insert("DENOBRIDGE_DENO".to_owned(), node.into());
        let named = "BAD   Deno               \"[HOME]/bin/node\" (from the environment variable DENOBRIDGE_DENO) is \
                     not a Deno executable: `--version` printed \"v22\"";
        assert_eq!(line(fake.report().await), named);
        fake.system.variables.retain(|name, _| name == "PATH");
        assert_eq!(line(fake.report().await), format!("BAD   {none}"), "nor could it be downloaded");
    }

    #[tokio::test]
    async fn reports_outdated_and_broken_tools() {
        let fake = Fixture::new();
        fake.write_program("deno", "[ $1 = --version ] && echo deno 2.0.0 || echo '{\"denoDir\": \"/proc/none\"}'");
        fake.write_program("terraform", "echo Terraform v1.5.7");
        fake.write_program("tofu", "echo no home >&2; exit 3");
        fake.write_program("pulumi", "echo v3.100.0");
        std::fs::write(fake.dir.path().join("other"), "").unwrap();
        fake.install_plugin(Tool::Terraform, VERSION, "gone");
        fake.install_plugin(Tool::Pulumi, VERSION, "other");
        insta::assert_snapshot!(fake.report().await);
    }
}

//! Checks that the fixture `infra` writes the same files at each lifecycle stage under Terraform and under Pulumi with
//! YAML, TypeScript and Python.
//!
//! The Terraform and YAML programs come from the cases `typed/terraform` and `typed/pulumi`. `infra.ts` and `infra.py` take
//! their own disk snapshots.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use anyhow::{Context, Result, ensure};

use super::packages::SCRIPT_PACKAGE;
use super::{Language, Workspace, files};
use crate::process;
use crate::project::install_binary;
use crate::terraform::{isolate, quote_hcl};
use crate::tools::Tool;

/// The snapshot directories, in order. The update raises the bucket's size limit.
const STAGES: [&str; 3] = ["created", "updated", "destroyed"];

/// The journal entry of the action. The Terraform run does not invoke actions, which need Terraform 1.14.
const ACTION_ENTRY: &str = "low: disk://our-assets is there";

/// A random value that a database stores.
const RANDOM_KEY_PREFIX: &str = "key-of-people-";

/// The input of the data source. The programs write the same content.
const ZONE_JSON: &str = r#"{"serial":1,"records":[{"name":"www","type":"A","value":"192.0.2.1"}]}"#;

/// The lines of each file, by its path.
type DiskSnapshot = BTreeMap<String, Vec<String>>;

/// Runs Terraform and YAML, and compares their files with those of the other programs.
pub(super) fn compare(workspace: &Workspace<'_>) -> Result<()> {
    let snapshots_dir =
        |language: Language| workspace.path("run").join(format!("{SCRIPT_PACKAGE}-{}/kept", language.name()));

    println!("running {SCRIPT_PACKAGE} in terraform …");
    let terraform = run_terraform(workspace)?;
    println!("running {SCRIPT_PACKAGE} in yaml …");
    let yaml = run_pulumi_yaml(workspace)?;

    for stage in STAGES {
        let expected = read_snapshot(&snapshots_dir(Language::Nodejs).join(stage))?;

        let mut terraform_snapshot = read_snapshot(&terraform.join(stage))?;
        add_action_entry(&mut terraform_snapshot)?;
        ensure_snapshots_match(stage, "Terraform", &terraform_snapshot, &expected)?;

        let yaml_snapshot = read_snapshot(&yaml.join(stage))?;
        ensure_snapshots_match(stage, "YAML", &yaml_snapshot, &expected)?;

        let python_snapshot = read_snapshot(&snapshots_dir(Language::Python).join(stage))?;
        ensure_snapshots_match(stage, "Python", &python_snapshot, &expected)?;
    }

    println!("Terraform, YAML, TypeScript and Python wrote identical files");
    Ok(())
}

/// Creates a tool's working directory, with the zone file.
fn create_sandbox(workspace: &Workspace<'_>, name: &str) -> Result<PathBuf> {
    let sandbox = workspace.path("run").join(format!("{SCRIPT_PACKAGE}-{name}"));
    std::fs::create_dir_all(sandbox.join("data/zones")).context("failed to create a disk")?;
    std::fs::write(sandbox.join("data/zones/example.org.json"), format!("{ZONE_JSON}\n"))
        .context("failed to write a zone")?;
    Ok(sandbox)
}

/// Runs all stages and takes a disk snapshot after each.
fn run_stages(sandbox: &Path, mut run_stage: impl FnMut(&str) -> Result<()>) -> Result<PathBuf> {
    let snapshots_dir = sandbox.join("kept");
    for stage in STAGES {
        run_stage(stage)?;
        files::copy_dir(&sandbox.join("data"), &snapshots_dir.join(stage))?;
    }
    Ok(snapshots_dir)
}

fn run_terraform(workspace: &Workspace<'_>) -> Result<PathBuf> {
    let sandbox = create_sandbox(workspace, "terraform")?;
    let configuration = workspace.project.path("tests/cases/typed/terraform/main.tf");
    std::fs::copy(configuration, sandbox.join("main.tf")).context("failed to copy a configuration")?;

    let denobridge = install_binary(&workspace.plugin, &sandbox.join("bin"), "denobridge")?;
    let mut build = workspace.command(&denobridge)?;
    build.arg("build").arg(workspace.path("examples").join(SCRIPT_PACKAGE)).args([
        "--address",
        "acme/infra",
        "--mirror",
        "mirror",
    ]);
    run_captured(build.current_dir(&sandbox))?;

    let settings = sandbox.join("mirror.tfrc");
    let mirror = quote_hcl(&sandbox.join("mirror").display());
    let text = format!("provider_installation {{\n  filesystem_mirror {{ path = {mirror} }}\n}}\n");
    std::fs::write(&settings, text).context("failed to write the Terraform CLI configuration")?;

    let terraform = |arguments: &[&str]| {
        let mut command = workspace.command(workspace.tools.get(Tool::Terraform)?)?;
        isolate(&mut command, &settings);
        run_captured(command.args(arguments).args(["-input=false", "-no-color"]).current_dir(&sandbox))
    };

    terraform(&["init"])?;
    run_stages(&sandbox, |stage| match stage {
        "created" => terraform(&["apply", "-auto-approve"]),
        "updated" => terraform(&["apply", "-auto-approve", "-var", "max_size=2048"]),
        _ => terraform(&["destroy", "-auto-approve"]),
    })
}

fn run_pulumi_yaml(workspace: &Workspace<'_>) -> Result<PathBuf> {
    let sandbox = create_sandbox(workspace, Language::Yaml.name())?;
    let sdk = workspace.path("sdks").join(SCRIPT_PACKAGE).join(Language::Yaml.name());
    files::copy_dir(&sdk, &sandbox.join("sdks").join(Language::Yaml.name()))?;
    std::fs::create_dir_all(sandbox.join("state")).context("failed to create a backend")?;

    let source = workspace.project.path("tests/cases/typed/pulumi/Pulumi.yaml");
    let program = std::fs::read_to_string(&source).with_context(|| format!("failed to read {}", source.display()))?;
    let larger = program.replace("maxSize: 1024", "maxSize: 2048");
    ensure!(larger != program, "{} has no bucket size to update", source.display());

    let write = |text: &str| std::fs::write(sandbox.join("Pulumi.yaml"), text).context("failed to write a program");
    let pulumi = |arguments: &[&str]| {
        let mut command = workspace.command(workspace.tools.get(Tool::Pulumi)?)?;
        command.env("PULUMI_BACKEND_URL", format!("file://{}", sandbox.join("state").display()));
        run_captured(command.args(arguments).arg("--non-interactive").current_dir(&sandbox))
    };

    write(&program)?;
    pulumi(&["stack", "init", "dev"])?;
    run_stages(&sandbox, |stage| match stage {
        "created" => pulumi(&["up", "--yes", "--skip-preview"]),
        "updated" => write(&larger).and_then(|()| pulumi(&["up", "--yes", "--skip-preview"])),
        _ => pulumi(&["destroy", "--yes", "--skip-preview"]),
    })
}

/// Runs a command and shows its output only on failure.
fn run_captured(command: &mut Command) -> Result<()> {
    process::capture(command.stderr(Stdio::piped()))?.into_stdout().map(drop)
}

/// Reads a snapshot, without the values that vary between runs.
fn read_snapshot(dir: &Path) -> Result<DiskSnapshot> {
    let mut disk = DiskSnapshot::new();
    let mut pending = vec![dir.to_path_buf()];
    while let Some(current_dir) = pending.pop() {
        for path in files::sorted_entries(&current_dir)? {
            if path.is_dir() {
                pending.push(path);
                continue;
            }

            let text = std::fs::read_to_string(&path).with_context(|| format!("failed to read {}", path.display()))?;
            let name = path.strip_prefix(dir).unwrap_or(&path).display().to_string();
            let mut lines: Vec<String> = text.lines().map(strip_random_key).collect();
            if name == "journal" {
                // The number and order of calls depend on the tool.
                lines.sort();
                lines.dedup();
            }
            disk.insert(name, lines);
        }
    }
    Ok(disk)
}

fn strip_random_key(line: &str) -> String {
    let Some((before, key)) = line.split_once(RANDOM_KEY_PREFIX) else { return line.to_owned() };
    let after = key.trim_start_matches(|digit: char| digit.is_ascii_hexdigit() || digit == '-');
    format!("{before}{RANDOM_KEY_PREFIX}{after}")
}

/// Checks that Terraform did not invoke the action, then adds its entry for the comparison.
fn add_action_entry(disk: &mut DiskSnapshot) -> Result<()> {
    let journal = disk.get_mut("journal").context("the Terraform run wrote no journal")?;
    ensure!(!journal.iter().any(|line| line == ACTION_ENTRY), "Terraform invoked an action unexpectedly");

    journal.push(ACTION_ENTRY.to_owned());
    journal.sort();
    Ok(())
}

fn ensure_snapshots_match(stage: &str, tool: &str, found: &DiskSnapshot, expected: &DiskSnapshot) -> Result<()> {
    ensure!(
        found == expected,
        "the files differ at stage `{stage}`; {tool} wrote\n{found:#?}\nTypeScript wrote\n{expected:#?}"
    );
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn strips_only_random_key() {
        let line = r#"{"owner":"admin","key":"key-of-people-0b9c-12","more":"e-2"}"#;
        assert_eq!(strip_random_key(line), r#"{"owner":"admin","key":"key-of-people-","more":"e-2"}"#);
        assert_eq!(strip_random_key("locked deployment"), "locked deployment");
    }

    #[test]
    fn snapshot_ignores_journal_order() {
        let dir = tempfile::tempdir().unwrap();
        std::fs::create_dir_all(dir.path().join("buckets")).unwrap();
        std::fs::write(dir.path().join("buckets/a.json"), "{}\n").unwrap();
        std::fs::write(dir.path().join("journal"), "unlocked\nlocked\nlocked\n").unwrap();
        let disk = read_snapshot(dir.path()).unwrap();
        let journal = vec!["locked".to_owned(), "unlocked".to_owned()];
        let file = Path::new("buckets").join("a.json").display().to_string();
        assert_eq!(disk, DiskSnapshot::from([(file, vec!["{}".to_owned()]), ("journal".to_owned(), journal)]));
    }
}

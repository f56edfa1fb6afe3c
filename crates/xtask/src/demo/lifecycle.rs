//! The lifecycle that the demo runs under every host, and the checks after each step.

use std::path::{Path, PathBuf};

use anyhow::{Context, Result, ensure};
use serde_json::{Value, json};
use sha2::{Digest, Sha256};

/// The action that a host plans.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum PlannedAction {
    /// No change.
    None,
    /// Create the resource.
    Create,
    /// Update it in place.
    Update,
    /// Replace it.
    Replace,
}

#[derive(Clone)]
pub(super) struct DesiredFile {
    /// The path. Changing it replaces the file.
    pub path: PathBuf,
    /// The contents of the file.
    pub content: String,
    /// The permission bits as an octal string, such as `0644`.
    pub mode: String,
}

impl DesiredFile {
    /// Converts to the script's `props`.
    pub(super) fn props(&self) -> Value {
        json!({ "path": self.path, "content": self.content, "mode": self.mode })
    }
}

/// One of the programs that can manage a script.
pub(super) trait Host {
    /// The folder in which the managed files go.
    fn dir(&self) -> &Path;
    /// Refreshes the state and plans.
    fn plan(&mut self, desired: &DesiredFile) -> Result<PlannedAction>;
    /// Applies the change.
    fn apply(&mut self, desired: &DesiredFile) -> Result<()>;
    /// The script's outputs in the host's state, if the resource exists.
    fn state(&mut self) -> Result<Option<Value>>;
    /// Removes the resource from the state without deleting the file, then imports it by ID.
    fn reimport(&mut self, desired: &DesiredFile) -> Result<()>;
    /// Destroys all resources that the host manages.
    fn destroy(&mut self) -> Result<()>;
}

/// The command and its subcommands, without options or arguments.
pub(super) fn format_subcommand(arguments: &[&str]) -> String {
    arguments
        .iter()
        .copied()
        .take_while(|argument| argument.chars().all(|c| c.is_ascii_lowercase()))
        .collect::<Vec<_>>()
        .join(" ")
}

pub(super) fn run_lifecycle(host: &mut dyn Host) -> Result<()> {
    let first = host.dir().join("first.txt");
    let mut desired = DesiredFile { path: first.clone(), content: "hello\n".to_owned(), mode: "0644".to_owned() };

    print_step("create");
    apply_change(host, &desired, PlannedAction::Create)?;
    expect_plan(host, &desired, PlannedAction::None)?;

    print_step("update in place");
    desired.content = "hello again\n".to_owned();
    desired.mode = "0600".to_owned();
    apply_change(host, &desired, PlannedAction::Update)?;

    print_step("replace");
    desired.path = host.dir().join("second.txt");
    apply_change(host, &desired, PlannedAction::Replace)?;
    expect_absent(&first)?;

    print_step("drift: the file is edited externally");
    std::fs::write(&desired.path, "edited by hand\n").context("failed to edit the managed file")?;
    apply_change(host, &desired, PlannedAction::Update)?;

    print_step("drift: the file is deleted externally");
    std::fs::remove_file(&desired.path).context("failed to delete the managed file")?;
    apply_change(host, &desired, PlannedAction::Create)?;

    print_step("remove from state, then import by ID");
    host.reimport(&desired)?;
    expect_file(host, &desired)?;
    expect_plan(host, &desired, PlannedAction::None)?;

    print_step("destroy");
    host.destroy()?;
    expect_absent(&desired.path)?;
    ensure!(host.state()?.is_none(), "the file is still in the state");
    Ok(())
}

fn print_step(title: &str) {
    println!("  {title}");
}

fn apply_change(host: &mut dyn Host, desired: &DesiredFile, expected: PlannedAction) -> Result<()> {
    expect_plan(host, desired, expected)?;
    host.apply(desired)?;
    expect_file(host, desired)
}

fn expect_plan(host: &mut dyn Host, desired: &DesiredFile, expected: PlannedAction) -> Result<()> {
    let planned = host.plan(desired)?;
    ensure!(planned == expected, "planned {planned:?}, where {expected:?} is right");
    println!("    ✓ plan: {planned:?}");
    Ok(())
}

/// Checks that the file matches both the configuration and the state.
fn expect_file(host: &mut dyn Host, desired: &DesiredFile) -> Result<()> {
    let path = desired.path.display();
    let content = std::fs::read_to_string(&desired.path).with_context(|| format!("failed to read {path}"))?;
    ensure!(content == desired.content, "{path} holds {content:?}, where {:?} is right", desired.content);
    expect_mode(desired)?;

    let state = host.state()?.context("the file is missing from the state")?;
    let digest = hex::encode(Sha256::digest(&content));
    ensure!(state["digest"] == digest, "the state has the digest {}, expected {digest}", state["digest"]);

    let file_name = desired.path.file_name().unwrap_or_default().to_string_lossy();
    println!(
        "    ✓ on disk: {file_name} contains {content:?}, mode {}, SHA-256 {}… matches the state",
        desired.mode,
        &digest[..8]
    );
    Ok(())
}

#[cfg(unix)]
fn expect_mode(desired: &DesiredFile) -> Result<()> {
    use std::os::unix::fs::PermissionsExt;

    let mode = std::fs::metadata(&desired.path)?.permissions().mode() & 0o7777;
    let actual = format!("{mode:04o}");
    ensure!(actual == desired.mode, "{} has mode {actual}, expected {}", desired.path.display(), desired.mode);
    Ok(())
}

#[cfg(not(unix))]
fn expect_mode(_wanted: &DesiredFile) -> Result<()> {
    Ok(())
}

fn expect_absent(path: &Path) -> Result<()> {
    ensure!(!path.exists(), "{} was not deleted", path.display());
    println!("    ✓ on disk: {} is gone", path.file_name().unwrap_or_default().to_string_lossy());
    Ok(())
}

//! Runs Terraform and OpenTofu on a test machine, as references for denobridge.

use std::collections::BTreeSet;
use std::fs;
use std::process::Command;

use denobridge_registry_testing::find_tool;

use super::context::TestContext;

pub(crate) const TOOLS: [&str; 2] = ["terraform", "tofu"];

/// Runs `init` in a new project, and returns its output.
pub(crate) async fn run_init(
    tool: &str,
    context: &TestContext,
    address: &str,
    version: &str,
) -> Result<String, String> {
    let program = find_tool(&format!("bin/{tool}")).unwrap();
    let dir = context.path("project");
    let _ = fs::remove_dir_all(&dir);
    fs::create_dir(&dir).unwrap();
    let provider = format!("random = {{ source = {address:?}, version = {version:?} }}");
    let block = format!("terraform {{\n required_providers {{\n {provider}\n }}\n}}\n");
    fs::write(dir.join("main.tf"), block).unwrap();
    let mut command = Command::new(program);
    command.args(["init", "-no-color"]).current_dir(dir).env_clear().envs(&context.variables);
    command.env("CHECKPOINT_DISABLE", "1");
    let output = tokio::task::spawn_blocking(move || command.output()).await.unwrap().unwrap();
    let text = String::from_utf8_lossy(&output.stdout).into_owned() + &String::from_utf8_lossy(&output.stderr);
    if output.status.success() { Ok(text) } else { Err(text) }
}

/// The hashes that the last `init` recorded.
pub(crate) fn locked_hashes(context: &TestContext) -> BTreeSet<String> {
    let lock = fs::read_to_string(context.path("project/.terraform.lock.hcl")).unwrap();
    let quoted = lock.split('"').filter(|text| text.starts_with("h1:") || text.starts_with("zh:"));
    quoted.map(str::to_owned).collect()
}

/// Checks that both tools and denobridge install the same version with the same hashes, and returns that version.
pub(crate) async fn assert_installs_match(context: &TestContext, address: &str, constraint: &str) -> String {
    let installed = context.install(address, constraint).await.unwrap();
    let hashes: BTreeSet<_> = installed.hashes.iter().map(ToString::to_string).collect();
    for tool in TOOLS {
        let output = run_init(tool, context, address, constraint).await.unwrap();
        assert!(output.contains(&format!("v{}", installed.version)), "{output}");
        assert_eq!(hashes, locked_hashes(context), "{tool}");
    }
    installed.version.to_string()
}

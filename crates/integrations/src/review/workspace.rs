//! Reads the workspace directly from a saved plan, because `show -json` omits the workspace.

use std::fs::File;
use std::path::Path;

use prost::Message;

use super::input::read_limited;

/// The part of the archive's `tfplan` entry that is the same in Terraform and OpenTofu.
#[derive(Message)]
struct Plan {
    #[prost(message, optional, tag = "13")]
    backend: Option<Backend>,
}

#[derive(Message)]
struct Backend {
    #[prost(string, tag = "3")]
    workspace: String,
}

/// Returns the workspace that a saved plan records, or `None` if the plan is encrypted or has an unknown format.
pub(super) fn recorded_workspace(path: &Path) -> Option<String> {
    let file = File::open(path).ok()?;
    let mut archive = zip::ZipArchive::new(file).ok()?;
    let entry = archive.by_name("tfplan").ok()?;
    let bytes = read_limited(entry).ok()?;

    let plan = Plan::decode(bytes.as_slice()).ok()?;
    let workspace = plan.backend?.workspace;
    if workspace.is_empty() { None } else { Some(workspace) }
}

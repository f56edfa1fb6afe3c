//! Shows how to grant exactly the permissions that a package requests.

use std::collections::BTreeSet;

use denobridge_core::hcl;
use denobridge_script_package::{ScriptPackage, request_lines};
use serde_json::Value as Json;

/// Lists the requests, and the setting that grants them in each tool. A Pulumi entry can add its own requests.
pub(super) fn notice(terraform: Option<&ScriptPackage>, pulumi: &[ScriptPackage]) -> String {
    let mut settings = Vec::new();
    settings.extend(terraform.map(|package| (package, terraform_setting(package))));
    settings.extend(pulumi.iter().map(|package| (package, pulumi_setting(package))));
    settings.retain(|(package, _)| !requested(package).is_empty());

    let mut notice = String::new();
    let mut previous = String::new();
    for (package, setting) in settings {
        let requests =
            format!("\nThe package {} requests these permissions:{}\n", package.name, request_lines(package));
        if requests != previous {
            notice += &requests;
            previous = requests;
        }
        notice += &setting;
    }
    notice
}

/// Returns the entries that grant every request. An entry such as `read` covers `read=data`.
fn requested(package: &ScriptPackage) -> BTreeSet<&str> {
    let all: BTreeSet<&str> = package.scripts.iter().flat_map(|script| &script.asks).map(String::as_str).collect();
    let is_covered = |entry: &str| entry.split_once('=').is_some_and(|(kind, _)| all.contains(kind));

    all.iter().copied().filter(|entry| !is_covered(entry)).collect()
}

fn terraform_setting(package: &ScriptPackage) -> String {
    let entries: Vec<_> = requested(package).into_iter().map(hcl::quote).collect();
    format!(
        "To grant them in Terraform or OpenTofu, set this in the provider block:\n  permissions = {{ allow = [{}] }}\n",
        entries.join(", ")
    )
}

fn pulumi_setting(package: &ScriptPackage) -> String {
    let entries: Vec<_> = requested(package).into_iter().map(|entry| Json::from(entry).to_string()).collect();
    format!(
        "To grant them in Pulumi, set this under `config` in the project file:\n  \
         {}:permissions: {{ value: {{ allow: [{}] }} }}\n",
        package.name,
        entries.join(", ")
    )
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn notice_for(requests: &[&[&str]]) -> String {
        let script =
            |(file, asks)| json!({ "file": file, "location": "", "asks": asks, "description": { "kind": "action" } });
        let scripts: Json = ["a.ts", "b.ts", "c.ts"].iter().zip(requests).map(script).collect();
        let package =
            serde_json::from_value(json!({ "name": "infra", "version": "1.0.0", "scripts": scripts })).unwrap();

        notice(Some(&package), &[])
    }

    #[test]
    fn groups_scripts_with_equal_requests() {
        let mixed = notice_for(&[&["net", "read"], &["read=data"], &["read", "net"]]);
        assert!(mixed.contains("  a.ts, c.ts: net, read\n  b.ts: read=data\n"), "{mixed}");
        assert!(mixed.contains(r#"allow = ["net", "read"]"#), "{mixed}");

        assert!(notice_for(&[&["net"], &["net"]]).contains("  all scripts: net\n"));
    }
}

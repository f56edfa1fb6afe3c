//! Shows how to grant exactly the permissions that a package requests.

use std::collections::BTreeSet;

use denobridge_core::hcl;
use serde_json::Value as Json;

use crate::script_package::ScriptPackage;

/// Lists the requests, and the setting that grants them in each tool. A Pulumi entry can add its own requests.
pub(super) fn notice(terraform: Option<&ScriptPackage>, pulumi: &[ScriptPackage]) -> String {
    let mut settings = Vec::new();
    settings.extend(terraform.map(|package| (package, terraform_setting(package))));
    settings.extend(pulumi.iter().map(|package| (package, pulumi_setting(package))));
    settings.retain(|(package, _)| !requested(package).is_empty());

    let mut notice = String::new();
    let mut previous = String::new();
    for (package, setting) in settings {
        let requests = list_requests(package);
        if requests != previous {
            notice += &requests;
            previous = requests;
        }
        notice += &setting;
    }
    notice
}

fn requested(package: &ScriptPackage) -> BTreeSet<&str> {
    package.scripts.iter().flat_map(|script| &script.asks).map(String::as_str).collect()
}

fn list_requests(package: &ScriptPackage) -> String {
    let mut text = format!("\nThe package {} requests these permissions:\n", package.name);
    for script in package.scripts.iter().filter(|script| !script.asks.is_empty()) {
        text += &format!("  {}: {}\n", script.file, script.asks.join(", "));
    }
    text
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

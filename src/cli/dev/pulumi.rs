//! Installs the Pulumi plugin, and adds a package to the project.

use std::fs;
use std::path::Path;
use std::process::Command;

use denobridge_build::PackageOptions;
use denobridge_core::Call;
use denobridge_core::hinted::Hinted;
use denobridge_deno::imports::library_copy;
use denobridge_package_support::identity::VERSION;
use denobridge_process::shell::Shell;
use denobridge_script_package::folder::{self, LoadOptions};
use denobridge_script_package::{Collector, CollectorOptions, ScriptPackage, told_permissions};
use denobridge_script_provider::generic::PROVIDER_NAME;
use denobridge_script_provider::package::schema_warnings;
use semver::Version;

use super::print_report;
use super::pulumi_entry::{self, Entry};
use super::sdk_record::SdkRecord;
use crate::cli::hosts::pulumi::{installed_versions, plugins_dir};
use crate::cli::hosts::pulumi_project::Project;
use crate::cli::hosts::{SystemEnv, Tool, read_error, write_error};
use crate::cli::install::parse_version;
use crate::cli::install::pulumi::install_versions;

/// Sets up the project and prints the report. Returns the package with the name and permissions of each of its entries.
pub(super) async fn set_up(
    system: &SystemEnv,
    options: &PackageOptions,
    name: &str,
) -> Result<Vec<ScriptPackage>, Hinted> {
    let project = Project::find(system)?.ok_or_else(|| {
        Hinted::new("this folder is not in a Pulumi project").or_hint("run `pulumi new`, or write a Pulumi.yaml")
    })?;
    let pulumi = system.find_on_path(Tool::Pulumi.executable_name()).ok_or_else(|| {
        Hinted::new("`pulumi` is not on PATH")
            .or_hint("install Pulumi and run this command again, or pass `--only terraform`")
    })?;
    let entries = pulumi_entry::select(system, &project, options, name)?;

    let current = parse_version(VERSION).map_err(Hinted::new)?;
    let plugins = plugins_dir(system)?;
    let installed = install_versions(system, &plugins, &current, current.clone())?;
    if installed.is_changed {
        print_report(&format!("Installed the Pulumi plugin in {}.\n", plugins.display()));
    }

    let available = installed_versions(&plugins, PROVIDER_NAME);
    let mut required = entries.iter().filter_map(|entry| entry.version.as_ref());
    if let Some(version) = required.find(|version| !available.contains(version)) {
        let message = format!("this project requires denobridge {version}");
        return Err(Hinted::new(message).or_hint("upgrade denobridge"));
    }
    print_report(&installed.warnings);

    let mut packages = Vec::new();
    for entry in &entries {
        let package = load_entry(&options.path, entry).await?;
        let record = SdkRecord::new(&project, entry, &package, &folder::root(&options.path));

        if entry.is_recorded && record.as_ref().is_some_and(SdkRecord::is_current) {
            print_report(&format!("The Pulumi SDK of {} is up to date.\n", package.name));
        } else {
            // Keep the version that the project requires, so that it still works for colleagues who have not upgraded.
            let log = add_package(&pulumi, &project, entry, entry.version.as_ref().unwrap_or(&current))?;
            print_report(&without_repeated_messages(&log, &package, &options.path));

            if let Some(record) = record {
                record.save();
            }
        }

        packages.push(package);
    }

    print_report("Next, run `pulumi up`. Run `denobridge dev` again after you change a schema or the permissions.\n");
    Ok(packages)
}

/// Loads the package with an entry's options. The schemas are already cached.
async fn load_entry(path: &Path, entry: &Entry) -> Result<ScriptPackage, String> {
    let collector = Collector::new(CollectorOptions::from_environment().map_err(|error| error.to_string())?);
    let options = LoadOptions { name: entry.name.clone(), allow: entry.allow.clone(), ..LoadOptions::default() };

    let loaded = folder::open(&Call::new(), path, &options, &collector).await.map_err(|error| error.to_string())?;
    Ok(loaded.package)
}

/// Runs `pulumi package add`, prints its instructions for importing the SDK, and returns its stderr.
fn add_package(pulumi: &Path, project: &Project, entry: &Entry, version: &Version) -> Result<String, Hinted> {
    let plugin = format!("{PROVIDER_NAME}@{version}");
    let mut arguments = vec!["package", "add", &plugin, "--"];
    arguments.extend(entry.arguments.iter().map(String::as_str));

    let command_line = Shell::current().format_command(["pulumi"].into_iter().chain(arguments.iter().copied()));
    print_report(&format!("Running `{command_line}`\n"));

    let original = fs::read(&project.file.path).map_err(read_error(&project.file.path))?;

    // The plugin is installed locally, so Pulumi needs neither its registry nor a login.
    let output = Command::new(pulumi)
        .arg("--non-interactive")
        .args(arguments)
        .current_dir(project.file.dir())
        .env("PULUMI_DISABLE_REGISTRY_RESOLVE", "true")
        .output()
        .map_err(|error| Hinted::new(format!("failed to start {}: {error}", pulumi.display())))?;
    print_report(&String::from_utf8_lossy(&output.stdout));

    // Pulumi rewrites even an unchanged entry, and reformats the file.
    if entry.is_recorded && fs::read(&project.file.path).is_ok_and(|content| content != original) {
        fs::write(&project.file.path, original).map_err(write_error(&project.file.path))?;
    }

    let log = String::from_utf8_lossy(&output.stderr).into_owned();
    if !output.status.success() {
        let message = format!("`pulumi package add` failed:\n{}", log.trim_end());
        return Err(Hinted::new(message).or_hint("fix that error, and run this command again"));
    }
    Ok(log)
}

/// Removes the plugin's messages that `denobridge dev` prints itself.
fn without_repeated_messages(log: &str, package: &ScriptPackage, path: &Path) -> String {
    let mut messages = schema_warnings(package, Tool::Terraform);
    messages.extend(told_permissions(package));

    let edit_warning = library_copy::nearest(path).and_then(|copy| library_copy::edit_warning(&copy));
    messages.extend(edit_warning.map(String::from));

    let mut log = log.to_owned();
    for message in messages {
        let Some(position) = log.find(&message) else { continue };

        // Pulumi puts a prefix on the first line.
        let start = log[..position].rfind('\n').map_or(0, |newline| newline + 1);
        let rest = log[position + message.len()..].trim_start_matches(['\r', '\n']);
        log = format!("{}{rest}", &log[..start]);
    }
    log
}

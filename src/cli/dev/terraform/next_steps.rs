//! Tells the user how to initialize the root modules after an installation.

use std::collections::BTreeSet;
use std::path::Path;

use denobridge_package_support::identity::LOCAL_NAMESPACE;
use denobridge_process::files::relative;
use denobridge_process::{shell, user_file};

use super::selection::Selection;
use super::{Installation, PROJECT_MIRROR};
use crate::cli::dev::projects::is_configuration_file;

const INIT: &str = "Next, run `terraform init` or `tofu init`.\n";

/// Returns the last lines of the report. `requested` is the value of `--mirror`.
pub(super) fn describe(installation: &Installation<'_>, selection: &Selection, requested: Option<&Path>) -> String {
    let own_mirror = installation.project().join(PROJECT_MIRROR);
    if !selection.mirrors.iter().any(|mirror| mirror.root == own_mirror) {
        return INIT.to_owned();
    }

    let commands: String = modules_below(installation).map(|dir| command(installation, dir, requested)).collect();
    if commands.is_empty() {
        return INIT.to_owned();
    }

    format!(
        "{INIT}\nTerraform cannot use {PROJECT_MIRROR} with `-chdir`. Start it in each root module's folder:\n\n\
         {commands}"
    )
}

/// Returns the folders below the project that seem to be root modules with this provider, and lack their own mirror.
fn modules_below<'a>(installation: &'a Installation<'_>) -> impl Iterator<Item = &'a Path> {
    let project = installation.project();
    let address = installation.options.address.clone();
    let source = address.unwrap_or_else(|| format!("{LOCAL_NAMESPACE}/{}", installation.name())) + "\"";

    let files = installation.checkout.files.iter().filter(|file| is_configuration_file(file));
    let users = files.filter(|file| user_file::read_text(file).is_ok_and(|text| text.contains(&source)));
    let dirs: BTreeSet<&Path> = users.filter_map(|file| file.parent()).collect();

    dirs.into_iter().filter(move |dir| {
        let Ok(below) = dir.strip_prefix(project) else { return false };
        let is_child_module = below.iter().any(|name| name == "modules");

        *dir != project
            && !is_child_module
            && !dir.starts_with(&installation.source)
            && installation.earlier_options(dir).is_none()
    })
}

/// Returns the command line that repeats the installation in `dir`, and initializes it.
fn command(installation: &Installation<'_>, dir: &Path, requested: Option<&Path>) -> String {
    let options = installation.options;
    let path = relative(&installation.source, dir).filter(|_| !installation.has_fixed_source());
    let path = path.unwrap_or_else(|| installation.source.display().to_string());

    let single = [
        ("--mirror", requested.map(|_| PROJECT_MIRROR)),
        ("--address", options.address.as_deref()),
        ("--version", options.version.as_deref()),
    ];
    let requests = options.allow.iter().map(|entry| ("--request", Some(entry.as_str())));
    let flags: String = single
        .into_iter()
        .chain(requests)
        .filter_map(|(flag, value)| Some(format!(" {flag} {}", shell::quote(value?))))
        .collect();

    let folder = installation.display(dir);
    format!("  (cd {} && denobridge dev {}{flags} && terraform init)\n", shell::quote(&folder), shell::quote(&path))
}

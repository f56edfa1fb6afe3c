//! Writes the markers through which the launcher finds a checkout's executable and scripts.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::{fs, io};

use denobridge_archive::writing;
use denobridge_build::BuildError;
use denobridge_package_support::sidecar::Sidecar;
use denobridge_process::files::{relative, without_dots, write_if_changed};
use denobridge_script_package::namesakes::is_package_named;
use denobridge_script_package::{DevPackage, folder, marker};

use super::{Installation, PROJECT_MIRROR, SNAPSHOT_FILE};
use crate::cli::hosts::check_writable;
use crate::cli::plugin_files::SharedCopies;

pub(super) fn write(installation: &Installation<'_>, copies: &mut SharedCopies<'_>) -> Result<(), BuildError> {
    for project in select_projects(installation) {
        write_marker(installation, &project, copies).map_err(writing(&project.join(marker::MARKERS_DIR)))?;
    }
    Ok(())
}

/// Returns the folders that get a marker. One in the root serves the whole checkout, unless the name is ambiguous there.
fn select_projects(installation: &Installation<'_>) -> BTreeSet<PathBuf> {
    let checkout = &installation.checkout;
    let project = installation.project();

    let namesakes = namesakes(installation);
    let mut is_ambiguous = !namesakes.is_empty();

    // The nearest marker wins, so the package's other markers must not keep an earlier executable.
    let mut projects = BTreeSet::new();
    for dir in &checkout.dirs {
        let path = marker::path_in(dir, installation.name());
        if !path.exists() {
            continue;
        }

        if dir == project || !conflicts(installation, dir) {
            projects.insert(dir.clone());
        } else {
            is_ambiguous = true;
        }
    }

    if is_ambiguous || check_writable(&checkout.root).is_err() {
        // After `dev billing/infra`, the root modules in `billing` keep that package even if `dev search/infra` follows.
        let is_own_area =
            |dir: &&Path| dir.starts_with(project) && !namesakes.iter().any(|other| other.starts_with(dir));
        let area = installation.source.ancestors().skip(1).take_while(is_own_area).last();

        return area.into_iter().chain([project]).map(Path::to_owned).collect();
    }

    projects.insert(checkout.root.clone());
    projects
}

/// Returns `true` if the marker in `project` selects another package that still exists, or requests other permissions.
fn conflicts(installation: &Installation<'_>, project: &Path) -> bool {
    let name = installation.name();
    let Ok(Some(existing)) = DevPackage::from_dir(&marker::path_in(project, name), name) else { return false };

    let source = without_dots(&project.join(existing.source));
    !folder::is_absent(&source) && (source != installation.source || existing.allow != installation.options.allow)
}

/// Returns the checkout's other packages with the same name.
pub(super) fn namesakes<'a>(installation: &'a Installation<'_>) -> Vec<&'a PathBuf> {
    let own = folder::root(&installation.source);
    let own = own.canonicalize().unwrap_or(own);

    installation.checkout.dirs.iter().filter(|dir| **dir != own && is_package_named(dir, installation.name())).collect()
}

fn write_marker(installation: &Installation<'_>, project: &Path, copies: &mut SharedCopies<'_>) -> io::Result<()> {
    let name = installation.name();
    let dir = marker::path_in(project, name);
    write_if_changed(&dir.with_file_name(".gitignore"), b"*\n")?;

    // With relative paths, a copy of the checkout runs its own scripts.
    let mut package = installation.dev_package(&dir);
    let moves_with_project =
        installation.options.path.is_relative() || package.source.starts_with(&installation.checkout.root);
    if moves_with_project && let Some(source) = relative(&package.source, project) {
        package.source = source.into();
        package.snapshot = marker::path_in(Path::new("."), name).join(SNAPSHOT_FILE);
    }

    // Without its sidecar file, the executable would serve the generic provider.
    write_if_changed(&dir.join(Sidecar::file_name(name)), &package.to_sidecar_json()?)?;
    copies.install(&dir.join(marker::executable_name(name)))?;

    // The project's mirror can have the schemas of deleted scripts, which states may still need.
    let snapshot = dir.join(SNAPSHOT_FILE);
    let earlier = installation.project().join(PROJECT_MIRROR).join(&package.address).join(SNAPSHOT_FILE);
    if earlier.exists() && !snapshot.exists() {
        fs::copy(earlier, snapshot)?;
    }

    installation.update_snapshot(&dir);
    Ok(())
}

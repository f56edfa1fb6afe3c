//! Installs the launcher as a zip archive, and if necessary also unpacked.
//!
//! `init` copies the content of an archive into `.terraform`, but only links to an unpacked provider. With the archive,
//! an initialized workspace therefore needs nothing from the home folder. Both forms have the same checksum.

use std::path::{Path, PathBuf};
use std::{fs, io};

use denobridge_archive::{Content, Entry, write_zip};
use denobridge_package_support::sidecar::Sidecar;
use denobridge_process::files::write_if_changed;
use denobridge_registry::{Checksum, PackageHash, Platform};
use denobridge_script_package::marker;

use crate::cli::hosts::{check_writable, file_name, sorted_entries};
use crate::cli::plugin_files::provider_path;

/// The folder for unpacked launchers, which the tools do not search.
const UNPACKED_DIR: &str = ".unpacked";

/// The layout of the launcher that `init` selects.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) enum Layout {
    #[default]
    Archive,
    /// Only with this layout can `init` replace a complete provider in a plugin cache.
    Unpacked,
}

/// Returns the launcher's `h1:` checksum.
pub(super) fn checksum(name: &str) -> String {
    let content = Checksum::of(marker::launcher(name).as_bytes());
    PackageHash::of_files([(marker::executable_name(name).as_str(), content)]).to_string()
}

/// Returns the path of a provider's archive. `dir` ends in the provider's address.
pub(super) fn archive_path(dir: &Path, name: &str, version: &str, platform: &Platform) -> PathBuf {
    dir.join(format!("terraform-provider-{name}_{version}_{platform}.zip"))
}

/// Installs the launcher as `version`. `dir` ends in the provider's address.
pub(super) fn install(dir: &Path, name: &str, version: &str, layout: Layout) -> io::Result<()> {
    let executable = provider_path(dir, name, version);
    let unpacked = executable.with_file_name("");

    // Another user may own a shared mirror.
    if marker::has_launcher(&unpacked, name) && check_writable(dir).is_err() {
        return Ok(());
    }

    for platform in platforms(Platform::current()) {
        let archive = archive_path(dir, name, version, &platform);
        if !archive.exists() {
            write_archive(&archive, name)?;
        }
    }

    // `init` prefers an unpacked provider to an archive of the same version.
    if layout == Layout::Unpacked {
        show_unpacked(dir, version)?;
        replace_with_launcher(&executable, name)?;
    } else if unpacked.exists() {
        replace_with_launcher(&executable, name)?;
        hide_unpacked(dir, version)?;
    }
    Ok(())
}

/// Returns `true` if `dir` has a launcher in [`Layout::Unpacked`]. That of version 0.5.0 has no archive next to it.
pub(super) fn is_unpacked(dir: &Path, name: &str) -> bool {
    let platform = Platform::current();

    sorted_entries(dir).iter().filter(|version| !version.is_symlink()).any(|version| {
        marker::has_launcher(&version.join(platform.to_string()), name)
            && archive_path(dir, name, file_name(version), &platform).exists()
    })
}

/// Returns `true` if an installed provider is a link to an unpacked launcher that `init` no longer selects.
pub(super) fn is_hidden(entry: &Path) -> bool {
    let Ok(target) = entry.canonicalize() else { return false };
    target.ancestors().nth(2).is_some_and(|dir| dir.ends_with(UNPACKED_DIR))
}

/// Replaces an installed provider with the folder that `init` would unpack.
pub(super) fn copy_to(entry: &Path, name: &str) -> io::Result<()> {
    // A link is removed, so that nothing is written to its target.
    remove_entry(entry)?;
    write_launcher(entry, name)
}

/// Removes a link or a folder, unless a concurrent command has done so.
pub(super) fn remove_entry(entry: &Path) -> io::Result<()> {
    match fs::remove_dir_all(entry) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(()),
        result => result,
    }
}

/// Removes every form of the launcher, so that the tools select an executable of the same version.
pub(super) fn remove(dir: &Path, name: &str, version: &str) -> io::Result<()> {
    for platform in platforms(Platform::current()) {
        let archive = archive_path(dir, name, version, &platform);
        if marker::is_launcher_archive(&archive, name) {
            fs::remove_file(archive)?;
        }
    }

    show_unpacked(dir, version)?;
    remove_if_present(&provider_path(dir, name, version).with_file_name(marker::executable_name(name)))
}

/// Returns the platforms of the tools that can run on `platform`. A Mac runs programs of both architectures.
pub(super) fn platforms(platform: Platform) -> Vec<Platform> {
    if platform.system != "darwin" {
        return vec![platform];
    }

    let with_architecture = |name: &str| Platform { architecture: name.to_owned(), ..platform.clone() };
    vec![with_architecture("amd64"), with_architecture("arm64")]
}

fn write_archive(archive: &Path, name: &str) -> io::Result<()> {
    let content = Content::Bytes(marker::launcher(name).into_bytes());
    let entry = Entry { name: marker::executable_name(name), content, is_program: true };

    // A concurrent `init` must not read an incomplete archive.
    let partial = archive.with_extension(format!("{}.partial", std::process::id()));
    write_zip(&partial, &[entry])?;
    fs::rename(partial, archive)
}

fn write_launcher(dir: &Path, name: &str) -> io::Result<()> {
    let launcher = dir.join(marker::executable_name(name));

    if write_if_changed(&launcher, marker::launcher(name).as_bytes())? {
        #[cfg(unix)]
        fs::set_permissions(&launcher, std::os::unix::fs::PermissionsExt::from_mode(0o755))?;
    }
    Ok(())
}

/// Leaves only the launcher in the folder of `executable`, because the tools start the first executable in a folder.
fn replace_with_launcher(executable: &Path, name: &str) -> io::Result<()> {
    write_launcher(&executable.with_file_name(""), name)?;

    remove_if_present(executable)?;
    remove_if_present(&executable.with_file_name(Sidecar::file_name(name)))
}

/// Replaces the folder of `version` with a link. `init` ignores the link, but initialized workspaces still follow it.
fn hide_unpacked(dir: &Path, version: &str) -> io::Result<()> {
    let visible = dir.join(version);
    let hidden = Path::new(UNPACKED_DIR).join(version);
    if visible.is_symlink() || dir.join(&hidden).exists() {
        return Ok(());
    }

    fs::create_dir_all(dir.join(UNPACKED_DIR))?;
    fs::rename(&visible, dir.join(&hidden))?;

    #[cfg(unix)]
    std::os::unix::fs::symlink(hidden, visible)?;
    Ok(())
}

/// Reverts [`hide_unpacked`].
fn show_unpacked(dir: &Path, version: &str) -> io::Result<()> {
    let visible = dir.join(version);
    let hidden = dir.join(UNPACKED_DIR).join(version);

    if hidden.exists() && visible.is_symlink() {
        fs::remove_file(&visible)?;
        fs::rename(hidden, visible)?;
    }
    Ok(())
}

fn remove_if_present(path: &Path) -> io::Result<()> {
    if path.exists() { fs::remove_file(path) } else { Ok(()) }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn mac_gets_both_architectures() {
        let names = |system: &str, architecture: &str| {
            let platform = Platform { system: system.to_owned(), architecture: architecture.to_owned() };
            Vec::from_iter(platforms(platform).iter().map(Platform::to_string))
        };

        assert_eq!(names("darwin", "arm64"), ["darwin_amd64", "darwin_arm64"]);
        assert_eq!(names("darwin", "amd64"), ["darwin_amd64", "darwin_arm64"]);
        assert_eq!(names("linux", "arm64"), ["linux_arm64"]);
    }
}

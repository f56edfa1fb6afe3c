//! Copies the files that a plugin needs. Shared by `install`, `switch`, `wrap` and `dev`.
//!
//! A plugin is never a link to the original executable. A symbolic link would dangle when a package manager removes this
//! version, and an upgrade through either kind of link would invalidate the plugin's locked checksum.

use std::fs;
use std::io::{self, Error, ErrorKind};
use std::path::{Path, PathBuf};

use denobridge_archive::ExecutableHeader;
use denobridge_core::hinted::Hinted;
use denobridge_deno::packaged::PackagedDeno;
use denobridge_process::files::copy_atomically;
use denobridge_registry::Platform;

use super::format_warning;
pub(super) use denobridge_archive::{OPENTOFU_REGISTRY, TERRAFORM_REGISTRY};

/// The executable for this platform in an unpacked filesystem mirror. `dir` ends in the provider's address.
pub(super) fn provider_path(dir: &Path, name: &str, version: &str) -> PathBuf {
    let file = format!("terraform-provider-{name}_v{version}{}", std::env::consts::EXE_SUFFIX);
    dir.join(version).join(Platform::current().to_string()).join(file)
}

/// Copies `program` to `file` atomically, and returns whether that changed the file. Replaces a link, but not a folder.
pub(super) fn copy_program(program: &Path, file: &Path) -> io::Result<bool> {
    if fs::symlink_metadata(file).is_ok_and(|existing| existing.is_dir()) {
        return Err(Error::new(ErrorKind::AlreadyExists, "the destination is a folder"));
    }
    if is_identical_copy(program, file) {
        return Ok(false);
    }

    fs::create_dir_all(file.parent().unwrap_or(Path::new(".")))?;
    copy_atomically(program, file)?;
    Ok(true)
}

/// Copies of a program that share their disk space, as hard links to the first copy.
///
/// Terraform 1.11 unpacks an archive through the link in `.terraform` that points to a mirror, and so overwrites the
/// mirror's executable in place. A provider must therefore share a file only with other addresses of itself.
pub(super) struct SharedCopies<'a> {
    program: &'a Path,
    first: Option<PathBuf>,
}

impl<'a> SharedCopies<'a> {
    pub(super) fn of(program: &'a Path) -> Self {
        Self { program, first: None }
    }

    /// Like [`copy_program`]. Falls back to a separate copy where the file system cannot link the files.
    pub(super) fn install(&mut self, file: &Path) -> io::Result<bool> {
        let Some(first) = &self.first else {
            let is_changed = copy_program(self.program, file)?;
            self.first = Some(file.to_owned());
            return Ok(is_changed);
        };
        if is_same_file(first, file) {
            return Ok(false);
        }

        // Also link an identical copy, which reclaims its space.
        let is_changed = !is_identical_copy(self.program, file);
        match link_atomically(first, file) {
            Ok(()) => Ok(is_changed),
            Err(_) => copy_program(self.program, file),
        }
    }
}

/// Replaces `file` with a hard link to `source`.
fn link_atomically(source: &Path, file: &Path) -> io::Result<()> {
    let dir = file.parent().unwrap_or(Path::new("."));
    fs::create_dir_all(dir)?;

    let temporary = dir.join(format!(".link-{}", std::process::id()));
    fs::hard_link(source, &temporary)?;
    let renamed = fs::rename(&temporary, file);

    // A rename also leaves the temporary link if both paths already are the same file.
    let _ = fs::remove_file(&temporary);
    renamed
}

/// Whether `file` is a hard link to `source`.
#[cfg(unix)]
fn is_same_file(source: &Path, file: &Path) -> bool {
    use std::os::unix::fs::MetadataExt as _;

    let Ok(source) = fs::metadata(source) else { return false };
    fs::symlink_metadata(file).is_ok_and(|file| file.dev() == source.dev() && file.ino() == source.ino())
}

/// The standard library has no stable file identity on other systems.
#[cfg(not(unix))]
fn is_same_file(_: &Path, _: &Path) -> bool {
    false
}

/// Copies the Deno that was installed with denobridge to the place where plugins find it. Returns lines for the report.
pub(super) fn copy_packaged_deno() -> String {
    let PackagedDeno { original: Some(original), copy: Some(copy) } = PackagedDeno::from_environment() else {
        return String::new();
    };

    // Only copy a native executable. A version manager's shim script would not work from another folder.
    let is_native = ExecutableHeader::read(&original).is_ok_and(|header| !header.is_script());
    if !is_native {
        return String::new();
    }

    match copy_program(&original, &copy) {
        Ok(true) => format!("copied {}\n    to {}\n", original.display(), copy.display()),
        Ok(false) => String::new(),
        Err(error) => {
            let message = format!("failed to copy Deno to {}: {error}", copy.display());
            let hint = format!("set DENOBRIDGE_DENO to {}, so that plugins do not download Deno", original.display());
            format_warning(&Hinted::new(message).or_hint(hint))
        }
    }
}

/// Whether the file is an identical copy of the program, and not a link.
fn is_identical_copy(program: &Path, file: &Path) -> bool {
    let Ok(original) = fs::metadata(program) else { return false };
    let Ok(copy) = fs::symlink_metadata(file) else { return false };
    if !copy.is_file() || copy.len() != original.len() || copy.permissions() != original.permissions() {
        return false;
    }
    if is_same_file(program, file) {
        return false;
    }

    let Ok(expected) = fs::read(program) else { return false };
    fs::read(file).is_ok_and(|content| content == expected)
}

#[cfg(all(test, unix))]
mod tests {
    use std::os::unix::fs::symlink;

    use super::*;

    #[test]
    fn replaces_link_but_not_its_target() {
        let dir = tempfile::tempdir().unwrap();
        let path = |name: &str| dir.path().join(name);
        fs::write(path("program"), "one").unwrap();
        fs::write(path("other"), "two").unwrap();

        for target in ["program", "other", "missing"] {
            let file = path(&format!("link-to-{target}"));
            symlink(target, &file).unwrap();

            assert!(copy_program(&path("program"), &file).unwrap());
            assert!(!copy_program(&path("program"), &file).unwrap());
            assert!(!file.is_symlink());
            assert_eq!(fs::read_to_string(&file).unwrap(), "one");
        }
        assert_eq!(fs::read_to_string(path("other")).unwrap(), "two");
    }

    #[test]
    fn copies_share_space_but_not_with_original() {
        let dir = tempfile::tempdir().unwrap();
        let path = |name: &str| dir.path().join(name);
        let program = path("program");
        let install = || {
            let mut copies = SharedCopies::of(&program);
            ["linked", "separate", "new/file"].map(|name| copies.install(&path(name)).unwrap())
        };
        fs::write(&program, "one").unwrap();
        fs::hard_link(&program, path("linked")).unwrap();
        fs::copy(&program, path("separate")).unwrap();

        assert_eq!(install(), [true, false, true]);
        assert_eq!(install(), [false; 3]);
        assert!(is_same_file(&path("linked"), &path("separate")));
        assert!(is_same_file(&path("linked"), &path("new/file")));

        // An upgrade in place changes no copy, and installing it changes only the selected copies.
        fs::hard_link(path("linked"), path("unselected")).unwrap();
        fs::write(&program, "two").unwrap();
        assert_eq!(fs::read_to_string(path("linked")).unwrap(), "one");

        assert_eq!(install(), [true; 3]);
        assert_eq!(fs::read_to_string(path("new/file")).unwrap(), "two");
        assert_eq!(fs::read_to_string(path("unselected")).unwrap(), "one");
    }

    #[test]
    fn refuses_to_replace_folder() {
        let dir = tempfile::tempdir().unwrap();
        let error = copy_program(Path::new("program"), dir.path()).unwrap_err();
        assert_eq!(error.to_string(), "the destination is a folder");
    }
}

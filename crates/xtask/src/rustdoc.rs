//! Runs rustdoc on the libraries of the workspace.
//!
//! `cargo doc` would check every dependency again. Doctests pass rustdoc the libraries that the tests have already
//! built, so these commands run them with a wrapper that documents each crate instead.

use std::path::Path;
use std::process::Command;

use crate::project::Project;

/// Returns the command that writes the HTML pages of `crates` to `output`.
pub(crate) fn html_command(project: &Project, crates: &[&str], output: &Path) -> Command {
    let mut cargo = command(project, output);
    cargo.env("RUSTDOC_CRATES", crates.join(" "));
    cargo
}

/// Returns the command that fails if the documentation of any library has a warning. It writes no pages.
pub(crate) fn lint_command(project: &Project) -> Command {
    let mut cargo = command(project, &project.path("target/rustdoc-lint"));
    cargo.arg("--no-fail-fast").env("RUSTDOCFLAGS", "--deny=warnings --emit=dep-info");
    cargo
}

fn command(project: &Project, output: &Path) -> Command {
    let mut cargo = project.cargo();
    cargo.args(["test", "--quiet", "--workspace", "--doc"]);
    cargo.env("RUSTDOC", concat!(env!("CARGO_MANIFEST_DIR"), "/src/rustdoc.sh")).env("RUSTDOC_OUT_DIR", output);
    cargo
}

#[cfg(all(test, unix))]
mod tests {
    use std::fs;

    use super::*;

    #[test]
    fn lint_fails_until_a_link_is_fixed() {
        let dir = tempfile::tempdir().unwrap();
        let project = Project::with_root(dir.path());
        let manifest = "[package]\nname = \"example\"\nedition = \"2024\"\n[lib]\npath = \"lib.rs\"\ndoctest = false\n";
        fs::write(project.path("Cargo.toml"), manifest).unwrap();

        let lint = |link: &str| {
            fs::write(project.path("lib.rs"), format!("/// Like [`{link}`].\npub fn one() {{}}\n")).unwrap();
            lint_command(&project).output().unwrap()
        };

        let broken = lint("two");
        assert!(!broken.status.success());
        assert!(String::from_utf8_lossy(&broken.stderr).contains("unresolved link to `two`"), "{broken:?}");
        assert!(lint("one").status.success());
    }
}

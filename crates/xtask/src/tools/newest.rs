//! Installs the newest Deno, Terraform, OpenTofu and Pulumi into `.tools/newest/`, beside the pinned ones.

use std::path::{Path, PathBuf};

use anyhow::{Context, Result};

use super::store::{self, InstallSpec, ToolStore};
use super::{Tool, conda, deno, go};
use crate::project::Project;

/// The directory below `.tools/`.
const DIR: &str = "newest";

/// The programs that [`install_newest`] installs.
pub const NEWEST_PROGRAMS: [&str; 4] = ["deno", "terraform", "tofu", "pulumi"];

/// Each conda-forge package and its executable.
const CONDA_PROGRAMS: [(&str, &str); 2] = [("terraform", "terraform"), ("opentofu", "tofu")];

/// Installs the newest releases. Returns a directory that can replace `.tools/bin`, whose other programs it also has.
pub fn install_newest(project: &Project) -> Result<PathBuf> {
    let store = ToolStore::open(project)?;
    let _lock = store.lock()?;

    // Only Pulumi is cached. The other programs are prebuilt, and their package managers cache the downloads.
    let work = store.temp_dir()?;
    let deno = store.commit(&install_spec("deno", ""), &deno::fetch_newest(work.path())?)?;

    for (package, name) in CONDA_PROGRAMS {
        let prefix = store.temp_dir()?;
        conda::install_packages(project, &store, prefix.path(), &[package])?;
        store.commit(&install_spec(name, ""), &prefix.path().join(store::executable_path("bin", name)))?;
    }

    let pulumi = install_spec("pulumi", &go::newest_version(project, Tool::Pulumi)?);
    if store.cached(&pulumi).is_none() {
        go::build_version(project, &store, Tool::Pulumi, &pulumi)?;
    }

    let dir = deno.parent().context("the tools have no directory")?;
    link_other_tools(&store.bin_dir(), dir)?;
    Ok(dir.to_owned())
}

fn install_spec(name: &str, version: &str) -> InstallSpec {
    InstallSpec {
        name: format!("{name}-{DIR}"),
        path: store::executable_path(DIR, name),
        version: version.to_owned(),
        fingerprint: version.to_owned(),
    }
}

/// Links the pinned programs that have no newest version, such as the test providers, into `dir`.
fn link_other_tools(pinned: &Path, dir: &Path) -> Result<()> {
    for entry in std::fs::read_dir(pinned)? {
        let program = entry?.path();
        let name = program.file_stem().and_then(|name| name.to_str()).unwrap_or_default();
        if NEWEST_PROGRAMS.contains(&name) {
            continue;
        }

        // Replace an earlier link, because the pinned program may have been rebuilt.
        let link = dir.join(program.strip_prefix(pinned)?);
        if link.exists() {
            std::fs::remove_file(&link)?;
        }
        std::fs::hard_link(&program, &link).with_context(|| format!("failed to create {}", link.display()))?;
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use std::fs;

    use super::*;

    #[test]
    fn links_only_other_tools() {
        let (pinned, newest) = (tempfile::tempdir().unwrap(), tempfile::tempdir().unwrap());
        for name in ["pulumi", "pulumi-language-yaml"] {
            fs::write(pinned.path().join(name), "pinned").unwrap();
            fs::write(newest.path().join(name), "earlier").unwrap();
        }

        link_other_tools(pinned.path(), newest.path()).unwrap();

        assert_eq!(fs::read_to_string(newest.path().join("pulumi")).unwrap(), "earlier");
        assert_eq!(fs::read_to_string(newest.path().join("pulumi-language-yaml")).unwrap(), "pinned");
    }
}

//! Finds the providers that `init` has installed in workspaces and plugin caches, and replaces outdated ones.
//!
//! `init` unpacks an archive into whatever it installed before. Over a link, Terraform fails, and OpenTofu either fails
//! or writes into the link's target.

use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};

use denobridge_core::hinted::Hinted;
use denobridge_registry::Platform;
use denobridge_script_package::marker;

use super::mirror::{Content, Mirror, is_complete_provider, is_from_dev};
use super::{Installation, launcher};
use crate::cli::format_warning;
use crate::cli::hosts::terraform::{data_dir, load_provider_search};
use crate::cli::hosts::{SystemEnv, Tool, sorted_entries};

const TOOLS: [Tool; 2] = [Tool::Terraform, Tool::OpenTofu];

/// Bounds the search for the workspaces in Terragrunt's copies of a unit.
const MAX_COPY_DEPTH: usize = 10;

/// The folders into which `init` installs the providers of a checkout.
pub(super) struct Installed<'a> {
    installation: &'a Installation<'a>,
    /// The `providers` folders of the initialized root modules.
    workspaces: Vec<PathBuf>,
    caches: BTreeSet<PathBuf>,
}

impl<'a> Installed<'a> {
    pub(super) fn find(installation: &'a Installation<'a>) -> Self {
        let system = installation.system;
        let checkout = &installation.checkout;

        let mut modules = Vec::from_iter(checkout.dirs.iter().cloned());
        for dir in &checkout.dirs {
            for name in marker::TERRAGRUNT_DIRS {
                list_dirs(&dir.join(name), MAX_COPY_DEPTH, &mut modules);
            }
        }

        if let Some(dir) = system.var_path("TG_DOWNLOAD_DIR") {
            list_dirs(&dir, MAX_COPY_DEPTH, &mut modules);
        }

        let mut workspaces = Vec::from_iter(modules.iter().map(|dir| dir.join(".terraform/providers")));
        workspaces.push(data_dir(system).join("providers"));
        workspaces.retain(|dir| dir.is_dir());

        let mut caches = configured_caches(system);
        caches.extend(terragrunt_cache(system));

        // A wrapper can select a cache that this command does not see. If a workspace links to another link, that one
        // is in a cache, because a mirror has only folders.
        let mut installed = Self { installation, workspaces, caches };
        let links = installed.workspaces.iter().flat_map(|workspace| installed.entries(workspace));
        let targets = links.filter_map(|link| fs::read_link(link).ok()).filter(|target| target.is_symlink());
        let linked: Vec<PathBuf> = targets.filter_map(|target| Some(target.ancestors().nth(5)?.to_owned())).collect();

        installed.caches.extend(linked);
        installed
    }

    /// Returns `true` if a plugin cache holds a complete provider from `dev`.
    pub(super) fn caches_complete_provider(&self) -> bool {
        let mut entries = self.caches.iter().flat_map(|cache| self.entries(cache));
        entries.any(|entry| is_complete_provider(&entry, self.installation.name()))
    }

    /// Replaces the entries over which `init` cannot unpack the launcher. Returns lines for the report.
    pub(super) fn prepare_for_archive(&self, mirrors: &[Mirror]) -> String {
        let is_launcher = |mirror: &Mirror| matches!(mirror.content, Content::Launcher);
        if !mirrors.iter().any(is_launcher) {
            return String::new();
        }

        // The caches come first, because the workspaces link to them.
        let project_uses_launcher = mirrors.iter().all(is_launcher);
        self.prepare_caches(project_uses_launcher) + &self.prepare_workspaces(project_uses_launcher)
    }

    fn prepare_caches(&self, project_uses_launcher: bool) -> String {
        let name = self.installation.name();
        let mut report = String::new();

        for cache in &self.caches {
            for entry in self.entries(cache) {
                let is_complete = is_complete_provider(&entry, name);
                let is_old_link = entry.is_symlink() && (!entry.exists() || marker::has_launcher(&entry, name));

                if is_complete && project_uses_launcher {
                    report += &shared_cache_warning(cache, &entry).unwrap_or_default();
                    report += &self.replace(&entry);
                } else if is_old_link && !is_complete {
                    report += &self.replace(&entry);
                }
            }
        }
        report
    }

    fn prepare_workspaces(&self, project_uses_launcher: bool) -> String {
        let own_workspace = data_dir(self.installation.system).join("providers");
        let own_copies = self.installation.project().join(".terragrunt-cache");
        let mut report = String::new();

        for workspace in &self.workspaces {
            // Another root module may still get a complete provider from a mirror of its own.
            let is_own = *workspace == own_workspace || workspace.starts_with(&own_copies);

            for entry in self.entries(workspace) {
                let is_broken = entry.is_symlink() && !entry.exists();
                let is_superseded =
                    is_own && project_uses_launcher && is_complete_provider(&entry, self.installation.name());

                if is_broken || is_superseded || launcher::is_hidden(&entry) {
                    report += &self.replace(&entry);
                }
            }
        }
        report
    }

    /// Replaces an entry with the launcher, or removes it if it is a broken link. Returns a warning if that fails.
    fn replace(&self, entry: &Path) -> String {
        let name = self.installation.name();

        // A broken link does not show whether it led to a release.
        let result =
            if is_from_dev(entry, name) { launcher::copy_to(entry, name) } else { launcher::remove_entry(entry) };
        let Err(error) = result else { return String::new() };

        let message = format!("failed to replace {}: {error}", self.installation.display(entry));
        format_warning(&Hinted::new(message).or_hint("delete it, so that `init` can install the provider"))
    }

    /// Lists the installations of this provider below `root`, in every version and for this machine's platforms.
    fn entries(&self, root: &Path) -> Vec<PathBuf> {
        let dirs = self.installation.address.mirror_dirs(root);
        let platforms = launcher::platforms(Platform::current());

        let mut entries = Vec::new();
        for version in dirs.iter().flat_map(|dir| sorted_entries(dir)) {
            entries.extend(platforms.iter().map(|platform| version.join(platform.to_string())));
        }
        entries
    }
}

/// Returns a warning if the cache's `entry` links to a mirror, from which another `init` can create that link again.
fn shared_cache_warning(cache: &Path, entry: &Path) -> Option<String> {
    let target = fs::read_link(entry).ok().filter(|target| !marker::is_terragrunt_copy(target))?;
    let mirror = target.ancestors().nth(5)?;

    let message = format!(
        "the plugin cache {} also serves the mirror {}. After an `init` with that mirror, `init` cannot install the launcher",
        cache.display(),
        mirror.display()
    );
    let hint = "give the root module with that mirror its own TF_PLUGIN_CACHE_DIR, and initialize it again";
    Some(format_warning(&Hinted::new(message).or_hint(hint)))
}

/// Returns the plugin caches that the environment and the CLI configuration select.
pub(super) fn configured_caches(system: &SystemEnv) -> BTreeSet<PathBuf> {
    TOOLS.into_iter().filter_map(|tool| plugin_cache(system, tool)).collect()
}

/// Returns `true` if both tools use a plugin cache. A workspace then links to it, so it cannot move to another job.
pub(super) fn always_uses_cache(system: &SystemEnv) -> bool {
    TOOLS.into_iter().all(|tool| plugin_cache(system, tool).is_some())
}

fn plugin_cache(system: &SystemEnv, tool: Tool) -> Option<PathBuf> {
    load_provider_search(system, tool).ok()?.plugin_cache().map(Path::to_owned)
}

/// Returns the plugin cache that Terragrunt turns on for OpenTofu.
fn terragrunt_cache(system: &SystemEnv) -> Option<PathBuf> {
    let user_cache = if cfg!(target_os = "macos") {
        system.var_path("HOME")?.join("Library/Caches")
    } else {
        system.var_path("XDG_CACHE_HOME").or_else(|| Some(system.var_path("HOME")?.join(".cache")))?
    };

    let selected =
        ["TG_PROVIDER_CACHE_DIR", "TERRAGRUNT_PROVIDER_CACHE_DIR"].iter().find_map(|name| system.var_path(name));
    Some(selected.unwrap_or_else(|| user_cache.join("terragrunt/providers")))
}

/// Adds `dir` and the folders below it to `dirs`, without following links.
fn list_dirs(dir: &Path, depth: usize, dirs: &mut Vec<PathBuf>) {
    let Ok(entries) = fs::read_dir(dir) else { return };
    dirs.push(dir.to_owned());

    for entry in entries.flatten() {
        let is_dir = entry.file_type().is_ok_and(|kind| kind.is_dir());
        let is_skipped = [".git", ".terraform", "node_modules"].iter().any(|name| entry.file_name() == *name);

        if is_dir && !is_skipped && depth > 0 {
            list_dirs(&entry.path(), depth - 1, dirs);
        }
    }
}

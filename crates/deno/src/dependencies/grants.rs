//! Decides which packages are readable, and explains the others.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use super::graph::is_installed;
use super::{Package, Resolution, is_in_deno_cache, real_path};
use crate::permission::PermissionDenial;

/// Longer grants would keep Deno from starting, because they share one command-line argument.
const MAX_GRANTS_BYTES: usize = if cfg!(windows) { 20_000 } else { 100_000 };

/// The implicit `read` grants of one Deno process.
#[derive(Clone, Debug, Default)]
pub struct DependencyGrants {
    /// A `read` entry for each readable package.
    pub entries: Vec<String>,
    /// The folder of each other package, and why it has no grant.
    withheld: BTreeMap<PathBuf, String>,
    /// Why the list of packages may be incomplete.
    failure: Option<String>,
}

impl DependencyGrants {
    pub(super) fn new(resolution: Resolution, is_denied: impl Fn(&Path) -> bool) -> Self {
        let Resolution { packages, mut withheld, failure, .. } = resolution;
        let entry = |package: &Package| format!("read={}", package.folder);

        let mut granted = Vec::new();
        let mut length = 0;
        for package in packages {
            // A comma would split the entry into other paths.
            if package.folder.contains(',') {
                withheld.insert(package.folder.into(), "its path contains a comma".to_owned());
                continue;
            }

            length += entry(&package).len();
            if length > MAX_GRANTS_BYTES {
                withheld.insert(package.folder.into(), "Deno's command line is too short for all packages".to_owned());
                continue;
            }
            granted.push(package);
        }

        // A package that loses its grant may be the target of another package's link.
        while let Some((index, link)) = find_escaping_link(&granted, &is_denied) {
            let reason = format!("the link {} leaves its folder", link.display());
            withheld.insert(granted.remove(index).folder.into(), reason);
        }

        Self { entries: granted.iter().map(entry).collect(), withheld, failure }
    }

    /// Returns a sentence without a final period, if a withheld grant would have allowed the denied access.
    pub fn explain(&self, denied: &PermissionDenial) -> Option<String> {
        let target = denied.target.as_deref().filter(|_| denied.permission == "read")?;
        let path = Path::new(target);

        let is_in_package = is_in_deno_cache(path) || path.ancestors().any(is_installed);
        let failure = self.failure.as_ref().filter(|_| is_in_package);

        let reason = path.ancestors().find_map(|dir| self.withheld.get(dir)).or(failure)?;
        Some(format!("This npm package has no automatic `read` grant, because {reason}"))
    }
}

/// Finds a link that would expose a file outside `granted`, and the index of its package.
fn find_escaping_link(granted: &[Package], is_denied: impl Fn(&Path) -> bool) -> Option<(usize, PathBuf)> {
    let is_readable = |file: PathBuf| {
        file.is_file() && !is_denied(&file) && granted.iter().any(|package| file.starts_with(&package.folder))
    };

    // Yarn 1 links the commands of a package's dependencies into that package.
    let is_harmless = |link: &Path| {
        let is_command = link.parent().is_some_and(|dir| dir.ends_with("node_modules/.bin"));
        is_command && real_path(link).is_some_and(is_readable)
    };

    granted.iter().enumerate().find_map(|(index, package)| {
        let link = package.outside_links.iter().find(|link| !is_harmless(link))?;
        Some((index, link.clone()))
    })
}

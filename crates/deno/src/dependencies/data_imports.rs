//! Applies the `deny` list to imported data. Deno loads a static import without a permission check.

use std::io;
use std::path::{Path, PathBuf};

use futures::TryFutureExt as _;
use reqwest::Url;
use tokio::time::timeout;

use super::graph::is_installed;
use super::{DependencyQuery, OFFLINE_TIMEOUT, real_path};

const MANIFESTS: [&str; 3] = ["deno.json", "deno.jsonc", "package.json"];

impl DependencyQuery<'_> {
    /// Returns a denied data file that the scripts import from outside `package` and its dependencies.
    ///
    /// # Errors
    /// Deno cannot list the imports.
    pub(crate) async fn find_denied_import(
        &self,
        package: &Path,
        is_denied: impl Fn(&Path) -> bool,
    ) -> io::Result<Option<PathBuf>> {
        // Deno does not let a remote module import a file.
        let Some(dir) = self.scripts.first().and_then(|script| script.file()?.parent()) else { return Ok(None) };
        let package = package.canonicalize()?;

        // Older versions of Deno reject `--frozen=false`.
        let info = |flags| self.module_graph(Some(dir), None, flags);
        let graph =
            info(&["--no-npm", "--no-remote", "--frozen=false"]).or_else(|_| info(&["--no-npm", "--no-remote"]));
        let graph = timeout(OFFLINE_TIMEOUT, graph).await.unwrap_or_else(|elapsed| Err(elapsed.into()));
        let graph = graph.map_err(|error| {
            io::Error::other(format!("failed to apply `permissions.deny` to the script's imports: {error}"))
        })?;

        for module in &graph.modules {
            let importer = to_path(&module.specifier).and_then(|path| real_path(&path));
            let dependency = importer.as_deref().and_then(|importer| dependency_dir(importer, &package));

            for path in module.data_imports().filter_map(to_path) {
                let Some(real) = real_path(&path) else { continue };
                let is_own = real.starts_with(&package) || dependency.is_some_and(|dir| real.starts_with(dir));
                if is_own || real.ancestors().any(is_installed) {
                    continue;
                }

                if let Some(denied) = [path, real].into_iter().find(|path| is_denied(path)) {
                    return Ok(Some(denied));
                }
            }
        }
        Ok(None)
    }
}

/// Returns the folder of the local dependency that has `module`. A folder around the package is none.
fn dependency_dir<'m>(module: &'m Path, package: &Path) -> Option<&'m Path> {
    let mut dirs = module.ancestors().skip(1).take_while(|dir| !package.starts_with(dir)).peekable();
    let parent = dirs.peek().copied();

    dirs.find(|dir| MANIFESTS.iter().any(|name| dir.join(name).is_file())).or(parent)
}

fn to_path(url: &str) -> Option<PathBuf> {
    Url::parse(url).ok().filter(|url| url.scheme() == "file")?.to_file_path().ok()
}

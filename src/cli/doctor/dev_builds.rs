//! Finds the copies of denobridge that `denobridge dev` wrote before an upgrade.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use denobridge_script_package::folder::is_absent;
use denobridge_script_package::{DevPackage, marker};

use super::{CheckResult, CheckStatus};
use crate::cli::dev::checkout::Checkout;
use crate::cli::hosts::lock_file::{LOCK_FILE_NAME, LockFile};
use crate::cli::hosts::terraform::{data_dir, package_dir};
use crate::cli::hosts::{BinaryKind, SystemEnv, file_name, sorted_entries};

/// A marker or an unpacked provider, which `dev` may have written.
struct Candidate {
    name: String,
    dir: PathBuf,
    /// The folder that has the marker or the lock file.
    project: PathBuf,
}

/// Returns a result for each copy in the checkout that differs from the running executable.
pub(super) fn check(system: &SystemEnv, checkout: &Checkout) -> Vec<CheckResult> {
    let Some(program) = &system.program else { return Vec::new() };

    let mut candidates = Vec::from_iter(checkout.dirs.iter().flat_map(|dir| markers(dir)));
    for module in checkout.dirs.iter().filter(|dir| dir.join(LOCK_FILE_NAME).exists()) {
        let data = if *module == system.working_dir { data_dir(system) } else { module.join(".terraform") };

        candidates.extend(locked_providers(module, &module.join("terraform.d/plugins")));
        candidates.extend(locked_providers(module, &data.join("providers")));
    }

    let mut seen = BTreeSet::new();
    let mut findings = Vec::new();
    for candidate in candidates {
        let Some(executable) = candidate.executable() else { continue };

        // Many root modules can lead to the same copy.
        let is_new = seen.insert(executable.clone());
        if !is_new || BinaryKind::identify(&executable, program).is_ok_and(|kind| kind == Some(BinaryKind::Current)) {
            continue;
        }

        let found = format!("{}: {} is a different build of denobridge", candidate.name, executable.display());
        let hint = format!(
            "Run `denobridge dev` again for {}. With Terraform or OpenTofu, then run `init`.",
            candidate.project.display()
        );
        findings.push(CheckResult::new(CheckStatus::Limited, "Package", found).with_hint(hint));
    }
    findings
}

impl Candidate {
    /// Returns the real path of the copy of denobridge, if it serves an existing package in development mode.
    fn executable(&self) -> Option<PathBuf> {
        let package = DevPackage::resolve(&self.dir, &self.name, &self.project).ok()??;
        if is_absent(&package.source) {
            return None;
        }

        // The launcher starts the copy in a marker, which also holds the snapshot.
        let dir = if marker::has_launcher(&self.dir, &self.name) { package.snapshot.parent()? } else { &self.dir };

        let prefix = marker::executable_name(&self.name);
        let file = sorted_entries(dir).into_iter().find(|file| file_name(file).starts_with(&prefix))?;
        file.canonicalize().ok()
    }
}

fn markers(project: &Path) -> impl Iterator<Item = Candidate> {
    let dirs = sorted_entries(&project.join(marker::MARKERS_DIR));
    dirs.into_iter().map(|dir| Candidate { name: file_name(&dir).to_owned(), dir, project: project.to_owned() })
}

/// Lists the providers below `root` that the lock file of `module` selects. `dev` leaves other versions outdated.
fn locked_providers(module: &Path, root: &Path) -> Vec<Candidate> {
    let namespaces = sorted_entries(root).into_iter().flat_map(|hostname| sorted_entries(&hostname));
    let providers = namespaces.flat_map(|namespace| sorted_entries(&namespace));
    let names: BTreeSet<String> = providers.map(|dir| file_name(&dir).to_owned()).collect();

    let mut candidates = Vec::new();
    for name in names {
        // The check of the project reports an invalid lock file.
        for locked in LockFile::read(module, &name).map(|file| file.providers).unwrap_or_default() {
            let dir = package_dir(root, &locked);
            candidates.push(Candidate { name: name.clone(), dir, project: module.to_owned() });
        }
    }
    candidates
}

#[cfg(test)]
#[cfg(unix)]
mod tests {
    use denobridge_process::files::write_if_changed;

    use super::*;
    use crate::cli::hosts::system_with_home;
    use crate::cli::plugin_files::provider_path;

    const ADDRESS: &str = "registry.terraform.io/acme/infra";

    /// A home folder with the package `repo/infra`, and the root module `repo/prod`, which locks version 2.0.0.
    struct Home {
        _temp: tempfile::TempDir,
        system: SystemEnv,
    }

    impl Home {
        fn new() -> Self {
            let temp = tempfile::tempdir().unwrap();
            let system = system_with_home(&temp.path().canonicalize().unwrap());

            let home = Self { _temp: temp, system };
            home.write("repo/infra/note.ts", "");
            home.write("repo/prod/.terraform.lock.hcl", format!("provider \"{ADDRESS}\" {{ version = \"2.0.0\" }}"));
            home
        }

        fn write(&self, path: impl AsRef<Path>, content: impl AsRef<[u8]>) {
            write_if_changed(&self.system.working_dir.join(path), content.as_ref()).unwrap();
        }

        /// Writes a copy of denobridge with its sidecar file, as `dev` does.
        fn install(&self, executable: &Path, build: &str) {
            let package = DevPackage {
                address: ADDRESS.to_owned(),
                name: "infra".to_owned(),
                source: self.system.working_dir.join("repo/infra"),
                allow: Vec::new(),
                snapshot: self.system.working_dir.join(executable).with_file_name("schemas.json"),
            };

            self.write(executable, build);
            self.write(executable.with_file_name("infra.denobridge.json"), package.to_sidecar_json().unwrap());
        }

        fn check(&self, dir: &str) -> Vec<CheckResult> {
            let system = SystemEnv { working_dir: self.system.working_dir.join(dir), ..self.system.clone() };
            check(&system, &Checkout::find(&system, &system.working_dir))
        }
    }

    fn marker_executable() -> PathBuf {
        marker::path_in(Path::new("repo"), "infra").join(marker::executable_name("infra"))
    }

    fn provider(root: &str, version: &str) -> PathBuf {
        provider_path(&Path::new("repo/prod").join(root).join(ADDRESS), "infra", version)
    }

    #[test]
    fn reports_only_other_builds() {
        for executable in
            [marker_executable(), provider("terraform.d/plugins", "2.0.0"), provider(".terraform/providers", "2.0.0")]
        {
            let home = Home::new();
            home.write("repo/.git", "");

            for (build, count) in [("earlier build", 1), ("this build", 0)] {
                home.install(&executable, build);

                for dir in ["repo", "repo/prod", "repo/infra"] {
                    assert_eq!(home.check(dir).len(), count, "{build} at {} from {dir}", executable.display());
                }
            }
        }
    }

    #[test]
    fn follows_launcher_without_version_control() {
        let home = Home::new();
        let launcher = provider(".terraform/providers", "2.0.0").with_file_name(marker::executable_name("infra"));
        home.write(launcher, marker::launcher("infra"));
        home.install(&marker_executable(), "earlier build");

        for dir in ["repo", "repo/prod"] {
            let findings = home.check(dir);

            assert_eq!(findings.len(), 1, "{findings:?}");
            assert!(findings[0].to_string().contains("Run `denobridge dev` again"), "{findings:?}");
        }
    }

    #[test]
    fn ignores_copies_that_dev_does_not_update() {
        let home = Home::new();
        home.write(provider(".terraform/providers", "2.0.0"), "a release");
        home.install(&provider("terraform.d/plugins", "1.0.0"), "earlier build");
        assert_eq!(home.check("repo"), []);

        home.install(&marker_executable(), "earlier build");
        std::fs::remove_dir_all(home.system.working_dir.join("repo/infra")).unwrap();
        assert_eq!(home.check("repo"), []);
    }
}

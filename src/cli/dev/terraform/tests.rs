use std::fs;

use denobridge_process::files::write_if_changed;
use denobridge_registry::Platform;
use denobridge_script_package::marker;
use serde_json::json;

use super::*;
use crate::cli::hosts::system_with_home;
use crate::cli::hosts::terraform::package_hash;

const ADDRESS: &str = "denobridge.invalid/local/infra";
const USER_MIRROR: &str = ".terraform.d/plugins";

/// A home folder with the repository `repo`, which has the package `repo/infra`.
struct Home {
    _temp: tempfile::TempDir,
    system: SystemEnv,
    address: Option<String>,
}

impl Home {
    fn new() -> Self {
        let temp = tempfile::tempdir().unwrap();
        let system = system_with_home(&temp.path().canonicalize().unwrap());

        let home = Self { _temp: temp, system, address: None };
        home.write("repo/.git", "");
        home.write("repo/infra/denobridge.json", "{}");
        home
    }

    fn path(&self, path: &str) -> PathBuf {
        self.system.working_dir.join(path)
    }

    fn write(&self, path: &str, text: &str) {
        write_if_changed(&self.path(path), text.as_bytes()).unwrap();
    }

    fn lock(&self, dir: &str, address: &str, version: &str) {
        let block =
            format!("provider \"{address}\" {{\n  version = \"{version}\"\n  hashes = [\"h1:colleague\"]\n}}\n");
        self.write(&format!("{dir}/.terraform.lock.hcl"), &block);
    }

    fn checksums(&self, dir: &str) -> usize {
        fs::read_to_string(self.path(dir).join(".terraform.lock.hcl")).unwrap().matches("h1:").count()
    }

    fn dev(&self, dir: &str, path: &str) -> String {
        fs::create_dir_all(self.path(dir)).unwrap();

        let system = SystemEnv { working_dir: self.path(dir), ..self.system.clone() };
        let options =
            PackageOptions { path: path.into(), version: None, address: self.address.clone(), allow: Vec::new() };
        let package = serde_json::from_value(json!({ "name": "infra", "version": "2.0.0", "scripts": [] })).unwrap();

        install(&system, &options, &package, None).unwrap()
    }

    fn provider(&self, mirror: &str, version: &str) -> PathBuf {
        self.path(&format!("{mirror}/{ADDRESS}/{version}/{}", Platform::current()))
    }

    fn use_cache(&mut self, dir: &str) {
        self.system.variables.insert("TF_PLUGIN_CACHE_DIR".to_owned(), self.path(dir).into());
    }

    /// Installs the launcher as version 0.5.0 did.
    fn write_unpacked_launcher(&self) -> PathBuf {
        let unpacked = self.provider(USER_MIRROR, "2.0.0");
        write_if_changed(&unpacked.join("terraform-provider-infra"), marker::launcher("infra").as_bytes()).unwrap();
        unpacked
    }

    /// Installs a provider below `root` as `init` does from an unpacked one.
    fn link(&self, root: &str, target: &Path) {
        let entry = self.provider(root, "2.0.0");
        fs::create_dir_all(entry.parent().unwrap()).unwrap();
        std::os::unix::fs::symlink(target, entry).unwrap();
    }

    fn has_launcher(&self, version: &str) -> bool {
        let dir = self.path(USER_MIRROR).join(ADDRESS);
        marker::is_launcher_archive(&launcher::archive_path(&dir, "infra", version, &Platform::current()), "infra")
    }

    /// The package that the user's launcher runs in `dir`.
    fn source_for(&self, dir: &str) -> Option<PathBuf> {
        fs::create_dir_all(self.path(dir)).unwrap();

        assert!(self.has_launcher("2.0.0"));

        // `init` unpacks the archive.
        self.write("installed/terraform-provider-infra", &marker::launcher("infra"));
        let installed = self.path("installed");
        Some(DevPackage::resolve(&installed, "infra", &self.path(dir)).ok()??.source)
    }
}

#[test]
fn one_run_serves_the_whole_checkout() {
    for (dir, path) in [("repo", "infra"), ("repo/envs/test", "../../infra"), ("repo/infra", ".")] {
        let home = Home::new();

        let report = home.dev(dir, path);

        assert!(!report.contains("warning"), "{report}");
        assert!(!home.path(dir).join("terraform.d").exists());
        assert_eq!(home.source_for("repo/envs/prod"), Some(home.path("repo/infra")));
        assert_eq!(home.source_for("other"), None);
    }
}

#[test]
fn needs_no_repository_but_spares_the_home_folder() {
    let home = Home::new();
    home.write(".git", "");

    home.dev("plain/envs/test", "../../infra");
    home.dev("single", "../library");

    assert_eq!(home.source_for("plain/envs/prod"), Some(home.path("plain/infra")));
    assert_eq!(home.source_for("single"), Some(home.path("library")));
    assert_eq!(home.source_for("other"), None);
}

#[test]
fn packages_with_equal_names_stay_apart() {
    let home = Home::new();
    home.write("repo/b/scripts/denobridge.json", r#"{ "name": "infra" }"#);

    home.dev("repo/a", "../infra");
    assert_eq!(home.source_for("repo/b"), None);

    home.dev("repo/b", "scripts");
    assert_eq!(home.source_for("repo/a"), Some(home.path("repo/infra")));
    assert_eq!(home.source_for("repo/b"), Some(home.path("repo/b/scripts")));
}

#[test]
fn marker_does_not_serve_a_later_namesake() {
    let home = Home::new();
    fs::remove_dir_all(home.path("repo/infra")).unwrap();
    home.write("repo/a/infra/denobridge.json", "{}");
    home.dev("repo/a", "infra");

    home.write("repo/b/infra/denobridge.json", "{}");
    home.write("repo/c/.terragrunt-cache/copy/infra/denobridge.json", "{}");
    assert_eq!(home.source_for("repo/b/prod"), None);
    assert_eq!(home.source_for("repo/c/.terragrunt-cache/copy"), Some(home.path("repo/a/infra")));

    home.dev("repo", "a/infra");
    home.dev("repo", "b/infra");
    assert_eq!(home.source_for("repo/a/prod"), Some(home.path("repo/a/infra")));
    assert_eq!(home.source_for("repo/b/prod"), Some(home.path("repo/b/infra")));
}

#[test]
fn absolute_path_in_the_repository_is_portable() {
    let home = Home::new();
    home.write(&format!("repo/prod/{PROJECT_MIRROR}/{ADDRESS}/.gitignore"), "");
    home.lock("repo/prod", ADDRESS, "2.0.0");

    home.dev("repo/prod", home.path("repo/infra").to_str().unwrap());

    let installed = DevPackage::from_dir(&home.provider("repo/prod/terraform.d/plugins", "2.0.0"), "infra");
    assert_eq!(installed.unwrap().unwrap().source, Path::new("../infra"));
    assert_eq!(home.checksums("repo/prod"), 2);

    // From the root, `-chdir` selects the launcher.
    home.dev("repo", "infra");
    assert_eq!(home.checksums("repo/prod"), 3);
    assert!(!home.dev("repo", "infra").contains("checksum"));
}

#[test]
fn updates_the_mirrors_of_other_root_modules() {
    let home = Home::new();
    home.write(&format!("repo/prod/{PROJECT_MIRROR}/{ADDRESS}/.gitignore"), "");
    home.dev("repo/prod", "../infra");

    home.write("denobridge", "later build");
    home.dev("repo", "infra");

    let provider = home.provider("repo/prod/terraform.d/plugins", "2.0.0").join("terraform-provider-infra_v2.0.0");
    assert_eq!(fs::read(provider).unwrap(), b"later build");
}

#[test]
fn marker_follows_a_moved_package() {
    let home = Home::new();
    home.dev("repo/a", "../infra");
    fs::rename(home.path("repo/infra"), home.path("repo/scripts")).unwrap();

    // Git leaves the ignored files behind.
    home.write("repo/infra/denobridge-sdk/mod.ts", "");

    home.dev("repo/a", "../scripts");

    assert_eq!(home.source_for("repo/b"), Some(home.path("repo/scripts")));
}

#[test]
fn checkouts_keep_their_own_executables() {
    let home = Home::new();
    home.dev("repo", "infra");

    home.write("denobridge", "later build");
    home.dev("other", "infra");

    let executable =
        |dir| fs::read(marker::path_in(&home.path(dir), "infra").join("terraform-provider-infra")).unwrap();
    assert_eq!(executable("repo"), b"this build");
    assert_eq!(executable("other"), b"later build");
}

#[test]
fn keeps_the_project_mirror_where_it_is_needed() {
    for (file, text) in [
        (&*format!("repo/{PROJECT_MIRROR}/{ADDRESS}/.gitignore"), ""),
        ("repo/main.tf", "terraform {\n  cloud {}\n}\n"),
        ("repo/main.tf", "terraform {\n  backend \"remote\" {}\n}\n"),
        ("repo/modules/a/main.tf", "source = \"local/infra\""),
        (".terraformrc", "provider_installation {\n filesystem_mirror { path = \"terraform.d/plugins\" }\n}"),
        (&format!("{USER_MIRROR}/{ADDRESS}/terraform-provider-infra_2.0.0_{}.zip", Platform::current()), ""),
    ] {
        let home = Home::new();
        home.write(file, text);

        let report = home.dev("repo", "infra");

        assert!(!report.contains("warning"), "{report}");
        assert!(home.provider("repo/terraform.d/plugins", "2.0.0").join("infra.denobridge.json").exists(), "{file}");
    }
}

#[test]
fn terragrunt_unit_loses_only_the_earlier_installation() {
    let home = Home::new();
    home.write("repo/terraform.d/plugins/other", "");
    home.write(&format!("repo/{PROJECT_MIRROR}/{ADDRESS}/.gitignore"), "");
    home.dev("repo", "infra");
    assert!(home.provider("repo/terraform.d/plugins", "2.0.0").exists());

    home.write("repo/terragrunt.hcl", "");
    home.dev("repo", "infra");

    assert!(!home.provider("repo/terraform.d/plugins", "2.0.0").exists());
    assert!(home.path("repo/terraform.d/plugins/other").exists());
}

#[test]
fn serves_every_locked_version_except_releases() {
    let home = Home::new();
    for (dir, version) in [("repo", "1.0.0"), ("repo/test", "1.1.0"), ("repo/prod", "1.2.0"), ("repo/tree", "1.3.0")] {
        home.lock(dir, ADDRESS, version);
    }
    let archive = format!("terraform-provider-infra_1.2.0_{}.zip", Platform::current());
    home.write(&format!("repo/prod/terraform.d/plugins/{ADDRESS}/{archive}"), "");
    home.write("repo/tree/.git", "");

    let report = home.dev("repo", "infra");

    assert!(!report.contains("warning"), "{report}");
    assert_eq!(["repo", "repo/test", "repo/prod", "repo/tree"].map(|dir| home.checksums(dir)), [2, 2, 1, 1]);

    let installed = ["1.0.0", "1.1.0", "1.2.0", "1.3.0"].map(|version| home.has_launcher(version));
    assert_eq!(installed, [true, true, false, false]);
}

#[test]
fn registry_address_hides_no_release() {
    let home = Home { address: Some("example.com/acme/infra".to_owned()), ..Home::new() };
    home.lock("repo", "example.com/acme/infra", "1.0.0");
    home.lock("repo/prod", "example.com/acme/infra", "2.0.0");

    let report = home.dev("repo", "infra");

    assert!(report.contains("selects version 1.0.0"), "{report}");
    assert_eq!(home.checksums("repo/prod"), 1);
    assert!(!home.path(USER_MIRROR).exists());
}

#[test]
fn keeps_the_xdg_configuration_of_opentofu() {
    let mut home = Home::new();
    home.write("config/opentofu/credentials.tfrc.json", "{}");
    home.system.variables.insert("XDG_CONFIG_HOME".to_owned(), home.path("config").into());

    let report = home.dev("repo", "infra");

    assert!(report.contains("terraform/plugins. "), "{report}");
    assert!(!home.path(".terraform.d").exists());
}

#[test]
fn other_providers_in_the_project_mirror_change_nothing() {
    let home = Home::new();
    home.write("repo/terraform.d/plugins/example.com/acme/other/archive.zip", "");
    home.write("repo/envs/prod/main.tf", &format!("source = \"{ADDRESS}\""));

    let report = home.dev("repo", "infra");

    assert!(!report.contains("-chdir"), "{report}");
    assert!(!home.path("repo/terraform.d/plugins/denobridge.invalid").exists());
    assert_eq!(home.source_for("repo/envs/prod"), Some(home.path("repo/infra")));
}

#[test]
fn project_mirror_prints_a_command_for_each_root_module() {
    let home = Home::new();
    for dir in ["envs/prod", "modules/queue", "infra/examples"] {
        home.write(&format!("repo/{dir}/main.tf"), "source = \"local/infra\"");
    }

    let report = home.dev("repo", "infra");
    let commands: Vec<_> = report.lines().filter(|line| line.contains("(cd ")).collect();
    assert_eq!(commands, ["  (cd envs/prod && denobridge dev ../../infra && terraform init)"]);

    home.dev("repo/envs/prod", "../../infra");
    assert!(!home.dev("repo", "infra").contains("(cd "));
}

#[test]
fn archive_replaces_an_unpacked_launcher() {
    let home = Home::new();
    let unpacked = home.write_unpacked_launcher();
    let checksum = package_hash(&unpacked).unwrap();

    for _ in 0..2 {
        let report = home.dev("repo", "infra");

        assert!(!report.contains("terraform.d/plugins and"), "{report}");
        assert!(home.has_launcher("2.0.0"));
        assert!(unpacked.parent().unwrap().is_symlink());

        // An initialized workspace links to this folder.
        assert_eq!(package_hash(&unpacked).unwrap(), checksum);
    }
    assert_eq!(launcher::checksum("infra"), checksum);
}

#[test]
fn replaces_links_to_an_unpacked_launcher() {
    let mut home = Home::new();
    home.use_cache("cache");
    home.write("repo/unit/terragrunt.hcl", "");
    let unpacked = home.write_unpacked_launcher();

    let caches = ["cache", ".cache/terragrunt/providers", "wrapper-cache"];
    let workspaces = ["repo/plain/.terraform/providers", "repo/unit/.terragrunt-cache/a/b/.terraform/providers"];
    for root in caches.iter().chain(&workspaces) {
        home.link(root, &unpacked);
    }
    home.link("repo/wrapped/.terraform/providers", &home.provider("wrapper-cache", "2.0.0"));
    if cfg!(target_os = "macos") {
        home.system.variables.insert("TG_PROVIDER_CACHE_DIR".to_owned(), home.path(caches[1]).into());
    }

    let report = home.dev("repo", "infra");

    assert!(!report.contains("warning"), "{report}");
    for root in caches.iter().chain(&workspaces) {
        let entry = home.provider(root, "2.0.0");
        assert!(!entry.is_symlink() && marker::has_launcher(&entry, "infra"), "{root}");
    }
    assert!(home.provider("repo/wrapped/.terraform/providers", "2.0.0").is_symlink());
}

#[test]
fn removes_broken_links_but_keeps_releases() {
    let mut home = Home::new();
    home.use_cache("cache");
    home.write("release/terraform-provider-infra_v2.0.0", "a release");

    home.link("cache", &home.path("gone"));
    home.link("repo/old/.terraform/providers", &home.provider("cache", "2.0.0"));
    home.link("repo/.terraform/providers", &home.path("release"));

    home.dev("repo", "infra");

    assert!(!home.provider("cache", "2.0.0").is_symlink());
    assert!(!home.provider("repo/old/.terraform/providers", "2.0.0").is_symlink());
    assert!(home.provider("repo/.terraform/providers", "2.0.0").is_symlink());
}

#[test]
fn launcher_is_unpacked_only_if_a_cache_has_both_forms() {
    for (has_cache, order) in [(true, ["remote", "local"]), (true, ["local", "remote"]), (false, ["remote", "local"])] {
        let mut home = Home::new();
        home.write("repo/remote/main.tf", "terraform {\n  cloud {}\n}\n");
        if has_cache {
            home.use_cache("cache");
        }

        for module in order {
            home.dev(&format!("repo/{module}"), "../infra");
        }

        // This checkout cannot see the complete provider.
        home.dev("other", "infra");

        assert_eq!(launcher::is_unpacked(&home.path(USER_MIRROR).join(ADDRESS), "infra"), has_cache);
    }
}

#[test]
fn cache_alone_keeps_the_archive() {
    let mut home = Home::new();
    home.use_cache("cache");

    home.dev("repo", "infra");

    assert!(!home.provider(USER_MIRROR, "2.0.0").exists());
}

#[test]
fn names_a_conflict_in_a_cache_of_one_tool() {
    let home = Home::new();
    home.write(".tofurc", &format!("plugin_cache_dir = {:?}", home.path("cache")));
    home.write("repo/remote/main.tf", "terraform {\n  cloud {}\n}\n");
    home.dev("repo/remote", "../infra");

    let complete = home.provider("repo/remote/terraform.d/plugins", "2.0.0");
    home.link("cache", &complete);
    assert!(!home.dev("repo/remote", "../infra").contains("warning"));

    let report = home.dev("repo/local", "../infra");

    assert!(report.contains("its own TF_PLUGIN_CACHE_DIR"), "{report}");
    assert!(!home.provider(USER_MIRROR, "2.0.0").exists());
    assert!(!home.provider("cache", "2.0.0").is_symlink());
    assert!(!marker::has_launcher(&complete, "infra"));
}

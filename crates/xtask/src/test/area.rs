//! Groups the tests of every tier by the part of the product that they cover.
//!
//! An area has crates, and the cases and real-provider tests that test those crates. A test can be in several areas.

use clap::ValueEnum;

use super::selection::END_TO_END;
use crate::project::Project;
use crate::suite::{Test, TestBinary};

/// A part of the product.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub(super) enum Area {
    /// Scripts, packages, the script library, REST resources and `check`.
    Scripts,
    /// The Pulumi server, bridged providers and generated SDKs.
    Bridge,
    /// Providers written in Rust.
    Framework,
    /// Integrations, `run` and `wrap`.
    Policies,
    /// `migrate` and `import`.
    Migration,
    /// Installation, `dev`, downloads and releases.
    Install,
    /// The shared crates, the Terraform protocol and the test harness.
    Core,
}

/// The tests of an area.
struct Scope {
    /// The directories of the crates. Each includes the crates below it.
    crates: &'static [&'static str],
    /// The starts of the names of the executable's own tests: a module of `src`, or a test executable in `tests`.
    executable: &'static [&'static str],
    /// The starts of the names of the end-to-end cases.
    cases: &'static [&'static str],
    /// The directories in `tests/real`.
    real_dirs: &'static [&'static str],
}

const SCRIPTS: Scope = Scope {
    crates: &[
        "crates/check",
        "crates/deno",
        "crates/openapi",
        "crates/build",
        "libraries/typescript",
        "crates/script-provider",
        "crates/package-support",
        "crates/script-package",
        "crates/serve",
    ],
    executable: &["cli::build", "cli::check", "cli::dev", "cli::new", "cli::try_script", "children_die"],
    cases: &[
        "compat/",
        "examples/",
        "glue/",
        "install/dev_",
        "install/new",
        "manual/",
        "pulumi/",
        "terraform/",
        "try/",
        "typed/",
    ],
    real_dirs: &["programs", "scripts"],
};

const BRIDGE: Scope = Scope {
    crates: &[
        "crates/bridge",
        "crates/package-support",
        "crates/pulumi",
        "crates/registry",
        "sdk-gen",
        "crates/serve",
        "tests/crates/pulumi-providers",
        "tests/crates/registry",
    ],
    executable: &["bridge"],
    cases: &[
        "bridged/",
        "examples/pulumi",
        "glue/pulumi",
        "install/gen_sdk",
        "manual/bridge",
        "manual/provider_installation",
        "manual/replacements",
        "manual/sdks",
        "pulumi/",
        "reports/",
        "typed/",
    ],
    real_dirs: &["differential", "programs", "regressions", "sdks"],
};

const FRAMEWORK: Scope = Scope {
    crates: &["crates/framework", "crates/framework-macros", "crates/plugin", "tests/crates/parity-provider"],
    executable: &[],
    cases: &["framework/"],
    real_dirs: &["framework"],
};

const POLICIES: Scope = Scope {
    crates: &["crates/integrations", "tests/crates/integrations"],
    executable: &["cli::integrations", "cli::review_output", "cli::run", "cli::wrap", "children_die"],
    cases: &[
        "integrations/",
        "manual/configuration",
        "manual/review",
        "manual/run",
        "manual/unknown_values",
        "opentofu/",
    ],
    real_dirs: &["policies"],
};

const MIGRATION: Scope = Scope {
    crates: &["crates/hosts", "crates/migrate"],
    executable: &["cli::migrate"],
    cases: &["manual/generated_code", "manual/import", "manual/migrate"],
    real_dirs: &["discovery", "migrate"],
};

const INSTALL: Scope = Scope {
    crates: &["crates/http", "crates/hosts", "crates/build", "crates/archive", "crates/tls"],
    // Every unit test of the executable, so that a new command is in an area.
    executable: &["cli::"],
    cases: &[
        "bridged/registry",
        "install/",
        "manual/ci",
        "manual/deno",
        "manual/dev",
        "try/private_authority",
        "typed/release",
    ],
    real_dirs: &[],
};

const CORE: Scope = Scope {
    crates: &[
        "crates/bench",
        "crates/core",
        "tests/fuzz",
        "crates/process",
        "proto",
        "crates/terraform",
        "tests/crates/fixtures",
        "tests/crates/macros",
        "tests/crates/provider-from-file",
        "tests/crates/raw-client",
        "tests/crates/support",
        "crates/xtask",
    ],
    executable: &["children_die"],
    cases: &["bridged/", "compat/", "harness/", "integrations/wrap", "terraform/"],
    real_dirs: &["harness"],
};

/// The directories in `tests/real` that `cargo xtask test` runs, the longest to run first. `cargo xtask languages` runs
/// `sdks`, whose tests need the compiler of every language.
pub(super) const REAL_PROVIDER_DIRS: [&str; 9] =
    ["scripts", "migrate", "regressions", "policies", "discovery", "differential", "framework", "programs", "harness"];

impl Area {
    /// Returns `true` if the area has a Rust test or an end-to-end case.
    pub(super) fn includes(self, binary: &TestBinary, test: &Test) -> bool {
        let scope = self.scope();
        let has_prefix = |name: &str, prefixes: &[&str]| prefixes.iter().any(|prefix| name.starts_with(prefix));

        if binary.target == END_TO_END {
            return has_prefix(&test.name, scope.cases);
        }

        let project = Project::locate();
        if binary.dir == project.root() {
            let name = if binary.kind == "test" { &binary.target } else { &test.name };
            return has_prefix(name, scope.executable);
        }

        scope.crates.iter().any(|dir| binary.dir.starts_with(project.path(dir)))
    }

    /// Returns `true` if the area has a directory of `tests/real`.
    pub(super) fn includes_real_dir(self, dir: &str) -> bool {
        self.scope().real_dirs.contains(&dir)
    }

    fn scope(self) -> &'static Scope {
        match self {
            Self::Scripts => &SCRIPTS,
            Self::Bridge => &BRIDGE,
            Self::Framework => &FRAMEWORK,
            Self::Policies => &POLICIES,
            Self::Migration => &MIGRATION,
            Self::Install => &INSTALL,
            Self::Core => &CORE,
        }
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;
    use std::fs;
    use std::path::{Path, PathBuf};

    use denobridge_test_support::Needs;

    use super::*;
    use crate::files;

    /// The directories of cases that are outside `tests/cases`, and start their cases' names.
    const OTHER_CASE_DIRS: [&str; 3] = ["compat", "opentofu", "reports"];

    fn areas(dir: &str, kind: &str, target: &str, name: &str) -> Vec<Area> {
        let dir = Project::locate().path(dir);
        let binary = TestBinary { dir, kind: kind.to_owned(), target: target.to_owned(), ..TestBinary::default() };
        let test = Test { name: name.to_owned(), needs: Needs::default() };

        Area::value_variants().iter().copied().filter(|area| area.includes(&binary, &test)).collect()
    }

    fn crate_areas(dir: &str) -> Vec<Area> {
        areas(dir, "lib", "name", "runs")
    }

    fn case_areas(name: &str) -> Vec<Area> {
        areas("", "test", END_TO_END, name)
    }

    fn entries(dir: impl AsRef<Path>) -> Vec<PathBuf> {
        fs::read_dir(Project::locate().root().join(dir)).unwrap().map(|entry| entry.unwrap().path()).collect()
    }

    #[test]
    fn crate_shares_areas_with_its_cases() {
        let pairs = [
            ("crates/integrations", "opentofu/run"),
            ("crates/migrate", "manual/migrate"),
            ("crates/build", "install/dev_team"),
            ("crates/pulumi", "pulumi/http (re-encoded)"),
            ("sdk-gen", "typed/mapping"),
            ("crates/terraform", "terraform/import"),
        ];

        for (dir, case) in pairs {
            assert!(crate_areas(dir).iter().all(|area| case_areas(case).contains(area)), "{dir}: {case}");
        }
    }

    #[test]
    fn assigns_nested_crates_and_commands() {
        assert_eq!(crate_areas("crates/framework/examples/gitea"), [Area::Framework]);
        assert_eq!(areas("", "lib", "denobridge", "cli::wrap::runs"), [Area::Policies, Area::Install]);
        assert_eq!(areas("", "test", "bridge", "runs"), [Area::Bridge]);
    }

    #[test]
    fn every_crate_has_an_area() {
        let project = Project::locate();

        for manifest in files::find(project.root(), &|name| name == "Cargo.toml").unwrap() {
            let dir = manifest.parent().unwrap().strip_prefix(project.root()).unwrap().to_str().unwrap();

            // The root is the executable's crate, and `tests/released` has the fixtures of releases.
            let is_exempt = dir.is_empty() || dir.starts_with("tests/released");
            assert!(is_exempt || !crate_areas(dir).is_empty(), "{dir}");
        }
    }

    #[test]
    fn every_executable_test_has_an_area() {
        let is_target = |path: &&PathBuf| path.join("main.rs").exists() || path.extension() == Some("rs".as_ref());

        for path in entries("tests").iter().filter(is_target) {
            let target = path.file_stem().unwrap().to_str().unwrap();
            assert!(target == END_TO_END || !areas("", "test", target, "runs").is_empty(), "{target}");
        }
    }

    #[test]
    fn every_case_has_an_area() {
        let root = Project::locate().path("tests/cases");
        let mut cases = OTHER_CASE_DIRS.map(|dir| format!("{dir}/")).to_vec();
        for case in entries(&root).iter().filter(|group| group.is_dir()).flat_map(entries) {
            cases.push(case.strip_prefix(&root).unwrap().display().to_string());
        }

        for case in &cases {
            assert_ne!(case_areas(case), [], "{case}");
        }

        // A renamed case would otherwise leave one of its areas unnoticed.
        for prefix in Area::value_variants().iter().flat_map(|area| area.scope().cases) {
            assert!(cases.iter().any(|case| case.starts_with(prefix)), "no case starts with {prefix}");
        }
    }

    #[test]
    fn every_real_provider_test_has_an_area() {
        let mut dirs = BTreeSet::new();
        for dir in entries("tests/real").iter().filter(|path| path.is_dir()) {
            let tests = files::find(dir, &|name| name.starts_with("test_") && name.ends_with(".py")).unwrap();
            if !tests.is_empty() {
                dirs.insert(dir.file_name().unwrap().to_str().unwrap().to_owned());
            }
        }

        let assigned = Area::value_variants().iter().flat_map(|area| area.scope().real_dirs);
        assert_eq!(dirs, assigned.map(ToString::to_string).collect());

        let scheduled = REAL_PROVIDER_DIRS.into_iter().chain(["sdks"]);
        assert_eq!(dirs, scheduled.map(str::to_owned).collect());
    }
}

//! Assigns every Rust test and end-to-end case to exactly one tier.

use std::fs;
use std::path::PathBuf;

use anyhow::{Result, ensure};

use super::slow_cases::SLOW_CASES;
use crate::project::Project;
use crate::suite::{Test, TestBinary};

/// The test executable of the end-to-end cases.
pub(crate) const END_TO_END: &str = "end_to_end";

/// The test of the derive's compile errors, which builds the framework again.
pub(super) const COMPILE_FAIL: &str = "compile_fail";

/// The test executables that the default tier builds besides the unit tests.
pub(super) const DEFAULT_TARGETS: [&str; 2] = [END_TO_END, "bridge"];

/// The tools that the default tier may use.
const DEFAULT_NEEDS: [&str; 3] = ["deno", "python", "terraform"];

/// The tool that CI does not install, because it takes minutes to build.
const SLOW_NEED: &str = "go_bridge";

/// The end-to-end cases of the default tier.
pub(super) const DEFAULT_CASES: &[&str] = &[
    "framework/minimal/terraform",
    "integrations/kinds",
    "terraform/actions",
    "terraform/function",
    "terraform/http",
    "terraform/import",
    "terraform/life_cycle",
    "terraform/sensitive_state",
    "terraform/write_only",
    "try/life",
    "typed/terraform",
];

/// The suffix of the variant that repeats a case with re-encoded requests.
pub(crate) const REENCODED_SUFFIX: &str = " (re-encoded)";

/// The cases that CI also runs re-encoded.
const REENCODED_CASES: [&str; 2] = ["pulumi/secrets", "terraform/life_cycle"];

/// The cases that have their own `cargo xtask` commands.
const SEPARATE_CASE_PREFIXES: [&str; 2] = ["browser/", "peers/"];

/// Starts the line of `steps.sh` that marks a guard against lost data, a leak or a skipped policy.
const GUARD_LINE: &str = "# guard";

/// A part of the tests. `.ci/run` runs the first two.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Tier {
    Default,
    Extended,
    Slow,
    /// Not part of `cargo xtask test`.
    Separate,
}

impl Tier {
    pub(crate) fn of(binary: &TestBinary, test: &Test) -> Self {
        let tier = match binary.target.as_str() {
            END_TO_END => Self::of_case(&test.name),
            COMPILE_FAIL => Self::Slow,
            target if binary.kind == "lib" || DEFAULT_TARGETS.contains(&target) => Self::Default,
            _ => Self::Extended,
        };

        if tier != Self::Separate && test.needs.iter().any(|need| need.name == SLOW_NEED) {
            return Self::Slow;
        }

        let needs_other_tools = test.needs.iter().any(|need| !DEFAULT_NEEDS.contains(&need.name));
        if tier == Self::Default && needs_other_tools { Self::Extended } else { tier }
    }

    fn of_case(name: &str) -> Self {
        let case = name.split_once(" (").map_or(name, |(case, _)| case);
        let is_slow_variant = name.ends_with(REENCODED_SUFFIX) && !REENCODED_CASES.contains(&case);

        if SEPARATE_CASE_PREFIXES.iter().any(|prefix| name.starts_with(prefix)) {
            Self::Separate
        } else if is_slow_variant || SLOW_CASES.contains(&case) {
            Self::Slow
        } else if DEFAULT_CASES.contains(&name) {
            Self::Default
        } else {
            Self::Extended
        }
    }
}

/// Fails if CI would skip an end-to-end case that is a guard. Its variants may be slow.
pub(super) fn ensure_guards_in_ci(project: &Project, cases: &TestBinary) -> Result<()> {
    for case in cases.tests.iter().filter(|case| matches!(Tier::of(cases, case), Tier::Slow | Tier::Separate)) {
        let Some(file) = steps_file(project, &case.name) else { continue };

        ensure!(
            !fs::read_to_string(file)?.lines().any(|line| line.to_lowercase().starts_with(GUARD_LINE)),
            "CI does not run the guard {}\nhint: remove it from slow_cases.rs; a guard cannot need the Go bridge",
            case.name
        );
    }

    Ok(())
}

/// Returns the script of a case. A variant has none.
pub(super) fn steps_file(project: &Project, case: &str) -> Option<PathBuf> {
    let files = ["tests/cases", "tests"].map(|root| project.path(root).join(case).join("steps.sh"));
    files.into_iter().find(|file| file.exists())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn tier(kind: &str, target: &str, name: &str, needs: &str) -> Tier {
        let binary = TestBinary { kind: kind.to_owned(), target: target.to_owned(), ..TestBinary::default() };
        let test = Test { name: name.to_owned(), needs: needs.parse().unwrap() };

        Tier::of(&binary, &test)
    }

    #[test]
    fn default_tier_uses_only_its_targets_and_tools() {
        assert_eq!(tier("lib", "denobridge_deno", "runs", "deno"), Tier::Default);
        assert_eq!(tier("lib", "denobridge_deno", "runs", "deno, go"), Tier::Extended);
        assert_eq!(tier("test", "bridge", "runs", ""), Tier::Default);
        assert_eq!(tier("test", "registry", "runs", ""), Tier::Extended);
        assert_eq!(tier("test", "registry", "runs", "go_bridge"), Tier::Slow);
    }

    #[test]
    fn selects_slow_cases() {
        assert_eq!(Tier::of_case("install/dist"), Tier::Slow);
        assert_eq!(Tier::of_case("integrations/terraform (Terraform 1.11)"), Tier::Slow);
        assert_eq!(Tier::of_case("pulumi/life_cycle (re-encoded)"), Tier::Slow);
        assert_eq!(Tier::of_case("pulumi/life_cycle"), Tier::Extended);
        assert_eq!(Tier::of_case("pulumi/secrets (re-encoded)"), Tier::Extended);
        assert_eq!(Tier::of_case("peers/aws"), Tier::Separate);
    }

    #[test]
    fn rejects_a_slow_guard() {
        let dir = tempfile::tempdir().unwrap();
        let project = Project::with_root(dir.path());

        let check = |name: &str, steps: &str| {
            let folder = project.path("tests/cases").join(name);
            fs::create_dir_all(&folder).unwrap();
            fs::write(folder.join("steps.sh"), steps).unwrap();

            let tests = vec![Test { name: name.to_owned(), needs: "".parse().unwrap() }];
            ensure_guards_in_ci(&project, &TestBinary { target: END_TO_END.to_owned(), tests, ..TestBinary::default() })
        };

        check("pulumi/secrets", "# guard\n").unwrap();
        check("install/dist", "true\n").unwrap();
        let error = check("install/dist", "# guard: secrets\ntrue\n").unwrap_err();
        assert!(error.to_string().starts_with("CI does not run the guard install/dist"), "{error}");
    }
}

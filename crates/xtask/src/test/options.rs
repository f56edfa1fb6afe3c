//! The command line of `cargo xtask test`.

use clap::{ArgGroup, Args};

use super::area::Area;
use super::selection::{DEFAULT_TARGETS, Tier};
use crate::suite::{Test, TestBinary};

/// Command-line options.
#[derive(Args)]
#[command(group = ArgGroup::new("subset").multiple(true).conflicts_with_all(["extended", "all", "real", "area"]))]
pub(crate) struct Options {
    /// Run the linters and the other tests of CI instead. This needs Go and Node.js, and takes up to an hour.
    #[arg(long, conflicts_with = "all")]
    extended: bool,
    /// Run the default tests, the extended ones, and the slow ones. Needs Go and Node.js.
    #[arg(long)]
    all: bool,
    /// Run every test of one area, including the slow ones. Needs Go and Node.js.
    #[arg(long, conflicts_with_all = ["extended", "all", "real"])]
    pub(super) area: Option<Area>,
    /// With --extended or --all, skip the formatting, lint, documentation and licence checks.
    #[arg(long)]
    no_lint: bool,
    /// Has no effect: the default run is the quick one.
    #[arg(long, hide = true, conflicts_with_all = ["extended", "all"])]
    quick: bool,
    /// Run only real-provider tests, which need Go. The remaining arguments go to pytest in tests/real.
    #[arg(long, value_name = "ARGS", num_args = 0.., allow_hyphen_values = true, conflicts_with_all = ["extended", "all"])]
    pub(super) real: Option<Vec<String>>,
    /// Run only the Rust tests of this package.
    #[arg(short, long, group = "subset")]
    package: Vec<String>,
    /// Run only Rust unit tests.
    #[arg(long, group = "subset")]
    lib: bool,
    /// Run only this test executable, such as `end_to_end`.
    #[arg(long, value_name = "NAME", group = "subset")]
    test: Vec<String>,
    /// Run only the Rust tests and end-to-end cases whose names contain one of these strings.
    #[arg(group = "subset")]
    filters: Vec<String>,
}

impl Options {
    /// Returns `true` if the user selected tests instead of tiers.
    pub(super) fn selects_subset(&self) -> bool {
        let names_targets = self.lib || !self.package.is_empty() || !self.test.is_empty();

        names_targets || !self.filters.is_empty() || self.area.is_some()
    }

    /// Returns `true` if the run includes the whole tier.
    pub(super) fn runs(&self, tier: Tier) -> bool {
        match tier {
            Tier::Default => !self.extended && !self.selects_subset(),
            Tier::Extended => self.extended || self.all,
            Tier::Slow => self.all,
            Tier::Separate => false,
        }
    }

    pub(super) fn runs_linters(&self) -> bool {
        self.runs(Tier::Extended) && !self.no_lint
    }

    pub(super) fn selects(&self, binary: &TestBinary, test: &Test) -> bool {
        let tier = Tier::of(binary, test);
        if !self.selects_subset() || tier == Tier::Separate {
            return self.runs(tier);
        }

        if let Some(area) = self.area {
            return area.includes(binary, test);
        }

        self.filters.is_empty() || self.filters.iter().any(|filter| test.name.contains(filter))
    }

    /// The arguments that make `cargo test` build the selected tests.
    pub(super) fn cargo_targets(&self) -> Vec<&str> {
        let mut arguments: Vec<&str> = self.package.iter().flat_map(|name| ["--package", name]).collect();
        if arguments.is_empty() {
            arguments.push("--workspace");
        }

        if self.selects_subset() {
            arguments.extend(self.lib.then_some("--lib"));
            arguments.extend(self.test.iter().flat_map(|name| ["--test", name]));
        } else if !self.runs(Tier::Extended) {
            arguments.push("--lib");
            arguments.extend(DEFAULT_TARGETS.into_iter().flat_map(|name| ["--test", name]));
        }

        arguments
    }

    /// Describes the checks that the run omits.
    pub(super) fn omitted(&self) -> String {
        let tests = if self.selects_subset() {
            "all tests outside this selection"
        } else if self.all {
            "the additional suites in tests/README.md"
        } else if self.extended {
            "the default tests (`cargo xtask test`) and the slow ones (`cargo xtask test --all`)"
        } else {
            "the Pulumi CLI, OpenTofu, real providers, earlier releases and longer tests (`cargo xtask test --extended`)"
        };

        if self.runs_linters() { tests.to_owned() } else { format!("linters, {tests}") }
    }
}

#[cfg(test)]
mod tests {
    use clap::Parser as _;
    use denobridge_test_support::Needs;

    use super::*;
    use crate::test::selection::END_TO_END;
    use crate::{Cli, Task};

    fn parse(arguments: &str) -> Options {
        let cli = Cli::parse_from(["xtask", "test"].into_iter().chain(arguments.split_whitespace()));
        let Task::Test(options) = cli.task else { unreachable!() };

        options
    }

    #[test]
    fn ci_runs_each_tier_once() {
        let script = include_str!("../../../../.ci/run");
        let commands: Vec<_> =
            script.lines().filter_map(|line| line.strip_prefix("timed cargo xtask test")).map(parse).collect();

        for tier in [Tier::Default, Tier::Extended] {
            assert_eq!(commands.iter().filter(|options| options.runs(tier)).count(), 1, "{tier:?}");
        }
        assert!(commands.iter().any(Options::runs_linters));
    }

    #[test]
    fn area_includes_its_slow_tests() {
        let options = parse("--area install");
        let cases = TestBinary { target: END_TO_END.to_owned(), ..TestBinary::default() };
        let selects = |name: &str| options.selects(&cases, &Test { name: name.to_owned(), needs: Needs::default() });

        assert!(selects("install/readme"));
        assert!(selects("install/dist"));
        assert!(!selects("terraform/life_cycle"));
    }

    #[test]
    fn no_lint_skips_no_tests() {
        let options = parse("--all --no-lint");

        assert!(!options.runs_linters());
        assert!([Tier::Default, Tier::Extended, Tier::Slow].into_iter().all(|tier| options.runs(tier)));
    }

    #[test]
    fn subset_builds_only_its_targets() {
        assert_eq!(parse("--test end_to_end -- try/").cargo_targets(), ["--workspace", "--test", "end_to_end"]);
        assert_eq!(parse("-p denobridge-core --lib").cargo_targets(), ["--package", "denobridge-core", "--lib"]);
    }
}

//! The options of the `pulumi` command that started the plugin, which the provider protocol does not carry.

use std::path::{Path, PathBuf};

use denobridge_hosts::pulumi_command::{CommandLine, Subcommand};
use denobridge_process::inspect;

/// The parsed command line. The default value stands for a client other than the engine.
#[derive(Clone, Debug, Default)]
pub(crate) struct EngineCommand {
    /// The command is `up`, `preview` or `watch`.
    pub(crate) is_update: bool,
    /// The command is `up` or `watch`.
    pub(super) applies: bool,
    /// The command line is unavailable, so it may have any option.
    pub(crate) is_unreadable: bool,
    /// The command is `up` without `--skip-preview`.
    pub(super) previews_first: bool,
    /// `--refresh` is set.
    pub(crate) refreshes: bool,
    /// `--plan` or `--strict` is set, so the engine rejects any step that the preview lacks.
    pub(crate) follows_plan: bool,
    /// The file of `--plan`.
    pub(super) plan: Option<PathBuf>,
    /// `--debug` or `--verbose` is set.
    pub(super) shows_debug: bool,
    /// `--ignore-protect` is set.
    pub(crate) ignores_protect: bool,
    /// The command may skip any resource, as `pulumi do` does.
    has_unknown_targets: bool,
    targets: Vec<String>,
    excludes: Vec<String>,
    replacements: Vec<String>,
    target_dependents: bool,
    exclude_dependents: bool,
}

impl EngineCommand {
    /// Reads the parent's arguments, and the `PULUMI_OPTION_*` variables that Pulumi treats as flags.
    pub(super) fn from_parent_process() -> Self {
        let parent = inspect::parent_id();
        let words = parent.map(inspect::arguments).unwrap_or_default();
        let command = Self::from_words(&words, |name| std::env::var(name).ok());

        // The engine may have another working directory than its plugins.
        let plan = command.plan.as_ref().and_then(|file| Some(inspect::working_dir(parent?)?.join(file)));
        Self { plan, ..command }
    }

    fn from_words(words: &[String], variable: fn(&str) -> Option<String>) -> Self {
        let Some((program, arguments)) = words.split_first() else { return Self::unreadable() };
        let line = CommandLine::parse(arguments, variable);

        // A wrapper or a debugger may be the parent instead of the engine.
        let is_pulumi = Path::new(program).file_stem().is_some_and(|name| name == "pulumi");
        if is_pulumi || line.subcommand().is_some() { Self::new(&line) } else { Self::unreadable() }
    }

    pub(super) fn unreadable() -> Self {
        Self { is_unreadable: true, has_unknown_targets: true, ..Self::default() }
    }

    fn new(line: &CommandLine) -> Self {
        // `--target-replace URN` is shorthand for `--target URN --replace URN`.
        let with_shorthand = |name| [line.values(name), line.values("target-replace")].concat();

        Self {
            is_update: matches!(line.subcommand(), Some(Subcommand::Up | Subcommand::Preview | Subcommand::Watch)),
            applies: matches!(line.subcommand(), Some(Subcommand::Up | Subcommand::Watch)),
            is_unreadable: false,
            previews_first: matches!(line.subcommand(), Some(Subcommand::Up)) && !line.is_set("skip-preview"),
            refreshes: line.is_set("refresh"),
            follows_plan: line.option("plan").is_some() || line.is_set("strict"),
            plan: line.option("plan").map(PathBuf::from),
            shows_debug: line.is_set("debug") || line.option("verbose").is_some(),
            ignores_protect: line.is_set("ignore-protect"),
            has_unknown_targets: line.subcommand().is_none(),
            targets: with_shorthand("target"),
            excludes: line.values("exclude"),
            replacements: with_shorthand("replace"),
            target_dependents: line.is_set("target-dependents"),
            exclude_dependents: line.is_set("exclude-dependents"),
        }
    }

    /// Whether the command may leave out a resource that depends on a targeted one. Returns `true` in case of doubt.
    pub(crate) fn may_skip_dependent(&self, urn: &str) -> bool {
        // A single `*` matches more URNs here than in the engine, so such a pattern does not prove a target.
        let is_exact = |pattern: &&String| !pattern.replace("**", "").contains('*');
        let is_targeted = self.targets.is_empty()
            || self.target_dependents
            || self.targets.iter().filter(is_exact).any(|pattern| matches_urn_pattern(pattern, urn));
        let is_excluded =
            self.excludes.iter().any(|pattern| self.exclude_dependents || matches_urn_pattern(pattern, urn));

        !is_targeted || is_excluded || self.has_unknown_targets
    }

    /// Returns `true` if `--replace` names the resource.
    pub(crate) fn replaces(&self, urn: &str) -> bool {
        self.replacements.iter().any(|pattern| matches_urn_pattern(pattern, urn))
    }
}

/// Matches a URN pattern. `*` matches any string, although the engine stops a single `*` at a colon.
fn matches_urn_pattern(pattern: &str, urn: &str) -> bool {
    let Some((first, rest)) = pattern.split_once('*') else { return pattern == urn };
    let (middle, last) = rest.rsplit_once('*').unwrap_or(("", rest));
    let Some(mut remaining) = urn.strip_prefix(first).and_then(|urn| urn.strip_suffix(last)) else { return false };

    for part in middle.split('*') {
        let Some((_, after)) = remaining.split_once(part) else { return false };
        remaining = after;
    }

    true
}

#[cfg(test)]
mod tests {
    use super::*;

    const URN: &str = "urn:pulumi:dev::app::vault:index/mount:Mount::store";

    fn parse(line: &str) -> EngineCommand {
        let arguments: Vec<_> = line.split(' ').map(|word| word.replace("URN", URN)).collect();
        EngineCommand::new(&CommandLine::parse(&arguments, |_| None))
    }

    #[test]
    fn detects_skipped_dependents() {
        for line in [
            "up --exclude URN",
            "up --exclude=**::store",
            "up --exclude urn:*:*mount*",
            "up --exclude other --exclude-dependents",
            "up -t other",
            "up -tother --target-dependents=false",
            "up --target-replace=other",
            "up --target urn:*",
        ] {
            assert!(parse(line).may_skip_dependent(URN), "{line}");
        }
    }

    #[test]
    fn detects_included_dependents() {
        for line in [
            "up",
            "up --exclude other",
            "up --exclude **::other",
            "up -t other -t URN",
            "up --target **Mount::**",
            "up --target other --target-dependents",
            "up --replace other",
        ] {
            assert!(!parse(line).may_skip_dependent(URN), "{line}");
        }
    }

    #[test]
    fn only_plain_up_previews_first() {
        for line in ["up", "up --yes --skip-preview=false"] {
            assert!(parse(line).previews_first, "{line}");
        }

        for line in ["up --skip-preview", "up -yf", "preview", "watch"] {
            assert!(!parse(line).previews_first, "{line}");
        }
    }

    #[test]
    fn strict_update_follows_a_plan() {
        for (line, follows_plan) in
            [("up --plan a", true), ("up --strict", true), ("up --strict=false", false), ("up", false)]
        {
            assert_eq!(parse(line).follows_plan, follows_plan, "{line}");
        }
    }

    #[test]
    fn unreadable_command_may_skip_any_dependent() {
        let command = EngineCommand::unreadable();
        assert!(command.may_skip_dependent(URN) && !command.previews_first);
    }

    #[test]
    fn only_another_program_is_unreadable() {
        for (line, is_unreadable) in [
            ("/bin/pulumi do infra note create", false),
            ("pulumi import", false),
            ("pulumi-3.200 up", false),
            ("sh /plugins/pulumi-resource-denobridge 127.0.0.1:1", true),
        ] {
            let words: Vec<_> = line.split(' ').map(str::to_owned).collect();
            let command = EngineCommand::from_words(&words, |_| None);

            assert_eq!(command.is_unreadable, is_unreadable, "{line}");
            assert_eq!(command.may_skip_dependent(URN), !command.is_update, "{line}");
        }
    }

    #[test]
    fn distinguishes_updates_from_refreshes() {
        let kind = |line| (parse(line).is_update, parse(line).refreshes);
        assert_eq!(kind("--non-interactive up --yes"), (true, false));
        assert_eq!(kind("preview -r"), (true, true));
        assert_eq!(kind("up --refresh=false"), (true, false));
        assert_eq!(kind("refresh --stack preview"), (false, false));
    }
}

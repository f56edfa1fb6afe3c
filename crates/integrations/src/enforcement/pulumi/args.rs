//! Derives the preview that matches a `pulumi` command line.

use denobridge_hosts::pulumi_command::CommandLine;

/// The flags that do not change the plan, and that a preview rejects or must not act on.
pub(super) const NON_PREVIEW_FLAGS: [&str; 14] = [
    "attach-debugger",
    "continue-on-error",
    "event-log",
    "expect-no-changes",
    "json",
    "neo",
    "output",
    "plan",
    "remove",
    "secrets-provider",
    "show-secrets",
    "skip-preview",
    "strict",
    "yes",
];

/// Returns the flags for a preview of the same plan.
pub(super) fn preview_flags(line: &CommandLine) -> impl Iterator<Item = String> {
    line.flags_except(&NON_PREVIEW_FLAGS)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn preview_keeps_flags_that_affect_plan() {
        for (line, operands, flags) in [
            ("-C up destroy -yf", "destroy", "--cwd=up"),
            ("up -ysdev -r=false -t a --replace b", "up", "--stack=dev --refresh=false --target=a --replace=b"),
            ("--stack preview up --plan p --event-log=e -m --help", "up", "--stack=preview --message=--help"),
            ("'' up", "up", ""),
            ("up --unknown value", "up value", "--unknown"),
        ] {
            let line = CommandLine::parse(&shlex::split(line).unwrap(), |_| None);
            assert_eq!(line.operands.join(" "), operands);
            assert_eq!(preview_flags(&line).collect::<Vec<_>>().join(" "), flags);
        }
    }
}

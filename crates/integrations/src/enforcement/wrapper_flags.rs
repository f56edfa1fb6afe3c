//! Detects the flags that a wrapper, such as a version manager's shim, adds to only one of `plan` and `apply`.
//!
//! Applying a plan file does not reliably report them: Terraform ignores `-target` and the values in a `-var-file`, and
//! OpenTofu can fail halfway.

use std::collections::BTreeSet;

use denobridge_core::hinted::Hinted;
use denobridge_hosts::terraform_command::{CommandLine, Flag, FlagRole};

use crate::startup_probe::StartupProbe;

/// Stands for a value that differs in every invocation.
const VARYING: &str = "…";

/// The result of a comparison that found no difference.
#[derive(Debug)]
pub(super) enum Comparison {
    Equal,
    /// The tool did not log its arguments.
    Unreported,
    /// The values of the flags with these names change in every call.
    Varying(BTreeSet<String>),
}

impl Comparison {
    /// Returns a warning if some arguments could not be compared.
    pub(super) fn to_warning(&self, subcommand: &str) -> Option<Hinted> {
        let (reason, hint) = match self {
            Self::Equal => return None,
            Self::Unreported => (
                "the tool did not log them".to_owned(),
                "let the wrapper pass on `-help`, TF_LOG and the tool's stderr",
            ),
            Self::Varying(names) => {
                let flags: Vec<_> = names.iter().map(|name| format!("`-{name}`")).collect();
                let reason = format!("the values of {} change in every call", flags.join(", "));
                (reason, "move these flags to the command line")
            }
        };

        let message = format!(
            "could not compare the arguments that a wrapper or shim passes to `plan` and `{subcommand}`, because {reason}. \
             The plan uses only those for `plan`"
        );
        Some(Hinted::new(message).or_hint(hint))
    }
}

/// Fails if the tool reports other planning flags for the user's command than for the plan that replaces it.
pub(super) async fn ensure_same_flags(
    mut original: StartupProbe,
    mut plan: StartupProbe,
) -> Result<Comparison, Hinted> {
    let subcommand = original.subcommand.clone();
    let (Some(mut original_flags), Some(mut plan_flags)) =
        tokio::join!(probe_flags(&mut original), probe_flags(&mut plan))
    else {
        return Ok(Comparison::Unreported);
    };
    if describe_difference(&original_flags, &plan_flags, &subcommand).is_none() {
        return Ok(Comparison::Equal);
    }

    // A value that changes between two plans, such as the name of a temporary file, cannot be compared.
    let mut uncompared = BTreeSet::new();
    if let Some(repeated) = probe_flags(&mut plan).await {
        let is_repeated = |flag: &&Flag| repeated.iter().any(|other| is_same(flag, other));
        let varying = plan_flags.iter().filter(|flag| !is_repeated(flag)).map(|flag| flag.name.clone());

        for name in varying.collect::<Vec<_>>() {
            forget_value(&mut original_flags, &name, &repeated);
            forget_value(&mut plan_flags, &name, &repeated);
            uncompared.insert(name);
        }
    }

    let Some(difference) = describe_difference(&original_flags, &plan_flags, &subcommand) else {
        return Ok(Comparison::Varying(uncompared));
    };
    let message = format!("the plan was not applied, because a wrapper or shim passes {difference}");
    let hint = format!(
        "`denobridge run` splits `{subcommand}` into a plan and an apply, so make the wrapper pass the same flags to both, \
         or move the flags to the command line"
    );
    Err(Hinted::new(message).or_hint(hint))
}

/// Replaces the value of the first flag with this `name` that is not among the `stable` flags.
fn forget_value(flags: &mut [Flag], name: &str, stable: &[Flag]) {
    let is_varying = |flag: &&mut Flag| {
        flag.name == name && flag.value.as_deref() != Some(VARYING) && !stable.iter().any(|other| is_same(flag, other))
    };

    if let Some(flag) = flags.iter_mut().find(is_varying) {
        flag.value = Some(VARYING.to_owned());
    }
}

async fn probe_flags(probe: &mut StartupProbe) -> Option<Vec<Flag>> {
    Some(planning_flags(probe.run().await?.line))
}

/// Returns the flags that decide which changes a plan contains.
fn planning_flags(line: CommandLine) -> Vec<Flag> {
    // A repeated flag has the effect of its last occurrence.
    let mut flags: Vec<Flag> = Vec::new();
    for flag in line.flags.into_iter().filter(|flag| flag.role() == Some(FlagRole::Changes)) {
        flags.retain(|earlier| !is_same(earlier, &flag));
        flags.push(flag);
    }
    flags
}

fn describe_difference(original: &[Flag], plan: &[Flag], subcommand: &str) -> Option<String> {
    if let Some(flags) = list_missing(original, plan) {
        return Some(format!("{flags} to `{subcommand}`, but not to `plan`"));
    }
    if let Some(flags) = list_missing(plan, original) {
        return Some(format!("{flags} to `plan`, but not to `{subcommand}`"));
    }

    // The last value of a variable wins.
    let is_reordered = variable_arguments(original) != variable_arguments(plan);
    is_reordered.then(|| format!("variables to `{subcommand}` and `plan` in a different order"))
}

/// Lists the `flags` that `others` lacks. Returns `None` if there are none.
fn list_missing(flags: &[Flag], others: &[Flag]) -> Option<String> {
    let missing = flags.iter().filter(|flag| !others.iter().any(|other| is_same(flag, other)));
    let labels: Vec<_> = missing.map(label).collect();

    if labels.is_empty() { None } else { Some(labels.join(", ")) }
}

/// Formats a flag for a message. The value of a variable is omitted, because it may be a secret.
fn label(flag: &Flag) -> String {
    match flag.value.as_deref() {
        Some(assignment) if flag.name == "var" => {
            let name = assignment.split_once('=').map_or("", |(name, _)| name);
            format!("`-var {name}=…`")
        }
        _ => format!("`{}`", flag.to_argument()),
    }
}

fn variable_arguments(flags: &[Flag]) -> Vec<String> {
    flags.iter().filter(|flag| flag.is_variable()).map(Flag::to_argument).collect()
}

fn is_same(left: &Flag, right: &Flag) -> bool {
    left.name == right.name && left.value == right.value
}

#[cfg(test)]
mod tests {
    use super::*;

    fn difference(apply: &str, plan: &str) -> Option<String> {
        let flags = |line: String| planning_flags(CommandLine::parse(&shlex::split(&line).unwrap(), |_| None).unwrap());
        describe_difference(&flags(format!("apply {apply}")), &flags(format!("plan {plan}")), "apply")
    }

    #[test]
    fn accepts_equivalent_flags() {
        for (apply, plan) in [
            ("-auto-approve -parallelism=2", "-lock=false"),
            ("-var-file a", "--var-file=a"),
            ("-var-file=a -var-file=a", "-var-file=a"),
            ("-target=a.a -target=a.b", "-target=a.b -target=a.a"),
            (r#"-var 'tags={"a", "-target=b"}'"#, r#"'-var=tags={"a", "-target=b"}'"#),
        ] {
            assert_eq!(difference(apply, plan), None, "{apply}");
        }
    }

    #[test]
    fn names_flags_without_variable_values() {
        for (apply, plan, expected) in [
            ("-var-file=prod.tfvars", "", "`-var-file=prod.tfvars` to `apply`, but not to `plan`"),
            ("-var key=secret -target=a.b", "-var key=x", "`-var key=…`, `-target=a.b` to `apply`, but not to `plan`"),
            ("", "-var-file=dev.tfvars", "`-var-file=dev.tfvars` to `plan`, but not to `apply`"),
            ("-var a=1 -var-file=b", "-var-file=b -var a=1", "variables to `apply` and `plan` in a different order"),
        ] {
            assert_eq!(difference(apply, plan).as_deref(), Some(expected));
        }
    }

    #[cfg(unix)]
    #[tokio::test]
    async fn silent_repetition_keeps_the_difference() {
        let dir = tempfile::tempdir().unwrap();
        let probe = |subcommand: &str, flag: &str| {
            let log = format!(r#"[INFO] CLI args: []string{{"tool", "{subcommand}", "{flag}"}}"#);
            let script = format!("mkdir {subcommand} && echo '{log}'");
            let mut shell = std::process::Command::new("sh");
            shell.current_dir(dir.path()).args(["-c", &script, "tool"]);
            StartupProbe::new(shell, &[], subcommand)
        };

        let result = ensure_same_flags(probe("apply", "-target=a.b"), probe("plan", "-lock=false")).await;

        assert!(result.unwrap_err().to_string().contains("`-target=a.b` to `apply`"));
    }
}

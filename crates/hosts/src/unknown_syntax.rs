//! Describes the part of a host's command line that denobridge does not understand.

use denobridge_core::hinted::Hinted;

/// A word whose effect on a command is unknown. A flag has its hyphens but no value, which may be a secret.
#[derive(Debug, PartialEq, Eq)]
pub enum UnknownSyntax {
    Command(String),
    /// A flag before the subcommand, which may take the subcommand as its value.
    GlobalFlag(String),
    /// A help or version flag with a value, which may disable the flag.
    HelpValue(String),
    /// A flag of a command that both plans and applies.
    DeploymentFlag(String),
}

impl UnknownSyntax {
    /// Returns the cause, and the way to spell the command instead.
    pub fn explain(&self) -> Hinted {
        match self {
            Self::Command(name) => Hinted::new(format!("denobridge does not know the command `{name}`"))
                .or_hint("correct the command, or upgrade denobridge"),
            Self::GlobalFlag(flag) => Hinted::new(format!("denobridge does not know `{flag}` before a command"))
                .or_hint("put the command before its flags, or upgrade denobridge"),
            Self::HelpValue(flag) => {
                Hinted::new(format!("`{flag}` has a value")).or_hint("remove the flag, or its value")
            }
            Self::DeploymentFlag(flag) => {
                let message = format!("denobridge does not know whether `{flag}` affects the plan or the apply");
                Hinted::new(message).or_hint(deployment_hint(flag))
            }
        }
    }
}

fn deployment_hint(flag: &str) -> String {
    // Only Pulumi's flags are spelled with two hyphens.
    match flag.strip_prefix("--") {
        Some(name) => {
            let variable = crate::pulumi_command::option_env_var(name);
            format!("correct the flag, or set {variable} instead, which reaches both the preview and the update")
        }
        None => "correct the flag, or use a saved plan: run `plan -out=FILE`, then `apply FILE`".to_owned(),
    }
}

//! Names and recognizes the hosts.

use std::path::Path;

use denobridge_process::program;

/// A tool that loads providers.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Tool {
    #[default]
    Terraform,
    OpenTofu,
    Pulumi,
}

impl Tool {
    /// Every tool.
    pub const ALL: [Self; 3] = [Self::Terraform, Self::OpenTofu, Self::Pulumi];

    /// The tool's name on denobridge's command line.
    pub fn cli_name(self) -> &'static str {
        if self == Self::OpenTofu { "opentofu" } else { self.executable_name() }
    }

    /// Returns the name of the tool's command.
    pub fn executable_name(self) -> &'static str {
        match self {
            Self::Terraform => "terraform",
            Self::OpenTofu => "tofu",
            Self::Pulumi => "pulumi",
        }
    }

    /// Accepts either of a tool's names.
    pub fn from_name(name: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|tool| name == tool.cli_name() || name == tool.executable_name())
    }

    /// Recognizes a program by its file name.
    pub fn from_program(program: &Path) -> Option<Self> {
        let name = program::normalized_name(program)?;

        // Version managers append a version to Terraform and OpenTofu, and CI wrappers append `-bin`.
        let unversioned = name.trim_end_matches(|c: char| c.is_ascii_digit() || "-_.v".contains(c));
        let renamed = Self::from_name(unversioned.trim_end_matches("-bin")).filter(|tool| *tool != Self::Pulumi);
        renamed.or_else(|| Self::from_name(&name))
    }
}

/// Returns `true` if a program is Terraform or OpenTofu, judging by its name.
pub fn is_terraform(program: &Path) -> bool {
    matches!(Tool::from_program(program), Some(Tool::Terraform | Tool::OpenTofu))
}

/// Returns `true` if the program that started a provider is Terraform or OpenTofu.
///
/// A wrapper may rename the executable to anything that starts with its name, such as `terraform-real`. Unlike
/// [`is_terraform`], this need not exclude programs such as `terraform-docs`, because they start no provider.
pub fn is_terraform_parent(name: &str) -> bool {
    ["terraform", "tofu", "opentofu"].iter().any(|tool| name.starts_with(tool))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn recognizes_renamed_programs_only() {
        for (program, expected) in [
            ("/bin/terraform_1.15.0", Some(Tool::Terraform)),
            ("tofu-bin", Some(Tool::OpenTofu)),
            ("Pulumi.EXE", Some(Tool::Pulumi)),
            ("terraform-ls", None),
        ] {
            assert_eq!(Tool::from_program(Path::new(program)), expected, "{program}");
        }
    }
}

//! Detects whether the executable was started as a plugin or as the CLI.

use std::ffi::OsStr;
use std::path::Path;

/// The mode in which the process runs.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Role {
    /// A Pulumi resource plugin with this name, such as `denobridge` or `terraform-provider`.
    PulumiPlugin(String),
    /// A Terraform provider, started by Terraform.
    TerraformPlugin,
    /// A Terraform provider started directly, which only prints a notice.
    TerraformPluginHelp,
    /// The command line.
    CommandLine,
}

impl Role {
    /// Detects the role from the program name and the presence of Terraform's magic cookie.
    ///
    /// Symbolic links are not followed, because they give the executable its names. The Pulumi name takes precedence,
    /// because the cookie can be inherited when Terraform runs inside a Pulumi program.
    #[must_use]
    pub fn of(program: Option<&OsStr>, cookie_present: bool) -> Self {
        if let Some(plugin) = denobridge_pulumi::plugin_name(program) {
            return Self::PulumiPlugin(plugin);
        }
        if cookie_present {
            return Self::TerraformPlugin;
        }

        let name = program.map(Path::new).and_then(Path::file_name).map(OsStr::to_string_lossy).unwrap_or_default();
        if name.starts_with("terraform-provider-") {
            return Self::TerraformPluginHelp;
        }
        Self::CommandLine
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn detects_from_name_and_cookie() {
        let cases = [
            ("/usr/bin/pulumi-resource-denobridge", false, Role::PulumiPlugin("denobridge".to_owned())),
            ("pulumi-resource-denobridge.exe", true, Role::PulumiPlugin("denobridge".to_owned())),
            ("./terraform-provider-denobridge_v0.1.0", true, Role::TerraformPlugin),
            ("terraform-provider-denobridge", false, Role::TerraformPluginHelp),
            ("denobridge", true, Role::TerraformPlugin),
            ("denobridge", false, Role::CommandLine),
            ("", false, Role::CommandLine),
        ];
        for (program, cookie, role) in cases {
            assert_eq!(Role::of(Some(OsStr::new(program)), cookie), role, "{program} with cookie {cookie}");
        }
        assert_eq!(Role::of(None, false), Role::CommandLine);
    }
}

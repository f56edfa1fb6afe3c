//! Running terraform with providers from folders, independent of the user's own settings.

use std::path::Path;
use std::process::Command;

use serde_json::Value;

use crate::process;

/// A CLI configuration in which the given provider addresses are served from folders, and nothing is downloaded.
pub fn render_cli_config(overrides: &[(&str, &Path)]) -> String {
    let lines =
        overrides.iter().map(|(address, dir)| format!("    {} = {}\n", quote_hcl(address), quote_hcl(&dir.display())));
    format!("provider_installation {{\n  dev_overrides {{\n{}  }}\n}}\n", lines.collect::<String>())
}

/// Isolates a Terraform command from the user's settings.
pub fn isolate(command: &mut Command, cli_configuration: &Path) {
    process::remove_env_vars(command, &["TF_"]);
    command.env("TF_CLI_CONFIG_FILE", cli_configuration).env("CHECKPOINT_DISABLE", "1").env("TF_IN_AUTOMATION", "1");
}

/// An HCL string literal: a JSON string with template sequences escaped.
pub fn quote_hcl(text: &dyn ToString) -> String {
    Value::String(text.to_string()).to_string().replace("${", "$${").replace("%{", "%%{")
}

#[cfg(test)]
mod tests {
    use super::quote_hcl;

    #[test]
    fn quote_escapes_templates() {
        assert_eq!(quote_hcl(&"a \"b\"\n${c} %{d}"), r#""a \"b\"\n$${c} %%{d}""#);
    }
}

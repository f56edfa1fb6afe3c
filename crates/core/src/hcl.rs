//! Writes HCL string literals.

/// Quotes a string for a Terraform configuration.
#[must_use]
pub fn quote(text: &str) -> String {
    string_literal(&escape_templates(text))
}

/// Quotes a string for a Terraform CLI configuration file.
///
/// That file is HCL 1, which has no `$${` escape and ignores quotes and escapes between `${` and `}`.
#[must_use]
pub fn quote_for_cli_config(text: &str) -> String {
    string_literal(text).replace("${", r"\u0024{")
}

/// Escapes the sequences that start an interpolation or a directive.
#[must_use]
pub fn escape_templates(text: &str) -> String {
    text.replace("${", "$${").replace("%{", "%%{")
}

fn string_literal(text: &str) -> String {
    let mut literal = String::from('"');
    for character in text.chars() {
        match character {
            '"' | '\\' | '\n' | '\r' | '\t' => literal.extend(character.escape_default()),
            control if control.is_control() => literal.push_str(&format!("\\u{:04x}", u32::from(control))),
            other => literal.push(other),
        }
    }
    literal + "\""
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn escapes_templates_for_each_hcl_version() {
        let text = "C:\\a \"b\" ${c} %{d}\n\u{1b}";
        assert_eq!(quote(text), r#""C:\\a \"b\" $${c} %%{d}\n\u001b""#);
        assert_eq!(quote_for_cli_config(text), r#""C:\\a \"b\" \u0024{c} %{d}\n\u001b""#);
    }
}

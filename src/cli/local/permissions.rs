//! Deno permissions as they are written on the command line.

use denobridge_core::hinted::Hinted;
use serde::{Deserialize, Serialize};

/// The permission flags. Serializes to the `permissions` attribute.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub(crate) struct PermissionFlags {
    pub all: bool,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub allow: Vec<String>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub deny: Vec<String>,
}

impl PermissionFlags {
    pub(crate) fn parse(all: bool, allow: &[String], deny: &[String]) -> Result<Self, Hinted> {
        Ok(Self { all, allow: parse("--allow", allow)?, deny: parse("--deny", deny)? })
    }

    pub(crate) fn grants_nothing(&self) -> bool {
        !self.all && self.allow.is_empty()
    }
}

/// The names of Deno's permissions.
const PERMISSION_NAMES: [&str; 8] = ["read", "write", "net", "env", "run", "sys", "ffi", "import"];

/// Reads the values of `--allow` or `--deny`, each a list such as `read,net=example.com,deno.land,env=HOME`.
///
/// Commas separate both permissions and their values. An item that is a permission name, alone or before `=`, starts a
/// new permission. Any other item is a value of the previous one.
fn parse(option: &str, lists: &[String]) -> Result<Vec<String>, Hinted> {
    let mut permissions: Vec<String> = Vec::new();
    for list in lists {
        let mut in_values = false;
        for piece in list.split(',').filter(|piece| !piece.is_empty()) {
            let name = piece.split('=').next().unwrap_or_default();
            if PERMISSION_NAMES.contains(&name) {
                in_values = piece.contains('=');
                permissions.push(piece.to_owned());
            } else if in_values && let Some(last) = permissions.last_mut() {
                last.push(',');
                last.push_str(piece);
            } else {
                let suggestion = if name == "all" && option == "--allow" { " (did you mean --allow-all?)" } else { "" };
                let message = format!(
                    "{option} {list}: {piece:?} is not a Deno permission{suggestion}; expected one of: {}",
                    PERMISSION_NAMES.join(", ")
                );
                let hint = "to limit a permission, add values after \"=\", as in net=example.com";
                return Err(Hinted::new(message).or_hint(hint).indented());
            }
        }
    }
    Ok(permissions)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn parse_list(list: &str) -> Result<Vec<String>, String> {
        parse("--allow", &[list.to_owned()]).map_err(String::from)
    }

    #[test]
    fn commas_separate_permissions_and_values() {
        assert_eq!(parse_list("read,write").unwrap(), ["read", "write"]);
        assert_eq!(
            parse_list("read,net=example.com,deno.land:443,env=HOME").unwrap(),
            ["read", "net=example.com,deno.land:443", "env=HOME"]
        );
        assert_eq!(parse("--deny", &["read".into(), "net".into()]).unwrap(), ["read", "net"]);
    }

    #[test]
    fn rejects_unknown_names() {
        assert!(parse_list("wrte").unwrap_err().contains("\"wrte\" is not a Deno permission; expected one of: read"));
        assert!(parse_list("all").unwrap_err().contains("--allow-all"));
        assert!(parse_list("read,/tmp").is_err(), "read has no values here");
    }
}

//! Finds providers that are already running, for example under a debugger.

use denobridge_registry::{Environment, ProviderAddress};
use denobridge_terraform::launch::{Reattach, parse_reattach};

/// The reattach variables of the Go plugin and of Terraform. Both hold the JSON that a provider prints in debug mode.
const REATTACH_ENV_VARS: [&str; 2] = ["PULUMI_BRIDGE_REATTACH_PROVIDERS", "TF_REATTACH_PROVIDERS"];

/// Registry hosts that are treated as equivalent. Debug mode prints Terraform's, but addresses default to OpenTofu's.
const PUBLIC_HOSTS: [&str; 2] = ["registry.opentofu.org", "registry.terraform.io"];

/// Returns the reattach configuration for `address`, if any. Any invalid entry is an error, because ignoring it could
/// silently start a second instance of the provider.
pub(super) fn find_reattach_config(
    address: &ProviderAddress,
    environment: &Environment,
) -> Result<Option<Reattach>, String> {
    for variable in REATTACH_ENV_VARS {
        let Some(text) = environment.variable(variable) else { continue };
        let entries = parse_reattach(text).map_err(|error| format!("invalid {variable}: {error}"))?;

        let mut config = None;
        for (source, reattach) in entries {
            let candidate = ProviderAddress::parse(&source).map_err(|error| format!("invalid {variable}: {error}"))?;
            if is_same_provider(&candidate, address) {
                config = Some(reattach);
            }
        }

        if config.is_some() {
            return Ok(config);
        }
    }

    Ok(None)
}

/// Returns the names of the reattach variables, for messages.
pub(super) fn env_var_names() -> String {
    REATTACH_ENV_VARS.join(" or ")
}

fn is_same_provider(left: &ProviderAddress, right: &ProviderAddress) -> bool {
    let is_public = |address: &ProviderAddress| PUBLIC_HOSTS.contains(&address.hostname.as_str());
    let same_host = left.hostname == right.hostname || (is_public(left) && is_public(right));
    same_host && left.namespace == right.namespace && left.provider_type == right.provider_type
}

#[cfg(test)]
mod tests {
    use super::*;

    fn reattach_json(source: &str) -> String {
        format!(
            r#"{{"{source}":{{"Protocol":"grpc","ProtocolVersion":6,"Pid":1,"Test":true,"Addr":{{"Network":"tcp","String":"127.0.0.1:1"}}}}}}"#
        )
    }

    fn is_running(variable: &str, source: &str, address: &str) -> Result<bool, String> {
        let environment = Environment::new([(variable.to_owned(), reattach_json(source))], "/work");
        super::find_reattach_config(&ProviderAddress::parse(address).unwrap(), &environment)
            .map(|found| found.is_some())
    }

    #[test]
    fn matches_address_in_either_variable() {
        for (source, address, found) in [
            ("hashicorp/time", "time", true),
            ("registry.terraform.io/hashicorp/time", "hashicorp/Time", true),
            ("registry.example.com/hashicorp/time", "hashicorp/time", false),
            ("hashicorp/other", "hashicorp/time", false),
        ] {
            for variable in REATTACH_ENV_VARS {
                assert_eq!(is_running(variable, source, address), Ok(found), "{source} {address}");
            }
        }
        assert_eq!(is_running("OTHER", "hashicorp/time", "hashicorp/time"), Ok(false));
    }

    #[test]
    fn rejects_invalid_entry() {
        let message = is_running(REATTACH_ENV_VARS[0], "a/b/c/d", "hashicorp/time").unwrap_err();
        insta::assert_snapshot!(message, @r#"invalid PULUMI_BRIDGE_REATTACH_PROVIDERS: invalid provider address "a/b/c/d": expected [HOSTNAME/][NAMESPACE/]TYPE"#);
        let environment = Environment::new([(REATTACH_ENV_VARS[1].to_owned(), "[".to_owned())], "/work");
        let message = super::find_reattach_config(&ProviderAddress::parse("a/b").unwrap(), &environment).unwrap_err();
        assert!(message.starts_with("invalid TF_REATTACH_PROVIDERS: invalid JSON"), "{message}");
    }
}

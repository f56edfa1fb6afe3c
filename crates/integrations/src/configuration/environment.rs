//! Filters the environment of an integration's process.
//!
//! Terraform and Pulumi pass credentials, input variables and passphrases to their plugins through the environment. An
//! integration inherits these only if its configuration allows it.

use std::collections::BTreeMap;
use std::ffi::{OsStr, OsString};

use denobridge_core::mask::{SECRET_WORDS, names_a_secret};

use super::Environment;

/// Variables with these prefixes are not inherited.
const BLOCKED_PREFIXES: &[&str] = &[
    // Terraform's input variables, which may be sensitive.
    "TF_VAR_",
    // Arguments that are added to every command, `-var` among them.
    "TF_CLI_ARGS",
    // Tokens for hosts: `TF_TOKEN_app_terraform_io`.
    "TF_TOKEN_",
    // Addresses of running providers, which grant the same access as their credentials.
    "TF_REATTACH_PROVIDERS",
    // The key of OpenTofu's encrypted state.
    "TF_ENCRYPTION",
    // go-plugin's certificates, sockets and protocol versions, which a child would pass to its own plugins.
    "PLUGIN_",
    // The cookie that puts a program in plugin mode.
    "TF_PLUGIN_MAGIC_COOKIE",
    // The stack configuration with plaintext secrets, and the stack's encryption passphrase and keys.
    "PULUMI_CONFIG",
    // Addresses of the Pulumi engine.
    "PULUMI_MONITOR",
    "PULUMI_ENGINE",
];

/// Variables that contain these substrings, or one of [`SECRET_WORDS`], are not inherited.
const BLOCKED_SUBSTRINGS: &[&str] = &[
    "ACCOUNT_KEY",
    "ENCRYPTION_KEY",
    "SIGNING_KEY",
    // Google's legacy variables for a credentials file or its contents.
    "KEYFILE",
    // A database URL can embed a password.
    "DATABASE_URL",
];

/// Variables that contain these whole words are not inherited, for example `AZURE_DEVOPS_EXT_PAT` and `CLIENT_JWT`.
const BLOCKED_WORDS: &[&str] = &["PAT", "JWT", "SAS", "AUTH"];

impl Environment {
    /// Builds the child's environment from the parent's variables.
    #[must_use]
    pub fn of(&self, inherited: impl IntoIterator<Item = (OsString, OsString)>) -> BTreeMap<OsString, OsString> {
        let mut variables: BTreeMap<OsString, OsString> =
            inherited.into_iter().filter(|(name, _)| self.is_inherited(name)).collect();

        for (name, value) in &self.set {
            // Variable names are case-insensitive on Windows.
            variables.retain(|inherited, _| !is_same_name(inherited, name));
            variables.insert(name.into(), value.into());
        }

        variables
    }

    /// Returns `true` if the child inherits the variable. An explicit allowlist overrides the default filter.
    fn is_inherited(&self, name: &OsStr) -> bool {
        match &self.only {
            Some(allowlist) => allowlist.iter().any(|allowed_name| is_same_name(name, allowed_name)),
            None => !is_sensitive_name(name),
        }
    }
}

fn is_same_name(left: &OsStr, right: &str) -> bool {
    left == right || (cfg!(windows) && left.eq_ignore_ascii_case(right))
}

/// Returns `true` if a variable's name suggests credentials or other private data.
fn is_sensitive_name(name: &OsStr) -> bool {
    let name = name.to_string_lossy().to_ascii_uppercase();

    // Variables often join words, as in `MYSECRETVALUE`. Only `token` must end a word, because of `TOKENIZERS`.
    let letters = name.to_ascii_lowercase().replace('_', "");
    let has_joined_word = SECRET_WORDS.iter().any(|word| *word != "token" && letters.contains(word));

    has_joined_word
        || names_a_secret(&name)
        || BLOCKED_PREFIXES.iter().any(|prefix| name.starts_with(prefix))
        || BLOCKED_SUBSTRINGS.iter().any(|part| name.contains(part))
        || name.split('_').any(|word| BLOCKED_WORDS.contains(&word))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn resolved_variables(environment: &Environment, inherited: &[&str]) -> Vec<String> {
        let inherited = inherited.iter().filter_map(|pair| pair.split_once('='));
        let given = environment.of(inherited.map(|(name, value)| (name.into(), value.into())));
        given.iter().map(|(name, value)| format!("{}={}", name.to_string_lossy(), value.to_string_lossy())).collect()
    }

    #[test]
    fn credentials_are_not_inherited() {
        let others = [
            "TF_VAR_db_password",
            "TF_VAR_region",
            "TF_CLI_ARGS_apply",
            "TF_TOKEN_app_terraform_io",
            "TF_REATTACH_PROVIDERS",
            "TF_PLUGIN_MAGIC_COOKIE",
            "TF_HTTP_PASSWORD",
            "PLUGIN_CLIENT_CERT",
            "PLUGIN_PROTOCOL_VERSIONS",
            "PULUMI_CONFIG",
            "PULUMI_CONFIG_PASSPHRASE",
            "PULUMI_CONFIG_PASSPHRASE_FILE",
            "PULUMI_CONFIG_SECRET_KEYS",
            "PULUMI_ACCESS_TOKEN",
            "AWS_ACCESS_KEY_ID",
            "AWS_SECRET_ACCESS_KEY",
            "AWS_SESSION_TOKEN",
            "AWS_WEB_IDENTITY_TOKEN_FILE",
            "AWS_CONTAINER_CREDENTIALS_FULL_URI",
            "ARM_CLIENT_SECRET",
            "ARM_CLIENT_CERTIFICATE_PASSWORD",
            "AZURE_CLIENT_SECRET",
            "AZURE_DEVOPS_EXT_PAT",
            "GOOGLE_CREDENTIALS",
            "GOOGLE_APPLICATION_CREDENTIALS",
            "GOOGLE_CLOUD_KEYFILE_JSON",
            "CLOUDFLARE_API_KEY",
            "DIGITALOCEAN_TOKEN",
            "GITHUB_TOKEN",
            "VAULT_TOKEN",
            "PGPASSWORD",
            "DATABASE_URL",
            "github_token",
            "MYSECRETVALUE",
            "NPM_AUTHTOKEN",
            "SSH_PRIVATEKEY",
        ];
        let others: Vec<String> = others.iter().map(|name| format!("{name}=canary")).collect();
        let others: Vec<&str> = others.iter().map(String::as_str).collect();
        assert_eq!(resolved_variables(&Environment::default(), &others), [""; 0]);
    }

    #[test]
    fn explicit_variables_override_inherited_ones() {
        let usual = ["AWS_REGION=eu", "HOME=/home/me", "PATH=/bin", "PWD=/", "TF_WORKSPACE=w", "TOKENIZERS=1"];
        assert_eq!(resolved_variables(&Environment::default(), &usual), usual);
        let set = [("PATH", "/opt/bin"), ("VAULT_TOKEN", "mine")].map(|(name, value)| (name.into(), value.into()));
        let environment = Environment { set: set.into(), only: None };
        assert_eq!(
            resolved_variables(&environment, &["PATH=/bin", "VAULT_TOKEN=theirs", "HOME=/"]),
            ["HOME=/", "PATH=/opt/bin", "VAULT_TOKEN=mine"]
        );
    }

    #[test]
    fn allowlist_overrides_default_filter() {
        let environment = Environment { only: Some(vec!["PATH".into(), "GITHUB_TOKEN".into()]), ..Default::default() };
        assert_eq!(
            resolved_variables(&environment, &["PATH=/bin", "HOME=/", "GITHUB_TOKEN=wanted", "PATHS=/"]),
            ["GITHUB_TOKEN=wanted", "PATH=/bin"]
        );
        let nothing = Environment { only: Some(Vec::new()), ..Default::default() };
        assert_eq!(resolved_variables(&nothing, &["PATH=/bin"]), [""; 0]);
    }
}

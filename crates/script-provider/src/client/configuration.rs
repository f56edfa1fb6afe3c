//! The provider's free-form `config` and `sensitive_config`, sent once to each script process that requests them.

use std::sync::LazyLock;

use denobridge_core::cty::Value;
use denobridge_core::mask::Secrets;
use serde_json::json;
use sha2::{Digest as _, Sha256};

use super::protocol::ConfigureRequest;
use super::{attribute, values};
use denobridge_deno::Configuration;

/// Returns the params of `configure`. As in `modifyPlan`, unknown values are null and listed in `unknownPaths`.
pub(crate) fn script_configuration(provider: &Value) -> Configuration {
    let plain = attribute(provider, "config");
    let secret = attribute(provider, "sensitive_config");

    let (config, mut unknown_paths) = values::to_json_with_unknowns(plain, "config");
    let (sensitive_config, unknown_secrets) = values::to_json_with_unknowns(secret, "sensitiveConfig");
    unknown_paths.extend(unknown_secrets);

    let params = json!(ConfigureRequest { config, sensitive_config, unknown_paths, validate_only: None });

    let mut secrets = Secrets::default();
    secrets.add_all(secret);
    secrets.add_marked(plain);
    Configuration { params, secrets }
}

/// Returns the configuration for scripts that validate values before the provider is configured.
pub(crate) fn for_validation() -> Configuration {
    let request = ConfigureRequest { validate_only: Some(true), ..ConfigureRequest::default() };
    Configuration { params: json!(request), secrets: Secrets::default() }
}

/// Returns `true` if the user set `config` or `sensitive_config`.
pub(crate) fn is_set(configuration: &Configuration) -> bool {
    configuration.params != Configuration::default().params
}

/// Returns `true` if part of the configuration is unknown until apply.
pub(crate) fn has_unknowns(configuration: &Configuration) -> bool {
    configuration.params.get("unknownPaths").is_some()
}

/// Returns a salted hash that identifies a configuration without revealing it. The salt differs in each process.
pub(crate) fn digest(configuration: &Configuration) -> String {
    static SALT: LazyLock<[u8; 16]> = LazyLock::new(rand::random);
    let hash = Sha256::new().chain_update(*SALT).chain_update(configuration.params.to_string()).finalize();
    hex::encode(hash)
}

#[cfg(test)]
mod tests {
    use denobridge_core::cty::{Marks, Type};

    use super::*;

    fn provider_config(config: Value, sensitive: Value) -> Value {
        Value::object([("config", config), ("sensitive_config", sensitive)])
    }

    #[test]
    fn sends_both_configs_and_tracks_secrets() {
        let token = Value::object([("token", Value::string("canary-1"))]);
        let marked = Value::string("canary-2").with_marks(Marks::SENSITIVE);
        let config = Value::object([("region", Value::string("eu")), ("key", marked)]);
        let configuration = script_configuration(&provider_config(config, token));
        assert_eq!(
            configuration.params,
            json!({ "config": { "region": "eu", "key": "canary-2" }, "sensitiveConfig": { "token": "canary-1" } })
        );
        assert_eq!(configuration.secrets.mask("canary-1, canary-2, eu"), "(sensitive), (sensitive), eu");
        assert!(!format!("{configuration:?}").contains("canary"));
    }

    #[test]
    fn sends_null_for_missing_and_unknown() {
        let nothing = script_configuration(&Value::object::<&str>([]));
        assert_eq!(nothing.params, Configuration::default().params);
        let unknown = Value::object([("token", Value::unknown(Type::String))]);
        let configuration = script_configuration(&provider_config(Value::null(Type::Dynamic), unknown));
        assert_eq!(
            configuration.params,
            json!({ "config": null, "sensitiveConfig": { "token": null }, "unknownPaths": [["sensitiveConfig", "token"]] })
        );
    }

    #[test]
    fn digest_changes_with_configuration() {
        let of = |text: &str| {
            digest(&script_configuration(&provider_config(Value::string(text), Value::null(Type::Dynamic))))
        };
        assert_eq!(of("a"), of("a"));
        assert_ne!(of("a"), of("b"));
    }
}

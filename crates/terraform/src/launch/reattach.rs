//! Parses `TF_REATTACH_PROVIDERS`, which lists providers running in debug mode.

use std::collections::BTreeMap;
use std::path::PathBuf;

use serde_json::Value;
use thiserror::Error;

use super::channel::Address;
use super::handshake::parse_protocol_version;

/// The connection details of a running provider.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Reattach {
    /// The provider protocol version: 5 or 6.
    pub protocol: u32,
    pub(crate) address: Address,
}

/// An error parsing `TF_REATTACH_PROVIDERS`.
#[derive(Clone, Debug, Error, PartialEq, Eq)]
#[error("{message}")]
pub struct ReattachError {
    message: String,
}

/// Parses the variable into connection details by source address.
///
/// # Errors
/// The JSON or any entry is invalid. Skipping an entry would silently launch a second copy of that provider.
pub fn parse_reattach(text: &str) -> Result<BTreeMap<String, Reattach>, ReattachError> {
    let entries: BTreeMap<String, Value> =
        serde_json::from_str(text).map_err(|error| ReattachError { message: format!("invalid JSON: {error}") })?;

    let mut providers = BTreeMap::new();
    for (source, entry) in entries {
        let reattach =
            parse_entry(&entry).map_err(|reason| ReattachError { message: format!("{source:?}: {reason}") })?;
        providers.insert(source, reattach);
    }

    Ok(providers)
}

fn parse_entry(entry: &Value) -> Result<Reattach, String> {
    let kind = entry["Protocol"].as_str().unwrap_or_default();
    if kind != "grpc" {
        return Err(format!("invalid Protocol: expected \"grpc\", found {kind:?}"));
    }

    // Early Go SDKs omit the version. Terraform assumes protocol 5.
    let protocol = match entry["ProtocolVersion"].as_u64().unwrap_or(0) {
        0 => 5,
        version => parse_protocol_version(&version.to_string())?,
    };

    let location = entry["Addr"]["String"].as_str().unwrap_or_default();
    if location.is_empty() {
        return Err("missing field Addr.String".to_owned());
    }

    let address = match entry["Addr"]["Network"].as_str().unwrap_or_default() {
        "unix" => Address::Unix(PathBuf::from(location)),
        "tcp" => Address::Tcp(location.to_owned()),
        network => return Err(format!("invalid Addr.Network: expected \"unix\" or \"tcp\", found {network:?}")),
    };
    Ok(Reattach { protocol, address })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn reattach_json(protocol: &str, version: u32, network: &str) -> String {
        format!(
            r#"{{"registry.terraform.io/x/y":{{"Protocol":"{protocol}","ProtocolVersion":{version},"Pid":1,"Test":true,
                "Addr":{{"Network":"{network}","String":"/tmp/s"}}}}}}"#
        )
    }

    #[test]
    fn parses_debug_mode_output() {
        let read = parse_reattach(&reattach_json("grpc", 6, "unix")).unwrap();
        let expected = Reattach { protocol: 6, address: Address::Unix("/tmp/s".into()) };
        assert_eq!(read, BTreeMap::from([("registry.terraform.io/x/y".to_owned(), expected)]));
        assert_eq!(parse_reattach(&reattach_json("grpc", 0, "tcp")).unwrap()["registry.terraform.io/x/y"].protocol, 5);
        assert_eq!(parse_reattach("{}").unwrap().len(), 0);
    }

    #[test]
    fn errors_name_invalid_entry() {
        for (text, reason) in [
            (
                reattach_json("netrpc", 5, "unix"),
                r#""registry.terraform.io/x/y": invalid Protocol: expected "grpc", found "netrpc""#,
            ),
            (
                reattach_json("grpc", 7, "unix"),
                r#""registry.terraform.io/x/y": unsupported provider protocol version "7", expected 5 or 6"#,
            ),
            (
                reattach_json("grpc", 6, "pipe"),
                r#""registry.terraform.io/x/y": invalid Addr.Network: expected "unix" or "tcp", found "pipe""#,
            ),
        ] {
            assert_eq!(parse_reattach(&text).unwrap_err().to_string(), reason);
        }
        assert!(parse_reattach("[").unwrap_err().to_string().starts_with("invalid JSON"));
    }
}

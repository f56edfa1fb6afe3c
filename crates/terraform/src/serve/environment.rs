//! The environment variables that a host sets for a plugin.

use std::path::PathBuf;

use super::ServeError;
use crate::cookie::MAGIC_COOKIE;

/// The host's settings.
// The socket settings are only read on Unix.
#[cfg_attr(not(unix), allow(dead_code))]
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct HostEnvironment {
    /// The host's protocol versions, unordered. Empty if unspecified.
    pub protocol_versions: Vec<u32>,
    /// The certificate, as PEM, that the host will present. Without it there is no TLS.
    pub client_certificate: Option<String>,
    /// The directory in which to create the Unix socket.
    pub socket_directory: Option<PathBuf>,
    /// A group, by number or name, that must be able to use the socket.
    pub socket_group: Option<String>,
    /// The range of TCP ports to use if Unix sockets are unavailable. `None` allows any port.
    pub ports: Option<(u16, u16)>,
    /// Whether the host requested broker multiplexing, in which case it expects an extra handshake field.
    pub multiplexing: bool,
}

impl HostEnvironment {
    /// Reads the host's settings, using `variable` to look up environment variables.
    ///
    /// # Errors
    /// A port is not a number, or the range is empty.
    pub(super) fn read(variable: impl Fn(&str) -> Option<String>) -> Result<Self, ServeError> {
        let non_empty = |name: &str| variable(name).filter(|value| !value.is_empty());

        let protocol_versions = match non_empty("PLUGIN_PROTOCOL_VERSIONS") {
            Some(list) => list.split(',').filter_map(|version| version.trim().parse().ok()).collect(),
            None => Vec::new(),
        };

        Ok(Self {
            protocol_versions,
            client_certificate: non_empty("PLUGIN_CLIENT_CERT"),
            socket_directory: non_empty("PLUGIN_UNIX_SOCKET_DIR").map(PathBuf::from),
            socket_group: non_empty("PLUGIN_UNIX_SOCKET_GROUP"),
            ports: parse_port_range(non_empty("PLUGIN_MIN_PORT"), non_empty("PLUGIN_MAX_PORT"))?,
            multiplexing: non_empty("PLUGIN_MULTIPLEX_GRPC").is_some(),
        })
    }
}

/// Returns `true` if the environment contains the go-plugin magic cookie.
pub(super) fn has_cookie(variable: impl Fn(&str) -> Option<String>) -> bool {
    let (name, value) = MAGIC_COOKIE;
    variable(name).as_deref() == Some(value)
}

fn parse_port_range(min: Option<String>, max: Option<String>) -> Result<Option<(u16, u16)>, ServeError> {
    let (Some(min), Some(max)) = (min, max) else { return Ok(None) };

    match (min.parse::<u16>(), max.parse::<u16>()) {
        (Ok(min), Ok(max)) if min <= max => Ok(Some((min, max))),
        _ => Err(ServeError::Environment {
            message: format!("invalid port range: PLUGIN_MIN_PORT={min}, PLUGIN_MAX_PORT={max}"),
        }),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn read(variables: &[(&str, &str)]) -> Result<HostEnvironment, ServeError> {
        HostEnvironment::read(|name| {
            variables.iter().find(|(known, _)| *known == name).map(|(_, value)| (*value).to_owned())
        })
    }

    #[test]
    fn parses_terraform_variables() {
        let read = read(&[
            ("PLUGIN_PROTOCOL_VERSIONS", "6,5"),
            ("PLUGIN_MIN_PORT", "10000"),
            ("PLUGIN_MAX_PORT", "25000"),
            ("PLUGIN_CLIENT_CERT", "pem"),
        ])
        .unwrap();
        assert_eq!(read.protocol_versions, [6, 5]);
        assert_eq!(read.ports, Some((10000, 25000)));
        assert_eq!(read.client_certificate.as_deref(), Some("pem"));
        assert!(!read.multiplexing);
    }

    #[test]
    fn ignores_empty_variables() {
        assert_eq!(read(&[("PLUGIN_CLIENT_CERT", ""), ("PLUGIN_MIN_PORT", "")]).unwrap(), HostEnvironment::default());
    }

    #[test]
    fn rejects_empty_port_range() {
        let error = read(&[("PLUGIN_MIN_PORT", "2"), ("PLUGIN_MAX_PORT", "1")]).unwrap_err();
        assert_eq!(error.to_string(), "invalid port range: PLUGIN_MIN_PORT=2, PLUGIN_MAX_PORT=1");
    }

    #[test]
    fn validates_magic_cookie() {
        assert!(has_cookie(|_| Some(MAGIC_COOKIE.1.to_owned())));
        assert!(!has_cookie(|_| Some("d602".to_owned())));
        assert!(!has_cookie(|_| None));
    }
}

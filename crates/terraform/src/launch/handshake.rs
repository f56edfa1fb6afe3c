//! Parses a plugin's handshake line: `1|6|unix|/tmp/plugin123|grpc|<certificate>`.

use std::path::PathBuf;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD_NO_PAD;
use rustls::pki_types::CertificateDer;

use super::Address;

/// The version of go-plugin's handshake format.
const CORE_PROTOCOL_VERSION: &str = "1";

/// The length that a certificate field must exceed. go-plugin treats shorter fields as absent.
const MIN_CERTIFICATE_LEN: usize = 50;

/// The maximum length of an invalid line in error messages.
const MAX_QUOTED_CHARS: usize = 200;

/// A parsed handshake line.
#[derive(Debug, PartialEq, Eq)]
pub(super) struct Handshake {
    /// The provider protocol version: 5 or 6.
    pub protocol: u32,
    /// The plugin's address.
    pub address: Address,
    /// The server certificate. TLS is disabled without one.
    pub certificate: Option<CertificateDer<'static>>,
}

impl Handshake {
    /// Parses the line. The error is a user-facing message that quotes the invalid input.
    pub(super) fn parse(line: &str) -> Result<Self, String> {
        let fields: Vec<&str> = line.trim().split('|').collect();
        let &[core, protocol, network, address, ref rest @ ..] = fields.as_slice() else {
            return Err(format!("expected a handshake line, found {:?}", quote_truncated(line)));
        };

        if core != CORE_PROTOCOL_VERSION {
            return Err(format!("unsupported handshake version {core:?}, expected {CORE_PROTOCOL_VERSION}"));
        }

        // The RPC protocol and the certificate are optional trailing fields. go-plugin defaults to `netrpc`.
        let kind = rest.first().copied().unwrap_or("netrpc");
        if kind != "grpc" {
            return Err(format!(
                "unsupported RPC protocol {kind}, expected gRPC (providers built for Terraform 0.11 or earlier are \
                 not supported)"
            ));
        }

        let protocol = parse_protocol_version(protocol)?;
        let address = Self::parse_address(network, address)?;
        let certificate = match rest.get(1) {
            Some(encoded) => parse_certificate(encoded)?,
            None => None,
        };
        Ok(Self { protocol, address, certificate })
    }

    fn parse_address(network: &str, address: &str) -> Result<Address, String> {
        match network {
            "unix" => Ok(Address::Unix(PathBuf::from(address))),
            "tcp" => Ok(Address::Tcp(address.to_owned())),
            _ => Err(format!("unsupported network type {:?}", quote_truncated(network))),
        }
    }
}

/// Parses a supported provider protocol version.
pub(super) fn parse_protocol_version(version: &str) -> Result<u32, String> {
    match version.parse() {
        Ok(version @ (5 | 6)) => Ok(version),
        _ => Err(format!("unsupported provider protocol version {:?}, expected 5 or 6", quote_truncated(version))),
    }
}

fn parse_certificate(text: &str) -> Result<Option<CertificateDer<'static>>, String> {
    if text.len() <= MIN_CERTIFICATE_LEN {
        return Ok(None);
    }

    match STANDARD_NO_PAD.decode(text.trim_end_matches('=')) {
        Ok(der) => Ok(Some(der.into())),
        Err(error) => Err(format!("invalid server certificate: {error}")),
    }
}

fn quote_truncated(text: &str) -> String {
    text.trim_end().chars().take(MAX_QUOTED_CHARS).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn parses_valid_lines() {
        let unix = Handshake::parse("1|6|unix|/tmp/plugin1|grpc|\n").unwrap();
        let expected = Handshake { protocol: 6, address: Address::Unix("/tmp/plugin1".into()), certificate: None };
        assert_eq!(unix, expected);
        let certificate = "AAAA".repeat(20);
        let tcp = Handshake::parse(&format!("1|5|tcp|127.0.0.1:10000|grpc|{certificate}|false")).unwrap();
        assert_eq!((tcp.protocol, tcp.address), (5, Address::Tcp("127.0.0.1:10000".to_owned())));
        assert_eq!(tcp.certificate.unwrap().as_ref(), [0; 60]);
    }

    #[test]
    fn rejects_invalid_lines() {
        for (line, reason) in [
            ("usage: terraform-provider-x", "expected a handshake line, found \"usage: terraform-provider-x\""),
            ("2|6|unix|/x|grpc|", "unsupported handshake version \"2\", expected 1"),
            (
                "1|4|unix|/x",
                "unsupported RPC protocol netrpc, expected gRPC (providers built for Terraform 0.11 or \
                             earlier are not supported)",
            ),
            ("1|4|unix|/x|grpc|", "unsupported provider protocol version \"4\", expected 5 or 6"),
            ("1|6|pipe|/x|grpc|", "unsupported network type \"pipe\""),
        ] {
            assert_eq!(Handshake::parse(line).unwrap_err(), reason, "{line}");
        }
        let odd = format!("1|6|unix|/x|grpc|{}", "!".repeat(60));
        assert!(Handshake::parse(&odd).unwrap_err().starts_with("invalid server certificate"));
    }
}

//! The handshake line that reports the plugin's address on stdout.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD_NO_PAD;

use super::socket::Address;

/// The version of go-plugin's handshake format.
const CORE_PROTOCOL_VERSION: u32 = 1;

/// Selects the highest protocol version that both sides support.
///
/// If there is none, returns the plugin's lowest version, so that the host's error lists the versions of both sides.
pub(super) fn negotiate_version(offered: &[u32], supported: &[u32]) -> u32 {
    let common = supported.iter().filter(|version| offered.contains(version)).max();
    common.or_else(|| supported.iter().min()).copied().unwrap_or(CORE_PROTOCOL_VERSION)
}

/// Formats the handshake line, without a trailing newline. `certificate` is the server's DER-encoded leaf certificate.
///
/// If the host requested multiplexing, a seventh field declines it. The field is otherwise omitted, because older hosts
/// accept only six fields.
pub(super) fn format_line(
    version: u32,
    address: &Address,
    certificate: Option<&[u8]>,
    asks_for_multiplexing: bool,
) -> String {
    let certificate = certificate.map(|der| STANDARD_NO_PAD.encode(der)).unwrap_or_default();
    let mut line = format!(
        "{CORE_PROTOCOL_VERSION}|{version}|{}|{}|grpc|{certificate}",
        address.network(),
        address.to_handshake_string()
    );

    if asks_for_multiplexing {
        line.push_str("|false");
    }
    line
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn negotiates_highest_common_version() {
        assert_eq!(negotiate_version(&[5, 6], &[6]), 6);
        assert_eq!(negotiate_version(&[6, 5], &[5, 6]), 6);
        assert_eq!(negotiate_version(&[5], &[5, 6]), 5);
        assert_eq!(negotiate_version(&[], &[6]), 6);
        assert_eq!(negotiate_version(&[4], &[5, 6]), 5);
    }

    #[test]
    fn adds_multiplexing_field_only_on_request() {
        let address = Address::Unix("/tmp/x/socket".into());
        assert_eq!(format_line(6, &address, Some(&[0, 1, 2, 3]), false), "1|6|unix|/tmp/x/socket|grpc|AAECAw");
        assert_eq!(format_line(6, &address, None, false), "1|6|unix|/tmp/x/socket|grpc|");
        let address = Address::Tcp("127.0.0.1:10000".parse().unwrap());
        assert_eq!(format_line(6, &address, None, true), "1|6|tcp|127.0.0.1:10000|grpc||false");
    }
}

//! Recognizes public keys and certificates.
//!
//! A private key embeds its public key, so whole lines of the secret can reappear in these public values.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;

const PUBLIC_PEM_LABELS: [&str; 3] = ["PUBLIC KEY", "CERTIFICATE", "CERTIFICATE REQUEST"];

/// The DER tag of a sequence.
const SEQUENCE: u8 = 0x30;

/// Returns `text` without the base64 data of its public keys and certificates, or `None` if it has none.
pub(super) fn without_public_keys(text: &str) -> Option<String> {
    let mut keys = openssh_keys(text);
    for label in PUBLIC_PEM_LABELS {
        keys.extend(pem_bodies(text, label).into_iter().filter(|body| is_public_der(body)));
    }
    if keys.is_empty() {
        return None;
    }

    // Each key is a slice of `text`, so its address gives its position.
    keys.sort_by_key(|key| key.as_ptr());
    let mut rest = String::new();
    let mut position = 0;
    for key in keys {
        let start = key.as_ptr().addr() - text.as_ptr().addr();
        rest.push_str(text.get(position..start)?);
        position = start + key.len();
    }

    rest.push_str(&text[position..]);
    Some(rest)
}

fn pem_bodies<'t>(text: &'t str, label: &str) -> Vec<&'t str> {
    let begin = format!("-----BEGIN {label}-----");
    let end = format!("-----END {label}-----");

    text.split(&begin).skip(1).filter_map(|block| block.split_once(&end)).map(|(body, _)| body).collect()
}

/// Returns `true` if `body` is one sequence that starts with another. A private key starts with an integer instead.
fn is_public_der(body: &str) -> bool {
    let encoded: String = body.split_whitespace().collect();
    let der = STANDARD.decode(encoded).unwrap_or_default();

    let (length, content) = match der.as_slice() {
        [SEQUENCE, length @ 0..=0x7f, content @ ..] | [SEQUENCE, 0x81, length, content @ ..] => {
            (usize::from(*length), content)
        }
        [SEQUENCE, 0x82, high, low, content @ ..] => (usize::from(u16::from_be_bytes([*high, *low])), content),
        _ => return false,
    };
    content.len() == length && content.first() == Some(&SEQUENCE)
}

/// Returns the keys in the `authorized_keys` format, in which the data repeats the algorithm that precedes it.
fn openssh_keys(text: &str) -> Vec<&str> {
    let words = text.split(|character: char| character.is_whitespace() || matches!(character, '"' | '\''));
    let pairs = words.clone().zip(words.skip(1));

    pairs.filter(|(algorithm, data)| is_openssh_key(algorithm, data)).map(|(_, data)| data).collect()
}

fn is_openssh_key(algorithm: &str, data: &str) -> bool {
    if !algorithm.starts_with("ssh-") && !algorithm.starts_with("ecdsa-") {
        return false;
    }

    // The algorithm follows its length, which has four bytes.
    let bytes = STANDARD.decode(data).unwrap_or_default();
    bytes.get(4..).is_some_and(|rest| rest.starts_with(algorithm.as_bytes()))
}

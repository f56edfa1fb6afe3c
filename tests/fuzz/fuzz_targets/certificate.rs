//! Fuzzes the verification of server certificates.
//!
//! Random bytes never have a valid signature, so the input describes a chain, which the target then signs.
#![no_main]

use std::sync::LazyLock;
use std::time::Duration;

use denobridge_tls::Roots;
use rcgen::{
    BasicConstraints, CertificateParams, CustomExtension, DnType, GeneralSubtree, IsCa, Issuer, KeyPair,
    NameConstraints, SanType,
};
use rustls_pki_types::{CertificateDer, UnixTime};

const HOST: &str = "a.b";
const NOW: Duration = Duration::from_secs(1_700_000_000);

static KEYS: LazyLock<[KeyPair; 4]> =
    LazyLock::new(|| std::array::from_fn(|_| KeyPair::generate_for(&rcgen::PKCS_ED25519).unwrap()));

/// The additions to one certificate. Each has a kind and its content.
type Additions<'a> = Vec<(u8, &'a [u8])>;

libfuzzer_sys::fuzz_target!(|input: ([Additions<'_>; 3], Vec<(u16, u8)>)| {
    let (additions, corruptions) = input;
    let [root_key, intermediate_key, server_key, other_key] = &*KEYS;

    let root = parameters("root", &additions[0]);
    let intermediate = parameters("intermediate", &additions[1]);
    let server = parameters("server", &additions[2]);

    let Ok(server) = server.signed_by(server_key, &Issuer::from_params(&intermediate, intermediate_key)) else {
        return;
    };
    let Ok(intermediate) = intermediate.signed_by(intermediate_key, &Issuer::from_params(&root, root_key)) else {
        return;
    };
    let Ok(namesake) = root.self_signed(other_key) else { return };
    let Ok(root) = root.self_signed(root_key) else { return };

    let is_accepted = |trusted: &CertificateDer<'static>, presented: &CertificateDer<'_>| {
        let intermediates = [intermediate.der().clone(), root.der().clone()];
        let now = UnixTime::since_unix_epoch(NOW);
        Roots::new(vec![trusted.clone()]).verify(presented, &intermediates, &HOST.try_into().unwrap(), now).is_ok()
    };
    assert!(!is_accepted(namesake.der(), server.der()), "accepted a chain without its root");

    // A root's own signature is not checked, so its corrupted parts reach every later step.
    let mut corrupted = root.der().to_vec();
    for (position, byte) in corruptions {
        let index = usize::from(position) % corrupted.len();
        corrupted[index] = byte;
    }

    let corrupted = corrupted.into();
    is_accepted(&corrupted, server.der());
    is_accepted(&corrupted, &corrupted);
});

fn parameters(subject: &str, additions: &Additions<'_>) -> CertificateParams {
    let mut parameters = CertificateParams::new([HOST.to_owned()]).unwrap();
    parameters.distinguished_name.push(DnType::CommonName, subject);
    parameters.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);

    let mut constraints = NameConstraints { permitted_subtrees: Vec::new(), excluded_subtrees: Vec::new() };
    for &(kind, content) in additions {
        let text: String = content.iter().map(|byte| char::from(byte & 0x7f)).collect();
        match kind % 64 {
            0 => parameters.subject_alt_names.extend(text.try_into().map(SanType::DnsName)),
            1 => parameters.subject_alt_names.extend(text.try_into().map(SanType::Rfc822Name)),
            2 => parameters.subject_alt_names.extend(text.try_into().map(SanType::URI)),
            3 => constraints.permitted_subtrees.push(GeneralSubtree::DnsName(text)),
            4 => constraints.excluded_subtrees.push(GeneralSubtree::DnsName(text)),
            5 => constraints.permitted_subtrees.push(GeneralSubtree::Rfc822Name(text)),
            number => {
                let mut extension = CustomExtension::from_oid_content(&[2, 5, 29, number.into()], content.to_vec());
                extension.set_criticality(kind >= 128);
                parameters.custom_extensions.push(extension);
            }
        }
    }

    parameters.name_constraints = Some(constraints);
    parameters
}

//! Valid and invalid provider signing keys.

use pgp::composed::{
    ArmorOptions, DetachedSignature, KeyType, SecretKeyParamsBuilder, SignedPublicKey, SignedSecretKey,
    SubkeyParamsBuilder,
};
use pgp::crypto::hash::HashAlgorithm;
use pgp::packet::{KeyFlags, SignatureConfig, SignatureType, Subpacket, SubpacketData};
use pgp::ser::Serialize as _;
use pgp::types::{ExpirationDuration, KeyDetails as _, KeyVersion, Password, SignedUser, Tag, Timestamp};
use rand::rng;

/// A key to sign lists of checksums with.
pub struct SigningKey {
    secret: SignedSecretKey,
    public: SignedPublicKey,
    with_subkey: bool,
    hash: HashAlgorithm,
}

/// In 2020.
const CREATION_TIME: u32 = 1_600_000_000;

impl Default for SigningKey {
    fn default() -> Self {
        Self::new()
    }
}

impl SigningKey {
    /// A valid key.
    #[must_use]
    pub fn new() -> Self {
        Self::generate(true, false)
    }

    /// A key that signs with a subkey.
    #[must_use]
    pub fn with_subkey() -> Self {
        Self::generate(false, true)
    }

    /// A certification-only key that signs anyway.
    #[must_use]
    pub fn certification_only() -> Self {
        let mut flags = KeyFlags::default();
        flags.set_certify(true);
        Self::generate(true, false).with_self_signature(vec![SubpacketData::KeyFlags(flags)])
    }

    /// An expired key.
    #[must_use]
    pub fn expired() -> Self {
        Self::generate(true, false).with_past_expiration()
    }

    /// Sets an expiration date that has passed.
    #[must_use]
    pub fn with_past_expiration(self) -> Self {
        let mut flags = KeyFlags::default();
        flags.set_sign(true);
        let end = SubpacketData::KeyExpirationTime(ExpirationDuration::from_days(std::num::NonZero::<u32>::MIN));
        self.with_self_signature(vec![SubpacketData::KeyFlags(flags), end])
    }

    /// A revoked key.
    #[must_use]
    pub fn revoked() -> Self {
        let mut key = Self::new();
        let primary = &key.secret.primary_key;
        let config = signature_config(SignatureType::KeyRevocation, primary, Vec::new());
        let revocation = config.sign_key(primary, &Password::empty(), &key.public.primary_key).unwrap();
        key.public.details.revocation_signatures.push(revocation);
        key
    }

    /// An RSA key, as most publishers use.
    #[must_use]
    pub fn rsa() -> Self {
        Self::generate_with_type(KeyType::Rsa(2048), true, false)
    }

    /// Signs with SHA-1. Requires an RSA key.
    #[must_use]
    pub fn with_sha1(mut self) -> Self {
        self.hash = HashAlgorithm::Sha1;
        self
    }

    fn generate(signs: bool, with_subkey: bool) -> Self {
        Self::generate_with_type(KeyType::Ed25519Legacy, signs, with_subkey)
    }

    fn generate_with_type(kind: KeyType, signs: bool, with_subkey: bool) -> Self {
        let mut builder = SecretKeyParamsBuilder::default();
        builder
            .version(KeyVersion::V4)
            .key_type(kind)
            .can_certify(true)
            .can_sign(signs)
            .created_at(Timestamp::from_secs(CREATION_TIME))
            .primary_user_id("Ada <ada@example.com>".to_owned());
        if with_subkey {
            let mut subkey = SubkeyParamsBuilder::default();
            subkey.version(KeyVersion::V4).key_type(KeyType::Ed25519Legacy).can_sign(true);
            builder.subkey(subkey.build().unwrap());
        }
        let secret = builder.build().unwrap().generate(&mut rng()).unwrap();
        let public = secret.to_public_key();
        Self { secret, public, with_subkey, hash: HashAlgorithm::Sha256 }
    }

    /// Replaces the key's self-signature.
    fn with_self_signature(mut self, what: Vec<SubpacketData>) -> Self {
        let primary = &self.secret.primary_key;
        let id = self.public.details.users[0].id.clone();
        let config = signature_config(SignatureType::CertPositive, primary, what);
        let (public, password) = (&self.public.primary_key, Password::empty());
        let signature = config.sign_certification(primary, public, &password, Tag::UserId, &id).unwrap();
        self.public.details.users = vec![SignedUser::new(id, vec![signature])];
        self
    }

    /// The ASCII-armored public key, as registries publish it.
    #[must_use]
    pub fn armored_public_key(&self) -> String {
        self.public.to_armored_string(ArmorOptions::default()).unwrap()
    }

    /// The key ID in display format.
    #[must_use]
    pub fn id(&self) -> String {
        match self.with_subkey {
            true => self.public.public_subkeys[0].legacy_key_id().to_string().to_uppercase(),
            false => self.public.primary_key.legacy_key_id().to_string().to_uppercase(),
        }
    }

    /// A detached signature, binary.
    #[must_use]
    pub fn sign(&self, document: &[u8]) -> Vec<u8> {
        let (rng, password, hash) = (&mut rng(), Password::empty(), self.hash);
        let signature = match self.with_subkey {
            true => {
                let subkey = &self.secret.secret_subkeys[0].key;
                DetachedSignature::sign_binary_data(rng, subkey, &password, hash, document)
            }
            false => DetachedSignature::sign_binary_data(rng, &self.secret.primary_key, &password, hash, document),
        };
        signature.unwrap().to_bytes().unwrap()
    }
}

fn signature_config(typ: SignatureType, key: &pgp::packet::SecretKey, what: Vec<SubpacketData>) -> SignatureConfig {
    let mut config = SignatureConfig::v4(typ, key.algorithm(), HashAlgorithm::Sha256);
    let who = [
        SubpacketData::SignatureCreationTime(Timestamp::from_secs(CREATION_TIME)),
        SubpacketData::IssuerFingerprint(key.fingerprint()),
    ];
    config.hashed_subpackets = who.into_iter().chain(what).filter_map(|data| Subpacket::regular(data).ok()).collect();
    config
}

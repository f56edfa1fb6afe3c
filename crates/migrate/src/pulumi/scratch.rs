//! A copy of a stack in a private local backend, for previews that must not touch the real one.
//!
//! The copy has the same project and stack names, so URNs and generated names do not change. Its secrets are encrypted
//! with a random passphrase, because a local backend cannot use the keys of Pulumi Cloud. The files are written
//! directly, because `pulumi config set` takes one process and one key derivation for each value.

use std::num::NonZeroU32;
use std::path::{Path, PathBuf};

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use denobridge_hosts::pulumi_state::Deployment;
use denobridge_pulumi::property_value::json::is_secret;
use ring::aead::{AES_256_GCM, Aad, LessSafeKey, Nonce, UnboundKey};
use serde_json::{Map, Value as Json, json};
use tempfile::TempDir;

use super::{PreviewStep, Stack, StackConfig, command, random_uuid, run_preview};
use crate::work_dir::private_temp_dir;
use crate::{Error, Result};

/// The organization of every stack in a local backend.
pub(super) const ORGANIZATION: &str = "organization";

/// Pulumi's number of iterations for deriving a key from a passphrase.
const PBKDF2_ITERATIONS: NonZeroU32 = NonZeroU32::new(1_000_000).unwrap();

pub(crate) struct ScratchBackend {
    dir: TempDir,
    passphrase: String,
    salt: [u8; 8],
    key: LessSafeKey,
}

impl ScratchBackend {
    pub(crate) fn new() -> Result<Self> {
        let passphrase = random_uuid();
        let salt = rand::random::<[u8; 8]>();

        let mut key = [0; 32];
        let algorithm = ring::pbkdf2::PBKDF2_HMAC_SHA256;
        ring::pbkdf2::derive(algorithm, PBKDF2_ITERATIONS, &salt, passphrase.as_bytes(), &mut key);
        let key = LessSafeKey::new(UnboundKey::new(&AES_256_GCM, &key).map_err(Error::new)?);

        let scratch = Self { dir: private_temp_dir()?, passphrase, salt, key };
        scratch.write_json(Path::new(".pulumi/meta.yaml"), &json!({"version": 1}))?;
        Ok(scratch)
    }

    fn write_json(&self, name: &Path, content: &Json) -> Result<PathBuf> {
        let path = self.dir.path().join(name);
        std::fs::create_dir_all(path.parent().unwrap_or(&path)).map_err(Error::io("write", &path))?;
        std::fs::write(&path, content.to_string()).map_err(Error::io("write", &path))?;
        Ok(path)
    }

    fn encrypt(&self, text: &str) -> Result<String> {
        let nonce = rand::random();
        let mut bytes = text.as_bytes().to_vec();
        self.key
            .seal_in_place_append_tag(Nonce::assume_unique_for_key(nonce), Aad::empty(), &mut bytes)
            .map_err(Error::new)?;

        Ok(format!("v1:{}:{}", STANDARD.encode(nonce), STANDARD.encode(bytes)))
    }

    /// Returns the salt, followed by a known string in encrypted form, which Pulumi uses to check the passphrase.
    fn encryption_salt(&self) -> Result<String> {
        Ok(format!("v1:{}:{}", STANDARD.encode(self.salt), self.encrypt("pulumi")?))
    }

    fn encrypt_secrets(&self, json: &mut Json) -> Result<()> {
        match json {
            Json::Object(secret) if is_secret(secret) => {
                let plaintext = secret.shift_remove("plaintext").unwrap_or_default();
                let ciphertext = self.encrypt(plaintext.as_str().unwrap_or("null"))?;
                secret.insert("ciphertext".to_owned(), ciphertext.into());
                Ok(())
            }
            Json::Object(entries) => entries.values_mut().try_for_each(|entry| self.encrypt_secrets(entry)),
            Json::Array(items) => items.iter_mut().try_for_each(|item| self.encrypt_secrets(item)),
            _ => Ok(()),
        }
    }

    /// Encrypts each string of a configuration value. Pulumi does not report which ones are secret, and would read an
    /// encrypted list or object as a string.
    fn encrypt_strings(&self, value: &Json) -> Result<Json> {
        match value {
            Json::String(text) => Ok(json!({"secure": self.encrypt(text)?})),
            Json::Array(items) => items.iter().map(|item| self.encrypt_strings(item)).collect(),
            Json::Object(fields) => {
                fields.iter().map(|(name, field)| Ok((name, self.encrypt_strings(field)?))).collect()
            }
            other => Ok(other.clone()),
        }
    }

    /// Adds a stack to the backend, encrypting the plaintext secrets in `deployment`.
    pub(crate) fn add_stack(&self, project: &str, stack: &str, deployment: &Deployment) -> Result<()> {
        let mut document = deployment.document().clone();
        let mut latest = document["deployment"].take();
        self.encrypt_secrets(&mut latest)?;
        latest["secrets_providers"] = json!({"type": "passphrase", "state": {"salt": self.encryption_salt()?}});

        let checkpoint = json!({"stack": format!("{ORGANIZATION}/{project}/{stack}"), "latest": latest});
        let file = json!({"version": document["version"], "features": document["features"], "checkpoint": checkpoint});

        let path = Path::new(".pulumi/stacks").join(project).join(format!("{stack}.json"));
        self.write_json(&path, &file)?;
        Ok(())
    }

    /// Copies the stack that a `StackReference` in `project` names.
    pub(crate) async fn add_referenced_stack(&self, from: &Stack<'_>, project: &str, name: &str) -> Result<()> {
        let (project, stack) = match name.split('/').collect::<Vec<_>>()[..] {
            [stack] | [ORGANIZATION, stack] => (project, stack),
            [ORGANIZATION, project, stack] => (project, stack),
            _ => {
                let reason = "the rehearsal's local backend cannot hold a stack of a Pulumi Cloud organization";
                return Err(Error::new(format!("The program has a `StackReference` to {name}, but {reason}")));
            }
        };

        // The export can fail if the stack's secrets use a different key. The preview then reports the missing stack.
        let Ok(Some(deployment)) = Stack::new(from.dir, name).export().await else { return Ok(()) };
        self.add_stack(project, stack, &deployment)
    }

    /// Previews the program of `stack` against the copy of that stack.
    pub(crate) async fn preview(
        &self,
        stack: &Stack<'_>,
        settings: &StackConfig,
        refreshes: bool,
    ) -> Result<Vec<PreviewStep>> {
        // The copy has its own passphrase, so write a configuration file with the secrets encrypted for it.
        let mut config = Map::new();
        for (key, setting) in settings {
            let value = match &setting.object_value {
                Some(structured) if setting.secret => self.encrypt_strings(structured)?,
                None if setting.secret => json!({"secure": self.encrypt(&setting.value)?}),
                Some(structured) => structured.clone(),
                None => setting.value.as_str().into(),
            };
            config.insert(key.clone(), value);
        }

        let file = self.write_json(
            Path::new("stack.json"),
            &json!({"encryptionsalt": self.encryption_salt()?, "config": config}),
        )?;

        // Refresh if the stack's settings or variables may select a different server than the objects were read from.
        let environment = stack.open_environment().await?;
        let refreshes = refreshes || stack.has_overridden_settings || !environment.is_empty();

        let backend = format!("file://{}", self.dir.path().display()).replace('\\', "/");
        let preview = command(stack.dir, "preview").args(["--stack", stack.short_name(), "--config-file"]);
        let preview = environment
            .apply(preview, self.dir.path())?
            .args([file])
            .env("PULUMI_BACKEND_URL", backend)
            .env("PULUMI_CONFIG_PASSPHRASE", &self.passphrase);
        run_preview(preview, refreshes).await
    }
}

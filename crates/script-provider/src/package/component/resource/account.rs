//! Keeps each object in the account that the provider settings with `x-replaces` selected.
//!
//! In another account, the stored ID can name someone else's object. Each object therefore records those settings.
//! The record holds hashes, because Terraform does not tell a provider which values are sensitive or ephemeral.

use std::collections::BTreeMap;

use denobridge_core::Diagnostic;
use denobridge_core::cty::{Marks, Value};
use denobridge_core::hinted::Hinted;
use denobridge_framework::{Context, PrivateData};
use denobridge_hosts::tool::Tool;
use sha2::{Digest as _, Sha256};

use super::super::PackageData;
use super::attribute;
use super::upgrade_spelling::without_nulls;
use crate::client::values;
use crate::lifecycle::private_data::{Entry, PRIVATE};
use crate::package::schema::{Property, Shape};

/// The variable that lists the settings whose new values replace the recorded ones.
pub(in crate::package) const ACCEPT_VARIABLE: &str = "DENOBRIDGE_ACCEPT_SETTINGS";
pub(super) const CHANGED_SUMMARY: &str = "A provider setting has changed";

/// The hash of each recorded setting, by its path in scripts.
type Hashes = BTreeMap<String, String>;

/// A provider setting that selects an account or a server, or one field of such a setting.
pub(in crate::package) struct AccountSetting {
    script_path: String,
    terraform_path: String,
    /// `None` if the value is unset or unknown.
    hash: Option<String>,
    is_secret: bool,
    /// Whether [`ACCEPT_VARIABLE`] lists the setting.
    pub(super) is_accepted: bool,
}

/// Returns the settings that select the account. `config` must have its defaults, and marks on its secrets.
pub(in crate::package) fn account_settings(
    properties: &[Property],
    config: &Value,
    accepted: &str,
) -> Vec<AccountSetting> {
    accept(collect_settings(properties, config, false), accepted)
}

/// Returns the settings in `names`, which a script's `net` permission has, unless they declare `x-replaces`.
pub(in crate::package) fn server_settings(
    properties: &[Property],
    names: &[String],
    config: &Value,
    accepted: &str,
) -> Vec<AccountSetting> {
    let selected = properties
        .iter()
        .filter(|property| names.iter().any(|name| **name == *property.script) && !property.metadata.declares_replaces);
    let settings = selected.flat_map(|property| collect_settings(std::slice::from_ref(property), config, true));
    accept(settings.collect(), accepted)
}

fn accept(mut settings: Vec<AccountSetting>, accepted: &str) -> Vec<AccountSetting> {
    for setting in &mut settings {
        setting.is_accepted = accepted
            .split(',')
            .map(str::trim)
            .any(|name| name == setting.terraform_path || name == setting.script_path);
    }
    settings
}

/// Lists the fields of an object separately, so that a secret, unknown or new field does not affect the others.
fn collect_settings(properties: &[Property], object: &Value, parent_replaces: bool) -> Vec<AccountSetting> {
    let mut settings = Vec::new();

    for property in properties {
        let value = attribute(object, &property.terraform);
        let replaces = parent_replaces || property.metadata.replaces;
        let has_secret_parent = object.marks() != Marks::NONE;

        if let Shape::Object(fields) = &property.shape {
            settings.extend(collect_settings(fields, value, replaces).into_iter().map(|field| AccountSetting {
                script_path: format!("{}.{}", property.script, field.script_path),
                terraform_path: format!("{}.{}", property.terraform, field.terraform_path),
                is_secret: has_secret_parent || field.is_secret,
                ..field
            }));
        } else if replaces {
            let is_set = value.is_wholly_known() && !value.is_null();

            // An optional field that a later version adds must not change the hash.
            let text = without_nulls(&values::to_json(value)).to_string();
            settings.push(AccountSetting {
                script_path: property.script.to_string(),
                terraform_path: property.terraform.to_string(),
                hash: is_set.then(|| hex::encode(Sha256::digest(text))),
                is_secret: has_secret_parent || value.marks_deep() != Marks::NONE,
                is_accepted: false,
            });
        }
    }
    settings
}

/// Fails if a setting differs from the object's record. An accepted value is recorded instead.
pub(super) fn check(context: &Context, state: &Value, private: &mut PrivateData) -> Result<(), Diagnostic> {
    // Terraform gives the private data of a replacement's plan to both its create and its delete, so the record stays.
    if state.is_null() {
        return Ok(());
    }

    let Some(data) = context.provider_data::<PackageData>() else { return Ok(()) };

    let changed = SettingsRecord::ACCOUNT.find_changed(&data.account, private);
    if changed.is_empty() {
        return Ok(());
    }
    if changed.iter().all(|setting| setting.is_accepted) {
        return SettingsRecord::ACCOUNT.store(&data.account, private);
    }

    let tool = data.scripts.ownership.tool();
    let message = format!(
        "The object was stored with another value of the provider setting `{}`, which is marked `x-replaces`. With \
         the new value, its ID could name someone else's object.",
        names(&changed, tool).join("` and `")
    );
    Err(Diagnostic::error(CHANGED_SUMMARY, Hinted::new(message).or_hint(accept_hint(&changed, tool)).spaced()))
}

/// Removes the records of the object that a create replaces.
pub(super) fn clear(private: &mut PrivateData) {
    PRIVATE.account_settings.remove(private);
    PRIVATE.server_settings.remove(private);
}

/// The entry of an object's private data that holds the [`Hashes`] of some settings.
pub(super) struct SettingsRecord(Entry<Hashes>);

impl SettingsRecord {
    pub(super) const ACCOUNT: Self = Self(PRIVATE.account_settings);
    pub(super) const SERVER: Self = Self(PRIVATE.server_settings);

    /// Returns the settings that are known, not secret, and recorded with another value.
    pub(super) fn find_changed<'s>(
        &self,
        settings: &'s [AccountSetting],
        private: &PrivateData,
    ) -> Vec<&'s AccountSetting> {
        let hashes = self.0.load_or_default(private);
        let differs = |setting: &&AccountSetting| {
            let pair = setting.hash.as_ref().zip(hashes.get(&setting.script_path));
            pair.is_some_and(|(current, recorded)| current != recorded)
        };
        settings.iter().filter(|setting| !setting.is_secret).filter(differs).collect()
    }

    /// Records `settings`. An unset or unknown setting keeps its entry, and a secret or unlisted one loses it.
    pub(super) fn store(&self, settings: &[AccountSetting], private: &mut PrivateData) -> Result<(), Diagnostic> {
        let previous = self.0.load_or_default(private);

        let mut hashes = Hashes::new();
        for setting in settings.iter().filter(|setting| !setting.is_secret) {
            if let Some(hash) = setting.hash.as_ref().or(previous.get(&setting.script_path)) {
                hashes.insert(setting.script_path.clone(), hash.clone());
            }
        }

        self.0.store_or_remove(private, &hashes)
    }
}

/// Returns the names by which the users of `tool` know the settings.
pub(super) fn names<'s>(settings: &[&'s AccountSetting], tool: Tool) -> Vec<&'s str> {
    let name = |setting: &&'s AccountSetting| {
        if tool == Tool::Pulumi { &*setting.script_path } else { &*setting.terraform_path }
    };
    settings.iter().map(name).collect()
}

/// Returns the ways out of a refusal for the `changed` settings.
pub(super) fn accept_hint(changed: &[&AccountSetting], tool: Tool) -> String {
    let (remove, refresh) = match tool {
        Tool::Pulumi => ("pulumi state delete", "pulumi refresh --run-program"),
        Tool::Terraform => ("terraform state rm", "terraform apply -refresh-only"),
        Tool::OpenTofu => ("tofu state rm", "tofu apply -refresh-only"),
    };
    format!(
        "restore the previous value, or remove the object from the state with `{remove}`. If the new value selects \
         the same object, run `{refresh}` once with {ACCEPT_VARIABLE}={}",
        names(changed, tool).join(",")
    )
}

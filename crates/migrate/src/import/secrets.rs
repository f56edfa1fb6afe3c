//! Collects the secrets of the objects, which generated code and reports must not contain.

use std::collections::BTreeSet;

use denobridge_core::cty::{Value, ValueKind};
use denobridge_core::mask::{Secrets, is_long};
use denobridge_core::schema::Block;
use denobridge_pulumi::conversion::{Converter, ImportKey};
use serde_json::Value as Json;

use super::managed::ManagedObjects;
use super::{VerifiedObject, text_attribute};
use crate::console::Console;
use crate::credentials::{
    can_be_credential, find_in_text, has_secret_suffix, is_credential_label, is_credential_name, is_pair_value,
};

/// The maximum length of a name part. A longer run of lowercase words is treated as a passphrase.
const MAX_NAME_PART_LENGTH: usize = 15;

/// Registers the secrets of the new and the managed objects.
///
/// A provider marks every value of a parameter store as sensitive, even a region or a bucket's name. Such a value stays
/// a variable in its own resource. If it is also part of a new object's ID, it is public, and its copies stay literals.
pub(super) fn register(
    resources: &[VerifiedObject],
    managed: &ManagedObjects,
    converter: &Converter,
    console: &mut Console,
) {
    let mut secrets: BTreeSet<_> = managed.secrets.iter().filter(|secret| is_long(secret)).cloned().collect();
    let new = resources.iter().map(|resource| (resource.type_name(), &resource.state.value));
    let existing = managed.objects().map(|object| (&*object.type_name, &object.value));
    for (type_name, value) in new.chain(existing) {
        // A state can contain objects of other providers, for which no schema is available.
        let resource = converter.resource_type(type_name).ok();
        let block = resource.as_ref().and_then(|resource| resource.block().ok());

        let mut declared = block.map(|block| Secrets::of(block, value)).unwrap_or_default();
        declared.add_marked(value);
        collect(value, &declared, &mut secrets);
    }

    let mut public = Vec::new();
    for resource in resources {
        match &resource.key {
            ImportKey::Id(id) => public.push(id.as_str()),
            ImportKey::Identity(fields) => public.extend(fields.values().filter_map(|value| value.as_str())),
        }
        for attribute in ["id", "arn"] {
            if let Some(id) = resource.text(attribute) {
                public.push(id);
            }
        }
    }

    let mut matcher = Secrets::default();
    for secret in &secrets {
        matcher.add_text(secret);
    }

    // Register only the secrets that appear in no public ID.
    let revealing_ids: BTreeSet<_> = public.iter().filter(|id| matcher.contains(id)).collect();
    for secret in &secrets {
        if !revealing_ids.iter().any(|id| id.contains(secret)) {
            console.secrets.add_text(secret);
        }
    }
}

/// Returns the secret that an object's import ID would reveal. An ordinary word inside an ID is more likely a part of a
/// name.
pub(super) fn find_in_import_id(key: &ImportKey, block: &Block, state: &Value) -> Option<String> {
    let declared = Secrets::of(block, state);
    let mut secrets = BTreeSet::new();
    collect(state, &declared, &mut secrets);
    secrets.retain(|secret| declared.is_secret(secret) && !is_name_part(secret));

    let import_id = if let ImportKey::Id(id) = key { Some(id.as_str()) } else { None };
    import_id.into_iter().chain(text_attribute(state, "id")).find_map(|id| {
        if declared.is_secret(id) {
            return Some(id.to_owned());
        }
        if let Some(secret) = secrets.iter().find(|secret| id.contains(*secret)) {
            return Some(secret.clone());
        }
        find_in_text(id).into_iter().find(|credential| is_long(credential))
    })
}

/// Returns `true` if `text` is one or two short lowercase words.
fn is_name_part(text: &str) -> bool {
    let letters = text.replacen('-', "", 1);
    text.len() <= MAX_NAME_PART_LENGTH && letters.chars().all(|letter| letter.is_ascii_lowercase())
}

/// Collects the long strings that the schema declares as sensitive, or whose name or form suggests a secret.
fn collect(value: &Value, declared: &Secrets, out: &mut BTreeSet<String>) {
    let mut secrets: Vec<_> = named_credentials(value).into_iter().map(str::to_owned).collect();

    if let Some(text) = value.as_str() {
        secrets.extend(find_in_text(text));
        if declared.is_secret(text) {
            secrets.push(text.to_owned());
            secrets.extend(document_strings(text));
        }
    }

    out.extend(secrets.into_iter().filter(|secret| is_long(secret)));
    for child in value.children() {
        collect(child, declared, out);
    }
}

/// Returns the top-level strings of a JSON document, since the fields of a secret document can be copied individually.
fn document_strings(text: &str) -> Vec<String> {
    let values = match serde_json::from_str(text) {
        Ok(Json::Object(fields)) => fields.into_values().collect(),
        Ok(Json::Array(items)) => items,
        _ => Vec::new(),
    };
    values.iter().filter_map(Json::as_str).map(str::to_owned).collect()
}

/// Returns the strings of a map or an object that are stored under the name of a credential.
fn named_credentials(value: &Value) -> Vec<&str> {
    let Some(entries) = value.as_entries() else { return Vec::new() };
    let is_map = matches!(value.kind(), ValueKind::Map(..));
    let is_pair = entries.iter().any(|(name, label)| is_credential_label(name, label.as_str()));

    let mut secrets = Vec::new();
    for (name, entry) in entries {
        // Object attributes get the stricter test, since their schema already marks most credentials.
        let has_credential_name = if is_map { is_credential_name(name) } else { has_secret_suffix(name) };
        let is_labeled_value = is_pair && is_pair_value(name);
        if !has_credential_name && !is_labeled_value {
            continue;
        }

        if let Some(text) = entry.as_str() {
            secrets.push(text);
        }

        // A labeled value can also be a list, as in `{ name = "API_TOKEN", values = [...] }`.
        if !has_credential_name {
            secrets.extend(entry.children().filter_map(Value::as_str));
        }
    }

    secrets.retain(|text| can_be_credential(text));
    secrets
}

#[cfg(test)]
mod tests {
    use denobridge_core::cty::json;
    use serde_json::json as literal;

    use super::*;

    #[test]
    fn passphrases_are_not_name_parts() {
        assert!(is_name_part("production") && is_name_part("my-bucket"));
        assert!(!is_name_part("red-fox-runs") && !is_name_part("correcthorsebattery"));
    }

    #[test]
    fn finds_unmarked_secrets() {
        let object = literal!({
            "variables": [{"name": "API_TOKEN", "value": "in-a-pair"}, {"name": "MODE", "value": "ordinary"}],
            "document": literal!({"dbPassword": "in-a-key", "token.example.com:sub": "ordinary"}).to_string(),
            "url": "postgres://app:in-a-url@host/db",
            "arguments": ["host=db password=in-a-string user=ordinary", "--token=$ORDINARY"],
            "file": "database:\n  password: 'in-a-line'\n  host = ordinary\nRotates the token: ordinary",
            "header": {"http_header_name": "X-Origin-Secret", "values": ["in-a-list"]},
            "token_type": "ordinary",
            "admin_secret": "arn:aws:ordinary",
        });
        let mut secrets = BTreeSet::new();
        collect(&json::from_json(&object, &json::implied_type(&object)).unwrap(), &Secrets::default(), &mut secrets);
        assert_eq!(
            Vec::from_iter(secrets),
            ["in-a-key", "in-a-line", "in-a-list", "in-a-pair", "in-a-string", "in-a-url"]
        );
    }
}

//! Collects the secrets of the objects, which generated code and reports must not contain.

use std::collections::BTreeSet;

use denobridge_core::cty::{Value, ValueKind, json};
use denobridge_core::mask::{Secrets, is_long, names_a_secret};
use denobridge_core::schema::Block;
use denobridge_pulumi::conversion::{Converter, ImportKey};

use super::managed::ManagedObjects;
use super::{Resource, text_attribute};
use crate::console::Console;

/// Registers the secrets of the new and the managed objects.
///
/// A provider marks every value of a parameter store as sensitive, even a region or a bucket's name. Such a value stays a
/// variable in its own resource. If it is also part of a new object's ID, it is public, and its copies stay literals.
pub(super) fn register(resources: &[Resource], managed: &ManagedObjects, converter: &Converter, console: &mut Console) {
    let (mut texts, mut public) =
        (BTreeSet::from_iter(managed.secrets.iter().filter(|it| is_long(it)).cloned()), Vec::new());
    let new = resources.iter().map(|it| (it.type_name(), &it.state.value));
    for (type_name, value) in new.chain(managed.objects().map(|it| (&*it.type_name, &it.value))) {
        // A state can have the objects of other providers.
        let resource = converter.resource_type(type_name).ok();
        let mut declared = resource.and_then(|it| Some(Secrets::of(it.block().ok()?, value))).unwrap_or_default();
        declared.add_marked(value);
        collect(value, &declared, &mut texts);
    }
    for resource in resources {
        match &resource.key {
            ImportKey::Id(id) => public.push(id.as_str()),
            ImportKey::Identity(fields) => public.extend(fields.values().filter_map(|value| value.as_str())),
        }
        public.extend(resource.text("id").into_iter().chain(resource.text("arn")));
    }
    let mut all = Secrets::default();
    texts.iter().for_each(|text| all.add_text(text));
    for id in public.iter().filter(|id| all.contains(id)).collect::<BTreeSet<_>>() {
        texts.retain(|text| !id.contains(text));
    }
    texts.iter().for_each(|text| console.secrets.add_text(text));
}

/// The secret that an object's import ID would reveal. An ordinary word inside an ID is more likely a part of a name.
pub(super) fn find_in_import_id(key: &ImportKey, block: &Block, state: &Value) -> Option<String> {
    let (declared, mut secrets) = (Secrets::of(block, state), BTreeSet::new());
    collect(state, &declared, &mut secrets);
    let given = if let ImportKey::Id(id) = key { Some(id.as_str()) } else { None };
    let is_word = |secret: &str| secret.chars().all(|it| it.is_ascii_lowercase() || it == '-');
    given.into_iter().chain(text_attribute(state, "id")).find_map(|id| {
        let inside = || secrets.iter().find(|it| declared.is_secret(it) && !is_word(it) && id.contains(*it)).cloned();
        declared.is_secret(id).then(|| id.to_owned()).or_else(inside)
    })
}

/// Collects the long strings that the schema declares as sensitive, or whose name or form suggests a secret.
fn collect(value: &Value, declared: &Secrets, found: &mut BTreeSet<String>) {
    let mut suspected = Vec::new();
    if let Some(text) = value.as_str() {
        found.extend((is_long(text) && declared.is_secret(text)).then(|| text.to_owned()));
        suspected.extend(url_password(text).into_iter().chain(assigned_secrets(text)));
        let document = Some(text).filter(|it| it.starts_with(['{', '['])).and_then(|it| serde_json::from_str(it).ok());
        if let Some(document) = document.and_then(|it| json::from_json(&it, &json::implied_type(&it)).ok()) {
            collect(&document, &Secrets::default(), found);
            // The values of a secret document can have copies too.
            if declared.is_secret(text) {
                found.extend(document.children().filter_map(Value::as_str).filter(|it| is_long(it)).map(str::to_owned));
            }
        }
    }
    let is_map = matches!(value.kind(), ValueKind::Map(..));
    let entries = || value.as_entries().into_iter().flatten();
    // Environment variables and HTTP headers are often pairs.
    let is_label = |name: &str| ["name", "key"].iter().any(|word| name.to_lowercase().ends_with(word));
    let is_pair = entries().any(|(name, label)| is_label(name) && label.as_str().is_some_and(names_a_secret));
    for (name, entry) in entries() {
        // Attributes and JSON keys such as `token_type` only describe a secret.
        let is_named = if is_map { names_a_secret(name) } else { ends_with_secret_word(name) };
        suspected.extend(entry.as_str().filter(|_| is_named));
        if is_pair && matches!(name.to_lowercase().as_str(), "value" | "values") {
            suspected.extend([entry].into_iter().chain(entry.children()).filter_map(Value::as_str));
        }
    }
    found.extend(suspected.into_iter().filter(|text| is_long(text) && !text.starts_with("arn:")).map(str::to_owned));
    value.children().for_each(|child| collect(child, declared, found));
}

fn ends_with_secret_word(name: &str) -> bool {
    let name = name.to_lowercase().replace(['_', '-'], "");
    ["password", "pwd", "secret", "token", "apikey", "privatekey"].iter().any(|word| name.ends_with(word))
}

/// The values in connection strings, arguments and configuration files, such as `password=VALUE` or `token: VALUE`.
fn assigned_secrets(text: &str) -> impl Iterator<Item = &str> {
    let assignments = text.split([' ', '\n', ';', '&', '?', ',']).filter_map(|word| word.split_once('='));
    let lines = text.lines().filter_map(|line| line.split_once(": ").or_else(|| line.split_once(" = ")));
    let assignments =
        assignments.chain(lines.filter(|(name, _)| !name.trim_start_matches([' ', '-']).trim().contains(' ')));
    let values = assignments.filter(|(name, _)| ends_with_secret_word(name.trim())).map(|(_, value)| value.trim());
    let values = values.filter_map(|value| value.trim_start_matches(['"', '\'', '\\']).split(['"', '\'', '\\']).next());
    // A placeholder is no secret.
    values.filter(|value| !value.starts_with(['$', '{']))
}

fn url_password(text: &str) -> Option<&str> {
    let authority = text.split_once("://")?.1.split(['/', ' ', '"', '\n']).next()?;
    Some(authority.rsplit_once('@')?.0.split_once(':')?.1)
}

#[cfg(test)]
mod tests {
    use serde_json::json as literal;

    use super::*;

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
        let mut found = BTreeSet::new();
        collect(&json::from_json(&object, &json::implied_type(&object)).unwrap(), &Secrets::default(), &mut found);
        assert_eq!(
            Vec::from_iter(found),
            ["in-a-key", "in-a-line", "in-a-list", "in-a-pair", "in-a-string", "in-a-url"]
        );
    }
}

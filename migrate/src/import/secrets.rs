//! Collects the secrets of the objects, which generated code and reports must not contain.

use std::collections::BTreeSet;

use denobridge_core::cty::{Value, ValueKind, json};
use denobridge_core::mask::{Secrets, is_long, names_a_secret};
use denobridge_pulumi::conversion::{Converter, ImportKey};

use super::report::ImportReport;
use super::{Resource, text_attribute};
use crate::Result;
use crate::console::Console;

/// Registers the secrets, and leaves out each object whose import ID would reveal its own secret.
///
/// A provider marks every value of a parameter store as sensitive, even a region or a bucket's name. Such a value stays a
/// variable in its own resource. If it is also part of another object's ID, it is public, and its copies stay literals.
pub(super) fn register(
    resources: &mut Vec<Resource>,
    converter: &Converter,
    report: &mut ImportReport,
    console: &mut Console,
) -> Result<()> {
    let (mut texts, mut public) = (BTreeSet::new(), Vec::new());
    for resource in std::mem::take(resources) {
        let declared = Secrets::of(converter.resource_type(resource.type_name())?.block()?, &resource.state.value);
        let mut own = BTreeSet::new();
        collect(&resource.state.value, &declared, &mut own);
        let ids: Vec<_> = match &resource.key {
            ImportKey::Id(id) => vec![id.as_str()],
            ImportKey::Identity(fields) => fields.values().filter_map(|value| value.as_str()).collect(),
        };
        if own.iter().any(|secret| declared.is_secret(secret) && is_in_import_id(secret, &resource)) {
            own.iter().for_each(|secret| console.secrets.add_text(secret));
            report.add_left_out(&resource.candidate, "its import ID contains a secret");
            continue;
        }
        public.extend(ids.into_iter().chain(resource.text("id")).chain(resource.text("arn")).map(str::to_owned));
        texts.extend(own);
        resources.push(resource);
    }
    let mut all = Secrets::default();
    texts.iter().for_each(|text| all.add_text(text));
    for id in public.iter().filter(|id| all.contains(id)).collect::<BTreeSet<_>>() {
        texts.retain(|text| !id.contains(text));
    }
    texts.iter().for_each(|text| console.secrets.add_text(text));
    Ok(())
}

/// An ordinary word inside an ID is more likely a part of the object's name.
fn is_in_import_id(secret: &str, resource: &Resource) -> bool {
    let is_word = secret.chars().all(|it| it.is_ascii_lowercase() || it == '-');
    let given = if let ImportKey::Id(id) = &resource.key { Some(id.as_str()) } else { None };
    given.into_iter().chain(resource.text("id")).any(|id| id == secret || (!is_word && id.contains(secret)))
}

/// Collects the long strings that the schema declares as sensitive, or whose name or form suggests a secret.
fn collect(value: &Value, declared: &Secrets, found: &mut BTreeSet<String>) {
    let mut suspected = Vec::new();
    if let Some(text) = value.as_str() {
        found.extend((is_long(text) && declared.is_secret(text)).then(|| text.to_owned()));
        suspected.extend(url_password(text));
        let document = Some(text).filter(|it| it.starts_with(['{', '['])).and_then(|it| serde_json::from_str(it).ok());
        if let Some(document) = document.and_then(|it| json::from_json(&it, &json::implied_type(&it)).ok()) {
            collect(&document, &Secrets::default(), found);
        }
    }
    let is_map = matches!(value.kind(), ValueKind::Map(..));
    for (name, entry) in value.as_entries().into_iter().flatten() {
        // Environment variables are often pairs.
        let label = ["name", "key", "Name", "Key"].into_iter().find_map(|key| text_attribute(value, key));
        let is_pair = name.eq_ignore_ascii_case("value") && label.is_some_and(names_a_secret);
        // Attributes and JSON keys such as `token_type` only describe a secret.
        let is_named = if is_map { names_a_secret(name) } else { ends_with_secret_word(name) };
        suspected.extend(entry.as_str().filter(|_| is_pair || is_named));
    }
    found.extend(suspected.into_iter().filter(|text| is_long(text) && !text.starts_with("arn:")).map(str::to_owned));
    value.children().for_each(|child| collect(child, declared, found));
}

fn ends_with_secret_word(name: &str) -> bool {
    let name = name.to_lowercase().replace(['_', '-'], "");
    ["password", "secret", "token", "apikey", "privatekey"].iter().any(|word| name.ends_with(word))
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
            "token_type": "ordinary",
            "admin_secret": "arn:aws:ordinary",
        });
        let mut found = BTreeSet::new();
        collect(&json::from_json(&object, &json::implied_type(&object)).unwrap(), &Secrets::default(), &mut found);
        assert_eq!(Vec::from_iter(found), ["in-a-key", "in-a-pair", "in-a-url"]);
    }
}

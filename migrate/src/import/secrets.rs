//! Collects the secrets of the objects, which generated code and reports must not contain.

use std::collections::BTreeSet;

use denobridge_core::cty::{Value, ValueKind};
use denobridge_core::mask::{Secrets, is_long, names_a_secret};
use denobridge_pulumi::conversion::{Converter, ImportKey};

use super::Resource;
use super::report::ImportReport;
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
        let is_word = |text: &str| text.chars().all(|it| it.is_ascii_lowercase() || it == '-');
        let is_revealed = |secret: &&String| {
            declared.is_secret(secret)
                && resource
                    .text("id")
                    .into_iter()
                    .chain(ids.iter().copied().filter(|_| matches!(resource.key, ImportKey::Id(_))))
                    .any(|id| id == *secret || (id.contains(*secret) && !is_word(secret)))
        };
        if own.iter().any(|secret| is_revealed(&secret)) {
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

/// Collects the long strings that the schema declares as sensitive, or whose map key suggests a secret.
fn collect(value: &Value, declared: &Secrets, found: &mut BTreeSet<String>) {
    found.extend(value.as_str().filter(|text| is_long(text) && declared.is_secret(text)).map(str::to_owned));
    if let ValueKind::Map(_, entries) = value.kind() {
        let named = entries.iter().filter(|(key, _)| names_a_secret(key)).filter_map(|(_, entry)| entry.as_str());
        found.extend(named.filter(|text| is_long(text)).map(str::to_owned));
    }
    value.children().for_each(|child| collect(child, declared, found));
}

//! Suggests a refresh if a resource keeps an entry that was removed from its provider's settings.
//!
//! Some providers only notice the removal of their last default tag when they read an object.

use std::collections::BTreeSet;

use denobridge_core::hinted::Hinted;

use super::settings::{decoded_setting, is_engine_key};
use crate::deployment::RefreshStatus;
use crate::deployment::settings::SettingEntry;
use crate::property_value::{PropertyMap, PropertyValue};
use crate::request::EngineRequest;
use crate::resource::ResourceEdit;

fn has_entry(properties: &PropertyMap, entry: &SettingEntry) -> bool {
    properties.values().flat_map(string_entries).any(|(key, value)| key == entry.key && value == entry.value)
}

/// Returns the entries of the `old` settings that the `new` ones lack.
pub(super) fn removed_entries(old: &PropertyMap, new: &PropertyMap) -> BTreeSet<SettingEntry> {
    &setting_entries(old) - &setting_entries(new)
}

fn setting_entries(settings: &PropertyMap) -> BTreeSet<SettingEntry> {
    let mut entries = BTreeSet::new();

    for (name, setting) in settings.iter().filter(|(name, _)| !is_engine_key(name)) {
        for (key, value) in string_entries(&decoded_setting(setting.plain())) {
            entries.insert(SettingEntry { setting: name.clone(), key: key.to_owned(), value: value.to_owned() });
        }
    }

    entries
}

/// Returns the keys and values of the strings in objects, at every depth.
fn string_entries(value: &PropertyValue) -> Vec<(&str, &str)> {
    let mut entries: Vec<_> = value.plain().children().flat_map(string_entries).collect();

    if let PropertyValue::Object(fields) = value.plain() {
        for (key, field) in fields {
            if let PropertyValue::String(text) = field.plain() {
                entries.push((key, text));
            }
        }
    }

    entries
}

/// Checks a resource whose diff is empty. Warns once for each setting of a provider instance.
pub(super) async fn warn_about_removed_settings(request: &EngineRequest, edit: &ResourceEdit<'_>) {
    let is_read = request.package.options.refresh_before_update || request.progress().refresh == RefreshStatus::Done;
    if is_read || !request.is_bridged() || request.is_unconfigured() {
        return;
    }

    let message = {
        let provider = request.deployment.provider_progress();
        let is_kept = |entry: &&SettingEntry| has_entry(edit.outputs, entry) && !has_entry(edit.inputs, entry);
        let Some(entry) = provider.removed_entries.iter().find(is_kept) else { return };

        format!(
            "existing resources still have a value that was removed from `{}` of the {} provider {:?}.",
            entry.setting, request.package.served.name, provider.name
        )
    };

    let hint = "to remove it, run `pulumi up --refresh` after this update";
    request.engine_log().warn_once("", Hinted::new(message).or_hint(hint));
    request.flush_log().await;
}

#[cfg(test)]
mod tests {
    use super::*;

    fn settings(region: &str, default_tags: &str) -> PropertyMap {
        [("region".to_owned(), region.into()), ("defaultTags".to_owned(), default_tags.into())].into()
    }

    #[test]
    fn finds_only_removed_nested_entries() {
        let untagged = settings("east", "{}");
        let tagged = settings("west", r#"{"tags":{"team":"payments"}}"#);
        let tag = SettingEntry { setting: "defaultTags".into(), key: "team".into(), value: "payments".into() };

        assert_eq!(removed_entries(&tagged, &untagged), [tag].into());
        assert_eq!(removed_entries(&untagged, &tagged), [].into());
    }
}

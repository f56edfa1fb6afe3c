//! Warns about unknown names in `--include` and `--exclude`.
//!
//! The Go plugin ignores them, so they are not errors. Without a warning, a typo would silently omit a component.

use denobridge_core::Call;
use denobridge_core::call::LogLevel;
use denobridge_core::hinted::Hinted;
use denobridge_core::provider::Provider as _;
use denobridge_core::schema::{SchemaCatalog, SchemaKind};
use denobridge_core::suggest::similar;
use denobridge_sdk_gen::matches_filter;
use denobridge_terraform::ExternalProvider;

use super::PackageSettings;

/// Warns about names that the provider does not define. Schema errors are reported during package generation.
pub(super) async fn warn_unknown_names(call: &Call, plugin: &str, provider: &ExternalProvider, view: &PackageSettings) {
    if view.includes.is_empty() && view.excludes.is_empty() {
        return;
    }

    let Ok(catalog) = provider.schema_catalog(call).await else { return };
    for notice in unknown_name_warnings(&catalog, view) {
        call.log(LogLevel::Warn, plugin, &notice);
    }
}

fn unknown_name_warnings(catalog: &SchemaCatalog, view: &PackageSettings) -> Vec<String> {
    let names: Vec<&str> = catalog
        .names(SchemaKind::Resource)
        .chain(catalog.names(SchemaKind::DataSource))
        .chain(catalog.functions().keys())
        .chain(catalog.names(SchemaKind::EphemeralResource))
        .chain(catalog.names(SchemaKind::Action))
        .chain(catalog.names(SchemaKind::ListResource))
        .map(|name| &**name)
        .collect();

    let mut warnings = Vec::new();
    for (option, filters) in [("--include", &view.includes), ("--exclude", &view.excludes)] {
        for filter in filters {
            if names.iter().any(|name| matches_filter(filter, name)) {
                continue;
            }

            let message = format!("ignoring {option} {filter}: not found in the provider schema");
            let hint = similar(filter, names.iter().copied()).map(|name| format!("did you mean {name}?"));
            warnings.push(Hinted::new(message).or_optional_hint(hint).to_string());
        }
    }

    warnings
}

#[cfg(test)]
mod tests {
    use denobridge_core::schema::{ProviderSchema, Schema};

    use super::*;

    #[test]
    fn warns_about_undefined_names() {
        let mut schema = ProviderSchema::default();
        schema.resources.insert("time_static".into(), Schema::default());
        schema.data_sources.insert("time_zone".into(), Schema::default());
        let names = |names: &[&str]| names.iter().map(|name| (*name).to_owned()).collect();
        let view = PackageSettings {
            includes: names(&["time_static", "time_z*", "time_statik"]),
            excludes: names(&["other"]),
            ..PackageSettings::default()
        };
        assert_eq!(
            unknown_name_warnings(&schema.into(), &view),
            [
                "ignoring --include time_statik: not found in the provider schema\nhint: did you mean time_static?",
                "ignoring --exclude other: not found in the provider schema"
            ]
        );
    }
}

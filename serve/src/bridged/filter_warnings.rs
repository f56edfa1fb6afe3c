//! Warns about unknown names in `--include` and `--exclude`.
//!
//! The Go plugin ignores them, so they are not errors. Without a warning, a typo would silently omit a component.

use denobridge_core::Call;
use denobridge_core::call::LogLevel;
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
    let known: Vec<&str> = catalog
        .names(SchemaKind::Resource)
        .chain(catalog.names(SchemaKind::DataSource))
        .chain(catalog.functions().keys())
        .chain(catalog.names(SchemaKind::EphemeralResource))
        .chain(catalog.names(SchemaKind::Action))
        .chain(catalog.names(SchemaKind::ListResource))
        .map(|name| &**name)
        .collect();
    let given = [("--include", &view.includes), ("--exclude", &view.excludes)];
    let named = given.into_iter().flat_map(|(option, names)| names.iter().map(move |name| (option, name)));
    let unknown = named.filter(|(_, name)| !known.iter().any(|known| matches_filter(name, known)));
    let notice = |(option, name): (&str, &String)| {
        let hint = similar(name, known.iter().copied()).map(|known| format!("\nhint: did you mean {known}?"));
        format!("ignoring {option} {name}: not found in the provider schema{}", hint.unwrap_or_default())
    };
    unknown.map(notice).collect()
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

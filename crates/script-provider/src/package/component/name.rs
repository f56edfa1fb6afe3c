//! Derives the names of components.

use denobridge_sdk_gen::{ComponentKind, native};

use crate::package::names::{camel_case, pascal_case, snake_case};
use crate::package::{Description, Kind, ProviderError};

/// The names of a component.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(in crate::package) struct ComponentName {
    pub kind: ComponentKind,
    /// The Terraform type name, such as `infra_storage_bucket`.
    pub terraform: String,
    /// The last part of the Pulumi token, such as `StorageBucket` or `getZone`.
    pub pulumi: String,
    /// The base name in PascalCase: `StorageBucket`, `Zone`.
    pub noun: String,
}

impl ComponentName {
    /// Returns the names of a script's component. `prefix` is the package's Terraform type prefix.
    pub(crate) fn new(file: &str, description: &Description, prefix: &str) -> Result<Self, ProviderError> {
        let (kind, verb) = match description.kind {
            Kind::Resource => (ComponentKind::Resource, None),
            Kind::Datasource => (ComponentKind::DataSource, Some("Get")),
            Kind::Ephemeral => (ComponentKind::EphemeralResource, Some("Open")),
            Kind::Action => (ComponentKind::Action, None),
            Kind::Function => (ComponentKind::Function, None),
        };

        // Drop a leading verb, so that `getZone` and `zone` name the same data source.
        let declared = description.name.as_deref().unwrap_or_else(|| file_stem(file));
        let name = pascal_case(declared);
        let noun = verb.and_then(|verb| strip_verb(&name, verb)).unwrap_or(&name).to_owned();

        let invalid_name =
            || ProviderError::Name { file: file.to_owned(), kind: kind_name(kind), name: declared.to_owned() };
        if !declared.is_ascii() || !noun.starts_with(|first: char| first.is_ascii_alphabetic()) {
            return Err(invalid_name());
        }
        let snake = snake_case(&noun).ok_or_else(invalid_name)?;

        let pulumi = match kind {
            ComponentKind::DataSource => format!("get{noun}"),
            ComponentKind::EphemeralResource => format!("open{noun}"),
            ComponentKind::ListResource => format!("list{noun}"),
            ComponentKind::Action if noun.ends_with("Action") => noun.clone(),
            ComponentKind::Action => format!("{noun}Action"),
            ComponentKind::Resource | ComponentKind::Function => noun.clone(),
        };
        let pulumi = native::free_name(kind, pulumi);

        Ok(Self { kind, terraform: format!("{prefix}_{snake}"), pulumi, noun })
    }

    /// Returns the names of the corresponding list resource.
    pub(crate) fn to_list_name(&self) -> Self {
        Self { kind: ComponentKind::ListResource, pulumi: format!("list{}", self.noun), ..self.clone() }
    }

    /// Returns the start that all Terraform types of the package share, such as `infra_`.
    pub(crate) fn package_prefix(&self) -> &str {
        let (noun, _) = self.prefixes();
        self.terraform.strip_suffix(&noun).unwrap_or(&self.terraform)
    }

    /// Returns the prefixes for reserved attribute names in Terraform and in Pulumi.
    pub(crate) fn prefixes(&self) -> (String, String) {
        let snake = snake_case(&self.noun).unwrap_or_default();
        let camel = camel_case(&snake);
        (snake, camel)
    }
}

/// Returns the name of a component kind in messages.
pub(in crate::package) fn kind_name(kind: ComponentKind) -> &'static str {
    match kind {
        ComponentKind::Resource => "resource",
        ComponentKind::DataSource => "data source",
        ComponentKind::EphemeralResource => "ephemeral resource",
        ComponentKind::Function => "function",
        ComponentKind::Action => "action",
        ComponentKind::ListResource => "list resource",
    }
}

/// Returns a file name without directories or extensions.
fn file_stem(file: &str) -> &str {
    let name = file.rsplit('/').next().unwrap_or(file);
    name.split('.').next().unwrap_or(name)
}

/// Strips a leading verb from a PascalCase name: `GetZone` becomes `Zone`, but `Getaway` and `Get` do not match.
fn strip_verb<'n>(name: &'n str, verb: &str) -> Option<&'n str> {
    name.strip_prefix(verb).filter(|rest| rest.starts_with(|first: char| first.is_ascii_uppercase()))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn derive_names(file: &str, kind: Kind, name: Option<&str>) -> Option<(String, String)> {
        let mut description: Description = serde_json::from_value(serde_json::json!({ "kind": "resource" })).unwrap();
        (description.kind, description.name) = (kind, name.map(str::to_owned));
        let name = ComponentName::new(file, &description, "my_infra").ok()?;
        Some((name.terraform, name.pulumi))
    }

    #[test]
    fn derives_name_from_schema_or_file() {
        let cases = [
            ("bucket.ts", Kind::Resource, None, "my_infra_bucket", "Bucket"),
            ("storage/web-server.mts", Kind::Resource, None, "my_infra_web_server", "WebServer"),
            ("a.ts", Kind::Resource, Some("DNSRecord"), "my_infra_dns_record", "DNSRecord"),
            ("get_zone.ts", Kind::Datasource, None, "my_infra_zone", "getZone"),
            ("zone.ts", Kind::Datasource, None, "my_infra_zone", "getZone"),
            ("getaway.ts", Kind::Datasource, None, "my_infra_getaway", "getGetaway"),
            ("get.ts", Kind::Datasource, None, "my_infra_get", "getGet"),
            ("a.ts", Kind::Datasource, Some("getZone"), "my_infra_zone", "getZone"),
            ("open_session.ts", Kind::Ephemeral, None, "my_infra_session", "openSession"),
            ("get_bucket.ts", Kind::Resource, None, "my_infra_get_bucket", "GetBucket"),
            ("restart.ts", Kind::Action, None, "my_infra_restart", "RestartAction"),
            ("restart_action.ts", Kind::Action, None, "my_infra_restart_action", "RestartAction"),
            ("provider.ts", Kind::Resource, None, "my_infra_provider", "ProviderResource"),
            ("config.ts", Kind::Resource, None, "my_infra_config", "ConfigResource"),
            ("config.ts", Kind::Datasource, None, "my_infra_config", "getConfig"),
        ];
        for (file, kind, given, terraform, pulumi) in cases {
            let found = derive_names(file, kind, given);
            assert_eq!(found, Some((terraform.to_owned(), pulumi.to_owned())), "{file} {given:?}");
        }
    }

    #[test]
    fn rejects_invalid_names() {
        for given in ["9lives", "größe", ""] {
            assert_eq!(derive_names("a.ts", Kind::Resource, Some(given)), None, "{given:?}");
        }
    }
}

//! The `protect` option of the resources in the stack of the running `pulumi` command.

use std::collections::{BTreeSet, HashMap, HashSet};

use denobridge_core::hinted::Hinted;

use super::pulumi::{is_managed, read_entries};
use crate::pulumi_state::{EntrySummary, urn_token};

/// The text that identifies a plugin's warning about a protected resource. Pulumi's events have no field for a kind.
pub const PROTECT_MARK: &str = "has `protect`, and depends on";

/// The protected resources of a stack.
#[derive(Debug, Default)]
pub struct Protection {
    protected: HashSet<String>,
    /// For each URN, the nearest protected resource that uses it through a chain of inputs.
    users: HashMap<String, String>,
    /// The inputs of each resource, each with the URN of a dependency.
    inputs: HashMap<String, Vec<(String, String)>>,
    /// The URNs for which Pulumi sends no deletion.
    undeleted: HashSet<String>,
    /// The name of each resource's plugin.
    plugins: HashMap<String, String>,
    /// For each URN, the protected resources whose provider uses it in a setting that is not secret.
    setting_users: HashMap<String, BTreeSet<String>>,
    /// For each URN, a protected resource of the same package that names it only in `dependsOn` or `parent`.
    option_users: HashMap<String, String>,
    /// The URNs of the entries with each ID.
    urns_by_id: HashMap<String, Vec<String>>,
}

impl Protection {
    /// Reads the state. `urn` belongs to any resource of the running command.
    pub async fn read(urn: &str) -> Result<Self, Hinted> {
        read_entries(urn).await.map(|entries| Self::new(&entries))
    }

    fn new(entries: &[EntrySummary]) -> Self {
        let undeleted = entries.iter().filter(|entry| entry.retain_on_delete || entry.pending_replacement);
        let undeleted = undeleted.map(|entry| entry.urn.clone()).collect();
        let mut protection = Self { undeleted, plugins: plugin_names(entries), ..Self::default() };

        // The state lists each resource after its dependencies.
        for entry in entries.iter().rev().filter(|entry| is_managed(entry) && !entry.delete) {
            if entry.protect {
                protection.protected.insert(entry.urn.clone());
            }

            protection.urns_by_id.entry(entry.id.clone()).or_default().push(entry.urn.clone());
            protection.inputs.insert(entry.urn.clone(), entry.property_dependencies.to_vec());

            let Some(protected) = protection.nearest_protected(&entry.urn).map(str::to_owned) else { continue };
            for (_, dependency) in &entry.property_dependencies {
                protection.users.insert(dependency.clone(), protected.clone());
            }
        }

        protection.add_indirect_links(entries);
        protection
    }

    fn add_indirect_links(&mut self, entries: &[EntrySummary]) {
        let by_urn: HashMap<_, _> = entries.iter().filter(|entry| !entry.delete).map(|e| (&*e.urn, e)).collect();

        for entry in entries.iter().filter(|entry| entry.protect && is_managed(entry) && !entry.delete) {
            // A secret is a credential, whose replacement removes nothing from the server.
            if let Some(provider) = entry.provider.rsplit_once("::").and_then(|(urn, _)| by_urn.get(urn)) {
                let settings = provider.property_dependencies.iter();
                for (_, used) in settings.filter(|(setting, _)| !provider.inputs.secrets.contains(setting)) {
                    self.setting_users.entry(used.clone()).or_default().insert(entry.urn.clone());
                }
            }

            let is_input = |urn: &String| entry.property_dependencies.iter().any(|(_, dependency)| dependency == urn);
            for urn in entry.dependencies.iter().flatten().chain([&entry.parent]).filter(|urn| !is_input(urn)) {
                if by_urn.get(&**urn).is_some_and(|named| package(named) == package(entry)) {
                    self.option_users.insert(urn.clone(), entry.urn.clone());
                }
            }
        }
    }

    /// Returns the URN that the state has for a resource. After a rename, that is the only entry with its type and ID.
    pub fn stored_urn<'a>(&'a self, urn: &'a str, id: &str) -> &'a str {
        let entries = self.urns_by_id.get(id).into_iter().flatten();

        match Vec::from_iter(entries.filter(|stored| urn_token(stored) == urn_token(urn)))[..] {
            [stored] => stored,
            _ => urn,
        }
    }

    /// Returns the protected resources whose provider uses `urn` in a setting that is not secret.
    pub fn protected_through_settings(&self, urn: &str) -> impl Iterator<Item = &str> {
        self.setting_users.get(urn).into_iter().flatten().map(String::as_str)
    }

    /// Returns a protected resource of the same package that names `urn` only in `dependsOn` or `parent`.
    pub fn protected_through_options(&self, urn: &str) -> Option<&str> {
        self.option_users.get(urn).map(String::as_str)
    }

    /// Returns `true` if the plugin of `urn` is denobridge, or the same as that of `own`.
    pub fn has_plugin_of(&self, urn: &str, own: &str) -> bool {
        self.plugins.get(urn).is_some_and(|plugin| plugin == "denobridge" || self.plugins.get(own) == Some(plugin))
    }

    /// Returns `urn` if it is protected, or else its [protected user](Self::protected_user).
    pub fn nearest_protected(&self, urn: &str) -> Option<&str> {
        self.protected.get(urn).map(String::as_str).or_else(|| self.protected_user(urn))
    }

    /// Returns a protected resource that uses `urn`, directly or not.
    pub fn protected_user(&self, urn: &str) -> Option<&str> {
        self.users.get(urn).map(String::as_str)
    }

    /// Returns the inputs of `urn` that use another resource, each with the URN of that dependency.
    pub fn dependent_inputs(&self, urn: &str) -> &[(String, String)] {
        self.inputs.get(urn).map(Vec::as_slice).unwrap_or_default()
    }

    /// Returns the protected resources whose chain to `urn` continues in a plugin other than its own or denobridge.
    pub fn protected_through_other_plugins(&self, urn: &str) -> BTreeSet<&str> {
        self.plugins
            .keys()
            .filter(|user| !self.has_plugin_of(user, urn))
            .filter(|user| self.dependent_inputs(user).iter().any(|(_, dependency)| dependency == urn))
            .filter_map(|user| self.nearest_protected(user))
            .collect()
    }

    /// Returns `true` if the resource has `retainOnDelete`, or if an earlier update has deleted its object already.
    pub fn skips_deletion(&self, urn: &str) -> bool {
        self.undeleted.contains(urn)
    }
}

fn package(entry: &EntrySummary) -> &str {
    entry.token.split(':').next().unwrap_or_default()
}

/// Maps the URN of each resource to the name of its provider's plugin.
fn plugin_names(entries: &[EntrySummary]) -> HashMap<String, String> {
    let mut providers = HashMap::new();
    let mut plugins = HashMap::new();

    for entry in entries {
        if let Some(package) = entry.token.strip_prefix("pulumi:providers:") {
            let plugin = entry.inputs.internal["name"].as_str().unwrap_or(package);
            providers.insert(format!("{}::{}", entry.urn, entry.id), plugin);
        } else if let Some(&plugin) = providers.get(&entry.provider) {
            plugins.insert(entry.urn.clone(), plugin.to_owned());
        }
    }

    plugins
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn follows_chains_of_inputs() {
        let entries = json!([
            { "urn": "server", "custom": true, "pendingReplacement": true },
            { "urn": "database", "custom": true },
            { "urn": "role", "custom": true, "retainOnDelete": true },
            { "urn": "schema", "custom": true, "propertyDependencies": { "database": ["database"] } },
            {
                "urn": "table",
                "custom": true,
                "protect": true,
                "dependencies": ["role", "schema"],
                "propertyDependencies": { "schema": ["schema"], "name": null },
            },
        ]);
        let protection = Protection::new(&serde_json::from_value::<Vec<_>>(entries).unwrap());

        let nearest = ["table", "schema", "database", "role"].map(|urn| protection.nearest_protected(urn));
        assert_eq!(nearest, [Some("table"), Some("table"), Some("table"), None]);
        assert_eq!(protection.protected_user("table"), None);
        assert_eq!(protection.dependent_inputs("table"), [("schema".to_owned(), "schema".to_owned())]);
        assert_eq!(["server", "role", "database"].map(|urn| protection.skips_deletion(urn)), [true, true, false]);
    }

    #[test]
    fn finds_links_other_than_inputs() {
        let entry = |urn, token| json!({ "urn": urn, "custom": true, "type": token });
        let entries = json!([
            entry("database", "sql:index:Database"),
            entry("token", "sql:index:Token"),
            entry("schema", "sql:index:Schema"),
            entry("role", "sql:index:Role"),
            entry("owner", "sql:index:Role"),
            entry("network", "aws:index:Vpc"),
            {
                "urn": "login",
                "inputs": { "database": "shop", "password": { "ciphertext": "" } },
                "propertyDependencies": { "database": ["database"], "password": ["token"] },
            },
            {
                "urn": "table",
                "custom": true,
                "type": "sql:index:Table",
                "provider": "login::1",
                "protect": true,
                "parent": "schema",
                "dependencies": ["role", "owner", "network"],
                "propertyDependencies": { "owner": ["owner"] },
            },
        ]);
        let protection = Protection::new(&serde_json::from_value::<Vec<_>>(entries).unwrap());

        let through_settings = |urn| protection.protected_through_settings(urn).next();
        assert_eq!(["database", "token"].map(through_settings), [Some("table"), None]);

        let through_options =
            ["schema", "role", "owner", "network"].map(|urn| protection.protected_through_options(urn));
        assert_eq!(through_options, [Some("table"), Some("table"), None, None]);
    }

    #[test]
    fn finds_protected_users_in_other_plugins() {
        let provider = |urn, plugin: Option<&str>| {
            let token = format!("pulumi:providers:{urn}");
            json!({ "urn": urn, "id": "1", "type": token, "inputs": { "__internal": { "name": plugin } } })
        };
        let user = |urn, provider, protect| {
            let uses = json!({ "schema": ["schema"] });
            json!({ "urn": urn, "custom": true, "provider": provider, "protect": protect, "propertyDependencies": uses })
        };
        let entries = json!([
            provider("sql", None),
            provider("scripts", Some("denobridge")),
            provider("aws", None),
            { "urn": "schema", "custom": true, "provider": "sql::1" },
            user("table", "sql::1", true),
            user("seed", "scripts::1", true),
            user("export", "aws::1", true),
            user("alarm", "aws::1", false),
        ]);
        let protection = Protection::new(&serde_json::from_value::<Vec<_>>(entries).unwrap());

        assert_eq!(protection.protected_through_other_plugins("schema"), ["export"].into());
    }
}

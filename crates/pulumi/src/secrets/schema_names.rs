//! Finds the properties that a package schema marks as secret.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::Value as Json;

/// The properties that a package schema marks as secret.
#[derive(Debug, Default, PartialEq, Eq)]
pub(crate) struct SecretNames {
    pub(crate) configuration: BTreeSet<String>,
    /// Secret properties of resources and functions.
    pub(crate) by_token: BTreeMap<String, BTreeSet<String>>,
    /// Secret properties of all nested types.
    pub(crate) nested: BTreeSet<String>,
}

impl SecretNames {
    pub(crate) fn from_schema(schema: &Json) -> Self {
        let mut secrets = Self::default();
        collect_secret_names(&schema["provider"], &mut secrets.configuration);
        collect_secret_names(&schema["config"], &mut secrets.configuration);

        for kind in ["resources", "functions"] {
            for (token, definition) in object_entries(&schema[kind]) {
                let mut names = BTreeSet::new();
                collect_secret_names(definition, &mut names);
                if !names.is_empty() {
                    secrets.by_token.entry(token.clone()).or_default().append(&mut names);
                }
            }
        }

        for (_, definition) in object_entries(&schema["types"]) {
            collect_secret_names(definition, &mut secrets.nested);
        }

        secrets
    }
}

/// Collects the names of secret properties in part of a schema.
fn collect_secret_names(definition: &Json, names: &mut BTreeSet<String>) {
    let lists = [
        &definition["properties"],
        &definition["inputProperties"],
        &definition["variables"],
        &definition["inputs"]["properties"],
        &definition["outputs"]["properties"],
    ];

    for (name, property) in lists.into_iter().flat_map(object_entries) {
        if property["secret"] == true {
            names.insert(name.clone());
        }
    }
}

fn object_entries(object: &Json) -> impl Iterator<Item = (&String, &Json)> {
    object.as_object().into_iter().flatten()
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn collects_secret_names_from_schema() {
        let secret = |name: &str| json!({"properties": {name: {"secret": true}, "visible": {"secret": false}}});
        let schema = json!({
            "provider": {"inputProperties": {"token": {"secret": true}}},
            "config": {"variables": {"key": {"secret": true}}},
            "resources": {"p:index:A": secret("password"), "p:index:B": {"properties": {"visible": {}}}},
            "functions": {"p:index:f": {"inputs": secret("pin"), "outputs": secret("answer")}},
            "types": {"p:index:T": secret("inner")},
        });
        let names = |names: &[&str]| names.iter().map(|name| (*name).to_owned()).collect::<BTreeSet<_>>();
        let expected = SecretNames {
            configuration: names(&["token", "key"]),
            by_token: [
                ("p:index:A".to_owned(), names(&["password"])),
                ("p:index:f".to_owned(), names(&["pin", "answer"])),
            ]
            .into(),
            nested: names(&["inner"]),
        };
        assert_eq!(SecretNames::from_schema(&schema), expected);
    }
}

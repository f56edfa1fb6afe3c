//! Detects a trigger that changed together with a takeover. The old resource would have run again, but a takeover runs
//! nothing.
//!
//! Triggers have arbitrary names, so they are compared by value. The private data holds only digests.

use std::collections::{BTreeMap, BTreeSet};

use denobridge_core::Diagnostic;
use denobridge_core::cty::Value;
use denobridge_core::hinted::Hinted;
use denobridge_framework::{PrivateData, PrivateDataError};
use serde_json::Value as Json;
use sha2::{Digest as _, Sha256};

use crate::client::values;
use crate::lifecycle::PRIVATE;

/// The attributes that make a resource run again.
const TRIGGER_ATTRIBUTES: [&str; 2] = ["triggers", "triggers_replace"];

/// The digest of each string, number and boolean, by its path.
type Digests = BTreeMap<String, String>;

/// Records the triggers in the state of the old resource.
pub(super) fn store(private: &mut PrivateData, state: &Json) -> Result<(), PrivateDataError> {
    let mut digests = Digests::new();
    for name in TRIGGER_ATTRIBUTES {
        // State stores a dynamic value together with its type.
        let stored = &state[name];
        let is_wrapped = stored.as_object().is_some_and(|fields| fields.len() == 2)
            && stored.get("type").is_some()
            && stored.get("value").is_some();
        collect(name, if is_wrapped { &stored["value"] } else { stored }, &mut digests);
    }

    if digests.is_empty() { Ok(()) } else { PRIVATE.takeover_triggers.set(private, &digests) }
}

/// Warns about the old triggers whose values appear nowhere in `config`.
pub(crate) fn changed_triggers_warning(private: &PrivateData, config: &Value) -> Option<Diagnostic> {
    let former = PRIVATE.takeover_triggers.load(private)?;

    let mut configured = Digests::new();
    collect("", &values::to_json(config), &mut configured);
    let configured: BTreeSet<_> = configured.values().collect();

    let changed: Vec<_> =
        former.iter().filter(|(_, digest)| !configured.contains(digest)).map(|(path, _)| format!("`{path}`")).collect();
    if changed.is_empty() {
        return None;
    }

    let message = format!(
        "No configured value equals the old resource's {}. A takeover does not run the script, even if a trigger has \
         changed.",
        changed.join(", ")
    );
    let hint = "if the step must run again, apply the takeover and then replace the resource. If `ignore_changes` \
                hides the value, remove it until the takeover is applied";
    let detail = Hinted::new(message).or_hint(hint).spaced();
    Some(Diagnostic::warning("A trigger may have changed", detail))
}

fn collect(path: &str, value: &Json, digests: &mut Digests) {
    // `null_resource` converts every trigger to a string.
    let text = match value {
        Json::Null => return,
        Json::Array(items) => {
            for (index, item) in items.iter().enumerate() {
                collect(&format!("{path}[{index}]"), item, digests);
            }
            return;
        }
        Json::Object(fields) => {
            for (name, field) in fields {
                collect(&format!("{path}.{name}"), field, digests);
            }
            return;
        }
        Json::String(text) => text.clone(),
        other => other.to_string(),
    };

    digests.insert(path.to_owned(), hex::encode(Sha256::digest(text)));
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn names_the_triggers_without_a_configured_value() {
        let state = json!({
            "triggers": { "hash": "old", "port": "5432" },
            "triggers_replace": { "type": ["tuple", ["string"]], "value": ["shop"] },
        });
        let mut private = PrivateData::default();
        store(&mut private, &state).unwrap();
        let warning = |config| changed_triggers_warning(&private, &values::from_json(&config).unwrap());

        assert_eq!(warning(json!({ "digest": "old", "server": { "port": 5432 }, "database": "shop" })), None);

        let detail = warning(json!({ "hash": "new", "port": 5432 })).unwrap().detail;
        assert!(detail.contains("`triggers.hash`, `triggers_replace[0]`."), "{detail}");
    }
}

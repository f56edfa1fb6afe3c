//! Finds the planned values that are unknown only because the configuration leaves an argument to the server.

use std::collections::{BTreeMap, BTreeSet};

use denobridge_core::cty::Value;
use denobridge_core::schema::{Attribute, AttributeType, Block, NestedBlock, Nesting};
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value as Json};

use super::blind_spots::PLANNED_STATES;

/// The provider setting that is merged with a resource's `tags` into `tags_all`.
pub(crate) const DEFAULT_TAGS: &str = "default_tags";

/// The unset arguments of a resource whose planned values are unknown.
///
/// A path has no indices, as in `disk.size`, because the elements of a set have no stable position. It is listed only
/// if it applies to every element in which the value is unknown.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct UnsetArguments {
    unset: BTreeSet<String>,
    /// The arguments that are provably set. An argument without proof is in neither set.
    configured: BTreeSet<String>,
    /// The omitted arguments whose value comes from another argument.
    #[serde(default)]
    derived: BTreeSet<String>,
}

/// The source of an omitted argument's value.
#[derive(Debug, PartialEq, Eq)]
pub(crate) enum Derivation {
    /// The provider appends a suffix to this argument while it creates the object.
    Prefix(String),
    /// The provider merges `tags` and its default tags.
    Tags,
}

impl UnsetArguments {
    /// Selects the unknown values of `planned` for whose path `is_unset` returns `true`.
    pub(crate) fn find(planned: &Value, has_default_tags: bool, is_unset: impl Fn(&[&str]) -> bool) -> Self {
        let mut unknown = BTreeMap::new();
        collect_unknown(planned, &mut Vec::new(), false, &mut unknown);

        let is_derived = |path: &[&str]| match path {
            ["tags_all"] => has_default_tags || !planned.attribute("tags").is_none_or(is_absent),
            [parents @ .., name] => {
                // The provider generates `name` from `name_prefix`.
                let prefix = format!("{name}_prefix");
                let prefix_path = [parents, &[prefix.as_str()]].concat();
                any_value_at(planned, &prefix_path, &|value| {
                    if value.is_known() {
                        value.as_str().is_some_and(|text| !text.is_empty())
                    } else {
                        !is_unset(&prefix_path)
                    }
                })
            }
            [] => false,
        };

        // Terraform's legacy plugin SDK declares `id` as an optional argument.
        unknown.retain(|path, is_element| !*is_element && path != &["id"] && is_unset(path));

        let mut arguments = Self::default();
        for path in unknown.keys() {
            let group = if is_derived(path) { &mut arguments.derived } else { &mut arguments.unset };
            group.insert(path.join("."));
        }
        arguments
    }

    /// Records the unknown values of `planned` for whose path `is_configured` returns `true`.
    pub(crate) fn with_configured(self, planned: &Value, is_configured: impl Fn(&[&str]) -> bool) -> Self {
        let mut unknown = BTreeMap::new();
        collect_unknown(planned, &mut Vec::new(), false, &mut unknown);

        let configured = unknown.keys().filter(|path| is_configured(path)).map(|path| path.join(".")).collect();
        Self { configured, ..self }
    }

    /// Compares a planned state with its evaluated configuration. `is_argument` looks up a path in the schema.
    pub fn from_config(
        planned: &Value,
        config: &Value,
        has_default_tags: bool,
        is_argument: impl Fn(&[&str]) -> bool,
    ) -> Self {
        if config.is_null() {
            return Self::default();
        }
        Self::find(planned, has_default_tags, |path| is_argument(path) && setting_at(config, path) == Setting::Unset)
            .with_configured(planned, |path| is_configured_at(config, path))
    }

    /// Returns `true` if a provider's settings may add tags to its resources.
    pub(crate) fn has_default_tags(settings: &Value) -> bool {
        !settings.is_known() || !settings.attribute(DEFAULT_TAGS).is_none_or(is_absent)
    }

    /// Returns the argument for an entry of an event's `unknown` list, such as `disk[0].size`.
    pub(crate) fn get(&self, path: &str) -> Option<&str> {
        self.unset.get(&without_indices(path)).map(String::as_str)
    }

    /// Returns `true` if the configuration sets an entry of an event's `unknown` list.
    pub(crate) fn is_configured(&self, path: &str) -> bool {
        self.configured.contains(&without_indices(path))
    }

    /// Returns the source of an entry of an event's `unknown` list, if the entry is an omitted argument that has one.
    pub(crate) fn derivation(&self, path: &str) -> Option<Derivation> {
        let argument = self.derived.get(&without_indices(path))?;
        Some(if argument == "tags_all" { Derivation::Tags } else { Derivation::Prefix(format!("{argument}_prefix")) })
    }

    /// Returns the `unknown_causes` field for `event`. It names only paths that the event already reveals.
    pub(super) fn causes(&self, event: &Json) -> Json {
        let mut causes = Map::new();

        for state in PLANNED_STATES {
            for path in event["unknown"][state].as_array().into_iter().flatten().filter_map(Json::as_str) {
                if self.get(path).is_some() {
                    causes.insert(format!("{state}.{path}"), "unset".into());
                } else if self.is_configured(path) {
                    // The argument of an unknown element is its list or set.
                    let element = path.strip_suffix(']').and_then(|rest| rest.rsplit_once('['));
                    let argument = element.filter(|(_, step)| is_index(step)).map_or(path, |(parent, _)| parent);
                    causes.insert(format!("{state}.{argument}"), "configured".into());
                }
            }
        }
        causes.into()
    }
}

fn is_index(step: &str) -> bool {
    step.bytes().all(|byte| byte.is_ascii_digit())
}

pub(super) fn without_indices(path: &str) -> String {
    let steps = path.split(['.', '[', ']']).filter(|step| !is_index(step));
    steps.map(|step| step.trim_matches('"')).collect::<Vec<_>>().join(".")
}

/// Returns `true` if `config` has a value at `path`, in every element of the collections on the way.
fn is_configured_at(config: &Value, path: &[&str]) -> bool {
    if is_absent(config) || config.as_str().is_some_and(str::is_empty) {
        return false;
    }
    let [name, rest @ ..] = path else { return true };

    match config.as_elements() {
        Some(elements) => elements.iter().all(|element| is_configured_at(element, path)),
        None => {
            config.as_entries().and_then(|fields| fields.get(*name)).is_some_and(|field| is_configured_at(field, rest))
        }
    }
}

/// How a configuration sets an argument. Among the repetitions of a block, the greatest value applies.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Setting {
    Set,
    Unset,
    Unknown,
}

/// Returns `true` if the schema lets a configuration set or omit the value at `path`.
pub(crate) fn is_argument(block: &Block, path: &[&str]) -> bool {
    declares_argument(&block.attributes, &block.blocks, path)
}

fn declares_argument(attributes: &[Attribute], blocks: &[NestedBlock], path: &[&str]) -> bool {
    let [name, rest @ ..] = path else { return false };
    let within = |nesting| if nesting == Nesting::Map { rest.get(1..).unwrap_or_default() } else { rest };

    if let Some(nested) = blocks.iter().find(|nested| *nested.name == **name) {
        return rest.is_empty() || is_argument(&nested.block, within(nested.nesting));
    }

    let Some(attribute) = attributes.iter().find(|attribute| *attribute.name == **name) else { return false };
    match &attribute.ty {
        _ if rest.is_empty() => attribute.optional,
        AttributeType::Nested(nested) => declares_argument(&nested.attributes, &[], within(nested.nesting)),
        AttributeType::Plain(_) => false,
    }
}

/// Maps the path of each unknown value to whether such a value is an element of a list or set.
fn collect_unknown<'a>(
    value: &'a Value,
    path: &mut Vec<&'a str>,
    is_element: bool,
    found: &mut BTreeMap<Vec<&'a str>, bool>,
) {
    if !value.is_known() {
        *found.entry(path.clone()).or_default() |= is_element;
    }

    for element in value.as_elements().unwrap_or_default() {
        collect_unknown(element, path, true, found);
    }

    for (name, field) in value.as_entries().into_iter().flatten() {
        path.push(name);
        collect_unknown(field, path, false, found);
        path.pop();
    }
}

/// Returns `true` if a value at `path` satisfies `predicate`, in any element of the collections on the way.
fn any_value_at(value: &Value, path: &[&str], predicate: &impl Fn(&Value) -> bool) -> bool {
    let [name, rest @ ..] = path else { return predicate(value) };

    match value.as_elements() {
        Some(elements) => elements.iter().any(|element| any_value_at(element, path, predicate)),
        None => value.attribute(name).is_some_and(|field| any_value_at(field, rest, predicate)),
    }
}

fn setting_at(config: &Value, path: &[&str]) -> Setting {
    if is_absent(config) {
        return Setting::Unset;
    }

    let [name, rest @ ..] = path else {
        return if config.is_wholly_known() { Setting::Set } else { Setting::Unknown };
    };

    let setting = match config.as_elements() {
        Some(elements) => elements.iter().map(|element| setting_at(element, path)).max(),
        None => config.as_entries().and_then(|fields| fields.get(*name)).map(|field| setting_at(field, rest)),
    };
    setting.unwrap_or(Setting::Unknown)
}

/// Returns `true` for null, and for an empty collection, which is the value of an omitted block.
fn is_absent(value: &Value) -> bool {
    value.is_null()
        || value.as_elements().is_some_and(<[Value]>::is_empty)
        || value.as_entries().is_some_and(BTreeMap::is_empty)
}

#[cfg(test)]
mod tests {
    use denobridge_core::cty::Type;

    use super::*;

    #[test]
    fn lists_only_proven_causes() {
        let unknown = || Value::unknown(Type::String);
        let groups = || Value::tuple([unknown()]);
        let config = Value::object([("zone", Value::null(Type::String)), ("groups", groups())]);
        let planned = Value::object([("zone", unknown()), ("groups", groups()), ("id", unknown())]);

        let event = serde_json::json!({ "unknown": { "planned_state": ["zone", "groups[]", "id"] } });
        let expected = serde_json::json!({ "planned_state.zone": "unset", "planned_state.groups": "configured" });
        assert_eq!(UnsetArguments::from_config(&planned, &config, false, |_| true).causes(&event), expected);
    }

    #[test]
    fn prefix_sets_the_name() {
        let null = || Value::null(Type::String);
        let unknown = || Value::unknown(Type::String);
        let table = [
            (null(), null(), true),
            (null(), unknown(), true),
            (unknown(), unknown(), false),
            (Value::string("a"), Value::string("a"), false),
        ];

        for (configured, planned, expected) in table {
            let config = Value::object([("name", null()), ("name_prefix", configured)]);
            let planned = Value::object([("name", unknown()), ("name_prefix", planned)]);

            let unset = UnsetArguments::from_config(&planned, &config, false, |_| true);
            assert_eq!(unset.get("name").is_some(), expected, "{config:?}");
            assert_eq!(unset.derivation("name"), (!expected).then(|| Derivation::Prefix("name_prefix".into())));
        }
    }

    #[test]
    fn compares_every_element_with_the_config() {
        let null = || Value::null(Type::String);
        let unknown = || Value::unknown(Type::String);
        let disks = |sizes: [Value; 2]| {
            Value::object([("disk", Value::tuple(sizes.map(|size| Value::object([("size", size)]))))])
        };

        let planned = disks([unknown(), unknown()]);
        let table = [
            (disks([null(), null()]), Some("disk.size")),
            (disks([null(), unknown()]), None),
            (disks([Value::string("1"), Value::string("2")]), None),
            (Value::object([("disk", unknown())]), None),
            (null(), None),
        ];

        for (config, expected) in table {
            let unset = UnsetArguments::from_config(&planned, &config, false, |_| true);
            assert_eq!(unset.get("disk[1].size"), expected, "{config:?}");
        }
    }
}

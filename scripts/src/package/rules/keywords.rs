//! The keywords that denobridge adds to JSON Schema, and warnings about misspelt ones.

use std::collections::BTreeSet;

use denobridge_core::hinted::Hinted;
use denobridge_core::suggest::similar;
use serde_json::Value as Json;

use super::equality::EqualityRule;
use crate::package::facts::Facts;
use crate::package::schema::SchemaLocation;
use crate::package::sdk::EXACT_TYPES;
use crate::package::{ScriptPackage, former_names};

pub(super) const COMPUTED: &str = "x-computed";
pub(super) const DEFAULT_FUNCTION: &str = "x-default-function";
pub(super) const EQUALITY: &str = "x-equality";
pub(super) const REPLACES: &str = "x-replaces";
pub(super) const STABLE: &str = "x-stable";
pub(in crate::package) const CONTENTS: &str = "x-contents";
pub(in crate::package) const RENAMED_FROM: &str = "x-renamed-from";
pub(in crate::package) const RESET: &str = "x-reset";
pub(in crate::package) const UNREADABLE: &str = "x-unreadable";
pub(in crate::package) const CREATE_FIRST: &str = "x-create-first";
pub(in crate::package) const CREATE_ONLY: &str = "x-create-only";
pub(in crate::package) const ENVIRONMENT: &str = "x-env";
const SENSITIVE: &str = "x-sensitive";
const AUTONAMED: &str = "x-autonamed";
const KEEP_WHEN_REMOVED: &str = "x-keep-when-removed";
const VARIANT_FIELD: &str = "x-variant-field";

/// JSON Schema's own keyword and its likely variants, none of which hides a value.
const WRITE_ONLY_KEYWORDS: [&str; 3] = ["writeOnly", "x-write-only", "x-writeOnly"];

const BOOLEAN_KEYWORDS: [&str; 11] = [
    AUTONAMED,
    COMPUTED,
    CREATE_FIRST,
    CREATE_ONLY,
    EXACT_TYPES,
    KEEP_WHEN_REMOVED,
    REPLACES,
    SENSITIVE,
    STABLE,
    UNREADABLE,
    VARIANT_FIELD,
];

/// Common valid keywords, which skip the spelling check.
const COMMON_KEYWORDS: [&str; 11] = [
    "default",
    "deprecated",
    "description",
    "enum",
    "examples",
    "maximum",
    "minimum",
    "required",
    "type",
    "x-api-name",
    "x-component",
];

/// Maps each keyword to its likely misspellings and synonyms, in lowercase and without separators.
const MISSPELLINGS: [(&str, &[&str]); 16] = [
    (AUTONAMED, &["autonamed"]),
    (COMPUTED, &["computed", "serverdefault"]),
    (CONTENTS, &["contents"]),
    (CREATE_FIRST, &["createfirst", "createbeforedestroy", "createbeforedelete"]),
    (CREATE_ONLY, &["createonly"]),
    (DEFAULT_FUNCTION, &["defaultfunction"]),
    ("x-deprecated", &["deprecated"]),
    (ENVIRONMENT, &["environment", "envvar", "fromenv"]),
    (EQUALITY, &["equality", "equals", "compare", "unordered", "caseinsensitive"]),
    (EXACT_TYPES, &["exacttypes"]),
    (RENAMED_FROM, &["renamedfrom", "formername", "formerly", "previousname", "movedfrom"]),
    (REPLACES, &["replaces", "replacement", "forcenew", "immutable", "requiresreplace", "replaceonchanges"]),
    (RESET, &["reset"]),
    (SENSITIVE, &["sensitive", "secret", "password"]),
    (STABLE, &["stable", "usestateforunknown"]),
    (UNREADABLE, &["unreadable", "notreturned", "returnedonce", "inputonly"]),
];

/// Returns warnings about keywords that look like denobridge's but have no effect. Other tools' extensions are ignored.
pub fn schema_warnings(package: &ScriptPackage) -> Vec<String> {
    let mut warnings = Vec::new();
    let mut check = |file: &str, field: &str, schema: Option<&Json>| {
        check_keywords(schema.unwrap_or(&Json::Null), &SchemaLocation::new(file, field), &mut warnings);
    };

    check("denobridge.json", "config", package.config.as_ref());
    for script in &package.scripts {
        let file = &script.file;
        let description = &script.description;
        check(file, "props", description.props.as_ref());
        check(file, "writeOnlyProps", description.write_only_props.as_ref());
        check(file, "state", description.state.as_ref());
        check(file, "sensitiveState", description.sensitive_state.as_ref());
        check(file, "list", description.list.as_ref());
    }

    // Add the warnings that the scripts declare. Report each once, since scripts that share a module repeat its
    // warnings.
    let mut seen = BTreeSet::new();
    for script in &package.scripts {
        for warning in Facts::of(&script.description).warnings {
            if seen.insert(warning.clone()) {
                warnings.push(format!("{}: {warning}", script.file));
            }
        }
    }

    warnings.extend(former_names::warnings(package));
    warnings
}

fn check_keywords(schema: &Json, location: &SchemaLocation<'_>, warnings: &mut Vec<String>) {
    // Keywords such as `anyOf` and `prefixItems` hold an array of schemas.
    for branch in schema.as_array().into_iter().flatten() {
        check_keywords(branch, location, warnings);
    }

    for (keyword, value) in schema.as_object().into_iter().flatten() {
        match keyword.as_str() {
            "properties" | "$defs" | "definitions" => {
                for (name, schema) in value.as_object().into_iter().flatten() {
                    check_keywords(schema, &location.property(name), warnings);
                }
            }
            "items" | "prefixItems" | "additionalProperties" => check_keywords(value, &location.elements(), warnings),
            "allOf" | "anyOf" | "oneOf" => check_keywords(value, location, warnings),
            _ => {
                let SchemaLocation { file, path } = location;
                let hint = write_only_hint(keyword, value, path)
                    .or_else(|| keyword_hint(keyword, value))
                    .or_else(|| misplaced_keyword_hint(keyword, path));

                if let Some(hint) = hint {
                    let message = format!("{file}: `{keyword}` on `{path}` has no effect.");
                    warnings.push(Hinted::new(message).or_hint(hint).to_string());
                }
            }
        }
    }
}

/// Returns a hint if `keyword` declares a value as write-only, which only the `writeOnly` object can do.
fn write_only_hint(keyword: &str, value: &Json, path: &str) -> Option<String> {
    if !WRITE_ONLY_KEYWORDS.contains(&keyword) || value != true {
        return None;
    }

    let hint = match path.split(['.', '[']).next()? {
        "writeOnlyProps" | "sensitiveState" => return None,
        "props" => {
            "it hides nothing; use `x-sensitive` to hide the value in plans, or move a resource's prop into the \
             `writeOnly` object to keep it out of the state"
        }
        _ => "it hides nothing; use `x-sensitive` instead",
    };
    Some(hint.to_owned())
}

/// Returns a hint that says where to move `keyword`, if it has no effect at `path`.
fn misplaced_keyword_hint(keyword: &str, path: &str) -> Option<String> {
    let is_setting = path.strip_prefix("config.").is_some_and(|name| !name.contains(['.', '[']));
    let is_prop = path.strip_prefix("props.").is_some_and(|name| !name.contains(['.', '[']));

    match keyword {
        CONTENTS if !is_prop => Some("set it on a top-level prop that is a string or a list of strings".to_owned()),
        CREATE_FIRST if path != "props" => Some("set it on the props object of a resource".to_owned()),
        RENAMED_FROM if !path.contains('.') => {
            Some("set it on the renamed prop or output. For a renamed type, use the option `renamedFrom`".to_owned())
        }
        ENVIRONMENT if !is_setting => Some("set it on a top-level setting in denobridge.json".to_owned()),
        _ => None,
    }
}

/// Returns the patterns that a value of `x-contents` excludes, or `None` if it is `false` or invalid.
pub(in crate::package) fn parse_contents(value: &Json) -> Option<Vec<String>> {
    if value == true {
        return Some(Vec::new());
    }
    serde_json::from_value(value.get("exclude")?.clone()).ok()
}

/// Parses one name or a list of names. Returns `None` for any other value.
pub(in crate::package) fn parse_names(value: &Json) -> Option<Vec<String>> {
    let names = value.as_array().map_or(std::slice::from_ref(value), Vec::as_slice);
    names.iter().map(|name| name.as_str().map(str::to_owned)).collect()
}

/// Returns a hint if `keyword` is misspelled or has an invalid value.
fn keyword_hint(keyword: &str, value: &Json) -> Option<String> {
    if BOOLEAN_KEYWORDS.contains(&keyword) {
        if value.is_boolean() {
            return None;
        }
        return Some("its value must be `true` or `false`".to_owned());
    }

    if keyword == CONTENTS && value != false && parse_contents(value).is_none() {
        return Some("its value must be `true` or `{ exclude: [PATTERN, …] }`".to_owned());
    }

    if keyword == RENAMED_FROM && parse_names(value).is_none() {
        return Some("its value must be a name or a list of names".to_owned());
    }

    if keyword == EQUALITY {
        // The value is one rule or an array of rules. Each rule names a built-in comparison or a script function.
        let is_rule =
            |rule: &Json| rule.as_str().and_then(EqualityRule::from_name).is_some() || rule["function"].is_string();
        let rules = value.as_array().map_or(std::slice::from_ref(value), Vec::as_slice);
        let invalid = rules.iter().find(|rule| !is_rule(rule))?;

        let names = EqualityRule::ALL.map(|(name, _)| format!("{name:?}")).join(", ");
        return Some(format!("{invalid} is not an equality rule; use {names} or a function"));
    }

    if COMMON_KEYWORDS.contains(&keyword) || MISSPELLINGS.iter().any(|(known, _)| *known == keyword) {
        return None;
    }

    // Look for a similar spelling, ignoring case, separators and the `x-` prefix.
    let word = keyword.to_lowercase().replace(['-', '_'], "");
    let words = MISSPELLINGS.iter().flat_map(|(_, words)| words.iter().copied());
    let nearest = similar(word.strip_prefix('x').unwrap_or(&word), words)?;
    let (suggestion, _) = MISSPELLINGS.iter().find(|(_, words)| words.contains(&nearest))?;
    Some(format!("did you mean `{suggestion}`?"))
}

//! The edition of a package, which opts in to changes of types and plans.
//!
//! The edition in `denobridge.json` is copied into the package's schemas as a keyword. It therefore travels with them
//! into releases and recordings, where earlier versions of denobridge ignore it.

use denobridge_sdk_gen::Edition;
use schemars::{Schema, SchemaGenerator};
use serde::de::Error as _;
use serde::{Deserialize, Deserializer};
use serde_json::Value as Json;

use super::{PackageScript, ScriptPackage};

const KEYWORD: &str = "x-edition";

/// Tells the author of a package how to select edition 2.
pub(super) const HINT: &str = "add `\"edition\": 2` to the package's denobridge.json, and regenerate the SDK; \
                               a single script must move into a package folder first";

/// Each edition with its number in the manifest and in schemas.
const EDITIONS: [(u64, Edition); 3] = [(1, Edition::V1), (2, Edition::V2), (3, Edition::V3)];

fn from_number(number: u64) -> Option<Edition> {
    EDITIONS.into_iter().find(|(known, _)| *known == number).map(|(_, edition)| edition)
}

fn to_number(edition: Edition) -> Option<u64> {
    EDITIONS.into_iter().find(|(_, known)| *known == edition).map(|(number, _)| number)
}

/// Reads the manifest's `edition`.
pub(super) fn deserialize<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Edition, D::Error> {
    let value = serde_json::Value::deserialize(deserializer)?;
    let quotes = if value.is_string() { " without quotes" } else { "" };

    let edition = value.as_u64().and_then(from_number);
    edition.ok_or_else(|| D::Error::custom(format!("unknown edition {value}, expected 1, 2 or 3{quotes}")))
}

/// Returns the JSON Schema of the manifest's `edition`.
pub(super) fn json_schema(_: &mut SchemaGenerator) -> Schema {
    let numbers = EDITIONS.map(|(number, _)| number);
    schemars::json_schema!({ "enum": numbers })
}

/// Stores the edition in every schema of the package.
pub(super) fn store(package: &mut ScriptPackage, edition: Edition) {
    if edition == Edition::V1 {
        return;
    }

    let mut schemas = vec![package.config.as_mut()];
    for PackageScript { description, .. } in &mut package.scripts {
        schemas.extend(
            [&mut description.props, &mut description.state, &mut description.sensitive_state].map(Option::as_mut),
        );

        // Edition 2 does not affect these schemas, and released packages must keep their digest.
        if edition >= Edition::V3 {
            schemas.push(description.write_only_props.as_mut());
            schemas.extend(description.functions.values_mut().map(|function| Some(&mut function.returns)));
        }
    }

    for schema in schemas {
        if let Some(Json::Object(keywords)) = schema {
            keywords.insert(KEYWORD.to_owned(), to_number(edition).into());
        }
    }
}

/// Returns the edition that [`store`] recorded.
pub(super) fn of_package(package: &ScriptPackage) -> Edition {
    let script_schemas = package.scripts.iter().flat_map(|PackageScript { description, .. }| {
        let objects =
            [&description.props, &description.state, &description.sensitive_state, &description.write_only_props];
        let results = description.functions.values().map(|function| &function.returns);
        objects.into_iter().flatten().chain(results)
    });

    let mut schemas = script_schemas.chain(&package.config);
    schemas.find_map(|schema| from_number(schema[KEYWORD].as_u64()?)).unwrap_or_default()
}

//! Checks every row of the keyword table in every place, and generates the manual's copy of the table.

use std::fmt::Write as _;

use denobridge_framework::host::{Host, HostOptions};
use denobridge_hosts::tool::Tool;
use denobridge_test_macros::needs;
use serde_json::{Value as Json, json};

use super::keywords::object;
use super::{PackageFixture, build_provider, package, script};
use crate::package::ScriptPackage;
use crate::package::rules::keywords::{
    KEYWORDS, Keyword, POSITIONS, Places, Position, SECTIONS, Section, ValueType, describe_places,
};
use crate::package::rules::schema_warnings;
use crate::package::schema::{SchemaLocation, read_value};

/// A section and a position in it.
type Place = (Section, Position);

fn contains(places: &[Places], (section, position): Place) -> bool {
    places.iter().any(|(sections, positions)| sections.contains(&section) && positions.contains(&position))
}

fn all_places() -> impl Iterator<Item = Place> {
    SECTIONS.iter().flat_map(|section| POSITIONS.iter().map(move |position| (*section, *position)))
}

fn sample_value(keyword: &Keyword) -> Json {
    match keyword.value {
        ValueType::Boolean | ValueType::Contents => json!(true),
        ValueType::Equality => json!("case-insensitive"),
        ValueType::Any | ValueType::String | ValueType::BooleanOrString | ValueType::Names => json!("sample"),
    }
}

/// Returns an object schema that has `keywords` at `position`.
fn schema_with(position: Position, keywords: &Json) -> Json {
    let mark = |mut schema: Json| {
        schema.as_object_mut().unwrap().extend(keywords.as_object().unwrap().clone());
        schema
    };
    let text = || json!({ "type": "string" });
    let union = |branch: Json| json!({ "anyOf": [{ "type": "boolean" }, branch] });

    let value = match position {
        Position::Root => return mark(object(json!({ "value": text() }))),
        Position::Field => mark(text()),
        Position::Nested => object(json!({ "inner": mark(text()) })),
        Position::Dynamic => union(object(json!({ "inner": mark(text()) }))),
        Position::Branch => union(mark(text())),
        Position::Element => json!({ "type": "array", "items": mark(text()) }),
    };
    object(json!({ "value": value }))
}

/// Returns a value for [`schema_with`] that has `leaf` at `position`.
fn value_with(position: Position, leaf: Option<&str>) -> Json {
    match (position, leaf) {
        (Position::Nested | Position::Dynamic, None) => json!({ "value": {} }),
        (Position::Nested | Position::Dynamic, Some(leaf)) => json!({ "value": { "inner": leaf } }),
        (Position::Element, Some(leaf)) => json!({ "value": [leaf] }),
        (_, Some(leaf)) => json!({ "value": leaf }),
        (_, None) => json!({}),
    }
}

fn description_with((section, position): Place, keywords: &Json) -> Json {
    let mut schema = schema_with(position, keywords);
    let note = json!({ "type": "string" });

    match section {
        Section::Props => {
            schema["properties"]["note"] = note;
            json!({ "kind": "resource", "props": schema })
        }
        Section::Outputs => json!({ "kind": "resource", "props": object(json!({ "note": note })), "state": schema }),
        Section::WriteOnly => json!({ "kind": "resource", "writeOnlyProps": schema }),
        Section::OtherInputs => json!({ "kind": "datasource", "props": schema }),
        Section::Results => json!({ "kind": "datasource", "state": schema }),
        Section::Settings => json!({ "kind": "resource" }),
        Section::Functions => json!({ "kind": "function", "functions": { "convert": { "returns": schema } } }),
    }
}

fn package_with(place: Place, keywords: &Json) -> ScriptPackage {
    let (section, position) = place;

    let mut package = package(vec![script("bucket.ts", "bucket.ts", &[], description_with(place, keywords))]);
    package.config = (section == Section::Settings).then(|| schema_with(position, keywords));
    package
}

async fn provider_schema(place: Place, keywords: &Json) -> String {
    let provider = build_provider(&package_with(place, keywords)).unwrap();
    let host = Host::start(provider, HostOptions::default()).await.unwrap();
    format!("{:?}", host.schema())
}

/// Creates a resource with and without the value, and records its refreshes and plans.
async fn record_plans(place: Place, keywords: &Json) -> String {
    let (section, position) = place;
    let fixture = PackageFixture::new(description_with(place, keywords)).await;

    let props = |leaf| if section == Section::Props { value_with(position, leaf) } else { json!({}) };
    let outputs = |leaf| if section == Section::Props { json!({}) } else { value_with(position, leaf) };

    let mut record = String::new();
    for configured in [Some("a"), None] {
        fixture.set_remote_object(&props(Some("a")), &outputs(Some("a")));
        let state = fixture.apply_ok(&props(configured), None).await;

        for leaf in [configured, Some("A")] {
            let mut config = props(leaf);
            config["note"] = json!("edited");

            let plan = fixture.plan_ok(&fixture.config(&config), Some(&state)).await;
            writeln!(record, "{:?} {:?}", plan.action, plan.after).unwrap();
        }

        fixture.set_remote_object(&props(Some("A")), &outputs(Some("A")));
        writeln!(record, "{:?}", fixture.refresh_ok(&state).await.value).unwrap();
    }
    record
}

/// Returns `true` if the effect is in neither the provider's schema nor a plan, so that another test covers it.
fn is_tested_elsewhere(keyword: &str, (section, position): Place) -> bool {
    match keyword {
        // Terraform's schema cannot mark a function, which gets a warning instead.
        "x-sensitive" => section == Section::Functions,
        // Pulumi SDKs, state upgrades and the REST library.
        "x-exact-types" | "x-create-first" | "x-renamed-from" => true,
        "x-keep-when-removed" | "x-variant-field" | "x-api-name" => true,
        // These samples have no respelled field.
        "x-keep-names" => true,
        // The script library deprecates the component.
        "deprecated" | "x-deprecated" => position == Position::Root,
        // Only the request to the script has the default.
        "default" => position == Position::Dynamic || section == Section::WriteOnly,
        // The fields of an element inherit the keyword, and these elements are strings.
        "x-stable" => position == Position::Element,
        _ => false,
    }
}

#[needs(deno)]
#[tokio::test]
async fn keywords_act_where_listed() {
    let none = json!({});

    let mut silent = Vec::new();
    for place in all_places() {
        let plain_schema = provider_schema(place, &none).await;
        let mut plain_plans = None;

        for keyword in KEYWORDS {
            if !contains(keyword.acts, place) || is_tested_elsewhere(keyword.name, place) {
                continue;
            }

            let keywords = json!({ keyword.name: sample_value(keyword) });
            if provider_schema(place, &keywords).await != plain_schema {
                continue;
            }

            if plain_plans.is_none() {
                plain_plans = Some(record_plans(place, &none).await);
            }
            if Some(record_plans(place, &keywords).await) == plain_plans {
                silent.push((keyword.name, place));
            }
        }
    }
    assert_eq!(silent, []);
}

#[test]
fn keywords_warn_once_everywhere_else() {
    for keyword in KEYWORDS {
        for place in all_places() {
            let keywords = json!({ keyword.name: sample_value(keyword) });

            // An error that names the keyword is not silent either.
            if let Err(error) = read_value(&schema_with(place.1, &keywords), &SchemaLocation::new("a.ts", "props")) {
                assert!(!contains(keyword.acts, place) && error.to_string().contains(keyword.name), "{error}");
                continue;
            }

            let warnings = schema_warnings(&package_with(place, &keywords), Tool::Terraform);

            let is_listed = contains(keyword.acts, place) || contains(keyword.quiet, place);
            if keyword.name == "x-sensitive" && place.0 == Section::Functions {
                assert!(warnings.len() == 1 && warnings[0].contains("cannot hide"), "{place:?}: {warnings:?}");
                continue;
            }

            assert_eq!(warnings.len(), usize::from(!is_listed), "{} in {place:?}: {warnings:?}", keyword.name);
            assert!(warnings.iter().all(|text| text.contains(keyword.name) && text.contains("applies only to")));
        }
    }
}

#[test]
fn invalid_values_warn() {
    for keyword in KEYWORDS.iter().filter(|keyword| keyword.value != ValueType::Any) {
        let (sections, positions) = keyword.acts[0];
        let package = package_with((sections[0], positions[0]), &json!({ keyword.name: [1] }));

        assert_eq!(schema_warnings(&package, Tool::Terraform).len(), 1, "{}", keyword.name);
    }
}

#[test]
fn reused_schemas_stay_quiet() {
    for keyword in KEYWORDS {
        for (_, position) in all_places().filter(|place| place.0 == Section::Props && contains(keyword.acts, *place)) {
            let schema = schema_with(position, &json!({ keyword.name: sample_value(keyword) }));
            let listed = object(json!({ "all": { "type": "array", "items": schema } }));

            let descriptions = [
                json!({ "kind": "resource", "props": schema, "state": schema, "list": schema }),
                json!({ "kind": "datasource", "props": schema, "state": schema }),
                json!({ "kind": "datasource", "state": listed }),
            ];
            let package = package(descriptions.map(|description| script("a.ts", "a.ts", &[], description)).into());

            assert_eq!(schema_warnings(&package, Tool::Terraform), [""; 0]);
        }
    }
}

#[test]
fn replaces_belongs_on_the_prop() {
    let props = schema_with(Position::Field, &json!({}));
    let state = schema_with(Position::Field, &json!({ "x-replaces": true }));
    let description = json!({ "kind": "resource", "props": props, "state": state });

    let warnings = schema_warnings(&package(vec![script("a.ts", "a.ts", &[], description)]), Tool::Terraform);

    assert!(warnings[0].contains("the prop with the same name"), "{warnings:?}");
}

#[test]
fn references_and_nullable_types_keep_their_position() {
    let path = json!({ "anyOf": [{ "$ref": "#/$defs/Path" }, { "type": "null" }] });
    let mut props = object(json!({ "path": path, "parent": { "$ref": "#" } }));
    props["$defs"] = json!({ "Path": { "type": "string", "x-contents": true } });
    props["x-create-first"] = json!(true);

    let package = package(vec![script("a.ts", "a.ts", &[], json!({ "kind": "resource", "props": props }))]);

    assert_eq!(schema_warnings(&package, Tool::Terraform), [""; 0]);
}

#[test]
fn mutual_references_warn_once() {
    let names = Vec::from_iter((0..20).map(|index| format!("Node{index}")));
    let branches = Vec::from_iter(names.iter().map(|name| json!({ "$ref": format!("#/$defs/{name}") })));
    let node = object(json!({ "child": { "anyOf": branches } }));

    let mut props = node.clone();
    props["$defs"] = names.into_iter().map(|name| (name, node.clone())).collect();
    props["$defs"]["Node7"]["x-env"] = json!("NODE");
    let package = package(vec![script("a.ts", "a.ts", &[], json!({ "kind": "action", "props": props }))]);

    assert_eq!(schema_warnings(&package, Tool::Terraform).len(), 1);
}

#[test]
fn implied_equality_stays_quiet() {
    let keywords = json!({ "x-equality": { "function": "trim" } });

    assert_eq!(
        schema_warnings(&package_with((Section::WriteOnly, Position::Field), &keywords), Tool::Terraform),
        [""; 0]
    );
}

#[test]
fn manual_has_the_current_table() {
    const HEADER: &str = "| Keyword | Acts in | Otherwise quiet in |\n|---|---|---|\n";

    let mut table = String::new();
    for keyword in KEYWORDS {
        let acts = describe_places(keyword.acts);
        let quiet = describe_places(keyword.quiet);
        writeln!(table, "| `{}` | {acts} | {quiet} |", keyword.name).unwrap();
    }

    let path = concat!(env!("CARGO_MANIFEST_DIR"), "/spec/keywords.md");
    let stored = std::fs::read_to_string(path).unwrap().replace("\r\n", "\n");
    let (before, rest) = stored.split_once(HEADER).unwrap();
    let (_, after) = rest.split_once("\n\n").unwrap();
    let generated = format!("{before}{HEADER}{table}\n{after}");

    if std::env::var_os("UPDATE_DOCS").is_some() {
        std::fs::write(path, generated).unwrap();
    } else {
        assert!(stored == generated, "{path} is outdated; run `cargo xtask generate keyword_table`");
    }
}

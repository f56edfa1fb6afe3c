use serde_json::{Map, Value as Json, json};

use super::*;

/// The parameter of a new SDK with 100 resources, each of which has `property_count` properties.
fn new_parameter(property_count: usize) -> ScriptParameter {
    let mut metadata = StoredMetadata::new("demo".to_owned(), "1.0.0".to_owned());
    let mut resources = Map::new();
    let mut scripts = Map::new();

    for number in 0..100 {
        let properties = (0..property_count).map(|index| (format!("p{number}x{index}"), json!({ "type": "string" })));
        resources.insert(format!("demo:index:Item{number}"), json!({ "inputProperties": Map::from_iter(properties) }));

        let file = format!("item{number}.ts");
        let variable = if number == 0 { "env=ADMIN_TOKEN" } else { "env=TOKEN" };
        metadata.asks.insert(file.clone(), vec!["net=api.example.com".to_owned(), variable.to_owned()]);
        scripts.insert(file, json!([format!("Item{number}")]));
    }

    metadata.scripts = serde_json::from_value(Json::Object(scripts)).unwrap();
    metadata.set_api(&ApiSummary::from_schema(&json!({ "resources": resources })));
    ScriptParameter { script: "./demo".to_owned(), denobridge: metadata }
}

#[test]
fn size_is_independent_of_properties() {
    let size = new_parameter(1).write().len();

    assert_eq!(new_parameter(60).write().len(), size);
    assert!(size < 2_000, "{size}");
}

#[test]
fn new_parameter_round_trips() {
    let parameter = new_parameter(1);

    assert_eq!(ScriptParameter::read(&parameter.write()).unwrap(), parameter);
}

#[test]
fn embedding_keeps_the_later_format() {
    let released = ScriptParameter::read(include_bytes!("../testdata/parameter-format-2.json")).unwrap();

    let mut parameter = new_parameter(1);
    parameter.denobridge.embed(released.denobridge.embedded.unwrap());

    let stored: Json = serde_json::from_slice(&parameter.write()).unwrap();
    assert_eq!(stored["denobridge"]["form"], 3);
}

#[test]
fn reads_every_stored_format() {
    for stored in [
        include_str!("../testdata/parameter-format-1.json"),
        include_str!("../testdata/parameter-format-2.json"),
        include_str!("../testdata/parameter-format-3.json"),
    ] {
        let metadata = ScriptParameter::read(stored.as_bytes()).unwrap().denobridge;

        assert_eq!(metadata.asks["thing.ts"], ["env=GREETING"]);
        assert_eq!(metadata.scripts.defining_file("Thing").unwrap(), "thing.ts");
        assert_eq!(metadata.offer.missing_resources(&ApiSummary::default()).collect::<Vec<_>>(), ["Thing"]);
    }
}

#[test]
fn rejects_later_format() {
    let error = ScriptParameter::read(br#"{"script":".","denobridge":{"form":4}}"#).unwrap_err();

    assert!(error.contains("a later version of the plugin is required"), "{error}");
}

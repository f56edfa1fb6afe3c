//! A package of earlier rules is only regenerated after its author has accepted the current ones.

use std::collections::BTreeMap;
use std::path::PathBuf;

use denobridge_core::hinted::Hint;

use super::*;

const MANIFEST: &str = "denobridge.json";
const BASE_MANIFEST: &str = ".generated/denobridge.json.base";
const EDITION_LINE: &str = "  \"edition\": 3,\n";
const PROCESS_LINE: &str = "  \"process\": \"shared\",\n";
const SCHEMA_LINE: &str = "  \"$schema\": \"./denobridge-sdk/denobridge.schema.json\",\n";

const RESETS: &str = "The next apply resets it";
const ADD_FORMAT: &str = r#"add `"format": 2` to"#;
/// Each switch, with a phrase from the description of its change.
const SWITCHES: [(&str, &str); 4] = [
    ("replaceOnChange", "instead of failing"),
    ("revisedSecrets", "values of variables"),
    ("nestedSecrets", "Nested credentials"),
    ("omitUnchanged", "A PATCH leaves out"),
];

fn document(title: &str) -> Json {
    let mut document = pets(json!({ "size": { "type": "integer" } }));
    document["info"] = json!({ "title": title });
    document
}

impl Project {
    /// A package as version 0.9.0 generated it, with all switches on.
    async fn with_switches() -> Self {
        let project = Self::from(document("Shop")).await;
        project.unset("format");
        for (name, _) in SWITCHES {
            project.set(name, json!(true));
        }
        project
    }

    /// A package whose scripts and manifest were generated with `line` in place of edition 3.
    async fn with_edition(line: &str) -> Self {
        let project = Self::with_switches().await;
        for name in [MANIFEST, BASE_MANIFEST] {
            project.replace(name, EDITION_LINE, line);
            project.replace(name, PROCESS_LINE, "");
            project.replace(name, SCHEMA_LINE, "");
        }

        project.compute_omitted_props();
        project
    }

    fn compute_omitted_props(&self) {
        for name in ["pet.ts", ".generated/pet.ts.base"] {
            self.replace(name, "size: z.int().optional()", r#"size: z.int().optional().meta({ "x-computed": true })"#);
        }
    }

    #[track_caller]
    fn replace(&self, name: &str, from: &str, to: &str) {
        self.assert_contains(name, &[from]);
        self.write(name, self.read(name).replace(from, to));
    }

    fn settings(&self) -> Json {
        serde_json::from_str(&self.read(SETTINGS_FILE)).unwrap()
    }

    fn set(&self, name: &str, value: Json) {
        let mut settings = self.settings();
        settings[name] = value;
        self.write(SETTINGS_FILE, settings);
    }

    fn unset(&self, name: &str) {
        let mut settings = self.settings();
        settings.as_object_mut().unwrap().shift_remove(name).unwrap();
        self.write(SETTINGS_FILE, settings);
    }

    fn files(&self) -> BTreeMap<PathBuf, Vec<u8>> {
        let dirs = [self.0.path().to_owned(), self.0.path().join(".generated")];
        let paths = dirs.iter().flat_map(fs::read_dir).flatten().map(|entry| entry.unwrap().path());

        let files = paths.filter(|path| path.is_file() && !path.ends_with("document.yaml"));
        files.map(|path| (path.clone(), fs::read(path).unwrap())).collect()
    }

    /// Requires that generating fails and writes nothing. Returns the error and its hint.
    async fn refusal(&self) -> String {
        let before = self.files();
        let error = self.generate(document("Store")).await.unwrap_err();

        assert_eq!(self.files(), before);
        format!("{error}\nhint: {}", error.hint().unwrap())
    }
}

#[tokio::test]
async fn new_package_records_format_and_edition() {
    let project = Project::new();
    project.write(SETTINGS_FILE, json!({ "include": ["pet"] }));
    project.generate(document("Shop")).await.unwrap();

    assert!(project.read(SETTINGS_FILE).starts_with("{\n  \"format\": 2,\n"));
    project.assert_contains(MANIFEST, &[EDITION_LINE, PROCESS_LINE, SCHEMA_LINE]);
    assert_eq!(project.generate(document("Shop")).await.unwrap(), []);
}

#[tokio::test]
async fn enabled_switches_become_the_format() {
    let expected = Project::from(document("Shop")).await.read(SETTINGS_FILE);

    for has_format in [false, true] {
        let project = Project::with_switches().await;
        if has_format {
            project.set("format", json!(2));
        }

        assert_eq!(project.generate(document("Shop")).await.unwrap(), []);
        assert_eq!(project.read(SETTINGS_FILE), expected);
    }
}

#[tokio::test]
async fn missing_switch_names_only_its_change() {
    for (name, phrase) in SWITCHES {
        let project = Project::with_switches().await;
        project.unset(name);

        let message = project.refusal().await;
        assert!(message.contains(phrase) && message.contains(ADD_FORMAT), "{message}");
        assert_eq!(message.matches("\n  - ").count(), 1, "{message}");

        project.set("format", json!(2));
        assert_eq!(project.generate(document("Shop")).await.unwrap(), []);
    }
}

#[tokio::test]
async fn disabled_switch_must_be_removed() {
    for (name, phrase) in SWITCHES {
        let project = Project::with_switches().await;
        project.set(name, json!(false));

        let message = project.refusal().await;
        assert!(message.contains(ADD_FORMAT) && message.contains(&format!("remove `{name}`")), "{message}");

        project.set("format", json!(2));
        let message = project.refusal().await;
        assert!(message.contains(phrase) && message.contains(&format!("remove `{name}` from")), "{message}");
        assert!(!message.contains(ADD_FORMAT), "{message}");

        project.unset(name);
        assert_eq!(project.generate(document("Shop")).await.unwrap(), []);
    }
}

#[tokio::test]
async fn new_package_refuses_a_disabled_switch() {
    let project = Project::new();
    project.write(SETTINGS_FILE, json!({ "replaceOnChange": false }));

    assert!(project.refusal().await.contains("remove `replaceOnChange` from"));
}

#[tokio::test]
async fn earlier_edition_needs_the_format() {
    for line in ["", "  \"edition\": 1,\n", "  \"edition\": 2,\n"] {
        let project = Project::with_edition(line).await;

        let message = project.refusal().await;
        assert!([RESETS, ADD_FORMAT, "--probe --fix", "--from"].iter().all(|part| message.contains(part)), "{message}");
        assert!(SWITCHES.iter().all(|(_, phrase)| !message.contains(phrase)), "{message}");

        // The edition acknowledges other changes, so only the author sets it.
        let manifest = project.read(MANIFEST);
        project.set("format", json!(2));
        project.generate(document("Shop")).await.unwrap();

        project.assert_lacks("pet.ts", &["x-computed"]);
        assert_eq!(project.read(MANIFEST), manifest);
    }
}

#[tokio::test]
async fn edited_edition_accepts_nothing_and_survives_the_merge() {
    let project = Project::with_edition("  \"edition\": 2,\n").await;
    project.replace(MANIFEST, "\"edition\": 2", "\"edition\": 3");
    project.replace(MANIFEST, "0.1.0", "1.0.0");
    assert!(project.refusal().await.contains(RESETS));

    // The description is on the line after the edition.
    project.set("format", json!(2));
    for title in ["Store", "Market"] {
        let changes = project.generate(document(title)).await.unwrap();

        assert!(changes.iter().all(|(_, change)| *change != Change::Conflict), "{changes:?}");
        project.assert_contains(MANIFEST, &["1.0.0", EDITION_LINE, title]);
        project.assert_lacks(MANIFEST, &["process", "$schema"]);
    }
}

#[tokio::test]
async fn lowered_edition_needs_the_format() {
    let project = Project::with_switches().await;
    project.replace(MANIFEST, EDITION_LINE, "  \"edition\": 2,\n");
    assert!(project.refusal().await.contains(RESETS));

    // The author regenerated with that edition, and then raised it again.
    project.compute_omitted_props();
    project.replace(MANIFEST, "  \"edition\": 2,\n", EDITION_LINE);
    assert!(project.refusal().await.contains(RESETS));
}

#[tokio::test]
async fn keyword_of_the_author_needs_no_acceptance() {
    let project = Project::with_switches().await;
    project.replace("pet.ts", "size: z.int().optional()", r#"size: z.int().optional().meta({ "x-computed": true })"#);

    assert_eq!(project.generate(document("Shop")).await.unwrap(), []);
}

#[tokio::test]
async fn removed_manifest_lines_stay_removed() {
    let project = Project::from(document("Shop")).await;
    for line in [EDITION_LINE, PROCESS_LINE, SCHEMA_LINE] {
        project.replace(MANIFEST, line, "");
    }
    project.generate(document("Store")).await.unwrap();

    project.assert_contains(MANIFEST, &["Store"]);
    project.assert_lacks(MANIFEST, &["edition", "process", "$schema"]);
}

#[tokio::test]
async fn missing_settings_need_the_format() {
    let project = Project::from(document("Shop")).await;
    fs::remove_file(project.0.path().join(SETTINGS_FILE)).unwrap();
    assert!(project.refusal().await.contains(r#"write `{ "format": 2 }` to"#));

    project.write(SETTINGS_FILE, r#"{ "format": 2 }"#);
    assert_eq!(project.generate(document("Shop")).await.unwrap(), []);
}

#[tokio::test]
async fn missing_base_copies_need_the_format() {
    let project = Project::with_switches().await;
    fs::remove_dir_all(project.0.path().join(".generated")).unwrap();
    assert!(project.refusal().await.contains(RESETS));

    // Without a base copy, a file that differs is still never overwritten.
    project.set("format", json!(2));
    assert!(project.refusal().await.contains("was not generated"));
    assert_eq!(project.generate(document("Shop")).await.unwrap(), []);
}

#[tokio::test]
async fn hand_written_package_is_no_earlier_one() {
    let project = Project::new();
    project.write(MANIFEST, "{}");

    assert!(project.refusal().await.contains("already exists, and was not generated"));
}

#[tokio::test]
async fn rejects_later_and_invalid_formats() {
    let project = Project::from(document("Shop")).await;
    for format in [json!(1), json!("2"), json!(2.5), json!(null), json!(true)] {
        project.set("format", format);
        assert!(project.refusal().await.contains("the only format is 2"));
    }

    project.set("format", json!(3));
    project.set("laterSetting", json!(true));
    assert!(project.refusal().await.contains("upgrade denobridge"));
}

#[tokio::test]
async fn reads_byte_order_marks_and_crlf() {
    let project = Project::with_switches().await;
    let convert = |name: &str| project.write(name, format!("\u{feff}{}", project.read(name).replace('\n', "\r\n")));
    [SETTINGS_FILE, MANIFEST, BASE_MANIFEST].into_iter().for_each(convert);

    assert_eq!(project.generate(document("Shop")).await.unwrap(), []);
    assert_eq!(project.settings()["format"], 2);

    // Settings that have not changed keep their layout.
    convert(SETTINGS_FILE);
    let before = project.files();
    project.generate(document("Shop")).await.unwrap();
    assert_eq!(project.files(), before);
}

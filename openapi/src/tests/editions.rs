//! A package keeps the rules of its edition until its author opts in.

use super::*;

const SHOP: &str = include_str!("shop.yaml");
/// The unformatted files that the last release without edition 3 generated from [`SHOP`]. Never update them.
const RELEASED_FILES: &str = include_str!("shop.edition2.txt");

/// Writes the package as that release did, and then applies `edit` to its manifest.
fn released_package(edit: impl Fn(&str) -> String) -> Project {
    let project = Project::new();
    fs::create_dir(project.0.path().join(".generated")).unwrap();

    for (name, text) in released_files() {
        project.write(name, text);
        project.write(&format!(".generated/{name}.base"), text);
    }

    let resource = |name: &str, id: &str| json!({ "path": format!("/{name}s/{{{id}}}") });
    let resources =
        json!({ "key": resource("key", "key"), "pet": resource("pet", "id"), "token": resource("token", "key") });
    project.write(SETTINGS_FILE, json!({ "resources": resources }));
    project.write("denobridge.json", edit(&project.read("denobridge.json")));
    project
}

fn released_files() -> impl Iterator<Item = (&'static str, &'static str)> {
    RELEASED_FILES.split("==> ").filter_map(|file| file.split_once('\n'))
}

#[tokio::test]
async fn released_package_stays_identical() {
    let project = released_package(str::to_owned);
    project.generate(SHOP).await.unwrap();

    for (name, text) in released_files() {
        assert_eq!(project.read(name), text, "{name}");
    }
    assert!(!project.has("pet_star.ts"));
}

#[tokio::test]
async fn manifest_without_edition_gets_none() {
    let project = released_package(|manifest| manifest.replace("  \"edition\": 2,\n", ""));
    project.write(".generated/denobridge.json.base", project.read("denobridge.json"));
    project.generate(SHOP.replace("title: Shop", "title: Store")).await.unwrap();

    project.assert_contains("denobridge.json", &["Store"]);
    project.assert_lacks("denobridge.json", &["edition"]);
    project.assert_contains("pet.ts", &["x-computed"]);
}

#[tokio::test]
async fn released_package_is_warned_and_told_of_changes() {
    let generated = released_package(str::to_owned).prepare(SHOP).await.unwrap();

    assert_has_lines(&generated.warnings, &["the ID of `key` contains `key`, which is a secret"]);
    assert_has_lines(
        &generated.upgrade,
        &[
            "key: is NO LONGER GENERATED",
            "token: its ID CHANGES from {key} to {uid}",
            "pet: adds dottedName; changes the schema of chip, food, size, tags; always has petId",
            "resets when unset: tame, tags, size, food",
            "uses other credentials",
            "new resources: pet_star",
        ],
    );
}

#[tokio::test]
async fn upgrade_list_starts_with_omitted_props() {
    let upgrade = released_package(str::to_owned).prepare(SHOP).await.unwrap().upgrade;

    assert_has_lines(&upgrade[..1], &["run `denobridge check --probe --fix` BEFORE YOU RELEASE"]);
    assert_has_lines(&upgrade[1..2], &["REPLACES the objects that omit token.scope"]);
    assert_has_lines(&upgrade[2..3], &["RESETS the omitted props pet.tame, pet.tags, pet.size, pet.food"]);
    assert_has_lines(&upgrade, &["is REPLACED when unset: scope"]);
}

#[tokio::test]
async fn opting_in_merges_beside_a_new_version() {
    let project = released_package(|manifest| manifest.replace("0.1.0", "1.0.0").replace(": 2,", ": 3,"));
    let changes = project.generate(SHOP).await.unwrap();

    assert!(changes.iter().all(|(_, change)| *change != Change::Conflict));
    project.assert_contains("denobridge.json", &["1.0.0", r#""edition": 3"#, "DEMO_PASSWORD"]);
    project.assert_lacks("pet.ts", &["x-computed"]);
    assert_eq!(
        project.generate(SHOP).await.unwrap(),
        [("get_key.ts", Change::Orphaned), ("key.ts", Change::Orphaned)]
            .map(|(name, change)| (name.to_owned(), change))
    );
}

#[tokio::test]
async fn new_package_gets_edition_3() {
    let project = Project::new();
    project.generate(SHOP).await.unwrap();

    project.assert_contains("denobridge.json", &[r#""edition": 3"#]);
    assert!(project.prepare(SHOP).await.unwrap().upgrade.is_empty());
}

#[tokio::test]
async fn only_a_new_manifest_names_its_schema() {
    let schema = "  \"$schema\": \"./denobridge-sdk/denobridge.schema.json\",\n";
    let project = Project::new();
    project.generate(SHOP).await.unwrap();
    project.assert_contains("denobridge.json", &[schema]);

    for name in ["denobridge.json", ".generated/denobridge.json.base"] {
        project.write(name, project.read(name).replace(schema, ""));
    }
    project.generate(SHOP).await.unwrap();

    project.assert_lacks("denobridge.json", &["$schema"]);
}

#[tokio::test]
async fn only_a_new_package_shares_a_process() {
    let shared = "  \"process\": \"shared\",\n";
    let project = Project::new();
    project.generate(SHOP).await.unwrap();
    project.generate(SHOP.replace("title: Shop", "title: Store")).await.unwrap();
    project.assert_contains("denobridge.json", &["Store", shared]);

    // Earlier releases wrote neither line.
    for name in ["denobridge.json", ".generated/denobridge.json.base"] {
        project.write(name, project.read(name).replace(shared, ""));
    }
    project.generate(SHOP).await.unwrap();

    project.assert_contains("denobridge.json", &["Shop"]);
    project.assert_lacks("denobridge.json", &["process"]);
}

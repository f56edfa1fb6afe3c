use std::process::Command;

use clap::Parser;
use denobridge_test_macros::needs;
use denobridge_test_support::deno;
use serde_json::json;

use super::*;

fn new(dir: &Path, words: &[&str]) -> Result<String, NewError> {
    #[derive(Parser)]
    struct TestCli {
        #[command(flatten)]
        arguments: NewArgs,
    }
    create(&TestCli::try_parse_from([&["new", "--dir", dir.to_str().unwrap()], words].concat()).unwrap().arguments)
}

fn temp_project(files: &[(&str, &str)]) -> tempfile::TempDir {
    let dir = tempfile::tempdir().unwrap();
    for (name, text) in files {
        write_new_file(&dir.path().join(name), text).unwrap();
    }
    dir
}

fn run_deno(dir: &Path, words: &[&str]) {
    let cache = tempfile::tempdir().unwrap();
    let mut command = Command::new(deno());
    let output =
        command.args(words).current_dir(dir).env("DENO_DIR", cache.path()).env("NO_COLOR", "1").output().unwrap();
    let printed = [output.stdout, output.stderr].concat();
    assert!(output.status.success(), "deno {words:?}\n{}", String::from_utf8_lossy(&printed));
}

#[needs(deno)]
#[test]
fn starters_pass_fmt_and_lint() {
    let parent = temp_project(&[("deno.json", "{ \"imports\": { \"zod\": \"npm:zod@4\" } }")]);
    let dir = parent.path().join("not yet created");
    for kind in ["resource", "datasource", "ephemeral", "action", "function"] {
        new(&dir, &[kind, &format!("my-{kind}")]).unwrap();
    }
    new(&dir, &["action", "by_name", "--jsr"]).unwrap();
    run_deno(&dir, &["fmt", "--check", "."]);
    run_deno(&dir, &["lint"]);
}

#[test]
fn new_packages_share_a_process_and_have_a_schema() {
    let read = |path: PathBuf| serde_json::from_slice::<serde_json::Value>(&fs::read(path).unwrap()).unwrap();

    for words in [&["package", "a"][..], &["package", "a", "--rest"]] {
        let dir = temp_project(&[]);
        new(dir.path(), words).unwrap();

        let manifest = read(dir.path().join("a/denobridge.json"));
        assert_eq!(manifest["process"], "shared");

        let schema = read(dir.path().join("a").join(manifest["$schema"].as_str().unwrap()));
        for field in manifest.as_object().unwrap().keys() {
            assert!(schema["properties"][field].is_object(), "{field}");
        }
    }
}

#[test]
fn reports_script_outside_the_manifest() {
    let dir = temp_project(&[("denobridge.json", r#"{ "name": "infra", "scripts": ["*.ts"] }"#)]);

    let included = new(dir.path(), &["datasource", "get-zone"]).unwrap();
    assert!(included.contains("data \"infra_zone\"") && !included.contains("warning"), "{included}");

    let excluded = new(&dir.path().join("dns"), &["resource", "record"]).unwrap();
    assert!(excluded.contains("add \"dns/record.ts\" to `scripts`"), "{excluded}");
}

#[test]
fn writes_nothing_if_file_exists() {
    for (kind, existing, other) in [("resource", "a_test.ts", "a.ts"), ("package", "a/note.ts", "a/README.md")] {
        let dir = temp_project(&[(existing, "mine")]);
        assert!(matches!(new(dir.path(), &[kind, "a"]), Err(NewError::Exists(_))));
        assert!(!dir.path().join(other).exists());
        assert_eq!(fs::read_to_string(dir.path().join(existing)).unwrap(), "mine");
    }
}

#[test]
fn agent_rules_name_existing_files() {
    for command in [&["package", "a"][..], &["package", "a", "--rest"]] {
        let dir = temp_project(&[]);
        new(dir.path(), command).unwrap();

        let rules = fs::read_to_string(dir.path().join("a/AGENTS.md")).unwrap();
        let cells = rules.lines().filter(|line| line.starts_with("| `")).filter_map(|row| row.split('|').nth(1));
        let files: Vec<&str> = cells.flat_map(|cell| cell.split('`').skip(1).step_by(2)).collect();

        assert!(files.contains(&"mod.ts"));
        for file in files {
            assert!(dir.path().join("a/denobridge-sdk").join(file).exists(), "{file}");
        }
    }
}

#[test]
fn keeps_existing_agent_rules() {
    let dir = temp_project(&[("a/AGENTS.md", "mine")]);
    new(dir.path(), &["package", "a"]).unwrap();

    assert!(dir.path().join("a/note.ts").exists());
    assert_eq!(fs::read_to_string(dir.path().join("a/AGENTS.md")).unwrap(), "mine");
}

#[test]
fn invalid_names_are_rejected() {
    let dir = temp_project(&[]);
    for name in ["", "1st", "a/b", "../a", "a.b", "a b", "é"] {
        assert!(matches!(new(dir.path(), &["action", name]), Err(NewError::ScriptName(_))), "{name}");
        assert!(matches!(new(dir.path(), &["package", name]), Err(NewError::PackageName(_))), "{name}");
    }
    assert!(matches!(new(dir.path(), &["package", "pulumi"]), Err(NewError::ReservedName(_))));
}

#[test]
fn updates_committed_library_only_on_request() {
    let dir = temp_project(&[("denobridge-sdk/mod.ts", include_str!("../../../libraries/typescript/mod.ts"))]);
    let module = || fs::read_to_string(dir.path().join("denobridge-sdk/src/components/zod.ts")).unwrap_or_default();
    assert!(!new(dir.path(), &["action", "one"]).unwrap().contains("warning"));
    assert_eq!(module(), "");
    new(dir.path(), &["sdk"]).unwrap();
    assert!(module().contains("ZodResourceProvider"));
    assert!(new(dir.path(), &["sdk"]).unwrap().ends_with("is up to date\n"));
    assert!(!new(dir.path(), &["action", "two"]).unwrap().contains("warning"));
}

#[test]
fn removes_only_unedited_obsolete_modules() {
    let dir = temp_project(&[
        ("denobridge-sdk/src/moved.ts", "older"),
        ("denobridge-sdk/edited.json", "mine"),
        ("denobridge-sdk/src/added.ts", "older"),
        ("outside.ts", "older"),
    ]);
    let library = dir.path().join("denobridge-sdk");
    let written = ["src/moved.ts", "edited.json", "../outside.ts"].map(|name| (name.into(), b"older".to_vec()));
    let listing = denobridge_deno::imports::library_copy::gitignore(&written.into());
    fs::write(library.join(".gitignore"), listing).unwrap();

    new(dir.path(), &["sdk"]).unwrap();

    assert!(!library.join("src/moved.ts").exists());
    for name in ["edited.json", "src/added.ts", "../outside.ts"] {
        assert!(library.join(name).exists(), "{name}");
    }
}

#[needs(deno)]
#[test]
fn preserves_import_map_entries_and_comments() {
    let config = r#"{ /* Mine. */ "imports": { "own": "./own.ts", "sdk": "jsr:@denobridge/script-sdk@^0.1" } }"#;
    let script = "import 'own'; import 'sdk'; import 'sdk/testing'; import 'jsr:@denobridge/script-sdk';";
    let dir = temp_project(&[("deno.jsonc", config), ("own.ts", ""), ("my pkg/a.ts", script)]);
    new(&dir.path().join("my pkg"), &["sdk"]).unwrap();
    run_deno(dir.path(), &["run", "--no-remote", "my pkg/a.ts"]);
    assert!(fs::read_to_string(dir.path().join("deno.jsonc")).unwrap().contains("/* Mine. */"));
}

#[test]
fn leaves_invalid_import_map_unchanged() {
    for config in ["{", "[]", r#"{ "imports": 1 }"#] {
        let dir = temp_project(&[("deno.json", config)]);
        assert!(matches!(new(dir.path(), &["sdk"]), Err(NewError::ImportMap { .. })), "{config}");
        assert_eq!(fs::read_to_string(dir.path().join("deno.json")).unwrap(), config);
    }
}

#[needs(deno)]
#[test]
fn scripts_see_provider_config_type() {
    let manifest = json!({ "config": { "required": ["apiUrl", "token"], "properties": {
        "apiUrl": { "type": "string", "description": "Matches */v1." },
        "region": { "enum": ["eu", "us"], "default": "eu" },
        "proxies": { "type": "array", "items": { "type": "object", "properties": { "port": { "type": "integer" } } } },
        "token": { "type": "string", "x-sensitive": true },
    } } });
    let script = r#"
        import { DatasourceProvider } from "@denobridge/script-sdk";
        new DatasourceProvider<null, string>({ read: (_, { config }) => config.apiUrl + config.sensitive.token }, {
          configure(config) {
            config.region satisfies "eu" | "us";
            config.proxies?.[0].port?.toFixed();
            // @ts-expect-error: optional
            config.proxies.length;
            // @ts-expect-error: secrets are under `sensitive`
            config.token;
          },
        });"#;
    let dir = temp_project(&[("denobridge.json", &manifest.to_string()), ("a.ts", script)]);
    new(dir.path(), &["sdk"]).unwrap();
    run_deno(dir.path(), &["check", "--no-remote", "a.ts"]);
}

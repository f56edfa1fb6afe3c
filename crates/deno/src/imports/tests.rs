//! Runs Deno with the computed flags. `--cached-only` turns any download into a failure.

use std::process::Command;

use super::*;
use denobridge_test_macros::needs;
use denobridge_test_support::deno;

const SCRIPT_PATH: &str = "my app/main.ts";

fn create_project(files: &[(&str, &str)]) -> (tempfile::TempDir, Location) {
    let dir = tempfile::tempdir().unwrap();
    for (name, text) in files {
        write_if_changed(&dir.path().join(name), text.as_bytes()).unwrap();
    }
    let script = Location::File(dir.path().join("my app/..").join(SCRIPT_PATH));
    (dir, script)
}

fn import_flags(files: &[(&str, &str)]) -> io::Result<Vec<OsString>> {
    let (_folder, script) = create_project(files);
    ScriptImports::for_script(&ConfigurationFile::Discovered, &script).flags()
}

#[track_caller]
fn assert_runs(files: &[(&str, &str)]) {
    let (_folder, script) = create_project(files);
    let mut arguments = script_arguments(
        RunMode::Run,
        &script,
        &ConfigurationFile::Discovered,
        &Permissions::default(),
        Path::new("."),
    )
    .unwrap();
    arguments.insert(1, "--cached-only".into());
    let output = Command::new(deno()).args(arguments).output().unwrap();
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
}

#[test]
fn mapped_requirements_include_current_version() {
    assert!(SDK_VERSION_REQS.contains(&concat!("@^", env!("CARGO_PKG_VERSION"))));
}

#[needs(deno)]
#[test]
fn all_specifiers_resolve_without_config() {
    assert_runs(&[
        (
            SCRIPT_PATH,
            "import '@denobridge/script-sdk'; import 'jsr:@denobridge/script-sdk/compat'; import '../shared.ts';",
        ),
        ("shared.ts", "export { resource } from\n  \"jsr:@denobridge/script-sdk@^0.1.7/testing\";"),
    ]);
}

#[test]
fn resolves_sdk_with_any_line_ending() {
    for ending in ["\n", "\r\n", "\r"] {
        let script = format!("// A comment.{ending}import '@denobridge/script-sdk';{ending}");
        assert!(!import_flags(&[(SCRIPT_PATH, &script)]).unwrap().is_empty(), "{ending:?}");
    }
}

#[test]
fn resolves_sdk_in_utf16_script() {
    let (dir, script) = create_project(&[(SCRIPT_PATH, "")]);
    let source: Vec<u8> =
        "\u{feff}import '@denobridge/script-sdk';".encode_utf16().flat_map(u16::to_le_bytes).collect();
    std::fs::write(dir.path().join(SCRIPT_PATH), source).unwrap();

    assert!(!ScriptImports::for_script(&ConfigurationFile::Discovered, &script).flags().unwrap().is_empty());
}

#[needs(deno)]
#[test]
fn resolves_sdk_in_unscannable_modules() {
    assert_runs(&[(SCRIPT_PATH, "import 'data:text/javascript,import%22jsr:@denobridge/script-sdk@^0.1%22';")]);
}

#[needs(deno)]
#[test]
fn project_import_map_still_applies() {
    let map = r#"{
        "imports": { "sdk": "jsr:@denobridge/script-sdk@^0.1", "lib/": "./lib/" },
        "scopes": { "./lib/": { "scoped": "./scoped.ts" } }
    }"#;
    let code = [(SCRIPT_PATH, "import 'lib/a.ts';"), ("lib/a.ts", "import 'sdk'; import 'scoped';"), ("scoped.ts", "")];
    assert_runs(&[&code[..], &[("deno.json", map)]].concat());
    let config = "// A comment.\n{ \"importMap\": \"../map.json\", \"fmt\": { \"lineWidth\": 100 }, }";
    assert_runs(&[&code[..], &[("my app/deno.jsonc", config), ("map.json", map)]].concat());
}

#[needs(deno)]
#[test]
fn workspace_maps_still_apply() {
    assert_runs(&[
        ("deno.json", r#"{ "workspace": ["./my app", "./other"], "imports": { "root": "./root.ts" } }"#),
        ("my app/deno.json", r#"{ "imports": { "sdk": "jsr:@denobridge/script-sdk" } }"#),
        (SCRIPT_PATH, "import 'root'; import 'sdk/testing'; import '@acme/other';"),
        ("root.ts", ""),
        ("other/deno.json", r#"{ "name": "@acme/other", "exports": "./mod.ts" }"#),
        ("other/mod.ts", "import '@denobridge/script-sdk';"),
    ]);
}

#[test]
fn stored_package_runs_its_copy() {
    let config = r#"{ "imports": { "@denobridge/script-sdk": "./denobridge-sdk/mod.ts" } }"#;
    let files =
        [("deno.json", config), ("denobridge-sdk/mod.ts", ""), (SCRIPT_PATH, "import '@denobridge/script-sdk';")];
    assert!(!import_flags(&files).unwrap().is_empty());

    let (folder, script) = create_project(&files);
    library_copy::mark_stored(folder.path()).unwrap();
    assert!(ScriptImports::for_script(&ConfigurationFile::Discovered, &script).flags().unwrap().is_empty());
}

#[needs(deno)]
#[test]
fn embedded_library_replaces_every_copy() {
    let config =
        r#"{ "imports": { "@denobridge/script-sdk": "./denobridge-sdk/mod.ts", "sdk/": "./denobridge-sdk/" } }"#;
    let script = "import { resource as byName } from '@denobridge/script-sdk';
        import { resource as byPath } from '../denobridge-sdk/mod.ts';
        import 'sdk/rest.ts';
        if (byName !== byPath) throw new Error('the library was loaded twice');";

    let clone = [("deno.json", config), (SCRIPT_PATH, script)];
    assert_runs(&clone);

    let gitignore = library_copy::gitignore(&[("mod.ts".into(), "throw 1;".into())].into());
    let copy = [("denobridge-sdk/.gitignore", gitignore.as_str()), ("denobridge-sdk/mod.ts", "throw 1;")];
    assert_runs(&[clone, copy].concat());

    let edited = ("denobridge-sdk/mod.ts", "throw 2;");
    assert_runs(&[&clone[..], &copy, &[edited]].concat());
    assert_runs(&[&clone[..], &[edited]].concat());
}

#[test]
fn remote_import_map_uses_embedded_library() {
    let config = r#"{ "importMap": "https://example.invalid/map.json" }"#;
    let error =
        import_flags(&[("deno.json", config), (SCRIPT_PATH, "import 'jsr:@denobridge/script-sdk';")]).unwrap_err();
    assert!(error.to_string().contains("is not a local file"), "{error}");
}

#[test]
fn bypasses_node_modules_for_missing_packages() {
    let installed = ("node_modules/@acme/api/package.json", r#"{ "name": "@acme/api", "version": "3.2.1" }"#);
    for (specifier, is_bypassed) in [
        ("@acme/api", false),
        ("npm:@acme/api", false),
        ("npm:@acme/api@3/client", false),
        ("npm:@acme/api@3.1", true),
        ("npm:@acme/api@^4", true),
        ("npm:zod", true),
    ] {
        let flags =
            import_flags(&[("package.json", "{}"), installed, (SCRIPT_PATH, &format!("import '{specifier}';"))])
                .unwrap();
        assert_eq!(flags.contains(&"--node-modules-dir=none".into()), is_bypassed, "{specifier}");
    }
}

//! Implicit grants, Node.js variables and denials, with a real Deno.

use std::path::PathBuf;

use denobridge_registry_testing::{CertificateAuthority, Response, Server};
use denobridge_test_macros::needs;
use serde_json::{Value, json};

use crate::tests::{PoolFixture, deno, oldest_deno};
use crate::{CallOptions, InheritedEnv, Limits, Permissions, ScriptError, ScriptErrorKind, Transport};

fn permissions(allow: &str, deny: &str) -> Permissions {
    let list = |entries: &str| entries.split_whitespace().map(str::to_owned).collect();
    Permissions { all: false, allow: list(allow), deny: list(deny) }
}

/// Runs `code` as the body of a method.
async fn evaluate(
    deno: PathBuf,
    permissions: Permissions,
    variables: &[(&str, &str)],
    code: &str,
) -> Result<Value, ScriptError> {
    let fixture = PoolFixture::new(Limits::default());
    let mut spec = fixture.write_script(&format!(r#"case "evaluate": {{ {code} }}"#));
    spec.deno = deno.into();
    spec.permissions = permissions;

    // Cargo sets LD_LIBRARY_PATH, with which Deno refuses to run listed programs.
    spec.inherited = InheritedEnv::Only(Vec::new());
    spec.environment.extend(variables.iter().map(|(name, value)| (name.into(), value.into())));
    spec.environment.push(("DENO_DIR".into(), fixture.dir.path().join("cache").into()));
    spec.environment.push(("DENO_NO_UPDATE_CHECK".into(), "1".into()));

    let result = fixture.pool.call(&spec, "evaluate", &json!({}), &CallOptions::default()).await;
    fixture.pool.shutdown().await;
    result
}

async fn check_dependency_files(deno: PathBuf) {
    let fixture = PoolFixture::new(Limits::default());
    let mut spec = fixture.write_script(
        r#"case "evaluate": {
            await Promise.all([import("client"), import("linked"), import("member")]);
            return params.folders.filter((folder) => {
              try { return Deno.readTextFileSync(`${import.meta.dirname}/${folder}/package.json`); } catch { return false; }
            }).join(" ");
        }"#,
    );
    spec.deno = deno.into();

    let root = fixture.dir.path().canonicalize().unwrap();
    let folders = ["node_modules/client", "node_modules/inner", "node_modules/linked", "node_modules/unused", "member"];
    for folder in folders {
        let dependencies = if folder.ends_with("client") { json!({ "inner": "1", "member": "1" }) } else { json!({}) };
        std::fs::create_dir_all(root.join(folder)).unwrap();
        std::fs::write(root.join(folder).join("index.js"), "").unwrap();
        std::fs::write(root.join(folder).join("package.json"), json!({ "dependencies": dependencies }).to_string())
            .unwrap();
    }
    let manifest = json!({ "dependencies": { "client": "1", "linked": "1", "member": "1", "unused": "1" } });
    std::fs::write(root.join("package.json"), manifest.to_string()).unwrap();
    std::os::unix::fs::symlink(root.join("member"), root.join("node_modules/member")).unwrap();
    std::os::unix::fs::symlink(&root, root.join("node_modules/linked/outside")).unwrap();

    let denial = format!("read={}/node_modules/inner", root.display());
    for (deny, expected) in [("", "node_modules/client node_modules/inner"), (&denial, "node_modules/client")] {
        spec.permissions = permissions("", deny);
        let found = fixture.pool.call(&spec, "evaluate", &json!({ "folders": folders }), &CallOptions::default()).await;
        assert_eq!(found.unwrap(), expected, "{deny}");
    }
    fixture.pool.shutdown().await;
}

#[needs(deno)]
#[tokio::test]
async fn reads_only_files_of_dependencies() {
    check_dependency_files(deno()).await;
}

async fn check_machine_facts(deno: PathBuf) {
    let code = r#"
        const os = await import("node:os");
        return ["cpus", "hostname", "homedir", "networkInterfaces"].filter((name) => {
          try { return os[name](); } catch { return false; }
        }).join(" ");
    "#;

    for (deny, expected) in
        [("", "cpus hostname homedir"), ("sys=cpus", "hostname homedir"), ("env=HOME", "cpus hostname"), ("sys", "")]
    {
        let readable = evaluate(deno.clone(), permissions("", deny), &[], code).await.unwrap();
        assert_eq!(readable, expected, "deny {deny}");
    }
}

#[needs(deno)]
#[tokio::test]
async fn machine_facts_need_no_grant() {
    check_machine_facts(deno()).await;
}

#[needs(deno, oldest_deno)]
#[tokio::test]
async fn oldest_deno_accepts_implicit_grants() {
    check_machine_facts(oldest_deno()).await;
}

#[needs(deno)]
#[tokio::test]
async fn only_commands_receive_node_options() {
    let options = r#"--require "/missing dir/a,b.cjs" --inspect-brk=127.0.0.1:0"#;
    let code = r#"
        const args = ["-c", 'printf %s "$NODE_OPTIONS"'];
        return new TextDecoder().decode(new Deno.Command("sh", { args }).outputSync().stdout);
    "#;

    for (allow, deny, expected) in [("run=sh", "", options), ("all", "", options), ("run=sh", "env", "")] {
        let inherited = evaluate(deno(), permissions(allow, deny), &[("NODE_OPTIONS", options)], code).await.unwrap();
        assert_eq!(inherited, expected, "allow {allow}, deny {deny}");
    }
}

#[needs(deno)]
#[tokio::test]
async fn extra_certificates_need_only_net() {
    let authority = CertificateAuthority::new();
    let server = Server::start(&authority, |_: &_| Response::bytes(Vec::new())).await;
    let file = tempfile::NamedTempFile::new().unwrap();
    std::fs::write(&file, authority.certificate_pem()).unwrap();

    let variables = [
        ("NODE_EXTRA_CA_CERTS", file.path().to_str().unwrap()),
        ("DENO_TLS_CA_STORE", "mozilla"),
        ("NODE_USE_SYSTEM_CA", "0"),
    ];
    let code = format!(
        r#"const https = await import("node:https");
        return new Promise((resolve) => https.get("{}", (response) => resolve(response.resume().statusCode)));"#,
        server.url()
    );

    assert_eq!(evaluate(deno(), permissions("net", ""), &variables, &code).await.unwrap(), 200);
}

#[needs(deno)]
#[tokio::test]
async fn recognizes_denials_in_http_scripts() {
    let fixture = PoolFixture::new(Limits::default());
    let mut spec = fixture.write_raw_script(
        r#"export default { fetch({ url }) {
          if (url.endsWith("/create")) Deno.writeTextFileSync("note.txt", "");
          if (url.endsWith("/delete")) throw new Error("unrelated");
          return new Response(null, { status: 204 });
        } };"#,
    );
    spec.transport = Transport::Http;

    for (method, is_denial) in [("create", true), ("delete", false)] {
        let error = fixture.pool.call(&spec, method, &json!({}), &CallOptions::default()).await.unwrap_err();
        assert_eq!(matches!(error.kind, ScriptErrorKind::PermissionDenied { .. }), is_denial, "{error}");
    }
    fixture.pool.shutdown().await;
}

#[needs(deno, oldest_deno)]
#[tokio::test]
async fn socket_grant_works_on_every_deno() {
    for deno in [deno(), oldest_deno()] {
        let dir = tempfile::tempdir().unwrap();
        let socket = dir.path().join("socket").display().to_string();
        let code = format!(
            r#"Deno.listen({{ transport: "unix", path: {socket:?} }}).close();
            return ["a.invalid", "b.invalid"].map((host) => Deno.permissions.querySync({{ name: "net", host }}).state);"#
        );

        let granted = permissions(&format!("read write net=unix:{socket},a.invalid"), "");
        assert_eq!(evaluate(deno.clone(), granted, &[], &code).await.unwrap(), json!(["granted", "prompt"]));

        let _ = std::fs::remove_file(&socket);
        let denied = permissions("read write net", &format!("net=unix:{socket}"));
        assert!(evaluate(deno, denied, &[], &code).await.is_err());
    }
}

#[needs(deno)]
#[tokio::test]
async fn deny_applies_to_imported_data() {
    let fixture = PoolFixture::new(Limits::default());
    let root = fixture.dir.path().canonicalize().unwrap();
    let script = std::fs::read_to_string(root.join(fixture.write_script("").script)).unwrap();

    for (file, text) in [
        ("package/own.json", "{}"),
        ("private/login.json", "{}"),
        ("shared/table.json", "{}"),
        ("shared/table.ts", r#"import "./table.json" with { type: "json" };"#),
        ("shared/login.ts", r#"import "../private/login.json" with { type: "json" };"#),
    ] {
        std::fs::create_dir_all(root.join(file).parent().unwrap()).unwrap();
        std::fs::write(root.join(file), text).unwrap();
    }
    std::os::unix::fs::symlink(root.join("private/login.json"), root.join("package/link.json")).unwrap();

    let private = format!("read={}/private", root.display());
    let cases = [
        (r#""../private/login.json" with { type: "json" }"#, private.as_str(), true),
        (r#""../private/login.json" with { type: "text" }"#, "read", true),
        (r#""./link.json" with { type: "json" }"#, &private, true),
        (r#""../shared/login.ts""#, &private, true),
        (r#""../shared/table.json" with { type: "json" }"#, &private, false),
        (r#""./own.json" with { type: "json" }; import "../shared/table.ts""#, "read", false),
    ];
    for (index, (import, deny, is_denied)) in cases.into_iter().enumerate() {
        let path = root.join(format!("package/{index}.ts"));
        std::fs::write(&path, format!("import {import};\n{script}")).unwrap();

        let mut spec = fixture.spec();
        spec.script = path.display().to_string();
        spec.permissions = permissions("", deny);
        spec.package_dir = Some(root.join("package"));

        match fixture.pool.lifecycle(&spec, &CallOptions::default()).await {
            Ok(_) => assert!(!is_denied, "{import}"),
            Err(error) => {
                assert!(is_denied && error.deny_list_advice(&spec.permissions).is_some(), "{import}: {error}")
            }
        }
    }
    fixture.pool.shutdown().await;
}

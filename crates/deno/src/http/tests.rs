//! Tests for local and remote HTTP scripts.

use super::protocol::Request;
use super::{RemoteError, RemoteServer, Transport};
use crate::error::ScriptError;
use crate::tests::server::{MockResponse, MockServer};
use crate::tests::{PoolFixture, deno};
use crate::{CallOptions, Configuration, Limits, LogLevel, Pool, PoolOptions, ScriptSpec};
use denobridge_core::mask::Secrets;
use denobridge_process::children::{Watcher, WatcherProgram};
use denobridge_test_macros::needs;
use serde_json::{Value, json};
use std::sync::{Arc, Mutex};
use std::time::Duration;

struct HttpFixture {
    base: PoolFixture,
    spec: ScriptSpec,
}

impl HttpFixture {
    fn new() -> Self {
        let base = PoolFixture::new(Limits { call: Some(Duration::from_secs(60)), ..Limits::default() });
        let spec = base.write_raw_script(include_str!("../tests/testdata/served.ts"));
        Self { base, spec }
    }

    async fn call(&self, method: &str, params: Value) -> Result<Value, ScriptError> {
        self.base.pool.call(&self.spec, method, &params, &CallOptions::default()).await
    }

    /// The requests received since the last call.
    async fn take_requests(&self) -> Vec<String> {
        let response = self.call("asked", json!({})).await.unwrap();
        response["result"].as_array().unwrap().iter().map(|line| line.as_str().unwrap().to_owned()).collect()
    }
}

#[needs(deno)]
#[tokio::test]
async fn supports_all_lifecycle_methods() {
    let fixture = HttpFixture::new();
    let nulls = json!({ "id": "k", "nextProps": { "key": "k" }, "currentProps": { "key": "k" },
        "currentState": { "made": true }, "currentSensitiveState": null });
    let mut responses = vec![
        fixture.call("create", json!({ "props": { "key": "k" } })).await.unwrap(),
        fixture.call("read", json!({ "id": "k", "props": null, "state": {}, "sensitiveState": null })).await.unwrap(),
        fixture.call("update", nulls.clone()).await.unwrap(),
        fixture.call("delete", json!({ "id": "k", "props": {}, "state": null, "sensitiveState": null })).await.unwrap(),
        fixture.call("read", json!({ "props": { "query": "q" } })).await.unwrap(),
        fixture.call("open", json!({ "props": {} })).await.unwrap(),
    ];
    let lines: Arc<Mutex<Vec<String>>> = Arc::default();
    let kept = Arc::clone(&lines);
    let mut progress =
        CallOptions { progress: Some(Arc::new(move |line| kept.lock().unwrap().push(line))), ..CallOptions::default() };
    progress.secrets.add_text("two");
    let params = json!({ "props": {} });
    responses.push(fixture.base.pool.call(&fixture.spec, "invoke", &params, &progress).await.unwrap());
    assert_eq!(*lines.lock().unwrap(), ["one", "(sensitive)"]);
    let responses: Vec<String> = responses.iter().map(Value::to_string).collect();
    insta::assert_snapshot!(responses.join("\n"), @r#"
    {"id":"k","state":{"made":true}}
    {"props":null,"state":{"made":true}}
    {"state":{"made":true},"sensitiveState":null}
    {"done":true}
    {"result":["q"]}
    {"result":{"token":"t"},"renewAt":5,"privateData":{"lease":1}}
    {"done":true}
    "#);
    insta::assert_snapshot!(fixture.take_requests().await.join("\n"), @r#"
    POST /create {"props":{"key":"k"}}
    POST /read {"id":"k","props":null}
    POST /update {"id":"k","nextProps":{"key":"k"},"currentProps":{"key":"k"},"currentState":{"made":true}}
    POST /delete {"id":"k","props":{},"state":null}
    POST /read {"props":{"query":"q"}}
    POST /open {"props":{}}
    POST /invoke {"props":{}}
    "#);
    fixture.base.pool.shutdown().await;
}

#[needs(deno)]
#[tokio::test]
async fn one_process_serves_all_calls() {
    let fixture = HttpFixture::new();
    let first = fixture.call("pid", json!({})).await.unwrap();
    assert_eq!((first["main"].clone(), fixture.call("pid", json!({})).await.unwrap()), (json!(true), first.clone()));
    // The `deno run` process that detected the transport is gone.
    assert_eq!(fixture.base.pool.process_count(), 1);
    let http_spec = ScriptSpec { transport: Transport::Http, ..fixture.spec.clone() };
    let other = fixture.base.pool.call(&http_spec, "pid", &json!({}), &CallOptions::default()).await.unwrap();
    assert_ne!(other, first);
    fixture.base.pool.shutdown().await;
    let id = first["pid"].as_i64().unwrap();
    assert!(!std::path::Path::new(&format!("/proc/{id}")).exists());
}

#[needs(deno)]
#[tokio::test]
async fn sends_configuration_before_first_call() {
    let mut secrets = Secrets::default();
    secrets.add_text("canary-token");
    let params = json!({ "config": null, "sensitiveConfig": { "token": "canary-token" } });
    let configuration = Arc::new(Configuration { params, secrets });
    let script = |status: u16| {
        format!(
            "const told: any[] = [];
            export default {{ async fetch(request: Request) {{
              const path = new URL(request.url).pathname;
              if (path === \"/health\") return Response.json({{ configure: true }});
              told.push(path, await request.json());
              if (path === \"/configure\" && {status} !== 204) {{
                return Response.json({{ error: \"not with \" + told[1].sensitiveConfig.token }}, {{ status: {status} }});
              }}
              return path === \"/configure\" ? new Response(null, {{ status: 204 }}) : Response.json(told);
            }} }};"
        )
    };
    let mut fixture = HttpFixture::new();
    fixture.base.pool = Pool::new(PoolOptions {
        log: fixture.base.log.clone(),
        watcher: Watcher::new(WatcherProgram::None),
        configuration,
        ..PoolOptions::default()
    });
    fixture.spec = fixture.base.write_raw_script(&script(204));
    let expected_request = json!(["/configure", { "config": null, "sensitiveConfig": { "token": "canary-token" } }]);
    for further in [json!(["/look", {}]), json!(["/look", {}, "/look", {}])] {
        let expected: Vec<Value> =
            expected_request.as_array().unwrap().iter().chain(further.as_array().unwrap()).cloned().collect();
        assert_eq!(fixture.call("look", json!({})).await.unwrap(), Value::from(expected));
    }
    fixture.spec = fixture.base.write_raw_script(&script(500));
    let error = fixture.call("look", json!({})).await.unwrap_err().to_string();
    insta::assert_snapshot!(error, @r#"
    Failed to configure script script.ts: "configure" failed: not with (sensitive) (code 500)
    hint: Check the provider's `config` and `sensitive_config`.
    "#);
    fixture.base.pool.shutdown().await;
}

#[needs(deno)]
#[tokio::test]
async fn honors_package_json_beside_deno_json() {
    let mut fixture = HttpFixture::new();
    let (beside, elsewhere) = (fixture.base.dir.path().to_owned(), tempfile::tempdir().unwrap());
    let package = beside.join("node_modules/greet");
    std::fs::create_dir_all(&package).unwrap();
    std::fs::write(
        package.join("package.json"),
        r#"{ "name": "greet", "version": "1.0.0", "exports": "./index.mjs" }"#,
    )
    .unwrap();
    std::fs::write(package.join("index.mjs"), "export const greeting = \"hello\";").unwrap();
    std::fs::write(beside.join("package.json"), r#"{ "dependencies": { "greet": "1.0.0" } }"#).unwrap();
    std::fs::write(beside.join("deno.json"), "{}").unwrap();
    let script = "import { greeting } from \"greet\";
        export default { fetch: () => Response.json({ greeting }) };";
    fixture.spec = ScriptSpec {
        script: beside.join("script.ts").to_string_lossy().into_owned(),
        working_directory: Some(elsewhere.path().to_owned()),
        transport: Transport::Http,
        ..fixture.base.write_raw_script(script)
    };
    assert_eq!(fixture.call("greet", json!({})).await.unwrap(), json!({ "greeting": "hello" }));
    fixture.base.pool.shutdown().await;
}

#[needs(deno)]
#[tokio::test]
async fn prefers_script_config_over_working_directory() {
    let mut fixture = HttpFixture::new();
    let (beside, elsewhere) = (fixture.base.dir.path().to_owned(), tempfile::tempdir().unwrap());
    for (dir, greeting) in [(&*beside, "hello"), (elsewhere.path(), "wrong")] {
        std::fs::write(dir.join("deno.json"), r#"{ "imports": { "greeting": "./greeting.ts" } }"#).unwrap();
        std::fs::write(dir.join("greeting.ts"), format!("export const greeting = {greeting:?};")).unwrap();
    }
    let script = "import { greeting } from \"greeting\";
        export default { fetch: () => Response.json({ greeting }) };";
    fixture.spec = ScriptSpec {
        script: beside.join("script.ts").to_string_lossy().into_owned(),
        working_directory: Some(elsewhere.path().to_owned()),
        ..fixture.base.write_raw_script(script)
    };
    assert_eq!(fixture.call("greet", json!({})).await.unwrap(), json!({ "greeting": "hello" }));
    fixture.spec.config_file = Some("deno.json".into());
    assert_eq!(fixture.call("greet", json!({})).await.unwrap(), json!({ "greeting": "wrong" }), "it was asked for");
    fixture.base.pool.shutdown().await;
}

#[needs(deno)]
#[tokio::test]
async fn fails_with_json_rpc_transport() {
    let mut fixture = HttpFixture::new();
    fixture.spec.transport = Transport::JsonRpc;
    let error = fixture.call("create", json!({})).await.unwrap_err();
    insta::assert_snapshot!(error.to_string(), @r#"
    Script script.ts failed to start: The process terminated with exit code 0 before responding to "health".

    Recent stderr output:
      warning: Detected export default { fetch }, did you mean to run "deno serve"?
    hint: The script requires `deno serve`. Set `transport` to "auto" or "http" on the resource or in the provider configuration.
    "#);
}

#[needs(deno)]
#[tokio::test]
async fn maps_error_statuses() {
    let fixture = HttpFixture::new();
    let mut messages = Vec::new();
    for (path, method, response) in [
        ("/create", "create", json!([500, { "error": "broken" }])),
        ("/update", "update", json!([422, { "error": "Cannot change the key" }])),
        ("/delete", "delete", json!([400])),
        ("/modify-plan", "modifyPlan", json!([500, { "error": "broken" }])),
        ("/read", "read", json!([404, "gone"])),
    ] {
        fixture.call("tell", json!({ path: response })).await.unwrap();
        messages.push(fixture.call(method, json!({ "id": "k" })).await.unwrap_err().to_string());
    }
    insta::assert_snapshot!(messages.join("\n---\n"), @r#"
    Script script.ts reported an error: "create" failed: broken (code 500)
    ---
    Script script.ts reported an error: "update" failed: Cannot change the key
    The resource cannot be updated in place. To plan a replacement, return `requiresReplacement: true` from "/modify-plan". (code 422)
    ---
    Script script.ts reported an error: "delete" failed: /delete returned status 400 (code 400)
    ---
    Script script.ts reported an error: "modifyPlan" failed: broken (code 500)
    ---
    Script script.ts reported an error: "read" failed: gone (code 404)
    "#);
    // A missing optional method is not an error for the caller.
    fixture.call("tell", json!({})).await.unwrap();
    for method in ["modifyPlan", "renew", "close"] {
        assert!(fixture.call(method, json!({})).await.unwrap_err().is_method_not_found(), "{method}");
    }
    fixture.base.pool.shutdown().await;
}

#[needs(deno)]
#[tokio::test]
async fn replaces_process_after_mid_call_exit() {
    let fixture = HttpFixture::new();
    let error = fixture.call("exit", json!({})).await.unwrap_err().to_string();
    assert!(error.contains("terminated with exit code 3 during \"exit\""), "{error}");
    fixture.call("pid", json!({})).await.unwrap();
    let short = CallOptions { time_limit: Some(Duration::from_millis(300)), ..CallOptions::default() };
    let error = fixture.base.pool.call(&fixture.spec, "hang", &json!({}), &short).await.unwrap_err();
    assert!(error.to_string().contains("timed out"), "{error}");
    fixture.call("pid", json!({})).await.unwrap();
    fixture.base.pool.shutdown().await;
}

#[test]
fn omits_unsupported_params() {
    let body = |method: &str, params: Value| Request::new(method, &params, &[]).body;
    assert_eq!(
        body(
            "modifyPlan",
            json!({ "id": null, "planType": "create", "nextProps": {}, "currentProps": null,
            "currentState": null, "currentSensitiveState": null })
        ),
        json!({ "id": "", "planType": "create", "nextProps": {} })
    );
    assert_eq!(
        body(
            "modifyPlan",
            json!({ "id": "k", "planType": "delete", "nextProps": null, "currentProps": {},
            "currentState": null, "currentSensitiveState": null })
        ),
        json!({ "id": "k", "planType": "delete", "currentProps": {}, "currentState": null })
    );
    let nothing_given = |method: &str, params: Value| Request::new(method, &params, &["props", "nextProps"]).body;
    assert_eq!(nothing_given("create", json!({ "props": {} })), json!({ "props": null }));
    assert_eq!(
        nothing_given("modifyPlan", json!({ "id": "k", "planType": "update", "nextProps": {}, "currentProps": {} })),
        json!({ "id": "k", "planType": "update", "currentProps": {} })
    );
    assert_eq!(body("close", json!({ "privateData": { "lease": 1 } })), json!({ "lease": 1 }));
    assert_eq!(body("renew", json!({})), Value::Null);
    assert_eq!(
        body("create", json!({ "props": {}, "writeOnlyProps": { "a": 1 } })),
        json!({ "props": {}, "writeOnlyProps": { "a": 1 } })
    );
}

#[test]
fn converts_responses_to_json_rpc() {
    let result =
        |method: &str, params: Value, status, body| Request::new(method, &params, &[]).convert_result(status, body);
    let diagnostic = json!({ "severity": "warning", "summary": "s", "detail": "d", "propName": "color" });
    assert_eq!(
        result("modifyPlan", json!({}), 200, json!({ "requiresReplacement": true, "diagnostics": [diagnostic] })),
        json!({ "requiresReplacement": true, "diagnostics": [
            { "severity": "warning", "summary": "s", "detail": "d", "propPath": ["props", "color"] }] })
    );
    assert_eq!(result("modifyPlan", json!({}), 204, Value::Null), Value::Null);
    let current = json!({ "currentState": { "a": 1 }, "currentSensitiveState": { "b": 2 } });
    assert_eq!(
        result("update", current.clone(), 204, Value::Null),
        json!({ "state": { "a": 1 }, "sensitiveState": { "b": 2 } })
    );
    assert_eq!(result("update", current, 200, json!({ "state": { "a": 2 } })), json!({ "state": { "a": 2 } }));
    assert_eq!(result("renew", json!({}), 200, json!({ "private": 1 })), json!({ "privateData": 1 }));
}

fn remote_spec(server: &MockServer, token: Option<&str>) -> ScriptSpec {
    let remote = RemoteServer::new(&format!("{}/scripts", server.address), token).unwrap();
    ScriptSpec {
        remote: Some(Arc::new(remote)),
        ..ScriptSpec::new(deno(), format!("{}/scripts/quote.ts", server.address))
    }
}

#[needs(deno)]
#[tokio::test]
async fn calls_remote_script() {
    let server = MockServer::start(|request| match (request.path.as_str(), request.authorization.as_deref()) {
        (_, Some("Bearer hunter2-token")) if request.path.ends_with("/health") => {
            MockResponse::Text(204, String::new())
        }
        ("/scripts/quote.ts/create", Some("Bearer hunter2-token")) => {
            MockResponse::Text(200, r#"{"id":"q","state":null}"#.into())
        }
        ("/scripts/quote.ts/delete", _) => MockResponse::Text(500, r#"{"error":"not with hunter2-token"}"#.into()),
        _ => MockResponse::Text(401, String::new()),
    })
    .await;
    let fixture = PoolFixture::new(Limits::default());
    let spec = remote_spec(&server, Some("hunter2-token"));
    let call = |spec, method| {
        let pool = &fixture.pool;
        async move { pool.call(spec, method, &json!({ "props": {} }), &CallOptions::default()).await }
    };
    for _ in 0..2 {
        assert_eq!(call(&spec, "create").await.unwrap(), json!({ "id": "q", "state": null }));
    }
    assert_eq!(
        server.requested_paths(),
        ["/scripts/quote.ts/health", "/scripts/quote.ts/create", "/scripts/quote.ts/create"]
    );
    let error = call(&spec, "delete").await.unwrap_err().to_string();
    assert!(error.contains("not with (sensitive)") && !error.contains("hunter2"), "{error}");
    assert_eq!(fixture.pool.process_count(), 0);
    let uninvited = remote_spec(&server, None);
    let error =
        PoolFixture::new(Limits::default()).pool.call(&uninvited, "create", &json!({}), &CallOptions::default()).await;
    insta::assert_snapshot!(error.unwrap_err().to_string().replace(&server.address, "SERVER"), @r#"
    Authentication failed for script SERVER/scripts/quote.ts: The server returned status 401.
    hint: Set `remote.token` in the provider configuration.
    "#);
    assert!(!format!("{spec:?}").contains("hunter2"));
    assert!(fixture.log.lines_at(LogLevel::Debug).iter().all(|line| !line.contains("hunter2")));
}

#[needs(deno)]
#[tokio::test]
async fn reports_unreachable_server_and_malformed_responses() {
    let server = MockServer::start(|request| match request.path.as_str() {
        path if path.ends_with("/health") => MockResponse::Text(200, "fine".into()),
        path if path.ends_with("/create") => MockResponse::Text(200, r#"{"id":"made","state":{"#.into()),
        _ => MockResponse::Truncated(b"{".to_vec()),
    })
    .await;
    let fixture = PoolFixture::new(Limits::default());
    let spec = remote_spec(&server, None);
    let error = fixture.pool.call(&spec, "create", &json!({ "props": {} }), &CallOptions::default()).await.unwrap_err();
    assert_eq!(error.kind.object(), Some("made"), "{error}");
    assert!(error.to_string().contains("returned invalid JSON"), "{error}");
    let error = fixture.pool.call(&spec, "update", &json!({}), &CallOptions::default()).await.unwrap_err();
    assert!(error.to_string().contains("cannot be reached"), "{error}");
    server.stop().await;
    let error =
        PoolFixture::new(Limits::default()).pool.call(&spec, "create", &json!({}), &CallOptions::default()).await;
    let error = error.unwrap_err().to_string();
    assert!(error.contains("cannot be reached") && error.contains("remote.url"), "{error}");
}

#[test]
fn only_urls_under_base_are_remote() {
    let remote = RemoteServer::new("https://host/scripts", None).unwrap();
    let is_remote = |script: &str| remote.endpoint(script).is_some();
    assert!(is_remote("https://host/scripts/a.ts") && is_remote("https://host:443/scripts/a/b?c=1"));
    for other in [
        "https://host/scripts-of-others/a.ts",
        "https://host/scripts/../a.ts",
        "http://host/scripts/a.ts",
        "https://host:444/scripts/a.ts",
        "https://other/scripts/a.ts",
        "scripts/a.ts",
        "https://host@other/scripts/a.ts",
    ] {
        assert!(!is_remote(other), "{other}");
    }
    assert_eq!(RemoteServer::new("http://host/", None).unwrap_err(), RemoteError::NotPrivate);
    assert!(matches!(RemoteServer::new("host", None), Err(RemoteError::Malformed(_))));
}

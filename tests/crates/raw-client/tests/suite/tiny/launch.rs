//! The client side: launches providers and calls them through the `Provider` trait.

use std::os::unix::fs::PermissionsExt as _;
use std::path::{Path as FilePath, PathBuf};
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

use denobridge_core::call::{LogLevel, LogSink};
use denobridge_core::cty::{Type, Value};
use denobridge_core::provider::*;
use denobridge_core::{Call, CallError, Diagnostics, DynamicValue, Provider};
use denobridge_terraform::launch::PlainSpawner;
use denobridge_terraform::launch::{SpawnedProcess, Spawner};
use denobridge_terraform::{ExternalProvider, LaunchError, LaunchOptions, launch};
use futures::StreamExt as _;
use futures::future::{BoxFuture, FutureExt as _, Shared};
use futures::stream;

use super::support::{ApplyMarker, PROGRAM, TIMEOUT, note_type, planned_note, wait_and_remove_file, with_timeout};

/// Keeps what providers log.
#[derive(Default)]
struct CapturedLog(Mutex<Vec<String>>);

impl LogSink for CapturedLog {
    fn enabled(&self, _: LogLevel) -> bool {
        true
    }

    fn log(&self, level: LogLevel, _: &str, message: &str, fields: &[(&str, &str)]) {
        self.0.lock().unwrap().push(format!("{level:?} {message} {fields:?}"));
    }
}

pub(super) fn launch_options(program: impl Into<PathBuf>) -> LaunchOptions {
    LaunchOptions::new("example/tiny", program, Arc::new(CapturedLog::default()), Arc::new(PlainSpawner))
}

async fn start_provider(protocol: u32) -> ExternalProvider {
    let environment = vec![("TINY_PROTOCOL".into(), protocol.to_string().into())];
    let provider =
        with_timeout("launch", launch(LaunchOptions { environment, ..launch_options(PROGRAM) })).await.unwrap();
    assert_eq!(provider.protocol(), protocol);
    provider
}

async fn start_with_marker(program: impl Into<PathBuf>) -> (ExternalProvider, ApplyMarker) {
    let marker = ApplyMarker::new();
    let (name, path) = marker.env_var();
    let environment = vec![(name.into(), path.into())];
    (with_timeout("launch", launch(LaunchOptions { environment, ..launch_options(program) })).await.unwrap(), marker)
}

/// Awaits a future after the first attempt to spawn, and before the handshake timeout starts.
struct HookedSpawner(Shared<BoxFuture<'static, ()>>);

impl Spawner for HookedSpawner {
    fn spawn(&self, command: std::process::Command) -> BoxFuture<'static, std::io::Result<SpawnedProcess>> {
        let hook = self.0.clone();
        PlainSpawner.spawn(command).then(|started| hook.map(|()| started)).boxed()
    }
}

/// A program that is this shell script.
fn write_script(dir: &FilePath, text: &str) -> PathBuf {
    let path = dir.join("terraform-provider-x");
    std::fs::write(&path, format!("#!/bin/sh\n{text}\n")).unwrap();
    std::fs::set_permissions(&path, std::fs::Permissions::from_mode(0o755)).unwrap();
    path
}

async fn launch_error(text: &str) -> String {
    let dir = tempfile::tempdir().unwrap();
    let program = write_script(dir.path(), text);
    let launched =
        with_timeout("launch", launch(LaunchOptions { start_limit: TIMEOUT, ..launch_options(program) })).await;
    launched.err().unwrap().to_string()
}

#[tokio::test]
async fn passes_log_level_to_provider() {
    let message = launch_error("echo sdk=$TF_LOG_SDK own=$TF_LOG_PROVIDER_X >&2; exit 3").await;
    assert!(message.ends_with("\n  sdk=TRACE own=TRACE"), "{message}");
}

fn decode_note(value: &DynamicValue) -> Value {
    value.decode(&note_type()).unwrap()
}

#[tokio::test]
async fn both_protocols_behave_identically() {
    let dir = tempfile::tempdir().unwrap();
    let mut schemas = Vec::new();
    for protocol in [5, 6] {
        let provider = start_provider(protocol).await;
        let call = Call::new();
        let schema = provider.get_provider_schema(&call, GetProviderSchemaRequest {}).await.unwrap();
        assert_eq!(schema.diagnostics, Diagnostics::new());
        schemas.push(schema.schema);
        run_lifecycle(&provider, &dir.path().join("note.txt").to_string_lossy()).await;
        provider.shutdown().await;
        let gone = provider.get_metadata(&call, GetMetadataRequest {}).await.unwrap_err();
        assert!(matches!(gone, CallError::Unavailable { .. }), "{gone:?}");
    }
    let mut of_6 = (*schemas[1]).clone();
    assert_eq!(of_6.state_stores.len(), 1);
    of_6.state_stores.clear();
    assert_eq!(*schemas[0], of_6);
}

/// Create, read, find and delete a note.
async fn run_lifecycle(provider: &ExternalProvider, path: &str) {
    let call = Call::new();
    let type_name: Arc<str> = "tiny_note".into();
    let null = || DynamicValue::from(Value::null(note_type()));
    let proposed = planned_note(path, "hello");
    let config = proposed.clone().with_attribute("id", Value::null(Type::String));
    let configured = ConfigureProviderRequest { terraform_version: "1.2.3".to_owned(), ..Default::default() };
    let empty = Value::object([("endpoint", Value::list(Type::object([("url", Type::String)]), []))]);
    let configured = ConfigureProviderRequest { config: empty.into(), ..configured };
    assert!(provider.configure_provider(&call, configured).await.unwrap().diagnostics.is_empty());

    let plan = PlanResourceChangeRequest {
        type_name: Arc::clone(&type_name),
        prior_state: null(),
        proposed_new_state: proposed.into(),
        config: config.clone().into(),
        ..Default::default()
    };
    let planned = provider.plan_resource_change(&call, plan).await.unwrap();
    let apply = ApplyResourceChangeRequest {
        type_name: Arc::clone(&type_name),
        prior_state: null(),
        planned_state: planned.planned_state,
        config: config.into(),
        planned_private: planned.planned_private,
        ..Default::default()
    };
    let applied = provider.apply_resource_change(&call, apply).await.unwrap();
    assert_eq!(applied.diagnostics, Diagnostics::new());
    let state = decode_note(&applied.new_state);
    assert_eq!(state.attribute("id"), Some(&Value::string(path)));
    assert_eq!(std::fs::read_to_string(path).unwrap(), "hello");

    std::fs::write(path, "changed").unwrap();
    let read = ReadResourceRequest {
        type_name: Arc::clone(&type_name),
        current_state: state.clone().into(),
        private: applied.private,
        ..Default::default()
    };
    let read = provider.read_resource(&call, read).await.unwrap();
    assert_eq!(decode_note(&read.new_state).attribute("text"), Some(&Value::string("changed")));
    assert_eq!(read.private, "{}");

    let import = ImportResourceStateRequest { type_name: type_name.clone(), id: path.to_owned(), ..Default::default() };
    let imported = provider.import_resource_state(&call, import).await.unwrap().imported_resources;
    assert_eq!(decode_note(&imported[0].state).attribute("text"), Some(&Value::string("changed")));

    let delete = ApplyResourceChangeRequest {
        type_name,
        prior_state: state.into(),
        planned_state: null(),
        config: null(),
        ..Default::default()
    };
    assert!(provider.apply_resource_change(&call, delete).await.unwrap().new_state.is_null());
    assert!(!FilePath::new(path).exists());
}

#[tokio::test]
async fn calls_non_resource_components() {
    for protocol in [5, 6] {
        let provider = start_provider(protocol).await;
        let call = Call::new();
        let config = Value::object([("text", Value::string("four")), ("length", Value::null(Type::Number))]);
        let request =
            ReadDataSourceRequest { type_name: "tiny_length".into(), config: config.into(), ..Default::default() };
        let ty = Type::object([("text", Type::String), ("length", Type::Number)]);
        let state = provider.read_data_source(&call, request).await.unwrap().state.decode(&ty).unwrap();
        assert_eq!(state.attribute("length"), Some(&Value::number(4)));

        let shout =
            |text: &str| CallFunctionRequest { name: "shout".into(), arguments: vec![Value::string(text).into()] };
        let shouted = provider.call_function(&call, shout("hey")).await.unwrap().result;
        assert_eq!(shouted.decode(&Type::String).unwrap(), Value::string("HEY"));
        let error = provider.call_function(&call, shout("")).await.unwrap().error.unwrap();
        assert_eq!((error.text.as_str(), error.argument), ("nothing to shout", Some(0)));

        let config = Value::object([("for", Value::string("me")), ("token", Value::null(Type::String))]);
        let open = OpenEphemeralResourceRequest {
            type_name: "tiny_token".into(),
            config: config.into(),
            ..Default::default()
        };
        let opened = provider.open_ephemeral_resource(&call, open).await.unwrap();
        assert_eq!((opened.private.as_ref(), opened.renew_at.is_some()), (b"opened".as_ref(), true));
        let close = CloseEphemeralResourceRequest { type_name: "tiny_token".into(), private: opened.private };
        assert!(provider.close_ephemeral_resource(&call, close).await.unwrap().diagnostics.is_empty());

        let config = Value::object([("filter", Value::null(Type::String))]);
        let list = ListResourceRequest {
            type_name: "tiny_note".into(),
            config: config.into(),
            include_resource_object: true,
            limit: 9,
        };
        let listed: Vec<_> = provider.list_resource(&call, list).await.unwrap().events.collect().await;
        let names: Vec<_> = listed.iter().map(|event| event.display_name.as_str()).collect();
        assert_eq!(names, ["a.txt", "b.txt"]);

        for (action, error) in [("tiny_ring", None), ("tiny_mute", Some("Action ended without a result"))] {
            let config = Value::object::<Arc<str>>([]);
            let invoke = InvokeActionRequest { type_name: action.into(), config: config.into(), ..Default::default() };
            let events: Vec<_> = provider.invoke_action(&call, invoke).await.unwrap().events.collect().await;
            assert_eq!(events.len(), 3, "{events:?}");
            let InvokeActionEvent::Completed(diagnostics) = &events[2] else { panic!("{events:?}") };
            assert_eq!(diagnostics.errors().next().map(|error| error.summary.as_str()), error);
        }
    }
}

#[tokio::test]
async fn writes_and_reads_chunked_state() {
    let provider = start_provider(6).await;
    let call = Call::new();
    let chunk = |bytes: &'static [u8], start: i64| StateChunk {
        bytes: bytes.into(),
        total_length: 6,
        start,
        end: start + bytes.len() as i64 - 1,
    };
    let write = WriteStateBytesRequest {
        type_name: "tiny_store".into(),
        state_id: "s".to_owned(),
        chunks: stream::iter([chunk(b"abcd", 0), chunk(b"ef", 4)]).boxed(),
    };
    assert!(provider.write_state_bytes(&call, write).await.unwrap().diagnostics.is_empty());
    let read = ReadStateBytesRequest { type_name: "tiny_store".into(), state_id: "s".to_owned() };
    let chunks: Vec<_> = provider.read_state_bytes(&call, read).await.unwrap().chunks.collect().await;
    let bytes: Vec<u8> = chunks.into_iter().flat_map(|chunk| chunk.unwrap().bytes).collect();
    assert_eq!(bytes, b"abcdef");
    let states = provider.get_states(&call, GetStatesRequest { type_name: "tiny_store".into() }).await.unwrap();
    assert_eq!(states.state_ids, ["s"]);
    let of_5 = start_provider(5).await;
    let unknown = of_5.get_states(&call, GetStatesRequest::default()).await.unwrap_err();
    assert_eq!(unknown, CallError::Unimplemented { procedure: "GetStates" });
}

#[tokio::test]
async fn schema_mismatch_never_reaches_provider() {
    let provider = start_provider(6).await;
    let request = ReadResourceRequest {
        type_name: "tiny_note".into(),
        current_state: Value::string("s3cret").into(),
        ..Default::default()
    };
    let error = provider.read_resource(&Call::new(), request).await.unwrap_err().to_string();
    assert!(error.starts_with("the state does not match the provider schema: "), "{error}");
    assert!(!error.contains("s3cret"), "{error}");
    let request = ReadResourceRequest { type_name: "tiny_what".into(), ..Default::default() };
    let error = provider.read_resource(&Call::new(), request).await.unwrap_err().to_string();
    assert_eq!(error, "example/tiny has no resource type \"tiny_what\".");
}

#[tokio::test]
async fn cancelled_call_returns_partial_state() {
    let (provider, marker) = start_with_marker(PROGRAM).await;
    let call = Call::new();
    let planned = planned_note("x", "y").with_attribute("id", Value::unknown(Type::String));
    let apply = ApplyResourceChangeRequest {
        type_name: "tiny_slow".into(),
        prior_state: Value::null(note_type()).into(),
        planned_state: planned.into(),
        config: planned_note("x", "y").with_attribute("id", Value::null(Type::String)).into(),
        ..Default::default()
    };
    let cancellation = call.cancellation().clone();
    let applied = provider.apply_resource_change(&call, apply);
    let cancelled = async {
        marker.wait().await;
        cancellation.cancel();
    };
    let (applied, ()) = with_timeout("apply", async { tokio::join!(applied, cancelled) }).await;
    let applied = applied.unwrap();
    assert!(applied.diagnostics.has_errors());
    assert_eq!(decode_note(&applied.new_state).attribute("id"), Some(&Value::string("half done")));
}

#[tokio::test]
async fn call_times_out_at_deadline() {
    let provider = start_provider(6).await;
    let call = Call::new().with_deadline(Some(Instant::now() + Duration::from_millis(100)));
    let apply = ApplyResourceChangeRequest {
        type_name: "tiny_slow".into(),
        planned_state: planned_note("x", "y").into(),
        ..Default::default()
    };
    let error = with_timeout("apply", provider.apply_resource_change(&call, apply)).await.unwrap_err();
    assert_eq!(error.to_string(), "no response from example/tiny within the operation timeout");
}

#[tokio::test]
async fn crash_error_includes_recent_stderr() {
    let dir = tempfile::tempdir().unwrap();
    let program = write_script(dir.path(), &format!("echo 'panic: boom' >&2\nexec {PROGRAM}"));
    let (provider, marker) = start_with_marker(program).await;
    let call = Call::new();
    provider.get_provider_schema(&call, GetProviderSchemaRequest {}).await.unwrap();
    let apply = ApplyResourceChangeRequest {
        type_name: "tiny_slow".into(),
        planned_state: planned_note("x", "y").into(),
        ..Default::default()
    };
    let applied = provider.apply_resource_change(&call, apply);
    let killed = async {
        marker.wait().await;
        let id = rustix::process::Pid::from_raw(provider.process_id().unwrap() as i32).unwrap();
        rustix::process::kill_process(id, rustix::process::Signal::KILL).unwrap();
    };
    let (applied, ()) = with_timeout("apply", async { tokio::join!(applied, killed) }).await;
    let expected = "example/tiny exited during ApplyResourceChange: signal: 9 (SIGKILL)\n\
                    Recent output:\n  panic: boom";
    assert_eq!(applied.unwrap_err().to_string(), expected);
    // The next call is not what it ended of.
    let read = ReadResourceRequest { type_name: "tiny_slow".into(), ..Default::default() };
    let expected = "example/tiny exited before the ReadResource call and will not restart until the next run: signal: 9 (SIGKILL)\n\
                    Recent output:\n  panic: boom";
    assert_eq!(provider.read_resource(&call, read).await.unwrap_err().to_string(), expected);
}

#[tokio::test]
async fn reports_handshake_failures() {
    let ended = launch_error("echo 'no such flag' >&2; exit 3").await;
    let expected = "provider example/tiny exited before completing the plugin handshake: exit status: 3\n\
                    Recent output:\n  no such flag";
    assert_eq!(ended, expected);
    let dir = tempfile::tempdir().unwrap();
    let printed = dir.path().join("printed");
    let arguments = vec!["-c".into(), "echo starting >&2; : > \"$0\"; exec sleep 60".into(), printed.clone().into()];
    let spawner = Arc::new(HookedSpawner(async move { wait_and_remove_file(&printed).await }.boxed().shared()));
    let silent =
        LaunchOptions { arguments, spawner, start_limit: Duration::from_millis(300), ..launch_options("/bin/sh") };
    let silent = with_timeout("launch", launch(silent)).await.err().unwrap().to_string();
    let expected =
        "provider example/tiny did not complete the plugin handshake within 0.3s\nRecent output:\n  starting";
    assert_eq!(silent, expected);
    let other = launch_error("echo hello; exec sleep 60").await;
    let expected = "provider example/tiny is not a compatible plugin: expected a handshake line, found \"hello\"";
    assert_eq!(other, expected);
    let nobody = launch_error("echo '1|6|unix|/nowhere/socket|grpc|'; exec sleep 60").await;
    assert!(nobody.starts_with("failed to connect to provider example/tiny: "), "{nobody}");
    assert!(nobody.contains("No such file or directory"), "{nobody}");
    let missing = launch(launch_options("/nowhere/terraform-provider-x")).await.err().unwrap();
    assert!(matches!(missing, LaunchError::NotStarted { .. }));
    let expected = "failed to start provider example/tiny (/nowhere/terraform-provider-x): No such file or directory";
    assert!(missing.to_string().starts_with(expected), "{missing}");
}

#[tokio::test]
async fn retries_busy_executable() {
    let dir = tempfile::tempdir().unwrap();
    let being_written = |name: &str| {
        let program = dir.path().join(name);
        std::fs::copy(PROGRAM, &program).unwrap();
        (std::fs::OpenOptions::new().append(true).open(&program).unwrap(), program)
    };
    let (writing, program) = being_written("terraform-provider-x");
    let spawner = Arc::new(HookedSpawner(async move { drop(writing) }.boxed().shared()));
    with_timeout("launch", launch(LaunchOptions { spawner, ..launch_options(&program) })).await.unwrap();
    let (_writing, program) = being_written("terraform-provider-y");
    let busy = launch(launch_options(&program)).await.err().unwrap().to_string();
    assert!(busy.contains("Text file busy"), "{busy}");
}

#[tokio::test]
async fn forwards_logs_and_exits_on_drop() {
    let log = Arc::new(CapturedLog::default());
    let environment = vec![("TF_LOG".into(), "info".into())];
    let started = LaunchOptions { environment, log: Arc::clone(&log) as Arc<dyn LogSink>, ..launch_options(PROGRAM) };
    let provider = with_timeout("launch", launch(started)).await.unwrap();
    let configured = ConfigureProviderRequest { terraform_version: "1.2.3".to_owned(), ..Default::default() };
    let empty = Value::object([("endpoint", Value::list(Type::object([("url", Type::String)]), []))]);
    let configured = ConfigureProviderRequest { config: empty.into(), ..configured };
    provider.configure_provider(&Call::new(), configured).await.unwrap();
    let logged = async {
        while !log.0.lock().unwrap().iter().any(|line| line.starts_with("Info configured")) {
            tokio::time::sleep(Duration::from_millis(5)).await;
        }
    };
    with_timeout("a line of the log", logged).await;
    let id = rustix::process::Pid::from_raw(provider.process_id().unwrap() as i32).unwrap();
    drop(provider);
    let gone = async {
        while rustix::process::test_kill_process(id).is_ok() {
            tokio::time::sleep(Duration::from_millis(5)).await;
        }
    };
    with_timeout("its end", gone).await;
}

//! Each component through the host.

use denobridge_core::{Call, Severity};

use super::*;

/// The summaries of a step's warnings.
fn warning_summaries(report: &crate::host::Report) -> Vec<&str> {
    report
        .diagnostics
        .iter()
        .filter(|diagnostics| diagnostics.severity == Severity::Warning)
        .map(|diagnostics| &*diagnostics.summary)
        .collect()
}

#[tokio::test]
async fn capability_validates_and_requires_settings() {
    let host = start_host().await;
    let names: Vec<&str> = host.schema().provider.block.attributes.iter().map(|attribute| &*attribute.name).collect();
    assert_eq!(names, ["prefix", "endpoint", "region"]);
    let users = host.data_source("test_user", "one").unwrap();
    let config = users.config(&named_config("ann")).unwrap();
    users.read(&config).await.expect_error("Set \"endpoint\" in the configuration");
    host.configure(&Value::object([("region", Value::string("eu"))])).await.expect_ok();
    users.read(&config).await.expect_error("Set \"endpoint\" in the configuration");

    let step = host.configure(&Value::object([("endpoint", Value::string("http://x"))])).await;
    assert_eq!(step.report.diagnostics.errors().next().unwrap().attribute.to_string(), "endpoint");
    step.expect_error("Not secure");
    let settings = [("endpoint", Value::string("https://x")), ("prefix", Value::string("/home"))];
    host.configure(&Value::object(settings)).await.expect_ok();
    let found = users.read(&config).await.expect_some();
    assert_eq!(found.attribute("home"), Some(&Value::string("https://x/home/ann")));
}

#[tokio::test]
async fn validates_and_reads_data_source() {
    let host = start_host().await;
    host.configure(&Value::object([("endpoint", Value::string("https://x"))])).await.expect_ok();
    let users = host.data_source("test_user", "one").unwrap();
    let step = users.read(&users.config(&named_config("bad")).unwrap()).await;
    assert_eq!(step.report.diagnostics.errors().next().unwrap().attribute.to_string(), "name");
    assert_eq!(step.expect_error("No such name"), None);
    let step = users.read(&users.config(&named_config("warn")).unwrap()).await;
    assert_eq!(warning_summaries(&step.report), ["Slow"]);
    assert_eq!(step.expect_some().attribute("home"), Some(&Value::string("https://x/warn")));
    let failed = users.read(&users.config(&named_config("fail")).unwrap()).await;
    let error = failed.report.diagnostics.errors().next().unwrap();
    assert_eq!((&*error.summary, &*error.detail), ("Failed to read test_user", "the disk is on fire"));
    // `defer` is not called if the client does not allow deferral.
    users.read(&users.config(&named_config("later")).unwrap()).await.expect_some();
}

#[tokio::test]
async fn components_defer_when_client_allows() {
    let provider = provider();
    let user = Value::object([("name", Value::string("later")), ("home", Value::null(Type::String))]);
    let capabilities = ClientCapabilities { deferral_allowed: true, ..ClientCapabilities::default() };
    let settings = ["prefix", "region"].map(|name| (name, Value::null(Type::String)));
    let config = Value::object(settings.into_iter().chain([("endpoint", Value::string("https://x"))]));
    let configure = ConfigureProviderRequest { config: config.into(), ..ConfigureProviderRequest::default() };
    assert!(provider.configure_provider(&Call::new(), configure).await.unwrap().diagnostics.is_empty());
    let read = ReadDataSourceRequest {
        type_name: "test_user".into(),
        config: user.clone().into(),
        client_capabilities: capabilities,
        ..ReadDataSourceRequest::default()
    };
    let response = provider.read_data_source(&Call::new(), read).await.unwrap();
    assert_eq!(response.deferred, Some(Deferred::AbsentPrerequisite), "{:?}", response.diagnostics);
    let open = OpenEphemeralResourceRequest {
        type_name: "test_login".into(),
        config: user.into(),
        client_capabilities: capabilities,
    };
    let response = provider.open_ephemeral_resource(&Call::new(), open).await.unwrap();
    assert_eq!(response.deferred, Some(Deferred::ProviderConfigUnknown), "{:?}", response.diagnostics);
    let plan = PlanActionRequest {
        type_name: "test_greeting".into(),
        config: named_config("later").into(),
        client_capabilities: capabilities,
    };
    let response = provider.plan_action(&Call::new(), plan).await.unwrap();
    assert_eq!(response.deferred, Some(Deferred::ProviderConfigUnknown), "{:?}", response.diagnostics);
}

#[tokio::test]
async fn ephemeral_private_data_lasts_until_close() {
    let host = start_host().await;
    let logins = host.ephemeral_resource("test_login", "one").unwrap();
    assert_eq!(logins.open(&logins.config(&named_config("bad")).unwrap()).await.expect_error("No such name"), None);
    assert_eq!(logins.open(&logins.config(&named_config("fail")).unwrap()).await.expect_error("on fire"), None);
    let short = logins.open(&logins.config(&named_config("short")).unwrap()).await.expect_some();
    assert_eq!(short.renew_at, None);
    assert_eq!(warning_summaries(&logins.close(short).await.report), ["Renewed 0 times"]);

    let step = logins.open(&logins.config(&named_config("warn")).unwrap()).await;
    assert_eq!(warning_summaries(&step.report), ["Slow"]);
    let open = step.expect_some();
    assert_eq!(open.value.attribute("home"), Some(&Value::string("/")));
    assert_eq!(open.renew_at, Some(SystemTime::UNIX_EPOCH + Duration::from_secs(60)));
    let mut open = logins.renew(open).await.expect_ok();
    assert_eq!(open.renew_at, Some(SystemTime::UNIX_EPOCH + Duration::from_secs(120)));
    let step = logins.renew(open).await;
    assert_eq!(warning_summaries(&step.report), ["Last time"]);
    open = step.expect_ok();
    assert_eq!(open.renew_at, None);
    open.renew_at = Some(SystemTime::UNIX_EPOCH);
    let mut open = logins.renew(open).await.expect_error("Expired");
    assert_eq!(warning_summaries(&logins.close(open.clone()).await.report), ["Renewed 3 times"]);
    // Malformed private state is an error, not a panic.
    open.private = Bytes::from_static(b"{\".bridge\":1}");
    open.renew_at = Some(SystemTime::UNIX_EPOCH);
    assert!(logins.renew(open.clone()).await.report.failed());
    assert!(logins.close(open).await.report.failed());
}

#[tokio::test]
async fn plans_and_invokes_action() {
    let host = start_host().await;
    let greeting = host.action("test_greeting", "one").unwrap();
    let config = |name: &str| greeting.config(&named_config(name)).unwrap();
    greeting.plan(&config("bad")).await.expect_error("No such name");
    assert_eq!(greeting.invoke(&config("nobody")).await.expect_error("Nobody is there"), Vec::<String>::new());
    let step = greeting.plan(&Value::object([("name", Value::unknown(Type::String))])).await;
    assert_eq!(warning_summaries(&step.report), Vec::<&str>::new(), "the model cannot represent unknown values");
    step.expect_ok();
    let step = greeting.invoke(&config("warn")).await;
    assert_eq!(warning_summaries(&step.report), ["Planned", "Slow"]);
    assert_eq!(step.expect_ok(), ["hello", "warn"]);
    let step = greeting.invoke(&config("fail")).await;
    assert_eq!(step.expect_error("on fire"), ["hello", "fail"], "what was told before it failed");
}

#[tokio::test]
async fn list_resource_returns_identities() {
    let host = start_host().await;
    let homes = host.list_resource("test_home", "all").unwrap();
    let config = |name: &str| homes.config(&named_config(name)).unwrap();
    assert!(homes.list(&config("bad"), false, 9).await.expect_error("No such name").is_empty());
    let found = homes.list(&config("a"), false, 9).await.expect_ok();
    let summaries: Vec<_> = found.iter().map(|found| (&*found.display_name, found.object.is_some())).collect();
    assert_eq!(summaries, [("home 0", false), ("home 1", false), ("home 2", false), ("home 3", false)]);
    assert_eq!(found[1].identity, named_config("a1 of 9"));
    let found = homes.list(&config("a"), true, 2).await.expect_ok();
    assert_eq!(found.len(), 2, "no more than asked for");
    let home = Value::object([("name", Value::string("a1 of 2")), ("home", Value::string("/"))]);
    assert_eq!(found[1].object, Some(home.clone()));
    let imported = host.resource("test_home", "one").unwrap().import_by_identity(&found[1].identity).await;
    assert_eq!(imported.expect_some().value.attribute("name"), Some(&Value::string("a1 of 2")));
    let step = homes.list(&config("warn"), false, 9).await;
    assert_eq!(warning_summaries(&step.report), ["Slow"]);
    assert_eq!(homes.list(&config("fail"), false, 9).await.expect_error("on fire").len(), 4);
}

#[tokio::test]
async fn state_store_round_trips_states() {
    let host = start_host().await;
    let store = || host.state_store("test_drawer").unwrap();
    let config = |name: &str| store().config(&named_config(name)).unwrap();
    assert!(store().configure(&config("bad")).await.expect_error("No such name").is_none());
    assert!(store().configure(&config("fail")).await.expect_error("on fire").is_none());
    let step = store().configure_with_chunks_of(&config("warn"), 3).await;
    assert_eq!(warning_summaries(&step.report), ["Slow"]);
    let drawer = step.expect_some();

    assert_eq!(drawer.read("a").await.expect_ok(), None);
    drawer.write("a", Bytes::from_static(b"0123456")).await.expect_ok();
    drawer.write("b", Bytes::from_static(b"x")).await.expect_ok();
    assert_eq!(drawer.read("a").await.expect_some(), "0123456");
    assert_eq!(drawer.states().await.expect_ok(), ["a", "b"]);
    drawer.write("full", Bytes::from_static(b"x")).await.expect_error("Empty the drawer.");

    let key = drawer.lock("a", "apply").await.expect_some();
    assert_eq!(key, "key of a");
    assert_eq!(drawer.lock("a", "plan").await.expect_error("By apply."), None);
    drawer.unlock("a", "key of b").await.expect_error("Wrong key");
    drawer.unlock("a", &key).await.expect_ok();

    drawer.delete("a").await.expect_ok();
    assert_eq!(drawer.states().await.expect_ok(), ["b"]);
    drawer.delete("full").await.expect_error("Pull harder.");
}

#[tokio::test]
async fn state_store_requires_configuration() {
    let provider = provider();
    let request = || GetStatesRequest { type_name: "test_drawer".into() };
    let reported = provider.get_states(&Call::new(), request()).await.unwrap().diagnostics;
    let error = reported.errors().next().unwrap();
    assert_eq!(error.summary, "The state store is not configured");
    assert_eq!(error.detail, "test_drawer was used before it was configured.");
    let delete = DeleteStateRequest { type_name: "test_drawer".into(), state_id: "a".to_owned() };
    assert!(provider.delete_state(&Call::new(), delete).await.unwrap().diagnostics.has_errors());
    let unlock =
        UnlockStateRequest { type_name: "test_drawer".into(), state_id: "a".to_owned(), lock_id: "x".to_owned() };
    assert!(provider.unlock_state(&Call::new(), unlock).await.unwrap().diagnostics.has_errors());
}

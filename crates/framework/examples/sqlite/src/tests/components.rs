use std::sync::Arc;

use denobridge_core::cty::{Type, Value};
use denobridge_framework::host::{Host, HostOptions};
use denobridge_framework::schema::{LintKind, lint};
use rusqlite::Connection;

use super::{Fixture, string_value};

#[tokio::test]
async fn backup_reports_progress() {
    let fixture = Fixture::new().await;
    fixture.execute("CREATE TABLE large AS SELECT zeroblob(40000) AS content");
    let (backup, copy) = (fixture.host.action("sqlite_backup", "nightly").unwrap(), fixture.dir.path().join("copy.db"));
    let config = [("to", string_value(&copy.to_string_lossy())), ("pages_per_step", Value::number(4))];
    let config = backup.config(&Value::object(config)).unwrap();
    let messages = backup.invoke(&config).await.expect_ok();
    assert!(messages.len() > 2, "{messages:?}");
    assert!(messages.first().unwrap().starts_with("4 of "), "{messages:?}");
    let copied = Connection::open(copy).unwrap();
    let length: i64 = copied.query_row("SELECT length(content) FROM large", [], |row| row.get(0)).unwrap();
    assert_eq!(length, 40000);

    let nowhere = [("to", string_value(&fixture.dir.path().join("missing/copy.db").to_string_lossy()))];
    let nowhere = backup.config(&Value::object(nowhere)).unwrap();
    backup.invoke(&nowhere).await.expect_error("unable to open database file");
}

#[tokio::test]
async fn stores_and_locks_states() {
    let fixture = Fixture::new().await;
    let store = fixture.host.state_store("sqlite_states").unwrap();
    let config = store.config(&Value::object::<&str>([])).unwrap();
    let store = store.configure(&config).await.expect_some();
    store.read("default").await.expect_none();
    let lock = store.lock("default", "apply").await.expect_some();
    store.lock("default", "plan").await.expect_error("\"apply\" holds the lock");
    store.write("default", "first".into()).await.expect_ok();
    store.write("default", "second".into()).await.expect_ok();
    assert_eq!(store.read("default").await.expect_some(), "second");
    store.unlock("default", "another").await.expect_error("lock another not found");
    store.unlock("default", &lock).await.expect_ok();
    store.lock("default", "plan").await.expect_some();
    assert_eq!(store.states().await.expect_ok(), ["default"]);
    store.delete("default").await.expect_ok();
    store.read("default").await.expect_none();
}

#[tokio::test]
async fn renews_and_revokes_tokens() {
    let fixture = Fixture::with_settings(&[("token_lifetime", Value::number(60))]).await;
    let count = || fixture.query_scalar::<i64>("SELECT count(*) FROM _tokens");
    let token = fixture.host.ephemeral_resource("sqlite_token", "loan").unwrap();
    let config = token.config(&Value::object([("purpose", string_value("loan"))])).unwrap();
    let open = token.open(&config).await.expect_some();
    assert!(open.renew_at.is_some());
    fixture.execute("UPDATE _tokens SET expires = 0");
    let open = token.renew(open).await.expect_ok();
    assert!(fixture.query_scalar::<i64>("SELECT expires FROM _tokens") > 0);
    assert_eq!(count(), 1);
    token.close(open.clone()).await.expect_ok();
    assert_eq!(count(), 0);
    token.renew(open).await.expect_error("the token no longer exists");
}

#[tokio::test]
async fn queries_are_read_only() {
    let fixture = Fixture::new().await;
    let query = fixture.host.data_source("sqlite_query", "one").unwrap();
    let config = query.config(&Value::object([("sql", string_value("CREATE TABLE made (a)"))])).unwrap();
    query.read(&config).await.expect_error("the statement modifies the database");

    let sql = "SELECT 1 AS whole, 0.5 AS half, NULL AS nil, ? AS given, x'0aff' AS bytes";
    let requested = Value::object([("sql", string_value(sql)), ("parameters", Value::tuple([string_value("hé")]))]);
    let read = query.read(&query.config(&requested).unwrap()).await.expect_some();
    let half = Value::number("0.5".parse::<denobridge_core::cty::Number>().unwrap());
    let row = [
        ("whole", Value::number(1)),
        ("half", half),
        ("nil", Value::null(Type::Dynamic)),
        ("given", string_value("hé")),
        ("bytes", string_value("0aff")),
    ];
    assert_eq!(read.attribute("rows"), Some(&Value::tuple([Value::object(row)])));
}

#[tokio::test]
async fn functions_need_no_database() {
    let provider = Arc::new(crate::provider::provider().build().unwrap());
    let host = Host::start(provider, HostOptions::default()).await.unwrap();
    let select = host.function("select").unwrap();
    let created =
        select.call(&[string_value("odd \"name\""), string_value("title"), string_value("pages")]).await.expect_some();
    assert_eq!(created, string_value("SELECT \"title\", \"pages\" FROM \"odd \"\"name\"\"\""));
    assert_eq!(select.call(&[string_value("books")]).await.expect_some(), string_value("SELECT * FROM \"books\""));
    select.call(&[string_value("books"), string_value("")]).await.expect_error("a name cannot be empty");
    let literal = host.function("parse_literal").unwrap();
    assert_eq!(literal.call(&[string_value("'it''s'")]).await.expect_some(), string_value("it's"));
    assert_eq!(literal.call(&[string_value("true")]).await.expect_some(), Value::bool(true));
    literal.call(&[string_value("'it's'")]).await.expect_error("unescaped quote in string literal");
    literal.call(&[string_value("books")]).await.expect_error("invalid SQL literal: expected a number");
    let quote = host.function("quote_identifier").unwrap();
    assert_eq!(quote.call(&[string_value("a\"b")]).await.expect_some(), string_value("\"a\"\"b\""));
}

#[tokio::test]
async fn schemas_pass_lints() {
    let fixture = Fixture::new().await;
    let mut advice = lint("sqlite", fixture.host.schema());
    advice.retain(|found| found.advice != LintKind::VersionZero);
    assert_eq!(advice, []);
}

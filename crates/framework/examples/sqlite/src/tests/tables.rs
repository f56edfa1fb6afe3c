use bytes::Bytes;
use denobridge_core::cty::Value;
use denobridge_core::planning::Action;
use denobridge_framework::host::MoveOrigin;
use serde_json::json;

use super::{Fixture, converge, string_value};

/// A table with these columns: names and their types.
fn table_config(name: &str, columns: &[(&'static str, &str)]) -> Value {
    let columns = columns.iter().map(|(name, kind)| (*name, Value::object([("type", string_value(kind))])));
    Value::object([("name", string_value(name)), ("columns", Value::object(columns))])
}

#[tokio::test]
async fn updates_in_place_unless_column_changes() {
    let fixture = Fixture::new().await;
    let books = fixture.host.resource("sqlite_table", "books").unwrap();
    let created = converge(&books, &table_config("books", &[("title", "text"), ("pages", "integer")]), None).await;
    fixture.execute("INSERT INTO books (title) VALUES ('kept')");

    let created =
        converge(&books, &table_config("volumes", &[("title", "text"), ("year", "integer")]), Some(&created.state))
            .await;
    assert_eq!(
        (created.action, fixture.query_scalar::<String>("SELECT title FROM volumes")),
        (Action::Update, "kept".to_owned())
    );

    let created =
        converge(&books, &table_config("volumes", &[("title", "blob"), ("year", "integer")]), Some(&created.state))
            .await;
    assert_eq!((created.action, fixture.query_scalar::<i64>("SELECT count(*) FROM volumes")), (Action::Replace, 0));

    fixture.execute("ALTER TABLE volumes DROP COLUMN year");
    let drifted = books.refresh(&created.state).await.expect_some();
    let created =
        converge(&books, &table_config("volumes", &[("title", "blob"), ("year", "integer")]), Some(&drifted)).await;
    assert_eq!(created.action, Action::Update, "the column is added again");
    assert_eq!(books.import("volumes").await.expect_some().value, created.state.value);

    books.destroy(&created.state).await.expect_none();
    books.refresh(&created.state).await.expect_none();
}

#[tokio::test]
async fn upgrades_version_0_state() {
    let fixture = Fixture::new().await;
    fixture.execute("CREATE TABLE books (id INTEGER PRIMARY KEY, title TEXT, pages INTEGER)");
    let books = fixture.host.resource("sqlite_table", "books").unwrap();
    let stored = json!({
        "type": "sqlite_table",
        "schema_version": 0,
        "attributes": { "id": "books", "name": "books", "columns": ["title text", "pages integer"] },
    });
    let loaded = books.load(&serde_json::from_value(stored).unwrap()).await.expect_some();
    assert_eq!(books.refresh(&loaded).await.expect_some().value, loaded.value);
    let created =
        converge(&books, &table_config("books", &[("title", "text"), ("pages", "integer")]), Some(&loaded)).await;
    assert_eq!(created.action, Action::NoOp);
}

#[tokio::test]
async fn moves_state_from_terraform_data() {
    let fixture = Fixture::new().await;
    fixture.execute("CREATE TABLE books (id INTEGER PRIMARY KEY, title TEXT)");
    let books = fixture.host.resource("sqlite_table", "books").unwrap();
    let made_by_hand = |input| MoveOrigin {
        provider_address: "terraform.io/builtin/terraform".to_owned(),
        type_name: "terraform_data".to_owned(),
        schema_version: 0,
        attributes: json!({ "id": "8a0e", "input": input, "output": input, "triggers_replace": null }),
        private: Bytes::new(),
        identity: None,
        identity_schema_version: 0,
    };
    let moved = books.move_from(&made_by_hand(json!({ "type": "string", "value": "books" }))).await.expect_some();
    let found = books.refresh(&moved).await.expect_some();
    assert_eq!(converge(&books, &table_config("books", &[("title", "text")]), Some(&found)).await.action, Action::NoOp);
    let unnamed = made_by_hand(json!({ "type": "number", "value": 1 }));
    books.move_from(&unnamed).await.expect_error("must be the table's name");
}

#[tokio::test]
async fn validation_errors_include_attribute_path() {
    let fixture = Fixture::new().await;
    let books = fixture.host.resource("sqlite_table", "books").unwrap();
    for (invalid, attribute) in [
        (table_config("sqlite_books", &[]), "name"),
        (table_config("books", &[("title", "clob")]), "columns[\"title\"].type"),
    ] {
        let report = books.validate(&books.config(&invalid).unwrap()).await.report;
        let refusals: Vec<String> = report.diagnostics.errors().map(|refusal| refusal.attribute.to_string()).collect();
        assert_eq!(refusals, [attribute]);
    }
    fixture.execute("CREATE TABLE books (id)");
    let config = books.config(&table_config("books", &[("title", "text")])).unwrap();
    let plan = books.plan(&config, None).await.expect_some();
    books.apply(&plan, &config).await.expect_error("table \"books\" already exists");
}

use denobridge_core::cty::{Type, Value};
use denobridge_core::planning::Action;

use super::{Fixture, converge, string_value};

/// Two rows with an unmarked secret in `pin`.
const BOOKS_SQL: &str = "CREATE TABLE books (id INTEGER PRIMARY KEY, title TEXT, pages INTEGER, reader TEXT, pin TEXT);
                     INSERT INTO books VALUES (1, 'One', 320, 'canary-reader', 'canary-pin'), (2, 'Two', 7, NULL, NULL)";

async fn books_fixture() -> Fixture {
    let fixture = Fixture::new().await;
    fixture.execute(BOOKS_SQL);
    fixture
}

fn row_config(title: &str, more: impl IntoIterator<Item = (&'static str, Value)>) -> Value {
    let values = Value::object([("title", string_value(title)), ("lent", Value::bool(true))]);
    let own = [("table", string_value("books")), ("values", values)];
    Value::object(own.into_iter().chain(more))
}

fn column_value(column: &'static str, value: &str) -> Value {
    Value::object([(column, string_value(value))])
}

#[tokio::test]
async fn updates_in_place_without_storing_secrets() {
    let fixture = books_fixture().await;
    fixture.execute("ALTER TABLE books ADD COLUMN lent INTEGER");
    let book = fixture.host.resource("sqlite_row", "book").unwrap();
    let more = |pin, version| {
        let version = ("secrets_version", Value::number(version));
        [("sensitive_values", column_value("reader", "somebody")), ("secrets", column_value("pin", pin)), version]
    };
    let created = converge(&book, &row_config("Three", more("canary-1", 1)), None).await;
    assert_eq!(
        fixture.query_scalar::<String>("SELECT title || lent || reader || pin FROM books WHERE id = 3"),
        "Three1somebodycanary-1"
    );
    let identity = Value::object([("table", string_value("books")), ("number", Value::number(3))]);
    assert_eq!(created.state.identity.as_ref(), Some(&identity));

    // Write-only values produce no diff, so bump the version.
    let created = converge(&book, &row_config("Three", more("canary-2", 1)), Some(&created.state)).await;
    assert_eq!(
        (created.action, fixture.query_scalar::<String>("SELECT pin FROM books WHERE id = 3")),
        (Action::NoOp, "canary-1".to_owned())
    );
    let created = converge(&book, &row_config("Three", more("canary-2", 2)), Some(&created.state)).await;
    assert_eq!(
        (created.action, fixture.query_scalar::<String>("SELECT pin FROM books WHERE id = 3")),
        (Action::Update, "canary-2".to_owned())
    );
    let stored = serde_json::to_string(&book.store(&created.state).unwrap()).unwrap();
    assert!(stored.contains("somebody") && !stored.contains("canary"), "{stored}");

    fixture.execute("UPDATE books SET title = 'Drifted', lent = 0, reader = 'another' WHERE id = 3");
    let drifted = book.refresh(&created.state).await.expect_some();
    let another = Value::map(Type::String, [("reader", string_value("another"))]);
    assert_eq!(drifted.value.attribute("sensitive_values"), Some(&another));
    let created = converge(&book, &row_config("Three", []), Some(&drifted)).await;
    assert_eq!(created.action, Action::Update);
    assert_eq!(
        fixture.query_scalar::<Option<String>>("SELECT reader FROM books WHERE id = 3"),
        None,
        "it is set no longer"
    );

    book.destroy(&created.state).await.expect_none();
    book.refresh(&created.state).await.expect_none();
}

#[tokio::test]
async fn import_reads_only_requested_columns() {
    let fixture = books_fixture().await;
    let book = fixture.host.resource("sqlite_row", "book").unwrap();
    let identity = Value::object([("table", string_value("books")), ("number", Value::number(1))]);
    let by_id = book.import("books/1").await.expect_some();
    let by_identity = book.import_by_identity(&identity).await.expect_some();
    assert_eq!(by_id, by_identity);
    assert_eq!(by_id.value.attribute("values"), Some(&Value::object::<&str>([])));
    assert_eq!(by_id.value.attribute("id"), Some(&string_value("books/1")));

    let named = book.import("books/1:title,pages").await.expect_some();
    let values = Value::object([("title", string_value("One")), ("pages", Value::number(320))]);
    assert_eq!((named.value.attribute("values"), named.identity.as_ref()), (Some(&values), Some(&identity)));
    for state in [&by_id, &named] {
        let stored = serde_json::to_string(&book.store(state).unwrap()).unwrap();
        assert!(!stored.contains("canary"), "{stored}");
    }
    // Nothing is left to do for a configuration of the same columns, secrets included.
    let written =
        [("table", string_value("books")), ("values", values), ("secrets", column_value("pin", "canary-pin"))];
    assert_eq!(converge(&book, &Value::object(written), Some(&named)).await.action, Action::NoOp);

    book.import("books").await.expect_error("expected TABLE/NUMBER");
    book.import("books/9").await.expect_error("row 9 not found in table books");
    book.import("books/1:titel").await.expect_error("the table books has no column titel");
}

#[tokio::test]
async fn list_includes_requested_columns() {
    let fixture = books_fixture().await;
    let rows = fixture.host.list_resource("sqlite_row", "all").unwrap();
    let config = rows.config(&Value::object([("table", string_value("books"))])).unwrap();
    let found = rows.list(&config, false, 10).await.expect_ok();
    let names: Vec<&str> = found.iter().map(|row| &*row.display_name).collect();
    assert_eq!(names, ["books/1", "books/2"]);
    assert_eq!(rows.list(&config, true, 1).await.expect_ok().len(), 1);

    let columns = Value::tuple([string_value("title")]);
    let config = rows.config(&Value::object([("table", string_value("books")), ("columns", columns)])).unwrap();
    let found = rows.list(&config, true, 10).await.expect_ok();
    let object = found[1].object.as_ref().unwrap();
    assert_eq!(object.attribute("values"), Some(&column_value("title", "Two")));
    assert_eq!(object.attribute("sensitive_values"), Some(&Value::null(Type::map(Type::String))));
    // What is listed can be imported.
    let book = fixture.host.resource("sqlite_row", "book").unwrap();
    let imported = book.import_by_identity(&found[1].identity).await.expect_some();
    assert_eq!(imported.value.attribute("id"), Some(&string_value("books/2")));

    let nowhere = rows.config(&Value::object([("table", string_value("missing"))])).unwrap();
    rows.list(&nowhere, false, 10).await.expect_error("no such table: missing");
}

#[tokio::test]
async fn records_author_from_provider_meta() {
    let fixture = books_fixture().await;
    let host = fixture.host.with_provider_meta(&Value::object([("author", string_value("librarian"))])).unwrap();
    let book = host.resource("sqlite_row", "book").unwrap();
    let written = Value::object([("table", string_value("books")), ("values", column_value("title", "Three"))]);
    let created = converge(&book, &written, None).await;
    assert_eq!(
        fixture.query_scalar::<String>("SELECT group_concat(author || ' ' || component) FROM _changes"),
        "librarian sqlite_row"
    );
    // Changes from a module without `provider_meta` are not recorded.
    fixture.host.resource("sqlite_row", "book").unwrap().destroy(&created.state).await.expect_none();
    assert_eq!(fixture.query_scalar::<i64>("SELECT count(*) FROM _changes"), 1);
}

#[tokio::test]
async fn constraint_violation_leaves_no_row() {
    let fixture = books_fixture().await;
    fixture.execute("CREATE UNIQUE INDEX titles ON books (title)");
    let book = fixture.host.resource("sqlite_row", "book").unwrap();
    let config = Value::object([("table", string_value("books")), ("values", column_value("title", "One"))]);
    let config = book.config(&config).unwrap();
    let plan = book.plan(&config, None).await.expect_some();
    let left = book.apply(&plan, &config).await.expect_error("UNIQUE constraint failed: books.title");
    assert_eq!((left, fixture.query_scalar::<i64>("SELECT count(*) FROM books")), (None, 2));
}

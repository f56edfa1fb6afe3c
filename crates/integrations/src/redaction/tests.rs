//! Tests of each redaction rule.

use denobridge_core::cty::{Marks, Path, PathStep, Type, Value};
use denobridge_core::schema::{Attribute, Block, NestedBlock, Nesting};
use denobridge_core::{Diagnostic, Diagnostics};
use serde_json::json;

use super::*;
use crate::protocol::State;

mod arguments;
mod parts;
mod properties;

const REDACTED_VIEW: View<'static> = View { values: ValueMode::Redacted, attributes: None, dynamic: DynamicMode::Walk };

fn optional_attribute(name: &str, ty: Type) -> Attribute {
    Attribute { optional: true, ..Attribute::new(name, ty) }
}

fn sensitive(attribute: Attribute) -> Attribute {
    Attribute { sensitive: true, ..attribute }
}

fn block_with(attributes: impl IntoIterator<Item = Attribute>) -> Block {
    Block { attributes: attributes.into_iter().collect(), ..Block::default() }
}

fn nested_block(name: &str, nesting: Nesting, block: Block) -> NestedBlock {
    NestedBlock { name: name.into(), nesting, block, min_items: 0, max_items: 0 }
}

/// What is seen of a value of which everything was learned before, as it is in an operation.
fn learn_and_project(block: &Block, value: &Value, view: &View<'_>) -> State {
    let known = KnownSecrets::default().scoped();
    known.learn(block, value);
    project(block, value, view, &known)
}

/// A user with a password, as an attribute or block of that name in every nesting.
fn users_fixture() -> (Block, Value) {
    let attributes =
        || [optional_attribute("name", Type::String), sensitive(optional_attribute("password", Type::String))];
    let modes = [
        ("single", Nesting::Single),
        ("group", Nesting::Group),
        ("list", Nesting::List),
        ("set", Nesting::Set),
        ("map", Nesting::Map),
    ];
    let block = Block {
        attributes: modes
            .iter()
            .filter(|(_, nesting)| *nesting != Nesting::Group)
            .map(|(name, nesting)| Attribute::nested(*name, *nesting, attributes().into()))
            .collect(),
        blocks: modes
            .iter()
            .map(|(name, nesting)| nested_block(&format!("{name}_block"), *nesting, block_with(attributes())))
            .collect(),
        ..Block::default()
    };
    let user = |name: &str| {
        let password = format!("canary of {name}");
        Value::object([("name", Value::string(name)), ("password", Value::string(password))])
    };
    let ty = user("x").ty();
    let fields = modes.iter().flat_map(|(name, nesting)| {
        let value = match nesting {
            Nesting::Single | Nesting::Group => user("ann"),
            Nesting::List => Value::list(ty.clone(), [user("ann"), user("bob")]),
            Nesting::Set => Value::set(ty.clone(), [user("ann"), user("bob")]),
            Nesting::Map => Value::map(ty.clone(), [("one", user("ann")), ("two", user("bob"))]),
        };
        [(format!("{name}_block"), value.clone()), ((*name).to_owned(), value)]
    });
    let value = Value::object(fields.filter(|(name, _)| name != "group"));
    (block, value)
}

#[test]
fn omits_sensitive_attributes_in_every_nesting() {
    let (block, value) = users_fixture();
    let state = learn_and_project(&block, &value, &REDACTED_VIEW);
    insta::assert_json_snapshot!(json!({"value": state.value, "redacted": state.redacted}));
    assert!(state.unknown.is_empty());
}

#[test]
fn omits_whole_and_null_sensitive_attributes() {
    let block = block_with([
        sensitive(optional_attribute("map", Type::map(Type::list(Type::String)))),
        sensitive(optional_attribute("dynamic", Type::Dynamic)),
        sensitive(Attribute::nested("nested", Nesting::List, vec![optional_attribute("inner", Type::String)])),
        sensitive(optional_attribute("null", Type::String)),
        sensitive(optional_attribute("unknown", Type::String)),
        optional_attribute("clear", Type::String),
    ]);
    let inner = Value::object([("inner", Value::string("canary"))]);
    let value = Value::object([
        ("map", Value::map(Type::list(Type::String), [("k", Value::list(Type::String, [Value::string("canary")]))])),
        ("dynamic", Value::object([("a", Value::string("canary"))])),
        ("nested", Value::list(inner.ty(), [inner])),
        ("null", Value::null(Type::String)),
        ("unknown", Value::unknown(Type::String)),
        ("clear", Value::string("x")),
    ]);
    let state = learn_and_project(&block, &value, &REDACTED_VIEW);
    assert_eq!(state.value, json!({"clear": "x"}));
    assert_eq!(state.redacted, ["map", "dynamic", "nested", "null", "unknown"]);
    assert!(state.unknown.is_empty(), "that it is not known is a part of the secret");
}

#[test]
fn omits_write_only_attributes_in_every_view() {
    let write_only = Attribute { write_only: true, ..optional_attribute("token", Type::String) };
    let mut block = block_with([write_only.clone(), optional_attribute("copy", Type::String)]);
    block.blocks.push(nested_block("auth", Nesting::Set, block_with([write_only])));
    let auth = Value::object([("token", Value::string("canary-inner"))]);
    let value = Value::object([
        ("token", Value::string("canary")),
        ("copy", Value::string("the canary sings")),
        ("auth", Value::set(auth.ty(), [auth])),
    ]);
    for values in [ValueMode::Redacted, ValueMode::Full] {
        let state = learn_and_project(&block, &value, &View { values, ..REDACTED_VIEW });
        assert_eq!(state.value, json!({"copy": "(sensitive)", "auth": [{}]}), "{values:?}");
        assert_eq!(state.redacted, ["token", "copy", "auth[0].token"], "{values:?}");
    }
}

#[test]
fn redacts_copies_of_withheld_secrets() {
    let block = block_with([
        optional_attribute("url", Type::String),
        optional_attribute("private", Type::String),
        optional_attribute("pin", Type::Number),
    ]);
    let provider =
        block_with([sensitive(optional_attribute("key", Type::String)), optional_attribute("region", Type::String)]);
    let config = Value::object([("key", Value::string("hunter2")), ("region", Value::string("somewhere"))]);
    let known = KnownSecrets::default();
    known.learn_unseen(&provider, &config);
    known.learn_text("123456");
    known.learn_text("private bytes");
    let value = Value::object([
        ("url", Value::string("https://me:hunter2@somewhere")),
        ("private", Value::string("private bytes")),
        ("pin", Value::number(123_456_i64)),
    ]);
    for values in [ValueMode::Redacted, ValueMode::Full] {
        let state = project(&block, &value, &View { values, ..REDACTED_VIEW }, &known);
        assert_eq!(state.value, json!({"url": "(sensitive)", "private": "(sensitive)"}), "{values:?}");
        assert_eq!(state.redacted, ["url", "private", "pin"], "{values:?}");
    }
}

#[test]
fn omits_and_lists_unknown_values() {
    let inner = || block_with([optional_attribute("a", Type::String), optional_attribute("b", Type::String)]);
    let pair = |a: Value| Value::object([("a", a), ("b", Value::string("b"))]);
    let (unknown, known) = (Value::unknown(Type::String), Value::string("a"));
    let ty = pair(known.clone()).ty();
    let mut block = block_with([
        optional_attribute("text", Type::String),
        optional_attribute("list", Type::list(Type::String)),
        optional_attribute("set", Type::set(Type::String)),
        optional_attribute("map", Type::map(Type::String)),
        optional_attribute("open", Type::Dynamic),
        Attribute::nested(
            "nested",
            Nesting::Set,
            vec![optional_attribute("a", Type::String), optional_attribute("b", Type::String)],
        ),
    ]);
    block.blocks = vec![nested_block("block", Nesting::List, inner()), nested_block("gone", Nesting::Single, inner())];
    let value = Value::object([
        ("text", unknown.clone()),
        ("list", Value::list(Type::String, [known.clone(), unknown.clone()])),
        ("set", Value::set(Type::String, [known.clone(), unknown.clone(), unknown.clone()])),
        ("map", Value::map(Type::String, [("k", unknown.clone()), ("l", known.clone())])),
        ("open", Value::tuple([unknown.clone(), known.clone()])),
        ("nested", Value::set(ty.clone(), [pair(unknown.clone())])),
        ("block", Value::list(ty.clone(), [pair(known), pair(unknown), Value::unknown(ty.clone())])),
        ("gone", Value::unknown(ty)),
    ]);
    let state = learn_and_project(&block, &value, &REDACTED_VIEW);
    insta::assert_json_snapshot!(json!({"value": state.value, "unknown": state.unknown}));
    assert!(state.redacted.is_empty());
    let whole = learn_and_project(&block, &Value::unknown(block.implied_type()), &REDACTED_VIEW);
    assert_eq!((whole.value, whole.unknown), (json!(null), vec![String::new()]));
}

#[test]
fn redacts_dynamic_values_by_content_and_name() {
    let block =
        block_with([optional_attribute("props", Type::Dynamic), sensitive(optional_attribute("key", Type::String))]);
    let props = Value::object([
        ("url", Value::string("https://x/?key=canary-1")),
        ("db_password", Value::string("not known")),
        ("apiTokens", Value::tuple([Value::string("not known")])),
        ("canary-1 as a name", Value::bool(true)),
        ("deep", Value::tuple([Value::object([("secret", Value::null(Type::Dynamic)), ("n", Value::bool(true))])])),
        ("map", Value::map(Type::String, [("credentials", Value::string("not known")), ("x", Value::string("y"))])),
    ]);
    let value = Value::object([("props", props), ("key", Value::string("canary-1"))]);
    let state = learn_and_project(&block, &value, &REDACTED_VIEW);
    insta::assert_json_snapshot!(json!({"value": state.value, "redacted": state.redacted}));

    let omitted = learn_and_project(&block, &value, &View { dynamic: DynamicMode::Omit, ..REDACTED_VIEW });
    assert_eq!((omitted.value, omitted.redacted), (json!({}), vec!["props".to_owned(), "key".to_owned()]));
    let full = learn_and_project(&block, &value, &View { values: ValueMode::Full, ..REDACTED_VIEW });
    assert_eq!(full.value["props"]["db_password"], "not known");
    assert_eq!(full.value["key"], "canary-1");

    // A guessed secret is redacted throughout its own resource.
    let props = Value::object([("secret", Value::string("canary-2")), ("note", Value::string("it is canary-2"))]);
    let noted = Value::object([("props", props), ("key", Value::null(Type::String))]);
    assert!(!learn_and_project(&block, &noted, &REDACTED_VIEW).value.to_string().contains("canary-2"));
}

#[test]
fn omits_pulumi_secrets_in_every_view() {
    let block = block_with([
        optional_attribute("props", Type::Dynamic),
        optional_attribute("set", Type::set(Type::String)),
        optional_attribute("x", Type::String),
    ]);
    let secret = Value::object([
        ("4dabf18193072939515e22adb298388d", Value::string("1b47061264138c4ac30d75fd1eb44270")),
        ("value", Value::string("canary-1")),
    ]);
    let marked = Value::string("canary-2").with_marks(Marks::SECRET);
    let value = Value::object([
        ("props", Value::object([("a", secret), ("b", marked.clone()), ("c", Value::tuple([marked.clone()]))])),
        ("set", Value::set(Type::String, [marked, Value::string("other")])),
        ("x", Value::string("canary-1, canary-2")),
    ]);
    for values in [ValueMode::Redacted, ValueMode::Full] {
        let state = learn_and_project(&block, &value, &View { values, ..REDACTED_VIEW });
        assert_eq!(state.value, json!({"props": {"c": [null]}, "x": "(sensitive)"}), "{values:?}");
        assert_eq!(state.redacted, ["props.a", "props.b", "props.c[0]", "set", "x"], "{values:?}");
    }
}

#[test]
fn scrubs_diagnostics_and_paths() {
    let known = KnownSecrets::default();
    known.learn_text("pass\"word");
    known.learn_text("short");
    let path = Path::root().attribute("props").key("pass\"word").index(2).attribute("x");
    let reported: Diagnostics = [
        Diagnostic::error("refused pass\"word", r#"{"p":"pass\"word"} ?p=pass%22word for short"#).at(path.clone()),
        Diagnostic::warning("cGFzcyJ3b3Jk", "no secret"),
    ]
    .into_iter()
    .collect();
    insta::assert_json_snapshot!(diagnostics(&reported, &known));
    assert_eq!(path_text(&path), r#"props["pass\"word"][2].x"#);
    assert_eq!(path_text(&Path::root().attribute("a").then(PathStep::Element(Box::new(Value::bool(true))))), "a[]");
    assert_eq!(path_text(&Path::root().attribute("a.b").attribute("")), r#"["a.b"][""]"#);
    let json = json!({"pass\"word": 1, "xpass\"word": ["pass\"word", 2]});
    assert_eq!(known.scrub_json(json), json!({"(sensitive)": 1, "x(sensitive)": ["(sensitive)", 2]}));
}

#[test]
fn diagnostics_omit_quoted_output() {
    let stderr = ["token: unmarked".to_owned()];
    let excerpt = denobridge_core::excerpt::quote(denobridge_core::excerpt::STDERR, &stderr).unwrap();
    let reported = Diagnostic::error("Failed", format!("The command failed.\n\n{excerpt}\n\nhint: retry"));

    let sent = diagnostics(&reported.into(), &KnownSecrets::default());
    assert_eq!(sent[0].detail, "The command failed.\n\nhint: retry");
}

#[test]
fn drift_lists_paths_without_values() {
    let (block, prior) = users_fixture();
    let bob = |password: &str| Value::object([("name", Value::string("bob")), ("password", Value::string(password))]);
    let elements = prior.attribute("list").and_then(Value::as_elements).unwrap();
    let changed = Value::list(bob("").ty(), [elements[0].clone(), bob("another"), bob("third")]);
    let new = prior
        .clone()
        .with_attribute("list", changed)
        .with_attribute("set", Value::set(bob("").ty(), [bob("")]))
        .with_attribute("map", Value::map(bob("").ty(), [("one", bob("canary of ann")), ("a canary of ann", bob(""))]))
        .with_attribute("single_block", Value::null(bob("").ty()));
    let known = KnownSecrets::default();
    known.learn(&block, &prior);
    let paths = [
        "list[1].password",
        "list[2]",
        "set",
        r#"map["a (sensitive)"]"#,
        r#"map["one"].name"#,
        r#"map["two"]"#,
        "single_block",
    ];
    let mut found = drift(&block, &prior, &new, &known);
    found.sort_by_key(|path| paths.iter().position(|expected| expected == path));
    assert_eq!(found, paths);
    assert!(drift(&block, &prior, &prior, &known).is_empty());
    assert_eq!(drift(&block, &prior, &Value::null(prior.ty()), &known), [""]);
}

#[test]
fn views_hide_all_or_unlisted_attributes() {
    let (block, value) = users_fixture();
    let none = learn_and_project(&block, &value, &View { values: ValueMode::None, ..REDACTED_VIEW });
    assert_eq!(none.value, json!({}));
    assert!(none.redacted.contains(&"list".to_owned()) && none.redacted.contains(&"set_block".to_owned()));
    let absent = learn_and_project(
        &block,
        &Value::null(block.implied_type()),
        &View { values: ValueMode::None, ..REDACTED_VIEW },
    );
    assert_eq!(absent, State::default());

    let attributes = ["list.name", "list.password", "map.one.name", "set"].map(str::to_owned);
    let some = learn_and_project(&block, &value, &View { attributes: Some(&attributes), ..REDACTED_VIEW });
    insta::assert_json_snapshot!(json!({"value": some.value, "redacted": some.redacted}));
    let full = learn_and_project(
        &block,
        &value,
        &View { attributes: Some(&attributes), values: ValueMode::Full, ..REDACTED_VIEW },
    );
    assert_eq!(full.value["list"][1], json!({"name": "bob", "password": "canary of bob"}));
    assert_eq!(full.value["map"], json!({"one": {"name": "ann"}, "two": {}}));
}

#[test]
fn restricted_view_omits_hidden_map_keys() {
    let block = block_with([optional_attribute("tags", Type::map(Type::String))]);
    let value =
        Value::object([("tags", Value::map(Type::String, [("a", Value::string("1")), ("b", Value::string("2"))]))]);
    let attributes = ["tags.a".to_owned()];
    let state = learn_and_project(&block, &value, &View { attributes: Some(&attributes), ..REDACTED_VIEW });
    assert_eq!((state.value, state.redacted), (json!({"tags": {"a": "1"}}), vec!["tags".to_owned()]));
}

#[test]
fn sends_ids_and_identities_unless_secret() {
    let known = KnownSecrets::default();
    known.learn_text("secret-id");
    let block = |id: Attribute| block_with([id]);
    let state = |id: Value| Value::object([("id", id)]);
    let plain_block = block(optional_attribute("id", Type::String));
    assert_eq!(id(&plain_block, &state(Value::string("i-1")), &known).as_deref(), Some("i-1"));
    for hidden in
        [Value::string("x-secret-id"), Value::string("i").with_marks(Marks::SECRET), Value::unknown(Type::String)]
    {
        assert_eq!(id(&plain_block, &state(hidden), &known), None);
    }
    assert_eq!(
        id(&block(sensitive(optional_attribute("id", Type::String))), &state(Value::string("i-1")), &known),
        None
    );
    let projected =
        identity(&Value::object([("id", Value::string("i-1")), ("key", Value::string("secret-id"))]), &known);
    assert_eq!(projected, Some(json!({"id": "i-1", "key": "(sensitive)"})));
    assert_eq!(identity(&Value::null(Type::Dynamic), &known), None);
}

#[test]
fn encodes_numbers_without_precision_loss() {
    let texts = [
        "0",
        "-5",
        "0.1",
        "1.5",
        "9007199254740992",
        "9007199254740993",
        "-9007199254740993",
        "0.1000000000000000000001",
        "1e300",
        "1e-300",
        "123456789012345678901234567890.5",
    ];
    let numbers = texts.map(|text| Value::number(text.parse::<denobridge_core::cty::Number>().unwrap()));
    let block = block_with([optional_attribute("n", Type::list(Type::Number))]);
    let state = learn_and_project(&block, &Value::object([("n", Value::list(Type::Number, numbers))]), &REDACTED_VIEW);
    insta::assert_snapshot!(state.value.to_string());
}

#[test]
fn schema_mismatch_leaks_no_values() {
    let (block, _) = users_fixture();
    let list = Value::list(Type::String, [Value::string("canary")]);
    let value = Value::object([("set", Value::string("canary")), ("map", list.clone()), ("single", list)]);
    let state = project(&block, &value, &REDACTED_VIEW, &KnownSecrets::default());
    assert_eq!(state.value, json!({"single": {}, "map": [{}]}));
}

#[test]
fn matches_fragments_of_secrets() {
    let known = KnownSecrets::default();
    let long: String = (0..1000).map(|number| format!("part {number}, ")).collect();
    known.learn_text(&long);
    known.learn_text("KEY START\n  abcdefgh\nxy\n");
    known.learn_text(r#"{"user": "annabel", "port": 123456}"#);
    for (text, scrubbed) in [
        (format!("<{long}>"), "<(sensitive) >"),
        ("the line abcdefgh of it".to_owned(), "the line (sensitive) of it"),
        ("annabel, user".to_owned(), "(sensitive), user"),
        ("short is clear".to_owned(), "short is clear"),
    ] {
        assert_eq!(known.scrub(&text), scrubbed);
    }
    known.learn_text("overlap-one");
    known.learn_text("one-after");
    assert_eq!(known.scrub("x overlap-one-after y"), "x (sensitive) y");
    assert_eq!(format!("{known:?}"), "Known(…)");
}

#[test]
fn full_store_redacts_everything() {
    let known = KnownSecrets::default();
    let block = block_with([optional_attribute("a", Type::String)]);
    let value = Value::object([("a", Value::string("x"))]);
    for number in 0..=MAXIMUM_SECRETS {
        known.learn_text(&format!("secret {number}"));
    }
    assert!(known.is_full());
    assert_eq!(known.scrub("anything"), "(sensitive)");
    assert_eq!(project(&block, &value, &View { values: ValueMode::Full, ..REDACTED_VIEW }, &known).value, json!({}));
    assert_eq!(identity(&value, &known), None);
}

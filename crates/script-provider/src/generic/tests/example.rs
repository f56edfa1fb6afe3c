//! The example script, taken through the life of a file.

use denobridge_core::cty::Value;
use denobridge_core::planning::Action;
use denobridge_test_macros::needs;
use serde_json::{Value as Json, json};

use super::{ProviderFixture, attribute, value};

fn config(fixture: &ProviderFixture, props: &Json) -> Value {
    let script = denobridge_test_support::project_root().join("examples/file/file.ts");
    let permissions = value(&json!({ "allow": ["read", "write"] }));
    let path = Value::string(script.to_str().unwrap());
    fixture.config(&[("path", path), ("permissions", permissions), ("props", value(props))])
}

#[needs(deno)]
#[tokio::test]
async fn file_lifecycle() {
    let fixture = ProviderFixture::new().await;
    let file = fixture.dir.path().join("a.txt");
    let other = fixture.dir.path().join("b.txt");
    let first = config(&fixture, &json!({ "path": file, "content": "hello\n", "mode": "0640" }));
    let state = fixture.apply_ok(&first, None).await;
    assert_eq!(std::fs::read_to_string(&file).unwrap(), "hello\n");
    let digest = "5891b5b522d5df086d0ff0b110fbd9d21bb4fc7163af34d08286a2e846f6be03";
    assert_eq!(attribute(&state, "state"), &value(&json!({ "digest": digest, "size": 6 })));

    let (state, _) = fixture.refresh(&state).await;
    assert_eq!(fixture.plan_ok(&first, state.as_ref()).await.action, Action::NoOp);

    std::fs::write(&file, "by hand").unwrap();
    let (state, _) = fixture.refresh(&state.unwrap()).await;
    assert_eq!(fixture.plan_ok(&first, state.as_ref()).await.action, Action::Update);
    let state = fixture.apply_ok(&first, state.as_ref()).await;
    assert_eq!(std::fs::read_to_string(&file).unwrap(), "hello\n");

    let moved = config(&fixture, &json!({ "path": other, "content": "hello\n" }));
    assert_eq!(fixture.plan_ok(&moved, Some(&state)).await.action, Action::Replace);
    let state = fixture.apply_ok(&moved, Some(&state)).await;
    assert!(!file.exists() && other.exists());

    std::fs::remove_file(&other).unwrap();
    assert!(fixture.refresh(&state).await.0.is_none());
    let (left, diagnostics) = fixture.destroy(&state).await;
    assert!(left.is_none() && diagnostics.is_empty());
}

#[needs(deno)]
#[tokio::test]
async fn rejects_existing_file_and_invalid_mode() {
    let fixture = ProviderFixture::new().await;
    let file = fixture.dir.path().join("a.txt");
    std::fs::write(&file, "mine").unwrap();
    let (state, diagnostics) = fixture.apply(&config(&fixture, &json!({ "path": file, "content": "" })), None).await;
    assert!(state.is_none() && diagnostics.has_errors());
    assert_eq!(std::fs::read_to_string(&file).unwrap(), "mine");
    let (_, diagnostics) =
        fixture.plan(&config(&fixture, &json!({ "path": file, "content": "", "mode": "rw" })), None).await;
    assert_eq!(
        fixture.render_diagnostics(&diagnostics),
        "error at [props[\"mode\"]]: Invalid mode\nThe mode must be an octal string such as \"0644\", not \"rw\"."
    );
}

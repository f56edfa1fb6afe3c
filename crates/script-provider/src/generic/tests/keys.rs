//! Rules of the option `id` that need no kill and no stored state. `tests/real/scripts/test_keys.py` has the others.

use std::fs;
use std::path::PathBuf;

use denobridge_core::Diagnostics;
use denobridge_core::cty::Value;
use denobridge_test_macros::needs;
use serde_json::json;

use super::{ProviderFixture, attribute, value};

/// A provider that runs `testdata/keyed.ts` with the script library.
struct Notes {
    provider: ProviderFixture,
    server: PathBuf,
}

impl Notes {
    async fn new() -> Self {
        let provider = ProviderFixture::new().await;
        let server = provider.dir.path().join("server");
        fs::write(provider.script_path(), include_str!("testdata/keyed.ts")).unwrap();
        fs::create_dir(&server).unwrap();

        Self { provider, server }
    }

    fn config(&self, name: &str, text: &str) -> Value {
        self.provider.config_with_props(&json!({ "name": name, "text": text }))
    }

    fn set_fault(&self, name: &str) {
        fs::write(self.server.join(format!(".{name}")), "").unwrap();
    }

    fn text(&self, name: &str) -> Option<String> {
        fs::read_to_string(self.server.join(name)).ok()
    }

    #[track_caller]
    fn assert_refused(&self, diagnostics: &Diagnostics, reason: &str) {
        let printed = self.provider.render_diagnostics(diagnostics);
        assert!(diagnostics.has_errors() && printed.contains(reason), "{printed}");
    }
}

#[needs(deno)]
#[tokio::test]
async fn empty_id_fails_the_plan() {
    let notes = Notes::new().await;
    let state = notes.provider.apply_ok(&notes.config("plan", "mine"), None).await;

    let (_, diagnostics) = notes.provider.plan(&notes.config("", "mine"), Some(&state)).await;
    notes.assert_refused(&diagnostics, "cannot be empty");
    assert_eq!(notes.text("plan").unwrap(), "mine");
}

#[needs(deno)]
#[tokio::test]
async fn update_of_a_deleted_object_is_refused() {
    let notes = Notes::new().await;
    let state = notes.provider.apply_ok(&notes.config("plan", "mine"), None).await;
    fs::remove_file(notes.server.join("plan")).unwrap();

    let (_, diagnostics) = notes.provider.apply(&notes.config("plan", "edited"), Some(&state)).await;
    notes.assert_refused(&diagnostics, "no longer exists");
    assert_eq!(notes.text("plan"), None);
}

#[needs(deno)]
#[tokio::test]
async fn failed_delete_keeps_the_object() {
    let notes = Notes::new().await;
    let state = notes.provider.apply_ok(&notes.config("plan", "mine"), None).await;
    notes.set_fault("revoked");

    let (left, diagnostics) = notes.provider.destroy(&state).await;
    notes.assert_refused(&diagnostics, "the token is revoked");
    assert_eq!(attribute(&left.unwrap(), "id"), &value(&json!("plan")));
    assert_eq!(notes.text("plan").unwrap(), "mine");
}

//! The provider under test, and what to ask it.

use denobridge_core::cty::Value;
use denobridge_raw_client::{CallInputs, CallResults};
use serde_json::json;

/// The provider under test.
pub(crate) const PROGRAM: &str = env!("CARGO_BIN_EXE_terraform-provider-kinds");

/// The part that all secrets have in common.
pub(crate) const CANARY: &str = "c4nary";

/// Every component asked to do `word`, with a secret wherever one can be.
pub(crate) fn call_inputs(word: &str) -> CallInputs {
    let config = |secret: &str| json!({ "does": word, "secret": format!("{CANARY}-{secret}") });
    let mut resource = config("resource");
    resource["password"] = json!(format!("{CANARY}-password"));
    CallInputs {
        provider: json!({ "does": if word == "x" { "x" } else { "" }, "token": format!("{CANARY}-token") }),
        resource: Some(("kinds_thing", resource)),
        import_id: if word.starts_with("panic") { "panic" } else { "7" },
        moved: Some(("old_thing", config("moved"))),
        data_source: Some(("kinds_lookup", config("data"))),
        ephemeral_resource: Some(("kinds_token", config("ephemeral"))),
        action: Some(("kinds_reboot", config("action"))),
        list_resource: Some(("kinds_thing", config("list"))),
        state_store: Some(("kinds_store", config("store"))),
        function: Some(("shout", vec![Value::string(word)])),
    }
}

/// All that a person reads of the answers.
pub(crate) fn visible_text(results: &CallResults) -> String {
    let lines = results.iter().flat_map(|(name, result)| {
        let said = result.as_ref().map_or_else(|status| vec![status.to_string()], |result| result.messages.clone());
        said.into_iter().map(move |said| format!("{name}: {said}\n"))
    });
    lines.collect()
}

//! Values stay out of everything that people read.

use denobridge_core::cty::{Type, Value};
use denobridge_terraform::proto::tfplugin6 as pb;

use super::support::{PROGRAM, PluginProcess, planned_note, to_wire};

const CANARY: &str = "c4nary-s3cret";

/// A value of no component's type.
fn mistyped_value() -> Option<pb::DynamicValue> {
    to_wire(&Value::string(CANARY))
}

/// A secret is found in no diagnostic and no output, whichever way a procedure goes wrong.
#[tokio::test]
async fn diagnostics_and_logs_omit_values() {
    let plugin = PluginProcess::start_with(PROGRAM, &[("TF_LOG", "TRACE")]).await;
    let mut provider = plugin.provider_client().await;
    let note_type = || "tiny_note".to_owned();
    let mut said: Vec<Vec<pb::Diagnostic>> = Vec::new();
    macro_rules! call {
        ($procedure:ident { $($field:ident: $value:expr),* }) => {
            let request = pb::$procedure::Request { $($field: $value,)* ..Default::default() };
            said.push(provider.$procedure(request).await.unwrap().into_inner().diagnostics);
        };
    }
    call!(plan_resource_change {
        type_name: note_type(),
        proposed_new_state: mistyped_value(),
        config: mistyped_value()
    });
    call!(apply_resource_change { type_name: note_type(), planned_state: mistyped_value(), config: mistyped_value() });
    call!(read_resource { type_name: note_type(), current_state: mistyped_value(), private: CANARY.into() });
    let stored = pb::RawState { json: format!("{CANARY:?}").into(), ..Default::default() };
    call!(upgrade_resource_state { type_name: note_type(), raw_state: Some(stored) });
    call!(read_data_source { type_name: "tiny_length".to_owned(), config: mistyped_value() });
    call!(open_ephemeral_resource { type_name: "tiny_token".to_owned(), config: mistyped_value() });
    // A value that is right, in a change that is not: the folder does not exist.
    let nowhere = to_wire(&planned_note("nowhere/note.txt", CANARY));
    call!(apply_resource_change { type_name: note_type(), planned_state: nowhere });
    assert!(said.iter().all(|said| !said.is_empty()), "{said:#?}");

    let list = Value::list(Type::String, [Value::string(CANARY)]);
    let function =
        pb::call_function::Request { name: "shout".to_owned(), arguments: to_wire(&list).into_iter().collect() };
    let failed = provider.call_function(function).await.unwrap().into_inner().error.unwrap();
    let (stdout, stderr) = plugin.kill_and_read_output().await;
    for text in [format!("{said:?}"), failed.text, stdout, stderr] {
        assert!(!text.contains(CANARY), "{text}");
    }
}

//! A secret in every sensitive position of every procedure, with every detail logged, is found nowhere that people read.

use denobridge_raw_client::{PluginProcess, call_every_procedure};

use super::support::{CANARY, PROGRAM, call_inputs, visible_text};

/// Runs a plugin through every procedure and looks at all that it wrote and said.
async fn assert_no_leaks(words: &[&str]) -> String {
    let plugin = PluginProcess::start_with(PROGRAM, &[("TF_LOG", "TRACE")]).await;
    let mut texts = String::new();
    for word in words {
        texts.push_str(&visible_text(&call_every_procedure(&plugin, &call_inputs(word)).await));
    }
    let (stdout, stderr) = plugin.kill_and_read_output().await;
    assert!(stderr.contains("working with"), "the components log at this level: {stderr}");
    for (location, text) in [("standard output", &stdout), ("standard error", &stderr), ("messages", &texts)] {
        let seen: Vec<&str> = text.lines().filter(|line| line.contains(CANARY)).collect();
        assert!(seen.is_empty(), "{location}: {seen:#?}");
    }
    texts
}

#[tokio::test]
async fn no_leaks_on_success() {
    let texts = assert_no_leaks(&["x"]).await;
    assert!(texts.contains("InvokeAction: going on with does=x id= key= secret=(sensitive)"), "{texts}");
}

#[tokio::test]
async fn no_leaks_on_failure() {
    let texts = assert_no_leaks(&["fail", "later fail"]).await;
    assert!(texts.contains("cannot use does=fail id= key= secret=(sensitive)"), "{texts}");
}

#[tokio::test]
async fn no_leaks_on_panic() {
    let texts = assert_no_leaks(&["x", "panic", "panic in validation", "panic in planning", "later panic"]).await;
    assert!(texts.contains("deliberate, with does=panic"), "{texts}");
}

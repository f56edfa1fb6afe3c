//! Secrets stay out of logs, progress, diagnostics and recordings.

use std::collections::HashSet;

use denobridge_core::cty::Marks;
use denobridge_core::mask::MASK;
use denobridge_core::recording::Recorder;
use denobridge_terraform::recording::Recording;
use denobridge_test_macros::needs;
use rand::rngs::StdRng;
use rand::seq::IndexedRandom as _;
use rand::{RngExt as _, SeedableRng as _};

use super::*;
use crate::generic::tests::captured_log::CapturedLog;

const SEED: u64 = 0x5EC2E7;

/// A secret of exactly `length` bytes. No other text contains its first character, so even a one-byte leak shows.
fn random_secret(random: &mut StdRng, length: usize) -> String {
    let alphabet: Vec<char> = ('A'..='Z').chain("\"'\\<&/+=é".chars()).collect();
    let has_lines = random.random_bool(0.3);
    let mut secret = String::from("^");
    while secret.len() + 1 < length {
        let ends_line = has_lines && secret.len() % 65 == 64 && secret.len() + 8 < length;
        secret.push(if ends_line { '\n' } else { *alphabet.choose(random).unwrap() });
    }
    secret.extend((secret.len() < length).then_some('Z'));
    secret
}

/// Each position of a secret, as the name of a resource attribute and a value inside it.
fn secret_positions(secret: &str) -> [(&'static str, Value); 7] {
    let plain = || Value::string(secret);
    let marked = || plain().with_marks(Marks::SECRET);
    [
        ("write_only_props", plain()),
        ("props", marked()),
        ("props", Value::list(Type::String, [Value::string("public"), marked()])),
        ("props", Value::set(Type::String, [marked()])),
        ("props", Value::map(Type::String, [("key", marked())])),
        ("props", Value::tuple([Value::object([("nested", marked())])])),
        ("props", Value::object([("nested", plain())]).with_marks(Marks::SENSITIVE)),
    ]
}

fn assert_redacted(output: &str, secret: &str, case: &str) {
    let fragments: HashSet<_> = secret.as_bytes().windows(8).collect();
    let fragment = || output.as_bytes().windows(8).position(|window| fragments.contains(window));
    if let Some(at) = output.find('^').or_else(|| output.find("%5E")).or_else(fragment) {
        let context = &output.as_bytes()[at.saturating_sub(200)..output.len().min(at + 40)];
        panic!("{case}: leaked in {}", String::from_utf8_lossy(context));
    }
}

#[needs(deno)]
#[tokio::test]
async fn redacts_random_secrets() {
    let (log, recording) = (Arc::new(CapturedLog::default()), Arc::new(CapturedLog::default()));
    let lines = Arc::clone(&recording);
    let recorder = Recorder::new("test".to_owned(), move |line| lines.push(line));
    let provider = Arc::new(Layered(Recording::new(generic_provider(), Arc::new(recorder))));
    let fixture =
        ProviderFixture::with_host(Host::start(provider, log.host_options()).await.unwrap(), &json!({})).await;
    std::fs::write(fixture.script_path(), include_str!("testdata/indiscreet.ts")).unwrap();
    // The recorded schema mentions the version range "^2.1".
    recording.take();
    let mut random = StdRng::seed_from_u64(SEED);
    for lengths in [1..=1, 2..=5, 6..=6, 7..=64, 65..=2000, 10_240..=10_240] {
        for position in 0..secret_positions("").len() {
            let length = random.random_range(lengths.clone());
            let secret = random_secret(&mut random, length);
            let (attribute, placed) = secret_positions(&secret)[position].clone();
            let props = Value::object([("fail", Value::bool(random.random()))]);
            let config =
                fixture.config(&[("props", props.clone()), (attribute, props.with_attribute("value", placed))]);
            let (_, diagnostics) = fixture.apply(&config, None).await;
            for (name, output) in [
                ("log", log.take()),
                ("diagnostics", fixture.render_diagnostics(&diagnostics)),
                ("recording", recording.take()),
            ] {
                let case = format!("{name}, {length} bytes, position {position}");
                assert_redacted(&output, &secret, &case);
                assert!(output.contains(&format!("echo {MASK}")), "{case}: the script's message is missing");
            }
        }
    }
}

#[needs(deno)]
#[tokio::test]
async fn redacts_only_long_secrets_across_resources() {
    let fixture = ProviderFixture::new().await;
    fixture.set_responses(&json!({ "create": { "error": { "code": 1, "message": "user admin, key canary-1" } } }));
    let owner = fixture.config(&[("write_only_props", value(&json!({ "user": "admin", "key": "canary-1" })))]);
    for (config, user) in [(owner, MASK), (fixture.config_with_props(&json!({})), "admin")] {
        let text = fixture.render_diagnostics(&fixture.apply(&config, None).await.1);
        assert!(text.contains(&format!("user {user}, key {MASK}")), "{text}");
    }
}

//! Tests that the parts of a secret hide attribute values only in their own resource.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use serde_json::Value as Json;

use super::*;

const OPEN: &str = "0.0.0.0/0";
const OFFICE: &str = "203.0.113.7/32";
const KEY_LINE: &str = "MIIEvQIBADANBgkqhkiG9w0BAQEFAASCBKcwggSjAgEAAoIBAQC7VJTUt9Us8cKj";

fn block() -> Block {
    block_with([optional_attribute("input", Type::Dynamic)])
}

fn resource(input: Value) -> Value {
    Value::object([("input", input)])
}

fn marked(value: Value) -> Value {
    value.with_marks(Marks::SENSITIVE)
}

fn marked_set() -> Value {
    marked(Value::set(Type::String, [OPEN, OFFICE].map(Value::string)))
}

/// Returns the secrets of a run in which one resource has this input.
fn run_with(input: Value) -> KnownSecrets {
    let run = KnownSecrets::default();
    run.scoped().learn(&block(), &resource(input));
    run
}

/// Returns `true` if an integration receives `text` in another resource. A hidden value must be listed.
fn is_visible(run: &KnownSecrets, text: &str) -> bool {
    let state = project(&block(), &resource(Value::string(text)), &REDACTED_VIEW, &run.scoped());
    let is_visible = state.value["input"] == text;
    assert_eq!(state.redacted.is_empty(), is_visible);
    is_visible
}

#[test]
fn parts_are_visible_in_other_resources() {
    let document = json!({"cidr": OPEN, "office": OFFICE}).to_string();
    let secrets = [
        marked_set(),
        marked(Value::object([("cidr", Value::string(OPEN))])),
        Value::tuple([Value::string(OPEN).with_marks(Marks::SECRET.union(Marks::WITHHELD))]),
        marked(Value::string(document)),
        marked(Value::string(format!("{OFFICE}\n{OPEN}\n"))),
    ];

    for secret in secrets {
        let run = run_with(secret);
        assert!(is_visible(&run, OPEN));
        assert_eq!(run.scrub(OPEN), "(sensitive)");
    }
}

#[test]
fn sensitive_provider_settings_are_hidden_everywhere() {
    let credentials = Attribute { sensitive: true, ..optional_attribute("credentials", Type::Dynamic) };
    let block = block_with([credentials, optional_attribute("allowed", Type::Dynamic)]);
    let token = Value::object([("token", Value::string("canary-token"))]);

    let run = KnownSecrets::default();
    run.learn_provider_config(&block, &Value::object([("credentials", token), ("allowed", marked_set())]));

    assert!(!is_visible(&run, "canary-token"));
    assert!(is_visible(&run, OPEN));
}

#[test]
fn parts_are_hidden_in_their_own_resource() {
    for secret in [marked_set(), marked(Value::string(json!([OPEN]).to_string()))] {
        // Another resource has made the secret known before.
        let known = run_with(secret.clone()).scoped();
        let value = resource(Value::tuple([secret, Value::string(OPEN)]));
        known.learn(&block(), &value);

        let state = project(&block(), &value, &REDACTED_VIEW, &known);
        assert_eq!(state.value, json!({"input": [null, "(sensitive)"]}));
    }
}

#[test]
fn declared_scalars_are_hidden_everywhere() {
    let run = run_with(marked_set());
    run.scoped().learn(&block(), &resource(marked(Value::tuple([marked(Value::string(OFFICE))]))));

    // The distinction survives the exchange between processes.
    let other_process = KnownSecrets::default();
    let entries = serde_json::to_string(&run.export_shared(&mut 0)).unwrap();
    other_process.import_shared(serde_json::from_str(&entries).unwrap());

    for known in [run, other_process] {
        assert!(!is_visible(&known, &format!("from {OFFICE}")));
        assert!(is_visible(&known, OPEN));
    }
}

#[test]
fn sensitive_attribute_in_marked_set_is_declared() {
    let (block, value) = users_fixture();
    let users = marked(value.attribute("set_block").unwrap().clone());
    let run = KnownSecrets::default();
    run.scoped().learn(&block, &Value::object([("set_block", users)]));

    assert!(!is_visible(&run, "canary of ann"));
}

#[test]
fn documents_match_only_as_a_whole() {
    let policy = |action: &str| format!("{{\n  \"Version\": \"2012-10-17\",\n  \"Action\": \"{action}\"\n}}");
    let secret = policy("s3:GetObject");
    let run = run_with(marked(Value::string(secret.as_str())));

    assert!(is_visible(&run, &policy("*")));
    assert!(is_visible(&run, &secret[..30]));
    assert!(!is_visible(&run, &format!("policy = {secret}")));
    assert!(!is_visible(&run, &Json::from(secret.as_str()).to_string()));
    for before in ["", "a", "ab"] {
        assert!(!is_visible(&run, &STANDARD.encode(format!("{before}{secret}!"))));
    }
}

#[test]
fn key_material_matches_in_pieces() {
    let run = run_with(marked(Value::string(format!("-----BEGIN KEY-----\n{KEY_LINE}\n-----END KEY-----"))));
    run.learn_text("ghp_0123456789abcdefghijklmnop");
    run.learn_text("https://hooks.example.com/T0123456789");

    assert!(!is_visible(&run, &format!("key: |\r\n  {KEY_LINE}\r\n")));
    assert!(!is_visible(&run, "ghp_0123456789abcdef..."));
    assert!(is_visible(&run, "https://hooks.example.com"));
}

/// Encodes a DER sequence as a PEM block.
fn pem(label: &str, content: &[u8]) -> String {
    let header = [0x30, 0x81, u8::try_from(content.len()).unwrap()];
    let lines: Vec<_> = [&header, content].concat().chunks(48).map(|line| STANDARD.encode(line)).collect();
    format!("-----BEGIN {label}-----\n{}\n-----END {label}-----\n", lines.join("\n"))
}

#[test]
fn public_keys_are_visible() {
    let point: Vec<u8> = (100..233).collect();
    let key_content = [&[2, 1, 1], &(0..66).collect::<Vec<u8>>()[..], &point].concat();
    let key = pem("EC PRIVATE KEY", &key_content);
    let private_line = key.lines().nth(1).unwrap();

    let run = KnownSecrets::default();
    let own = run.scoped();
    own.learn(&block(), &resource(marked(Value::string(key.as_str()))));

    // The offset determines which lines of the private key reappear, and where they wrap.
    for offset in 1..=48 {
        let content = [&vec![0x30; offset][..], &point].concat();
        let certificate = pem("CERTIFICATE", &content);
        let openssh = format!("ssh-rsa {}", STANDARD.encode([b"\0\0\0\x07ssh-rsa", &content[..]].concat()));

        for public in [pem("PUBLIC KEY", &content), format!("ca: |\n{certificate}{certificate}"), openssh] {
            for known in [&own, &run.scoped()] {
                assert!(!known.hides(&public), "{public}");
                assert!(known.hides(&format!("{public} {private_line}")));
                assert!(known.hides(&format!("{public}\n{key}")));
            }
        }
    }

    assert!(!is_visible(&run, &pem("CERTIFICATE", &key_content)));
    assert!(!is_visible(&run, &format!("ssh-rsa {private_line}")));
}

#[test]
fn declared_certificate_stays_hidden() {
    let certificate = pem("CERTIFICATE", &[0x30; 140]);
    let run = run_with(marked(Value::string(certificate.as_str())));

    assert!(!is_visible(&run, &format!("ca = {certificate}")));
}

#[test]
fn stored_parts_are_hidden_in_their_own_resource() {
    let instance = json!({
        "attributes": {"id": "web", "input": [OPEN, OFFICE]},
        "sensitive_attributes": [[{"type": "get_attr", "value": "input"}]],
    });
    let state = json!({"version": 4, "resources": [{"instances": [instance]}]});
    let run = KnownSecrets::default();
    let marks = run.register_state(state.to_string().as_bytes()).unwrap();

    for (id, expected) in [("web", "(sensitive)"), ("ssh", OPEN)] {
        let prior = resource(Value::tuple([Value::string(OPEN)])).with_attribute("id", Value::string(id));
        let known = run.scoped();
        marks.add_to(&known, &prior);
        assert_eq!(project(&block(), &prior, &REDACTED_VIEW, &known).value["input"][0], expected);
    }
}

#[test]
fn stored_booleans_are_hidden_in_their_own_resource() {
    let instance = |id: Option<&str>| {
        json!({
            "attributes": {"id": id, "input": {"name": "web", "flags": [true, true]}},
            "sensitive_attributes": [[
                {"type": "get_attr", "value": "input"},
                {"type": "index", "value": {"value": "flags", "type": "string"}},
                {"type": "index", "value": {"value": 1, "type": "number"}},
            ]],
        })
    };
    let state = json!({"version": 4, "resources": [{"instances": [instance(Some("i-1")), instance(None)]}]});
    let run = KnownSecrets::default();
    let marks = run.register_state(state.to_string().as_bytes()).unwrap();

    for (id, name, expected) in [
        (Some("i-1"), "renamed", json!([true, null])),
        (Some("i-2"), "web", json!([true, true])),
        (None, "web", json!([true, null])),
        (None, "ssh", json!([true, true])),
    ] {
        let flags = Value::tuple([true, true].map(Value::bool));
        let input = Value::object([("name", Value::string(name)), ("flags", flags)]);
        let prior = resource(input).with_attribute("id", id.map_or(Value::null(Type::String), Value::string));

        let mut values = [prior.clone(), prior];
        marks.mark_booleans(&mut values);
        for value in &values {
            let state = project(&block(), value, &REDACTED_VIEW, &run.scoped());
            assert_eq!(state.value["input"]["flags"], expected, "{id:?} {name}");
        }
    }
}

#[test]
fn reports_mask_parts() {
    let event = json!({
        "resource": {"id": OFFICE, "identity": {"cidr": OFFICE}},
        "planned_state": {"cidrs": [OFFICE, "10.0.0.0/8"], "names": {OFFICE: "office"}},
        "redacted": {"planned_state": []},
        "unknown": {"planned_state": [format!("ports[\"{OFFICE}\"]")]},
    });
    let expected = json!({
        "resource": {"id": null, "identity": {"cidr": "(sensitive)"}},
        "planned_state": {"cidrs": ["(sensitive)", "10.0.0.0/8"], "names": {"(sensitive)": "office"}},
        "redacted": {"planned_state": ["cidrs[0]"]},
        "unknown": {"planned_state": ["ports[\"(sensitive)\"]"]},
    });

    assert_eq!(for_report(event, &REDACTED_VIEW, &run_with(marked_set()).scoped()), expected);
}

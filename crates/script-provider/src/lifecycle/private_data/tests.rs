use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;

use super::*;

/// Returns the stored bytes of private data with these keys and JSON values.
fn encode(entries: &[(&str, &str)]) -> String {
    let fields = entries.iter().map(|(key, json)| format!(r#""{key}":"{}""#, STANDARD.encode(json)));
    format!("{{{}}}", Vec::from_iter(fields).join(","))
}

fn decode(stored: &str) -> PrivateData {
    PrivateData::decode(&stored.to_owned().into()).unwrap()
}

/// Asserts that `entry` reads `json` from `key`, and writes the same bytes.
#[track_caller]
fn assert_format<T: Serialize + DeserializeOwned>(entry: &Entry<T>, key: &str, json: &str) {
    let stored = encode(&[(key, json)]);
    let value = entry.try_load(&decode(&stored)).unwrap().expect("the entry has another key");

    let mut written = PrivateData::default();
    entry.set(&mut written, &value).unwrap();
    assert_eq!(written.encode(), stored);
}

#[test]
fn pins_the_bytes_of_every_entry() {
    // The pattern has no `..`, so a new entry does not compile until it is listed here.
    let PrivateEntries {
        imported,
        unfinished,
        unseen,
        missed,
        planned_id,
        applied_defaults,
        planned_defaults,
        write_only_hash,
        legacy_write_only_hash,
        planned_write_only_names,
        takeover_id,
        takeover_triggers,
        respelled_values,
        imported_modules,
        origin,
        omitted_props,
        hidden_values,
        returned_outputs,
        configured_resets,
        configured_computed,
        planned_resets,
        portable_hashes,
        created_unreadable,
        created_props,
        prop_names,
        account_settings,
        server_settings,
        lease_key,
        lease_data,
        script_settings,
    } = &PRIVATE;

    assert_format(imported, "imported", "true");
    assert_format(unfinished, "unfinished", "true");
    assert_format(unseen, "unseen", "true");
    assert_format(missed, "missed", "true");
    assert_format(planned_id, "planned_id", r#""n-1""#);
    assert_format(applied_defaults, "default_props", r#"[[["size"],1.50],[["rules","0","port"],80]]"#);
    assert_format(planned_defaults, "planned_default_props", "[]");
    assert_format(write_only_hash, "write_only_props_digest", r#"{"salt":"c2FsdA==","rounds":10000,"hash":"aA=="}"#);
    assert_format(legacy_write_only_hash, "write_only_props_hash", r#"{"hash":"ab"}"#);
    assert_format(planned_write_only_names, "planned_write_only_names", r#"["password","token"]"#);
    assert_format(takeover_id, "takeover_id", r#""42""#);
    assert_format(takeover_triggers, "takeover_triggers", r#"{"triggers.hash":"ab","triggers_replace[0]":"cd"}"#);
    assert_format(respelled_values, "respelled_values", r#"{"salt":"ab","digests":{"cd":"ef"}}"#);

    assert_format(imported_modules, "imported_modules", r#"{"../a.ts":"ab","b.ts":"cd"}"#);

    for json in [r#""create""#, r#""import""#, r#""complete-import""#] {
        assert_format(origin, "origin", json);
    }
    assert_format(omitted_props, "left_out_props", r#"["disk_size","zone"]"#);
    assert_format(hidden_values, "hidden_props", r#"[[["spec","limits"],{"memory":2,"cpu":1}]]"#);
    assert_format(returned_outputs, "returned_outputs", r#"{"name":{"shown":"jobs","returned":"jobs-7f3"}}"#);
    assert_format(configured_resets, "configured_resets", r#"{".rules[0/2].port":false,".size":true}"#);
    assert_format(configured_computed, "configured_computed", r#"[".size",".zone"]"#);
    assert_format(planned_resets, "planned_resets", "true");
    assert_format(portable_hashes, "portable_hashes", r#"{"ab":"cd"}"#);
    assert_format(created_unreadable, "created_unreadable", r#"["apiKey"]"#);
    assert_format(created_props, "created_props", r#"["name","spec.size"]"#);
    assert_format(prop_names, "prop_names", r#"{"version":1,"present":["name"],"unset":[],"outputs":["url"]}"#);
    assert_format(account_settings, "provider_settings", r#"{"account.id":"ab"}"#);
    assert_format(server_settings, "server_settings", r#"{"baseUrl":"ab"}"#);

    assert_format(lease_key, "lease", r#""00ff""#);
    assert_format(lease_data, "data", "null");
    assert_format(script_settings, "script", r#"{"path":"a.ts","config_file":null}"#);
}

#[test]
fn keeps_unknown_and_malformed_entries() {
    let (unknown, malformed) = (("future", "{ }"), ("origin", "not JSON"));
    let mut private = decode(&encode(&[unknown, malformed]));

    assert!(PRIVATE.origin.exists(&private));
    assert!(PRIVATE.origin.load(&private).is_none());
    assert!(PRIVATE.origin.try_load(&private).is_err());

    PRIVATE.imported.set(&mut private, &true).unwrap();
    assert_eq!(private.encode(), encode(&[unknown, ("imported", "true"), malformed]));
}

#[test]
fn distinguishes_absent_from_empty() {
    let mut private = decode(&encode(&[("left_out_props", r#"["zone"]"#)]));

    PRIVATE.omitted_props.store_or_remove(&mut private, &BTreeSet::new()).unwrap();
    PRIVATE.created_props.store(&mut private, &BTreeSet::new()).unwrap();
    assert_eq!(private.encode(), encode(&[("created_props", "[]")]));
}

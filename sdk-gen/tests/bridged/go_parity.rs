//! Pairs recorded from real providers: what each says of itself, and the package that the Go bridge makes of it when it
//! is given the binary `./bin/terraform-provider-NAME`.

use denobridge_sdk_gen::{Repair, Repairs};
use serde_json::Value;

use crate::json_diff::diff_json;
use denobridge_test_fixtures::recorded::{PROVIDERS, generate_package, read_recording};

fn expected_schema(name: &str) -> Value {
    serde_json::from_slice(&read_recording(name, "pulumi-schema.json")).expect("a recorded schema")
}

/// Without repairs, nothing may differ.
fn assert_matches_go_bridge(name: &str) {
    let found = diff_json(&expected_schema(name), &generate_package(name, Repairs::none()).schema.to_value());
    let shown: Vec<_> = found.iter().take(30).cloned().collect();
    assert!(found.is_empty(), "{name}: {} differences, such as\n{}", found.len(), shown.join("\n"));
}

#[test]
fn time_matches_go_bridge() {
    assert_matches_go_bridge("time");
}

#[test]
fn random_matches_go_bridge() {
    assert_matches_go_bridge("random");
}

#[test]
fn tls_matches_go_bridge() {
    assert_matches_go_bridge("tls");
}

#[test]
fn local_matches_go_bridge() {
    assert_matches_go_bridge("local");
}

#[test]
fn aws_matches_go_bridge() {
    assert_matches_go_bridge("aws");
}

/// How many differences each repair makes by itself, and all together.
#[test]
fn repairs_produce_expected_differences() {
    let mut report = String::new();
    for name in PROVIDERS {
        let expected = expected_schema(name);
        let count = |repairs| diff_json(&expected, &generate_package(name, repairs).schema.to_value()).len();
        // The large one has a use for one of them, as one look at all of them shows.
        let each = if name == "aws" { &[][..] } else { &Repair::ALL[..] };
        let counts: Vec<_> = each.iter().map(|repair| (repair.name(), count(Repairs::from_iter([*repair])))).collect();
        let made = counts.iter().filter(|(_, count)| *count > 0).map(|(name, count)| format!(" {name} {count},"));
        report.push_str(&format!("{name}:{} all {}\n", made.collect::<String>(), count(Repairs::all())));
    }
    insta::assert_snapshot!(report, @r"
    time: descriptions 4, all 4
    random: descriptions 10, new-kinds 2, all 12
    tls: descriptions 24, new-kinds 2, all 26
    local: descriptions 40, new-kinds 2, all 42
    aws: all 1
    ");
}

/// A repair adds to what the Go bridge says, and changes types; it takes away and renames nothing that programs use.
#[test]
fn repairs_preserve_all_properties() {
    for name in PROVIDERS {
        let found = diff_json(&expected_schema(name), &generate_package(name, Repairs::all()).schema.to_value());
        let lost: Vec<_> = found.iter().filter(|difference| difference.ends_with(" is missing")).collect();
        assert_eq!(lost, Vec::<&String>::new(), "{name}");
    }
}

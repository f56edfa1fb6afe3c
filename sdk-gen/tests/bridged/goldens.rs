//! Comparisons with the Go bridge's golden files.

use denobridge_sdk_gen::unparameterized;
use serde_json::Value;

use crate::json_diff::diff_json;

#[test]
fn unparameterized_schema_matches_golden() {
    let golden: Value = serde_json::from_str(include_str!("data/unparameterized.json")).unwrap();
    let ours = unparameterized("terraform-provider", "v0.0.0-dev").unwrap().to_value();
    assert_eq!(diff_json(&golden, &ours), Vec::<String>::new());
}

//! Our protocol files declare exactly what Pulumi's own packages declare, field by field.
// Helpers of tests may stop at the first wrong thing, as tests may.
#![allow(clippy::unwrap_used, clippy::expect_used, clippy::panic)]

use denobridge_test_fixtures::descriptors;

#[test]
fn protocol_matches_recorded_descriptors() {
    let files = ["pulumi/provider.proto", "pulumi/engine.proto", "pulumi/errors.proto", "google/rpc/status.proto"];
    let differences =
        descriptors::unexpected_differences(&files, include_str!("../../../proto/testdata/pulumi.txt"), &[], &[]);
    assert!(differences.is_empty(), "{differences:#?}");
}

#[test]
fn analyzer_is_subset_of_recorded_descriptors() {
    let recorded = include_str!("../../../proto/testdata/pulumi-analyzer.txt");

    for fact in descriptors::declarations(&["pulumi/analyzer.proto"]) {
        assert!(recorded.lines().any(|line| line == fact), "{fact}");
    }
}

//! Tests the derive's compile errors.

#[test]
fn invalid_models_do_not_compile() {
    trybuild::TestCases::new().compile_fail("tests/ui/*.rs");
}

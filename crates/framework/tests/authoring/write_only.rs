use std::sync::Arc;

use denobridge_core::call::TerraformRpc;
use denobridge_core::cty::Type;
use denobridge_core::provider::{ClientCapabilities, Provider as _, ValidateResourceConfigRequest};
use denobridge_core::{Call, Diagnostics};
use denobridge_framework::prelude::*;

use crate::{EchoResource, provider};

#[derive(Model)]
struct User {
    #[tf(write_only)]
    password: Option<String>,
}

async fn validate(call: &Call, write_only_attributes_allowed: bool, password: Value) -> Diagnostics {
    let provider = provider(EchoResource::<User>(|model| model)).build().unwrap();
    let request = ValidateResourceConfigRequest {
        type_name: "test_thing".into(),
        config: Value::object([("password", password)]).into(),
        client_capabilities: ClientCapabilities { write_only_attributes_allowed, ..Default::default() },
    };

    provider.validate_resource_config(call, request).await.unwrap().diagnostics
}

fn terraform_call() -> Call {
    Call::new().with_extension(Arc::new(TerraformRpc))
}

#[tokio::test]
async fn old_terraform_gets_the_required_version() {
    let diagnostics = validate(&terraform_call(), false, Value::string("correct-horse")).await;
    assert!(diagnostics.has_errors());

    let error = diagnostics.iter().next().unwrap();
    assert!(error.detail.contains("Terraform 1.11"));
    assert!(error.detail.contains(r#""password""#));
    assert!(!error.detail.contains("correct-horse"));
}

#[tokio::test]
async fn old_terraform_accepts_null_and_unknown() {
    for password in [Value::null(Type::String), Value::unknown(Type::String)] {
        assert!(validate(&terraform_call(), false, password).await.is_empty());
    }
}

#[tokio::test]
async fn other_callers_can_set_a_value() {
    assert!(validate(&terraform_call(), true, Value::string("correct-horse")).await.is_empty());
    assert!(validate(&Call::new(), false, Value::string("correct-horse")).await.is_empty());
}

use denobridge_core::Call;
use denobridge_core::cty::json::from_json;
use denobridge_core::provider::{PlanResourceChangeRequest, Provider as _, ValidateResourceConfigRequest};
use denobridge_framework::model::ModelValue as _;
use denobridge_framework::prelude::*;
use serde_json::json;

use crate::{EchoResource, provider};

#[derive(Model)]
struct Member {
    name: Option<String>,
    #[tf(computed)]
    address: Tf<String>,
}

#[derive(Model)]
struct Pool {
    members: Option<Vec<Member>>,
    #[tf(blocks = "set")]
    standby: Vec<Member>,
    #[tf(validate = validators::range(1..))]
    replicas: Option<i32>,
}

/// Terraform validates the written configuration, and then plans with the ignored values from the state.
#[tokio::test]
async fn only_written_values_are_validated() {
    let provider = provider(EchoResource::<Pool>(|model| model)).build().unwrap();
    let members = json!([{"name": "a", "address": "a.test"}]);

    for stored in [json!({"members": members, "standby": members}), json!({"replicas": 0, "standby": []})] {
        let state = from_json(&stored, &Pool::ty()).unwrap();

        let request = PlanResourceChangeRequest {
            type_name: "test_thing".into(),
            prior_state: state.clone().into(),
            proposed_new_state: state.clone().into(),
            config: state.clone().into(),
            ..Default::default()
        };
        let plan = provider.plan_resource_change(&Call::new(), request).await.unwrap();
        assert!(plan.diagnostics.is_empty(), "{:?}", plan.diagnostics);
        assert_eq!(plan.planned_state.decode(&Pool::ty()).unwrap(), state);

        let request = ValidateResourceConfigRequest {
            type_name: "test_thing".into(),
            config: state.into(),
            ..Default::default()
        };
        assert!(provider.validate_resource_config(&Call::new(), request).await.unwrap().diagnostics.has_errors());
    }
}

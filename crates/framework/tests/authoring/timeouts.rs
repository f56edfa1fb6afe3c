use std::time::Duration;

use denobridge_core::planning::Action::{Create, Replace, Update};
use denobridge_framework::model::Timeouts;
use denobridge_framework::prelude::*;
use serde_json::json;

use crate::{apply_steps, build_error, config, provider, start_host};

#[derive(Model)]
struct Server {
    #[tf(required)]
    name: String,
    #[tf(computed)]
    id: Tf<String>,
    #[tf(blocks = "single")]
    timeouts: Option<Timeouts>,
}

/// Has no `update`.
struct ServerResource;

#[resource]
impl Resource for ServerResource {
    type Model = Server;

    const TIMEOUT: Option<Duration> = Some(Duration::from_millis(1));

    async fn create(&self, context: &Context, request: CreateRequest<'_, Self>) -> Outcome<Server> {
        let server = Server { id: "1".into(), timeouts: None, ..request.plan };
        if server.name == "stuck" {
            std::future::pending::<()>().await;
        }
        match context.wait_for("the server", async || Ok((server.name != "slow").then_some(()))).await {
            Ok(()) => Ok(server),
            Err(failure) => Err(failure.with_partial_state(server)),
        }
    }

    async fn read(&self, _: &Context, request: ReadRequest<'_, Self>) -> Result<Option<Server>, Failure> {
        Ok(Some(Server { timeouts: None, ..request.state }))
    }

    async fn delete(&self, _: &Context, _: DeleteRequest<'_, Self>) -> Result<(), Failure> {
        Ok(())
    }
}

#[tokio::test]
async fn timeout_change_does_not_replace() {
    let steps = [
        (json!({"name": "a", "timeouts": {"create": "1m"}}), Create),
        (json!({"name": "a", "timeouts": {"create": "2m"}}), Update),
        (json!({"name": "a"}), Update),
        (json!({"name": "b", "timeouts": {"delete": "1m"}}), Replace),
    ];
    apply_steps(&start_host(provider(ServerResource)).await, &steps).await;
}

#[tokio::test]
async fn timeout_cancels_operation() {
    let host = start_host(provider(ServerResource)).await;
    let resource = host.resource("test_thing", "one").unwrap();
    let slow = resource.converge(&config(&json!({"name": "slow"})), None).await;
    assert!(slow.expect_error("timed out while waiting for the server").unwrap().state.tainted);
    let stuck = config(&json!({"name": "stuck", "timeouts": {"create": "2ms"}}));
    assert!(
        resource.converge(&stuck, None).await.expect_error("timed out after 2ms.\n\nThe object may exist").is_none()
    );
}

#[test]
fn rejects_misplaced_timeouts() {
    #[derive(Model)]
    struct NestedTimeouts {
        timeouts: Option<Vec<Timeouts>>,
    }
    assert!(build_error::<NestedTimeouts>().contains("timeouts must be a top-level field"));
}

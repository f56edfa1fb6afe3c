use std::time::Duration;

use denobridge_core::planning::Action::{Create, Update};
use denobridge_core::provider::NO_UPDATE_KEY;
use denobridge_framework::host::{ConvergeResult, Host, ResourceState, Step};
use denobridge_framework::model::Timeouts;
use denobridge_framework::prelude::*;
use serde_json::json;
use tokio::time::sleep;

use crate::{apply_steps, provider, start_host, to_json};

#[derive(Model)]
struct Project {
    /// Selects how the create ends.
    #[tf(required)]
    ending: String,
    #[tf(default = true)]
    records: bool,
    #[tf(write_only)]
    password: Option<String>,
    #[tf(computed)]
    id: Tf<String>,
    #[tf(computed)]
    slug: Tf<String>,
    #[tf(computed, sensitive)]
    token: Tf<String>,
    #[tf(computed)]
    status: Tf<String>,
    #[tf(blocks = "single")]
    timeouts: Option<Timeouts>,
}

#[derive(Model)]
struct Slug {
    #[tf(required)]
    slug: String,
}

#[derive(Model)]
struct OtherModel {}

struct Projects;

#[resource]
impl Resource for Projects {
    type Model = Project;
    type Identity = Slug;
    type Private = String;

    async fn create(&self, context: &Context, request: CreateRequest<'_, Self>) -> Outcome<Project> {
        if request.plan.ending == "late hang" {
            // The first request outlasts the grace period of a cancelled handler.
            context.call().cancellation().cancelled().await;
            sleep(Duration::from_millis(5500)).await;
        }

        *request.private = "lease".to_owned();

        if request.plan.ending.starts_with("early record") {
            context.record_created(&request.plan);
        }

        let project = Project { id: "1".into(), slug: "one".into(), token: "generated-token".into(), ..request.plan };
        if project.records {
            context.record_created(&project);
        }

        match project.ending.as_str() {
            "error" | "early record, then error" => Err("rejected generated-token")?,
            "panic" => panic!("broken"),
            "hang" | "late hang" => std::future::pending().await,
            "wait" => context.wait_for("the project", async || Ok(None)).await?,
            "partial" => Err(Failure::from("rejected").with_partial_state(Project { id: "2".into(), ..project })),
            "other model" | "other model, then success" => {
                context.record_created(&OtherModel {});
                if project.ending == "other model" {
                    Err("rejected")?
                } else {
                    Ok(Project { status: Tf::Null, ..project })
                }
            }
            _ => Ok(Project { status: "ready".into(), ..project }),
        }
    }

    async fn read(&self, _: &Context, request: ReadRequest<'_, Self>) -> Result<Option<Project>, Failure> {
        Ok(Some(request.state))
    }

    async fn update(&self, context: &Context, request: UpdateRequest<'_, Self>) -> Outcome<Project> {
        self.create(context, request.into()).await
    }

    async fn delete(&self, _: &Context, request: DeleteRequest<'_, Self>) -> Result<(), Failure> {
        assert_eq!(request.private, "lease");
        Ok(())
    }
}

fn project_config(ending: &str, records: bool) -> serde_json::Value {
    let timeout = if ["hang", "wait"].contains(&ending) { "1ms" } else { "1h" };
    json!({"ending": ending, "records": records, "timeouts": {"create": timeout}})
}

async fn create(host: &Host, ending: &str, records: bool) -> Step<Option<ConvergeResult>> {
    let project = host.resource("test_thing", "one").unwrap();
    project.converge_json(&project_config(ending, records), None).await
}

fn mentions<T>(step: &Step<T>, text: &str) -> bool {
    step.report.diagnostics.iter().any(|diagnostic| diagnostic.detail.contains(text))
}

#[tokio::test]
async fn stores_the_record_after_any_failure() {
    let host = start_host(provider(Projects)).await;
    let project = host.resource("test_thing", "one").unwrap();

    for (ending, error) in [("error", "rejected"), ("panic", "broken"), ("hang", "timed out"), ("wait", "waiting")] {
        let step = create(&host, ending, true).await;
        assert!(!mentions(&step, "may exist"));
        assert!(!mentions(&step, "generated-token"));

        let state = step.expect_error(error).unwrap().state;
        assert!(state.tainted);
        assert_eq!(state.value.attribute("id"), Some(&Value::string("1")));

        // Pulumi has no taint, and finishes the object with an update.
        let untainted = ResourceState { tainted: false, ..state };
        let written = project.config_json(&project_config(ending, true)).unwrap();
        assert_eq!(project.plan(&written, Some(&untainted)).await.expect_some().action, Update);

        project.destroy(&untainted).await.expect_none();
    }
}

fn needs_replacement(state: &ResourceState) -> bool {
    String::from_utf8_lossy(&state.private).contains(NO_UPDATE_KEY)
}

#[tokio::test]
async fn record_with_write_only_value_needs_replacement() {
    let host = start_host(provider(Projects)).await;
    let project = host.resource("test_thing", "one").unwrap();

    for (config, expected) in [
        (json!({"ending": "error", "password": "correct-horse"}), true),
        (json!({"ending": "error"}), false),
        (json!({"ending": "partial", "password": "correct-horse"}), false),
    ] {
        let state = project.converge_json(&config, None).await.expect_error("rejected").unwrap().state;
        assert_eq!(needs_replacement(&state), expected, "{config}");

        let untainted = ResourceState { tainted: false, ..state };
        let finished = project.converge_json(&json!({"ending": "success"}), Some(&untainted)).await.expect_some();
        assert_eq!(finished.action, Update);
        assert!(!needs_replacement(&finished.state));
    }
}

#[tokio::test]
async fn interrupt_waits_only_for_the_record() {
    let host = start_host(provider(Projects)).await;

    let interrupt = async {
        for _ in 0..1000 {
            sleep(Duration::from_millis(50)).await;
            host.stop().await.expect_ok();
        }
    };

    let step = tokio::select! {
        step = create(&host, "late hang", true) => step,
        () = interrupt => panic!("the create never ended"),
    };
    assert!(step.expect_error("was cancelled").unwrap().state.tainted);
}

#[tokio::test]
async fn unrecorded_object_may_exist() {
    let host = start_host(provider(Projects)).await;

    for ending in ["panic", "wait", "other model"] {
        assert!(create(&host, ending, false).await.expect_error("The object may exist").is_none());
    }

    assert!(!mentions(&create(&host, "error", false).await, "may exist"));
}

#[tokio::test]
async fn returned_state_overrides_the_record() {
    let host = start_host(provider(Projects)).await;

    let partial = create(&host, "partial", true).await.expect_error("rejected").unwrap().state;
    assert_eq!(to_json(&partial.value.without_marks_deep())["id"], "2");

    let finished = create(&host, "success", true).await;
    assert!(finished.report.diagnostics.is_empty());
    assert!(!finished.expect_some().state.tainted);
}

#[tokio::test]
async fn wrong_model_warns_before_any_failure() {
    let host = start_host(provider(Projects)).await;

    let step = create(&host, "other model, then success", false).await;
    assert!(mentions(&step, "record_created"));
    step.expect_some();
}

#[tokio::test]
async fn record_without_an_id_warns() {
    let host = start_host(provider(Projects)).await;

    let finished = create(&host, "early record", false).await;
    assert!(mentions(&finished, r#"no value for "id", "slug""#));
    finished.expect_some();

    let failed = create(&host, "early record, then error", false).await;
    assert!(mentions(&failed, "remove it from the state"));
    assert!(failed.expect_error("rejected").unwrap().state.tainted);

    let completed = create(&host, "early record", true).await;
    assert!(completed.report.diagnostics.is_empty());
}

#[tokio::test]
async fn update_ignores_the_record() {
    let host = start_host(provider(Projects)).await;
    let project = host.resource("test_thing", "one").unwrap();
    let prior = apply_steps(&host, &[(json!({"ending": "success"}), Create)]).await;

    let step = project.converge_json(&json!({"ending": "error"}), Some(&prior)).await;
    assert_eq!(step.expect_error("rejected").unwrap().state, prior);
}

use std::error::Error;

use denobridge_core::planning::rules::Rule;
use denobridge_framework::blocking;
use denobridge_framework::prelude::*;
use serde_json::json;

use crate::{config, provider, start_host, to_json};

#[derive(Model)]
struct Job {
    #[tf(required)]
    name: String,
    #[tf(computed)]
    id: Tf<String>,
}

#[derive(Model)]
struct MisspelledIdentity {
    #[tf(required)]
    nmae: Option<String>,
}

/// The job's name selects the failure.
#[expect(clippy::result_large_err, reason = "the error contains the partial state")]
async fn run_job(job: Job) -> Outcome<Job> {
    match job.name.as_str() {
        "anyhow" => Err(anyhow::anyhow!("cause").context("context"))?,
        "boxed" => Err(Box::<dyn Error + Send + Sync>::from("boxed error"))?,
        "partial" => return Err(Failure::new("Failed", "halfway").with_partial_state(job)),
        "panic" => panic!("in the handler"),
        "blocking" => blocking(|| panic!("on another thread")).await?,
        "require" => drop(job.id.require()?),
        _ => {}
    }
    Ok(Job { id: "1".into(), ..job })
}

/// Implements the trait without `#[resource]`.
struct JobResource<I>(std::marker::PhantomData<I>);

impl<I: Identity> Resource for JobResource<I> {
    type Model = Job;
    type Private = ();
    type Identity = I;

    async fn create(&self, _: &Context, request: CreateRequest<'_, Self>) -> Outcome<Job> {
        run_job(request.plan).await
    }

    async fn read(&self, _: &Context, request: ReadRequest<'_, Self>) -> Result<Option<Job>, Failure> {
        Ok(Some(request.state))
    }

    async fn update(&self, _: &Context, request: UpdateRequest<'_, Self>) -> Outcome<Job> {
        run_job(request.plan).await
    }

    async fn delete(&self, _: &Context, _: DeleteRequest<'_, Self>) -> Result<(), Failure> {
        Ok(())
    }
}

#[tokio::test]
async fn reports_one_error_per_failure() {
    let host = start_host(provider(JobResource::<()>(std::marker::PhantomData))).await;
    let resource = host.resource("test_thing", "one").unwrap();
    for (name, expected) in [
        ("anyhow", "context\nCaused by: cause".to_owned()),
        ("boxed", "boxed error".to_owned()),
        ("partial", "halfway".to_owned()),
        ("panic", format!("in the handler\n\nLocation: {}:", file!())),
        ("blocking", format!("on another thread\n\nLocation: {}:", file!())),
        ("require", format!("the value is unknown, but the provider requires it at {}:", file!())),
    ] {
        let report = resource.converge(&config(&json!({"name": name})), None).await.report;
        let details: Vec<_> = report.diagnostics.errors().map(|error| &error.detail).collect();
        assert!(matches!(details[..], [detail] if detail.contains(&expected)), "{details:?}");
    }
    assert_eq!(Failure::new("Failed", "halfway").to_string(), "Failed: halfway");
}

#[tokio::test]
async fn partial_state_preserves_stored_values() {
    let host = start_host(provider(JobResource::<()>(std::marker::PhantomData))).await;
    let resource = host.resource("test_thing", "one").unwrap();
    let partial = config(&json!({"name": "partial"}));
    let created = resource.converge(&partial, None).await.expect_error("halfway").unwrap().state;
    assert_eq!((created.tainted, to_json(&created.value)), (true, json!({"id": null, "name": "partial"})));
    let prior = resource.converge(&config(&json!({"name": "a"})), None).await.expect_some().state;
    let updated = resource.converge(&partial, Some(&prior)).await.expect_error("halfway").unwrap().state;
    assert_eq!((updated.tainted, to_json(&updated.value)), (false, json!({"id": "1", "name": "partial"})));
}

#[tokio::test]
async fn rejects_misspelled_identity() {
    struct MisspelledIdentityResource;

    #[resource]
    impl Resource for MisspelledIdentityResource {
        type Model = Job;
        type Identity = MisspelledIdentity;

        async fn create(&self, _: &Context, request: CreateRequest<'_, Self>) -> Outcome<Job> {
            run_job(request.plan).await
        }

        async fn read(&self, _: &Context, request: ReadRequest<'_, Self>) -> Result<Option<Job>, Failure> {
            Ok(Some(request.state))
        }

        async fn delete(&self, _: &Context, _: DeleteRequest<'_, Self>) -> Result<(), Failure> {
            Ok(())
        }
    }
    assert!(
        provider(MisspelledIdentityResource).build().err().unwrap().to_string().contains("identity attribute \"nmae\"")
    );
    let host = start_host(provider(JobResource::<MisspelledIdentity>(std::marker::PhantomData))).await;
    let resource = host.resource("test_thing", "one").unwrap();
    resource.converge(&config(&json!({"name": "a"})), None).await.expect_violation(Rule::Identity);
}

use denobridge_core::planning::Action::{Create, Update};
use denobridge_framework::host::ResourceState;
use denobridge_framework::prelude::*;
use serde_json::json;

use crate::{EchoResource, apply_steps, provider, start_host};

#[derive(Model)]
struct Queue {
    /// The output that the server omits.
    omit: Option<String>,
    #[tf(computed, always_present)]
    url: Tf<String>,
    #[tf(computed)]
    shards: Tf<Vec<Shard>>,
}

#[derive(Model)]
struct Shard {
    #[tf(computed, always_present)]
    host: Tf<String>,
}

fn respond(queue: Queue) -> Queue {
    let is_omitted = |name| queue.omit.as_deref() == Some(name);
    let output = |name| if is_omitted(name) { Tf::Null } else { "value".into() };

    let url = if is_omitted("unknown url") { queue.url } else { output("url") };
    let shards = if is_omitted("shards") { Tf::Null } else { Tf::Known(vec![Shard { host: output("host") }]) };
    Queue { url, shards, ..queue }
}

#[tokio::test]
async fn null_fails_the_apply_but_is_stored() {
    let host = start_host(provider(EchoResource(respond))).await;
    let queue = host.resource("test_thing", "one").unwrap();
    let existing = apply_steps(&host, &[(json!({}), Create), (json!({"omit": "shards"}), Update)]).await;

    for (omit, path) in [("url", "url"), ("host", "shards[0].host")] {
        for prior in [None, Some(&existing)] {
            let step = queue.converge_json(&json!({"omit": omit}), prior).await;
            let stored = step.expect_error(&format!("no value for {path}")).unwrap().state;
            assert_eq!(stored.value.attribute("omit"), Some(&Value::string(omit)));

            assert!(queue.refresh(&stored).await.report.diagnostics.is_empty());
            queue.destroy(&stored).await.expect_none();
        }
    }
}

#[tokio::test]
async fn update_can_supply_the_missing_output() {
    let host = start_host(provider(EchoResource(respond))).await;
    let queue = host.resource("test_thing", "one").unwrap();

    for omit in ["url", "unknown url"] {
        let written = queue.config_json(&json!({"omit": omit})).unwrap();
        let stored = queue.converge(&written, None).await.expect_error("always_present").unwrap().state;

        let untainted = ResourceState { tainted: false, ..stored };
        assert_eq!(queue.plan(&written, Some(&untainted)).await.expect_some().action, Update);
    }
}

struct QueueLookup;

impl DataSource for QueueLookup {
    type Model = Queue;

    async fn read(&self, _: &Context, request: ConfigRequest<'_, Queue>) -> Result<Queue, Failure> {
        Ok(respond(request.config))
    }
}

#[tokio::test]
async fn data_source_only_warns() {
    let host = start_host(ProviderBuilder::new("test").add_data_source("test_thing", QueueLookup)).await;
    let lookup = host.data_source("test_thing", "one").unwrap();

    for (omit, warnings) in [("url", 1), ("shards", 0)] {
        let written = lookup.config_json(&json!({"omit": omit})).unwrap();

        let step = lookup.read(&written).await;
        assert_eq!(step.report.diagnostics.len(), warnings);
        step.expect_some();
    }
}

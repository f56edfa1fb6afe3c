use denobridge_core::planning::Action::{Create, NoOp, Update};
use denobridge_framework::BuildError;
use denobridge_framework::prelude::*;
use serde_json::json;

use crate::{EchoResource, apply_steps, config, provider, start_host};

#[derive(Model)]
struct Pool {
    #[tf(required)]
    image: String,
    #[tf(blocks = "set")]
    member: Vec<Member>,
}

#[derive(Model)]
struct Member {
    #[tf(required)]
    name: String,
    #[tf(default = 1)]
    weight: i64,
    #[tf(computed, use_state_for_unknown)]
    id: Tf<String>,
    #[tf(optional, computed)]
    running: Tf<String>,
    #[tf(nested = "set")]
    disks: Option<Vec<Disk>>,
}

#[derive(Model)]
struct Disk {
    #[tf(required)]
    path: String,
    #[tf(computed)]
    revision: Tf<String>,
}

fn pool_provider() -> ProviderBuilder {
    provider(EchoResource(|mut pool: Pool| {
        for member in &mut pool.member {
            member.id = member.name.clone().into();
            if member.name != "pinned" {
                member.running = pool.image.clone().into();
            }
            for disk in member.disks.iter_mut().flatten() {
                disk.revision = pool.image.clone().into();
            }
        }
        pool
    }))
}

fn pool(image: &str) -> serde_json::Value {
    let members = json!([{"name": "a", "disks": [{"path": "/"}]}, {"name": "pinned", "running": "v0"}]);
    json!({"image": image, "member": members})
}

#[tokio::test]
async fn computed_values_in_sets_are_unknown() {
    let host = start_host(pool_provider()).await;
    let state = apply_steps(&host, &[(pool("v1"), Create), (pool("v1"), NoOp), (pool("v2"), Update)]).await;
    assert!(host.edition_warnings().is_empty());

    let resource = host.resource("test_thing", "one").unwrap();
    let plan = resource.plan(&resource.config(&config(&pool("v3"))).unwrap(), Some(&state)).await.expect_some();

    for member in Pool::from_value(&plan.after).unwrap().member {
        assert_eq!(member.id.known(), Some(&member.name));
        assert_eq!(member.running.is_unknown(), member.name != "pinned");
    }
}

fn build_without_edition<M: Model>() -> Option<BuildError> {
    ProviderBuilder::new("test").add_resource("test_thing", EchoResource::<M>(|model| model)).build().err()
}

#[test]
fn unstable_fields_in_sets_need_the_edition() {
    let fields = ["test_thing.member.disks.revision", "test_thing.member.running"].map(str::to_owned).into();

    assert_eq!(build_without_edition::<Pool>(), Some(BuildError::Edition { provider: "test".to_owned(), fields }));
}

#[test]
fn other_computed_fields_need_no_edition() {
    #[derive(Model)]
    struct Stable {
        #[tf(computed, use_state_for_unknown)]
        id: Tf<String>,
        #[tf(default = 1)]
        weight: i64,
    }

    #[derive(Model)]
    struct Cluster {
        #[tf(blocks = "set")]
        member: Vec<Stable>,
        #[tf(nested = "list")]
        disks: Option<Vec<Disk>>,
    }

    assert_eq!(build_without_edition::<Cluster>(), None);
}

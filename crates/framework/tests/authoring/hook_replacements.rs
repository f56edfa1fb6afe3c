use denobridge_core::planning::Action::{Create, NoOp, Replace, Update};
use denobridge_framework::PlanModifier;
use denobridge_framework::host::{Plan, Step};
use denobridge_framework::model::CaseInsensitive;
use denobridge_framework::prelude::*;
use serde_json::json;

use crate::{apply_steps, provider, start_host};

#[derive(Model)]
struct Disk {
    #[tf(computed, requires_replace)]
    region: Tf<CaseInsensitive>,
    #[tf(computed, requires_replace_if = |prior, planned| planned < prior)]
    size: Tf<i32>,
    #[tf(computed, use_state_for_unknown)]
    tier: Tf<String>,
    #[tf(computed, requires_replace)]
    new_field: Tf<String>,
    #[tf(computed, nested = "set")]
    replicas: Tf<Vec<Replica>>,
    #[tf(optional, computed, requires_replace, nested = "set")]
    mirrors: Tf<Vec<Replica>>,
    label: Option<String>,
}

#[derive(Model)]
struct Location {
    #[tf(required)]
    tier: String,
}

#[derive(Model)]
struct Replica {
    #[tf(computed, requires_replace)]
    zone: Tf<String>,
    #[tf(computed)]
    status: Tf<String>,
}

fn replicas(zone: &str, status: Tf<String>) -> Value {
    Value::set(Replica::ty(), [Replica { zone: zone.into(), status }.to_value()])
}

type Hook = fn(&mut ModifyPlanRequest<'_, Disk>) -> Result<(), Failure>;

struct Disks(Hook);

#[resource]
impl Resource for Disks {
    type Model = Disk;
    type Identity = Location;

    fn plan_modifiers(&self) -> Vec<PlanModifier> {
        vec![PlanModifier::RequiresReplace(Path::root().attribute("tier"))]
    }

    async fn modify_plan(&self, _: &Context, request: &mut ModifyPlanRequest<'_, Disk>) -> Result<(), Failure> {
        self.0(request)
    }

    async fn create(&self, _: &Context, request: CreateRequest<'_, Self>) -> Outcome<Disk> {
        Ok(Disk { new_field: Tf::Null, ..request.plan })
    }

    async fn read(&self, _: &Context, request: ReadRequest<'_, Self>) -> Result<Option<Disk>, Failure> {
        Ok(Some(request.state))
    }

    async fn update(&self, _: &Context, request: UpdateRequest<'_, Self>) -> Outcome<Disk> {
        Ok(request.plan)
    }

    async fn delete(&self, _: &Context, _: DeleteRequest<'_, Self>) -> Result<(), Failure> {
        Ok(())
    }
}

fn set_initial_values(plan: &mut ModifyPlanRequest<'_, Disk>) -> Result<(), Failure> {
    plan.set("region", "north")?;
    plan.set("size", 5)?;
    plan.set("tier", "hot")?;
    plan.set("mirrors", replicas("a", "ready".into()))?;
    plan.set("replicas", replicas("a", "ready".into()))
}

/// Plans an existing disk with `hook`.
async fn plan_with(hook: Hook, label: Option<&str>) -> Step<Option<Plan>> {
    let host = start_host(provider(Disks(set_initial_values))).await;
    let state = apply_steps(&host, &[(json!({}), Create)]).await;

    let host = start_host(provider(Disks(hook))).await;
    let disk = host.resource("test_thing", "one").unwrap();
    let written = disk.config_json(&json!({"label": label})).unwrap();
    disk.plan(&written, Some(&state)).await
}

#[tokio::test]
async fn changed_value_needs_require_replace() {
    let hooks: [(&str, Hook); 6] = [
        ("region", |plan| plan.set("region", "south")),
        ("region", |plan| plan.set("region", None::<String>)),
        ("size", |plan| plan.set("size", 4)),
        ("tier", |plan| plan.set("tier", "cold")),
        ("replicas", |plan| plan.set("replicas", replicas("b", Tf::unknown()))),
        ("region", |plan| {
            // The host ignores a path whose value is unchanged.
            plan.require_replace(Path::root().attribute("tier"));
            plan.set("region", "south")
        }),
    ];

    for (name, hook) in hooks {
        for label in [None, Some("edited")] {
            let step = plan_with(hook, label).await;
            assert_eq!(step.report.diagnostics.len(), 1);

            let error = step.report.diagnostics.iter().next().unwrap();
            assert!(error.detail.contains(&format!("changed \"{name}\"")), "{error}");

            step.expect_error("`request.require_replace`");
        }
    }
}

#[tokio::test]
async fn require_replace_replaces() {
    let hook: Hook = |plan| {
        plan.require_replace(Path::root().attribute("region"));
        plan.set("size", 4)?;
        plan.set("region", "south")
    };

    assert_eq!(plan_with(hook, None).await.expect_some().action, Replace);
}

#[tokio::test]
async fn other_edits_update_in_place() {
    let hooks: [Hook; 7] = [
        set_initial_values,
        |plan| plan.set("mirrors", replicas("a", "syncing".into())),
        |plan| plan.set("region", "NORTH"),
        |plan| plan.unknown("tier"),
        |plan| plan.set("size", 6),
        |plan| plan.set("new_field", "first"),
        |plan| plan.set("replicas", replicas("a", Tf::unknown())),
    ];

    for hook in hooks {
        assert_eq!(plan_with(hook, Some("edited")).await.expect_some().action, Update);
    }
}

#[derive(Model)]
struct Machine {
    #[tf(blocks = "list")]
    disk: Vec<Volume>,
    #[tf(blocks = "set")]
    mount: Vec<Volume>,
}

#[derive(Model)]
struct Volume {
    #[tf(required)]
    size: i32,
    #[tf(optional, computed, requires_replace)]
    zone: Tf<String>,
}

/// Puts every volume into this zone.
struct Machines(&'static str);

#[resource]
impl Resource for Machines {
    type Model = Machine;

    async fn modify_plan(&self, _: &Context, request: &mut ModifyPlanRequest<'_, Machine>) -> Result<(), Failure> {
        let Some(mut machine) = request.plan()? else { return Ok(()) };
        for volume in machine.disk.iter_mut().chain(&mut machine.mount) {
            volume.zone = self.0.into();
        }

        let mounts = Value::set(Volume::ty(), machine.mount.iter().map(ToValue::to_value));
        request.set("mount", mounts)?;
        request.set("disk", machine.disk)
    }

    async fn create(&self, _: &Context, request: CreateRequest<'_, Self>) -> Outcome<Machine> {
        Ok(request.plan)
    }

    async fn read(&self, _: &Context, request: ReadRequest<'_, Self>) -> Result<Option<Machine>, Failure> {
        Ok(Some(request.state))
    }

    async fn update(&self, _: &Context, request: UpdateRequest<'_, Self>) -> Outcome<Machine> {
        Ok(request.plan)
    }

    async fn delete(&self, _: &Context, _: DeleteRequest<'_, Self>) -> Result<(), Failure> {
        Ok(())
    }
}

#[tokio::test]
async fn hook_can_fill_only_new_blocks() {
    for block in ["disk", "mount"] {
        let one = json!({block: [{"size": 1}]});
        let two = json!({block: [{"size": 1}, {"size": 2}]});

        let host = start_host(provider(Machines("north"))).await;
        let state = apply_steps(&host, &[(one, Create), (two.clone(), Update)]).await;

        let host = start_host(provider(Machines("south"))).await;
        let machine = host.resource("test_thing", "one").unwrap();
        machine.converge_json(&two, Some(&state)).await.expect_error("require_replace");
    }
}

#[derive(Model)]
struct Upload {
    source: Option<String>,
    #[tf(computed)]
    size: Tf<i32>,
}

type UploadHook = fn(&mut ModifyPlanRequest<'_, Upload>) -> Result<(), Failure>;

/// Has no `update`.
struct Uploads(UploadHook);

#[resource]
impl Resource for Uploads {
    type Model = Upload;

    async fn modify_plan(&self, _: &Context, request: &mut ModifyPlanRequest<'_, Upload>) -> Result<(), Failure> {
        self.0(request)
    }

    async fn create(&self, _: &Context, request: CreateRequest<'_, Self>) -> Outcome<Upload> {
        Ok(request.plan)
    }

    async fn read(&self, _: &Context, request: ReadRequest<'_, Self>) -> Result<Option<Upload>, Failure> {
        Ok(Some(request.state))
    }

    async fn delete(&self, _: &Context, _: DeleteRequest<'_, Self>) -> Result<(), Failure> {
        Ok(())
    }
}

/// Plans an existing upload of size 1 with `hook`.
async fn plan_upload(hook: UploadHook, source: Option<&str>) -> Step<Option<Plan>> {
    let host = start_host(provider(Uploads(|plan| plan.set("size", 1)))).await;
    let state = apply_steps(&host, &[(json!({}), Create)]).await;

    let host = start_host(provider(Uploads(hook))).await;
    let upload = host.resource("test_thing", "one").unwrap();
    let written = upload.config_json(&json!({"source": source})).unwrap();
    upload.plan(&written, Some(&state)).await
}

#[tokio::test]
async fn hook_cannot_plan_missing_update() {
    let hooks: [UploadHook; 3] =
        [|plan| plan.set("size", 2), |plan| plan.set("size", None::<i32>), |plan| plan.unknown("size")];

    for hook in hooks {
        plan_upload(hook, None).await.expect_error("`request.require_replace`");
    }
}

#[tokio::test]
async fn hook_without_update_can_keep_or_replace() {
    let replace: UploadHook = |plan| {
        plan.require_replace(Path::root().attribute("size"));
        plan.set("size", 2)
    };

    assert_eq!(plan_upload(|plan| plan.set("size", 1), None).await.expect_some().action, NoOp);
    assert_eq!(plan_upload(|plan| plan.set("size", 2), Some("new")).await.expect_some().action, Replace);
    assert_eq!(plan_upload(replace, None).await.expect_some().action, Replace);
}

//! The Go bridge and we share a cache: either runs what the other has installed.

use std::path::PathBuf;
use std::process::Command;

use denobridge_registry_testing::{Package, SigningKey, find_tool};
use denobridge_test_macros::needs;

use super::context::{TestContext, setup_registry};

/// The Pulumi CLI, the Go bridge and a provider.
fn tool_paths() -> [PathBuf; 3] {
    ["bin/pulumi", "peers/pulumi-resource-terraform-provider", "bin/terraform-provider-time"]
        .map(|path| find_tool(path).unwrap())
}

/// Has the Go bridge find and run a provider, and returns the schema that it makes of it, or what it says instead.
async fn get_schema(context: &TestContext, [pulumi, bridge, _]: &[PathBuf; 3], address: &str) -> String {
    let mut command = Command::new(pulumi);
    command.args(["package", "get-schema"]).arg(bridge).args([address, "0.14.2"]);
    command.current_dir(context.path("")).env_clear().envs(&context.variables);
    // Go takes the home folder from the user's account.
    command.env("PULUMI_HOME", context.path(".pulumi"));
    command.env("PULUMI_SKIP_UPDATE_CHECK", "1").env("PULUMI_DISABLE_AUTOMATIC_PLUGIN_ACQUISITION", "1");
    let output = tokio::task::spawn_blocking(move || command.output().unwrap()).await.unwrap();
    String::from_utf8_lossy(&output.stdout).into_owned() + &String::from_utf8_lossy(&output.stderr)
}

#[needs(go_bridge, go_providers, pulumi)]
#[tokio::test]
async fn shares_cache_in_both_directions() {
    let tools = tool_paths();
    let (_authority, registry, context) = setup_registry().await;
    let package = Package::new("hashicorp/time", "0.14.2").with_executable_from(&tools[2]);
    registry.publish(&package, &[&SigningKey::new()]);
    let address = format!("{}/hashicorp/time", registry.host());
    let is_schema = |text: String| assert!(text.contains("dynamically bridged from time"), "{text}");
    is_schema(get_schema(&context, &tools, &address).await);
    let theirs = context.file_names(&context.cache_path(&address, "0.14.2"));
    assert_eq!(theirs, ["PLATFORM", "PLATFORM.lock"]);
    let installed = context.install(&address, "0.14.2").await.unwrap();
    assert_eq!(registry.download_count(), 2, "what it left is not recorded, so that nobody knows what it is");
    assert!(installed.path.starts_with(context.cache_path(&address, "0.14.2")));
    drop(registry);
    is_schema(get_schema(&context, &tools, &address).await);
    context.install(&address, "0.14.2").await.unwrap();
}

//! Many processes at once on a cold cache, one of which is killed in the middle.

use std::process::{Child, Command, Stdio};
use std::time::Duration;

use denobridge_registry::Installer;
use denobridge_registry::{Environment, Requirement};
use denobridge_registry_testing::{Fault, Package, SigningKey};

use super::context::{TestContext, setup_registry};

/// What a process of its own is to install.
const ADDRESS_ENV_VAR: &str = "DENOBRIDGE_TEST_INSTALL";

/// Runs in each child process that [`spawn_install`] creates.
async fn install_in_child(address: &str) {
    let environment = Environment::of_process();
    let requirement = Requirement::parse(address, "1.0.0").unwrap();
    let installed = Installer::from_environment(&environment).unwrap().install(&requirement).await.unwrap();
    let content = std::fs::read(&installed.path).unwrap();
    assert_eq!(content.len(), PACKAGE_SIZE);
}

/// Large enough to be killed in the middle of.
const PACKAGE_SIZE: usize = 8 << 20;

fn spawn_install(context: &TestContext, address: &str) -> Child {
    let mut command = Command::new(std::env::current_exe().unwrap());
    command.args(["--exact", "concurrency::concurrent_installs_survive_killed_downloader"]).env_clear();
    command.envs(&context.variables).env(ADDRESS_ENV_VAR, address);
    command.stdout(Stdio::null()).stderr(Stdio::null()).spawn().unwrap()
}

#[tokio::test]
async fn concurrent_installs_survive_killed_downloader() {
    if let Ok(address) = std::env::var(ADDRESS_ENV_VAR) {
        return install_in_child(&address).await;
    }
    let (_authority, registry, context) = setup_registry().await;
    let content: Vec<u8> = (0..PACKAGE_SIZE).map(|index| u8::try_from(index * 7 % 251).unwrap()).collect();
    registry.publish(&Package::new("acme/random", "1.0.0").with_executable(&content), &[&SigningKey::new()]);
    let address = format!("{}/acme/random", registry.host());
    registry.server.inject_fault(".zip", Fault::Delay(Duration::from_secs(3600)));
    let mut first = spawn_install(&context, &address);
    while registry.download_count() == 0 {
        tokio::time::sleep(Duration::from_millis(10)).await;
    }
    let mut others: Vec<Child> = (0..16).map(|_| spawn_install(&context, &address)).collect();
    let left = context.file_names(&context.cache_path(&address, "1.0.0"));
    assert!(left.iter().any(|name| name.starts_with(".PLATFORM-")), "it is in the middle: {left:?}");
    registry.server.clear_faults();
    first.kill().unwrap();
    first.wait().unwrap();
    for other in &mut others {
        let status = loop {
            match other.try_wait().unwrap() {
                Some(status) => break status,
                None => tokio::time::sleep(Duration::from_millis(10)).await,
            }
        };
        assert!(status.success(), "{status}");
    }
    assert_eq!(registry.download_count(), 2, "the one that was killed, and one for all others");
    let left = context.file_names(&context.cache_path(&address, "1.0.0"));
    assert_eq!(left, ["PLATFORM", "PLATFORM.denobridge.json", "PLATFORM.denobridge.lock", "PLATFORM.lock"]);
}

#[tokio::test]
async fn lock_timeout_names_lock_file() {
    let (_authority, registry, mut context) = setup_registry().await;
    registry.publish(&Package::new("acme/random", "1.0.0"), &[&SigningKey::new()]);
    let address = format!("{}/acme/random", registry.host());
    let dir = context.cache_path(&address, "1.0.0");
    std::fs::create_dir_all(&dir).unwrap();
    let held =
        std::fs::File::create(dir.join(format!("{}.denobridge.lock", denobridge_registry_testing::current_platform())));
    held.as_ref().unwrap().lock().unwrap();
    context.set_env("DENOBRIDGE_PROVIDER_LOCK_TIMEOUT", "1");
    insta::assert_snapshot!(context.install_output(&address, "1.0.0").await, @"
    timed out after 1s waiting for another process to release HOME/.pulumi/dynamic_tf_plugins/HOST/acme/random/1.0.0/PLATFORM.denobridge.lock
    hint: stop the other process, or increase DENOBRIDGE_PROVIDER_LOCK_TIMEOUT
    ");
}

//! Where providers come from, as the user has configured it.

use std::fs;

use denobridge_registry_testing::{Package, SigningKey, current_platform};

use super::context::{TestContext, setup_registry};

fn write_archive(machine: &TestContext, folder: &str, package: &Package, address: &str) {
    let folder = machine.path(folder).join(address);
    fs::create_dir_all(&folder).unwrap();
    fs::write(folder.join(package.archive_name(&current_platform())), package.build_archive()).unwrap();
}

#[tokio::test]
async fn installs_from_authenticated_network_mirror() {
    let (_authority, mirror, mut machine) = setup_registry().await;
    mirror.publish(&Package::new("acme/random", "1.0.0"), &[]);
    machine.set_env(&format!("TF_TOKEN_{}", mirror.host()), "hunter2").set_env("TF_TOKEN_unreachable_example", "other");
    machine
        .write_config(&format!("provider_installation {{ network_mirror {{ url = \"{}\" }} }}", mirror.mirror_url()));
    let installed = machine.install("unreachable.example/acme/random", "").await.unwrap();
    assert_eq!(installed.version.to_string(), "1.0.0");
    let asked = mirror.server.requests();
    let paths: Vec<_> = asked.iter().map(|request| machine.normalize(&request.path)).collect();
    insta::assert_snapshot!(paths.join("\n"), @r"
    /mirror/unreachable.example/acme/random/index.json
    /mirror/unreachable.example/acme/random/1.0.0.json
    /files/terraform-provider-random_1.0.0_PLATFORM.zip
    ");
    assert!(asked.iter().all(|request| request.authorization.as_deref() == Some("Bearer hunter2")));
    let texts = [
        machine.install_output("unreachable.example/acme/none", "").await,
        machine.install_output("unreachable.example/acme/random", "2.0.0").await,
    ];
    insta::assert_snapshot!(texts.join("\n"), @"
    provider unreachable.example/acme/none was not found in the mirror https://HOST/mirror/
    hint: check the spelling of the namespace and type. A private registry may hide providers that your token cannot read.
    could not find unreachable.example/acme/random 2.0.0: the latest version in the mirror https://HOST/mirror/ is 1.0.0
    hint: select another version, or omit the version to use the latest
    ");
}

#[tokio::test]
async fn filesystem_mirror_supports_both_layouts() {
    let (_authority, _registry, machine) = setup_registry().await;
    let package = Package::new("acme/random", "1.0.0");
    write_archive(&machine, "mirror", &package, "unreachable.example/acme/random");
    machine.write_unpacked_provider("mirror", "unreachable.example/acme/other", "2.0.0", &current_platform(), b"one");
    machine.write_config("provider_installation { filesystem_mirror { path = \"mirror\" } }");
    let packed = machine.install("unreachable.example/acme/random", "").await.unwrap();
    assert!(packed.path.starts_with(machine.path(".pulumi")), "{packed:?}");
    assert_eq!(packed.hashes.len(), 2);
    let unpacked = machine.install("unreachable.example/acme/other", "").await.unwrap();
    assert!(unpacked.path.starts_with(machine.path("mirror")), "used where it is: {unpacked:?}");
    assert_eq!(unpacked.hashes.len(), 1);
    machine.write_unpacked_provider(
        "mirror",
        "unreachable.example/acme/other",
        "2.0.0",
        &current_platform(),
        b"another",
    );
    let replaced = machine.install_with_hashes("unreachable.example/acme/other", "2.0.0", &unpacked.hashes).await;
    insta::assert_snapshot!(machine.normalize(&replaced.unwrap_err().report()), @"
    unreachable.example/acme/other 2.0.0 from HOME/mirror/unreachable.example/acme/other/2.0.0/PLATFORM does not match the recorded checksums: found h1:SUM, expected one of h1:SUM
    hint: the package may have been tampered with. If the change is intentional, or the SDK was generated on a platform that this source does not have, run `pulumi package add` again. An unpacked directory cannot match a zh: checksum; use the packed archive instead.
    ");
}

#[tokio::test]
async fn include_and_exclude_select_sources_in_order() {
    let (_authority, registry, machine) = setup_registry().await;
    let key = SigningKey::new();
    let host = registry.host();
    registry.publish(&Package::new("acme/random", "2.0.0"), &[&key]);
    registry.publish(&Package::new("other/thing", "1.0.0"), &[&key]);
    write_archive(&machine, "mirror", &Package::new("acme/random", "1.0.0"), &format!("{host}/acme/random"));
    machine.write_config(&format!(
        "provider_installation {{\n filesystem_mirror {{ path = \"mirror\" include = [\"{host}/acme/*\"] }}\n direct {{ exclude = [\"{host}/acme/*\", \"{host}/no/*\"] }}\n}}"
    ));
    let version = |name: &'static str| {
        let (machine, host) = (&machine, &host);
        async move { machine.install_output(&format!("{host}/{name}"), "").await }
    };
    let texts = [version("acme/random").await, version("other/thing").await, version("no/where").await];
    insta::assert_snapshot!(texts.join("\n"), @"
    installed 1.0.0; 
    installed 1.0.0; 
    no `provider_installation` method in HOME/.terraformrc matches HOST/no/where
    hint: add an installation method whose `include` matches the provider
    ");
    machine.write_config("provider_installation { filesystem_mirror { path = \"mirror\" }\n direct {} }");
    assert_eq!(machine.install(&format!("{host}/acme/random"), "").await.unwrap().version.to_string(), "2.0.0");
}

#[tokio::test]
async fn implied_mirrors_precede_registry() {
    let (_authority, registry, machine) = setup_registry().await;
    let address = format!("{}/acme/random", registry.host());
    registry.publish(&Package::new("acme/random", "2.0.0"), &[&SigningKey::new()]);
    machine.write_unpacked_provider(".terraform.d/plugins", &address, "1.0.0", &current_platform(), b"local");
    assert_eq!(machine.install(&address, "").await.unwrap().version.to_string(), "1.0.0");
    assert_eq!(registry.server.requests(), []);
}

#[tokio::test]
async fn plugin_cache_is_read_only() {
    let (authority, registry, mut machine) = setup_registry().await;
    let address = format!("{}/acme/random", registry.host());
    machine.write_unpacked_provider("plugin-cache", &address, "1.0.0", &current_platform(), b"cached");
    machine.set_env("TF_PLUGIN_CACHE_DIR", machine.path("plugin-cache").to_str().unwrap());
    let found = machine.install(&address, "1.0.0").await.unwrap();
    assert!(found.path.starts_with(machine.path("plugin-cache")), "{found:?}");
    assert_eq!(registry.server.requests(), []);
    let package = Package::new("acme/random", "1.0.0");
    registry.publish(&package, &[&SigningKey::new()]);
    // Recorded elsewhere, from the registry: what is in the plugin cache is something else, and is left alone.
    let elsewhere = TestContext::new(&authority);
    let recorded = elsewhere.install(&address, "1.0.0").await.unwrap().hashes;
    let installed = machine.install_with_hashes(&address, "1.0.0", &recorded).await.unwrap();
    assert!(installed.path.starts_with(machine.path(".pulumi")), "{installed:?}");
    assert_eq!(machine.file_names(&machine.path("plugin-cache").join(&address)), ["1.0.0"]);
}

#[tokio::test]
async fn dev_overrides_take_precedence() {
    let (_authority, registry, machine) = setup_registry().await;
    let address = format!("{}/acme/random", registry.host());
    fs::create_dir(machine.path("bin")).unwrap();
    machine.write_config(&format!("provider_installation {{ dev_overrides {{ \"{address}\" = \"bin\" }} }}"));
    let missing = machine.install_output(&address, "").await;
    fs::write(machine.path("bin/terraform-provider-random"), "").unwrap();
    let found = machine.install_output(&address, "~> 7").await;
    insta::assert_snapshot!(format!("{missing}\n{found}"), @r#"
    no provider executable starting with "terraform-provider-random" was found in HOME/bin (dev_overrides)
    hint: add the executable to the directory, or report the incomplete package to its author
    installed 0.0.0; using HOST/acme/random from HOME/bin because of `dev_overrides` in the CLI configuration; versions and checksums are not verified
    "#);
    assert_eq!(registry.server.requests(), []);
}

/// The registry's token comes from a program, and goes where a token goes.
#[cfg(unix)]
#[tokio::test]
async fn credentials_helper_supplies_token() {
    let (_authority, registry, machine) = setup_registry().await;
    registry.publish(&Package::new("acme/random", "1.0.0"), &[&SigningKey::new()]);
    machine.write_config("credentials_helper \"vault\" { args = [\"--quietly\"] }");
    let address = format!("{}/acme/random", registry.host());
    let missing = machine.install_output(&address, "1.0.0").await;
    insta::assert_snapshot!(missing.replace(&current_platform(), "PLATFORM"), @r#"installed 1.0.0; ignoring the credentials_helper "vault" in HOME/.terraformrc: terraform-credentials-vault was not found in HOME/.terraform.d/plugins/PLATFORM or HOME/.terraform.d/plugins"#);
    assert!(registry.server.requests().iter().all(|request| request.authorization.is_none()));
    fs::remove_dir_all(machine.path(".pulumi")).unwrap();
    let program = machine.path(".terraform.d/plugins/terraform-credentials-vault");
    let script = "#!/bin/sh\nwords=$(echo \"of $*\" | tr ' :' '-_')\necho '{\"token\": \"'$words'\"}'\n";
    fs::create_dir_all(program.parent().unwrap()).unwrap();
    denobridge_registry_testing::write_executable(&program, script).unwrap();
    let before = registry.server.requests().len();
    machine.install(&address, "1.0.0").await.unwrap();
    let sent: Vec<_> =
        registry.server.requests().split_off(before).into_iter().filter_map(|asked| asked.authorization).collect();
    let expected = format!("Bearer of---quietly-get-{}", registry.host().replace(':', "_"));
    assert!(!sent.is_empty() && sent.iter().all(|sent| *sent == expected), "{sent:?}");
}

#[tokio::test]
async fn host_block_overrides_discovery() {
    let (_authority, registry, machine) = setup_registry().await;
    registry.publish(&Package::new("acme/random", "1.0.0"), &[&SigningKey::new()]);
    machine.write_config(&format!(
        "host \"unreachable.example\" {{ services = {{ \"providers.v1\" = \"{}/v1/providers/\" }} }}",
        registry.server.url()
    ));
    machine.install("unreachable.example/acme/random", "").await.unwrap();
}

#[tokio::test]
async fn reports_invalid_settings_on_install() {
    let (_authority, registry, mut machine) = setup_registry().await;
    machine.write_config("provider_installation { oci_mirror { repository_template = \"x\" include = [\"a/*\"] } }");
    let template = machine.install_output("a/b", "").await;
    machine.write_config("provider_installation { filesystem_mirror { path = \"/none\" } }");
    let missing = machine.install_output("a/b", "").await;
    machine.write_config("provider_installation {");
    let syntax = machine.install_output("a/b", "").await;
    machine.write_config("");
    machine.set_env("DENOBRIDGE_PROVIDER_MAX_BYTES", "lots");
    let setting = machine.install_output("a/b", "").await;
    insta::assert_snapshot!([template, missing, syntax, setting].join("\n"), @r#"
    failed to use HOME/.terraformrc: invalid `repository_template`: the template must contain ${type} unless `include` selects exactly one type
    hint: correct the file, or set TF_CLI_CONFIG_FILE to another one
    /none: the `filesystem_mirror` path is not a directory
    failed to use HOME/.terraformrc: line 1: unclosed block
    hint: correct the file, or set TF_CLI_CONFIG_FILE to another one
    invalid value "lots" for DENOBRIDGE_PROVIDER_MAX_BYTES: expected a positive integer
    "#);
    drop(registry);
}

#[tokio::test]
async fn accepts_bom_utf16_and_json_comments() {
    let (_authority, registry, machine) = setup_registry().await;
    let host = registry.host();
    let hcl = format!("\u{feff}credentials \"{host}\" {{\r\n token = \"t\"\r\n}}\r\n");
    let json =
        format!("\u{feff}// Saved by hand.\n{{\"credentials\": {{\"{host}\": {{\"token\": \"t\",}}, /* end */}}}}");
    machine.write(".terraform.d/blank.tfrc.json", "\u{feff} // Nothing yet.\r\n");
    for (file, text) in [(".terraformrc", &hcl), (".terraformrc", &json), (".terraform.d/credentials.tfrc.json", &json)]
    {
        for bytes in [text.clone().into_bytes(), text.encode_utf16().flat_map(u16::to_le_bytes).collect()] {
            machine.write(file, bytes);
            assert!(machine.install_output(&format!("{host}/acme/none"), "").await.contains("was not found"), "{text}");
            assert_eq!(registry.server.requests().pop().unwrap().authorization.as_deref(), Some("Bearer t"));
            fs::remove_file(machine.path(file)).unwrap();
        }
    }
}

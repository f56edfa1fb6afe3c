//! Where providers come from, as the user has configured it.

use std::fs;

use denobridge_registry_testing::{Package, SigningKey, current_platform};

use super::context::{TestContext, setup_registry};

fn write_archive(context: &TestContext, dir: &str, package: &Package, address: &str) {
    let dir = context.path(dir).join(address);
    fs::create_dir_all(&dir).unwrap();
    fs::write(dir.join(package.archive_name(&current_platform())), package.build_archive()).unwrap();
}

#[tokio::test]
async fn installs_from_authenticated_network_mirror() {
    let (_authority, mirror, mut context) = setup_registry().await;
    mirror.publish(&Package::new("acme/random", "1.0.0"), &[]);
    context.set_env(&format!("TF_TOKEN_{}", mirror.host()), "hunter2").set_env("TF_TOKEN_unreachable_example", "other");
    context
        .write_config(&format!("provider_installation {{ network_mirror {{ url = \"{}\" }} }}", mirror.mirror_url()));
    let installed = context.install("unreachable.example/acme/random", "").await.unwrap();
    assert_eq!(installed.version.to_string(), "1.0.0");
    let asked = mirror.server.requests();
    let paths: Vec<_> = asked.iter().map(|request| context.normalize(&request.path)).collect();
    insta::assert_snapshot!(paths.join("\n"), @r"
    /mirror/unreachable.example/acme/random/index.json
    /mirror/unreachable.example/acme/random/1.0.0.json
    /files/terraform-provider-random_1.0.0_PLATFORM.zip
    ");
    assert!(asked.iter().all(|request| request.authorization.as_deref() == Some("Bearer hunter2")));
    let texts = [
        context.install_output("unreachable.example/acme/none", "").await,
        context.install_output("unreachable.example/acme/random", "2.0.0").await,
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
    let (_authority, _registry, context) = setup_registry().await;
    let package = Package::new("acme/random", "1.0.0");
    write_archive(&context, "mirror", &package, "unreachable.example/acme/random");
    context.write_unpacked_provider("mirror", "unreachable.example/acme/other", "2.0.0", &current_platform(), b"one");
    context.write_config("provider_installation { filesystem_mirror { path = \"mirror\" } }");
    let packed = context.install("unreachable.example/acme/random", "").await.unwrap();
    assert!(packed.path.starts_with(context.path(".pulumi")), "{packed:?}");
    assert_eq!(packed.hashes.len(), 2);
    let unpacked = context.install("unreachable.example/acme/other", "").await.unwrap();
    assert!(unpacked.path.starts_with(context.path("mirror")), "used where it is: {unpacked:?}");
    assert_eq!(unpacked.hashes.len(), 1);
    context.write_unpacked_provider(
        "mirror",
        "unreachable.example/acme/other",
        "2.0.0",
        &current_platform(),
        b"another",
    );
    let replaced = context.install_with_hashes("unreachable.example/acme/other", "2.0.0", &unpacked.hashes).await;
    insta::assert_snapshot!(context.normalize(&replaced.unwrap_err().report()), @"
    unreachable.example/acme/other 2.0.0 from HOME/mirror/unreachable.example/acme/other/2.0.0/PLATFORM does not match the recorded checksums: found h1:SUM, expected one of h1:SUM
    hint: the package may have been tampered with. If the change is intentional, or the SDK was generated on a platform that this source does not have, run `pulumi package add` again. An unpacked directory cannot match a zh: checksum; use the packed archive instead.
    ");
}

#[tokio::test]
async fn include_and_exclude_select_sources_in_order() {
    let (_authority, registry, context) = setup_registry().await;
    let key = SigningKey::new();
    let host = registry.host();
    registry.publish(&Package::new("acme/random", "2.0.0"), &[&key]);
    registry.publish(&Package::new("other/thing", "1.0.0"), &[&key]);
    write_archive(&context, "mirror", &Package::new("acme/random", "1.0.0"), &format!("{host}/acme/random"));
    context.write_config(&format!(
        "provider_installation {{\n filesystem_mirror {{ path = \"mirror\" include = [\"{host}/acme/*\"] }}\n direct {{ exclude = [\"{host}/acme/*\", \"{host}/no/*\"] }}\n}}"
    ));
    let version = |name: &'static str| {
        let (context, host) = (&context, &host);
        async move { context.install_output(&format!("{host}/{name}"), "").await }
    };
    let texts = [version("acme/random").await, version("other/thing").await, version("no/where").await];
    insta::assert_snapshot!(texts.join("\n"), @"
    installed 1.0.0; 
    installed 1.0.0; 
    no `provider_installation` method in HOME/.terraformrc matches HOST/no/where
    hint: add an installation method whose `include` matches the provider
    ");
    context.write_config("provider_installation { filesystem_mirror { path = \"mirror\" }\n direct {} }");
    assert_eq!(context.install(&format!("{host}/acme/random"), "").await.unwrap().version.to_string(), "2.0.0");
}

#[tokio::test]
async fn implied_mirrors_precede_registry() {
    let (_authority, registry, context) = setup_registry().await;
    let address = format!("{}/acme/random", registry.host());
    registry.publish(&Package::new("acme/random", "2.0.0"), &[&SigningKey::new()]);
    context.write_unpacked_provider(".terraform.d/plugins", &address, "1.0.0", &current_platform(), b"local");
    assert_eq!(context.install(&address, "").await.unwrap().version.to_string(), "1.0.0");
    assert_eq!(registry.server.requests(), []);
}

#[tokio::test]
async fn plugin_cache_is_read_only() {
    let (authority, registry, mut context) = setup_registry().await;
    let address = format!("{}/acme/random", registry.host());
    context.write_unpacked_provider("plugin-cache", &address, "1.0.0", &current_platform(), b"cached");
    context.set_env("TF_PLUGIN_CACHE_DIR", context.path("plugin-cache").to_str().unwrap());
    let found = context.install(&address, "1.0.0").await.unwrap();
    assert!(found.path.starts_with(context.path("plugin-cache")), "{found:?}");
    assert_eq!(registry.server.requests(), []);
    let package = Package::new("acme/random", "1.0.0");
    registry.publish(&package, &[&SigningKey::new()]);
    // Recorded elsewhere, from the registry: what is in the plugin cache is something else, and is left alone.
    let elsewhere = TestContext::new(&authority);
    let recorded = elsewhere.install(&address, "1.0.0").await.unwrap().hashes;
    let installed = context.install_with_hashes(&address, "1.0.0", &recorded).await.unwrap();
    assert!(installed.path.starts_with(context.path(".pulumi")), "{installed:?}");
    assert_eq!(context.file_names(&context.path("plugin-cache").join(&address)), ["1.0.0"]);
}

#[tokio::test]
async fn dev_overrides_take_precedence() {
    let (_authority, registry, context) = setup_registry().await;
    let address = format!("{}/acme/random", registry.host());
    fs::create_dir(context.path("bin")).unwrap();
    context.write_config(&format!("provider_installation {{ dev_overrides {{ \"{address}\" = \"bin\" }} }}"));
    let missing = context.install_output(&address, "").await;
    fs::write(context.path("bin/terraform-provider-random"), "").unwrap();
    let found = context.install_output(&address, "~> 7").await;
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
    let (_authority, registry, context) = setup_registry().await;
    registry.publish(&Package::new("acme/random", "1.0.0"), &[&SigningKey::new()]);
    context.write_config("credentials_helper \"vault\" { args = [\"--quietly\"] }");
    let address = format!("{}/acme/random", registry.host());
    let missing = context.install_output(&address, "1.0.0").await;
    insta::assert_snapshot!(missing.replace(&current_platform(), "PLATFORM"), @r#"installed 1.0.0; ignoring the credentials_helper "vault" in HOME/.terraformrc: terraform-credentials-vault was not found in HOME/.terraform.d/plugins/PLATFORM or HOME/.terraform.d/plugins"#);
    assert!(registry.server.requests().iter().all(|request| request.authorization.is_none()));
    fs::remove_dir_all(context.path(".pulumi")).unwrap();
    let program = context.path(".terraform.d/plugins/terraform-credentials-vault");
    let script = "#!/bin/sh\nwords=$(echo \"of $*\" | tr ' :' '-_')\necho '{\"token\": \"'$words'\"}'\n";
    fs::create_dir_all(program.parent().unwrap()).unwrap();
    denobridge_registry_testing::write_executable(&program, script).unwrap();
    let before = registry.server.requests().len();
    context.install(&address, "1.0.0").await.unwrap();
    let sent: Vec<_> =
        registry.server.requests().split_off(before).into_iter().filter_map(|asked| asked.authorization).collect();
    let expected = format!("Bearer of---quietly-get-{}", registry.host().replace(':', "_"));
    assert!(!sent.is_empty() && sent.iter().all(|sent| *sent == expected), "{sent:?}");
}

#[tokio::test]
async fn host_block_overrides_discovery() {
    let (_authority, registry, context) = setup_registry().await;
    registry.publish(&Package::new("acme/random", "1.0.0"), &[&SigningKey::new()]);
    context.write_config(&format!(
        "host \"unreachable.example\" {{ services = {{ \"providers.v1\" = \"{}/v1/providers/\" }} }}",
        registry.server.url()
    ));
    context.install("unreachable.example/acme/random", "").await.unwrap();
}

#[tokio::test]
async fn reports_invalid_settings_on_install() {
    let (_authority, registry, mut context) = setup_registry().await;
    context.write_config("provider_installation { oci_mirror { repository_template = \"x\" include = [\"a/*\"] } }");
    let template = context.install_output("a/b", "").await;
    context.write_config("provider_installation { filesystem_mirror { path = \"/none\" } }");
    let missing = context.install_output("a/b", "").await;
    context.write_config("provider_installation {");
    let syntax = context.install_output("a/b", "").await;
    context.write_config("");
    context.set_env("DENOBRIDGE_PROVIDER_MAX_BYTES", "lots");
    let setting = context.install_output("a/b", "").await;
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
    let (_authority, registry, context) = setup_registry().await;
    let host = registry.host();
    let hcl = format!("\u{feff}credentials \"{host}\" {{\r\n token = \"t\"\r\n}}\r\n");
    let json =
        format!("\u{feff}// Saved by hand.\n{{\"credentials\": {{\"{host}\": {{\"token\": \"t\",}}, /* end */}}}}");
    context.write(".terraform.d/blank.tfrc.json", "\u{feff} // Nothing yet.\r\n");
    for (file, text) in [(".terraformrc", &hcl), (".terraformrc", &json), (".terraform.d/credentials.tfrc.json", &json)]
    {
        for bytes in [text.clone().into_bytes(), text.encode_utf16().flat_map(u16::to_le_bytes).collect()] {
            context.write(file, bytes);
            assert!(context.install_output(&format!("{host}/acme/none"), "").await.contains("was not found"), "{text}");
            assert_eq!(registry.server.requests().pop().unwrap().authorization.as_deref(), Some("Bearer t"));
            fs::remove_file(context.path(file)).unwrap();
        }
    }
}

//! Who may connect, and what the handshake says.

use std::os::unix::fs::PermissionsExt as _;
use std::process::Stdio;

use denobridge_terraform::proto::tfplugin6 as pb;
use tokio::process::Command;

use super::support::{ClientCertificate, MAGIC_COOKIE, PROGRAM, PluginProcess, client, with_timeout};

async fn accepts_client(plugin: &PluginProcess, shown: Option<&ClientCertificate>) -> bool {
    // With TLS 1.3 a client learns only from its first read that it was refused.
    match plugin.try_connect(shown).await {
        Err(_) => false,
        Ok(channel) => {
            let request = pb::get_provider_schema::Request {};
            with_timeout("an answer or a refusal", client(channel).get_provider_schema(request)).await.is_ok()
        }
    }
}

/// The socket is for its owner only.
#[tokio::test]
async fn handshake_has_six_fields() {
    let plugin = PluginProcess::start(PROGRAM).await;
    assert_eq!(plugin.fields.len(), 6, "{:?}", plugin.fields);
    assert_eq!(plugin.fields[..3], ["1", "6", "unix"]);
    assert_eq!(plugin.fields[4], "grpc");
    assert!(!plugin.fields[5].ends_with('='));
    assert_eq!(std::fs::metadata(plugin.socket_path()).unwrap().permissions().mode() & 0o777, 0o600);
}

#[tokio::test]
async fn accepts_host_p521_certificate() {
    let plugin = PluginProcess::start(PROGRAM).await;
    let schema = plugin.provider_client().await.get_provider_schema(pb::get_provider_schema::Request {}).await.unwrap();
    assert!(schema.get_ref().resource_schemas.contains_key("tiny_note"));
}

/// A client with another certificate is refused.
#[tokio::test]
async fn rejects_untrusted_certificate() {
    let plugin = PluginProcess::start(PROGRAM).await;
    assert!(!accepts_client(&plugin, Some(&ClientCertificate::UNTRUSTED)).await);
    assert!(!accepts_client(&plugin, Some(&ClientCertificate::WRONG_KEY)).await);
    // The refusal is about that client alone.
    plugin.provider_client().await.get_provider_schema(pb::get_provider_schema::Request {}).await.unwrap();
}

#[tokio::test]
async fn rejects_client_without_certificate() {
    let plugin = PluginProcess::start(PROGRAM).await;
    assert!(!accepts_client(&plugin, None).await);
}

#[tokio::test]
async fn accepts_host_without_tls() {
    let plugin = PluginProcess::start_without_tls(PROGRAM).await;
    assert_eq!(plugin.fields[5], "");
    assert!(accepts_client(&plugin, None).await);
}

#[tokio::test]
async fn declines_multiplexing() {
    let plugin = PluginProcess::start_with(PROGRAM, &[("PLUGIN_MULTIPLEX_GRPC", "true")]).await;
    assert_eq!(plugin.fields.last().map(String::as_str), Some("false"));
    assert_eq!(plugin.fields.len(), 7);
}

/// The cookie is checked before anything else.
#[tokio::test]
async fn rejects_missing_magic_cookie() {
    for cookie in [None, Some("another")] {
        let mut command = Command::new(PROGRAM);
        command.env_clear().stdin(Stdio::null());
        command.envs(cookie.map(|value| (MAGIC_COOKIE.0, value)));
        let output = with_timeout("the help", command.output()).await.unwrap();
        assert_eq!(output.status.code(), Some(1));
        assert!(output.stdout.is_empty());
        let help = String::from_utf8(output.stderr).unwrap();
        assert!(help.starts_with("terraform-provider-tiny is a plugin for Terraform and OpenTofu"), "{help}");
    }
}

#[tokio::test]
async fn reports_invalid_environment() {
    let mut command = Command::new(PROGRAM);
    command.env_clear().env(MAGIC_COOKIE.0, MAGIC_COOKIE.1).env("PLUGIN_CLIENT_CERT", "nonsense");
    let output = with_timeout("the error", command.output()).await.unwrap();
    assert_eq!(output.status.code(), Some(1));
    let error = String::from_utf8(output.stderr).unwrap();
    assert!(error.starts_with("PLUGIN_CLIENT_CERT is not a valid PEM certificate"), "{error}");
}

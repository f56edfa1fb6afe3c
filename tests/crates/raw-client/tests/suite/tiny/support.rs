//! The provider under test, and its values.

use std::path::Path;
use std::process::Stdio;

use denobridge_core::cty::{Type, Value};
pub(super) use denobridge_raw_client::{
    ClientCertificate, MAGIC_COOKIE, PluginProcess, TIMEOUT, client, diagnostic_texts, from_wire, to_wire, with_timeout,
};
use tokio::io::{AsyncBufReadExt as _, BufReader};
use tokio::process::{Child, Command};

/// The provider under test.
pub(super) const PROGRAM: &str = env!("CARGO_BIN_EXE_terraform-provider-tiny");

/// Starts the provider in debug mode, in that folder. The text is what it wants in `TF_REATTACH_PROVIDERS`.
pub(super) async fn start_debug(dir: &Path) -> (Child, String) {
    let mut server = Command::new(PROGRAM)
        .arg("--debug")
        .current_dir(dir)
        .stdout(Stdio::piped())
        .kill_on_drop(true)
        .spawn()
        .unwrap();
    let mut lines = BufReader::new(server.stdout.take().unwrap()).lines();
    loop {
        let line = with_timeout("the instructions", lines.next_line()).await.unwrap().expect("the instructions");
        if let Some(setting) = line.trim().strip_prefix("TF_REATTACH_PROVIDERS='") {
            return (server, setting.trim_end_matches('\'').to_owned());
        }
    }
}

/// A file that the provider creates when the apply of a `tiny_slow` resource starts.
pub(super) struct ApplyMarker(tempfile::TempPath);

impl ApplyMarker {
    pub(super) fn new() -> Self {
        let path = tempfile::NamedTempFile::new().unwrap().into_temp_path();
        std::fs::remove_file(&path).unwrap();
        Self(path)
    }

    /// The environment variable that enables the marker.
    pub(super) fn env_var(&self) -> (&str, &str) {
        ("TINY_APPLY_MARKER", self.0.to_str().unwrap())
    }

    /// Waits for the next apply to start.
    pub(super) async fn wait(&self) {
        wait_and_remove_file(&self.0).await;
    }
}

/// Waits for a file to appear, and removes it.
pub(super) async fn wait_and_remove_file(path: &Path) {
    with_timeout("the marker file", async {
        while std::fs::remove_file(path).is_err() {
            tokio::time::sleep(std::time::Duration::from_millis(5)).await;
        }
    })
    .await;
}

/// The type of the provider's resources.
pub(super) fn note_type() -> Type {
    Type::object(["id", "path", "text"].map(|name| (name, Type::String)))
}

/// A resource that is to be created.
pub(super) fn planned_note(path: &str, text: &str) -> Value {
    Value::object([("id", Value::unknown(Type::String)), ("path", Value::string(path)), ("text", Value::string(text))])
}

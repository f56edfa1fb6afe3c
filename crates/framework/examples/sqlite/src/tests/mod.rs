//! Tests the provider in the in-process host, which validates every response. The end-to-end tests are in
//! `tests/cases/framework/sqlite`.
#![allow(clippy::unwrap_used)]

mod components;
mod rows;
mod tables;

use std::sync::Arc;

use denobridge_core::cty::Value;
use denobridge_core::provider::Layered;
use denobridge_core::provider::reencode::Reencode;
use denobridge_framework::host::{ConvergeResult, Host, HostOptions, ResourceHost, ResourceState};
use rusqlite::Connection;
use rusqlite::types::FromSql;

/// A configured provider over a new database.
struct Fixture {
    host: Host,
    dir: tempfile::TempDir,
}

impl Fixture {
    async fn new() -> Self {
        Self::with_settings(&[]).await
    }

    /// With more in the provider's configuration.
    async fn with_settings(settings: &[(&'static str, Value)]) -> Self {
        let dir = tempfile::tempdir().unwrap();
        // Encoded, as over Terraform's wire.
        let provider = Layered(Reencode::new(Arc::new(crate::provider::provider().build().unwrap())));
        let host = Host::start(Arc::new(provider), HostOptions::default()).await.unwrap();
        let file = [("file", string_value(&dir.path().join("library.db").to_string_lossy()))];
        host.configure(&Value::object(file.into_iter().chain(settings.iter().cloned()))).await.expect_ok();
        Self { host, dir }
    }

    fn database(&self) -> Connection {
        Connection::open(self.dir.path().join("library.db")).unwrap()
    }

    fn execute(&self, statements: &str) {
        self.database().execute_batch(statements).unwrap();
    }

    /// The first value that a query finds.
    fn query_scalar<T: FromSql>(&self, query: &str) -> T {
        self.database().query_row(query, [], |row| row.get(0)).unwrap()
    }
}

fn string_value(text: &str) -> Value {
    Value::string(text)
}

/// Applies a configuration and checks that the next plan is empty.
async fn converge(host: &ResourceHost<'_>, written: &Value, prior: Option<&ResourceState>) -> ConvergeResult {
    host.converge(written, prior).await.expect_some()
}

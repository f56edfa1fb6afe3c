//! Database access. Each operation opens its own connection. SQLite serializes writers across processes, so operations
//! share no state, and a failed operation is rolled back.

use std::path::PathBuf;
use std::time::Duration;

use denobridge_framework::blocking;
use denobridge_framework::prelude::*;
use rusqlite::{Connection, Transaction, TransactionBehavior};
use thiserror::Error;

/// The provider data, created when the provider is configured.
pub(crate) struct Database {
    /// The file.
    pub file: PathBuf,
    /// How long to wait for other writers.
    pub busy_timeout: Duration,
    /// Token lifetime in seconds.
    pub token_lifetime: u32,
}

/// The `provider_meta` block of a module.
#[derive(Model)]
pub(crate) struct ProviderMeta {
    /// Author of the module. If set, the module's changes are recorded in the `_changes` table.
    author: Option<String>,
}

/// A database error.
#[derive(Debug, Error)]
pub(crate) enum DatabaseError {
    /// The file could not be opened.
    #[error("failed to open the database {file}")]
    Open {
        /// The file.
        file: String,
        /// The SQLite error.
        source: rusqlite::Error,
    },
    /// A statement failed.
    #[error("SQLite: {0}")]
    Sqlite(String),
    /// The provider rejected the operation.
    #[error("{0}")]
    Refused(String),
}

impl From<rusqlite::Error> for DatabaseError {
    /// Drops the error's source, which only repeats the message as a numeric code.
    fn from(error: rusqlite::Error) -> Self {
        Self::Sqlite(error.to_string())
    }
}

impl Database {
    fn open(&self) -> Result<Connection, DatabaseError> {
        let failed = |source| DatabaseError::Open { file: self.file.display().to_string(), source };

        let connection = Connection::open(&self.file).map_err(failed)?;
        connection.busy_timeout(self.busy_timeout).map_err(failed)?;
        Ok(connection)
    }
}

/// Runs `work` in a single transaction on a blocking thread.
pub(crate) async fn with_transaction<T: Send + 'static>(
    context: &Context,
    work: impl FnOnce(&Connection) -> Result<T, DatabaseError> + Send + 'static,
) -> Result<T, Failure> {
    let author = context.meta::<ProviderMeta>()?.and_then(|module| module.author);
    let component = context.type_name().to_owned();

    with_connection(context, move |connection| {
        let transaction = Transaction::new(connection, TransactionBehavior::Immediate)?;
        let output = work(&transaction)?;

        if let Some(author) = author {
            transaction
                .execute_batch("CREATE TABLE IF NOT EXISTS _changes (author TEXT, component TEXT, time TEXT)")?;
            transaction.execute("INSERT INTO _changes VALUES (?1, ?2, datetime())", (author, component))?;
        }

        transaction.commit()?;
        Ok(output)
    })
    .await
}

/// Runs `work` without a transaction, for reads and for operations that cannot run in one.
pub(crate) async fn with_connection<T: Send + 'static>(
    context: &Context,
    work: impl FnOnce(&mut Connection) -> Result<T, DatabaseError> + Send + 'static,
) -> Result<T, Failure> {
    let database = context.data::<Database>()?;

    match blocking(move || work(&mut database.open()?)).await {
        Ok(output) => Ok(output?),
        Err(not_started) => Err(Failure::of(not_started.into())),
    }
}

/// Quotes an SQL identifier.
pub(crate) fn quote_name(name: &str) -> String {
    format!("\"{}\"", name.replace('"', "\"\""))
}

/// Whether there is a table of that name.
pub(crate) fn has_table(connection: &Connection, name: &str) -> Result<bool, DatabaseError> {
    let query = "SELECT EXISTS (SELECT 1 FROM sqlite_schema WHERE type = 'table' AND name = ?1)";
    Ok(connection.query_row(query, [name], |row| row.get(0))?)
}

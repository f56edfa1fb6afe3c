//! A state store that keeps Terraform states in one table and locks in another.

use bytes::Bytes;
use denobridge_framework::prelude::*;
use rusqlite::OptionalExtension as _;

use crate::database::{DatabaseError, with_transaction};

/// Stores state in the provider's database. This state store has no settings.
#[derive(Model)]
pub(crate) struct StateStoreConfig {}

const CREATE_TABLES_SQL: &str = "CREATE TABLE IF NOT EXISTS _states (id TEXT PRIMARY KEY, content BLOB NOT NULL);
                      CREATE TABLE IF NOT EXISTS _locks (id TEXT PRIMARY KEY, lock TEXT NOT NULL, operation TEXT)";

/// The state store `sqlite_states`.
pub(crate) struct SqliteStateStore;

#[state_store]
impl StateStore for SqliteStateStore {
    type Config = StateStoreConfig;

    async fn configure(context: &Context, _: ConfigRequest<'_, StateStoreConfig>) -> Result<Self, Failure> {
        with_transaction(context, |database| Ok(database.execute_batch(CREATE_TABLES_SQL)?)).await?;
        Ok(Self)
    }

    async fn read(&self, context: &Context, state_id: &str) -> Result<Option<Bytes>, Failure> {
        let id = state_id.to_owned();

        let content = with_transaction(context, move |database| {
            let query = "SELECT content FROM _states WHERE id = ?1";
            Ok(database.query_row(query, [id], |row| row.get::<_, Vec<u8>>(0)).optional()?)
        })
        .await?;

        Ok(content.map(Into::into))
    }

    async fn write(&self, context: &Context, state_id: &str, state: Bytes) -> Result<(), Failure> {
        let id = state_id.to_owned();
        let statement = "INSERT INTO _states (id, content) VALUES (?1, ?2)
                         ON CONFLICT (id) DO UPDATE SET content = excluded.content";

        with_transaction(context, move |database| {
            database.execute(statement, (id, &*state))?;
            Ok(())
        })
        .await
    }

    async fn lock(&self, context: &Context, state_id: &str, operation: &str) -> Result<String, Failure> {
        let id = state_id.to_owned();
        let operation = operation.to_owned();

        with_transaction(context, move |database| {
            let query = "SELECT lock, operation FROM _locks WHERE id = ?1";
            let holder: Option<(String, String)> =
                database.query_row(query, [&id], |row| Ok((row.get(0)?, row.get(1)?))).optional()?;
            if let Some((lock, operation)) = holder {
                return Err(DatabaseError::Refused(format!("\"{operation}\" holds the lock {lock}")));
            }

            let insert =
                "INSERT INTO _locks (id, lock, operation) VALUES (?1, lower(hex(randomblob(8))), ?2) RETURNING lock";
            Ok(database.query_row(insert, (id, operation), |row| row.get(0))?)
        })
        .await
    }

    async fn unlock(&self, context: &Context, state_id: &str, lock_id: &str) -> Result<(), Failure> {
        let id = state_id.to_owned();
        let lock = lock_id.to_owned();

        with_transaction(context, move |database| {
            let deleted_rows = database.execute("DELETE FROM _locks WHERE id = ?1 AND lock = ?2", (id, &lock))?;
            if deleted_rows == 0 {
                return Err(DatabaseError::Refused(format!("lock {lock} not found")));
            }
            Ok(())
        })
        .await
    }

    async fn list(&self, context: &Context) -> Result<Vec<String>, Failure> {
        with_transaction(context, |database| {
            let mut query = database.prepare("SELECT id FROM _states ORDER BY id")?;
            let rows = query.query_map([], |row| row.get(0))?;
            let ids = rows.collect::<Result<Vec<String>, _>>()?;
            Ok(ids)
        })
        .await
    }

    async fn delete(&self, context: &Context, state_id: &str) -> Result<(), Failure> {
        let id = state_id.to_owned();
        let delete = "DELETE FROM _states WHERE id = ?1";

        with_transaction(context, move |database| {
            database.execute(delete, [id])?;
            Ok(())
        })
        .await
    }
}

//! An ephemeral token. Other programs can look it up in the `_tokens` table during a run. It is never stored in state
//! or in a plan.

use std::time::{Duration, SystemTime};

use denobridge_framework::prelude::*;

use crate::database::{Database, DatabaseError, with_transaction};

/// Creates a temporary database token.
#[derive(Model)]
pub(crate) struct Token {
    /// Purpose of the token, recorded in the `_tokens` table.
    purpose: Option<String>,
    /// The token.
    #[tf(computed)]
    value: Tf<Secret<String>>,
}

/// The ephemeral resource `sqlite_token`.
pub(crate) struct TokenResource;

#[ephemeral_resource]
impl EphemeralResource for TokenResource {
    type Model = Token;
    /// The row number of the token.
    type Private = i64;

    async fn open(&self, context: &Context, request: OpenRequest<'_, Self>) -> Result<Token, Failure> {
        let lifetime = context.data::<Database>()?.token_lifetime;
        let purpose = request.config.purpose.clone();

        let (row, value): (i64, String) = with_transaction(context, move |database| {
            database.execute_batch(
                "CREATE TABLE IF NOT EXISTS _tokens (id INTEGER PRIMARY KEY, value TEXT, purpose TEXT, expires INTEGER)",
            )?;

            let insert = "INSERT INTO _tokens (value, purpose, expires)
                          VALUES (lower(hex(randomblob(16))), ?1, unixepoch() + ?2) RETURNING id, value";
            Ok(database.query_row(insert, (purpose, lifetime), |row| Ok((row.get(0)?, row.get(1)?)))?)
        })
        .await?;

        *request.private = row;
        *request.renew_at = Some(renewal_time(lifetime));
        Ok(Token { value: Secret::new(value).into(), ..request.config })
    }

    async fn renew(&self, context: &Context, request: RenewRequest<'_, Self>) -> Result<(), Failure> {
        let row = *request.private;
        let lifetime = context.data::<Database>()?.token_lifetime;

        let update = "UPDATE _tokens SET expires = unixepoch() + ?2 WHERE id = ?1";
        with_transaction(context, move |database| {
            let updated_rows = database.execute(update, (row, lifetime))?;
            if updated_rows == 0 {
                return Err(DatabaseError::Refused("the token no longer exists".to_owned()));
            }
            Ok(())
        })
        .await?;

        *request.renew_at = Some(renewal_time(lifetime));
        Ok(())
    }

    async fn close(&self, context: &Context, request: CloseRequest<'_, Self>) -> Result<(), Failure> {
        let row = *request.private;
        let delete = "DELETE FROM _tokens WHERE id = ?1";

        with_transaction(context, move |database| {
            database.execute(delete, [row])?;
            Ok(())
        })
        .await
    }
}

/// Renew at half the lifetime, so that the token survives one failed renewal.
fn renewal_time(lifetime: u32) -> SystemTime {
    SystemTime::now() + Duration::from_secs(lifetime.into()) / 2
}

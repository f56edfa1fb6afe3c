//! Provider configuration and component registration.

use std::time::Duration;

use denobridge_framework::hub::Component;
use denobridge_framework::prelude::*;

use crate::database::{Database, ProviderMeta};
use crate::functions::{parse_literal, quote_identifier, select};
use crate::{backup, list, query, row, state_store, table, token};

/// Database connection settings.
#[derive(Model)]
struct ProviderConfig {
    /// Path of the database file. The file is created on first use.
    #[tf(required)]
    file: String,
    /// Time to wait for other writers, in milliseconds. Defaults to 5000.
    busy_timeout: Option<u32>,
}

/// Settings that the `tokens` capability adds to the provider configuration.
#[derive(Model)]
struct TokenSettings {
    /// Token lifetime in seconds, unless the token is renewed. Required to use `sqlite_token`.
    token_lifetime: Option<u32>,
}

/// Enables tokens when `token_lifetime` is set.
struct TokenCapability;

#[capability]
impl Capability for TokenCapability {
    type Settings = TokenSettings;
}

/// Registers the components.
pub(crate) fn provider() -> ProviderBuilder {
    ProviderBuilder::new("sqlite")
        .configured_by(configure_database)
        .meta::<ProviderMeta>()
        .add_capability("tokens", TokenCapability)
        .add_resource("sqlite_table", table::TableResource)
        .add_resource("sqlite_row", row::RowResource)
        .add_list_resource("sqlite_row", list::RowListResource)
        .add_data_source("sqlite_query", query::QueryDataSource)
        .component_of("tokens", "sqlite_token", Component::ephemeral_resource(token::TokenResource))
        .add_action("sqlite_backup", backup::BackupAction)
        .add_state_store::<state_store::SqliteStateStore>("sqlite_states")
        .add_function::<quote_identifier>()
        .add_function::<select>()
        .add_function::<parse_literal>()
}

async fn configure_database(request: ConfigureRequest<ProviderConfig>) -> Result<Database, Failure> {
    let tokens = request.settings::<TokenCapability>()?;
    let ProviderConfig { file, busy_timeout } = request.config;

    Ok(Database {
        file: file.into(),
        busy_timeout: Duration::from_millis(busy_timeout.unwrap_or(5000).into()),
        // Tokens cannot be opened without this setting.
        token_lifetime: tokens.token_lifetime.unwrap_or(0),
    })
}

//! An example provider for a SQLite database, with one component of every kind. Start with `provider`, then read any
//! component. `database` and `cells` contain the shared SQLite code.

mod backup;
mod cells;
mod database;
mod functions;
mod list;
mod provider;
mod query;
mod row;
mod states;
mod table;
#[cfg(test)]
mod tests;
mod token;

#[tokio::main]
async fn main() -> anyhow::Result<()> {
    let provider = denobridge_framework::explained(provider::provider());
    if denobridge_pulumi::started_as_plugin() {
        return Ok(denobridge_pulumi::plugin("sqlite", "1.0.0").serve(provider).await?);
    }
    Ok(denobridge_terraform::serve(provider, "example.com/demo/sqlite").await?)
}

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
mod state_store;
mod table;
#[cfg(test)]
mod tests;
mod token;

use denobridge_plugin::{Plugin, serve};

fn main() -> std::process::ExitCode {
    serve(Plugin::new("example.com/demo/sqlite", "1.0.0"), provider::provider)
}

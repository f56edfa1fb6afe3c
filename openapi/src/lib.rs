//! Generates a package of `RestResource` scripts from an OpenAPI document. Not a stable API.
//!
//! ```text
//! document ─► operations ─► discovery ─► resource ─► render ─► update
//!             of all         which ones   props and   scripts   merged with the
//!             versions       belong       outputs               author's edits
//!                            together
//! ```

mod connection;
mod discovery;
mod document;
mod edition;
mod error;
mod generate;
mod names;
mod note;
mod operation;
mod render;
mod resets;
mod resource;
mod schema;
mod settings;
#[cfg(test)]
mod tests;
mod update;

#[doc(hidden)]
pub use self::{
    document::Document,
    edition::Edition,
    error::Error,
    generate::{Generated, SKIPPED_FILE, generate},
    settings::{SETTINGS_FILE, Settings},
    update::{Change, format_scripts, update_package},
};

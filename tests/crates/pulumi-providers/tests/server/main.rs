//! Every procedure of the protocol server, through a real gRPC client, with a small provider behind it.

#![allow(clippy::expect_used, clippy::unwrap_used, clippy::panic)]

mod attached;
mod bridged;
mod bridged_check;
mod bridged_components;
mod bridged_identities;
mod bridged_lifecycle;
mod bridged_package;
mod bridged_provider;
mod bridged_schema;
mod bridged_updates;
mod components;
mod errors;
mod lazy_schema;
mod lifecycle;
mod load;
mod process;
mod rust_ids;
mod rust_updates;
mod rust_upgrades;
mod sdk_deletions;
mod sdk_engine;
mod sdk_failures;
mod sdk_previews;
mod sdk_provider;
mod sdk_replacements;
mod sensitive_outputs;
mod settings;
mod support;

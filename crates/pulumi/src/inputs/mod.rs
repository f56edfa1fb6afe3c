//! Prepares a program's inputs for the provider, and derives inputs from an object's state.

pub(crate) mod derived;
pub(crate) mod ignore_changes;
pub(crate) mod stored_assets;
pub(crate) mod unknown_properties;
pub(crate) mod unknowns;

//! Finds the inputs of an imported object, by planning candidates with the provider.

pub(crate) mod defaults;
pub(crate) mod search;

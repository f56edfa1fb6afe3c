//! Generated resource names, and the other spellings of property names that requests can use.

pub(crate) mod autoname;
pub(crate) mod legacy_names;
pub(crate) mod python_names;

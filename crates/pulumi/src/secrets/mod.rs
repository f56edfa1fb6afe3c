//! Restores secret marks on the values that a provider returns, since Terraform's protocol does not carry them.

pub(crate) mod copies;
pub(crate) mod schema_names;
pub(crate) mod sensitive_inputs;
mod stored;

use denobridge_core::schema::Block;
use denobridge_sdk_gen::ObjectNames;
use parking_lot::RwLock;

use self::copies::SecretInputs;
use crate::engine::EngineLog;

/// Marks and redacts the secrets of one resource or function.
pub(crate) struct ResourceSecrets<'a> {
    pub(crate) fields: &'a ObjectNames,
    /// `None` for a provider function, which has no schema.
    pub(crate) block: Option<&'a Block>,
    /// The secrets in the provider's settings.
    pub(crate) settings: &'a RwLock<SecretInputs>,
    pub(crate) log: &'a EngineLog,
}

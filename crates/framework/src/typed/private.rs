//! Typed private state.

use denobridge_core::Diagnostic;
use serde::Serialize;
use serde::de::DeserializeOwned;

use crate::private::PrivateData;

/// Provider data that is stored with an object but hidden from users. It must serialize as JSON. Use `()` for none.
pub trait Private: Serialize + DeserializeOwned + Default + Send + Sync + 'static {}

impl<T: Serialize + DeserializeOwned + Default + Send + Sync + 'static> Private for T {}

/// The key that stores the typed value.
const STORAGE_KEY: &str = "typed";

/// Stores a typed value when dropped, so that it survives a handler that panics or is abandoned.
pub(super) struct StoreOnDrop<'d, P: Private> {
    pub value: P,
    pub data: &'d mut PrivateData,
}

impl<P: Private> Drop for StoreOnDrop<'_, P> {
    fn drop(&mut self) {
        // A handler that returned has reported any error from its own call of `store`.
        let _ = store(&self.value, self.data, "");
    }
}

pub(super) fn load<P: Private>(data: &PrivateData, type_name: &str) -> Result<P, Diagnostic> {
    match data.get(STORAGE_KEY) {
        Ok(stored) => Ok(stored.unwrap_or_default()),
        Err(error) => {
            Err(Diagnostic::error(format!("Failed to read the private state of {type_name}"), format!("{error}.")))
        }
    }
}

/// Writes `private` to `data` if it differs from the stored value. A missing value counts as null, so `()` is never
/// written.
pub(super) fn store<P: Private>(private: &P, data: &mut PrivateData, type_name: &str) -> Result<(), Diagnostic> {
    // A `serde_json::Value` cannot represent every integer, so only use it for the comparison.
    let json = serde_json::to_value(private).ok();
    let stored = data.get::<serde_json::Value>(STORAGE_KEY).ok().flatten().unwrap_or_default();
    if json == Some(stored) {
        return Ok(());
    }

    data.set(STORAGE_KEY, private).map_err(|error| {
        Diagnostic::error(format!("Failed to store the private state of {type_name}"), format!("{error}."))
    })
}

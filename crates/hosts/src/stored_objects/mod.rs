//! The objects in the state of the host that is running this plugin.
//!
//! Only types, IDs, addresses, flags and hashes are stored. No error quotes the state or a command's output.

pub mod protection;
pub mod pulumi;
mod scalars;
pub mod terraform;

use std::time::Duration;

use denobridge_core::Call;
use denobridge_core::hinted::Hinted;

pub use self::scalars::Scalars;

/// The number of attempts to read a state. It is empty or invalid while the host rewrites it.
const READ_ATTEMPTS: usize = 4;

const READ_RETRY_DELAY: Duration = Duration::from_millis(150);

const READ_TIMEOUT: Duration = Duration::from_secs(120);

/// An entry of the state whose object the host manages.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct StoredObject {
    /// The resource's address or URN.
    pub address: String,
    /// The Terraform type or the Pulumi token.
    pub type_name: String,
    pub id: String,
    /// The script of a generic resource, unless it is encrypted.
    pub script: Option<String>,
    /// The ID of the Pulumi provider. Terraform does not report a provider's configuration to it.
    pub provider_id: Option<String>,
    /// Whether the host replaces or deletes the object, regardless of the configuration.
    pub is_superseded: bool,
    pub scalars: Scalars,
}

/// An extension of a [`Call`] with the ID of the Pulumi provider that serves it.
pub struct ProviderId(pub String);

impl StoredObject {
    /// Returns `true` if the object that `call` creates can take the place of this one.
    pub fn is_replaced_by(&self, call: &Call) -> bool {
        let provider_id = call.extension::<ProviderId>().map(|id| id.0.clone());
        self.provider_id == provider_id && (self.is_superseded || call.subject() == Some(self.address.as_str()))
    }
}

/// Reads and parses a state. It counts as empty only if every attempt returns nothing.
pub async fn read_with_retries<T: Default, F: Future<Output = Result<Vec<u8>, Hinted>>>(
    read: impl Fn() -> F,
    parse: impl Fn(&[u8]) -> Result<T, Hinted>,
) -> Result<T, Hinted> {
    let mut result = Ok(T::default());

    for attempt in 0..READ_ATTEMPTS {
        if attempt > 0 {
            tokio::time::sleep(READ_RETRY_DELAY).await;
        }

        let state = tokio::time::timeout(READ_TIMEOUT, read())
            .await
            .map_err(|_| Hinted::new(format!("the backend did not respond within {READ_TIMEOUT:?}")))??;
        if state.trim_ascii().is_empty() {
            continue;
        }

        result = parse(&state);
        if result.is_ok() {
            break;
        }
    }
    result
}

#[cfg(test)]
mod tests {
    use std::cell::RefCell;
    use std::sync::Arc;

    use super::*;

    /// Returns the number of objects, given the result of each attempt.
    async fn count_objects(attempts: [&str; READ_ATTEMPTS]) -> Option<usize> {
        let attempts = RefCell::new(attempts.into_iter());
        let read = || std::future::ready(Ok(attempts.borrow_mut().next().unwrap().as_bytes().to_vec()));
        let parse = |state: &[u8]| match state {
            b"valid" => Ok(vec![StoredObject::default()]),
            _ => Err(Hinted::new("invalid")),
        };

        read_with_retries(read, parse).await.ok().map(|objects| objects.len())
    }

    #[tokio::test]
    async fn state_is_empty_only_if_it_stays_empty() {
        assert_eq!(count_objects(["", "", "\n", ""]).await, Some(0));
        assert_eq!(count_objects(["", "val", "", "valid"]).await, Some(1));
        assert_eq!(count_objects(["", "val", "", ""]).await, None);
    }

    #[test]
    fn pulumi_replaces_only_under_the_same_provider() {
        let call = Call::new().with_subject("urn:a").with_extension(Arc::new(ProviderId("eu".to_owned())));

        for (address, provider, is_superseded, is_replaced) in [
            ("urn:a", "eu", false, true),
            ("urn:b", "eu", true, true),
            ("urn:b", "eu", false, false),
            ("urn:a", "us", true, false),
        ] {
            let provider_id = Some(provider.to_owned());
            let object =
                StoredObject { address: address.to_owned(), provider_id, is_superseded, ..StoredObject::default() };

            assert_eq!(object.is_replaced_by(&call), is_replaced, "{object:?}");
        }
    }
}

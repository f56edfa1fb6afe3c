//! Lists the objects of one resource type, starting with a request size that servers accept.

use denobridge_pulumi::conversion::Listing;
use denobridge_pulumi::property_value::PropertyMap;

use super::provider::Provider;
use crate::{Error, Result};

/// The size of the first request. Providers may forward it, and S3 lists at most this many directory buckets.
const FIRST_REQUEST_SIZE: u32 = 1_000;

/// Lists up to `limit + 1` objects. The protocol has no pagination, so a request that returns a full response is
/// repeated with a larger size.
///
/// A short response does not prove that the list is complete: a list of bucket policies applies the size to the
/// buckets. The size therefore also grows until it covers `base_count`, the number of those buckets.
pub(super) async fn list(
    provider: &Provider<'_>,
    type_name: &str,
    arguments: &PropertyMap,
    limit: u32,
    base_count: usize,
) -> Result<Listing> {
    let max_size = limit.saturating_add(1);
    let mut size = FIRST_REQUEST_SIZE.min(max_size);
    let mut previous = Vec::new();

    loop {
        let mut listing = provider.converter().list(type_name, arguments, size.into()).await?;
        if let Some(error) = &listing.error {
            // Report a crash as a failure, so that the caller restarts the provider and retries.
            if !provider.is_responding().await {
                return Err(Error::new(error));
            }

            // The server may have rejected the larger size, so keep the previous response if it had more objects.
            if listing.objects.len() < previous.len() {
                listing.objects = previous;
                return Ok(listing);
            }
        }

        if is_complete(size, listing.objects.len(), base_count) || size == max_size {
            return Ok(listing);
        }
        previous = listing.objects;
        size = size.saturating_mul(10).min(max_size);
    }
}

/// Returns `true` if a request of this `size` would not return more objects if it were larger.
fn is_complete(size: u32, returned: usize, base_count: usize) -> bool {
    let size = size as usize;
    returned < size && base_count <= size
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn short_list_must_cover_its_base() {
        assert!(is_complete(1_000, 3, 1_000));
        assert!(!is_complete(1_000, 3, 1_001));
        assert!(!is_complete(1_000, 1_000, 0));
    }
}

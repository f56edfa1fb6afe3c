//! Restores asset contents from state.

use sha2::{Digest as _, Sha256};

use crate::property_value::{Asset, PropertyMap, PropertyValue};

/// Resolves hash-only assets to stored strings with the same hash.
pub(crate) fn restore(inputs: &mut PropertyMap, state: &PropertyMap) {
    for (name, value) in inputs {
        restore_value(value, state.get(name));
    }
}

/// Returns `true` if a value contains an asset that [`restore`] would look up in the state.
pub(crate) fn lacks_content(value: &PropertyValue) -> bool {
    matches!(value, PropertyValue::Asset(Asset { content: None, .. })) || value.children().any(lacks_content)
}

fn restore_value(value: &mut PropertyValue, state: Option<&PropertyValue>) {
    let state = state.map(PropertyValue::plain);
    match (value, state) {
        (PropertyValue::Secret(inner), state) => restore_value(inner, state),
        (value @ PropertyValue::Asset(Asset { content: None, hash: Some(_) }), Some(PropertyValue::String(text))) => {
            if matches!(value, PropertyValue::Asset(Asset { hash: Some(hash), .. }) if *hash == sha256(text)) {
                *value = PropertyValue::String(text.clone());
            }
        }
        (PropertyValue::Object(entries), Some(PropertyValue::Object(stored))) => restore(entries, stored),
        (PropertyValue::Array(items), Some(PropertyValue::Array(stored))) => {
            for (item, stored) in items.iter_mut().zip(stored) {
                restore_value(item, Some(stored));
            }
        }
        _ => {}
    }
}

fn sha256(text: &str) -> String {
    hex::encode(Sha256::digest(text))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn restores_asset_content_by_hash() {
        let asset = |hash: &str| PropertyValue::Asset(Asset { hash: Some(hash.to_owned()), content: None });
        let abc = "ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad";
        let file = |value: PropertyValue| PropertyMap::from([("f".to_owned(), value)]);
        let state = file("abc".into());
        let mut inputs = file(asset(abc));
        restore(&mut inputs, &state);
        assert_eq!(inputs, state);
        let mut changed = file(asset("00"));
        restore(&mut changed, &state);
        assert_eq!(changed, file(asset("00")));
    }
}

//! The values in a request about an existing resource.

use denobridge_sdk_gen::PropertyPath;

use crate::property_value::{PropertyMap, PropertyValue};

/// A stored resource and the inputs that the program now gives it.
#[derive(Clone, Copy)]
pub(crate) struct ResourceEdit<'e> {
    pub(crate) outputs: &'e PropertyMap,
    pub(crate) old_inputs: &'e PropertyMap,
    pub(crate) inputs: &'e PropertyMap,
    /// The paths of the `ignoreChanges` option.
    pub(crate) ignored: &'e [PropertyPath],
}

impl<'e> ResourceEdit<'e> {
    /// Creates an edit whose new inputs equal the old ones, for requests that carry no new inputs.
    pub(crate) fn unchanged(outputs: &'e PropertyMap, old_inputs: &'e PropertyMap) -> Self {
        Self { outputs, old_inputs, inputs: old_inputs, ignored: &[] }
    }

    /// Returns the names of the inputs that were added, changed or removed, apart from metadata and secret marks.
    pub(crate) fn changed_inputs(&self) -> impl Iterator<Item = &String> {
        let plain =
            |inputs: &PropertyMap, name| inputs.get(name).map(PropertyValue::without_secrets).unwrap_or_default();
        let removed = self.old_inputs.keys().filter(|name| !self.inputs.contains_key(*name));

        self.inputs
            .keys()
            .chain(removed)
            .filter(move |name| !name.starts_with("__") && plain(self.inputs, *name) != plain(self.old_inputs, *name))
    }

    pub(crate) fn has_changed_inputs(&self) -> bool {
        self.changed_inputs().next().is_some()
    }
}

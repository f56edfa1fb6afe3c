//! Finds the secrets in a value.

use denobridge_core::cty::{Marks, Type, Value, ValueKind};
use denobridge_core::mask::names_a_secret;
use denobridge_core::schema::{Attribute, AttributeType, Block, NestedObject, Nesting};
use serde::{Deserialize, Serialize};

/// The key that tags Pulumi's special objects. It can survive in values that passed through other tools.
pub(super) const PULUMI_SIGNATURE_KEY: &str = "4dabf18193072939515e22adb298388d";

/// The tag of a Pulumi secret.
pub(super) const SECRET_SIGNATURE: &str = "1b47061264138c4ac30d75fd1eb44270";

/// The integrations that may receive a secret.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(super) enum SecrecyLevel {
    /// Only integrations with `values = "full"` receive the secret.
    Full,
    /// No integration receives the secret.
    Nobody,
}

/// Why a value is treated as a secret.
#[derive(Clone, Copy)]
pub(super) enum SecretOrigin {
    /// A schema or a mark declares the value itself sensitive.
    Declared,
    /// The value is inside a collection or an object that is declared sensitive.
    Part,
    /// The value's name suggests a secret, or the value was stored together with a secret.
    Guessed,
}

/// Returns `true` if a value is an encoded Pulumi secret.
pub(super) fn is_pulumi_secret(value: &Value) -> bool {
    let signature = value.as_entries().and_then(|entries| entries.get(PULUMI_SIGNATURE_KEY));
    signature.and_then(Value::as_str) == Some(SECRET_SIGNATURE)
}

/// Returns the secrecy level of a value with these marks.
///
/// Explicit Pulumi secrets are never sent. A sensitive mark is treated like a sensitive attribute.
pub(super) fn marks_secrecy(marks: Marks) -> Option<SecrecyLevel> {
    match marks {
        Marks::NONE => None,
        Marks::SENSITIVE => Some(SecrecyLevel::Full),
        _ => Some(SecrecyLevel::Nobody),
    }
}

/// Returns the secrecy level of a write-only or sensitive attribute.
pub(super) fn attribute_secrecy(attribute: &Attribute) -> Option<SecrecyLevel> {
    match attribute {
        Attribute { write_only: true, .. } => Some(SecrecyLevel::Nobody),
        Attribute { sensitive: true, .. } => Some(SecrecyLevel::Full),
        _ => None,
    }
}

/// Calls `on_secret` with each secret string and number.
pub(super) fn for_each_secret<'v>(
    block: &Block,
    value: &'v Value,
    on_secret: &mut dyn FnMut(&'v Value, SecrecyLevel, SecretOrigin),
) {
    SecretFinder { on_secret }.visit_block(block, value);
}

/// Like [`for_each_secret`], for a value without a schema.
pub(super) fn for_each_schemaless_secret<'v>(
    value: &'v Value,
    on_secret: &mut dyn FnMut(&'v Value, SecrecyLevel, SecretOrigin),
) {
    SecretFinder { on_secret }.visit_dynamic(value);
}

/// Calls `visit` with each string and number in `value`.
pub(super) fn for_each_leaf<'v>(value: &'v Value, visit: &mut dyn FnMut(&'v Value)) {
    match value.kind() {
        ValueKind::String(_) | ValueKind::Number(_) => visit(value),
        _ => {
            for child in value.children() {
                for_each_leaf(child, visit);
            }
        }
    }
}

struct SecretFinder<'f, 'v> {
    on_secret: &'f mut dyn FnMut(&'v Value, SecrecyLevel, SecretOrigin),
}

impl<'v> SecretFinder<'_, 'v> {
    fn visit_block(&mut self, block: &Block, value: &'v Value) {
        self.visit_attributes(&block.attributes, value);
        for nested in &block.blocks {
            let Some(content) = value.attribute(&nested.name) else { continue };
            self.visit_nested(nested.nesting, content, &mut |finder, object| finder.visit_block(&nested.block, object));
        }
    }

    fn visit_attributes(&mut self, attributes: &[Attribute], object: &'v Value) {
        self.collect_if_marked(object);

        for attribute in attributes {
            let Some(value) = object.attribute(&attribute.name) else { continue };
            if let Some(level) = attribute_secrecy(attribute) {
                self.collect(value, level, SecretOrigin::Declared);
            }

            // A sensitive attribute can contain a write-only one, which is more restricted.
            match &attribute.ty {
                AttributeType::Plain(Type::Dynamic) => self.visit_dynamic(value),
                AttributeType::Plain(_) => self.visit_plain(value),
                AttributeType::Nested(NestedObject { nesting, attributes }) => {
                    self.visit_nested(*nesting, value, &mut |finder, object| {
                        finder.visit_attributes(attributes, object)
                    });
                }
            }
        }
    }

    fn visit_nested(&mut self, nesting: Nesting, value: &'v Value, visit: &mut dyn FnMut(&mut Self, &'v Value)) {
        match nesting {
            Nesting::Single | Nesting::Group => visit(self, value),
            Nesting::List | Nesting::Set | Nesting::Map => {
                self.collect_if_marked(value);
                for object in value.children() {
                    visit(self, object);
                }
            }
        }
    }

    /// Searches a dynamic value, in which field names can also suggest secrets.
    fn visit_dynamic(&mut self, value: &'v Value) {
        if self.collect_if_marked(value) {
            return;
        }

        if let Some(entries) = value.as_entries() {
            for (name, field) in entries {
                if names_a_secret(name) {
                    for_each_leaf(field, &mut |leaf| (self.on_secret)(leaf, SecrecyLevel::Full, SecretOrigin::Guessed));
                }
            }
        }

        for child in value.children() {
            self.visit_dynamic(child);
        }
    }

    fn visit_plain(&mut self, value: &'v Value) {
        if !self.collect_if_marked(value) {
            for child in value.children() {
                self.visit_plain(child);
            }
        }
    }

    /// Collects the whole value if it is marked or is a Pulumi secret. Returns `true` if it did.
    ///
    /// A schema can declare an attribute inside the value sensitive, so callers that have a schema continue regardless.
    fn collect_if_marked(&mut self, value: &'v Value) -> bool {
        // A withheld value was only stored together with a secret, so its contents count as guessed secrets.
        if value.marks() == Marks::WITHHELD {
            // Treat a set as a leaf, since its elements have no marks of their own.
            let is_leaf = matches!(value.kind(), ValueKind::String(_) | ValueKind::Number(_) | ValueKind::Set(..));
            // Skip JSON documents, which contain ordinary values alongside the secret.
            let is_document = value.as_str().is_some_and(|text| text.starts_with(['{', '[']));

            if is_leaf && !is_document {
                for_each_leaf(value, &mut |leaf| (self.on_secret)(leaf, SecrecyLevel::Nobody, SecretOrigin::Guessed));
            }
            return false;
        }

        let level = match marks_secrecy(value.marks()) {
            Some(level) => level,
            None if is_pulumi_secret(value) => SecrecyLevel::Nobody,
            None => return false,
        };
        self.collect(value, level, SecretOrigin::Declared);
        true
    }

    /// Collects every string and number in `value`. Nested marks can raise the secrecy level.
    ///
    /// `origin` applies if `value` is a scalar without marks. The scalars inside a collection are parts.
    fn collect(&mut self, value: &'v Value, level: SecrecyLevel, origin: SecretOrigin) {
        let origin = match value.marks() {
            Marks::NONE => origin,
            marks if marks.contains(Marks::WITHHELD) => SecretOrigin::Part,
            _ => SecretOrigin::Declared,
        };
        let level = match marks_secrecy(value.marks()) {
            Some(marked_level) => marked_level.max(level),
            None => level,
        };

        match value.kind() {
            // The tags that identify a Pulumi secret are not secret themselves.
            ValueKind::String(text) if matches!(&**text, PULUMI_SIGNATURE_KEY | SECRET_SIGNATURE) => {}
            ValueKind::String(_) | ValueKind::Number(_) => (self.on_secret)(value, level, origin),
            _ => {
                // An encoded Pulumi secret is only a wrapper that marks its content.
                let origin = if is_pulumi_secret(value) { SecretOrigin::Declared } else { SecretOrigin::Part };
                for child in value.children() {
                    self.collect(child, level, origin);
                }
            }
        }
    }
}

//! Decides the value of each input: the configured one if it is certain, and otherwise the stored one.

use denobridge_pulumi::conversion::is_zero;
use denobridge_pulumi::property_value::{PropertyMap, PropertyValue, json};
use denobridge_sdk_gen::{Field, ObjectNames, Shape};
use serde_json::Value as Json;

use super::matching::{agrees, element_shape, field_term, pair_elements, scalar_value};
use super::variables::field_shape;
use crate::secret_copies::SecretCopies;
use crate::terraform::evaluation::Term;

#[derive(Default)]
pub(super) struct ArgumentResolver {
    /// The known secrets. A copy of a secret is secret too, unless it is a literal in the configuration.
    pub secrets: SecretCopies,
    /// Whether Terraform plans no change with the evaluated values, which confirms the uncertain ones.
    pub is_confirmed: bool,
    /// Whether to add a constant zero value that the stored inputs lack.
    pub keeps_zeros: bool,
    /// Whether a stored value was kept although an uncertain argument differs from it.
    pub has_doubts: bool,
    /// Whether a stored value was kept because its argument could not be evaluated, or is null by assumption.
    pub has_assumptions: bool,
    /// Whether some value is known neither from the configuration nor from the state.
    pub has_gaps: bool,
}

impl ArgumentResolver {
    pub(super) fn resolve_object(
        &mut self,
        arguments: &Term,
        stored: &PropertyMap,
        names: &ObjectNames,
    ) -> PropertyMap {
        let mut inputs = PropertyMap::new();
        for field in names.fields().filter(|field| field.is_input()) {
            let term = field_term(arguments, field);
            let Some(value) = self.resolve_field(&term, stored.get(&*field.pulumi), field) else { continue };

            let value = secret_if(value, field.sensitive || field.write_only);
            inputs.insert(field.pulumi.to_string(), value);
        }
        inputs
    }

    fn resolve_field(&mut self, term: &Term, stored: Option<&PropertyValue>, field: &Field) -> Option<PropertyValue> {
        let shape = field_shape(field);
        if term.is_null() {
            // Omit a null argument, unless the field is required or the null may be due to a wrong assumption.
            let stored = stored?;
            let is_uncertain = term.inputs().is_uncertain;
            self.has_assumptions |= is_uncertain;
            return if field.required || is_uncertain { Some(stored.clone()) } else { None };
        }

        if field.write_only {
            // A plan cannot confirm a write-only value, so use the configured value only if it is certain.
            let is_known = !term.is_computed() && !term.inputs().is_uncertain && term.value().is_some();
            return if is_known { self.resolve(term, None, shape) } else { stored.cloned() };
        }

        let value = self.resolve(term, stored, shape)?;

        // A constant zero value, such as `""` or `false`, adds nothing if the stored inputs lack the field.
        let is_redundant = stored.is_none() && is_zero(&value, shape) && !term.has_reads();
        if is_redundant && !self.keeps_zeros && !field.required {
            return None;
        }
        Some(value)
    }

    fn resolve(&mut self, term: &Term, stored: Option<&PropertyValue>, shape: &Shape) -> Option<PropertyValue> {
        let plain = stored.map(PropertyValue::plain);
        let resolved = if term.entries().is_some() {
            self.resolve_entries(term, plain, shape)
        } else if let Some(items) = term.items() {
            self.resolve_items(term, &items, plain, shape)
        } else {
            self.resolve_scalar(term, plain, shape).map(|value| mark_secrets(value, term, &self.secrets))
        };

        let value = if let Some(value) = resolved {
            value
        } else {
            // Fall back to the stored value.
            let has_blocks = matches!(shape.element().unwrap_or(shape), Shape::Object(_));
            self.has_gaps |= stored.is_none() || has_blocks;
            self.has_assumptions |= stored.is_some() && (term.origin.is_some() || term.inputs().is_uncertain);
            mark_secrets(plain?.clone(), term, &self.secrets)
        };
        Some(secret_if(value, stored.is_some_and(PropertyValue::is_secret)))
    }

    /// Returns `true` if a configured value may replace a stored value that differs. An uncertain value may do so only
    /// after a plan has confirmed it, and otherwise sets `has_doubts`.
    fn may_override(&mut self, is_uncertain: bool) -> bool {
        let needs_confirmation = is_uncertain && !self.is_confirmed;
        self.has_doubts |= needs_confirmation;
        !needs_confirmation
    }

    fn resolve_scalar(&mut self, term: &Term, stored: Option<&PropertyValue>, shape: &Shape) -> Option<PropertyValue> {
        if term.is_null() {
            return Some(stored.cloned().unwrap_or(PropertyValue::Null));
        }

        let configured = scalar_value(term, shape)?;
        if agrees(term, stored, shape) {
            return Some(stored.cloned().unwrap_or(configured));
        }

        let is_uncertain = term.inputs().is_uncertain || term.is_computed();
        self.may_override(is_uncertain).then_some(configured)
    }

    fn resolve_entries(&mut self, term: &Term, stored: Option<&PropertyValue>, shape: &Shape) -> Option<PropertyValue> {
        let terms = term.entries()?;
        let is_uncertain = term.own_inputs().is_uncertain;

        let empty = PropertyMap::new();
        let entries = if let Some(PropertyValue::Object(entries)) = stored { entries } else { &empty };

        // A block that the state lacks must be fully known from the configuration, and keeps its zero values.
        if let Shape::Object(names) = shape {
            return self.complete_if(stored.is_none(), |this| {
                let keeps_zeros = this.keeps_zeros;
                this.keeps_zeros |= stored.is_none();
                let object = this.resolve_object(term, entries, names);
                this.keeps_zeros = keeps_zeros;

                if stored.is_none() && !this.may_override(is_uncertain) {
                    return None;
                }
                Some(PropertyValue::Object(object))
            });
        }

        // Dropping a stored key that the configuration lacks counts as overriding the stored value.
        let drops_stored_keys = entries.keys().any(|key| !terms.contains_key(key));
        if !matches!(shape, Shape::Map(_) | Shape::Dynamic) || (drops_stored_keys && !self.may_override(is_uncertain)) {
            return None;
        }

        let mut resolved = PropertyMap::new();
        for (key, entry) in terms {
            if entry.is_null() && !entries.contains_key(&key) {
                continue;
            }
            let Some(value) = self.resolve(&entry, entries.get(&key), element_shape(shape)) else { continue };
            resolved.insert(key, value);
        }
        Some(PropertyValue::Object(resolved))
    }

    fn resolve_items(
        &mut self,
        term: &Term,
        items: &[Term],
        stored: Option<&PropertyValue>,
        shape: &Shape,
    ) -> Option<PropertyValue> {
        if !matches!(shape, Shape::List(_) | Shape::Set(_) | Shape::Dynamic) {
            return None;
        }

        // If the configuration yields no items, keep the stored ones. Unlike an explicit empty list, a `dynamic` block
        // without results does not clear a computed attribute.
        let values = if let Some(PropertyValue::Array(values)) = stored { values.as_slice() } else { &[] };
        if items.is_empty() && !values.is_empty() {
            return None;
        }

        let partners = pair_elements(items, values, shape);
        let is_paired = items.len() == values.len() && partners.iter().all(Option::is_some);
        if !is_paired && !self.may_override(term.own_inputs().is_uncertain) {
            return None;
        }

        // An item without a stored counterpart is treated as secret if any stored item is.
        let has_secret = values.iter().any(PropertyValue::contains_secret);
        let mut resolved = Vec::new();
        for (item, partner) in items.iter().zip(partners) {
            let stored = partner.map(|position| &values[position]);
            let value = self.complete_if(stored.is_none(), |this| this.resolve(item, stored, element_shape(shape)))?;
            resolved.push((partner, secret_if(value, has_secret && stored.is_none())));
        }

        // Use the stored order if the evaluated order is unreliable. For example, the evaluation does not know how
        // static and dynamic blocks are interleaved.
        let has_blocks = matches!(element_shape(shape), Shape::Object(_));
        if is_paired
            && (has_blocks || term.inputs().is_uncertain || term.is_computed() || matches!(shape, Shape::Set(_)))
        {
            resolved.sort_by_key(|(partner, _)| *partner);
        }
        Some(PropertyValue::Array(resolved.into_iter().map(|(_, value)| value).collect()))
    }

    /// Runs `resolve`. If `is_required` is set, discards the result if any part of it is unknown.
    fn complete_if(
        &mut self,
        is_required: bool,
        resolve: impl FnOnce(&mut Self) -> Option<PropertyValue>,
    ) -> Option<PropertyValue> {
        let had_gaps = std::mem::take(&mut self.has_gaps);
        let value = resolve(self);
        let is_incomplete = is_required && self.has_gaps;

        self.has_gaps |= had_gaps;
        if is_incomplete { None } else { value }
    }
}

fn secret_if(value: PropertyValue, is_secret: bool) -> PropertyValue {
    if is_secret { value.into_secret() } else { value }
}

/// Marks `value` as secret if it comes from a secret. Terraform's own marks are lost in `nonsensitive` and in data
/// sources.
fn mark_secrets(value: PropertyValue, term: &Term, secrets: &SecretCopies) -> PropertyValue {
    let encoded = json::encode_value(&value.without_secrets());
    if matches!(encoded, Json::Null | Json::Bool(_)) || encoded == "" {
        return value;
    }

    // If the term fully accounts for the value, check the sources that it reads. Otherwise, search the value itself.
    let is_evaluated = term.value().as_ref() == Some(&encoded) && !term.is_computed();
    let inputs = term.inputs();
    let is_copy = if is_evaluated { term.reads_secret(secrets) } else { secrets.is_in_json(&encoded, inputs.exposure) };

    secret_if(value, inputs.is_secret || is_copy)
}

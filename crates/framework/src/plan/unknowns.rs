//! Marks computed attributes as unknown and replaces nested values.

use std::sync::Arc;

use denobridge_core::cty::{PathStep, Type, Value, ValueKind};
use denobridge_core::schema::{Attribute, AttributeType, Block, Nesting};

use super::defaults::with_defaults;
use super::equality::pair_elements;
use super::traversal::map_children;
use crate::model::FieldRules;

/// Marks the computed attributes that the configuration omits as unknown.
#[derive(Clone, Copy)]
pub(super) struct UnknownMarker<'r> {
    /// The rules of the value to mark.
    pub rules: &'r FieldRules,
}

/// Marks one planned object, given its configuration.
type MarkObject<'f> = &'f dyn Fn(UnknownMarker<'_>, &Value, &Value) -> Value;

impl UnknownMarker<'_> {
    pub(super) fn mark_block(self, block: &Block, planned: &Value, config: &Value) -> Value {
        let mut planned = self.mark_attributes(&block.attributes, planned, config);

        for nested in &block.blocks {
            let Some(inner) = planned.attribute(&nested.name) else { continue };
            let Some(inner_config) = config.attribute(&nested.name) else { continue };

            let mark: MarkObject<'_> = &|marker, object, config| marker.mark_block(&nested.block, object, config);
            let inner = self.field(&nested.name).mark_objects(nested.nesting, inner, inner_config, mark);
            planned = planned.with_attribute(nested.name.clone(), inner);
        }

        planned
    }

    fn mark_attributes(self, attributes: &[Attribute], planned: &Value, config: &Value) -> Value {
        let mut planned = planned.clone();
        // A null or unknown object has no attributes to mark.
        if planned.as_entries().is_none() {
            return planned;
        }

        for attribute in attributes {
            let configured = config.attribute(&attribute.name).filter(|value| !value.is_null());
            let default = attribute.annotations.as_ref().and_then(|annotations| annotations.default.as_ref());
            let proposed = || planned.attribute(&attribute.name).filter(|value| !value.is_null());

            let value = if let Some(config) = configured {
                // A configured value stays as it is, but it may contain nested computed attributes.
                let AttributeType::Nested(nested) = &attribute.ty else { continue };
                let Some(inner) = planned.attribute(&attribute.name) else { continue };

                let mark: MarkObject<'_> =
                    &|marker, object, config| marker.mark_attributes(&nested.attributes, object, config);
                self.field(&attribute.name).mark_objects(nested.nesting, inner, config, mark)
            } else if let Some(default) = default {
                // An omitted attribute with a default is known during planning, even if it is computed.
                proposed().unwrap_or(default).clone()
            } else if attribute.computed {
                // The proposed state already contains the prior value.
                if uses_state_for_unknown(attribute) && proposed().is_some() {
                    continue;
                }
                Value::unknown(attribute.implied_type())
            } else {
                continue;
            };

            planned = planned.with_attribute(attribute.name.clone(), value);
        }

        planned
    }

    fn mark_objects(self, nesting: Nesting, planned: &Value, config: &Value, mark: MarkObject<'_>) -> Value {
        let element = Self { rules: self.rules.element_rules() };

        match (nesting, planned.kind()) {
            (_, ValueKind::Null(_) | ValueKind::Unknown(..)) => planned.clone(),
            (Nesting::Set, ValueKind::Set(ty, items)) => {
                Value::set(ty.clone(), element.mark_set_elements(items, config, mark)).with_marks(planned.marks())
            }
            (Nesting::Set, _) => planned.clone(),
            (Nesting::Single | Nesting::Group, _) => mark(self, planned, config),
            (Nesting::List | Nesting::Map, _) => map_children(planned, |step, child| match config.step(step) {
                Some(config) => mark(element, child, config),
                None => child.clone(),
            }),
        }
    }

    fn mark_set_elements(self, planned: &[Value], config: &Value, mark: MarkObject<'_>) -> Vec<Value> {
        let configured = config.as_elements().unwrap_or(planned);

        // While the set contains unknown values, start from the configured elements instead of the planned ones.
        // The host may match prior and configured elements differently once more values are known, so a prior
        // value that was copied into an element now could be missing from the final plan.
        let is_known = config.is_wholly_known();
        let elements = if is_known { planned } else { configured };
        let elements: Vec<Value> = elements.iter().map(expand_unknown_object).collect();

        // An element that serves as its own configuration keeps every value that is not null.
        let mut configs: Vec<&Value> = elements.iter().collect();
        if is_known {
            let desired: Vec<Value> = configured.iter().map(|element| with_defaults(self.rules, element)).collect();
            let partners = pair_elements(self.rules, &elements, &desired);

            for (partner, config) in partners.into_iter().zip(configured) {
                if let Some(index) = partner {
                    configs[index] = config;
                }
            }
        }

        elements.iter().zip(configs).map(|(element, config)| mark(self, element, config)).collect()
    }

    fn field(self, name: &Arc<str>) -> Self {
        Self { rules: self.rules.child(&PathStep::Attribute(Arc::clone(name))) }
    }
}

fn uses_state_for_unknown(attribute: &Attribute) -> bool {
    attribute.annotations.as_ref().is_some_and(|annotations| annotations.keeps_state)
}

/// Expands an unknown object to an object of unknown attributes, because Terraform rejects unknown blocks.
fn expand_unknown_object(object: &Value) -> Value {
    let ValueKind::Unknown(Type::Object(ty), _) = object.kind() else { return object.clone() };

    let attributes = ty.attributes.iter().map(|(name, ty)| (name.clone(), Value::unknown(ty.clone())));
    Value::object(attributes).with_marks(object.marks())
}

/// Returns the result of a plan if none of its unknown values change. A collection with an unknown value that has no
/// prior counterpart is unchanged as a whole.
pub(crate) fn assume_unchanged(planned: &Value, prior: &Value) -> Value {
    let resolved = map_children(planned, |step, child| match prior.step(step) {
        Some(prior) if !child.is_wholly_known() => assume_unchanged(child, prior),
        _ => child.clone(),
    });

    if resolved.is_wholly_known() { resolved } else { prior.clone() }
}

/// Removes the constraints from each unknown value, as providers in Go do.
pub(super) fn without_refinements(value: &Value) -> Value {
    match value.kind() {
        ValueKind::Unknown(ty, _) => Value::unknown(ty.clone()).with_marks(value.marks()),
        _ if value.is_wholly_known() => value.clone(),
        _ => map_children(value, |_, part| without_refinements(part)),
    }
}

/// Returns a copy of `value` with `replacement` at the path `steps`. The copy is unchanged if the path does not exist.
pub(super) fn replace_at(value: &Value, steps: &[PathStep], replacement: Value) -> Value {
    let Some((first, rest)) = steps.split_first() else { return replacement.with_marks(value.marks()) };

    map_children(value, |step, child| {
        if step != first {
            return child.clone();
        }
        replace_at(child, rest, replacement.clone())
    })
}

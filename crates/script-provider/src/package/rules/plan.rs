//! Plans an object from its configuration and prior state.
//!
//! Terraform accepts three values for an attribute: the configured one, the prior one if neither is null, and any value if
//! the attribute is computed and not configured.

use denobridge_core::cty::{Path, Type, Value};
use denobridge_core::planning::same_value;

use super::defaults::with_static_defaults;
use super::refresh::visible_part;
use super::tree::{ABSENT, ChildKey, child_keys, map_children};
use super::{Comparator, SchemaNode};
use crate::package::schema::Shape;

/// Plans the props and outputs of an object.
#[derive(Clone, Copy)]
pub(in crate::package) struct Planner<'f> {
    pub comparator: Comparator<'f>,
    /// Whether the script will be called, so that values chosen by the server may change.
    pub applies: bool,
    /// Whether the server has confirmed the null values in the prior state. If so, a null `x-stable` field is planned
    /// as null instead of unknown.
    pub trusts_nulls: bool,
    /// Whether an unreadable prop without a stored value gets none from its default function.
    pub omits_unreadable: bool,
}

impl Planner<'_> {
    /// Returns the planned value at `node`.
    ///
    /// `prior` includes the values that are hidden from dynamic attributes. `stored` is the value that the host has at
    /// the same position, which belongs to a different element if an array was reordered.
    pub(crate) fn plan(self, node: &SchemaNode<'_>, stored: &Value, prior: &Value, config: &Value) -> Value {
        if config.is_null() {
            return self.plan_omitted(node, stored, prior);
        }

        // If the existing value already satisfies the configuration, plan the stored value so that no diff appears.
        let can_keep = || {
            !stored.is_null()
                && self.comparator.satisfies(node, prior, config)
                && visible_part(node, stored, prior) == *stored
        };
        let stored_with_marks = || stored.clone().with_marks(config.marks_deep());
        if !node.has_nested_attributes() {
            return if !same_value(stored, config) && can_keep() { stored_with_marks() } else { config.clone() };
        }

        // Plan each child against the corresponding child of the prior value.
        let counterpart = self.comparator.match_prior_elements(node, prior, config);
        let planned = map_children(config, node.keys(&[config]), |key, config| {
            let prior_child = counterpart(key);
            let node = node.child_with_values(key, &[prior_child, config]);
            if !prior.is_null() && prior_child.is_null() && config.is_null() && self.keeps_null(&node) {
                return ABSENT.clone();
            }
            self.plan(&node, key.get_or_null(stored), prior_child, config)
        });

        // An equality rule may consider the whole value unchanged even though its children differ.
        if node.has_own_equality() && planned.is_wholly_known() && can_keep() { stored_with_marks() } else { planned }
    }

    /// Plans a value that the configuration omits.
    fn plan_omitted(self, node: &SchemaNode<'_>, stored: &Value, prior: &Value) -> Value {
        // Only attributes can be computed. Any other value must stay as configured.
        if node.attribute.is_none() {
            return ABSENT.clone();
        }
        if let Some(default) = node.default_value() {
            return self.plan(node, stored, prior, &default);
        }

        // Nothing will fill in the value. Keep a stored empty value if the schema treats it as absent, to avoid a diff.
        if !node.is_chosen_at_apply() {
            return if node.treats_as_absent(stored) { stored.clone() } else { ABSENT.clone() };
        }

        // A value that is chosen during apply can only change if the script is called.
        if !self.applies {
            return stored.clone();
        }

        self.stable_parts(node, &visible_part(node, stored, prior))
    }

    /// Returns `true` if an omitted field that is null in an existing object stays null.
    fn keeps_null(self, node: &SchemaNode<'_>) -> bool {
        let is_stable = self.trusts_nulls && node.is_stable && node.is_server_chosen() && !node.is_required_output();
        // Do not store the default of an unreadable prop, because an imported object may have a different value.
        let has_default =
            node.default_value().is_some() || (self.omits_unreadable && node.default_function().is_some());
        is_stable || (node.is_unreadable() && has_default)
    }

    /// Returns the parts of a server-chosen value that an update cannot change. The rest is unknown.
    fn stable_parts(self, node: &SchemaNode<'_>, prior: &Value) -> Value {
        if prior.is_null() {
            return unknown_value();
        }
        if node.is_preserved_on_update() {
            return prior.clone();
        }

        // An object that is not stable as a whole may still have stable attributes.
        let Some(Shape::Object(properties)) = node.shape else { return unknown_value() };

        let object = Value::object(properties.iter().map(|property| {
            let key = ChildKey::Field(property.script.clone());
            let child = node.child(&key, &[prior]);
            let prior_child = key.get_or_null(prior);

            let stays_null = prior_child.is_null() && self.keeps_null(&child);
            let value = if stays_null { prior_child.clone() } else { self.stable_parts(&child, prior_child) };
            (property.script.clone(), value)
        }));

        if object.children().any(Value::is_known) { object } else { unknown_value() }
    }
}

impl Comparator<'_> {
    /// Returns the paths of the top-level attributes whose prior values do not satisfy the configuration.
    pub(crate) fn edited_paths(self, root: &SchemaNode<'_>, prior: &Value, config: &Value) -> Vec<Path> {
        let edited_path = |key: ChildKey| {
            let child = root.child(&key, &[prior, config]);
            let attribute = child.attribute?;

            let is_edited = !self.satisfies(&child, key.get_or_null(prior), key.get_or_null(config));
            is_edited.then(|| Path::root().attribute(attribute.terraform.clone()))
        };

        if self.satisfies(root, prior, config) {
            return Vec::new();
        }
        root.keys(&[]).into_iter().filter_map(edited_path).collect()
    }

    /// Returns the paths of the changed attributes that force a replacement.
    ///
    /// Paths do not descend into collections, because elements may be added or removed.
    pub(crate) fn replace_paths(self, node: &SchemaNode<'_>, prior: &Value, config: &Value) -> Vec<Path> {
        if !self.requires_replace(node, prior, config) {
            return Vec::new();
        }

        // Paths are relative to `node`, so the root path refers to this value as a whole.
        if !matches!(node.shape, Some(Shape::Object(_))) || prior.is_null() || config.as_entries().is_none() {
            return vec![Path::root()];
        }

        let mut paths = Vec::new();
        for key in node.keys(&[]) {
            let child = node.child(&key, &[prior, config]);
            let Some(attribute) = child.attribute else { continue };

            let parent = Path::root().attribute(attribute.terraform.clone());
            for path in self.replace_paths(&child, key.get_or_null(prior), key.get_or_null(config)) {
                paths.push(path.steps().iter().cloned().fold(parent.clone(), Path::then));
            }
        }

        // If no single attribute explains the replacement, report the object itself.
        if paths.is_empty() { vec![Path::root()] } else { paths }
    }
}

fn unknown_value() -> Value {
    Value::unknown(Type::Dynamic)
}

/// Returns an object of the node's type whose attributes are all unknown.
fn unknown_attributes(node: &SchemaNode<'_>) -> Option<Value> {
    let Shape::Object(properties) = node.shape? else { return None };
    let attributes = properties.iter().map(|property| (property.script.clone(), unknown_value()));
    Some(Value::object(attributes))
}

/// Removes the fields of `value` that the server has yet to choose in `planned`. Scripts do not receive them as props.
///
/// Known `x-stable` values are kept, because the script may need them to remove an array element that is being
/// replaced.
pub(in crate::package) fn strip_pending_fields(
    node: &SchemaNode<'_>,
    value: &Value,
    planned: &Value,
    config: &Value,
) -> Value {
    map_children(value, child_keys(&[value]), |key, child| {
        let node = node.child(key, &[value]);
        let planned = key.get_or_null(planned);
        let config = key.get_or_null(config);

        let is_pending = config.is_null() && node.is_server_chosen() && !planned.is_wholly_known();
        let is_stable = node.is_stable && child.is_known();
        if is_pending && !is_stable { ABSENT.clone() } else { strip_pending_fields(&node, child, planned, config) }
    })
}

/// A callback that resolves a server-chosen value from the planned value and the script's returned value, if any.
type OutputResolver<'c> = dyn FnMut(&SchemaNode<'_>, &Value, Option<&Value>) -> Value + 'c;

/// Merges the values that a script returned into the server-chosen positions of a planned object.
pub(in crate::package) fn merge_outputs(
    comparator: Comparator<'_>,
    node: &SchemaNode<'_>,
    planned: &Value,
    config: &Value,
    returned: &Value,
    choose: &mut OutputResolver<'_>,
) -> Value {
    // Match the returned array elements to the planned ones, ignoring the fields that the server has yet to choose.
    let config = with_static_defaults(node, config);
    let configured = strip_pending_fields(node, planned, planned, &config);
    let returned_child = comparator.match_children(node, returned, &configured);

    map_children(planned, node.keys(&[planned]), |key, child| {
        let node = node.child(key, &[planned]);
        let config = key.get_or_null(&config);

        if !config.is_null() {
            // A configured value may still contain server-chosen fields.
            merge_outputs(comparator, &node, child, config, returned_child(key), choose)
        } else if matches!(key, ChildKey::Field(_)) && node.is_server_chosen() {
            resolve_output(&node, child, key.find(returned), choose)
        } else {
            child.clone()
        }
    })
}

/// Resolves a server-chosen value. An object is resolved one attribute at a time, because it can be partly known.
fn resolve_output(
    node: &SchemaNode<'_>,
    planned: &Value,
    returned: Option<&Value>,
    choose: &mut OutputResolver<'_>,
) -> Value {
    if let Some(returned) = returned
        && returned.as_entries().is_some()
        && !planned.is_null()
        && let Some(unknown) = unknown_attributes(node)
    {
        let object = if planned.is_known() { planned } else { &unknown };
        return map_children(object, node.keys(&[]), |key, child| {
            let node = node.child(key, &[returned]);
            resolve_output(&node, child, key.find(returned), choose)
        });
    }

    choose(node, planned, returned)
}

//! The format in which the lifecycle receives and returns an object: its values under the script's own names.
//!
//! The generic resource's attributes include these. A typed resource converts its attributes to them.

use std::sync::LazyLock;

use denobridge_core::cty::{Path, Type, Value};
use denobridge_core::planning::empty_block;
use denobridge_core::schema::{Attribute, Block};
use denobridge_framework::{PlanEdit, PlanModifier, PrivateData};
use serde_json::{Value as Json, json};

use crate::client::{DETECT_WRITE_ONLY_CHANGES, attribute, values};

/// The attribute whose change is a change of the write-only props. It increments unless the user sets it.
pub(crate) const WRITE_ONLY_VERSION: &str = "write_only_props_version";

/// The attributes that hold the script's outputs.
pub(crate) const STATE_ATTRIBUTES: [&str; 2] = ["state", "sensitive_state"];

/// The attribute of a typed resource's object that holds the values which the server chose for omitted props.
pub(crate) const CHOSEN_PROPS: &str = "chosen_props";

static BLOCK: LazyLock<Block> = LazyLock::new(|| {
    let optional = |name: &str, ty| Attribute { optional: true, ..Attribute::new(name, ty) };
    let computed = |name: &str, ty| Attribute { computed: true, ..Attribute::new(name, ty) };

    let attributes = vec![
        optional("props", Type::Dynamic),
        Attribute { write_only: true, ..optional("write_only_props", Type::Dynamic) },
        optional(DETECT_WRITE_ONLY_CHANGES, Type::Bool),
        Attribute { optional: true, ..computed(WRITE_ONLY_VERSION, Type::Number) },
        computed("state", Type::Dynamic),
        Attribute { sensitive: true, ..computed("sensitive_state", Type::Dynamic) },
        computed("id", Type::String),
    ];
    Block { attributes, ..Block::default() }
});

/// Returns an object with `attributes`. The others are null.
pub(crate) fn new<'n>(attributes: impl IntoIterator<Item = (&'n str, Value)>) -> Value {
    attributes.into_iter().fold(empty_block(&BLOCK), |object, (name, value)| object.with_attribute(name, value))
}

/// Returns the value of an object that does not exist.
pub(crate) fn null() -> Value {
    Value::null(BLOCK.implied_type())
}

/// Returns the rule that an object keeps its ID in an update.
pub(crate) fn plan_modifiers() -> Vec<PlanModifier> {
    vec![PlanModifier::KeepState(Path::root().attribute("id"))]
}

/// Starts the plan of an object, as the framework does for a resource.
pub(crate) fn start_plan(config: Value, prior: Value, proposed: Value, private: PrivateData) -> PlanEdit {
    PlanEdit::of(&BLOCK, plan_modifiers(), config, prior, proposed, private)
}

/// Returns an attribute as JSON.
pub(super) fn to_json(object: &Value, name: &str) -> Json {
    values::to_json(attribute(object, name))
}

/// Returns the props to send to the script, or an empty object if none are configured.
pub(super) fn props_json(object: &Value) -> Json {
    match attribute(object, "props") {
        props if props.is_null() => json!({}),
        props => values::to_json(props),
    }
}

/// Returns the write-only props to send to the script, if any are configured.
pub(super) fn write_only_json(config: &Value) -> Option<Json> {
    let props = attribute(config, "write_only_props");
    (!props.is_null()).then(|| values::to_json(props))
}

//! Checks that a plan is valid for its configuration, like Terraform's `objchange.AssertPlanValid`.

use std::sync::Arc;

use super::{Rule, Violation, ViolationCollector};
use crate::cty::{PathStep, Value, ValueKind};
use crate::planning::compare::{get_field, keyed_elements, same_value};
use crate::planning::sensitive::{is_sensitive, mark_sensitive};
use crate::schema::{Attribute, AttributeType, Block, NestedBlock, NestedObject, Nesting};

const UNKNOWN_BLOCK_MESSAGE: &str =
    "element representing nested block must not be unknown itself; set nested attribute values to unknown instead";

/// Checks the planned state of `block` against the prior state and configuration.
///
/// The plan may differ from the configuration only for omitted computed attributes, or by repeating a prior value that
/// is semantically equal. Pass `config` as it was sent, after [`crate::planning::unset_computed_blocks`].
#[must_use]
pub fn plan_result(block: &Block, prior: &Value, config: &Value, planned: &Value) -> Vec<Violation> {
    let mut collector = ViolationCollector::default();
    collector.check_block(block, prior, config, planned);
    collector.violations
}

impl ViolationCollector {
    fn check_block(&mut self, block: &Block, prior: &Value, config: &Value, planned: &Value) {
        if !self.check_existence(Rule::PlanExistence, config, planned) {
            return;
        }

        self.check_attributes(&block.attributes, prior, config, planned);

        for nested in &block.blocks {
            let field = |object: &Value| get_field(object, &nested.name, || nested.implied_type());
            self.with_attribute(&nested.name, |collector| {
                collector.check_nested_block(nested, &field(prior), &field(config), &field(planned))
            });
        }
    }

    /// Reports a violation if exactly one of `config` and `planned` is null. Returns `true` if both are non-null.
    fn check_existence(&mut self, rule: Rule, config: &Value, planned: &Value) -> bool {
        match (config.is_null(), planned.is_null()) {
            (false, true) => self.add(rule, "planned for absence but config wants existence"),
            (true, false) => self.add(rule, "planned for existence but config wants absence"),
            (true, true) => {}
            (false, false) => return true,
        }
        false
    }

    fn check_attributes(&mut self, attributes: &[Attribute], prior: &Value, config: &Value, planned: &Value) {
        for attribute in attributes {
            let field = |object: &Value| get_field(object, &attribute.name, || attribute.implied_type());
            self.with_attribute(&attribute.name, |collector| {
                collector.check_attribute(attribute, &field(prior), &field(config), &field(planned))
            });
        }
    }

    fn check_attribute(&mut self, attribute: &Attribute, prior: &Value, config: &Value, planned: &Value) {
        // A write-only value must never be stored in a plan, even if it is configured.
        if attribute.write_only {
            if !planned.is_null() {
                self.add(Rule::WriteOnly, "planned value for write-only attribute is not null");
            }
            return;
        }

        // The provider may plan the configured value, keep the prior value as its semantic equivalent, or choose any
        // value for a computed attribute that the user has not set or cannot set.
        let repeats_prior = !prior.is_null() && !config.is_null() && same_value(planned, prior);
        let may_compute = attribute.computed && (config.is_null() || !attribute.optional);
        if same_value(planned, config) || repeats_prior || may_compute {
            return;
        }

        // The messages below must not quote a value that may hold a secret.
        let is_secret =
            is_sensitive(attribute) || [prior, config, planned].iter().any(|value| !value.marks_deep().is_empty());

        if config.is_null() && !planned.is_null() {
            let message = if is_secret {
                "sensitive planned value for a non-computed attribute".to_owned()
            } else {
                format!("planned value {planned:?} for a non-computed attribute")
            };
            return self.add(Rule::PlanAttribute, message);
        }

        // A nested attribute may still be valid, because the difference can come from its computed children.
        if let AttributeType::Nested(nested) = &attribute.ty {
            return self.check_nested_attribute(nested, prior, config, planned);
        }

        let message = match (prior.is_null(), is_secret) {
            (true, true) => "sensitive planned value does not match config value".to_owned(),
            (false, true) => "sensitive planned value does not match config value nor prior value".to_owned(),
            (true, false) => format!("planned value {planned:?} does not match config value {config:?}"),
            (false, false) => {
                format!("planned value {planned:?} does not match config value {config:?} nor prior value {prior:?}")
            }
        };
        self.add(Rule::PlanAttribute, message);
    }

    /// Checks [`Rule::PlanNestedAttribute`].
    fn check_nested_attribute(&mut self, nested: &NestedObject, prior: &Value, config: &Value, planned: &Value) {
        const RULE: Rule = Rule::PlanNestedAttribute;

        if !self.check_existence(RULE, config, planned) {
            return;
        }
        if !planned.is_known() {
            return self.add(RULE, "planned unknown for configured value");
        }

        match nested.nesting {
            Nesting::Single | Nesting::Group => self.check_attributes(&nested.attributes, prior, config, planned),
            Nesting::List | Nesting::Map => {
                // Elements are paired by index or key, so the counts and keys must match first.
                if !self.check_count(RULE, config, planned) {
                    return;
                }
                if nested.nesting == Nesting::Map && !self.check_keys("map key", RULE, config, planned) {
                    return;
                }

                for (step, planned) in keyed_elements(planned) {
                    let prior = matching_element(prior, &step);
                    let config = matching_element(config, &step);
                    self.with_step(step, |collector| {
                        collector.check_attributes(&nested.attributes, &prior, &config, planned);
                    });
                }
            }
            // Set elements cannot be correlated, so check only their count, allowing for unknown elements that may
            // merge.
            Nesting::Set => {
                let (planned_min, planned_max) = length_bounds(planned);
                let (config_min, config_max) = length_bounds(config);
                if config.is_known() && (config_max < planned_min || config_min > planned_max) {
                    self.report_count_mismatch(RULE, config, planned);
                }
            }
        }
    }

    fn check_count(&mut self, rule: Rule, config: &Value, planned: &Value) -> bool {
        if config.is_known() && element_count(config) == element_count(planned) {
            return true;
        }

        self.report_count_mismatch(rule, config, planned);
        false
    }

    fn report_count_mismatch(&mut self, rule: Rule, config: &Value, planned: &Value) {
        let format_count =
            |value: &Value| if value.is_known() { element_count(value).to_string() } else { "unknown".to_owned() };
        let planned = format_count(planned);
        let config = format_count(config);

        let subject = if rule == Rule::PlanBlock { "block count" } else { "count" };
        self.add(rule, format!("{subject} in plan ({planned}) disagrees with count in config ({config})"));
    }

    fn check_keys(&mut self, label: &str, rule: Rule, config: &Value, planned: &Value) -> bool {
        let Some(config) = config.as_entries() else { return false };
        let Some(planned) = planned.as_entries() else { return false };

        let violations_before = self.violations.len();
        for key in planned.keys().filter(|key| !config.contains_key(*key)) {
            self.add(rule, format!("{label} {key:?} from plan is not present in config"));
        }
        for key in config.keys().filter(|key| !planned.contains_key(*key)) {
            self.add(rule, format!("{label} {key:?} from config is not present in plan"));
        }

        self.violations.len() == violations_before
    }

    /// Checks [`Rule::PlanBlock`].
    fn check_nested_block(&mut self, nested: &NestedBlock, prior: &Value, config: &Value, planned: &Value) {
        const RULE: Rule = Rule::PlanBlock;

        if planned.is_null() && nested.nesting != Nesting::Single {
            let mode = nesting_name(nested.nesting);
            let message = format!(
                "attribute representing a {mode} of nested blocks must be empty to indicate no blocks, not null"
            );
            return self.add(RULE, message);
        }

        if same_value(planned, config) {
            return;
        }

        // A `dynamic` block with an unknown `for_each` is unknown, and must stay unknown in the plan.
        if !config.is_known() {
            let blocks = format_blocks(nested, planned);
            return self.add(RULE, format!("planned value {blocks} for unknown dynamic block"));
        }

        // The provider may plan any value for a computed block that the configuration omits.
        if config.is_null() && nested.block.computed {
            return;
        }
        if !planned.is_known() {
            let kind = if nested.block.computed { "configured" } else { "non-computed" };
            return self.add(RULE, format!("planned unknown value for {kind} block"));
        }

        let is_comparable = match nested.nesting {
            Nesting::Single | Nesting::Group => return self.check_block(&nested.block, prior, config, planned),
            Nesting::List => self.check_count(RULE, config, planned),
            Nesting::Map => self.check_keys("block key", RULE, config, planned),
            // Set elements have no key by which to pair them with the configuration.
            Nesting::Set => false,
        };

        // A block's attributes may be unknown, but the block itself may not. This also applies in sets.
        for (step, planned) in keyed_elements(planned) {
            if !planned.is_known() {
                self.with_step(step, |collector| collector.add(RULE, UNKNOWN_BLOCK_MESSAGE));
            } else if is_comparable {
                let prior = matching_element(prior, &step);
                let config = matching_element(config, &step);
                self.with_step(step, |collector| collector.check_block(&nested.block, &prior, &config, planned));
            }
        }
    }
}

fn format_blocks(nested: &NestedBlock, value: &Value) -> String {
    // Wrap the nested block so that its sensitive attributes can be marked.
    let parent = Block { blocks: vec![nested.clone()], ..Block::default() };
    let object = Value::object([(Arc::clone(&nested.name), value.clone())]);

    match mark_sensitive(&parent, &object).attribute(&nested.name) {
        Some(marked) => format!("{marked:?}"),
        None => String::new(),
    }
}

fn nesting_name(nesting: Nesting) -> &'static str {
    match nesting {
        Nesting::Single => "single",
        Nesting::Group => "group",
        Nesting::List => "list",
        Nesting::Set => "set",
        Nesting::Map => "map",
    }
}

fn element_count(value: &Value) -> usize {
    value.children().count()
}

/// Returns the minimum and maximum final length of a set, whose unknown elements may merge.
fn length_bounds(set: &Value) -> (usize, usize) {
    let max = element_count(set);
    if set.is_wholly_known() { (max, max) } else { (max.min(1), max) }
}

/// Returns the element of `other` at `step`. The result is null if there is none, and unknown if `other` is unknown.
fn matching_element(other: &Value, step: &PathStep) -> Value {
    let element = match (step, other.kind()) {
        (_, ValueKind::Unknown(..)) => return Value::unknown(crate::cty::Type::Dynamic),
        // A map of blocks with dynamic attributes is an object, and the prior and planned representations may differ.
        (PathStep::Key(key) | PathStep::Attribute(key), ValueKind::Map(_, entries) | ValueKind::Object(entries)) => {
            entries.get(key)
        }
        _ => other.step(step),
    };
    element.cloned().unwrap_or_else(|| Value::null(crate::cty::Type::Dynamic))
}

//! Checks that later responses are consistent with the plan, like Terraform's `objchange.AssertObjectCompatible`.

use super::{Rule, Violation, ViolationCollector};
use crate::cty::{PathStep, Refinement, Type, Value, ValueKind};
use crate::planning::Action;
use crate::planning::compare::{get_field, keyed_elements, same_value};
use crate::planning::conformance::type_conforms;
use crate::planning::sensitive::{is_sensitive, mark_sensitive};
use crate::planning::set_index::compatible_candidates;
use crate::schema::{Block, NestedBlock, Nesting};

/// Checks the new state against the plan. Known values must match, and unknown values must satisfy their type and
/// refinements. Terraform skips this check for deletes and for responses with errors.
#[must_use]
pub fn apply_result(block: &Block, planned: &Value, actual: &Value) -> Vec<Violation> {
    let mut checker = CompatibilityChecker { rule: Rule::AppliedAsPlanned, collector: ViolationCollector::default() };
    checker.check_block(block, planned, actual);
    checker.collector.violations
}

/// Checks the apply-time plan against the original. The action must match, except that an update may become a no-op.
/// Known values must not change, and unknown values may become known.
#[must_use]
pub fn final_plan(block: &Block, first: (Action, &Value), last: (Action, &Value)) -> Vec<Violation> {
    let (first_action, first_state) = first;
    let (last_action, last_state) = last;
    let mut checker = CompatibilityChecker { rule: Rule::FinalPlan, collector: ViolationCollector::default() };

    let update_became_noop = first_action == Action::Update && last_action == Action::NoOp;
    if first_action != last_action && !update_became_noop {
        checker.add(format!("the planned action changed from {first_action} to {last_action}"));
    }

    checker.check_block(block, first_state, last_state);
    checker.collector.violations
}

struct CompatibilityChecker {
    rule: Rule,
    collector: ViolationCollector,
}

impl CompatibilityChecker {
    fn add(&mut self, message: impl Into<String>) {
        self.collector.add(self.rule, message);
    }

    fn with_step(&mut self, step: PathStep, check: impl FnOnce(&mut Self)) {
        self.collector.path.push(step);
        check(self);
        self.collector.path.pop();
    }

    /// Runs `check` and returns its violations without recording them.
    fn capture_violations(&mut self, check: impl FnOnce(&mut Self)) -> Vec<Violation> {
        let before = self.collector.violations.len();
        check(self);
        self.collector.violations.split_off(before)
    }

    fn check_block(&mut self, block: &Block, planned: &Value, actual: &Value) {
        let subject = if self.collector.path.is_root() { "root object " } else { "" };
        match (planned.is_null(), actual.is_null()) {
            (true, false) => return self.add(format!("{subject}was absent, but now present")),
            (false, true) => return self.add(format!("{subject}was present, but now absent")),
            (true, true) => return,
            (false, false) => {}
        }

        for attribute in &block.attributes {
            let planned = get_field(planned, &attribute.name, || attribute.implied_type());
            let actual = get_field(actual, &attribute.name, || attribute.implied_type());

            self.with_step(PathStep::Attribute(attribute.name.clone()), |checker| {
                let violations = checker.capture_violations(|checker| checker.check_value(&planned, &actual));
                if violations.is_empty() {
                    return;
                }

                // The detailed violations quote values, so use a generic message if the attribute may hold a secret.
                if is_sensitive(attribute) || !planned.marks_deep().is_empty() || !actual.marks_deep().is_empty() {
                    checker.add("inconsistent values for sensitive attribute");
                } else {
                    checker.collector.violations.extend(violations);
                }
            });
        }

        for nested in &block.blocks {
            let planned = get_field(planned, &nested.name, || nested.implied_type());
            let actual = get_field(actual, &nested.name, || nested.implied_type());

            let step = PathStep::Attribute(nested.name.clone());
            self.with_step(step, |checker| checker.check_nested_block(nested, &planned, &actual));
        }
    }

    fn check_nested_block(&mut self, nested: &NestedBlock, planned: &Value, actual: &Value) {
        // The provider may plan a computed block as unknown. After apply, only a single block may be null.
        if nested.block.computed {
            if actual.is_null() && nested.nesting != Nesting::Single {
                return self.add("null block value after apply");
            }
            if !planned.is_known() {
                return self.check_value(planned, actual);
            }
        }

        if matches!(nested.nesting, Nesting::Single | Nesting::Group) {
            // An unknown planned block stands for any number of blocks, so the actual block may be absent.
            if planned.is_known() || !actual.is_null() {
                self.check_block(&nested.block, planned, actual);
            }
            return;
        }

        let is_comparable = |value: &Value| value.is_known() && !value.is_null();
        if !is_comparable(planned) || !is_comparable(actual) {
            return;
        }

        let planned_count = element_count(planned);
        let actual_count = element_count(actual);
        match nested.nesting {
            Nesting::Set => {
                self.check_set(Some(&nested.block), planned, actual);
                // A set can shrink when unknown elements turn out to be equal, but it cannot grow.
                if planned_count < actual_count {
                    self.add(format!("block set length changed from {planned_count} to {actual_count}"));
                }
            }
            // A map of blocks with dynamic attributes is represented as an object.
            Nesting::Map if matches!(planned.kind(), ValueKind::Object(_)) => {
                self.check_keyed_blocks(nested, planned, actual)
            }
            _ if planned_count != actual_count => {
                self.add(format!("block count changed from {planned_count} to {actual_count}"));
            }
            _ => {
                for (step, planned) in keyed_elements(planned) {
                    if let Some(actual) = actual.step(&step).cloned() {
                        self.with_step(step, |checker| checker.check_block(&nested.block, planned, &actual));
                    }
                }
            }
        }
    }

    /// Checks map blocks with dynamic attributes, which are represented as objects.
    fn check_keyed_blocks(&mut self, nested: &NestedBlock, planned: &Value, actual: &Value) {
        for (step, planned) in keyed_elements(planned) {
            match actual.step(&step).cloned() {
                Some(actual) => self.with_step(step, |checker| checker.check_block(&nested.block, planned, &actual)),
                None => self.add(format!("block key {} has vanished", format_step(&step))),
            }
        }

        for (step, _) in keyed_elements(actual) {
            if planned.step(&step).is_none() {
                self.add(format!("new block key {} has appeared", format_step(&step)));
            }
        }
    }

    fn check_value(&mut self, planned: &Value, actual: &Value) {
        // A planned value without a concrete type allows any result.
        let planned_type = planned.ty();
        if planned_type == Type::Dynamic {
            return;
        }

        let actual_type = actual.ty();
        if !type_conforms(&actual_type, &planned_type) {
            return self.add(format!("wrong final value type: {planned_type} is required, but received {actual_type}"));
        }

        // An unknown value may become any value that satisfies its refinement.
        if let ValueKind::Unknown(_, refinement) = planned.kind() {
            if let Some(refinement) = refinement
                && !satisfies_refinement(refinement, actual)
            {
                self.add(format!("final value {actual:?} does not conform to planning placeholder {planned:?}"));
            }
            return;
        }

        // The planned value is known from here on, so the result must preserve it.
        match (planned.is_null(), actual.is_null()) {
            (true, true) => return,
            (false, true) => return self.add(format!("was {planned:?}, but now null")),
            (true, false) => return self.add(format!("was null, but now {actual:?}")),
            (false, false) => {}
        }

        if !actual.is_known() {
            return self.add("was known, but now unknown");
        }

        match planned.kind() {
            ValueKind::List(..) | ValueKind::Map(..) | ValueKind::Tuple(_) | ValueKind::Object(_) => {
                self.check_entries(planned, actual);
            }
            ValueKind::Set(..) => {
                self.check_set(None, planned, actual);
                // A set can shrink when unknown elements turn out to be equal, but it cannot grow.
                if element_count(planned) < element_count(actual) {
                    self.add(format!("length changed from {} to {}", element_count(planned), element_count(actual)));
                }
            }
            _ if same_value(planned, actual) => {}
            _ => self.add(format!("was {planned:?}, but now {actual:?}")),
        }
    }

    fn check_entries(&mut self, planned: &Value, actual: &Value) {
        for (step, planned) in keyed_elements(planned) {
            match actual.step(&step).cloned() {
                Some(actual) => self.with_step(step, |checker| checker.check_value(planned, &actual)),
                None => self.add(format!("element {} has vanished", format_step(&step))),
            }
        }

        for (step, _) in keyed_elements(actual) {
            if planned.step(&step).is_none() {
                self.add(format!("new element {} has appeared", format_step(&step)));
            }
        }
    }

    /// Checks that each element of either set has a compatible counterpart in the other, since sets have no keys.
    ///
    /// For a set of blocks, `block` is the schema of the elements.
    fn check_set(&mut self, block: Option<&Block>, planned: &Value, actual: &Value) {
        let planned: Vec<_> = planned.children().collect();
        let actual: Vec<_> = actual.children().collect();

        // Compare by position first. Only the elements that fail this comparison need a search for their counterpart.
        let matches_by_index: Vec<_> =
            planned.iter().zip(&actual).map(|(planned, actual)| self.is_compatible(block, planned, actual)).collect();
        if planned.len() == actual.len() && !matches_by_index.contains(&false) {
            return;
        }

        let is_displaced = |(index, _): &(usize, _)| matches_by_index.get(*index) != Some(&true);
        let redact = |element: &Value| match block {
            Some(block) => mark_sensitive(block, element),
            None => element.clone(),
        };

        let candidates = compatible_candidates(block, &planned, &actual);
        let violations_before = self.collector.violations.len();
        for (index, element) in planned.iter().enumerate().filter(is_displaced) {
            if !candidates.of(index).any(|candidate| self.is_compatible(block, element, actual[candidate])) {
                let element = redact(element);
                self.add(format!("planned set element {element:?} does not correlate with any element in actual"));
            }
        }

        // The reverse check would report the same mismatch.
        if self.collector.violations.len() > violations_before {
            return;
        }

        let candidates = candidates.reversed();
        for (index, element) in actual.iter().enumerate().filter(is_displaced) {
            if !candidates.of(index).any(|candidate| self.is_compatible(block, planned[candidate], element)) {
                let element = redact(element);
                self.add(format!("actual set element {element:?} does not correlate with any element in plan"));
            }
        }
    }

    fn is_compatible(&mut self, block: Option<&Block>, planned: &Value, actual: &Value) -> bool {
        #[cfg(test)]
        crate::planning::tests::sets::count_comparison();

        let violations = self.capture_violations(|checker| match block {
            Some(block) => checker.check_block(block, planned, actual),
            None => checker.check_value(planned, actual),
        });
        violations.is_empty()
    }
}

fn element_count(value: &Value) -> usize {
    value.children().count()
}

fn format_step(step: &PathStep) -> String {
    match step {
        PathStep::Attribute(name) | PathStep::Key(name) => format!("{name:?}"),
        PathStep::Index(index) => index.to_string(),
        PathStep::Element(_) => "of the set".to_owned(),
    }
}

/// Returns `true` if a value can satisfy a refinement. An unknown value always can.
fn satisfies_refinement(refinement: &Refinement, actual: &Value) -> bool {
    if !actual.is_known() {
        return true;
    }
    if actual.is_null() {
        return !refinement.not_null;
    }

    if let Some(prefix) = &refinement.string_prefix
        && let Some(text) = actual.as_str()
        && !text.starts_with(&**prefix)
    {
        return false;
    }

    if let Some(number) = actual.as_number() {
        if let Some((min, inclusive)) = &refinement.number_min
            && (number < min || (number == min && !inclusive))
        {
            return false;
        }
        if let Some((max, inclusive)) = &refinement.number_max
            && (number > max || (number == max && !inclusive))
        {
            return false;
        }
    }

    satisfies_length_bounds(refinement, actual)
}

fn satisfies_length_bounds(refinement: &Refinement, actual: &Value) -> bool {
    if !matches!(actual.kind(), ValueKind::List(..) | ValueKind::Set(..) | ValueKind::Map(..)) {
        return true;
    }

    // Unknown elements of a set may still turn out to be equal.
    let may_shrink = matches!(actual.kind(), ValueKind::Set(..)) && !actual.is_wholly_known();
    let max_len = element_count(actual) as u64;
    let min_len = if may_shrink { max_len.min(1) } else { max_len };

    refinement.length_min.is_none_or(|bound| max_len >= bound)
        && refinement.length_max.is_none_or(|bound| min_len <= bound)
}

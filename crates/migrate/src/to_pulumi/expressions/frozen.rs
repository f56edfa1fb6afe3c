//! Records frozen arguments: those that no longer follow all inputs of their original expression.
//!
//! The summary lists every such argument. A comment only marks a value that the program has in place of an expression.

use std::sync::Arc;

use super::config_keys::format_step;
use super::{ExpressionBuilder, InputPath};
use crate::terraform::evaluation::{Form, Inputs, SourceKind, Term};
use crate::terraform::location::{Excerpt, Origin};
use crate::terraform::origins::Selector;
use crate::to_pulumi::data_sources::block_address;

const MAX_QUOTED_CHARACTERS: usize = 160;

#[derive(Default)]
pub(in crate::to_pulumi) struct FrozenArgument {
    pub inputs: Inputs,
    /// Whether the program reads the value from a file, so that only the path is frozen.
    pub reads_file: bool,
    values: Vec<FrozenValue>,
}

struct FrozenValue {
    /// The attribute path, which starts with the argument.
    path: Vec<Selector>,
    origin: Option<Arc<Origin>>,
}

impl ExpressionBuilder<'_> {
    fn frozen_argument(&mut self, inputs: &Inputs, at: &InputPath) -> &mut FrozenArgument {
        let argument = self.owner.frozen.entry(at.argument.clone()).or_default();
        argument.inputs.add(inputs);
        argument.inputs.is_secret |= at.is_secret;
        argument
    }

    /// Records that the program has a fixed value in place of `term`.
    pub(super) fn freeze_value(&mut self, term: &Term, inputs: &Inputs, at: &InputPath) {
        let origin = first_origin(term);
        let values = &mut self.frozen_argument(inputs, at).values;

        // The parts that one expression has produced count as one value, at their common path.
        let identity = origin.as_ref().map(Arc::as_ptr);
        if let Some(known) = values.iter_mut().find(|known| known.origin.as_ref().map(Arc::as_ptr) == identity) {
            let shared = known.path.iter().zip(&at.selectors).take_while(|(left, right)| left == right).count();
            known.path.truncate(shared);
        } else {
            values.push(FrozenValue { path: at.selectors.clone(), origin });
        }
    }

    /// Records the resources, data sources and modules that a fixed value was computed from.
    pub(super) fn add_copied_blocks(&mut self, inputs: &Inputs) {
        let blocks = inputs.uses.iter().filter(|used| !used.is_shape).filter_map(|used| match &used.source {
            SourceKind::Resource(address) => Some(address.block_address()),
            SourceKind::Data(address) => Some(block_address(address)),
            SourceKind::Variable(_) => None,
        });
        self.owner.copied_blocks.extend(blocks);

        // A module that is passed to a function as a whole has a name, but no uses.
        let modules = inputs.names.iter().filter(|name| name.rsplit('.').nth(1) == Some("module"));
        self.owner.copied_blocks.extend(modules.map(ToString::to_string));
    }

    /// Records inputs that only chose a value, or chose to omit it.
    pub(super) fn freeze_choice(&mut self, inputs: &Inputs, at: &InputPath) {
        if !inputs.names.is_empty() {
            self.frozen_argument(inputs, at);
        }
    }

    /// Records that the program lists the elements of a collection instead of computing them. Returns the path for
    /// those elements.
    pub(super) fn freeze_structure(&mut self, term: &Term, at: &InputPath) -> InputPath {
        let inputs = term.shape_inputs();

        // Merging maps only decides which keys exist, whereas a loop can compute the keys themselves.
        let has_computed_keys =
            matches!(term.form, Form::Map(_)) && !term.structure.is_shape_only() && at.lacks_any(&term.structure);

        // An output that lists references stays current, unless stored attributes decided its keys or elements.
        let is_output = self.owner.resource == Some(self.resources.len()) && !self.owner.is_call;
        let is_current = is_output
            && has_only_references(term)
            && inputs.uses.iter().all(|used| used.is_shape || matches!(used.source, SourceKind::Variable(_)));

        if !is_current && (matches!(term.form, Form::Computed(_)) || at.lacks_any(&term.frozen) || has_computed_keys) {
            self.freeze_value(term, &inputs, at);
        } else {
            self.freeze_choice(&inputs, at);
        }
        at.explaining(&inputs)
    }

    /// Returns one comment for each frozen value of an argument.
    pub(in crate::to_pulumi) fn describe_frozen(&self, argument: &FrozenArgument) -> Vec<String> {
        let mut comments = Vec::new();
        for FrozenValue { path, origin } in &argument.values {
            // The elements of a set, and a block that cannot repeat, have no index.
            let steps: String = path.iter().filter(|step| **step != Selector::Element).map(format_step).collect();

            let comment =
                self.describe_origin(steps.trim_start_matches('.'), origin.as_deref(), argument.inputs.is_secret);
            if !comments.contains(&comment) {
                comments.push(comment);
            }
        }
        comments
    }

    /// Returns the comment for a frozen value. If the value `is_secret`, its expression is quoted without literals.
    pub(in crate::to_pulumi) fn describe_origin(&self, name: &str, origin: Option<&Origin>, is_secret: bool) -> String {
        let Some(Excerpt { code, location }) = origin.map(Origin::excerpt) else {
            return format!("Frozen: {name} has its stored value");
        };
        let Some(code) = code else { return format!("Frozen: {name} ({location})") };

        let quote = abbreviate(code, is_secret || self.secrets.parts.contains(code));
        format!("Frozen: {name} used {} ({location})", self.secrets.parts.mask(&quote))
    }
}

fn has_only_references(term: &Term) -> bool {
    term.has_reads() && (matches!(term.form, Form::Template(_)) || term.children().into_iter().all(has_only_references))
}

/// Returns the first source expression in `term` or its children, since a type conversion has none of its own.
fn first_origin(term: &Term) -> Option<Arc<Origin>> {
    term.origin.clone().or_else(|| term.children().into_iter().find_map(first_origin))
}

/// Returns the start of an expression, on one line.
fn abbreviate(source: &str, hides_literals: bool) -> String {
    let line = source.split_whitespace().collect::<Vec<_>>().join(" ");

    // To hide literals, cut the line at the first quote or heredoc marker.
    let first_literal = if hides_literals { line.find(['"', '<']) } else { None };
    let limit = line.char_indices().nth(MAX_QUOTED_CHARACTERS).map(|(offset, _)| offset);
    match first_literal.into_iter().chain(limit).min() {
        Some(end) => format!("{}...", &line[..end]),
        None => line,
    }
}

//! Evaluates operators, traversals, loops and templates.

use std::collections::BTreeMap;
use std::sync::Arc;

use hcl_edit::expr::{
    BinaryOperator, Conditional, Expression, ForExpr, Object, ObjectKey, Traversal, TraversalOperator, UnaryOperator,
};
use hcl_edit::template::{Directive, Element, Strip};
use serde_json::Value as Json;

use super::Evaluator;
use super::exposure::{Exposure, KeyAccess};
use super::inputs::Inputs;
use super::names::Scope;
use super::term::{Form, Term};
use crate::terraform::location::Origin;
use crate::terraform::origins::Selector;
use crate::terraform::syntax::expression_source;

/// The maximum nesting depth. Deeper expressions evaluate to unknown.
const MAX_DEPTH: usize = 120;

impl Evaluator<'_> {
    pub(super) fn evaluate(&mut self, scope: &Scope, expression: &Expression) -> Term {
        if self.depth >= MAX_DEPTH {
            // The unevaluated expression could read a secret, so treat the result as one.
            return Term::unknown().depending_on(&Inputs { is_secret: true, ..Inputs::default() });
        }

        self.depth += 1;
        let mut term = self.evaluate_form(scope, expression);
        self.depth -= 1;

        // Record the source text of a value that the generated code may replace with a constant. A plain reference such
        // as `local.name` keeps the source text of the expression that it refers to.
        let is_alias =
            matches!(expression, Expression::Traversal(_) | Expression::Variable(_)) && term.origin.is_some();
        let is_unexplained = |part: &Term| matches!(part.form, Form::Computed(_)) && part.origin.is_none();
        let has_directive = matches!(&term.form, Form::Template(parts) if parts.iter().any(is_unexplained));
        let may_freeze = matches!(term.form, Form::Computed(_)) || has_directive || !term.own_inputs().names.is_empty();
        if may_freeze
            && !is_alias
            && let Some(definition) = self.definition.clone()
        {
            let origin = Origin { source: expression_source(expression), definition, inner: term.origin.take() };
            term.origin = Some(Arc::new(origin));
        }
        term
    }

    fn evaluate_form(&mut self, scope: &Scope, expression: &Expression) -> Term {
        match expression {
            Expression::Null(_) => Term::constant(Json::Null),
            Expression::Bool(flag) => Term::constant(*flag.value()),
            Expression::Number(number) => match number.value().to_string().parse::<Json>() {
                Ok(number) => self.literal(number),
                Err(_) => Term::unknown(),
            },
            Expression::String(text) => self.literal(text.as_str()),
            Expression::Parenthesis(inner) => self.evaluate(scope, inner.inner()),
            Expression::Array(items) => Term::list(items.iter().map(|item| self.evaluate(scope, item)).collect()),
            Expression::Object(entries) => self.object(scope, entries),
            Expression::StringTemplate(template) => match template.as_single_element() {
                // In HCL, `"${x}"` returns `x` itself, without converting it to a string.
                Some(Element::Interpolation(interpolation)) => self.evaluate(scope, &interpolation.expr),
                _ => self.template(scope, template.iter()),
            },
            Expression::HeredocTemplate(heredoc) => self.template(scope, heredoc.template.iter()),
            Expression::Variable(name) => scope.get(name.as_str()).cloned().unwrap_or_else(Term::unknown),
            Expression::Conditional(conditional) => self.conditional(scope, conditional),
            Expression::FuncCall(call) => self.call(scope, call),
            Expression::Traversal(traversal) => self.traversal(scope, traversal),
            Expression::ForExpr(iteration) => self.iteration(scope, iteration),
            Expression::UnaryOp(operation) => {
                let operand = self.evaluate(scope, &operation.expr);
                match operation.operator.value() {
                    UnaryOperator::Neg => operate(BinaryOperator::Minus, &Term::constant(0), &operand),
                    UnaryOperator::Not => negate(&operand),
                }
            }
            Expression::BinaryOp(operation) => {
                let left = self.evaluate(scope, &operation.lhs_expr);
                let right = self.evaluate(scope, &operation.rhs_expr);
                operate(*operation.operator.value(), &left, &right)
            }
        }
    }

    fn object(&mut self, scope: &Scope, entries: &Object) -> Term {
        let mut pairs = Vec::new();
        for (key, value) in entries {
            let key = match key {
                ObjectKey::Ident(name) => self.literal(name.as_str()),
                ObjectKey::Expression(key) => self.evaluate(scope, key),
            };
            let value = self.evaluate(scope, value.expr());
            let value = self.protect_credentials(value, &key.text().unwrap_or_default());
            pairs.push((key, value));
        }
        self.protect_credentials(collect_map(&pairs), "")
    }

    fn conditional(&mut self, scope: &Scope, conditional: &Conditional) -> Term {
        let Conditional { cond_expr, true_expr, false_expr, .. } = conditional;
        let condition = self.evaluate(scope, cond_expr);

        match condition.parse() {
            Some(is_true) => {
                let branch = if is_true { true_expr } else { false_expr };
                self.evaluate(scope, branch).depending_on(&selecting(&condition))
            }
            None if matches!(condition.form, Form::Error) => condition,
            None => {
                let if_true = self.evaluate(scope, true_expr);
                let if_false = self.evaluate(scope, false_expr);
                Term::computed(None, [&condition, &if_true, &if_false])
            }
        }
    }

    fn traversal(&mut self, scope: &Scope, traversal: &Traversal) -> Term {
        let operators: Vec<_> = traversal.operators.iter().map(|operator| operator.value()).collect();
        let attributes = operators.iter().map_while(|operator| match operator {
            TraversalOperator::GetAttr(name) => Some(name.as_str()),
            _ => None,
        });

        // Unless the root is a local binding, the first attributes are part of its name, as in `data.TYPE.NAME`.
        let (start, consumed) = match traversal.expr.as_variable() {
            Some(root) if scope.get(root).is_none() => {
                self.resolve(&scope.module, root, &attributes.collect::<Vec<_>>())
            }
            _ => (self.evaluate(scope, &traversal.expr), 0),
        };
        self.traverse(scope, start, &operators[consumed..])
    }

    fn traverse(&mut self, scope: &Scope, value: Term, operators: &[&TraversalOperator]) -> Term {
        let Some((operator, mut rest)) = operators.split_first() else { return value };

        let selected = match operator {
            TraversalOperator::GetAttr(name) => self.index(&value, &Term::constant(name.as_str())),
            TraversalOperator::LegacyIndex(index) => self.index(&value, &Term::constant(*index.value())),
            TraversalOperator::Index(key) => {
                let key = self.evaluate(scope, key);
                self.index(&value, &key)
            }
            TraversalOperator::FullSplat(_) => self.splat(scope, &value, std::mem::take(&mut rest)),
            TraversalOperator::AttrSplat(_) => {
                // Unlike `[*]`, a `.*` splat applies only the operators before the next index to each element.
                let splat_length = rest.iter().take_while(|next| !matches!(next, TraversalOperator::Index(_))).count();
                let items = self.splat(scope, &value, &rest[..splat_length]);
                rest = &rest[splat_length..];
                items
            }
        };
        self.traverse(scope, selected, rest)
    }

    pub(super) fn index(&mut self, collection: &Term, key: &Term) -> Term {
        let Some(name) = key.text() else {
            return Term::first_error([collection, key]).unwrap_or_else(|| Term::computed(None, [collection, key]));
        };

        let selected = match (&collection.form, name.parse()) {
            (Form::Module(module), _) => self.output(module, &name).inside(collection),
            (_, Ok(index)) if collection.is_sequence() => collection.select(&Selector::Index(index)),
            _ => collection.entry(&name, KeyAccess::Given(key.inputs().exposure)),
        };
        selected.depending_on(&selecting(key))
    }

    fn splat(&mut self, scope: &Scope, value: &Term, operators: &[&TraversalOperator]) -> Term {
        if value.is_unknown() {
            return Term::first_error([value]).unwrap_or_else(|| Term::computed(None, [value]));
        }

        // A splat treats null as an empty list, and any other single value as a list of one element.
        let (items, structure) = match value.items() {
            Some(items) => (items, value.shape_inputs()),
            None if value.is_null() => (Vec::new(), value.own_inputs()),
            None => (vec![value.clone()], Inputs::default()),
        };

        let results = items.into_iter().map(|item| self.traverse(scope, item, operators)).collect();
        Term { structure, ..Term::list(results) }
    }

    fn iteration(&mut self, scope: &Scope, iteration: &ForExpr) -> Term {
        let collection = self.evaluate(scope, &iteration.intro.collection_expr);
        if matches!(collection.form, Form::Error) || collection.is_null() {
            return Term::from(Form::Error).depending_on(&collection.inputs());
        }

        // If the collection is unknown, evaluate the body once with unknown values to find its inputs.
        let elements = collection.pairs();
        let mut is_known = elements.is_some() && !iteration.grouping;
        let mut structure = collection.shape_inputs();
        let mut results = Vec::new();

        for (key, value) in elements.unwrap_or_else(|| vec![(Term::unknown(), Term::unknown())]) {
            let mut scope = scope.clone().with(iteration.intro.value_var.as_str(), value);
            if let Some(name) = &iteration.intro.key_var {
                scope = scope.with(name.as_str(), key);
            }

            // The filter decides which elements exist, so an unknown condition makes the whole result unknown.
            if let Some(filter) = &iteration.cond {
                let condition = self.evaluate(&scope, &filter.expr);
                structure.add(&selecting(&condition));
                match condition.parse() {
                    Some(true) => {}
                    Some(false) => continue,
                    None => is_known = false,
                }
            }

            let key = match &iteration.key_expr {
                Some(key) => self.evaluate(&scope, key),
                // A list has no keys, so this is only a placeholder.
                None => Term::unknown(),
            };
            results.push((key, self.evaluate(&scope, &iteration.value_expr)));
        }

        if !is_known {
            let operands = results.iter().flat_map(|(key, value)| [key, value]);
            let result = Term::computed(None, operands.chain([&collection])).depending_on(&structure);
            return Term { origin: collection.origin, ..result };
        }

        if iteration.key_expr.is_some() {
            let mut map = collect_map(&results);
            map.structure.add(&Inputs { exposure: Exposure::Code, ..structure });
            return map;
        }

        let values = results.into_iter().map(|(_, value)| value).collect();
        Term { origin: collection.origin, ..Term::list(values) }.depending_on(&structure.into_choice())
    }

    /// Evaluates a template. Directives such as `%{ if }` and `~` strip markers are not supported, so their results are
    /// unknown and must be taken from the state.
    pub(super) fn template<'e>(&mut self, scope: &Scope, elements: impl Iterator<Item = &'e Element>) -> Term {
        let mut parts = Vec::new();
        let mut strips = false;

        for element in elements {
            parts.push(match element {
                Element::Literal(text) => self.literal(text.as_str()),
                Element::Interpolation(inner) => {
                    strips |= inner.strip != Strip::None;
                    self.evaluate(scope, &inner.expr)
                }
                Element::Directive(directive) => Term::computed(None, &self.directive_operands(scope, directive)),
            });
        }

        if strips { Term::computed(None, &parts) } else { Term::template(parts) }
    }

    fn directive_operands(&mut self, scope: &Scope, directive: &Directive) -> Vec<Term> {
        // The directive is not executed. To find its inputs, evaluate both branches of an `if`, and the body of a `for`
        // once with an unknown element.
        let mut body_scope = scope.clone();
        let mut elements = Vec::new();
        let expression = match directive {
            Directive::If(branch) => {
                elements.extend(branch.if_expr.template.iter());
                if let Some(else_expr) = &branch.else_expr {
                    elements.extend(else_expr.template.iter());
                }
                &branch.if_expr.cond_expr
            }
            Directive::For(iteration) => {
                elements.extend(iteration.for_expr.template.iter());
                body_scope = body_scope.with(iteration.for_expr.value_var.as_str(), Term::unknown());
                &iteration.for_expr.collection_expr
            }
        };

        let mut operands = vec![self.evaluate(scope, expression)];

        for element in elements {
            operands.push(self.template(&body_scope, std::iter::once(element)));
        }
        operands
    }
}

/// Returns the inputs of a term that selects between values. A secret selector does not make the selected value secret.
pub(super) fn selecting(term: &Term) -> Inputs {
    term.inputs().into_choice()
}

/// Returns the inputs that decide whether a value is null. For a non-null value, only the frozen inputs count, since
/// a value that the generated program reads cannot become null.
pub(super) fn deciding_null(term: &Term) -> Inputs {
    if term.is_null() { selecting(term) } else { term.frozen.clone().into_choice() }
}

/// Returns the inputs that decide whether a string is empty. An attribute such as an ID never becomes empty.
pub(super) fn deciding_empty(term: &Term) -> Inputs {
    let inputs = selecting(term);
    // A template with non-empty literal text stays non-empty, whatever the values of its variables.
    let has_constant =
        term.template_parts().iter().any(|part| matches!(&part.form, Form::Constant(text) if text != ""));
    let may_change = term.text().is_some_and(|text| text.is_empty()) || (inputs.has_variable() && !has_constant);

    if may_change { inputs } else { deciding_null(term) }
}

pub(super) fn collect_map(pairs: &[(Term, Term)]) -> Term {
    let mut structure = Inputs::default();
    let mut entries = BTreeMap::new();

    for (key, value) in pairs {
        let Some(name) = key.text() else {
            return Term::computed(None, pairs.iter().flat_map(|(key, value)| [key, value]));
        };
        structure.add(&key.inputs());
        entries.insert(name, value.clone());
    }
    Term { structure, ..Term::map(entries) }
}

fn negate(operand: &Term) -> Term {
    match operand.parse::<bool>() {
        Some(flag) => Term::constant(!flag).depending_on(&selecting(operand)),
        None => Term::first_error([operand]).unwrap_or_else(|| Term::computed(None, [operand])),
    }
}

fn operate(operator: BinaryOperator, left: &Term, right: &Term) -> Term {
    let result = match operator {
        BinaryOperator::And => short_circuit(false, left, right),
        BinaryOperator::Or => short_circuit(true, left, right),
        BinaryOperator::Eq => equals(left, right),
        BinaryOperator::NotEq => equals(left, right).map(|result| negate(&result)),
        _ => calculate(operator, left, right).map(|result| Term::computed(Some(result), [left, right])),
    };
    result.or_else(|| Term::first_error([left, right])).unwrap_or_else(|| Term::computed(None, [left, right]))
}

/// Evaluates `&&` or `||`. A single operand that equals `decisive` determines the result.
fn short_circuit(decisive: bool, left: &Term, right: &Term) -> Option<Term> {
    // If both operands are decisive, depend only on the one with fewer inputs.
    let deciding = [left, right].into_iter().filter(|operand| operand.parse() == Some(decisive));
    if let Some(inputs) = deciding.map(selecting).min_by_key(|inputs| inputs.names.len()) {
        return Some(Term::constant(decisive).depending_on(&inputs));
    }

    // Neither operand is decisive, so both must be known, in which case they are equal.
    let result = left.parse::<bool>().and(right.parse::<bool>())?;
    Some(Term::constant(result).depending_on(&selecting(left)).depending_on(&selecting(right)))
}

fn equals(left: &Term, right: &Term) -> Option<Term> {
    let result = |holds: bool, inputs: fn(&Term) -> Inputs| {
        Some(Term::constant(holds).depending_on(&inputs(left)).depending_on(&inputs(right)))
    };

    if left.is_unknown() || right.is_unknown() {
        return None;
    }
    if left.is_null() || right.is_null() {
        return result(left.is_null() == right.is_null(), deciding_null);
    }

    match (left.value()?, right.value()?) {
        // Terraform also compares the types of collections. Terms do not track types, so the result is unknown.
        (Json::Array(_), Json::Array(_)) | (Json::Object(_), Json::Object(_)) => None,
        (Json::Number(left), Json::Number(right)) => result(left.as_f64() == right.as_f64(), selecting),
        (left, right) if left == "" || right == "" => result(left == right, deciding_empty),
        (left, right) => result(left == right, selecting),
    }
}

fn calculate(operator: BinaryOperator, left: &Term, right: &Term) -> Option<Json> {
    let left: i64 = left.parse()?;
    let right: i64 = right.parse()?;

    Some(match operator {
        BinaryOperator::Less => (left < right).into(),
        BinaryOperator::LessEq => (left <= right).into(),
        BinaryOperator::Greater => (left > right).into(),
        BinaryOperator::GreaterEq => (left >= right).into(),
        BinaryOperator::Plus => left.checked_add(right)?.into(),
        BinaryOperator::Minus => left.checked_sub(right)?.into(),
        BinaryOperator::Mul => left.checked_mul(right)?.into(),
        BinaryOperator::Mod => left.checked_rem(right)?.into(),
        _ => return None,
    })
}

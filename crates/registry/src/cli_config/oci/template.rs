//! Evaluates `repository_template`, an HCL 2 template over the parts of a provider address.

use hcl_edit::expr::{BinaryOperator, Expression, ObjectKey, Traversal, TraversalOperator, UnaryOperator};
use hcl_edit::template::{Directive, Element, Template};
use hcl_edit::visit::{Visit, visit_expr};

use super::Repository;
use crate::address::ProviderAddress;

const VARIABLES: [&str; 3] = ["hostname", "namespace", "type"];

/// A `repository_template`. It is only validated when used, so an invalid template does not affect excluded providers.
#[derive(Clone, Debug)]
pub(crate) struct RepositoryTemplate {
    pub(in crate::cli_config) text: String,
    /// For the hostname, namespace and type in that order, whether the `include` patterns allow only a single value.
    pub(in crate::cli_config) is_fixed: [bool; 3],
}

impl RepositoryTemplate {
    /// Returns the repository that holds a provider.
    pub(crate) fn resolve_template(&self, address: &ProviderAddress) -> Result<Repository, String> {
        let template = self.text.parse::<Template>().map_err(|error| error.message().to_owned())?;

        // The template must use every address segment that can vary, or different providers would share a repository.
        let mut collector = VariableCollector::default();
        collector.visit_template(&template);
        for (name, is_fixed) in VARIABLES.into_iter().zip(self.is_fixed) {
            if !is_fixed && !collector.variables.iter().any(|variable| variable == name) {
                return Err(format!(
                    "the template must contain ${{{name}}} unless `include` selects exactly one {name}"
                ));
            }
        }

        let repository = render(template.iter(), address)?;
        Repository::parse(&repository)
    }
}

/// The variables that a template refers to.
#[derive(Default)]
struct VariableCollector {
    variables: Vec<String>,
}

impl Visit for VariableCollector {
    fn visit_expr(&mut self, expression: &Expression) {
        if let Some(name) = expression.as_variable() {
            self.variables.push(name.as_str().to_owned());
        }
        visit_expr(self, expression);
    }
}

fn render<'t>(elements: impl Iterator<Item = &'t Element>, address: &ProviderAddress) -> Result<String, String> {
    elements.map(|element| render_element(element, address)).collect()
}

fn render_element(element: &Element, address: &ProviderAddress) -> Result<String, String> {
    match element {
        // An address contains no whitespace, so trimming has the effect of the `~` strip markers.
        Element::Literal(text) => Ok(text.trim().to_owned()),
        Element::Interpolation(interpolation) => evaluate(&interpolation.expr, address),
        Element::Directive(directive) => match &**directive {
            Directive::If(conditional) => {
                if evaluate_condition(&conditional.if_expr.cond_expr, address)? {
                    render(conditional.if_expr.template.iter(), address)
                } else if let Some(else_branch) = &conditional.else_expr {
                    render(else_branch.template.iter(), address)
                } else {
                    Ok(String::new())
                }
            }
            Directive::For(_) => Err("`for` directives are not supported".to_owned()),
        },
    }
}

fn evaluate(expression: &Expression, address: &ProviderAddress) -> Result<String, String> {
    match expression {
        Expression::Variable(name) => match name.as_str() {
            "hostname" => Ok(address.hostname.clone()),
            "namespace" => Ok(address.namespace.clone()),
            "type" => Ok(address.provider_type.clone()),
            name => Err(format!("unknown variable {name:?}; expected one of: {}", VARIABLES.join(", "))),
        },
        Expression::String(text) => Ok(text.as_str().to_owned()),
        Expression::StringTemplate(template) => render(template.iter(), address),
        Expression::Parenthesis(inner) => evaluate(inner.inner(), address),
        Expression::Conditional(conditional) => {
            if evaluate_condition(&conditional.cond_expr, address)? {
                evaluate(&conditional.true_expr, address)
            } else {
                evaluate(&conditional.false_expr, address)
            }
        }
        Expression::Traversal(traversal) => {
            evaluate_index(traversal, address)?.ok_or_else(|| unsupported_expression(expression))
        }
        _ => Err(unsupported_expression(expression)),
    }
}

/// Evaluates `{ KEY = VALUE, … }[INDEX]`. Returns `None` for other traversals.
fn evaluate_index(traversal: &Traversal, address: &ProviderAddress) -> Result<Option<String>, String> {
    let Expression::Object(object) = &traversal.expr else { return Ok(None) };
    let [operator] = traversal.operators.as_slice() else { return Ok(None) };
    let TraversalOperator::Index(index) = operator.value() else { return Ok(None) };

    let index = evaluate(index, address)?;
    for (key, value) in object.iter() {
        let key = match key {
            ObjectKey::Ident(name) => name.as_str().to_owned(),
            ObjectKey::Expression(key) => evaluate(key, address)?,
        };
        if key == index {
            return evaluate(value.expr(), address).map(Some);
        }
    }

    Err(format!("the object has no key {index:?}"))
}

fn evaluate_condition(condition: &Expression, address: &ProviderAddress) -> Result<bool, String> {
    match condition {
        Expression::Parenthesis(inner) => evaluate_condition(inner.inner(), address),
        Expression::UnaryOp(not) if *not.operator == UnaryOperator::Not => Ok(!evaluate_condition(&not.expr, address)?),
        Expression::BinaryOp(operation) => {
            let left = &operation.lhs_expr;
            let right = &operation.rhs_expr;
            match *operation.operator {
                BinaryOperator::Eq => Ok(evaluate(left, address)? == evaluate(right, address)?),
                BinaryOperator::NotEq => Ok(evaluate(left, address)? != evaluate(right, address)?),
                BinaryOperator::And => Ok(evaluate_condition(left, address)? && evaluate_condition(right, address)?),
                BinaryOperator::Or => Ok(evaluate_condition(left, address)? || evaluate_condition(right, address)?),
                _ => Err(unsupported_expression(condition)),
            }
        }
        _ => Err(unsupported_expression(condition)),
    }
}

fn unsupported_expression(expression: &Expression) -> String {
    format!("unsupported expression `{}`", expression.to_string().trim())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn resolve_template(text: &str, is_fixed: [bool; 3]) -> Result<String, String> {
        let template = RepositoryTemplate { text: text.to_owned(), is_fixed };
        template.resolve_template(&ProviderAddress::parse("a.example/acme/x").unwrap()).map(|found| found.to_string())
    }

    #[test]
    fn evaluates_templates() {
        for (text, expected) in [
            ("h:5000/${hostname}/${ namespace }_${type}", "h:5000/a.example/acme_x"),
            ("h/ ${~ type ~} ", "h/x"),
            (r#"h/${ {"b.example": "b", "a.example": "a-${type}"}[hostname] }"#, "h/a-x"),
            (r#"h/${ namespace == "acme" && !(type != "x") ? "ours" : namespace }"#, "h/ours"),
            (r#"h/%{ if type == "y" }one%{ else }two%{ endif }"#, "h/two"),
        ] {
            assert_eq!(resolve_template(text, [true; 3]).as_deref(), Ok(expected), "{text}");
        }
    }

    #[test]
    fn rejects_invalid_templates() {
        for (text, expected) in [
            ("h/${namespace}", "must contain ${type}"),
            ("h/${type}/${name}", "unknown variable \"name\""),
            ("h/${upper(type)}", "unsupported expression `upper(type)`"),
            ("h/${ {a = \"b\"}[type] }", "no key \"x\""),
            ("https://h/${type}", "invalid repository address"),
            ("h/${type}:1.0", "invalid repository address"),
            ("h/../${type}", "invalid repository address"),
            ("${type}", "invalid repository address"),
        ] {
            let error = resolve_template(text, [true, true, false]).unwrap_err();
            assert!(error.contains(expected), "{text}: {error}");
        }
    }
}

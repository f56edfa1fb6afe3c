//! Proves from its source that an argument is set. A conditional or a function call can be null, and proves nothing.

use hcl_edit::expr::{Expression, Traversal, TraversalOperator};
use hcl_edit::structure::Body;

use super::expressions::{MAX_DEPTH, Scope};
use super::sources::nested_name;

impl Scope<'_> {
    /// Returns `true` if `body` sets the argument at `path` in every block.
    pub(super) fn is_configured(&self, body: &Body, path: &[&str]) -> bool {
        let [name, rest @ ..] = path else { return false };
        if let Some(attribute) = body.get_attribute(name) {
            return self.has_field(&attribute.value, rest);
        }

        let mut blocks = body.blocks().filter(|block| nested_name(block) == *name).peekable();
        blocks.peek().is_some()
            && !body.has_blocks("_")
            && blocks.all(|block| block.labels.is_empty() && self.is_configured(&block.body, rest))
    }

    /// Returns `true` if a literal has a value at `path` in every element.
    fn has_field(&self, expression: &Expression, path: &[&str]) -> bool {
        let [name, rest @ ..] = path else { return self.has_value(expression) };

        match expression {
            Expression::Array(items) => !items.is_empty() && items.iter().all(|item| self.has_field(item, path)),
            // A computed key could override the field.
            Expression::Object(fields) if fields.iter().all(|(key, _)| key.is_ident()) => {
                let field = fields.iter().find(|(key, _)| key.as_ident().is_some_and(|key| key.as_str() == *name));
                field.is_some_and(|(_, value)| self.has_field(value.expr(), rest))
            }
            _ => false,
        }
    }

    fn has_value(&self, expression: &Expression) -> bool {
        match expression {
            Expression::String(text) => !text.is_empty(),
            Expression::Array(items) => items.iter().any(|item| self.has_value(item)),
            Expression::Traversal(traversal) if self.depth < MAX_DEPTH => self.refers_to_value(traversal) == Some(true),
            _ => false,
        }
    }

    fn refers_to_value(&self, traversal: &Traversal) -> Option<bool> {
        use TraversalOperator::{GetAttr, Index};

        let root = traversal.expr.as_variable()?.as_str();
        let operators: Vec<_> = traversal.operators.iter().map(|operator| &**operator).collect();

        match (root, operators.as_slice()) {
            ("local", [GetAttr(name)]) => Some(self.enter(self.module).has_value(self.local(name.as_str())?)),
            ("var", [GetAttr(name)]) => {
                let (call, parent) = self.module.split_last()?;
                let call = self.facts.sources.find(parent, "module", &[call])?;
                Some(self.enter(parent).has_value(&call.get_attribute(name.as_str())?.value))
            }
            ("module", [GetAttr(call), GetAttr(name)] | [GetAttr(call), Index(_), GetAttr(name)]) => {
                let child = [self.module, &[call.as_str()]].concat();
                let output = self.facts.sources.find(&child, "output", &[name.as_str()])?;
                Some(self.enter(&child).has_value(&output.get_attribute("value")?.value))
            }
            (_, [GetAttr(name), GetAttr(attribute)] | [GetAttr(name), Index(_), GetAttr(attribute)]) => {
                // A known attribute can be null, which leaves the argument unset.
                let instances = self.facts.unknown_attributes.get(&self.address(&[root, name.as_str()]))?;
                Some(instances.iter().all(|unknown| unknown[attribute.as_str()] == true))
            }
            _ => None,
        }
    }
}

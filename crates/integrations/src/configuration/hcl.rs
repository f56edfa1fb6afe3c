//! Parses HCL in the grammar of Terraform's integrations proposal:
//! `terraform { integrations { integration "name" { … } } }`. The two outer blocks are optional.

use denobridge_core::syntax_hints;
use hcl_edit::expr::{Expression, Object, ObjectKey};
use hcl_edit::structure::{Block, Body, Structure};
use hcl_edit::template::{Element, HeredocTemplate};
use hcl_edit::{Number, Span};

use super::document::{Depth, LineIndex, Table, TableEntry, Value, ValueKind};
use super::error::{ConfigurationErrorKind, ErrorCollector};

/// The optional enclosing blocks, outermost first.
const ENCLOSING_BLOCKS: [&str; 2] = ["terraform", "integrations"];

/// Parses an HCL document into the same tree as the other formats: an `integration` list of tables with a `name`.
pub(super) fn parse(text: &str, errors: &mut ErrorCollector) -> Option<Table> {
    let body = match hcl_edit::parser::parse_body(text) {
        Ok(body) => body,
        Err(error) => {
            let line = error.location().line();
            let message = error.message().to_owned() + &syntax_hints::hint(text, line);
            errors.add(line, ConfigurationErrorKind::Syntax(message));
            return None;
        }
    };

    let mut reader = HclReader { lines: LineIndex::new(text), errors };
    let mut table = Table::default();
    let mut integrations = Vec::new();
    reader.read_top_level(&body, &ENCLOSING_BLOCKS, &mut table, &mut integrations);

    if let Some(first) = integrations.first() {
        let line = first.line;
        let value = Value { line, kind: ValueKind::List(integrations) };
        table.insert(TableEntry { key: "integration".to_owned(), line, value }, errors);
    }
    Some(table)
}

struct HclReader<'f> {
    lines: LineIndex,
    errors: &'f mut ErrorCollector,
}

impl HclReader<'_> {
    fn line_of(&self, node: &impl Span) -> usize {
        let offset = node.span().map_or(0, |span| span.start);
        self.lines.line_at(offset)
    }

    /// Collects the `integration` blocks and top-level settings, descending into the blocks that `wrappers` names.
    fn read_top_level(&mut self, body: &Body, wrappers: &[&str], table: &mut Table, integrations: &mut Vec<Value>) {
        for structure in body {
            let Structure::Block(block) = structure else {
                self.read_structure(structure, Depth::ROOT, table);
                continue;
            };

            match wrappers.iter().position(|name| *name == block.ident.as_str()) {
                Some(_) if !block.labels.is_empty() => {
                    let message = "`terraform` and `integrations` blocks do not accept labels";
                    self.errors.add(self.line_of(&block.ident), ConfigurationErrorKind::Labels(message));
                }
                Some(index) => {
                    // Each wrapper is optional, but can contain only the wrappers that follow it in the list.
                    let remaining = wrappers.get(index + 1..).unwrap_or_default();
                    self.read_top_level(&block.body, remaining, table, integrations);
                }
                None if block.ident.as_str() == "integration" => {
                    if let Some(integration) = self.read_integration(block) {
                        integrations.push(integration);
                    }
                }
                None => self.read_structure(structure, Depth::ROOT, table),
            }
        }
    }

    fn read_integration(&mut self, block: &Block) -> Option<Value> {
        let line = self.line_of(&block.ident);
        let [label] = block.labels.as_slice() else {
            let message = "an `integration` block requires exactly one label: integration \"name\" { … }";
            self.errors.add(line, ConfigurationErrorKind::Labels(message));
            return None;
        };

        let mut table = Table::default();
        let name = Value { line, kind: ValueKind::String(label.as_str().to_owned()) };
        table.insert(TableEntry { key: "name".to_owned(), line, value: name }, self.errors);

        self.read_body(&block.body, Depth::ROOT, &mut table);
        Some(Value { line, kind: ValueKind::Table(table) })
    }

    fn read_body(&mut self, body: &Body, depth: Depth, table: &mut Table) {
        for structure in body {
            self.read_structure(structure, depth, table);
        }
    }

    /// Adds an attribute or an unlabeled block to `table`. A block is another way to write a nested table.
    fn read_structure(&mut self, structure: &Structure, depth: Depth, table: &mut Table) {
        let entry = match structure {
            Structure::Attribute(attribute) => {
                let line = self.line_of(&attribute.key);
                let value = self.read_value(&attribute.value, depth);
                TableEntry { key: attribute.key.as_str().to_owned(), line, value }
            }
            Structure::Block(block) => {
                let line = self.line_of(&block.ident);
                if !block.labels.is_empty() {
                    self.errors.add(line, ConfigurationErrorKind::Labels("only `integration` blocks accept labels"));
                    return;
                }
                let Some(depth) = depth.descend(line, self.errors) else { return };

                let mut inner = Table::default();
                self.read_body(&block.body, depth, &mut inner);
                let value = Value { line, kind: ValueKind::Table(inner) };
                TableEntry { key: block.ident.as_str().to_owned(), line, value }
            }
        };

        table.insert(entry, self.errors);
    }

    fn read_value(&mut self, expression: &Expression, depth: Depth) -> Value {
        let line = self.line_of(expression);
        let Some(depth) = depth.descend(line, self.errors) else { return Value { line, kind: ValueKind::Invalid } };

        // The configuration is never evaluated, so only literals are accepted.
        let kind = match expression {
            Expression::Null(_) => ValueKind::Null,
            Expression::Bool(flag) => ValueKind::Bool(*flag.value()),
            Expression::Number(number) => self.read_number(number.value(), line),
            Expression::String(text) => ValueKind::String(text.value().clone()),
            Expression::Array(array) => {
                ValueKind::List(array.iter().map(|element| self.read_value(element, depth)).collect())
            }
            Expression::Object(object) => ValueKind::Table(self.read_object(object, depth)),
            Expression::HeredocTemplate(template) => match literal_text(template) {
                Some(text) => ValueKind::String(text),
                None => self.reject_non_literal("a string interpolation", line),
            },
            Expression::StringTemplate(_) => self.reject_non_literal("a string interpolation", line),
            Expression::UnaryOp(operation) => match (operation.operator.value().as_str(), &operation.expr) {
                // A negative number is a literal, although it is parsed as a negation.
                ("-", Expression::Number(number)) => self.read_negative(number.value(), line),
                _ => self.reject_non_literal("an operator", line),
            },
            Expression::Parenthesis(inner) => return self.read_value(inner.inner(), depth),
            Expression::Variable(_) | Expression::Traversal(_) => self.reject_non_literal("a reference", line),
            Expression::FuncCall(_) => self.reject_non_literal("a function call", line),
            Expression::Conditional(_) | Expression::BinaryOp(_) => self.reject_non_literal("an operator", line),
            Expression::ForExpr(_) => self.reject_non_literal("a `for` expression", line),
        };

        Value { line, kind }
    }

    fn read_object(&mut self, object: &Object, depth: Depth) -> Table {
        let mut table = Table::default();
        for (key, value) in object {
            let (name, line) = match key {
                ObjectKey::Ident(name) => (name.as_str().to_owned(), self.line_of(name)),
                ObjectKey::Expression(Expression::String(name)) => (name.value().clone(), self.line_of(name)),
                ObjectKey::Expression(other) => {
                    self.reject_non_literal("a computed key", self.line_of(other));
                    continue;
                }
            };

            let value = self.read_value(value.expr(), depth);
            table.insert(TableEntry { key: name, line, value }, self.errors);
        }
        table
    }

    fn reject_non_literal(&mut self, what: &'static str, line: usize) -> ValueKind {
        self.errors.add(line, ConfigurationErrorKind::NotLiteral(what));
        ValueKind::Invalid
    }

    fn read_number(&mut self, number: &Number, line: usize) -> ValueKind {
        if let Some(integer) = number.as_u64() {
            return ValueKind::Number(integer.into());
        }
        if let Some(integer) = number.as_i64() {
            return ValueKind::Number(integer.into());
        }
        if let Some(float) = number.as_f64().and_then(serde_json::Number::from_f64) {
            return ValueKind::Number(float);
        }

        let message = format!("the number {number} cannot be represented in JSON");
        self.errors.add(line, ConfigurationErrorKind::Syntax(message));
        ValueKind::Invalid
    }

    fn read_negative(&mut self, number: &Number, line: usize) -> ValueKind {
        self.read_number(&-*number, line)
    }
}

/// Returns a template's text if it has no interpolations.
fn literal_text(template: &HeredocTemplate) -> Option<String> {
    let mut heredoc = template.clone();
    heredoc.dedent();

    let mut text = String::new();
    for element in heredoc.template.iter() {
        text.push_str(Element::as_literal(element)?.value());
    }
    Some(text)
}

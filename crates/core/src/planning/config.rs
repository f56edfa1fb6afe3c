//! Converts loosely typed user input to a configuration, like Terraform's block decoder.

use std::sync::Arc;

use thiserror::Error;

use super::empty::empty_nested_block;
use crate::cty::{Path, PathStep, Type, Value, ValueKind, convert};
use crate::schema::{Attribute, AttributeType, Block, NestedBlock, NestedObject, Nesting};

/// An error in a configuration.
#[derive(Clone, Debug, Error, PartialEq, Eq)]
#[error("{}{message}", if path.is_root() { String::new() } else { format!("{path}: ") })]
pub struct ConfigProblem {
    /// The attribute path.
    pub path: Path,
    /// A one-line summary.
    pub summary: &'static str,
    /// The error message. Never includes a value.
    pub message: String,
}

/// Converts a loosely typed object to a configuration for `block`. Converts attribute types, sets omitted attributes to
/// null, and rejects missing required or undeclared ones.
///
/// It also rejects values for read-only attributes, which Terraform leaves to the provider SDKs.
///
/// # Errors
/// Returns all problems, in schema order.
pub fn conform_config(block: &Block, value: &Value) -> Result<Value, Vec<ConfigProblem>> {
    let mut reader = ConfigDecoder { path: Path::root(), problems: Vec::new() };
    let config = reader.read_block(block, value);
    if reader.problems.is_empty() { Ok(config) } else { Err(reader.problems) }
}

/// A decoder that replaces invalid values with null and continues, so that all problems are reported at once.
struct ConfigDecoder {
    path: Path,
    problems: Vec<ConfigProblem>,
}

impl ConfigDecoder {
    fn report(&mut self, summary: &'static str, message: String) {
        self.problems.push(ConfigProblem { path: self.path.clone(), summary, message });
    }

    fn with_step<T>(&mut self, step: PathStep, read: impl FnOnce(&mut Self) -> T) -> T {
        self.path.push(step);
        let result = read(self);
        self.path.pop();
        result
    }

    fn read_block(&mut self, block: &Block, value: &Value) -> Value {
        // A null or unknown value has no content to check, and only needs the block's type.
        if value.is_null() || !value.is_known() {
            return retype(value, block.implied_type());
        }

        let Some(entries) = value.as_entries() else {
            let message = format!("expected an object, found {}", type_with_article(&value.ty()));
            self.report("Unsuitable value type", message);
            return Value::null(block.implied_type());
        };

        let mut content = self.read_attributes(&block.attributes, value);
        for nested in &block.blocks {
            let step = || PathStep::Attribute(Arc::clone(&nested.name));
            let blocks = match entries.get(&nested.name) {
                Some(entry) if !entry.is_null() => {
                    self.with_step(step(), |reader| reader.read_nested_blocks(nested, entry))
                }
                // An omitted block takes the empty value for its nesting mode, and must still satisfy `min_items`.
                _ => empty_nested_block(nested),
            };

            self.with_step(step(), |reader| reader.check_block_count(nested, &blocks));
            content.push((Arc::clone(&nested.name), blocks));
        }

        let is_declared = |name: &str| block.attribute(name).is_some() || block.nested_block(name).is_some();
        self.report_unsupported(entries.keys(), is_declared);

        Value::object(content).with_marks(value.marks())
    }

    fn read_attributes(&mut self, attributes: &[Attribute], object: &Value) -> Vec<(Arc<str>, Value)> {
        attributes
            .iter()
            .map(|attribute| {
                let input = object.as_entries().and_then(|entries| entries.get(&attribute.name));
                let step = PathStep::Attribute(Arc::clone(&attribute.name));
                let value = self.with_step(step, |reader| reader.read_attribute(attribute, input));
                (Arc::clone(&attribute.name), value)
            })
            .collect()
    }

    fn read_attribute(&mut self, attribute: &Attribute, input: Option<&Value>) -> Value {
        let Some(value) = input.filter(|value| !value.is_null()) else {
            if attribute.required {
                let message = format!("the argument {:?} is required, but it is not set", attribute.name);
                self.report("Missing required argument", message);
            }
            return Value::null(attribute.implied_type());
        };

        if attribute.computed && !attribute.optional && !attribute.required {
            let message = format!("{:?} is computed by the provider and cannot be set", attribute.name);
            self.report("Value for a read-only attribute", message);
            return Value::null(attribute.implied_type());
        }

        match &attribute.ty {
            AttributeType::Plain(ty) => self.convert_value(&attribute.name, value, ty),
            AttributeType::Nested(nested) => self.read_nested_attribute(&attribute.name, nested, value),
        }
    }

    fn convert_value(&mut self, name: &str, input: &Value, ty: &Type) -> Value {
        match convert::convert(input, ty) {
            Ok(value) => value,
            Err(error) => {
                let path: Path = self.path.steps().iter().chain(error.path.steps()).cloned().collect();
                let message = format!("inappropriate value for attribute {name:?}: {}", error.message);
                self.problems.push(ConfigProblem { path, summary: "Incorrect attribute value type", message });
                Value::null(ty.without_optional())
            }
        }
    }

    fn read_nested_attribute(&mut self, name: &str, nested: &NestedObject, input: &Value) -> Value {
        if !input.is_known() {
            return retype(input, nested.implied_type());
        }

        let object_type = nested.object_type();
        self.read_collection(nested.nesting, name, input, &object_type, &mut |reader, object| {
            if !object.is_known() || object.is_null() {
                return retype(object, nested.object_type());
            }

            let Some(entries) = object.as_entries() else {
                let actual = type_with_article(&object.ty());
                let message = format!("inappropriate value for attribute {name:?}: object required, not {actual}");
                reader.report("Incorrect attribute value type", message);
                // Continue with a placeholder, so that the remaining problems are reported too.
                return Value::null(nested.object_type());
            };

            let attributes = reader.read_attributes(&nested.attributes, object);
            let is_declared = |name: &str| nested.attributes.iter().any(|attribute| &*attribute.name == name);
            reader.report_unsupported(entries.keys(), is_declared);

            Value::object(attributes).with_marks(object.marks())
        })
    }

    fn read_nested_blocks(&mut self, nested: &NestedBlock, input: &Value) -> Value {
        if !input.is_known() {
            return retype(input, nested.implied_type());
        }

        let content = nested.block.implied_type();
        self.read_collection(nested.nesting, &nested.name, input, &content, &mut |reader, element| {
            if element.is_null() {
                reader.report("Invalid block", "a block cannot be null".to_owned());
            }
            reader.read_block(&nested.block, element)
        })
    }

    /// Converts the elements of a collection for `nesting`. Returns a tuple or object if their types may differ.
    fn read_collection(
        &mut self,
        nesting: Nesting,
        name: &str,
        input: &Value,
        element_type: &Type,
        read: &mut impl FnMut(&mut Self, &Value) -> Value,
    ) -> Value {
        // Elements with dynamic attributes can differ in type, so they need a tuple or object instead of a list or map.
        let is_dynamic = element_type.has_dynamic();

        let collection = match (nesting, input.kind()) {
            (Nesting::Single | Nesting::Group, _) => return read(self, input),
            (Nesting::Map, ValueKind::Map(_, entries) | ValueKind::Object(entries)) => {
                let step = if is_dynamic { PathStep::Attribute } else { PathStep::Key };
                let mut converted = Vec::with_capacity(entries.len());
                for (key, element) in entries.iter() {
                    let element = self.with_step(step(Arc::clone(key)), |reader| read(reader, element));
                    converted.push((Arc::clone(key), element));
                }

                if is_dynamic { Value::object(converted) } else { Value::map(element_type.clone(), converted) }
            }
            (Nesting::List | Nesting::Set, ValueKind::List(..) | ValueKind::Set(..) | ValueKind::Tuple(_)) => {
                let items: Vec<Value> = input
                    .children()
                    .zip(0..)
                    .map(|(element, index)| self.with_step(PathStep::Index(index), |reader| read(reader, element)))
                    .collect();

                match nesting {
                    Nesting::Set => Value::set(element_type.clone(), items),
                    _ if is_dynamic => Value::tuple(items),
                    _ => Value::list(element_type.clone(), items),
                }
            }
            _ => {
                let expected = if nesting == Nesting::Map { "a map" } else { "a list" };
                let actual = type_with_article(&input.ty());
                let message = format!("inappropriate value for {name:?}: {expected} is required, not {actual}");
                self.report("Incorrect attribute value type", message);
                return Value::null(nesting.wrap(element_type.clone()));
            }
        };

        collection.with_marks(input.marks())
    }

    fn check_block_count(&mut self, nested: &NestedBlock, blocks: &Value) {
        if !blocks.is_known() {
            return;
        }

        let name = &nested.name;
        let count = match nested.nesting {
            Nesting::Single if nested.min_items > 0 && blocks.is_null() => {
                return self.report("Insufficient blocks", format!("a {name:?} block is required"));
            }
            Nesting::List | Nesting::Set => blocks.children().count() as u64,
            // The item limits do not apply to maps and groups, and a single block needs no further check.
            _ => return,
        };

        let min = nested.min_items;
        if count < min {
            let message = format!("at least {min} {name:?} blocks are required, but there are {count}");
            self.report("Insufficient blocks", message);
        }

        // A maximum of zero means that there is no limit.
        let max = nested.max_items;
        if max > 0 && count > max {
            let message = format!("no more than {max} {name:?} blocks are allowed, but there are {count}");
            self.report("Too many blocks", message);
        }
    }

    fn report_unsupported<'k>(
        &mut self,
        names: impl Iterator<Item = &'k Arc<str>>,
        is_declared: impl Fn(&str) -> bool,
    ) {
        for name in names.filter(|name| !is_declared(name)) {
            self.with_step(PathStep::Attribute(Arc::clone(name)), |reader| {
                reader.report("Unsupported argument", format!("an argument named {name:?} is not expected here"));
            });
        }
    }
}

/// Changes the type of a null or unknown value, preserving its marks.
fn retype(value: &Value, ty: Type) -> Value {
    let retyped = if value.is_known() { Value::null(ty) } else { Value::unknown(ty) };
    retyped.with_marks(value.marks())
}

fn type_with_article(ty: &Type) -> String {
    match ty {
        Type::Object(_) => "an object".to_owned(),
        Type::Tuple(_) | Type::List(_) => "a list".to_owned(),
        ty => format!("a {ty}"),
    }
}

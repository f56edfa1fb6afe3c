//! Evaluates value rules.

use anyhow::{Context as _, Result, bail};
use denobridge_core::cty::{PathStep, Type, Value, ValueKind, convert};
use denobridge_core::schema::{Block, Nesting};
use denobridge_framework::PrivateData;
use serde_json::Value as Json;

use crate::cloud::FakeCloud;
use crate::format::{AttributeSpec, BlockSpec, ValueRule};
use crate::schema::parse_value;

/// The data that rules can refer to.
pub(crate) struct RuleContext<'s> {
    /// Counters.
    pub cloud: &'s FakeCloud,
    /// The object's private data.
    pub private: &'s PrivateData,
    /// The object as a whole.
    pub root: Value,
}

impl RuleContext<'_> {
    /// Evaluates a rule as type `ty` for an attribute of `object`.
    ///
    /// # Errors
    /// The rule refers to a missing value or produces the wrong type.
    pub(crate) fn evaluate(&self, rule: &ValueRule, ty: &Type, object: &Value) -> Result<Value> {
        let found = match rule {
            ValueRule::Constant(json) => return parse_value(json, ty),
            ValueRule::Null => return Ok(Value::null(ty.clone())),
            ValueRule::Copy(name) => self.lookup_attribute(name, object)?.clone(),
            ValueRule::Text(text) => Value::string(self.interpolate(text, object)?),
            ValueRule::Counter(name) => {
                Value::number(i64::try_from(self.cloud.increment_counter(&self.interpolate(name, object)?))?)
            }
            ValueRule::Bytes(length) => Value::string("x".repeat(*length)),
            ValueRule::Private(key) => match self.private.get::<Json>(key)? {
                Some(json) => return parse_value(&json, ty),
                None => return Ok(Value::null(ty.clone())),
            },
        };
        convert::convert(&found, ty).with_context(|| format!("a value is not {ty}"))
    }

    /// Interpolates attributes into a template.
    ///
    /// # Errors
    /// An attribute is missing or is not a string, number or boolean.
    pub(crate) fn interpolate(&self, text: &str, object: &Value) -> Result<String> {
        let mut done = String::new();
        let mut rest = text;
        while let Some((before, after)) = rest.split_once('{') {
            let (name, after) = after.split_once('}').with_context(|| format!("{text:?} has no closing brace"))?;
            let value = convert::convert(self.lookup_attribute(name, object)?, &Type::String)?;
            done += before;
            done += value.as_str().unwrap_or("null");
            rest = after;
        }
        Ok(done + rest)
    }

    /// Looks up an attribute in the object, then in the root object.
    fn lookup_attribute<'v>(&'v self, name: &str, object: &'v Value) -> Result<&'v Value> {
        let found = object.attribute(name).or_else(|| self.root.attribute(name));
        found.with_context(|| format!("a rule refers to {name:?}, which is not there"))
    }

    /// Computes every unknown attribute from its rule.
    ///
    /// # Errors
    /// A rule fails. The error names the attribute.
    pub(crate) fn compute_unknowns(&self, spec: &BlockSpec, block: &Block, object: &Value) -> Result<Value> {
        if object.as_entries().is_none() {
            return Ok(object.clone());
        }
        let mut done = self.compute_attributes(&spec.attributes, object)?;
        for nested in &block.blocks {
            let (Some(inner), Some(nested_spec)) = (object.attribute(&nested.name), spec.blocks.get(&*nested.name))
            else {
                continue;
            };
            let inner = map_objects(nested.nesting, inner, &|object| {
                self.compute_unknowns(&nested_spec.schema, &nested.block, object)
            })?;
            done = done.with_attribute(nested.name.clone(), inner);
        }
        Ok(done)
    }

    fn compute_attributes(
        &self,
        specs: &std::collections::BTreeMap<String, AttributeSpec>,
        object: &Value,
    ) -> Result<Value> {
        let mut done = object.clone();
        if object.as_entries().is_none() {
            return Ok(done);
        }
        for (name, spec) in specs {
            let Some(value) = object.attribute(name) else { continue };
            let settled = match &spec.nested {
                _ if !value.is_known() => {
                    let rule = spec.value.as_ref().unwrap_or(&ValueRule::Null);
                    self.evaluate(rule, &value.ty(), &done).with_context(|| format!("attribute {name}"))?
                }
                Some(nested) => {
                    let nesting = crate::schema::convert_nesting(nested.nesting);
                    map_objects(nesting, value, &|object| self.compute_attributes(&nested.attributes, object))?
                }
                None => continue,
            };
            done = done.with_attribute(name.as_str(), settled);
        }
        Ok(done)
    }
}

/// Transforms every object in a value.
fn map_objects(nesting: Nesting, value: &Value, change: &dyn Fn(&Value) -> Result<Value>) -> Result<Value> {
    Ok(match (nesting, value.kind()) {
        (_, ValueKind::Null(_) | ValueKind::Unknown(..)) => value.clone(),
        (Nesting::Single | Nesting::Group, _) => change(value)?,
        (_, ValueKind::List(ty, items)) => Value::list(ty.clone(), map_items(items, change)?),
        (_, ValueKind::Set(ty, items)) => Value::set(ty.clone(), map_items(items, change)?),
        (_, ValueKind::Tuple(items)) => Value::tuple(map_items(items, change)?),
        (_, ValueKind::Map(ty, entries)) => {
            let entries: Result<Vec<_>> = entries.iter().map(|(key, item)| Ok((key.clone(), change(item)?))).collect();
            Value::map(ty.clone(), entries?)
        }
        (_, ValueKind::Object(entries)) => {
            let entries: Result<Vec<_>> = entries.iter().map(|(key, item)| Ok((key.clone(), change(item)?))).collect();
            Value::object(entries?)
        }
        _ => bail!("{} is no collection of objects", value.ty()),
    })
}

fn map_items(items: &[Value], change: &dyn Fn(&Value) -> Result<Value>) -> Result<Vec<Value>> {
    items.iter().map(change).collect()
}

/// Converts to a framework path.
pub(crate) fn to_path(steps: &[crate::format::PathStepSpec]) -> denobridge_core::cty::Path {
    use crate::format::PathStepSpec;
    steps
        .iter()
        .map(|step| match step {
            PathStepSpec::Attribute(name) => PathStep::Attribute(name.as_str().into()),
            PathStepSpec::Index(index) => PathStep::Index(*index),
            PathStepSpec::Key(key) => PathStep::Key(key.as_str().into()),
        })
        .collect()
}

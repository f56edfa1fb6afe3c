//! Terraform resource addresses, and the Pulumi names that stand for them.

use std::fmt::{self, Display};

use denobridge_core::cty::{Path, PathStep};
pub(crate) use denobridge_hosts::terraform_state::InstanceKey;
use hcl_edit::expr::{Expression, TraversalOperator};

use crate::hcl_writer::quoted;

/// A module call or resource name, with its instance key.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) struct AddressStep {
    pub name: String,
    pub key: Option<InstanceKey>,
}

impl AddressStep {
    pub(crate) fn without_key(name: impl Into<String>) -> Self {
        Self { name: name.into(), key: None }
    }

    /// Returns `true` if this step selects `other`. A step without a key selects all instances.
    fn matches(&self, other: &Self) -> bool {
        self.name == other.name && (self.key.is_none() || self.key == other.key)
    }
}

impl Display for AddressStep {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &self.key {
            None => write!(out, "{}", self.name),
            Some(InstanceKey::Index(index)) => write!(out, "{}[{index}]", self.name),
            Some(InstanceKey::Name(key)) => write!(out, "{}[{}]", self.name, quoted(key)),
        }
    }
}

/// The path of a module instance. It is displayed with a trailing dot, as the prefix of an address.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(crate) struct ModulePath(pub Vec<AddressStep>);

impl ModulePath {
    /// Splits an address into its module path and the remaining steps.
    pub(crate) fn parse_prefix(text: &str) -> Option<(Self, Vec<AddressStep>)> {
        let mut steps: Vec<AddressStep> = Vec::new();
        for step in parse_traversal(text)?.steps() {
            let key = match step {
                PathStep::Attribute(name) => {
                    steps.push(AddressStep::without_key(&**name));
                    continue;
                }
                PathStep::Key(key) => InstanceKey::Name(key.to_string()),
                PathStep::Index(index) => InstanceKey::Index(*index),
                PathStep::Element(_) => return None,
            };

            // A key belongs to the name before it, and each name can have only one key.
            let last = steps.last_mut()?;
            if last.key.is_some() {
                return None;
            }
            last.key = Some(key);
        }

        // The leading `module.NAME` pairs form the module path.
        let mut module = Self::default();
        let mut rest = steps.as_slice();
        while let [keyword, call, after @ ..] = rest
            && *keyword == AddressStep::without_key("module")
        {
            module.0.push(call.clone());
            rest = after;
        }

        Some((module, rest.to_vec()))
    }

    pub(crate) fn is_root(&self) -> bool {
        self.0.is_empty()
    }

    pub(crate) fn without_keys(&self) -> Self {
        Self(self.0.iter().map(|step| AddressStep::without_key(&step.name)).collect())
    }

    /// Returns the path in the syntax of a state file, or `None` for the root module.
    pub(crate) fn to_state_string(&self) -> Option<String> {
        self.to_string().strip_suffix('.').map(str::to_owned)
    }
}

impl Display for ModulePath {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.iter().try_for_each(|step| write!(out, "module.{step}."))
    }
}

/// The address of a managed resource instance.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) struct Address {
    pub module: ModulePath,
    pub type_name: String,
    pub resource: AddressStep,
}

impl Address {
    pub(crate) fn parse(text: &str) -> Option<Self> {
        let (module, steps) = ModulePath::parse_prefix(text)?;
        let [type_name, resource] = steps.try_into().ok()?;
        if type_name.key.is_some() {
            return None;
        }

        Some(Self { module, type_name: type_name.name, resource })
    }

    /// Returns the default Pulumi name: the address without its type, which the URN already has.
    pub(crate) fn pulumi_name(&self) -> String {
        format!("{}{}", self.module, self.resource)
    }

    /// The inverse of [`Self::pulumi_name`].
    pub(crate) fn from_pulumi_name(name: &str, type_name: &str) -> Option<Self> {
        let (module, steps) = ModulePath::parse_prefix(name)?;
        let [resource] = steps.try_into().ok()?;

        let address = Self { module, type_name: type_name.to_owned(), resource };
        (address.pulumi_name() == name).then_some(address)
    }

    /// Returns the address of all instances of the resource in this module instance.
    pub(crate) fn resource_address(&self) -> String {
        format!("{}{}.{}", self.module, self.type_name, self.resource.name)
    }

    /// Returns the address without any keys, as in the `dependencies` of a state file.
    pub(crate) fn block_address(&self) -> String {
        format!("{}{}.{}", self.module.without_keys(), self.type_name, self.resource.name)
    }
}

impl Display for Address {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(out, "{}{}.{}", self.module, self.type_name, self.resource)
    }
}

/// The address of a module, a resource or an instance, as for `terraform plan -target`.
pub(crate) struct Target {
    module: ModulePath,
    resource: Option<[AddressStep; 2]>,
}

impl Target {
    pub(crate) fn parse(text: &str) -> Option<Self> {
        let (module, steps) = ModulePath::parse_prefix(text)?;
        let resource = if steps.is_empty() { None } else { Some(steps.try_into().ok()?) };
        Some(Self { module, resource })
    }

    /// Selects the instances of `pattern`, which may lack keys.
    pub(crate) fn from_pattern(pattern: &Address) -> Self {
        Self {
            module: pattern.module.clone(),
            resource: Some([AddressStep::without_key(&pattern.type_name), pattern.resource.clone()]),
        }
    }

    pub(crate) fn matches(&self, address: &Address) -> bool {
        let ModulePath(prefix) = &self.module;
        let ModulePath(steps) = &address.module;
        if prefix.len() > steps.len() {
            return false;
        }
        if !prefix.iter().zip(steps).all(|(pattern, step)| pattern.matches(step)) {
            return false;
        }

        // A module target also selects nested modules, while a resource target requires the exact module.
        let Some([type_name, resource]) = &self.resource else { return true };
        prefix.len() == steps.len() && type_name.name == address.type_name && resource.matches(&address.resource)
    }
}

/// Parses a static HCL traversal, such as `rule[0].tags["Name"]`.
pub(crate) fn parse_traversal(text: &str) -> Option<Path> {
    let (root, operators) = match hcl_edit::parser::parse_expr(text).ok()? {
        Expression::Traversal(traversal) => (traversal.expr, traversal.operators),
        other => (other, Vec::new()),
    };

    let mut path = Path::root().attribute(root.as_variable()?.as_str());
    for operator in &operators {
        path = match operator.value() {
            TraversalOperator::GetAttr(name) => path.attribute(name.as_str()),
            TraversalOperator::LegacyIndex(index) => path.index(i64::try_from(*index.value()).ok()?),
            TraversalOperator::Index(Expression::String(key)) => path.key(key.as_str()),
            TraversalOperator::Index(index) => path.index(index.as_number()?.as_i64()?),
            _ => return None,
        };
    }
    Some(path)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn addresses_round_trip_through_pulumi_names() {
        for text in ["a_b.c", "a_b.module[0]", r#"module.m["x.y]"].module.n[1].a_b.c["\"$${é}\n::"]"#] {
            let address = Address::parse(text).unwrap();
            assert_eq!(address.to_string(), text);
            assert_eq!(Address::from_pulumi_name(&address.pulumi_name(), "a_b"), Some(address));
        }
        for name in ["my bucket", "a.b", "1st", " a", "a[0][1]", "a[b]", "module.m"] {
            assert_eq!(Address::from_pulumi_name(name, "a_b"), None, "{name}");
        }
    }

    #[test]
    fn target_selects_nested_addresses() {
        let address = Address::parse(r#"module.m["k"].a_b.c[1]"#).unwrap();
        let selects = |target| Target::parse(target).unwrap().matches(&address);
        for target in ["module.m", r#"module.m["k"]"#, "module.m.a_b.c", r#"module.m["k"].a_b.c[1]"#] {
            assert!(selects(target), "{target}");
        }
        for target in ["a_b.c", r#"module.m["l"]"#, "module.mm", "module.m.a_b.c[0]", "module.m.module.n"] {
            assert!(!selects(target), "{target}");
        }
        assert!(Target::parse("a_b").is_none());
    }
}

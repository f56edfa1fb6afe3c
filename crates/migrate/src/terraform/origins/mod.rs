//! Traces an argument to the constants and resource attributes that its value can come from.
//!
//! The trace follows variables, local values, module outputs, loops and the functions that select or rearrange values.
//! It over-approximates: callers compare its results with the stored value.

mod scope;
mod visitor;

use std::collections::{BTreeSet, HashSet};

use hcl_edit::expr::Expression;
use serde_json::{Value as Json, json};

use self::scope::Scope;
use self::visitor::OriginVisitor;
use super::configuration::Configuration;
use crate::address::{Address, ModulePath};

/// Selects parts of a value.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) enum Selector {
    Name(String),
    Index(i64),
    /// Any element of a list or set. A single block counts as a list.
    Element,
    /// Any element or entry.
    Any,
    /// The value and all its parts.
    Everything,
}

/// A part of a resource. A module or resource without a key stands for all its instances.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) struct Reference {
    pub resource: Address,
    pub path: Vec<Selector>,
}

/// The possible origins of a value.
#[derive(Debug, Default)]
pub(crate) struct ValueOrigins {
    /// The value may be one of these scalars or empty collections.
    pub constants: Vec<Json>,
    /// The value may be one of these attributes.
    pub references: Vec<Reference>,
    /// Whether the value may be something other than one of `constants` or `references`.
    pub is_open: bool,
    /// The attributes that a template or function may compute the value from.
    pub parts: Vec<Reference>,
    /// The root module's variables that the value depends on. The command line may have overridden their defaults.
    pub variables: BTreeSet<String>,
    /// The value depends on a data source or an ephemeral resource.
    pub reads_data: bool,
    /// The value, or a condition that selects it, depends on any kind of resource.
    pub reads_state: bool,
}

impl ValueOrigins {
    fn is_constant_only(&self) -> bool {
        !self.is_open && self.references.is_empty() && !self.constants.is_empty()
    }

    /// Returns the value, if only one is possible with the defaults of [`Self::variables`].
    pub(crate) fn single_value(&self) -> Option<&Json> {
        if !self.is_constant_only() {
            return None;
        }

        let (first, rest) = self.constants.split_first()?;
        rest.iter().all(|value| value == first).then_some(first)
    }

    /// Returns `true` if the value can only be null or an empty collection.
    pub(crate) fn is_empty(&self) -> bool {
        self.is_constant_only() && self.constants.iter().all(|value| value.is_null() || *value == json!([]))
    }
}

/// Traces the expressions of one configuration.
#[derive(Clone, Copy)]
pub(crate) struct Tracer<'c> {
    pub configuration: &'c Configuration,
    /// The root module's variables that a file or the environment sets.
    pub assigned: &'c HashSet<String>,
}

impl<'c> Tracer<'c> {
    /// Returns the origins of a part of a resource's configuration. `path` starts with the name of an argument.
    pub(crate) fn trace_resource(self, address: &Address, path: &[Selector]) -> ValueOrigins {
        let name = format!("{}.{}", address.type_name, address.resource.name);
        let block = self.configuration.block(&address.module, &name);

        let mut scope = Scope::for_module(address.module.clone());
        scope.instance = block.map(|block| (block, address.resource.key.clone()));

        let mut trace = OriginVisitor::new(self);
        trace.visit_block(&scope, block, path);
        trace.origins
    }

    /// Returns the origins of an expression in a module.
    pub(crate) fn trace_expression(
        self,
        module: &ModulePath,
        expression: &'c Expression,
        path: &[Selector],
    ) -> ValueOrigins {
        let mut trace = OriginVisitor::new(self);
        trace.visit(&Scope::for_module(module.clone()), expression, path);
        trace.origins
    }
}

#[cfg(test)]
mod tests {
    use super::visitor::join_path;
    use super::*;
    use crate::Flavor;

    const ROOT_MODULE: &str = r#"
        variable given { default = null }
        locals { ids = { for key, it in t.keyed : key => it.id } }
        resource t single {}
        resource t counted { count = 2 }
        resource t keyed { for_each = {} }
        data t document { text = "${t.single.arn}/*" }
        module m {
          source = "./child"
          input  = t.single.name
          rules  = [{ port = 1 }, {}]
        }
    "#;

    const CHILD_MODULE: &str = r#"
        variable input {}
        variable unset { default = null }
        variable rules { type = list(object({ port = optional(number), mode = optional(string, "a") })) }
        output input { value = var.unset == null ? var.input : "other" }
        output unset { value = var.unset }
        output rules { value = var.rules }
    "#;

    fn trace(body: &str, path: &[Selector]) -> ValueOrigins {
        let dir = tempfile::tempdir().unwrap();
        std::fs::create_dir(dir.path().join("child")).unwrap();
        std::fs::write(dir.path().join("child/main.tf"), CHILD_MODULE).unwrap();
        let root = format!("{ROOT_MODULE}resource t traced {{\nfor_each = local.ids\n{body}\n}}");
        std::fs::write(dir.path().join("main.tf"), root).unwrap();
        let configuration = Configuration::read(dir.path(), Flavor::Terraform).unwrap();
        let tracer = Tracer { configuration: &configuration, assigned: &HashSet::new() };
        tracer.trace_resource(
            &Address::parse(r#"t.traced["k"]"#).unwrap(),
            &join_path([Selector::Name("a".into())], path),
        )
    }

    fn format_references(references: &[Reference]) -> Vec<String> {
        let name =
            |selector: &Selector| if let Selector::Name(name) = selector { format!(".{name}") } else { String::new() };
        references.iter().map(|it| it.resource.to_string() + &it.path.iter().map(name).collect::<String>()).collect()
    }

    #[test]
    fn finds_references_through_indirections() {
        for (body, expected) in [
            ("a = module.m.input", "t.single.name"),
            ("a = each.value", r#"t.keyed["k"].id"#),
            ("a = element(concat(t.counted[*].id, [1]), 5)", "t.counted.id"),
            ("a = t.counted.*.id[1]", "t.counted[1].id"),
            ("a = lookup({ x = t.single.x, y = t.single.y }, \"y\", null)", "t.single.y"),
        ] {
            assert_eq!(format_references(&trace(body, &[]).references), [expected], "{body}");
        }
    }

    #[test]
    fn follows_paths_into_blocks() {
        let body = "dynamic a {\n for_each = t.counted\n content {\n x = a.value.id\n y = \"id\"\n}\n}";
        let field = |name: &str| trace(body, &[Selector::Element, Selector::Name(name.into())]);
        assert_eq!(format_references(&field("x").references), ["t.counted.id"]);
        assert_eq!(field("y").single_value(), Some(&json!("id")));
        assert_eq!(field("z").single_value(), Some(&Json::Null));
    }

    #[test]
    fn finds_parts_of_computed_values() {
        let origins = trace("a = upper(data.t.document.json)", &[]);
        assert_eq!(format_references(&origins.parts), ["t.single.arn"]);
        assert!(origins.is_open && origins.reads_data && origins.references.is_empty());
    }

    #[test]
    fn finds_possible_constants() {
        assert_eq!(trace("a = module.m.unset", &[]).single_value(), Some(&Json::Null));
        assert_eq!(trace("a = module.m.rules[1].mode", &[]).constants, [Json::Null, json!("a")]);
        let overridable = trace("a = var.given == null ? 1 : 2", &[]);
        assert_eq!((overridable.constants.len(), overridable.variables.len()), (2, 1));
    }

    #[test]
    fn cyclic_definitions_have_unknown_origin() {
        assert!(trace("a = local.a\n}\nlocals {\na = try(local.a, local.a)", &[]).is_open);
    }
}

//! Finds the input variables that feed a sensitive provider setting or a write-only argument.
//!
//! A plan has no marks for those values, but it lists the references of each expression. It omits local values.

use std::collections::{BTreeSet, HashSet};

use denobridge_core::cty::Type;
use denobridge_core::schema::{Attribute, AttributeType, Block};
use denobridge_hosts::terraform_plan::Plan;
use serde_json::Value as Json;

use super::document::without_instance_keys;
use super::provider_settings::has_secret_name;
use super::schemas::ProviderSchemas;

/// The arguments of one kind of block that hold secrets.
#[derive(Clone, Copy)]
struct Rule {
    is_secret: fn(&Attribute) -> bool,
    /// Applies without a schema.
    is_secret_name: fn(&str) -> bool,
}

/// Many providers do not declare their credentials sensitive, so names count too, as in `provider_config`.
const SETTINGS: Rule = Rule {
    is_secret: |attribute| {
        let is_string = matches!(attribute.ty, AttributeType::Plain(Type::String));
        attribute.sensitive || (is_string && has_secret_name(&attribute.name))
    },
    is_secret_name: has_secret_name,
};

const WRITE_ONLY: Rule = Rule {
    is_secret: |attribute| attribute.write_only,
    is_secret_name: |name| name.ends_with("_wo") || name == "write_only_props",
};

/// The names of the calls that lead from the root module to a module.
type ModulePath = Vec<String>;

/// Returns the names of the root module's variables.
pub(super) fn find(plan: &Plan, schemas: &ProviderSchemas) -> BTreeSet<String> {
    let mut tracer = Tracer { plan, schemas, followed: HashSet::new(), variables: BTreeSet::new() };

    for (_, provider) in plan.provider_blocks() {
        let address = without_instance_keys(provider["module_address"].as_str().unwrap_or_default());
        let module: ModulePath = address.split('.').skip(1).step_by(2).map(str::to_owned).collect();
        let schema = provider["full_name"].as_str().and_then(|name| schemas.provider_block(name));

        tracer.visit_block(&module, provider, &provider["expressions"], schema.as_ref(), SETTINGS);
    }
    tracer.visit_module(&ModulePath::new());

    tracer.variables
}

struct Tracer<'a> {
    plan: &'a Plan,
    schemas: &'a ProviderSchemas,
    /// The variables and outputs that were followed already.
    followed: HashSet<(ModulePath, String)>,
    variables: BTreeSet<String>,
}

impl<'a> Tracer<'a> {
    fn module(&self, path: &[String]) -> &'a Json {
        let root = &self.plan.configuration["root_module"];
        path.iter().fold(root, |module, call| &module["module_calls"][call]["module"])
    }

    fn visit_module(&mut self, path: &[String]) {
        let module = self.module(path);

        for resource in module["resources"].as_array().into_iter().flatten().filter(|block| block["mode"] == "managed")
        {
            let key = resource["provider_config_key"].as_str().unwrap_or_default();
            let provider = self.plan.configuration["provider_config"][key]["full_name"].as_str().unwrap_or_default();

            let is_data_source = false;
            let schema = self.schemas.block(provider, resource["type"].as_str().unwrap_or_default(), is_data_source);
            self.visit_block(path, resource, &resource["expressions"], schema.as_ref(), WRITE_ONLY);
        }

        for (call, _) in module["module_calls"].as_object().into_iter().flatten() {
            self.visit_module(&[path, std::slice::from_ref(call)].concat());
        }
    }

    /// Follows the secret arguments among the `expressions` of `owner`, or of its nested blocks.
    fn visit_block(&mut self, module: &[String], owner: &Json, expressions: &Json, schema: Option<&Block>, rule: Rule) {
        for block in expressions.as_array().into_iter().flatten() {
            self.visit_block(module, owner, block, schema, rule);
        }

        for (name, expression) in expressions.as_object().into_iter().flatten() {
            let is_secret = match schema {
                Some(schema) => schema.attribute(name).is_some_and(|attribute| contains_secret(attribute, rule)),
                None => (rule.is_secret_name)(name),
            };
            let nested = schema.and_then(|schema| schema.blocks.iter().find(|nested| *nested.name == **name));

            if is_secret {
                self.follow(module, owner, expression);
            } else if schema.is_none() || nested.is_some() {
                self.visit_block(module, owner, expression, nested.map(|nested| &nested.block), rule);
            }
        }
    }

    /// Follows the references of an expression in the block `owner`.
    fn follow(&mut self, module: &[String], owner: &Json, expression: &Json) {
        let references = expression["references"].as_array().into_iter().flatten().filter_map(Json::as_str);
        let references: Vec<_> = references.map(without_instance_keys).collect();

        for reference in &references {
            match reference.split('.').collect::<Vec<_>>().as_slice() {
                ["var", name, ..] => self.follow_variable(module, name),
                ["each", "value", ..] => self.follow(module, &Json::Null, &owner["for_each_expression"]),
                ["module", call, output, ..] => self.follow_outputs(module, call, Some(output)),
                // A reference to an output also lists its module.
                ["module", call] if !references.iter().any(|other| other.starts_with(&format!("{reference}."))) => {
                    self.follow_outputs(module, call, None);
                }
                _ => {}
            }
        }
    }

    fn follow_variable(&mut self, module: &[String], name: &str) {
        let Some((call, parent)) = module.split_last() else {
            self.variables.insert(name.to_owned());
            return;
        };

        if self.followed.insert((module.to_vec(), format!("var.{name}"))) {
            let call = &self.module(parent)["module_calls"][call];
            self.follow(parent, call, &call["expressions"][name]);
        }
    }

    /// Follows one output of a module, or all of them.
    fn follow_outputs(&mut self, parent: &[String], call: &str, wanted: Option<&str>) {
        let module = [parent, &[call.to_owned()]].concat();

        for (name, output) in self.module(&module)["outputs"].as_object().into_iter().flatten() {
            let is_wanted = wanted.is_none_or(|wanted| wanted == name);
            if is_wanted && self.followed.insert((module.clone(), format!("output.{name}"))) {
                self.follow(&module, &Json::Null, &output["expression"]);
            }
        }
    }
}

/// A plan has one expression for an attribute and all of its nested attributes.
fn contains_secret(attribute: &Attribute, rule: Rule) -> bool {
    let nested = match &attribute.ty {
        AttributeType::Nested(nested) => nested.attributes.as_slice(),
        AttributeType::Plain(_) => &[],
    };
    (rule.is_secret)(attribute) || nested.iter().any(|attribute| contains_secret(attribute, rule))
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn uses(references: &[&str]) -> Json {
        json!({ "references": references })
    }

    fn plan() -> Plan {
        let role = json!({
            "mode": "managed",
            "type": "role",
            "provider_config_key": "acme",
            "for_each_expression": uses(&["var.logins"]),
            "expressions": { "password_wo": uses(&["each.value.text", "each.value"]), "name": uses(&["var.name"]) },
        });
        let outputs = json!({ "a": { "expression": uses(&["var.a"]) }, "b": { "expression": uses(&["var.name"]) } });
        let call = json!({
            "expressions": { "logins": uses(&["var.users"]), "name": uses(&["var.label"]), "a": uses(&["var.passed"]) },
            "module": { "resources": [role], "outputs": outputs },
        });
        let settings = json!({
            "host": uses(&["var.host"]),
            "login": uses(&["var.db[\"a.b\"]", "var.db"]),
            "auth": [{ "token": uses(&["module.app.a", "module.app"]) }],
        });

        let configuration = json!({
            "provider_config": { "acme": { "full_name": "acme", "expressions": settings } },
            "root_module": { "module_calls": { "app": call } },
        });
        serde_json::from_value(json!({ "configuration": configuration })).unwrap()
    }

    #[test]
    fn follows_references_through_modules() {
        let auth = json!({ "block": { "attributes": { "token": { "type": "string" } } } });
        let provider =
            json!({ "attributes": { "host": {}, "login": { "sensitive": true } }, "block_types": { "auth": auth } });
        let role = json!({ "attributes": { "name": {}, "password_wo": { "write_only": true } } });
        let acme = json!({ "provider": { "block": provider }, "resource_schemas": { "role": { "block": role } } });
        let schemas = serde_json::from_value(json!({ "provider_schemas": { "acme": acme } })).unwrap();

        assert_eq!(Vec::from_iter(find(&plan(), &schemas)), ["db", "passed", "users"]);
    }

    #[test]
    fn uses_argument_names_without_schemas() {
        assert_eq!(Vec::from_iter(find(&plan(), &ProviderSchemas::default())), ["passed", "users"]);
    }
}

//! Renames .NET members that collide with their class (CS0542) or another member (CS0102). The generator checks
//! neither, but accepts a name override in the schema, so other languages are unaffected.
//!
//! The generated classes are defined by `genResource`, `genFunction`, `typeName` and `plainType.genInputType` in
//! `pulumi-language-dotnet/codegen/gen.go`.

use std::collections::BTreeSet;

use serde_json::json;

use super::{last_part, title};
use crate::package::spec::{ComplexTypeSpec, PackageSpec, Properties, ReturnSpec};

/// The lookup method of every resource class.
const GET: &str = "Get";

/// The empty instance of every arguments class.
const EMPTY: &str = "Empty";

/// Adds a .NET name override to each property that would collide.
pub(crate) fn rename_members(spec: &mut PackageSpec) {
    rename(&mut spec.config.variables, &["Config".to_owned()]);
    rename(&mut spec.provider.properties, &["Provider".to_owned()]);
    rename(&mut spec.provider.input_properties, &["ProviderArgs".to_owned(), EMPTY.to_owned()]);
    for (token, resource) in &mut spec.resources {
        let name = title(last_part(token));
        rename(&mut resource.properties, &[name.clone(), GET.to_owned()]);
        rename(&mut resource.input_properties, &[format!("{name}Args"), EMPTY.to_owned()]);
        if let Some(state) = &mut resource.state_inputs {
            rename(&mut state.properties, &[format!("{name}State"), EMPTY.to_owned()]);
        }
    }
    for (token, function) in &mut spec.functions {
        let name = title(last_part(token));
        if let Some(inputs) = &mut function.inputs {
            rename(&mut inputs.properties, &[format!("{name}Args"), format!("{name}InvokeArgs"), EMPTY.to_owned()]);
        }
        if let Some(ReturnSpec::Object(outputs)) = &mut function.outputs {
            rename(&mut outputs.properties, &[format!("{name}Result")]);
        }
    }
    for (token, ty) in &mut spec.types {
        let ComplexTypeSpec::Object(object) = ty else { continue };
        // One type generates several classes: inputs, lookup state, outputs and function results.
        let name = title(last_part(token));
        let mut taken: Vec<String> =
            ["Args", "GetArgs", "InputArgs", "Result"].map(|end| format!("{name}{end}")).into();
        taken.extend([name, EMPTY.to_owned()]);
        rename(&mut object.properties, &taken);
    }
}

/// Renames the properties of a class whose built-in members are `taken`.
fn rename(properties: &mut Properties, taken: &[String]) {
    let members: BTreeSet<String> = properties.keys().map(|name| member(name)).collect();
    for (name, property) in properties.iter_mut() {
        let plain = member(name);
        if !taken.contains(&plain) {
            continue;
        }
        let mut free = format!("{plain}Value");
        while members.contains(&free) || taken.contains(&free) {
            free.push_str("Value");
        }
        property.language = Some(Box::new(json!({"csharp": {"name": free}})));
    }
}

/// The generator's default member name; see its `computePropertyNames`.
fn member(name: &str) -> String {
    name.split('-').map(title).collect()
}

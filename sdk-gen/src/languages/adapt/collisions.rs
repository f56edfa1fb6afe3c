//! Renames the types whose generated classes would collide with other classes. A type's name is not on the wire.
//!
//! The tables follow the declarations in Pulumi's generators. TypeScript merges interfaces with equal names. Python
//! keeps classes in separate modules, but a class hides an enum of the same name.

use std::collections::BTreeMap;

use rustc_hash::FxHashSet;

use super::inventory::{Component, Inventory, NamedType, Usage};
use crate::languages::SdkLanguage;

const RENAME_SUFFIX: &str = "Item";

/// The identifiers that an SDK declares.
#[derive(Default)]
struct Declarations {
    names: FxHashSet<String>,
    /// The suffixes with which the Go generator itself renames types, by their [qualified](qualify) names.
    go_suffixes: BTreeMap<String, &'static str>,
    has_bridge_names: bool,
}

impl Declarations {
    fn go_name(&self, ty: &NamedType) -> String {
        let name = qualify(&ty.module, &ty.name);
        let suffix = self.go_suffixes.get(&name).copied().unwrap_or_default();
        name + suffix
    }
}

/// Renames types until no two declarations collide.
pub(super) fn rename_types(inventory: &mut Inventory, language: SdkLanguage) {
    loop {
        let mut declarations = declare_components(inventory, language);
        declarations.has_bridge_names = inventory.has_bridge_names;

        let mut type_names: FxHashSet<_> = inventory.types.values().map(lowercase_name).collect();
        let mut renamed_any = false;

        for ty in inventory.types.values_mut() {
            let names = type_declarations(ty, language, &declarations);
            // In Python, only enums are renamed, because a class hides an enum of the same name.
            let keeps_name = language == SdkLanguage::Python && !ty.is_enum;
            // Every Java class has a nested class of this name.
            let is_reserved = language == SdkLanguage::Java && !ty.is_enum && ty.name == "Builder";

            let collides = is_reserved || names.iter().any(|name| declarations.names.contains(name));
            if keeps_name || !collides {
                declarations.names.extend(names);
                continue;
            }

            while !type_names.insert(lowercase_name(ty)) {
                ty.append_to_name(RENAME_SUFFIX);
            }
            renamed_any = true;
        }

        // A new name can cause another collision, so repeat until nothing changes.
        if !renamed_any {
            return;
        }
    }
}

fn lowercase_name(ty: &NamedType) -> String {
    qualify(&ty.module, &ty.name).to_lowercase()
}

fn qualify(scope: &str, name: &str) -> String {
    format!("{scope}.{name}")
}

/// Returns `name` combined with each suffix that is paired with `true`.
fn with_suffixes(name: &str, suffixes: &[(&str, bool)]) -> Vec<String> {
    suffixes.iter().filter(|(_, is_declared)| *is_declared).map(|(suffix, _)| format!("{name}{suffix}")).collect()
}

fn declare_components(inventory: &Inventory, language: SdkLanguage) -> Declarations {
    if language == SdkLanguage::Go {
        return declare_go_components(inventory);
    }

    let names = inventory.components.iter().flat_map(|component| component_declarations(component, language));
    Declarations { names: names.collect(), ..Declarations::default() }
}

fn component_declarations(component: &Component, language: SdkLanguage) -> Vec<String> {
    let Component { module, name, is_resource, has_inputs, has_result, .. } = component;
    let in_folder = |folder: &str| qualify(&format!("{module}/{folder}"), name);

    // List the classes that Pulumi's generator declares for a resource (`true`) or a function (`false`). Each suffix is
    // paired with the condition under which that class exists.
    match (language, is_resource) {
        (SdkLanguage::Java, true) => with_suffixes(&in_folder("inputs"), &[("State", *has_result)]),
        (SdkLanguage::Java, false) => [
            with_suffixes(&in_folder("inputs"), &[("Args", *has_inputs), ("PlainArgs", *has_inputs)]),
            with_suffixes(&in_folder("outputs"), &[("Result", *has_result)]),
        ]
        .concat(),
        (SdkLanguage::Dotnet, true) => {
            with_suffixes(&qualify(module, name), &[("", true), ("Args", true), ("State", *has_result)])
        }
        (SdkLanguage::Dotnet, false) => with_suffixes(
            &qualify(module, name),
            &[("", true), ("Args", *has_inputs), ("InvokeArgs", *has_inputs), ("Result", *has_result)],
        ),
        (SdkLanguage::Python, true) => with_suffixes(&qualify(module, name), &[("", true), ("Args", true)]),
        (SdkLanguage::Python, false) => with_suffixes(&qualify(module, name), &[("Result", *has_result)]),
        _ => Vec::new(),
    }
}

/// Collects the identifiers that the Go SDK declares for components.
///
/// The Go generator resolves some collisions itself. It names resources, then types, then functions, and renames a
/// later item if its main identifiers are taken. It does not check the other identifiers.
fn declare_go_components(inventory: &Inventory) -> Declarations {
    let mut declarations = Declarations::default();
    let (resources, functions): (Vec<_>, Vec<_>) =
        inventory.components.iter().partition(|component| component.is_resource);

    let mut resource_names = FxHashSet::default();
    for Component { module, name, .. } in resources {
        resource_names.insert(qualify(module, name));

        let suffixes = ["", "Input", "Output", "Args", "State"].map(|suffix| format!("{name}{suffix}"));
        let prefixes = ["New", "Get"].map(|prefix| format!("{prefix}{name}"));
        declarations.names.extend(suffixes.iter().chain(&prefixes).map(|name| qualify(module, name)));
    }

    // The generator gives each type the first suffix for which its main identifiers are free.
    let mut taken = declarations.names.clone();
    for ty in inventory.types.values() {
        let name = qualify(&ty.module, &ty.name);
        let main_names = |suffix: &str| ["", "Input", "Output"].map(|end| format!("{name}{suffix}{end}"));

        let suffixes: &[&str] = match ty.is_enum {
            // The generator would add the suffix to the resource too, so the collision remains.
            true if resource_names.contains(&name) => &[""],
            true => &["", "Enum"],
            false => &["", "Type", "Typ"],
        };
        let suffix = suffixes
            .iter()
            .copied()
            .find(|suffix| !main_names(suffix).iter().any(|name| taken.contains(name)))
            .unwrap_or_default();

        taken.extend(main_names(suffix));
        declarations.go_suffixes.insert(name, suffix);
    }

    for Component { module, name, has_inputs, has_result, .. } in functions {
        // The generator renames a colliding `GetX` function to `LookupX`.
        let is_taken =
            ["", "Args", "Result"].iter().any(|end| taken.contains(&qualify(module, &format!("{name}{end}"))));
        let name = match name.strip_prefix("Get") {
            Some(noun) if is_taken => format!("Lookup{noun}"),
            _ => name.clone(),
        };

        let inputs = [("Args", *has_inputs), ("OutputArgs", *has_inputs)];
        let results = [("", true), ("Output", true), ("Result", *has_result), ("ResultOutput", *has_result)];
        declarations.names.extend(with_suffixes(&qualify(module, &name), &[inputs.as_slice(), &results].concat()));
    }
    declarations
}

fn type_declarations(ty: &NamedType, language: SdkLanguage, declarations: &Declarations) -> Vec<String> {
    let in_folder = |folder: &str| qualify(&format!("{}/{folder}", ty.module), &ty.name);

    let is_argument = ty.is_used_as(Usage::FunctionInput);
    let is_input = ty.is_used_as(Usage::ResourceInput);
    let is_state = ty.is_used_as(Usage::State);
    let is_output = ty.is_used_as(Usage::ResourceOutput);
    let is_result = ty.is_used_as(Usage::FunctionOutput);

    // List the classes that Pulumi's generator declares for the type. Each suffix is paired with the usage that causes
    // that class to exist. Names only collide within the same folder.
    match language {
        SdkLanguage::Go => go_type_declarations(ty, &declarations.go_name(ty)),
        SdkLanguage::Java if !ty.is_enum => [
            with_suffixes(&in_folder("inputs"), &[("", is_argument), ("Args", is_argument || is_input || is_state)]),
            with_suffixes(&in_folder("outputs"), &[("", is_output || is_result)]),
        ]
        .concat(),
        SdkLanguage::Dotnet | SdkLanguage::Python if ty.is_enum => vec![qualify(&ty.module, &ty.name)],
        SdkLanguage::Nodejs if !ty.is_enum && is_argument => {
            with_suffixes(&in_folder("input"), &[("", true), ("Args", true)])
        }
        SdkLanguage::Python => {
            let has_args = is_input || is_state || is_argument;
            let suffixes = [("Args", has_args), ("ArgsDict", has_args), ("Dict", is_argument)];
            with_suffixes(&qualify(&ty.module, &ty.name), &suffixes)
        }
        SdkLanguage::Dotnet if !declarations.has_bridge_names => [
            with_suffixes(
                &in_folder("inputs"),
                &[("", is_argument), ("Args", is_input || is_argument), ("GetArgs", is_state)],
            ),
            with_suffixes(&in_folder("outputs"), &[("", is_output || is_result)]),
        ]
        .concat(),
        // In Go bridge compatibility mode, the .NET generator uses other suffixes for the types of functions.
        SdkLanguage::Dotnet => [
            with_suffixes(
                &in_folder("inputs"),
                &[("Args", is_input || is_argument), ("GetArgs", is_state), ("InputArgs", is_argument)],
            ),
            with_suffixes(&in_folder("input files"), &[("", is_argument), ("Args", is_input || is_argument)]),
            with_suffixes(&in_folder("outputs"), &[("", is_output), ("Result", is_result)]),
        ]
        .concat(),
        _ => Vec::new(),
    }
}

fn go_type_declarations(ty: &NamedType, name: &str) -> Vec<String> {
    let variants = [
        ("", true),
        ("Ptr", ty.is_enum || ty.is_used_as(Usage::Pointer)),
        ("Array", ty.is_used_as(Usage::ArrayElement)),
        ("Map", ty.is_used_as(Usage::MapElement)),
    ];

    let mut names = Vec::new();
    for variant in with_suffixes(name, &variants) {
        for suffix in ["", "Input", "Output"] {
            names.push(format!("{variant}{suffix}"));
        }
    }

    if !ty.is_enum {
        names.push(format!("{name}Args"));
    }
    names
}

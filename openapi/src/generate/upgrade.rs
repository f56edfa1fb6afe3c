//! Describes what edition 3 would change in a package of an earlier edition.

use std::collections::BTreeMap;

use super::Selection;
use crate::connection::Connections;
use crate::edition::Spec;
use crate::note::abbreviate;
use crate::operation::{path_key, read_operations};
use crate::render::{Package, Zod, request_options};
use crate::resource::{Attribute, Resource, Writes};
use crate::{Document, Edition, Error, Settings};

/// What an apply does if the configuration omits a prop whose stored value edition 2 would have kept.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Effect {
    Replace,
    Reset,
    Fail,
}

impl Effect {
    fn of(resource: &Resource<'_>, prop: &Attribute<'_>) -> Self {
        match prop.writes {
            _ if resource.update.is_none() => Self::Replace,
            Writes::CreateOnly if resource.replaces_on_change => Self::Replace,
            Writes::CreateOnly => Self::Fail,
            Writes::Both | Writes::UpdateOnly => Self::Reset,
        }
    }

    /// The start of the line that lists the props of all resources.
    fn warning(self) -> &'static str {
        match self {
            Self::Replace => "REPLACES the objects that omit",
            Self::Reset => "RESETS the omitted props",
            Self::Fail => "FAILS for the objects that omit",
        }
    }

    /// The label of the props in their resource's line.
    fn label(self) -> &'static str {
        match self {
            Self::Replace => "is REPLACED when unset:",
            Self::Reset => "resets when unset:",
            Self::Fail => "fails to update when unset:",
        }
    }
}

/// Returns a warning about omitted props, and a line for each resource that would change, starting with changed IDs.
pub(super) fn describe(
    name: &str,
    document: &Document,
    mut settings: Settings,
    resources: &[Resource<'_>],
    package: &Package,
) -> Result<Vec<String>, Error> {
    let spec = Spec { document, edition: Edition::V3 };
    let operations = read_operations(spec);
    let configured = settings.resources.clone();
    let selection = Selection::new(spec, &operations, &configured, &mut settings, &[])?;

    let is_snake_case = settings.snake_case.unwrap_or_default();
    let connections = Connections::new(spec, &selection.resources, &settings.security);
    let upgraded_package = Package::new(name, spec, &operations, &connections, is_snake_case);

    let mut upgraded: BTreeMap<_, _> =
        selection.resources.iter().zip(&connections.indexes).map(|entry| (&entry.0.name, entry)).collect();
    let mut omitted: BTreeMap<Effect, Vec<String>> = BTreeMap::new();
    let mut breaking = Vec::new();
    let mut others = Vec::new();
    for old in resources {
        let Some((new, index)) = upgraded.remove(&old.name) else {
            let reason = selection.reasons.get(&path_key(old.operations.path));
            breaking.push(format!("{}: is NO LONGER GENERATED: {}", old.name, reason.map_or("", String::as_str)));
            continue;
        };

        let mut changes = describe_resource(old, new, is_snake_case);
        for (effect, props) in omitted_props(old, new, is_snake_case) {
            changes.push(format!("{} {}", effect.label(), abbreviate(&props)));
            omitted.entry(effect).or_default().extend(props.iter().map(|prop| format!("{}.{prop}", old.name)));
        }
        if package.exports[0].code != upgraded_package.exports[*index].code {
            changes.push("uses other credentials or another server".to_owned());
        }

        let (old_id, new_id) = (id_format(old), id_format(new));
        if old_id != new_id {
            changes.insert(0, format!("its ID CHANGES from {old_id} to {new_id}, so import its objects again"));
            breaking.push(format!("{}: {}", old.name, changes.join("; ")));
        } else if !changes.is_empty() {
            others.push(format!("{}: {}", old.name, changes.join("; ")));
        }
    }

    if !upgraded.is_empty() {
        others.push(format!("new resources: {}", abbreviate(&Vec::from_iter(upgraded.into_keys()))));
    }
    Ok([warn_about_omitted(&omitted), breaking, others].concat())
}

/// Returns the lines that explain why a release must wait for the check, which learns which props the server fills in.
fn warn_about_omitted(omitted: &BTreeMap<Effect, Vec<String>>) -> Vec<String> {
    const ADVICE: &str = "Omitted props no longer keep their values, so run `denobridge check --probe --fix` \
                          BEFORE YOU RELEASE. Otherwise, with an unchanged configuration, a user's next apply:";

    if omitted.is_empty() {
        return Vec::new();
    }

    let mut lines = vec![ADVICE.to_owned()];
    lines.extend(omitted.iter().map(|(effect, props)| format!("- {} {}", effect.warning(), abbreviate(props))));
    lines
}

/// Returns the props in which a value at any depth loses `x-computed` or gains a default, grouped by the effect.
fn omitted_props<'r>(old: &Resource<'_>, new: &'r Resource<'_>, is_snake_case: bool) -> BTreeMap<Effect, Vec<&'r str>> {
    let before = declarations(old, Zod { edition: Edition::V2, is_snake_case });
    let zod = Zod { edition: Edition::V3, is_snake_case };

    let mut groups: BTreeMap<_, Vec<_>> = BTreeMap::new();
    for prop in &new.props {
        let Some(old_code) = before.get(&(Role::Prop, prop.name.as_str())) else { continue };
        if old_code.contains(r#""x-computed""#) || zod.prop(prop, &[]).contains(".default(") {
            groups.entry(Effect::of(new, prop)).or_default().push(prop.name.as_str());
        }
    }
    groups
}

/// The fields that make up the ID, such as `{org}/{id}`.
fn id_format(resource: &Resource<'_>) -> String {
    let identity = &resource.identity;
    let mut parts: Vec<_> = identity.parents.iter().map(|name| format!("{{{name}}}")).collect();

    // The value of a part that the user chooses does not depend on the field that returns it.
    if let Some(part) = identity.own_part() {
        let name = part.field.filter(|_| part.is_chosen_by_server).unwrap_or(part.parameter);
        parts.push(format!("{{{name}}}"));
    }
    parts.join("/")
}

fn describe_resource(old: &Resource<'_>, new: &Resource<'_>, is_snake_case: bool) -> Vec<String> {
    let mut changes = Vec::new();
    for (label, names) in changed_attributes(old, new, is_snake_case) {
        if !names.is_empty() {
            changes.push(format!("{label} {}", abbreviate(&names)));
        }
    }

    if new.update.is_none() && !new.props.is_empty() {
        changes.push("is replaced when a prop changes".to_owned());
    }
    if request_options(old) != request_options(new) {
        changes.push("sends other requests".to_owned());
    }
    if !new.has_data_source() {
        changes.push("loses its data source".to_owned());
    }
    if let Some(lookup) = &new.lookup {
        changes.push(format!("can be looked up by {lookup}"));
    }
    changes
}

/// Returns the names of the props and outputs that change, grouped by the kind of change.
fn changed_attributes<'r>(
    old: &'r Resource<'_>,
    new: &'r Resource<'_>,
    is_snake_case: bool,
) -> [(&'static str, Vec<&'r str>); 4] {
    // Declare both versions under the new rules, so that only the differences in their schemas remain.
    let zod = Zod { edition: Edition::V3, is_snake_case };
    let before = declarations(old, zod);
    let after = declarations(new, zod);

    // An output that becomes a prop can still be read.
    let removed = before.keys().filter(|key| !after.contains_key(key) && !after.contains_key(&(Role::Prop, key.1)));
    let added = after.keys().filter(|key| !before.contains_key(key));
    let retyped =
        after.iter().filter(|(key, code)| before.get(key).is_some_and(|old| old != *code || is_unordered(code)));

    let own_ids = new.outputs.iter().filter(|output| output.is_id_part);

    [
        ("removes", removed.map(|(_, name)| *name).collect()),
        ("adds", added.map(|(_, name)| *name).collect()),
        ("changes the schema of", retyped.map(|((_, name), _)| *name).collect()),
        ("always has", own_ids.map(|output| output.name.as_str()).collect()),
    ]
}

/// Whether a declaration ignores the order of a list, which none does in edition 2.
fn is_unordered(declaration: &str) -> bool {
    declaration.contains(r#""x-equality": "unordered""#)
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Role {
    Prop,
    Output,
}

/// The code that declares each prop and output.
fn declarations<'r>(resource: &'r Resource<'_>, zod: Zod) -> BTreeMap<(Role, &'r str), String> {
    let mut declarations = BTreeMap::new();
    for prop in &resource.props {
        declarations.insert((Role::Prop, prop.name.as_str()), zod.prop(prop, &[]));
    }
    for output in &resource.outputs {
        if let Some(code) = zod.output(output, /* is_resource */ true) {
            declarations.insert((Role::Output, output.name.as_str()), code);
        }
    }
    declarations
}

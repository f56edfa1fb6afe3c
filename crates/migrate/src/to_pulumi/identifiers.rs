//! Chooses the identifiers of a generated program.

mod instance_keys;

use std::collections::HashMap;

use self::instance_keys::{KeyWords, MODULE};
use super::existing_program::ExistingProgram;
use super::plan::Resource;
use crate::address::{Address, InstanceKey};
use crate::names::{IdentifierAllocator, snake_case};
use crate::program::Language;

/// Keywords and predefined names of the languages.
const RESERVED_WORDS: &str = "abstract and any arguments as assert async await b64encode base64encode bool boolean break \
                        case catch chan class config const continue ctx debugger def default defer del delete do elif \
                        else enum err eval except exec export exports extends false final finally for from func \
                        function global go goto if implements import in instanceof int interface is item jsonencode \
                        lambda let map module namespace new nonlocal not null number object or package pass print \
                        private process protected public pulumi raise range require return select static str string \
                        struct super switch this throw true try type typeof undefined value var void while with yield \
                        crypto fs hashlib pathlib ensureUnchanged ensure_unchanged Buffer String";

pub(super) fn reserved_identifiers() -> IdentifierAllocator {
    let mut identifiers = IdentifierAllocator::default();
    for word in RESERVED_WORDS.split(' ') {
        identifiers.reserve(word);
    }
    identifiers
}

/// Returns the identifier of each resource, reusing the existing program's identifier if there is one.
///
/// A new identifier is the shortest candidate that is unique in the whole workspace, so that it cannot collide with
/// resources that are migrated later.
pub(super) fn resource_identifiers(
    resources: &[Resource],
    all: &[Address],
    (language, existing): (&Language, &ExistingProgram),
    identifiers: &mut IdentifierAllocator,
) -> Vec<String> {
    let keys = KeyWords::new(all);

    // Count the instances of each resource, and the resources that could use each candidate name.
    let mut instances = HashMap::<String, usize>::new();
    let mut uses = HashMap::<String, usize>::new();
    for address in all {
        let count = instances.entry(address.resource_address()).or_default();
        *count += 1;
        if *count == 1 {
            for stem in candidate_names(address, &keys, language) {
                *uses.entry(stem).or_default() += 1;
            }
        }
    }

    let mut names = Vec::with_capacity(resources.len());
    for resource in resources {
        if let Some(name) = existing.identifier(&resource.token, resource.name()) {
            names.push(name.clone());
            continue;
        }

        let address = &resource.address;
        let suffix = match &address.resource.key {
            // A resource with `count = 1` needs no index in its name.
            Some(InstanceKey::Index(0)) if instances.get(&address.resource_address()) == Some(&1) => String::new(),
            _ => keys.get(&address.type_name, &address.resource),
        };
        let with_suffix = |stem: &String| language.to_identifier(&format!("{stem} {suffix}"));

        // Take the shortest unique candidate. Failing that, take the longest, which the allocator numbers if necessary.
        let stems = candidate_names(address, &keys, language);
        let name = stems
            .iter()
            .filter(|stem| uses.get(*stem) == Some(&1))
            .map(with_suffix)
            .find(|name| !identifiers.is_taken(name))
            .or_else(|| stems.last().map(with_suffix))
            .unwrap_or_default();
        names.push(identifiers.allocate(&name));
    }
    names
}

/// Returns the candidate identifiers that all instances of a resource share, from shortest to longest.
fn candidate_names(address: &Address, keys: &KeyWords<'_>, language: &Language) -> Vec<String> {
    // Drop conventional placeholder names, which do not describe the resource.
    let name = match address.resource.name.as_str() {
        "this" | "main" => "",
        name => name,
    };
    let kind = address.type_name.split_once('_').map_or(address.type_name.as_str(), |(_, kind)| kind);

    let calls: Vec<_> =
        address.module.0.iter().map(|call| format!("{} {}", call.name, keys.get(MODULE, call))).collect();

    let mut stems = Vec::new();
    if calls.is_empty() && !name.is_empty() {
        stems.push(language.to_identifier(&dedup_words(name)));
    }

    // Qualify the name with more and more module calls, starting with the innermost.
    for first in (0..=calls.len()).rev() {
        let words = format!("{} {name} {kind}", calls[first..].join(" "));
        stems.push(language.to_identifier(&dedup_words(&words)));
    }

    stems.dedup();
    stems
}

fn dedup_words(text: &str) -> String {
    let text = snake_case(text);
    let mut words: Vec<_> = text.split('_').collect();
    words.dedup();
    words.join(" ")
}

/// Returns the words for the identifier of a data source's function call.
pub(super) fn call_words(address: &Address) -> String {
    let module = address.module.0.last().map_or("", |call| &call.name);
    let kind = address.type_name.split_once('_').map_or(address.type_name.as_str(), |(_, kind)| kind);
    let key = match &address.resource.key {
        None | Some(InstanceKey::Index(0)) => String::new(),
        Some(_) => KeyWords::default().get(&address.type_name, &address.resource),
    };

    dedup_words(&format!("{module} {} {kind} {key}", address.resource.name))
}

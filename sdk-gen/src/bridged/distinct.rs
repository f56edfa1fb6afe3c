//! The `distinct-types` repair across modules: numbers the types whose tokens belong to a different type.

use std::rc::Rc;

use rustc_hash::FxHashMap;

use super::module::Module;
use super::template::{Definition, Template, Types};
use crate::package::spec::TypeSpec;

/// Renames the module's types that collide with `taken`, and updates the references to them.
pub(super) fn rename_collisions(module: &mut Module, taken: &Types<Template>) -> serde_json::Result<()> {
    let mut renamed = FxHashMap::default();
    for token in collisions(&module.types, taken)? {
        let Some(ty) = module.types.remove(&token) else { continue };
        let mut candidates = (2..).map(|number| numbered(&token, number));
        let free = candidates.find(|free| !taken.contains_key(free) && !module.types.contains_key(free));
        let free = free.unwrap_or_default();
        module.types.insert(Rc::clone(&free), ty);
        renamed.insert(token, free);
    }
    for reference in module.types.values_mut().flat_map(|ty| &mut ty.references) {
        if let Some(token) = renamed.get(reference) {
            *reference = Rc::clone(token);
        }
    }
    let mut update = |ty: &mut TypeSpec| ty.replace_tokens(&mut |token| renamed.get(token).map(|token| &**token));
    module.resources.values_mut().for_each(|resource| resource.for_each_type(&mut update));
    module.functions.values_mut().for_each(|function| function.for_each_type(&mut update));
    Ok(())
}

/// The tokens to rename, possibly with duplicates. A type that equals the taken one shares its token, unless it refers
/// to a type that is renamed.
fn collisions(types: &Types<Definition>, taken: &Types<Template>) -> serde_json::Result<Vec<Rc<str>>> {
    let (Some(first), Some(last)) = (types.keys().next(), types.keys().next_back()) else { return Ok(Vec::new()) };
    let mut pending = Vec::new();
    let mut referrers: FxHashMap<_, Vec<_>> = FxHashMap::default();
    // A module's tokens start with its component's name, so this range is usually empty.
    for (token, other) in taken.range::<Rc<str>, _>(first..=last) {
        let Some(ty) = types.get(token) else { continue };
        if ty.has_shape_of(other)? {
            ty.references.iter().for_each(|reference| referrers.entry(reference).or_default().push(token));
        } else {
            pending.push(token);
        }
    }
    let mut found = Vec::new();
    while let Some(token) = pending.pop() {
        pending.extend(referrers.remove(token).unwrap_or_default());
        found.push(Rc::clone(token));
    }
    Ok(found)
}

/// `p:index/Foo:Foo` → `p:index/FooV2:FooV2`.
fn numbered(token: &str, number: usize) -> Rc<str> {
    let (module, name) = token.rsplit_once(':').unwrap_or(("", token));
    let module = module.strip_suffix(name).unwrap_or(module);
    format!("{module}{name}V{number}:{name}V{number}").into()
}

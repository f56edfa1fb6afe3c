//! Names the types and enum members, so that the names stay valid and keep their meaning as an API grows.
//!
//! Until this pass, a type's token holds the path of its property, such as `demo:index:ProjectMember.Role`.
//!
//! | Case | Object | Enum |
//! |---|---|---|
//! | Usual name | `ProjectMemberRole` | `ProjectMemberRoleEnum` |
//! | The usual name collides | `RoleOfProjectMember` | `RoleOfProjectMemberEnum` |
//! | That name collides too | An error | The primitive type |
//!
//! Every type in a collision is renamed. If one kept the name, a new type could take it from an existing one.

use std::collections::BTreeMap;

use super::spec::{ComplexTypeSpec, EnumTypeSpec, PackageSpec, TypeSpec};
use crate::error::SchemaError;
use crate::languages::{last_segment, member_names};
use crate::native;

const PATH_SEPARATOR: char = '.';

/// Keeps an enum apart from resources and object types. It does the same for the members, which Go prefixes with the
/// enum's name.
const ENUM_SUFFIX: &str = "Enum";

/// Returns the path of the type of `property` in `parent`, from which [`assign`] derives its name.
pub(super) fn of_property(parent: &str, property: &str) -> String {
    native::type_name(&format!("{parent}{PATH_SEPARATOR}"), property)
}

/// Replaces the path in each type's token with its name.
pub(super) fn assign(spec: &mut PackageSpec) -> Result<(), SchemaError> {
    let mut types: Vec<NamedType> = std::mem::take(&mut spec.types).into_iter().map(NamedType::new).collect();

    let usual_names = NameCounts::new(spec, &types);
    for ty in types.iter_mut().filter(|ty| usual_names.has_collision(ty)) {
        ty.qualify();
    }

    let final_names = NameCounts::new(spec, &types);
    let mut owners = BTreeMap::new();
    let mut replacements = BTreeMap::new();

    for mut ty in types {
        let has_collision = final_names.has_collision(&ty);
        if let ComplexTypeSpec::Enum(definition) = &mut ty.definition
            && (has_collision || !name_members(definition, &ty.name))
        {
            replacements.insert(ty.path_token, definition.ty.clone());
            continue;
        }

        let token = native::token(&spec.name, &ty.name);
        let path = last_segment(&ty.path_token).to_owned();
        if let Some(first) = owners.insert(token.to_lowercase(), path.clone()) {
            return Err(SchemaError::TokenCollision { first, second: path, token });
        }

        replacements.insert(ty.path_token, TypeSpec::named(&token));
        spec.types.insert(token, ty.definition);
    }

    spec.for_each_type(&mut |ty| ty.replace_named(&replacements));
    Ok(())
}

/// Names each member after its value. Returns `false` if that is impossible.
fn name_members(definition: &mut EnumTypeSpec, enum_name: &str) -> bool {
    let values = definition.values.iter().map(|member| &member.value);
    let Some(names) = member_names::of_values(enum_name, values) else { return false };

    for (member, name) in definition.values.iter_mut().zip(names) {
        member.name = Some(name);
    }
    true
}

struct NamedType {
    path_token: String,
    name: String,
    definition: ComplexTypeSpec,
}

impl NamedType {
    /// Gives a type its usual name.
    fn new((path_token, definition): (String, ComplexTypeSpec)) -> Self {
        let name = last_segment(&path_token).replace(PATH_SEPARATOR, "") + suffix(&definition);
        Self { path_token, name, definition }
    }

    /// Switches to a name that shows where each step of the path ends.
    fn qualify(&mut self) {
        let steps: Vec<&str> = last_segment(&self.path_token).rsplit(PATH_SEPARATOR).collect();
        self.name = steps.join("Of") + suffix(&self.definition);
    }
}

fn suffix(definition: &ComplexTypeSpec) -> &'static str {
    match definition {
        ComplexTypeSpec::Enum(_) => ENUM_SUFFIX,
        ComplexTypeSpec::Object(_) => "",
    }
}

/// How often each name occurs in a package, ignoring case.
#[derive(Default)]
struct NameCounts {
    types: BTreeMap<String, usize>,
    /// The names of types, resources and functions.
    all: BTreeMap<String, usize>,
}

impl NameCounts {
    fn new(spec: &PackageSpec, types: &[NamedType]) -> Self {
        let mut counts = Self::default();
        for ty in types {
            *counts.types.entry(ty.name.to_lowercase()).or_default() += 1;
        }

        counts.all = counts.types.clone();
        for token in spec.resources.keys().chain(spec.functions.keys()) {
            *counts.all.entry(last_segment(token).to_lowercase()).or_default() += 1;
        }
        counts
    }

    fn has_collision(&self, ty: &NamedType) -> bool {
        let name = ty.name.to_lowercase();

        // SDKs keep object types apart from resources and functions.
        if let ComplexTypeSpec::Object(_) = ty.definition {
            return self.types.get(&name).is_some_and(|count| *count > 1);
        }

        // In Go, any name that starts with an enum's name could be the name of a member.
        let extensions = self.all.range(name.clone()..).take_while(|(other, _)| other.starts_with(&name));
        extensions.map(|(_, count)| count).sum::<usize>() > 1
    }
}

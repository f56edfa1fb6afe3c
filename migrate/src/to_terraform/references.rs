//! Finds the attributes that an argument refers to.
//!
//! Pulumi records the resources that each top-level input uses, but not their outputs. Among those resources, an attribute
//! with the same value is the reference.

use std::cmp::Reverse;
use std::collections::HashMap;
use std::ops::Range;

use denobridge_core::cty::Value;
use denobridge_sdk_gen::Shape;

use super::plan::Resource;
use crate::hcl_generator::References;
use crate::hcl_writer::MIN_DISTINCTIVE_LENGTH;
use crate::terraform::sensitivity::is_sensitive;

/// A shorter string is too likely to equal an output by chance.
const MIN_MATCH_LENGTH: usize = 5;

/// An attribute that code can refer to.
struct ExportedAttribute {
    code: String,
    name: String,
    is_secret: bool,
    /// The provider chose the value, so another resource cannot have it as a constant.
    is_generated: bool,
    /// The configuration sets the value, so it stays known while its resource is replaced.
    is_configured: bool,
    /// The words of the resource's type, such as `namespace`.
    kinds: Vec<String>,
}

/// The string attributes of a resource, by value.
#[derive(Default)]
pub(super) struct AttributeIndex(HashMap<String, Vec<ExportedAttribute>>);

impl AttributeIndex {
    pub(super) fn from_resource(resource: &Resource<'_>) -> Self {
        let kinds: Vec<_> = resource.address.type_name.split('_').skip(1).map(str::to_owned).collect();
        let (mut exports, block) = (Self::default(), resource.converter.block().ok());
        for field in resource.converter.names().fields().filter(|_| resource.address.module.is_root()) {
            let (name, code) = (&*field.terraform, format!("{}.{}", resource.address, field.terraform));
            let Some(value) = resource.object.value.attribute(name) else { continue };
            // Such an attribute often repeats the argument of another resource, such as a bucket's policy.
            let is_unset = field.is_input() && resource.config.attribute(name).is_none_or(Value::is_null);
            let is_deprecated =
                block.and_then(|block| block.attribute(name)).is_some_and(|it| it.deprecation.is_some());
            if is_deprecated || (is_unset && value.as_str().is_some_and(|text| text.starts_with(['{', '[']))) {
                continue;
            }
            let is_secret = resource.sensitive.iter().any(|path| path.first_attribute() == Some(name));
            let mut add = |code: String, name: &str, value: &Value, is_generated| {
                if let Some(text) = value.as_str().filter(|text| !text.is_empty()) {
                    let export = ExportedAttribute {
                        code,
                        name: name.to_owned(),
                        is_secret,
                        is_generated,
                        is_configured: !is_generated && !is_unset,
                        kinds: kinds.clone(),
                    };
                    exports.0.entry(text.to_owned()).or_default().push(export);
                }
            };
            add(code.clone(), name, value, is_secret || !field.is_input() || name == "id");
            // A single block, such as `metadata`.
            if let (Shape::List(_), Some([only])) = (&field.shape, value.as_elements()) {
                for (name, value) in
                    only.as_entries().into_iter().flatten().filter(|(name, _)| matches!(&***name, "name" | "namespace"))
                {
                    let written = resource.config.attribute(&field.terraform).and_then(|it| it.children().next());
                    let is_generated = written.and_then(|it| it.attribute(name)).is_none_or(Value::is_null);
                    add(format!("{code}[0].{name}"), name, value, is_generated && &**name == "name");
                }
            }
        }
        // An ID that repeats a name can equal a constant.
        for all in exports.0.values_mut().filter(|all| all.iter().any(|it| it.is_configured)) {
            all.iter_mut().for_each(|export| export.is_generated &= export.is_secret);
        }
        exports
    }
}

/// The resources that the arguments of one resource can refer to.
pub(super) struct ReferenceResolver<'e> {
    /// By the index of the resource.
    exports: &'e [AttributeIndex],
    /// For each argument: its dependencies, and how often it has each string.
    arguments: HashMap<String, (Vec<usize>, HashMap<String, usize>)>,
    /// The dependencies, if the state does not record them for each input.
    unassigned: Vec<usize>,
}

impl<'e> ReferenceResolver<'e> {
    pub(super) fn from_resource(
        resource: &Resource<'_>,
        positions: &HashMap<String, usize>,
        exports: &'e [AttributeIndex],
    ) -> Self {
        let recorded = &resource.entry.property_dependencies;
        let argument = |(name, urns): (&String, &Option<Vec<String>>)| {
            let name = &resource.converter.names().by_pulumi(name)?.terraform;
            let (mut counts, mut pending) = (HashMap::new(), vec![resource.config.attribute(name)?]);
            while let Some(value) = pending.pop() {
                value.as_str().into_iter().for_each(|text| *counts.entry(text.to_owned()).or_default() += 1);
                pending.extend(value.children());
            }
            let indexes = urns.iter().flatten().filter_map(|urn| positions.get(urn).copied());
            Some((name.to_string(), (indexes.collect(), counts)))
        };
        let unassigned = if recorded.is_empty() { resource.dependencies.clone() } else { Vec::new() };
        Self { exports, arguments: recorded.iter().filter_map(argument).collect(), unassigned }
    }

    /// The arguments that use a resource which is not among their `references`.
    pub(super) fn unreferenced_arguments<'s>(
        &'s self,
        references: &'s [(String, usize)],
    ) -> impl Iterator<Item = &'s String> {
        let refers =
            |name: &str, index: usize| references.iter().any(|(path, it)| *it == index && root_argument(path) == name);
        self.arguments
            .iter()
            .filter(move |(name, (all, _))| !all.iter().all(|it| refers(name, *it)))
            .map(|(name, _)| name)
    }
}

impl References for ReferenceResolver<'_> {
    fn find_embedded(&self, path: &str, text: &str) -> Option<(Range<usize>, usize, &str)> {
        let exports = self.exports;
        let (dependencies, _) = self.arguments.get(root_argument(path))?;
        let values = dependencies.iter().flat_map(|index| exports[*index].0.iter().map(move |value| (*index, value)));
        let found =
            values.filter(|(_, (part, _))| part.len() >= MIN_DISTINCTIVE_LENGTH).filter_map(|(index, (part, all))| {
                let export = all.iter().filter(|it| it.is_generated && !it.is_secret).min_by_key(|it| it.name.len())?;
                text.find(part).map(|start| (start..start + part.len(), index, export.code.as_str()))
            });
        found.min_by_key(|(range, index, _)| (range.start, Reverse(range.end), *index))
    }

    fn find_exact(&self, path: &str, value: &Value) -> Option<(usize, &str)> {
        let (text, exports) = (value.as_str()?, self.exports);
        let (dependencies, is_certain) = match self.arguments.get(root_argument(path)) {
            Some((dependencies, counts)) => (dependencies, counts.get(text) == Some(&1)),
            None => (&self.unassigned, false),
        };
        let is_possible = |export: &ExportedAttribute| {
            let is_named =
                self.unassigned.is_empty() && export.kinds.iter().any(|kind| path.rsplit('.').next() == Some(kind));
            export.is_secret == is_sensitive(value)
                && (is_certain || is_named || (export.is_generated && text.len() >= MIN_MATCH_LENGTH))
        };
        let candidates = dependencies.iter().flat_map(|index| {
            exports[*index].0.get(text).into_iter().flatten().filter(|it| is_possible(it)).map(|it| (*index, it))
        });
        // An unknown ID would replace the dependent along with its parent. Otherwise `vpc_id` refers to an `id`.
        let rank = |(_, it): &(usize, &ExportedAttribute)| {
            (!it.is_configured, !path.ends_with(&it.name), it.name != "id", it.name.len())
        };
        candidates.min_by_key(rank).map(|(index, export)| (index, export.code.as_str()))
    }
}

fn root_argument(path: &str) -> &str {
    path.split(['.', '[']).next().unwrap_or(path)
}

//! Finds the attributes that an argument refers to.
//!
//! Pulumi records the resources that each top-level input uses, but not their outputs. Among those resources, an
//! attribute with the same value is the reference.

use std::cmp::Reverse;
use std::collections::HashMap;
use std::ops::Range;

use denobridge_core::cty::Value;
use denobridge_sdk_gen::Shape;

use super::plan::Resource;
use crate::hcl_generator::References;
use crate::hcl_writer::MIN_DISTINCTIVE_LENGTH;
use crate::terraform::sensitivity::is_sensitive;

/// The minimum length of a string to match. A shorter string is too likely to equal an output by chance.
const MIN_MATCH_LENGTH: usize = 5;

/// An attribute that code can refer to.
struct ExportedAttribute {
    code: String,
    name: String,
    is_secret: bool,
    /// Whether the provider generated the value, in which case an equal value in another resource must be a reference.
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
        let mut index = Self::default();
        if !resource.address.module.is_root() {
            // Generated code is in the root module, so it cannot refer to a resource inside another module.
            return index;
        }

        let kinds: Vec<_> = resource.address.type_name.split('_').skip(1).map(str::to_owned).collect();
        let block = resource.converter.block().ok();
        for field in resource.converter.names().fields() {
            let name = &*field.terraform;
            let Some(value) = resource.object.value.attribute(name) else { continue };

            let schema = block.and_then(|block| block.attribute(name));
            let is_deprecated = schema.is_some_and(|attribute| attribute.deprecation.is_some());
            let is_unset = field.is_input() && resource.config.attribute(name).is_none_or(Value::is_null);
            let is_json = value.as_str().is_some_and(|text| text.starts_with(['{', '[']));
            // Skip attributes that often repeat the argument of another resource, such as a bucket's policy.
            if is_deprecated || (is_unset && is_json) {
                continue;
            }

            let is_secret = resource.sensitive.iter().any(|path| path.first_attribute() == Some(name));
            let mut add = |code: String, name: &str, value: &Value, is_generated| {
                let Some(text) = value.as_str().filter(|text| !text.is_empty()) else { return };
                index.0.entry(text.to_owned()).or_default().push(ExportedAttribute {
                    code,
                    name: name.to_owned(),
                    is_secret,
                    is_generated,
                    is_configured: !is_generated && !is_unset,
                    kinds: kinds.clone(),
                });
            };

            let code = format!("{}.{name}", resource.address);
            // Secrets, output-only attributes and IDs count as generated: an equal value suggests a reference.
            add(code.clone(), name, value, is_secret || !field.is_input() || name == "id");

            // Also index the name and namespace of a single block, such as `metadata`.
            if matches!(field.shape, Shape::List(_))
                && let Some([element]) = value.as_elements()
            {
                let configured = resource.config.attribute(name).and_then(|blocks| blocks.children().next());
                for name in ["name", "namespace"] {
                    let Some(value) = element.as_entries().and_then(|entries| entries.get(name)) else { continue };
                    let is_omitted = configured.and_then(|block| block.attribute(name)).is_none_or(Value::is_null);
                    add(format!("{code}[0].{name}"), name, value, is_omitted && name == "name");
                }
            }
        }

        // An ID that repeats a configured name does not count as generated, since it can equal a constant.
        for exports in index.0.values_mut() {
            if exports.iter().any(|export| export.is_configured) {
                for export in exports {
                    export.is_generated &= export.is_secret;
                }
            }
        }

        index
    }
}

/// The resources that the arguments of one resource can refer to.
pub(super) struct ReferenceResolver<'e> {
    /// The attributes of each resource, by resource index.
    exports: &'e [AttributeIndex],
    /// Maps each argument to the resources that it depends on, and to the number of times each string occurs in it.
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
        let mut arguments = HashMap::new();
        for (property, urns) in recorded {
            let Some(field) = resource.converter.names().by_pulumi(property) else { continue };
            let Some(argument) = resource.config.attribute(&field.terraform) else { continue };

            // Count each string, since `find_exact` takes a unique occurrence as evidence of a reference.
            let mut counts = HashMap::new();
            let mut pending = vec![argument];
            while let Some(value) = pending.pop() {
                if let Some(text) = value.as_str() {
                    *counts.entry(text.to_owned()).or_default() += 1;
                }
                pending.extend(value.children());
            }

            let dependencies = urns.iter().flatten().filter_map(|urn| positions.get(urn).copied()).collect();
            arguments.insert(field.terraform.to_string(), (dependencies, counts));
        }

        // If the state has no dependencies per input, any argument may refer to any dependency of the resource.
        let unassigned = if recorded.is_empty() { resource.dependencies.clone() } else { Vec::new() };
        Self { exports, arguments, unassigned }
    }

    /// Returns the arguments that use a resource which is not among their `references`.
    pub(super) fn unreferenced_arguments<'s>(
        &'s self,
        references: &'s [(String, usize)],
    ) -> impl Iterator<Item = &'s String> {
        self.arguments.iter().filter_map(move |(name, (dependencies, _))| {
            let all_referenced = dependencies.iter().all(|dependency| {
                references.iter().any(|(path, target)| target == dependency && root_argument(path) == name)
            });
            if all_referenced { None } else { Some(name) }
        })
    }
}

impl References for ReferenceResolver<'_> {
    fn find_embedded(&self, path: &str, text: &str) -> Option<(Range<usize>, usize, &str)> {
        let (dependencies, _) = self.arguments.get(root_argument(path))?;

        let mut matches = Vec::new();
        for &index in dependencies {
            let AttributeIndex(by_value) = &self.exports[index];
            for (value, exports) in by_value {
                // Only match long, generated values. Others could occur in the text by chance.
                if value.len() < MIN_DISTINCTIVE_LENGTH {
                    continue;
                }

                let export = exports
                    .iter()
                    .filter(|export| export.is_generated && !export.is_secret)
                    .min_by_key(|export| export.name.len());
                if let Some(export) = export
                    && let Some(start) = text.find(value)
                {
                    matches.push((start..start + value.len(), index, export.code.as_str()));
                }
            }
        }

        // Prefer the earliest match, then the longest.
        matches.into_iter().min_by_key(|(range, index, _)| (range.start, Reverse(range.end), *index))
    }

    fn find_exact(&self, path: &str, value: &Value) -> Option<(usize, &str)> {
        let text = value.as_str()?;
        let (dependencies, is_unique_in_argument) = match self.arguments.get(root_argument(path)) {
            Some((dependencies, counts)) => (dependencies, counts.get(text) == Some(&1)),
            None => (&self.unassigned, false),
        };

        let attribute = path.rsplit('.').next().unwrap_or(path);
        let mut candidates = Vec::new();
        for &index in dependencies {
            let AttributeIndex(by_value) = &self.exports[index];
            for export in by_value.get(text).into_iter().flatten() {
                // Equal values can be a coincidence, so require further evidence of a reference.
                let is_named_after_type =
                    self.unassigned.is_empty() && export.kinds.iter().any(|kind| kind == attribute);
                let is_distinctive = export.is_generated && text.len() >= MIN_MATCH_LENGTH;
                let is_reference = is_unique_in_argument || is_named_after_type || is_distinctive;
                if export.is_secret == is_sensitive(value) && is_reference {
                    candidates.push((index, export));
                }
            }
        }

        // Prefer a configured attribute, since an unknown ID would replace the dependent along with its parent. Then
        // prefer a matching name, so that `vpc_id` refers to an `id`.
        let (index, export) = candidates.into_iter().min_by_key(|(_, export)| {
            (!export.is_configured, !path.ends_with(&export.name), export.name != "id", export.name.len())
        })?;
        Some((index, &export.code))
    }
}

fn root_argument(path: &str) -> &str {
    path.split(['.', '[']).next().unwrap_or(path)
}

//! Lists the objects of the selected types. A type whose list needs a parent is listed once for each parent.

use std::collections::{BTreeMap, BTreeSet, HashSet};
use std::sync::Arc;

use denobridge_core::cty::{Value, json};
use denobridge_pulumi::conversion::{Converter, ImportKey, Listing};
use denobridge_sdk_gen::{ObjectNames, matches_filter};

use super::arguments::{find_input, parse_value, to_properties, with_suggestion};
use super::listing;
use super::parents::{parent_attribute, parent_type};
use super::provider::Provider;
use super::report::{ImportReport, TypeStatus, format_key, key_text};
use super::{Candidate, ImportOptions, matches_any};
use crate::console::Console;
use crate::{Error, Result};

/// Name suffixes of child types that store data, as in `aws_s3_object`. One parent can have millions of these objects.
const DATA_WORDS: [&str; 7] = ["blob", "document", "entity", "item", "message", "object", "stream"];

/// Arguments by Terraform name.
type Arguments = BTreeMap<Arc<str>, Value>;

/// The searches for the selected types and their parents.
#[derive(Default)]
pub(super) struct SearchPlan {
    /// The searches, ordered so that each type follows its parent or base.
    searches: Vec<Search>,
    selected: BTreeSet<Arc<str>>,
    skipped: BTreeMap<Arc<str>, TypeStatus>,
}

struct Search {
    type_name: Arc<str>,
    names: Arc<ObjectNames>,
    /// Each combination of the user's arguments.
    variants: Vec<Arguments>,
    parent: Option<Parent>,
    /// The type whose objects the provider may go through for this list, as `aws_s3_bucket` for `aws_s3_bucket_policy`.
    base: Option<Arc<str>>,
    depth: usize,
}

struct Parent {
    type_name: Arc<str>,
    /// Pairs of an argument and the parent's attribute that supplies it.
    attributes: Vec<(Arc<str>, Arc<str>)>,
}

/// Selects the types to search, and validates the options that refer to types.
pub(super) fn plan_searches(converter: &Converter, options: &ImportOptions) -> Result<SearchPlan> {
    let types = || converter.resource_types().map(|name| &**name);
    for pattern in options.types.iter().chain(&options.excluded_types) {
        if !types().any(|name| matches_filter(pattern, name)) {
            return Err(with_suggestion(Error::new(format!("{pattern} matches no resource type")), pattern, types()));
        }
    }

    // Without `--type`, search every type, unless `--ids` already names the objects to import.
    let selects_all = options.types.is_empty() && options.ids_file.is_none();
    let selected: BTreeSet<_> = converter
        .resource_types()
        .filter(|name| selects_all || matches_any(&options.types, name))
        .filter(|name| !matches_any(&options.excluded_types, name))
        .cloned()
        .collect();

    let mut planner = Planner { converter, options, plan: SearchPlan::default(), used: HashSet::new() };
    for type_name in &selected {
        planner.add(type_name)?;
    }

    // Reject a flag that no search used, so that a typo is not silently ignored.
    for (key, _) in options.list_arguments.iter().chain(&options.parents) {
        if !planner.used.contains(key) {
            let error = Error::new(format!("{key} is not a list argument of any selected type"));
            return Err(error.hint("expected TYPE.ARGUMENT"));
        }
    }

    Ok(SearchPlan { selected, ..planner.plan })
}

struct Planner<'a> {
    converter: &'a Converter,
    options: &'a ImportOptions,
    plan: SearchPlan,
    /// The keys of `--list-arg` and `--parent` that apply to a type.
    used: HashSet<&'a String>,
}

impl<'a> Planner<'a> {
    /// Adds the search for a type, and returns its number of ancestors. Returns `None` if the type is skipped.
    fn add(&mut self, type_name: &Arc<str>) -> Result<Option<usize>> {
        if let Some(search) = self.plan.searches.iter().find(|search| search.type_name == *type_name) {
            return Ok(Some(search.depth));
        }
        if self.plan.skipped.contains_key(type_name) {
            return Ok(None);
        }

        // Mark the type as skipped until its search is added. This also breaks cycles of parents.
        self.plan.skipped.insert(Arc::clone(type_name), TypeStatus::Unlistable);
        let Some(names) = self.converter.list_arguments(type_name)? else { return Ok(None) };

        let mut values = BTreeMap::<_, Vec<_>>::new();
        for (argument, text) in self.flags_for(type_name, &names, &self.options.list_arguments) {
            values.entry(Arc::clone(&argument.terraform)).or_default().push(parse_value(argument, text)?);
        }

        let (parent, mut depth) = match self.find_parent(type_name, &names, |name| values.contains_key(name))? {
            Ok(ancestry) => ancestry,
            Err(reason) => {
                self.plan.skipped.insert(Arc::clone(type_name), TypeStatus::NotSearched(reason));
                return Ok(None);
            }
        };

        // The number of the base's objects determines the size of this list's request, so search the base first.
        let mut base = None;
        if parent.is_none()
            && let Some(base_type) = self.find_base(type_name)
            && let Some(base_depth) = self.add(&base_type)?
        {
            base = Some(base_type);
            depth = base_depth + 1;
        }

        // An argument can be given several times, so search with every combination of the values.
        let mut variants = vec![Arguments::new()];
        for (name, values) in values {
            for variant in std::mem::take(&mut variants) {
                for value in &values {
                    let mut extended = variant.clone();
                    extended.insert(Arc::clone(&name), value.clone());
                    variants.push(extended);
                }
            }
        }

        self.plan.skipped.remove(type_name);
        self.plan.searches.push(Search { type_name: Arc::clone(type_name), names, variants, parent, base, depth });
        Ok(Some(depth))
    }

    /// Returns the shortest prefix of a type's name that is a type whose list needs no arguments.
    fn find_base(&self, type_name: &str) -> Option<Arc<str>> {
        let needs_no_arguments = |name: &&str| match self.converter.list_arguments(name) {
            Ok(Some(names)) => names.fields().all(|field| !field.required),
            Ok(None) | Err(_) => false,
        };

        let mut prefixes = type_name.match_indices('_').map(|(end, _)| &type_name[..end]);
        prefixes.find(needs_no_arguments).map(Arc::from)
    }

    /// Returns the flags of the form `TYPE.ARGUMENT=VALUE` that apply to a type.
    fn flags_for<'n>(
        &mut self,
        type_name: &str,
        names: &'n ObjectNames,
        flags: &'a [(String, String)],
    ) -> Vec<(&'n denobridge_sdk_gen::Field, &'a str)> {
        let mut applicable = Vec::new();
        for (key, value) in flags {
            if let Some((pattern, argument)) = key.split_once('.')
                && matches_filter(pattern, type_name)
                && let Some(field) = find_input(names, argument)
            {
                self.used.insert(key);
                applicable.push((field, value.as_str()));
            }
        }

        applicable
    }

    /// Returns the parent that supplies the missing arguments and the type's depth, or the reason to skip the type.
    fn find_parent(
        &mut self,
        type_name: &str,
        names: &ObjectNames,
        is_given: impl Fn(&str) -> bool,
    ) -> Result<std::result::Result<(Option<Parent>, usize), String>> {
        // A parent must supply each argument that is required or named by `--parent`, unless `--list-arg` sets it.
        let chosen = self.flags_for(type_name, names, &self.options.parents);
        let is_chosen = |name: &Arc<str>| chosen.iter().any(|(field, _)| field.terraform == *name);
        let missing: Vec<_> = names
            .fields()
            .filter(|field| (field.required || is_chosen(&field.terraform)) && !is_given(&field.terraform))
            .map(|field| &field.terraform)
            .collect();
        if missing.is_empty() {
            return Ok(Ok((None, 0)));
        }

        // One parent can have millions of data objects, such as `aws_s3_object`, so search those types only on request.
        let is_explicit = !chosen.is_empty() || self.options.types.iter().any(|pattern| pattern == type_name);
        if !is_explicit && type_name.rsplit('_').next().is_some_and(|word| DATA_WORDS.contains(&word)) {
            return Ok(Err("it can have very many objects; pass its exact name to --type to search it".to_owned()));
        }

        // Each `--parent` flag names the source of an argument as `TYPE.ATTRIBUTE`.
        let exists = |(parent, attribute): &(&str, &str)| {
            self.converter.resource_type(parent).is_ok_and(|parent| parent.names().by_terraform(attribute).is_some())
        };
        let mut sources = BTreeMap::new();
        for (field, source) in &chosen {
            let Some(source) = source.split_once('.').filter(exists) else {
                return Err(Error::new(format!("{source} is not an attribute of a resource type")));
            };
            sources.insert(&field.terraform, source);
        }

        // Use the first parent type that supplies every missing argument and can itself be searched.
        let explicit = sources.values().map(|(parent, _)| Arc::from(*parent));
        let inferred = missing.iter().filter_map(|name| parent_type(type_name, name, self.converter.resource_types()));
        let candidates: Vec<_> = explicit.chain(inferred.cloned()).collect();
        for parent in candidates {
            let resource = self.converter.resource_type(&parent)?;
            let source_attribute = |argument: &&Arc<str>| {
                let implied_parent = parent_type(type_name, argument, self.converter.resource_types());
                let attribute = match sources.get(argument) {
                    Some((source, attribute)) if **source == *parent => Arc::from(*attribute),
                    Some(_) => return None,
                    None if implied_parent == Some(&parent) => parent_attribute(argument, resource.names())?,
                    // Use the parent's attribute of the same name: a label has the same `owner` as its repository.
                    None => Arc::clone(&resource.names().by_terraform(argument)?.terraform),
                };
                Some((Arc::clone(argument), attribute))
            };

            let Some(attributes) = missing.iter().map(source_attribute).collect() else { continue };
            if let Some(depth) = self.add(&parent)? {
                return Ok(Ok((Some(Parent { type_name: parent, attributes }), depth + 1)));
            }
        }

        let missing: Vec<_> = missing.iter().map(|name| format!("`{name}`")).collect();
        Ok(Err(format!("its list needs {}; pass --list-arg or --parent", missing.join(" and "))))
    }
}

/// The objects of one type, and the errors that may have left the list incomplete.
#[derive(Default)]
struct TypeResults {
    objects: Vec<Candidate>,
    /// The most objects that one request returned.
    longest_list: usize,
    errors: BTreeSet<String>,
}

/// Returns the `explicit` objects and those of the selected types.
pub(super) async fn run(
    provider: &mut Provider<'_>,
    SearchPlan { searches, selected, skipped }: SearchPlan,
    explicit: Vec<Candidate>,
    report: &mut ImportReport,
    console: &mut Console,
) -> Result<Vec<Candidate>> {
    let limit = provider.options().limit.unwrap_or(u32::MAX);
    let levels = searches.iter().map(|search| search.depth + 1).max().unwrap_or(0);
    let mut by_type: BTreeMap<_, _> =
        searches.iter().map(|search| (&search.type_name, TypeResults::default())).collect();

    // Search one level at a time, since the parents supply the list arguments of their children.
    for depth in 0..levels {
        let mut calls = Vec::new();
        for search in searches.iter().filter(|search| search.depth == depth) {
            let (variants, errors) = match &search.parent {
                Some(parent) => child_arguments(provider, search, parent, &by_type[&parent.type_name], console).await?,
                None => (search.variants.clone(), BTreeSet::new()),
            };
            by_type.entry(&search.type_name).or_default().errors = errors;
            calls.extend(variants.into_iter().map(|arguments| (search, arguments)));
        }

        let list = async |provider: &Provider<'_>, (search, arguments): &(&Search, Arguments)| {
            let arguments = to_properties(arguments.clone(), &search.names);
            let base_count = search.base.as_ref().map_or(0, |base| by_type[base].longest_list);
            listing::list(provider, &search.type_name, &arguments, limit, base_count).await
        };
        let listings = provider.run_all(&calls, ("Finished", "searches"), console, list).await?;
        for ((search, _), listing) in calls.iter().zip(listings) {
            by_type.entry(&search.type_name).or_default().add(&search.type_name, listing, limit, report);
        }

        // Logs and responses arrive on separate pipes. Send one more request so that the log reader can catch up.
        provider.is_responding().await;
        for (type_name, results) in &mut by_type {
            for error in provider.logged_list_errors(type_name) {
                results.errors.insert(format!("the list is incomplete, because the provider logged an error: {error}"));
            }
        }
    }

    report.warnings.extend(partial_coverage_warnings(&searches, &by_type));
    report.types.extend(skipped.into_iter().filter(|(type_name, _)| selected.contains(type_name)));

    let mut candidates = explicit;
    for (type_name, TypeResults { objects, errors, .. }) in by_type {
        // An unselected type was searched only as the parent or base of another type.
        if !selected.contains(type_name) {
            continue;
        }

        let status = if errors.is_empty() { TypeStatus::Searched } else { TypeStatus::Failed(errors) };
        report.types.insert(Arc::clone(type_name), status);
        candidates.extend(objects);
    }

    // Drop listed duplicates. Duplicates from `--ids` are kept, so that verification reports them.
    let mut seen = HashSet::new();
    candidates.retain(|object| {
        let is_new = seen.insert((Arc::clone(&object.type_name), key_text(&object.key)));
        is_new || object.is_explicit
    });
    candidates
        .sort_by_cached_key(|object| (Arc::clone(&object.type_name), !object.is_explicit, format_key(&object.key)));
    Ok(candidates)
}

/// Returns warnings for lists that ended without an error, but whose base's objects could not be counted.
fn partial_coverage_warnings(searches: &[Search], by_type: &BTreeMap<&Arc<str>, TypeResults>) -> Vec<String> {
    let mut warnings = Vec::new();

    for search in searches {
        if let Some(base) = &search.base
            && let Some(error) = by_type[base].errors.first()
            && by_type[&search.type_name].errors.is_empty()
        {
            warnings
                .push(format!("the lists of {base}_* may miss objects, because the search for {base} failed: {error}"));
        }
    }

    warnings
}

impl TypeResults {
    fn add(&mut self, type_name: &Arc<str>, listing: Result<Listing>, limit: u32, report: &mut ImportReport) {
        let Listing { mut objects, error, warnings, .. } = match listing {
            Ok(listing) => listing,
            Err(error) => {
                self.errors.insert(error.to_string());
                return;
            }
        };

        self.longest_list = self.longest_list.max(objects.len());

        // A list requests one object more than the limit, to detect that the limit cuts it short.
        if objects.len() > limit as usize {
            objects.truncate(limit as usize);
            self.errors.insert(format!("a list has more than {limit} objects; raise --limit, or pass --list-arg"));
        }
        if let Some(error) = error {
            self.errors.insert(error);
        }
        report.warnings.extend(warnings.into_iter().map(|warning| format!("{type_name}: {warning}")));

        self.objects.extend(objects.into_iter().map(|(key, display_name)| Candidate {
            type_name: Arc::clone(type_name),
            key,
            display_name,
            name: None,
            is_explicit: false,
        }));
    }
}

/// Returns the list arguments for each parent, along with the errors for parents that had to be skipped.
async fn child_arguments(
    provider: &mut Provider<'_>,
    search: &Search,
    parent: &Parent,
    parents: &TypeResults,
    console: &mut Console,
) -> Result<(Vec<Arguments>, BTreeSet<String>)> {
    let name = &parent.type_name;
    let read = async |provider: &Provider<'_>, candidate: &Candidate| {
        // Avoid reading the parent if its identity already has all the needed attributes.
        if let ImportKey::Identity(fields) = &candidate.key
            && parent.attributes.iter().all(|(_, attribute)| fields.contains_key(&**attribute))
        {
            let identity = fields.clone().into();
            return json::from_json(&identity, &json::implied_type(&identity)).map(Some).map_err(Error::new);
        }

        let object = provider.converter().resource_type(name)?.import(&candidate.key).await?;
        Ok(object.map(|object| object.value))
    };

    let supplied_by = |object: &Value| {
        let mut arguments = Arguments::new();
        for (argument, attribute) in &parent.attributes {
            let value = object.attribute(attribute).filter(|value| !value.is_null())?;
            arguments.insert(Arc::clone(argument), value.clone());
        }
        Some(arguments)
    };

    let mut errors = BTreeSet::new();
    if !parents.errors.is_empty() {
        errors.insert(format!("the search for its parent type {name} failed"));
    }

    let mut arguments = Vec::new();
    for result in provider.run_all(&parents.objects, ("Read", "parents"), console, read).await? {
        let object = match result {
            Ok(object) => object,
            Err(error) => {
                errors.insert(format!("failed to read a parent of type {name}: {error}"));
                continue;
            }
        };
        let Some(supplied) = object.as_ref().and_then(supplied_by) else {
            errors.insert(format!("a parent of type {name} lacks the value for a list argument"));
            continue;
        };

        // A parent in one region has no children in another.
        let region = object.as_ref().and_then(|object| object.attribute("region"));
        for variant in &search.variants {
            if let Some(expected) = variant.get("region")
                && let Some(actual) = region
                && expected.as_str() != actual.as_str()
            {
                continue;
            }

            let mut combined = variant.clone();
            combined.extend(supplied.clone());
            arguments.push(combined);
        }
    }

    Ok((arguments, errors))
}

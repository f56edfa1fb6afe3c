//! Plans and stores the hashes of the files and folders that props with `x-contents` name.
//!
//! A plan never shows a new hash, because another resource may build the contents during the apply. The script computes
//! the hashes, so its permissions apply.

use denobridge_core::cty::{Path, Type, Value};
use denobridge_core::hinted::Hinted;
use denobridge_core::planning::mark_sensitive;
use denobridge_core::{Diagnostic, Diagnostics};
use denobridge_framework::erased::Update;
use denobridge_framework::{Context, PlanEdit, PlanKind};

use super::super::script::has_unknown_settings;
use super::read::into_warning;
use super::{TypedResource, attribute};
use crate::client::protocol::HashContentsRequest;
use crate::client::{Scope, ScriptMethod, values};
use crate::lifecycle;
use crate::lifecycle::outside_changes::with_destroy_hint;
use crate::package::schema::Property;

/// The result of comparing the current contents with the stored hashes.
#[derive(Default)]
struct Comparison<'r> {
    /// The props whose contents count as changed.
    changed: Vec<&'r Property>,
    /// The props whose contents are missing.
    missing: Vec<&'r Property>,
    /// The warnings about contents that cannot be read.
    warnings: Diagnostics,
}

impl TypedResource {
    /// Adds changed contents to the plan of the props.
    pub(super) async fn plan_contents(
        &self,
        context: &Context,
        plan: &mut PlanEdit,
    ) -> Result<Diagnostics, Diagnostics> {
        let layout = &self.component.layout;
        if plan.kind() == PlanKind::Delete || layout.contents_props().next().is_none() {
            return Ok(Diagnostics::new());
        }

        let is_edited = plan.has_changes();
        let Comparison { changed, missing, warnings } = self.compare_contents(context, plan).await?;
        if !changed.is_empty() && !is_edited {
            self.plan_new_outputs(context, plan).await?;
        }

        for property in layout.contents_props() {
            let name = property.hash_attribute();
            let replaces = self.is_replaced_by(property);
            let is_changed = changed.contains(&property);

            // An update may also deploy contents that change after this plan.
            let may_change = missing.contains(&property) || (!replaces && (is_edited || !changed.is_empty()));
            if attribute(plan.planned(), &property.terraform).is_null() {
                plan.set(&name, Value::null(Type::String));
            } else if is_changed || may_change || attribute(plan.prior(), &name).is_null() {
                plan.set(&name, Value::unknown(Type::String));
            }

            if is_changed && replaces {
                plan.require_replace(Path::root().attribute(name));
            }
        }

        // An unknown prop shows that another resource runs first, which may build the contents.
        let is_replaced = !plan.requires_replace().is_empty() || lifecycle::recovery::is_replacement(plan);
        let deletes_object = self.lifecycle().deletes && is_replaced;
        if deletes_object && plan.config().is_wholly_known() && !missing.is_empty() {
            return Err(missing.into_iter().map(missing_replacement_error).collect());
        }
        Ok(warnings)
    }

    fn is_replaced_by(&self, property: &Property) -> bool {
        property.metadata.replaces || !self.lifecycle().updates
    }

    async fn compare_contents(&self, context: &Context, plan: &PlanEdit) -> Result<Comparison<'_>, Diagnostics> {
        let mut comparison = Comparison::default();
        for property in self.component.layout.contents_props() {
            let path = attribute(plan.planned(), &property.terraform);
            if path.is_null() || !path.is_wholly_known() {
                continue;
            }

            let stored = attribute(plan.prior(), &property.hash_attribute()).as_str();
            match self.current_hash(context, plan.planned(), property, stored, &plan.private).await {
                Ok(hash) => {
                    // Missing contents may never be built, so they are no reason to delete the object.
                    let would_delete = self.is_replaced_by(property) && self.lifecycle().deletes;
                    let is_different = stored.is_some() && stored != hash.as_deref();

                    if is_different && (hash.is_some() || !would_delete) {
                        comparison.changed.push(property);
                    }
                    if hash.is_none() {
                        comparison.missing.push(property);
                    }
                }
                // The permissions may be unknown until the apply, which hashes the contents again if it has a change.
                Err(error) if has_unknown_settings(context) => {
                    comparison.warnings.extend((!plan.has_changes()).then(|| into_warning(error)));
                }
                Err(error) if !plan.has_changes() => return Err(with_destroy_hint(error).into()),
                Err(error) => return Err(error.into()),
            }
        }
        Ok(comparison)
    }

    /// Computes the hashes that the plan left unknown. Returns `true` if one differs from a stored hash.
    ///
    /// This precedes the script's call, so that the next plan finds an edit that was made during the call.
    pub(super) async fn resolve_hashes(&self, context: &Context, request: &mut Update<'_>) -> Result<bool, Diagnostic> {
        if self.component.layout.contents_props().next().is_none() {
            return Ok(false);
        }

        let is_takeover = lifecycle::takeover::pending_id(&request.prior, request.private).is_some();
        let only_stores = is_takeover || self.has_same_fields(&request.planned, &request.prior);

        let mut is_changed = false;
        for property in self.component.layout.contents_props() {
            let name = property.hash_attribute();
            if attribute(&request.planned, &name).is_known() {
                continue;
            }

            let stored = attribute(&request.prior, &name).as_str();
            let path = attribute(&request.planned, &property.terraform);

            // If the script chooses the path, the next plan adopts its contents.
            let mut hash = None;
            if path.is_wholly_known() && !path.is_null() {
                hash = self.current_hash(context, &request.planned, property, stored, request.private).await?;

                let is_adoption = stored.is_none() && only_stores;
                if hash.is_none() && !is_adoption {
                    return Err(missing_contents_error(property, path));
                }
            }

            if stored.is_some() && stored != hash.as_deref() {
                if self.is_replaced_by(property) {
                    return Err(unplanned_replacement_error(property));
                }
                is_changed = true;
            }

            let hash = hash.map_or(Value::null(Type::String), Value::string);
            request.planned = request.planned.clone().with_attribute(name, hash);
        }

        self.record_new_hashes(&request.prior, &request.planned, request.private)?;
        Ok(is_changed)
    }

    /// Adds the hashes to an imported object, so that its first plan is empty. That plan reports any failure.
    pub(super) async fn with_imported_hashes(&self, context: &Context, mut object: Value) -> Value {
        for property in self.component.layout.contents_props() {
            if !attribute(&object, &property.terraform).is_null()
                && let Ok(Some(hash)) = self.hash_contents(context, &object, property, None).await
            {
                object = object.with_attribute(property.hash_attribute(), Value::string(hash));
            }
        }
        object
    }

    /// Returns the hash of each path in `config` that can be read. For a file, `filesha256()` gives the same hash.
    pub(super) async fn path_hashes(&self, context: &Context, config: &Value) -> Vec<String> {
        let mut hashes = Vec::new();
        for property in self.component.layout.contents_props() {
            let value = attribute(config, &property.terraform);
            let paths = value.as_elements().unwrap_or(std::slice::from_ref(value));

            for path in paths.iter().filter(|path| !path.is_null()) {
                let hash = self.hash_path(context, config, property, path, None).await;
                hashes.extend(hash.ok().flatten());
            }
        }
        hashes
    }

    /// Returns the hash of the contents that a prop of `object` names, or `None` if they are missing.
    pub(super) async fn hash_contents(
        &self,
        context: &Context,
        object: &Value,
        property: &Property,
        stored: Option<&str>,
    ) -> Result<Option<String>, Diagnostic> {
        self.hash_path(context, object, property, attribute(object, &property.terraform), stored).await
    }

    async fn hash_path(
        &self,
        context: &Context,
        object: &Value,
        property: &Property,
        path: &Value,
        stored: Option<&str>,
    ) -> Result<Option<String>, Diagnostic> {
        let request = HashContentsRequest {
            path: values::to_json(path),
            exclude: property.metadata.contents.clone().unwrap_or_default(),
            stored: stored.map(str::to_owned),
        };
        let scope = Scope::of_props(mark_sensitive(&self.schema.block, object));

        let script = self.component.script.configured(context, ScriptMethod::HashContents)?;
        let result = script.hash_contents(context, &request, scope).await;
        result.map_err(|error| error.at(Path::root().attribute(property.terraform.clone())))
    }
}

fn missing_contents_error(property: &Property, path: &Value) -> Diagnostic {
    let problem = format!("A file or folder does not exist: {}.", values::to_json(path));
    let hint = "build it before the apply, or replace the resource that builds it and depend on that resource. A \
                relative path starts in the working directory";

    Diagnostic::error("Missing contents", Hinted::new(problem).or_hint(hint).spaced())
        .at(Path::root().attribute(property.terraform.clone()))
}

fn missing_replacement_error(property: &Property) -> Diagnostic {
    let problem = "The file or folder does not exist, so the replacement could delete the object and then fail.";
    let hint = "build it first. If a resource builds it, apply that resource with `-target` (Pulumi: `--target`), and \
                with `-replace` if it has run before, or pass its `id` as a prop. To destroy the object under Terraform, \
                pass `-refresh=false`";

    Diagnostic::error("Replacement with missing contents", Hinted::new(problem).or_hint(hint).spaced())
        .at(Path::root().attribute(property.terraform.clone()))
}

fn unplanned_replacement_error(property: &Property) -> Diagnostic {
    let problem = "The new contents require a replacement, which the plan did not show.";
    Diagnostic::error("Contents changed after the plan", Hinted::new(problem).or_hint("plan again").spaced())
        .at(Path::root().attribute(property.terraform.clone()))
}

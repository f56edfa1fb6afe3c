//! The optional parts of a resource's lifecycle.

use serde_json::Value;

/// The methods and options of a resource script. The default has every method and no option.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Lifecycle {
    /// Whether the script has `read`. Without it, the stored values stay.
    pub reads: bool,
    /// Whether the script has `update`. Without it, an edited prop replaces the object.
    pub updates: bool,
    /// Whether the script has `delete`. Without it, the resource only leaves the state.
    pub deletes: bool,
    /// Whether `modifyPlan` runs even if the configuration is unchanged.
    pub always_plans: bool,
    /// Whether `modifyPlan` runs before a deletion.
    pub plans_deletes: bool,
    /// Whether the script reports missing facts, and so needs the request fields that decide about them.
    pub checks_facts: bool,
    /// When to look for an existing object before a create.
    pub finds: Finds,
}

/// When denobridge calls a script's `find`.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Finds {
    /// The script has no `find`, or no `read`.
    Never,
    /// Only to adopt an object, because `create` has its own test for an existing one.
    ToAdopt,
    /// Before each create.
    Always,
}

impl Default for Lifecycle {
    fn default() -> Self {
        Self::from_json(&Value::Null)
    }
}

impl Lifecycle {
    /// Reads the fields, such as `missingMethods`, from a response to `health` or from a schema.
    pub fn from_json(fields: &Value) -> Self {
        let missing = fields["missingMethods"].as_array().map(Vec::as_slice).unwrap_or_default();
        let has = |method: &str| missing.iter().all(|name| name != method);
        let finds = match fields["find"].as_str() {
            _ if !has("read") => Finds::Never,
            Some("adopt") => Finds::ToAdopt,
            _ if fields["find"] == true => Finds::Always,
            _ => Finds::Never,
        };

        Self {
            finds,
            reads: has("read"),
            updates: has("update"),
            deletes: has("delete"),
            always_plans: fields["alwaysPlan"] == true,
            plans_deletes: fields["plansDeletes"] != false,
            checks_facts: fields["checksFacts"] == true,
        }
    }

    /// Returns a sentence for each way in which the resource differs from the default.
    pub fn notes(self) -> Vec<&'static str> {
        let notes = [
            (!self.reads, "A refresh keeps the stored values, and the resource cannot be imported."),
            (!self.updates, "Changing an input replaces the object."),
            (!self.deletes, "Destroying the resource only removes it from the state."),
            (self.always_plans, "Every plan checks for outside changes."),
        ];
        notes.into_iter().filter_map(|(applies, note)| applies.then_some(note)).collect()
    }
}

//! Limits the resource values that a report may contain.

use crate::configuration::{Configuration, DynamicMode, ValueMode};
use crate::redaction::View;

/// The limits from the report's `values` setting or, if that is unset, the strictest limits of all integrations.
#[derive(Debug, Default, PartialEq)]
pub(crate) struct ValueLimits {
    values: ValueMode,
    attributes: Option<Vec<String>>,
    dynamic: DynamicMode,
    /// Whether the limits are inherited from the integrations. If so, the report also omits the values of providers
    /// that are outside every integration's scope.
    inherited: bool,
}

impl ValueLimits {
    pub(crate) fn new(configuration: &Configuration) -> Self {
        let integrations = &configuration.integrations;
        if let Some(values) = configuration.report_values {
            return Self { values, ..Self::default() };
        }

        let hides_values = integrations.iter().any(|integration| integration.values == ValueMode::None);
        let omits_dynamic = integrations.iter().any(|integration| integration.dynamic == DynamicMode::Omit);

        // Intersect the allowlists, so that the report shows only the attributes that every integration may see.
        let shared_attributes = integrations
            .iter()
            .filter_map(|integration| integration.attributes.clone())
            .reduce(|left, right| allowed_paths(&left, &right).chain(allowed_paths(&right, &left)).collect());

        Self {
            values: if hides_values { ValueMode::None } else { ValueMode::Redacted },
            attributes: shared_attributes,
            dynamic: if omits_dynamic { DynamicMode::Omit } else { DynamicMode::Walk },
            inherited: !integrations.is_empty(),
        }
    }

    /// Returns the view for an event. `in_scope` is `true` if any integration's scope includes the event's provider.
    pub(crate) fn view(&self, in_scope: bool) -> View<'_> {
        let values = if self.inherited && !in_scope { ValueMode::None } else { self.values };
        View { values, attributes: self.attributes.as_deref(), dynamic: self.dynamic }
    }
}

/// Returns the `paths` that are equal to, or nested in, one of `allowed`.
fn allowed_paths(paths: &[String], allowed: &[String]) -> impl Iterator<Item = String> {
    paths.iter().filter(move |path| allowed.iter().any(|parent| is_within(path, parent))).cloned()
}

fn is_within(path: &str, parent: &str) -> bool {
    let Some(rest) = path.strip_prefix(parent) else { return false };
    !parent.is_empty() && (rest.is_empty() || rest.starts_with('.'))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn limits(report: &str, integrations: &[&str]) -> ValueLimits {
        let mut text = format!("[report]\ndirectory = 'reports'\n{report}\n");
        for (index, settings) in integrations.iter().enumerate() {
            text += &format!("[[integration]]\nname = 'i{index}'\ncommand = ['policy']\n{settings}\n");
        }
        let file = Configuration::parse("integrations.toml".as_ref(), &text).unwrap();
        ValueLimits::new(&file)
    }

    #[test]
    fn defaults_to_strictest_limits() {
        assert_eq!(limits("", &["values = 'full'"]).view(true).values, ValueMode::Redacted);
        assert_eq!(limits("", &["", "values = 'none'"]).view(true).values, ValueMode::None);
        assert_eq!(limits("", &["", "dynamic = 'omit'"]).view(true).dynamic, DynamicMode::Omit);
        let lists = ["attributes = ['tags', 'rule.port', 'name']", "", "attributes = ['tags.team', 'rule', 'names']"];
        assert_eq!(limits("", &lists).view(true).attributes.unwrap(), ["rule.port", "tags.team"]);
    }

    #[test]
    fn unscoped_providers_have_no_values() {
        assert_eq!(limits("", &[""]).view(false).values, ValueMode::None);
        assert_eq!(limits("", &[]).view(false).values, ValueMode::Redacted);
    }

    #[test]
    fn setting_overrides_inherited_limits() {
        let strict = ["values = 'none'", "attributes = []\ndynamic = 'omit'"];
        assert_eq!(limits("values = 'redacted'", &strict), ValueLimits::default());
        assert_eq!(limits("values = 'none'", &[""]).view(true).values, ValueMode::None);
    }
}

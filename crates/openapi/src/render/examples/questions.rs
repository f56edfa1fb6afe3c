//! The values that the author must supply, which an example marks with `$ask`.

use std::collections::BTreeMap;

use serde_json::{Value as Json, json};

use crate::note::abbreviate;

/// The reason why a prop has no example value.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Cause {
    Parent,
    Reference,
    Value,
}

impl Cause {
    fn describe(self) -> &'static str {
        match self {
            Self::Parent => "the package cannot create the parents in these paths",
            Self::Reference => "these props refer to objects that match no resource",
            Self::Value => "no safe value is known for these props",
        }
    }
}

/// The resources that await a value, by cause and prop.
#[derive(Default)]
pub(super) struct Questions<'r>(BTreeMap<Cause, BTreeMap<&'r str, Vec<&'r str>>>);

impl<'r> Questions<'r> {
    pub(super) fn add(&mut self, cause: Cause, resource: &'r str, prop: &'r str) {
        self.0.entry(cause).or_default().entry(prop).or_default().push(resource);
    }

    /// Returns one warning for each cause. It starts with the props that most resources need.
    pub(super) fn into_warnings(self) -> Vec<String> {
        let mut warnings = Vec::new();
        for (cause, props) in self.0 {
            let mut props = Vec::from_iter(props);
            props.sort_by_key(|(_, resources)| std::cmp::Reverse(resources.len()));

            let names: Vec<_> = props
                .iter()
                .map(|(prop, resources)| match resources[..] {
                    [resource] => format!("{resource}.{prop}"),
                    _ => format!("{prop} ({} resources)", resources.len()),
                })
                .collect();
            warnings.push(format!(
                "{}, so set them in each script's examples: {}",
                cause.describe(),
                abbreviate(&names)
            ));
        }
        warnings
    }
}

/// A request for the author to supply a value. `denobridge check` writes nothing until then.
pub(super) fn ask(what: &str) -> Json {
    json!({ "$ask": what })
}

pub(super) fn ask_for_object(name: &str) -> Json {
    ask(&format!("the `{name}` of an object that the check may use"))
}

/// Whether a value contains a request for the author.
pub(super) fn asks(value: &Json) -> bool {
    !super::markers(value, "$ask").is_empty()
}

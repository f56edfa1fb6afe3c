//! Custom component kinds.
//!
//! Terraform supports a fixed set of component kinds. A [`Composite`] bundles several of them: a table, for example,
//! can expand to a resource, a data source and a list resource. Register a composite like any other component. The hub
//! indexes it by its custom kind, and the provider serves its parts.
//!
//! ```
//! use std::sync::Arc;
//!
//! use denobridge_framework::Composite;
//! use denobridge_framework::hub::{Component, ComponentKind, Hub};
//! use denobridge_framework::prelude::*;
//!
//! #[derive(Model)]
//! struct Setting {
//!     #[tf(computed)]
//!     value: Tf<String>,
//! }
//!
//! /// A value that never changes, as something to look up and as something to open.
//! struct Constant(&'static str);
//!
//! struct Lookup(&'static str);
//!
//! impl DataSource for Lookup {
//!     type Model = Setting;
//!
//!     async fn read(&self, _: &Context, _: ConfigRequest<'_, Setting>) -> Result<Setting, Failure> {
//!         Ok(Setting { value: self.0.into() })
//!     }
//! }
//!
//! #[ephemeral_resource]
//! impl EphemeralResource for Lookup {
//!     type Model = Setting;
//!
//!     async fn open(&self, _: &Context, _: OpenRequest<'_, Self>) -> Result<Setting, Failure> {
//!         Ok(Setting { value: self.0.into() })
//!     }
//! }
//!
//! impl Composite for Constant {
//!     fn kind(&self) -> &'static str {
//!         "constant"
//!     }
//!
//!     fn parts(&self, name: &str) -> Vec<(Arc<str>, Component)> {
//!         let (looked_up, opened) = (Component::data_source(Lookup(self.0)), Component::ephemeral_resource(Lookup(self.0)));
//!         vec![(name.into(), looked_up), (name.into(), opened)]
//!     }
//! }
//!
//! let constant: Box<dyn Composite> = Box::new(Constant("42"));
//! let hub = Arc::new(Hub::new());
//! hub.register("demo_answer", constant).unwrap();
//! assert!(hub.get(ComponentKind::Composite("constant"), "demo_answer").is_some());
//! let provider = ProviderBuilder::new("demo").hub(hub).build().unwrap();
//! # let _ = provider;
//! ```

use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::Arc;

use crate::hub::{Component, Registration};
use crate::panic_guard::panic_message;

/// A custom component that expands to standard Terraform components.
pub trait Composite: Send + Sync {
    /// Returns the singular display name of the kind, such as `table`.
    fn kind(&self) -> &'static str;

    /// Returns the parts and their names, which should start with `name`. Called each time the provider is assembled,
    /// and must return the same parts each time. The parts inherit the composite's capability.
    fn parts(&self, name: &str) -> Vec<(Arc<str>, Component)>;
}

/// A composite that failed to expand.
pub(crate) struct ExpansionError {
    pub component: String,
    pub reason: String,
}

/// Replaces each composite with its parts.
pub(crate) fn expand_composites(
    components: &[(Arc<str>, Registration)],
) -> (Vec<(Arc<str>, Registration)>, Vec<ExpansionError>) {
    let mut expanded = Vec::new();
    let mut errors = Vec::new();

    for (name, registration) in components {
        let Component::Composite(composite) = &registration.component else {
            expanded.push((Arc::clone(name), registration.clone()));
            continue;
        };

        match expand_composite(&**composite, name) {
            Ok(parts) => {
                for (name, component) in parts {
                    expanded.push((name, Registration { component, capability: registration.capability.clone() }));
                }
            }
            Err(reason) => errors.push(ExpansionError { component: format!("{} {name}", composite.kind()), reason }),
        }
    }

    (expanded, errors)
}

fn expand_composite(composite: &dyn Composite, name: &str) -> Result<Vec<(Arc<str>, Component)>, String> {
    let parts = catch_unwind(AssertUnwindSafe(|| composite.parts(name)))
        .map_err(|panic| format!("the component panicked in `Composite::parts`: {}", panic_message(&*panic)))?;

    match parts.iter().find(|(_, part)| matches!(part, Component::Composite(_))) {
        Some((part, inner)) => Err(format!(
            "composite components cannot be nested, but `Composite::parts` returned the composite {} {part:?}",
            inner.kind().name()
        )),
        None => Ok(parts),
    }
}

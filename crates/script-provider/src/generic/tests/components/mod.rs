//! The kinds beside the resource, each driven as Terraform core drives it: actions and list resources as core 1.14 does.

mod action;
mod data_source;
mod ephemeral;
mod function;
mod list;

use serde_json::{Value as Json, json};

use super::{ProviderFixture, value};

impl ProviderFixture {
    /// A configuration of any kind but the resource: this script and these props.
    fn component_config(&self, props: &Json) -> denobridge_core::cty::Value {
        self.raw_config(&[("props", value(props))])
    }
}

fn warning_diagnostics() -> Json {
    json!([{ "severity": "warning", "summary": "slow", "detail": "d" }])
}

fn error_diagnostics() -> Json {
    json!([{ "severity": "error", "summary": "broken", "detail": "d", "propPath": ["props", "n"] }])
}

//! Machine-readable script contracts, for tools and for authors who do not use the script SDK: one OpenRPC document for
//! each kind of stdio script, and one OpenAPI document for HTTP scripts.
//!
//! The documents are generated from the requests that denobridge sends, and from [`types`].
//! `denobridge contract` prints them, and `crates/script-provider/spec` holds a copy. The end-to-end tests validate recorded traffic
//! against them.

pub mod http_types;
mod openapi;
mod openrpc;
pub mod package_types;
pub mod types;

use serde_json::Value;

/// The contract for one kind of script.
#[derive(Clone, Copy, Debug, PartialEq, Eq, clap::ValueEnum)]
pub enum Contract {
    /// Managed resources.
    Resource,
    /// Data sources.
    Datasource,
    /// Ephemeral resources.
    Ephemeral,
    /// Actions.
    Action,
    /// Provider-defined functions.
    Function,
    /// Scripts of any kind that use the HTTP transport.
    Http,
}

impl Contract {
    /// All contracts.
    pub const ALL: [Self; 6] =
        [Self::Resource, Self::Datasource, Self::Ephemeral, Self::Action, Self::Function, Self::Http];

    /// Returns the name of the file that holds the document, in `crates/script-provider/spec`.
    #[must_use]
    pub fn file_name(self) -> &'static str {
        match self {
            Self::Resource => "resource.openrpc.json",
            Self::Datasource => "datasource.openrpc.json",
            Self::Ephemeral => "ephemeral.openrpc.json",
            Self::Action => "action.openrpc.json",
            Self::Function => "function.openrpc.json",
            Self::Http => "http.openapi.json",
        }
    }

    /// Returns the document: OpenRPC 1.3, or OpenAPI 3.1.
    #[must_use]
    pub fn document(self) -> Value {
        match self {
            Self::Http => openapi::document(),
            other => openrpc::document(other),
        }
    }

    /// Returns the document as formatted JSON with a trailing newline.
    #[must_use]
    pub fn text(self) -> String {
        format!("{:#}\n", self.document())
    }
}

fn schema_generator() -> schemars::SchemaGenerator {
    let mut settings = schemars::generate::SchemaSettings::draft2020_12();
    settings.definitions_path = "/components/schemas".into();
    settings.meta_schema = None;
    settings.into_generator()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn generated_documents_are_up_to_date() {
        let dir = denobridge_test_support::project_root().join("crates/script-provider/spec");
        for contract in Contract::ALL {
            let (file, text) = (dir.join(contract.file_name()), contract.text());
            if std::env::var_os("UPDATE_EXPECT").is_some() {
                std::fs::create_dir_all(&dir).unwrap();
                std::fs::write(&file, &text).unwrap();
            }
            let committed = std::fs::read_to_string(&file).unwrap_or_default();
            assert!(committed == text, "{} is outdated; run `cargo xtask generate contracts`", file.display());
        }
    }

    #[test]
    fn all_references_resolve() {
        fn check_references(part: &Value, document: &Value) {
            match part {
                Value::Object(fields) => {
                    if let Some(Value::String(reference)) = fields.get("$ref") {
                        let pointer = reference.strip_prefix('#').unwrap_or_default();
                        assert!(document.pointer(pointer).is_some(), "{reference}");
                    }
                    fields.values().for_each(|member| check_references(member, document));
                }
                Value::Array(items) => items.iter().for_each(|item| check_references(item, document)),
                _ => {}
            }
        }
        for contract in Contract::ALL {
            let document = contract.document();
            check_references(&document, &document);
        }
    }
}

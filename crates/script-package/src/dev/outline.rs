//! Reads the names in a snapshot without its schemas, which take most of the time to parse.

use std::collections::BTreeMap;

use crate::folder::ScriptIndex;
use denobridge_script_provider::package::{Description, FunctionDescription, Kind, PackageScript, ScriptPackage};
use serde::Deserialize;
use serde_json::Value as Json;

#[derive(Deserialize)]
struct PackageOutline {
    name: String,
    scripts: Vec<ScriptOutline>,
}

#[derive(Deserialize)]
struct ScriptOutline {
    file: String,
    description: DescriptionOutline,
}

/// The fields of a [`Description`] that decide the names of its components.
#[derive(Deserialize)]
struct DescriptionOutline {
    kind: Kind,
    name: Option<String>,
    #[serde(default)]
    functions: BTreeMap<String, FunctionDescription>,
    list: Option<Json>,
}

/// Returns the index of the serialized [`ScriptPackage`] in `snapshot`, or `None` if it is invalid.
pub(super) fn read_index(snapshot: &[u8]) -> Option<ScriptIndex> {
    let PackageOutline { name, scripts } = serde_json::from_slice(snapshot).ok()?;

    let scripts = scripts.into_iter().map(ScriptOutline::into_script).collect();
    let package =
        ScriptPackage { name, version: String::new(), description: None, config: None, config_file: None, scripts };
    Some(ScriptIndex::from_package(&package))
}

impl ScriptOutline {
    fn into_script(self) -> PackageScript {
        let DescriptionOutline { kind, name, functions, list } = self.description;
        let description = Description {
            kind,
            name,
            functions,
            list,
            description: None,
            deprecated: None,
            props: None,
            write_only_props: None,
            state: None,
            sensitive_state: None,
            state_version: 0,
        };

        PackageScript { file: self.file, location: String::new(), description, asks: Vec::new() }
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn matches_the_index_of_the_whole_package() {
        let script =
            |file, description| json!({ "file": file, "location": file, "asks": [], "description": description });
        let scripts = [
            script("a.ts", json!({ "kind": "resource", "name": "Disk", "props": {}, "list": {} })),
            script("b.ts", json!({ "kind": "function", "functions": { "add": { "returns": {} } } })),
        ];
        let package: ScriptPackage =
            serde_json::from_value(json!({ "name": "demo", "version": "1.0.0", "scripts": scripts })).unwrap();

        let snapshot = serde_json::to_vec(&package).unwrap();

        assert_eq!(read_index(&snapshot), Some(ScriptIndex::from_package(&package)));
    }
}

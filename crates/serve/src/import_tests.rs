//! Checks that the crate's top-level modules do not import each other in a cycle.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::Path;

use regex::Regex;

/// The names that the files under `path` take from the crate root, which is `depth` modules above `path`.
fn collect_imports(path: &Path, depth: usize) -> BTreeSet<String> {
    if let Ok(entries) = fs::read_dir(path) {
        let paths = entries.map(|entry| entry.unwrap().path());
        return paths.flat_map(|path| collect_imports(&path, depth + usize::from(!path.ends_with("mod.rs")))).collect();
    }
    if path.extension().is_none_or(|extension| extension != "rs") {
        return BTreeSet::new();
    }
    let source = fs::read_to_string(path).unwrap();
    let code: String = source.lines().filter(|line| !line.trim_start().starts_with("//")).collect();
    let from_root = Regex::new(&format!(r"(?:crate::|(?:super::){{{depth}}})([a-z0-9_]+|\{{[^;]*)")).unwrap();
    let paths = from_root.captures_iter(&code).flat_map(|found| found.get(1).unwrap().as_str().split(['{', ',', '}']));
    paths.filter_map(|path| path.trim().split([':', ' ']).next()).map(str::to_owned).collect()
}

#[test]
fn top_level_modules_have_no_import_cycle() {
    let mut graph = BTreeMap::<String, BTreeSet<String>>::new();
    for entry in fs::read_dir("src").unwrap() {
        let path = entry.unwrap().path();
        let module = path.file_stem().unwrap().to_str().unwrap();
        graph
            .entry(module.to_owned())
            .or_default()
            .extend(collect_imports(&path, 1).into_iter().filter(|name| name != module));
    }
    assert!(graph["entry"].contains("plugins"), "the scan missed a known import");

    // Removing leaves repeatedly empties the graph unless it has a cycle.
    while let Some(leaf) = graph.keys().find(|&module| !graph[module].iter().any(|name| graph.contains_key(name))) {
        graph.remove(&leaf.clone());
    }
    assert!(graph.is_empty(), "these modules form or depend on an import cycle: {graph:#?}");
}

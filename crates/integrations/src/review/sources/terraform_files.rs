//! Lists the blocks of a Terraform or OpenTofu module, in native and JSON syntax.

use std::path::Path;

use denobridge_hosts::terraform_module;
use denobridge_hosts::tool::Tool;
use denobridge_process::user_file;
use hcl_edit::Span as _;
use jsonc_parser::ast::Value as Ast;
use jsonc_parser::common::Ranged as _;
use jsonc_parser::{CollectOptions, ParseOptions, parse_to_ast};

use super::{Dialect, Position};

/// A top-level block.
#[derive(Clone)]
pub(super) struct Declaration {
    /// The block's type, followed by its labels.
    pub(super) header: Vec<String>,
    pub(super) position: Position,
    /// The `source` argument, which is empty if it is not a literal.
    pub(super) source: Option<String>,
    pub(super) is_override: bool,
}

/// Returns the blocks of the files that `dialect` loads from `dir`, in order. Skips files that cannot be parsed.
pub(super) fn read_module(dir: &Path, dialect: Dialect) -> Vec<Declaration> {
    let tool = match dialect {
        Dialect::Terraform => Some(Tool::Terraform),
        Dialect::OpenTofu => Some(Tool::OpenTofu),
        Dialect::Unknown => None,
    };

    let mut declarations = Vec::new();
    for terraform_module::ModuleFile { path, is_json, is_override } in terraform_module::files(dir, tool) {
        let Ok(text) = user_file::read_text(&path) else { continue };

        let mut file = ModuleFile {
            path: &path,
            line_breaks: text.match_indices('\n').map(|(offset, _)| offset).collect(),
            is_override,
            declarations: &mut declarations,
        };
        if is_json { file.read_json(&text) } else { file.read_native(&text) }
    }

    declarations
}

struct ModuleFile<'a> {
    path: &'a Path,
    /// The offset of each line break.
    line_breaks: Vec<usize>,
    is_override: bool,
    declarations: &'a mut Vec<Declaration>,
}

impl ModuleFile<'_> {
    fn read_native(&mut self, text: &str) {
        let Ok(body) = hcl_edit::parser::parse_body(text) else { return };

        for block in body.blocks() {
            let Some(span) = block.ident.span() else { continue };

            let mut header = vec![block.ident.as_str()];
            header.extend(block.labels.iter().map(hcl_edit::structure::BlockLabel::as_str));

            let source = block.body.get_attribute("source").map(|source| source.value.as_str().unwrap_or_default());
            self.add(&header, span.start, source);
        }
    }

    fn read_json(&mut self, text: &str) {
        let Ok(parsed) = parse_to_ast(text, &CollectOptions::default(), &ParseOptions::default()) else { return };

        if let Some(value) = &parsed.value {
            self.read_json_labels(value, &[], 0);
        }
    }

    /// Descends through one level of objects for each label. `offset` is the position of the last key in `header`.
    fn read_json_labels(&mut self, value: &Ast<'_>, header: &[&str], offset: usize) {
        match (value, header) {
            // Each level can also be an array of objects.
            (Ast::Array(array), _) => {
                for element in &array.elements {
                    self.read_json_labels(element, header, offset);
                }
            }
            (Ast::Object(body), ["module", _] | [_, _, _]) => {
                let source = body.get_string("source").map(|source| &*source.value);
                self.add(header, offset, source);
            }
            (Ast::Object(object), _) => {
                for property in &object.properties {
                    let header = [header, &[property.name.as_str()]].concat();
                    self.read_json_labels(&property.value, &header, property.start());
                }
            }
            _ => {}
        }
    }

    fn add(&mut self, header: &[&str], offset: usize, source: Option<&str>) {
        let line = self.line_breaks.partition_point(|line_break| *line_break < offset) + 1;

        self.declarations.push(Declaration {
            header: header.iter().copied().map(str::to_owned).collect(),
            position: Position { file: self.path.to_owned(), line },
            source: source.map(str::to_owned),
            is_override: self.is_override,
        });
    }
}

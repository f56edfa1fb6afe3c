//! Reads the source files of a plan's modules.

use std::collections::HashMap;
use std::fs::File;
use std::io::{self, Read as _};
use std::path::Path;

use denobridge_hosts::terraform_module::{self, FileName, ModuleFile};
use denobridge_hosts::terraform_syntax::{self, Content, Item};
use denobridge_process::user_file;
use hcl_edit::Ident;
use hcl_edit::expr::{Expression, TraversalOperator};
use hcl_edit::parser::parse_expr;
use hcl_edit::structure::{Attribute, Block, BlockLabel, Body};
use serde_json::Value as Json;

use crate::saved_plan::moves::Move;

const MAX_FILE_BYTES: u64 = 16 * 1024 * 1024;

/// Stands for an expression that cannot be parsed. A reference to an unknown resource proves nothing.
const UNPARSED: &str = "unparsed.expression.value";

/// The configuration of a plan's modules.
#[derive(Default)]
pub(in crate::saved_plan) struct Sources {
    /// The top-level blocks of each module, or `None` if some are unreadable. `module.a.module.b` has the key `a.b`.
    modules: HashMap<String, Option<Vec<Block>>>,
    moves: Vec<Move>,
}

impl Sources {
    /// Reads the copy of the configuration in a saved plan. Returns `None` for a JSON or encrypted plan.
    pub(in crate::saved_plan) fn from_archive(path: &Path) -> Option<Self> {
        let mut archive = zip::ZipArchive::new(File::open(path).ok()?).ok()?;
        let mut sources = Self::default();

        for index in 0..archive.len() {
            let entry = archive.by_index(index).ok()?;
            let path = String::from_utf8_lossy(entry.name_raw()).into_owned();
            let Some((module, name)) = path.strip_prefix("tfconfig/m-").and_then(|path| path.split_once('/')) else {
                continue;
            };

            sources.add(module, name, || {
                let mut reader = entry.take(MAX_FILE_BYTES);
                let text = io::read_to_string(&mut reader).ok()?;
                (reader.limit() > 0).then_some(text)
            });
        }

        Some(sources)
    }

    /// Reads a root module, and the modules that `init` has listed in `data_dir`.
    pub(in crate::saved_plan) fn from_directory(root: &Path, data_dir: &Path) -> Self {
        let mut directories = terraform_module::installed(root, data_dir);
        directories.insert(String::new(), root.to_owned());

        let mut sources = Self::default();
        for (module, dir) in directories {
            for ModuleFile { path, .. } in terraform_module::files(&dir, None) {
                let name = path.file_name().unwrap_or_default().to_string_lossy();
                sources.add(&module, &name, || user_file::read_text(&path).ok());
            }
        }
        sources
    }

    pub(in crate::saved_plan) fn add(&mut self, module: &str, name: &str, read: impl FnOnce() -> Option<String>) {
        let Some(name) = FileName::parse(name) else { return };

        let body = if name.is_json {
            let file: Json = read().and_then(|text| serde_json::from_str(&text).ok()).unwrap_or_default();
            self.moves.extend(json_moves(module, &file["moved"]));
            None
        } else {
            read().and_then(|text| convert_body(terraform_syntax::parse(&text).ok()?))
        };

        let moved = body.iter().flat_map(|body| body.get_blocks("moved"));
        self.moves.extend(moved.filter_map(|block| read_move(module, &block.body)));

        // A file that is not parsed could override any block of its module.
        match (self.modules.entry(module.to_owned()).or_insert_with(|| Some(Vec::new())), body) {
            (Some(blocks), Some(body)) => blocks.extend(body.into_blocks()),
            (blocks, _) => *blocks = None,
        }
    }

    pub(in crate::saved_plan) fn moves(&self) -> &[Move] {
        &self.moves
    }

    /// Returns the blocks of one type in a module.
    pub(super) fn blocks(&self, module: &[&str], kind: &'static str) -> impl Iterator<Item = &Block> + use<'_> {
        let blocks = self.modules.get(&module.join(".")).into_iter().flatten().flatten();
        blocks.filter(move |block| block.has_ident(kind))
    }

    /// Returns the body of a block, unless another file overrides it.
    pub(super) fn find(&self, module: &[&str], kind: &'static str, labels: &[&str]) -> Option<&Body> {
        let has_labels = |block: &&Block| block.labels.iter().map(BlockLabel::as_str).eq(labels.iter().copied());
        only(self.blocks(module, kind).filter(has_labels)).map(|block| &block.body)
    }

    /// Returns `true` unless the sources show that no provider of `module` has a nested block with this name.
    ///
    /// `key` is a resource's `provider_config_key`. Without a module prefix, it rules out the root's other aliases.
    pub(super) fn may_have_provider_block(&self, module: &[&str], key: Option<&str>, name: &str) -> bool {
        let root_key = key.filter(|key| !key.contains(':'));

        (0..=module.len()).map(|length| &module[..length]).any(|ancestor| {
            let is_readable = self.modules.get(&ancestor.join(".")).is_some_and(Option::is_some);
            let key = root_key.filter(|_| ancestor.is_empty());

            let providers = self.blocks(ancestor, "provider");
            let candidates = providers.filter(|provider| key.is_none_or(|key| may_match_alias(provider, key)));
            let mut nested = candidates.flat_map(|provider| provider.body.blocks());
            !is_readable || nested.any(|block| nested_name(block) == name)
        })
    }
}

fn read_move(module: &str, body: &Body) -> Option<Move> {
    let address = |name| spell_address(&body.get_attribute(name)?.value);
    Some(Move { module: module.to_owned(), from: address("from")?, to: address("to")? })
}

/// Reads the value of `moved` in a JSON file, which is one block or a list.
fn json_moves<'a>(module: &'a str, moved: &'a Json) -> impl Iterator<Item = Move> + 'a {
    let blocks = moved.as_array().map_or(std::slice::from_ref(moved), Vec::as_slice);

    blocks.iter().filter_map(move |block| {
        let address = |name| spell_address(&parse_expr(block.get(name)?.as_str()?).ok()?);
        Some(Move { module: module.to_owned(), from: address("from")?, to: address("to")? })
    })
}

/// Spells an address as a plan does, without spaces or comments.
fn spell_address(expression: &Expression) -> Option<String> {
    let traversal = expression.as_traversal()?;
    let mut address = traversal.expr.as_variable()?.to_string();

    for operator in &traversal.operators {
        address += &match operator.value() {
            TraversalOperator::GetAttr(name) => format!(".{}", name.as_str()),
            TraversalOperator::LegacyIndex(index) => format!("[{}]", index.value()),
            TraversalOperator::Index(Expression::String(key)) => format!("[{}]", Json::from(key.as_str())),
            TraversalOperator::Index(index) => format!("[{}]", index.as_number()?),
            _ => return None,
        };
    }
    Some(address)
}

fn convert_body(items: Vec<Item>) -> Option<Body> {
    let mut body = Body::new();
    for Item { name, labels, content, .. } in items {
        let name = Ident::try_new(name).ok()?;
        match content {
            Content::Expression(expression) => body.push(Attribute::new(name, expression)),
            Content::Unparsed(_) => body.push(Attribute::new(name, parse_expr(UNPARSED).ok()?)),
            Content::Body(nested) => {
                let mut block = Block::new(name);
                block.labels = labels.into_iter().map(BlockLabel::from).collect();
                block.body = convert_body(nested)?;
                body.push(block);
            }
        }
    }
    Some(body)
}

/// Returns `false` if a provider block has a different alias than `key`, such as `aws.west`.
fn may_match_alias(provider: &Block, key: &str) -> bool {
    let expected = key.split_once('.').map(|(_, alias)| alias);
    let Some(alias) = provider.body.get_attribute("alias") else { return expected.is_none() };

    alias.value.as_str().is_none_or(|alias| Some(alias) == expected)
}

/// Returns the name of a nested block, or of the blocks that a `dynamic` block generates.
pub(super) fn nested_name(block: &Block) -> &str {
    match block.labels.first() {
        Some(label) if block.has_ident("dynamic") => label.as_str(),
        _ => block.ident.as_str(),
    }
}

/// Returns the item of an iterator that has exactly one.
pub(super) fn only<T>(mut items: impl Iterator<Item = T>) -> Option<T> {
    items.next().filter(|_| items.next().is_none())
}

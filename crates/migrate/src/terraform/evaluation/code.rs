//! Tracks the file whose code is being evaluated. The literals of a file that Git ignores or filters are private.

use std::path::Path;
use std::sync::Arc;

use serde_json::Value as Json;

use super::Evaluator;
use super::exposure::Exposure;
use super::inputs::Inputs;
use super::term::Term;
use crate::credentials::{credential_paths, is_credential_name};
use crate::terraform::configuration::Block;

/// A Terraform file.
#[derive(Clone)]
pub(super) struct CodeFile {
    /// The path from the root module.
    name: Arc<str>,
    /// The exposure of its literals.
    pub exposure: Exposure,
}

impl CodeFile {
    /// Returns the context of a template that this file renders. The template's text has its own exposure.
    pub(super) fn for_template(self) -> Self {
        Self { exposure: Exposure::Code, ..self }
    }
}

impl Evaluator<'_> {
    /// Returns the file that sets an argument. Generated code has none.
    pub(super) fn code_file(&mut self, block: &Block, argument: &str) -> Option<CodeFile> {
        let name: Arc<str> = block.file_name(argument)?.into();
        let exposure = self.repository.code_exposure(&self.root.join(&*name));

        if exposure == Exposure::Private {
            self.private_files.insert(Arc::clone(&name), Arc::clone(&name));
        }
        Some(CodeFile { name, exposure })
    }

    /// Returns `true` if a program may quote the code of an argument.
    pub(super) fn is_quotable(&mut self, block: &Block, argument: &str) -> bool {
        self.code_file(block, argument).is_none_or(|file| file.exposure == Exposure::Code)
    }

    /// Returns the description of a variable or an output, unless its file is private.
    pub(super) fn description(&mut self, block: &Block) -> Option<String> {
        let is_private = self.code_file(block, "description").is_some_and(|file| file.exposure == Exposure::Private);
        block.description().filter(|_| !is_private)
    }

    /// Calls `evaluate` for the code in `file`.
    pub(super) fn in_file<T>(&mut self, file: Option<CodeFile>, evaluate: impl FnOnce(&mut Self) -> T) -> T {
        let outer = std::mem::replace(&mut self.code, file);
        let result = evaluate(self);
        self.code = outer;

        result
    }

    /// Returns the term of a string, number or key in the current file.
    pub(super) fn literal(&self, value: impl Into<Json>) -> Term {
        let Some(file) = self.code.as_ref().filter(|file| file.exposure != Exposure::Code) else {
            return Term::constant(value);
        };

        // Unlike a constant, such a term never merges with the text around it.
        let inputs = Inputs { exposure: file.exposure, ..Inputs::named(&file.name) };
        let term = Term::computed(Some(value.into()), []).depending_on(&inputs);

        self.protect_credentials(term, "")
    }

    /// Keeps a credential private if the user has declared the current file readable. `label` names the value.
    pub(super) fn protect_credentials(&self, term: Term, label: &str) -> Term {
        if self.code.as_ref().is_none_or(|file| file.exposure != Exposure::Committed) {
            return term;
        }

        let is_credential = match term.value() {
            Some(Json::Bool(_) | Json::Number(_) | Json::Null) => false,
            Some(value) => is_credential_name(label) || !credential_paths(&value).is_empty(),
            None => is_credential_name(label),
        };
        if is_credential { term.depending_on(&Inputs::private()) } else { term }
    }

    /// Returns `true` if the current code may copy the text of `file`.
    pub(super) fn is_published(&mut self, file: &Path) -> bool {
        let reader = self.root.join(self.code.as_ref().map_or("", |code| &code.name));
        self.repository.publishes(file, &reader)
    }
}

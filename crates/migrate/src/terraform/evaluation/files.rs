//! The functions that read files.

use std::path::{Path, PathBuf};

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use globset::GlobBuilder;
use hcl_edit::parser::parse_template;
use md5::Md5;
use sha2::{Digest as _, Sha256};

use super::code::CodeFile;
use super::exposure::Exposure;
use super::inputs::Inputs;
use super::names::Scope;
use super::term::{Form, Read, SourceKind, Term};
use super::{Evaluator, StoredObject};
use crate::program::FileFunction;
use crate::terraform::origins::Selector;

/// Maps each hash function to the `archive_file` attribute that holds the same hash of its `output_path`.
const ARCHIVE_HASHES: [(&str, &str); 6] = [
    ("filebase64sha256", "output_base64sha256"),
    ("filebase64sha512", "output_base64sha512"),
    ("filemd5", "output_md5"),
    ("filesha1", "output_sha"),
    ("filesha256", "output_sha256"),
    ("filesha512", "output_sha512"),
];

impl Evaluator<'_> {
    pub(super) fn file(&mut self, name: &str, path: &Term) -> Option<Term> {
        // Take the hash of an `archive_file` from its attributes, so that the program waits for the archive to be
        // written.
        if let Some(result) = describe_archive(name, path) {
            return Some(result);
        }

        let (file, inputs) = self.locate(path)?;

        // Terraform expands `~` to the home directory, so such a path cannot be resolved against the root module.
        if name == "fileexists" && !file.starts_with("~") {
            let exists = self.root.join(file).is_file();
            return Some(Term::computed(Some(exists.into()), []).depending_on(&inputs.into_choice()));
        }

        if self.can_read(path, &file)
            && let Some(function) = FileFunction::ALL.into_iter().find(|function| function.name() == name)
            && let Ok(bytes) = std::fs::read(self.root.join(&file))
            && let Some(result) = apply(function, bytes)
        {
            let inputs = Inputs { exposure: inputs.exposure, ..path.inputs() };
            return Some(Term::from(Form::File(function, file, result.into())).depending_on(&inputs));
        }

        // The program cannot repeat this call, so record only the inputs that the result depends on.
        Some(Term::unknown().depending_on(&inputs))
    }

    /// Resolves a data source that returns a committed file, such as `local_file`. Each attribute that holds the file's
    /// content becomes the result of `file` or `filebase64`.
    pub(super) fn file_data_source(
        &mut self,
        object: &StoredObject<'_>,
        arguments: &Term,
        stored: &Term,
    ) -> Option<Term> {
        // With `depends_on`, a resource may write the file first.
        let block = self.configuration.block(&object.address.module, &object.block_name())?;
        if block.has_argument("depends_on") || object.address.type_name.contains("sensitive") {
            return None;
        }

        let mut attributes = stored.entries()?;
        let mut has_content = false;
        for (argument, path) in &arguments.entries()? {
            let Some(file) = path.text().map(|name| self.root.join(name)).filter(|file| file.is_file()) else {
                continue;
            };
            let code = self.code_file(block, argument);
            if !self.in_file(code.clone(), |this| this.is_published(&file)) {
                continue;
            }

            for function in [FileFunction::Text, FileFunction::Base64] {
                let Some(content) = self.in_file(code.clone(), |this| this.file(function.name(), path)) else {
                    continue;
                };
                let Some(text) = content.text().filter(|text| !text.is_empty()) else { continue };

                let is_copy =
                    |attribute: &Term| !attribute.inputs().is_secret && attribute.text().as_ref() == Some(&text);
                for attribute in attributes.values_mut().filter(|attribute| is_copy(attribute)) {
                    *attribute = content.clone();
                    has_content = true;
                }
            }
        }

        has_content.then(|| Term::map(attributes))
    }

    /// Evaluates `templatefile`. The template's text is frozen, but the program still reads its variables.
    pub(super) fn template_file(&mut self, path: &Term, variables: &Term) -> Option<Term> {
        let (file, inputs) = self.locate(path)?;
        let source = std::fs::read_to_string(self.root.join(file)).ok()?;
        if !source.contains("${") && !source.contains("%{") {
            return self.file("file", path);
        }

        let template = parse_template(&source).ok()?;
        let mut scope = Scope::default();
        for (name, value) in variables.entries()? {
            // The whole text is one frozen value, whose origin is this call.
            scope = scope.with(&name, Term { origin: None, ..value });
        }

        // Comments must not quote the file, so its expressions get no origin.
        let definition = self.definition.take();
        let code = self.code.clone().map(CodeFile::for_template);
        let text = self.in_file(code, |this| this.template(&scope, template.iter()));
        self.definition = definition;

        Some(text.depending_on(&inputs))
    }

    /// Evaluates `fileset`. The names are constants, so that the program can read each file.
    pub(super) fn file_set(&self, folder: &Term, pattern: &Term) -> Option<Term> {
        let folder_name = folder.text()?;
        let pattern_text = pattern.text()?;
        let glob = pattern_text.trim_start_matches("./").trim_start_matches('/');
        if folder_name.starts_with('~') || glob.split('/').any(|name| matches!(name, "" | ".")) {
            return None;
        }

        // Only search the folders that the pattern can reach.
        let literal = glob.split(['*', '?', '[', '{', '\\']).next()?;
        let (start, rest) = glob.split_at(literal.rfind('/').map_or(0, |slash| slash + 1));
        let depth = if rest.contains("**") { usize::MAX } else { rest.matches('/').count() };
        let mut names = list_files(&self.root.join(&folder_name), start, depth)?;

        let matcher = GlobBuilder::new(glob).literal_separator(true).build().ok()?.compile_matcher();
        names.retain(|name| matcher.is_match(name));
        names.sort();

        let mut structure = Term::computed(None, [folder, pattern]).inputs();
        structure.names.insert(format!("{folder_name}/{glob}").trim_start_matches("./").into());
        structure.is_uncertain = true;
        Some(Term { structure, ..Form::Set(names.into_iter().map(Term::constant).collect()).into() })
    }

    /// Returns `true` if a program can name `file`, and finds it when it starts.
    fn can_read(&mut self, path: &Term, file: &Path) -> bool {
        let inputs = path.inputs();
        if inputs.is_secret {
            return false;
        }
        if inputs.exposure == Exposure::Private {
            return inputs.names.iter().all(|name| name.starts_with("var."));
        }

        // A resource or data source may write the file, unless it only supplies a part of a committed file's name.
        let uses_block = inputs.uses.iter().any(|used| !matches!(used.source, SourceKind::Variable(_)));
        !uses_block || (!matches!(path.form, Form::Read(_)) && self.is_published(&self.root.join(file)))
    }

    /// Returns the file that `path` names, and the inputs to record if a value from that file is frozen.
    fn locate(&mut self, path: &Term) -> Option<(PathBuf, Inputs)> {
        let text = path.text()?;
        let name = text.trim_start_matches("./");
        let file = self.root.join(name);

        let mut inputs = path.inputs();
        inputs.names.insert(name.into());

        // The path only selects the file, so the text is as public as the file.
        let is_published = self.is_published(&file);
        let is_readable = is_published && !self.repository.has_credential(&file);
        inputs.exposure = if is_readable { Exposure::Committed } else { Exposure::Private };

        if !is_published && file.is_file() {
            self.private_files.insert(name.into(), name.into());
        }
        Some((name.into(), inputs))
    }
}

/// Evaluates a file function on the `output_path` of an `archive_file`. A hash is read from the archive's attributes
/// rather than from disk, so that the generated program waits for the archive to be written.
fn describe_archive(function: &str, path: &Term) -> Option<Term> {
    let Form::Read(read) = &path.form else { return None };
    let (SourceKind::Data(address) | SourceKind::Resource(address)) = &read.source.kind else { return None };
    if address.type_name != "archive_file" || read.path != [Selector::Name("output_path".to_owned())] {
        return None;
    }

    if function == "fileexists" {
        return Some(Term::constant(true).inside(path));
    }

    let (_, attribute) = ARCHIVE_HASHES.iter().find(|(name, _)| *name == function)?;
    let hash = Read { path: vec![Selector::Name((*attribute).to_owned())], ..read.clone() };
    hash.value().is_some().then(|| path.with_form(Form::Read(hash)))
}

/// Lists the files in the folder `prefix` of `root`, and up to `depth` levels below it. Fails on a cycle of links.
fn list_files(root: &Path, prefix: &str, depth: usize) -> Option<Vec<String>> {
    let folder = root.join(prefix);
    if !folder.is_dir() {
        return Some(Vec::new());
    }

    let mut names = Vec::new();
    for entry in std::fs::read_dir(folder).ok()? {
        let name = format!("{prefix}{}", entry.ok()?.file_name().to_str()?);
        if root.join(&name).metadata().ok()?.is_file() {
            names.push(name);
        } else if depth > 0 {
            names.extend(list_files(root, &format!("{name}/"), depth - 1)?);
        }
    }
    Some(names)
}

fn apply(function: FileFunction, bytes: Vec<u8>) -> Option<String> {
    Some(match function {
        FileFunction::Text => String::from_utf8(bytes).ok()?,
        FileFunction::Chomped => String::from_utf8(bytes).ok()?.trim_end_matches(['\r', '\n']).to_owned(),
        FileFunction::Trimmed => {
            // The languages disagree about whether these characters are whitespace.
            let is_disputed = |next| matches!(next, '\u{1c}'..='\u{1f}' | '\u{85}' | '\u{feff}');
            String::from_utf8(bytes).ok().filter(|text| !text.contains(is_disputed))?.trim().to_owned()
        }
        FileFunction::Base64 => STANDARD.encode(bytes),
        FileFunction::Base64Sha256 => STANDARD.encode(Sha256::digest(bytes)),
        FileFunction::Sha256 => hex::encode(Sha256::digest(bytes)),
        FileFunction::Md5 => hex::encode(Md5::digest(bytes)),
    })
}

/// Applies `chomp` or `trimspace` to the result of `file`, so that the program can still read the file.
pub(super) fn trim_file(function: FileFunction, text: &Term) -> Option<Term> {
    let Form::File(FileFunction::Text, path, content) = &text.form else { return None };

    let result = apply(function, content.as_bytes().to_vec())?;
    Some(Term::from(Form::File(function, path.clone(), result.into())).depending_on(&text.frozen))
}

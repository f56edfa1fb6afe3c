//! Partially evaluated expressions. The operations that a Pulumi program can perform itself stay symbolic.

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::sync::Arc;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use serde_json::Value as Json;

use super::exposure::{Exposure, KeyAccess, MapKeys, PartExposures};
use super::inputs::{Inputs, Use};
use super::source_path::SourcePath;
use crate::address::Address;
use crate::portability::encode_json;
use crate::program::FileFunction;
use crate::secret_copies::SecretCopies;
use crate::terraform::location::Origin;
use crate::terraform::origins::Selector;

#[derive(Clone, Debug)]
pub(crate) struct Term {
    pub form: Form,
    /// The inputs that determined the value, but that `form` no longer reads. They also apply to nested values.
    pub frozen: Inputs,
    /// The inputs that decided which elements or keys a collection has.
    pub structure: Inputs,
    /// The expression in which an input was frozen or the value was computed.
    pub origin: Option<Arc<Origin>>,
    /// The value of the source that this term repeats. See [`Self::source_path`].
    pub copy_of: Option<Arc<SourcePath>>,
}

#[derive(Clone, Debug)]
pub(crate) enum Form {
    /// A scalar or null literal from the configuration.
    Constant(Json),
    /// The result of an expression that cannot be translated to Pulumi. `None` if the value must be taken from the
    /// state.
    Computed(Option<Arc<Json>>),
    /// A failed expression, which `try` and `can` detect.
    Error,
    List(Arc<[Term]>),
    Set(Arc<[Term]>),
    Map(Arc<BTreeMap<String, Term>>),
    /// A module instance, whose outputs are evaluated on demand.
    Module(crate::address::ModulePath),
    Read(Read),
    Template(Arc<[Term]>),
    Json(Arc<Term>),
    Base64(Arc<Term>),
    /// A file, relative to the root module, and the function's result. `frozen` has the file's exposure.
    File(FileFunction, PathBuf, Arc<str>),
}

/// A reference to the value at `path` in a variable, resource or data source.
#[derive(Clone, Debug)]
pub(crate) struct Read {
    pub source: Arc<Source>,
    pub path: Vec<Selector>,
    /// Whether the value is a set. `None` without a declared type, because the state writes lists and sets alike.
    pub is_set: Option<bool>,
}

#[derive(Debug)]
pub(crate) struct Source {
    pub kind: SourceKind,
    pub value: Option<Json>,
    pub inputs: Inputs,
    pub sensitive_paths: Vec<Vec<Selector>>,
    pub parts: PartExposures,
    pub keys: MapKeys,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) enum SourceKind {
    Variable(String),
    Resource(Address),
    Data(Address),
}

impl Read {
    pub(crate) fn value(&self) -> Option<&Json> {
        select_path(self.source.value.as_ref()?, &self.path)
    }

    pub(crate) fn inputs(&self) -> Inputs {
        self.inputs_of_use(false)
    }

    fn inputs_of_use(&self, is_shape: bool) -> Inputs {
        let mut inputs = self.source.inputs.clone();
        inputs.uses.insert(Arc::new(Use { source: self.source.kind.clone(), path: self.path.clone(), is_shape }));

        inputs.exposure = if is_shape && self.source.keys.are_readable(KeyAccess::Listed) {
            Exposure::Code
        } else {
            self.source.parts.at(&self.path, inputs.exposure)
        };

        // The value is secret if it contains a sensitive path or lies inside one.
        inputs.is_secret |=
            self.source.sensitive_paths.iter().any(|path| path.starts_with(&self.path) || self.path.starts_with(path));
        inputs
    }
}

impl From<Form> for Term {
    fn from(form: Form) -> Self {
        Self { form, frozen: Inputs::default(), structure: Inputs::default(), origin: None, copy_of: None }
    }
}

impl Term {
    pub(crate) fn constant(value: impl Into<Json>) -> Self {
        match value.into() {
            Json::Array(items) => Self::list(items.into_iter().map(Self::constant).collect()),
            Json::Object(entries) => {
                Self::map(entries.into_iter().map(|(key, entry)| (key, Self::constant(entry))).collect())
            }
            scalar => Form::Constant(scalar).into(),
        }
    }

    /// Returns the result of an untranslatable operation on `operands`.
    pub(crate) fn computed<'t>(value: Option<Json>, operands: impl IntoIterator<Item = &'t Self>) -> Self {
        let mut term = Self::from(Form::Computed(value.map(Arc::new)));
        for operand in operands {
            term.frozen.add(&operand.inputs());
        }
        term
    }

    pub(crate) fn unknown() -> Self {
        Form::Computed(None).into()
    }

    /// Returns an unknown value that may come from outside the Terraform code.
    pub(super) fn opaque() -> Self {
        Self::unknown().depending_on(&Inputs::private())
    }

    pub(super) fn list(items: Vec<Self>) -> Self {
        Self::first_error(&items).unwrap_or_else(|| Form::List(items.into()).into())
    }

    pub(super) fn map(entries: BTreeMap<String, Self>) -> Self {
        Self::first_error(entries.values()).unwrap_or_else(|| Form::Map(entries.into()).into())
    }

    pub(super) fn first_error<'t>(terms: impl IntoIterator<Item = &'t Self>) -> Option<Self> {
        terms.into_iter().find(|term| matches!(term.form, Form::Error)).cloned()
    }

    /// Concatenates strings. Nested templates are flattened, and adjacent constants are joined.
    pub(crate) fn template(parts: Vec<Self>) -> Self {
        // As in Terraform, a null or failed part makes the whole template fail.
        if let Some(invalid) = parts.iter().find(|part| matches!(part.form, Form::Error) || part.is_null()) {
            return invalid.with_form(Form::Error).depending_on(&invalid.inputs());
        }

        let mut joined = Vec::<Self>::new();
        for mut part in parts.iter().flat_map(Self::template_parts) {
            // Convert a constant to a string, and merge it with a preceding constant, keeping the inputs of both.
            if matches!(part.form, Form::Constant(_))
                && let Some(mut text) = part.text()
            {
                if let Some(last) = joined.pop_if(|last| matches!(last.form, Form::Constant(_))) {
                    text.insert_str(0, &last.text().unwrap_or_default());
                    part = part.inside(&last);
                }
                part.form = Form::Constant(text.into());
            }
            joined.push(part);
        }

        match joined.as_slice() {
            [] => Self::constant(""),
            [part] if matches!(part.form, Form::Constant(_)) => part.clone(),
            _ => Form::Template(joined.into()).into(),
        }
    }

    pub(crate) fn template_parts(&self) -> Vec<Self> {
        match &self.form {
            Form::Template(parts) => parts.iter().map(|part| part.clone().inside(self)).collect(),
            _ => vec![self.clone()],
        }
    }

    pub(super) fn with_form(&self, form: Form) -> Self {
        Self::from(form).inside(self)
    }

    pub(crate) fn depending_on(mut self, inputs: &Inputs) -> Self {
        self.frozen.add(inputs);
        self
    }

    /// Makes this term inherit the frozen inputs of `parent`, and its origin if this term has none.
    pub(crate) fn inside(mut self, parent: &Self) -> Self {
        self.origin = self.origin.or_else(|| parent.origin.clone());
        self.depending_on(&parent.frozen)
    }

    pub(crate) fn children(&self) -> Vec<&Self> {
        match &self.form {
            Form::List(items) | Form::Set(items) | Form::Template(items) => items.iter().collect(),
            Form::Map(entries) => entries.values().collect(),
            Form::Json(inner) | Form::Base64(inner) => vec![inner],
            _ => Vec::new(),
        }
    }

    /// Returns `true` if `matches` accepts the form of this term or of any nested term.
    pub(crate) fn contains(&self, matches: &impl Fn(&Form) -> bool) -> bool {
        matches(&self.form) || self.children().iter().any(|child| child.contains(matches))
    }

    pub(crate) fn is_computed(&self) -> bool {
        self.contains(&|form| matches!(form, Form::Computed(_) | Form::Error | Form::Module(_)))
    }

    /// Returns `true` if a program would read the value, or a part of it, from elsewhere.
    pub(crate) fn has_reads(&self) -> bool {
        self.contains(&|form| matches!(form, Form::Read(_) | Form::File(..)))
    }

    /// Returns `true` if the term reads a copy of a secret. Terraform does not track secrets through a provider.
    pub(crate) fn reads_secret(&self, secrets: &SecretCopies) -> bool {
        match &self.form {
            Form::Read(read) => read.value().is_some_and(|value| secrets.is_in_json(value, read.inputs().exposure)),
            Form::File(.., result) => secrets.is_in(result, self.frozen.exposure),
            _ => self.children().iter().any(|child| child.reads_secret(secrets)),
        }
    }

    /// Returns everything that the value depends on.
    pub(crate) fn inputs(&self) -> Inputs {
        let mut inputs = self.own_inputs();
        for child in self.children() {
            inputs.add(&child.inputs());
        }
        inputs
    }

    /// Like [`Self::inputs`], but excludes the inputs that only affect a nested term.
    pub(crate) fn own_inputs(&self) -> Inputs {
        let mut inputs = match &self.form {
            Form::Read(read) => read.inputs(),
            Form::File(_, path, _) => Inputs::named(&path.to_string_lossy()),
            Form::Module(module) => {
                let name = module.without_keys().to_state_string().unwrap_or_default();
                Inputs { exposure: Exposure::Private, ..Inputs::named(&name) }
            }
            _ => Inputs::default(),
        };
        inputs.add(&self.frozen);
        inputs.add(&self.structure);
        inputs
    }

    /// Returns the inputs that decide which elements or keys this collection has.
    pub(crate) fn shape_inputs(&self) -> Inputs {
        // The elements of a set are its keys.
        let Form::Read(read @ Read { is_set: None | Some(false), .. }) = &self.form else { return self.own_inputs() };

        let mut inputs = read.inputs_of_use(true);
        inputs.add(&self.frozen);
        inputs.add(&self.structure);
        inputs
    }

    /// Returns the inputs that no program can follow, in this term or any nested term.
    pub(crate) fn frozen_inputs(&self) -> Inputs {
        let mut inputs = self.frozen.clone();
        inputs.add(&self.structure);
        for child in self.children() {
            inputs.add(&child.frozen_inputs());
        }
        inputs
    }

    /// Returns the current value, if all of it is known.
    pub(crate) fn value(&self) -> Option<Json> {
        match &self.form {
            Form::Read(Read { is_set: Some(true), .. }) if !self.is_null() => {
                self.items()?.iter().map(Self::value).collect()
            }
            Form::List(items) | Form::Set(items) => items.iter().map(Self::value).collect(),
            Form::Map(entries) => entries.iter().map(|(key, entry)| Some((key, entry.value()?))).collect(),
            Form::Template(parts) => parts.iter().map(Self::text).collect::<Option<String>>().map(Json::from),
            Form::Json(inner) => Some(encode_json(inner.value()?).into()),
            Form::Base64(inner) => Some(STANDARD.encode(inner.text()?).into()),
            Form::File(.., result) => Some((**result).into()),
            _ => self.json().cloned(),
        }
    }

    fn json(&self) -> Option<&Json> {
        match &self.form {
            Form::Constant(value) => Some(value),
            Form::Computed(value) => value.as_deref(),
            Form::Read(read) => read.value(),
            _ => None,
        }
    }

    /// Returns the value, converted to a string.
    pub(crate) fn text(&self) -> Option<String> {
        match self.value()? {
            Json::String(text) => Some(text),
            scalar @ (Json::Number(_) | Json::Bool(_)) => Some(scalar.to_string()),
            _ => None,
        }
    }

    /// Returns the value, converted to a number or a boolean.
    pub(crate) fn parse<T: std::str::FromStr>(&self) -> Option<T> {
        self.text()?.parse().ok()
    }

    pub(crate) fn is_null(&self) -> bool {
        self.json().is_some_and(Json::is_null)
    }

    /// Returns `true` if not even the type of the value is known.
    pub(crate) fn is_unknown(&self) -> bool {
        matches!(self.form, Form::Computed(_) | Form::Read(_) | Form::Error) && self.json().is_none()
    }

    pub(super) fn is_sequence(&self) -> bool {
        self.length().is_some() && !matches!(self.form, Form::Map(_)) && !self.json().is_some_and(Json::is_object)
    }

    pub(super) fn length(&self) -> Option<usize> {
        match (&self.form, self.json()) {
            (Form::List(items) | Form::Set(items), _) => Some(items.len()),
            (Form::Map(entries), _) => Some(entries.len()),
            (_, Some(Json::Array(items))) => Some(items.len()),
            (_, Some(Json::Object(entries))) => Some(entries.len()),
            _ => None,
        }
    }

    /// Returns the variable or local value that this term repeats, wholly or in part.
    pub(crate) fn source_path(&self) -> Option<SourcePath> {
        match &self.form {
            Form::Read(Read { source, path, .. }) => match &source.kind {
                SourceKind::Variable(name) => Some(SourcePath::new(&format!("var.{name}"), path)),
                _ => None,
            },
            _ => self.copy_of.as_deref().cloned(),
        }
    }

    /// Returns an attribute or an element, which is an error if it does not exist.
    pub(crate) fn select(&self, selector: &Selector) -> Self {
        let is_private = false;
        self.named_part(self.select_unnamed(selector), selector, is_private)
    }

    /// Gives a `part` of this term its source path, unless it has one. `is_private` applies to the selector.
    fn named_part(&self, mut part: Self, selector: &Selector, is_private: bool) -> Self {
        if part.copy_of.is_none() && !matches!(part.form, Form::Read(_)) {
            part.copy_of = self.source_path().map(|path| Arc::new(path.child(selector, is_private)));
        }
        part
    }

    fn select_unnamed(&self, selector: &Selector) -> Self {
        let json = self.json().and_then(|json| select_json(json, selector));
        let part = match (&self.form, selector) {
            (Form::Error | Form::Computed(None), _) => return Self { copy_of: None, ..self.clone() },
            (Form::Module(_), _) => return Self::computed(None, [self]),
            (Form::Read(_), _) if self.is_unknown() => return Self::computed(None, [self]),
            (Form::Read(read), _) if json.is_some() => {
                let mut path = read.path.clone();
                path.push(selector.clone());
                Some(Form::Read(Read { source: Arc::clone(&read.source), path, is_set: None }).into())
            }
            (Form::Computed(_), _) => json.map(|json| Self::computed(Some(json.clone()), [])),
            (Form::Map(entries), Selector::Name(name)) => entries.get(name).cloned(),
            (Form::List(items), Selector::Index(index)) => {
                usize::try_from(*index).ok().and_then(|index| items.get(index)).cloned()
            }
            _ => None,
        };

        part.unwrap_or_else(|| Self::from(Form::Error).depending_on(&self.shape_inputs())).inside(self)
    }

    /// Returns an argument or an entry, which is null if it does not exist.
    pub(crate) fn attribute(&self, name: &str) -> Self {
        let selected = self.select(&Selector::Name(name.to_owned()));
        match (&selected.form, &self.form) {
            (Form::Error, Form::Error) => selected,
            (Form::Error, _) => selected.with_form(Form::Constant(Json::Null)),
            _ => selected,
        }
    }

    /// Returns the elements of a list or set.
    pub(crate) fn items(&self) -> Option<Vec<Self>> {
        if let Form::List(items) | Form::Set(items) = &self.form {
            return Some(items.iter().map(|item| item.clone().inside(self)).collect());
        }

        // Freeze the elements of variables and data sources: a program that read them by position would mix up its
        // resources after an insertion.
        let is_frozen = matches!(&self.form, Form::Read(read) if !matches!(read.source.kind, SourceKind::Resource(_)));
        let mut items = Vec::new();
        for (index, _) in (0..).zip(self.json()?.as_array()?) {
            let item = self.select(&Selector::Index(index));
            items.push(if is_frozen { item.freeze() } else { item });
        }

        if matches!(self.form, Form::Read(Read { is_set: Some(true), .. })) {
            items.sort_by_cached_key(Self::text);
        }
        Some(items)
    }

    /// Returns the entries of a map or object.
    pub(crate) fn entries(&self) -> Option<BTreeMap<String, Self>> {
        let keys: Vec<_> = match &self.form {
            Form::Map(entries) => entries.keys().collect(),
            _ => self.json()?.as_object()?.keys().collect(),
        };

        Some(keys.into_iter().map(|key| (key.clone(), self.entry(key, KeyAccess::Listed))).collect())
    }

    /// Returns an entry of a map. It is frozen if a reference to it would reveal a private key.
    pub(super) fn entry(&self, key: &str, access: KeyAccess) -> Self {
        let selector = Selector::Name(key.to_owned());
        let entry = self.select_unnamed(&selector);

        let (entry, is_private) = match (&self.form, access) {
            (Form::Read(read), _) if read.source.keys.are_readable(access) => (entry, false),
            (Form::Read(_), _) => (Self { copy_of: None, ..entry.freeze() }, true),
            _ if self.copy_of.is_none() => (entry, false),
            (_, KeyAccess::Given(exposure)) => (entry, exposure == Exposure::Private),
            (_, KeyAccess::Listed) => (entry, self.frozen.exposure.max(self.structure.exposure) == Exposure::Private),
        };
        self.named_part(entry, &selector, is_private)
    }

    /// Replaces a reference with its current value. Each field of a variable keeps its own inputs.
    fn freeze(self) -> Self {
        let Form::Read(read) = &self.form else { return self };
        let copy_of = self.source_path().map(Arc::new);

        if matches!(read.source.keys, MapKeys::Declared)
            && let Some(entries) = self.entries()
        {
            let fields = entries.into_iter().map(|(key, entry)| (key, entry.freeze())).collect();
            return Self { structure: self.shape_inputs(), copy_of, ..Self::map(fields) }.inside(&self);
        }
        Self { copy_of, ..Self::computed(self.value(), [&self]) }.inside(&self)
    }

    /// Returns the keys and values that a loop receives.
    pub(super) fn pairs(&self) -> Option<Vec<(Self, Self)>> {
        let mut pairs = Vec::new();
        if let Some(entries) = self.entries() {
            let inputs = self.shape_inputs();
            for (key, entry) in entries {
                let key = Self { origin: self.origin.clone(), ..Self::constant(key) };
                pairs.push((key.depending_on(&inputs), entry));
            }
            return Some(pairs);
        }

        // A list is keyed by index and a set by element. If the collection could be either, the key is unknown.
        for (index, item) in self.items()?.into_iter().enumerate() {
            let key = match &self.form {
                Form::List(_) | Form::Read(Read { is_set: Some(false), .. }) => Self::constant(index),
                Form::Set(_) | Form::Read(Read { is_set: Some(true), .. }) => item.clone(),
                _ => Self::computed(None, [&item]),
            };
            pairs.push((key, item));
        }
        Some(pairs)
    }
}

pub(super) fn select_path<'j>(json: &'j Json, path: &[Selector]) -> Option<&'j Json> {
    path.iter().try_fold(json, select_json)
}

pub(super) fn select_json<'j>(json: &'j Json, selector: &Selector) -> Option<&'j Json> {
    match selector {
        Selector::Name(name) => json.get(name),
        Selector::Index(index) => json.get(usize::try_from(*index).ok()?),
        _ => None,
    }
}

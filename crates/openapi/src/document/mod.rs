//! Loads a document and the files that it refers to.
//!
//! The content stays untyped JSON. Typed OpenAPI models cover one version each, and reject a whole document for one
//! nonstandard value.

mod subtypes;
mod yaml;

use std::collections::BTreeSet;
use std::path::Path;
use std::time::Duration;

use denobridge_core::syntax_hints::{NO_BREAK_SPACE, json_message};
use denobridge_core::url::redact_url;
use denobridge_http::{Downloader, Limits, OriginTokens};
use denobridge_process::user_file;
use percent_encoding::percent_decode_str;
use reqwest::Url;
use serde_json::{Map, Value as Json};

use self::yaml::YamlParser;
use crate::Error;

/// The limit for all files of a document together.
const MAX_BYTES: u64 = 64 << 20;
const MAX_FILES: usize = 10_000;
/// The maximum length of a chain of references.
const MAX_CHAIN: usize = 32;

/// An OpenAPI document. Each `$ref` has been rewritten as `INDEX#POINTER`, with the index of its file.
pub struct Document {
    files: Vec<Json>,
    /// The references that cannot be resolved, with the reason.
    pub(crate) warnings: BTreeSet<String>,
}

impl Document {
    /// Loads a file or URL. References to URLs are followed only with `follows_remote`.
    pub async fn load(location: &str, follows_remote: bool) -> Result<Self, Error> {
        let redacted_location = redact_url(location);
        let read_error = |reason| Error::Read { location: redacted_location.clone(), reason };

        let url = parse_location(location).map_err(read_error)?;
        let mut loader = Loader {
            urls: vec![url.clone()],
            follows_remote,
            remaining_bytes: MAX_BYTES,
            yaml: YamlParser::new(),
            references: BTreeSet::new(),
            warnings: BTreeSet::new(),
        };
        let root = loader.load(&url).await.map_err(read_error)?;
        validate(&root).map_err(|reason| Error::Format { location: redacted_location.clone(), reason })?;

        // Loading a file queues the files that it refers to. An unreadable file becomes null to keep indexes valid.
        let mut files = vec![root];
        while let Some(url) = loader.urls.get(files.len()).cloned() {
            let content = loader.load(&url).await;
            if let Err(reason) = &content {
                loader.warnings.insert(format!("failed to read {}: {reason}", file_name(&url)));
            }
            files.push(content.unwrap_or_default());
        }

        // Warn about dangling references, except those into unreadable files, which were reported above.
        let mut warnings = loader.warnings;
        for (index, pointer) in loader.references {
            if !files[index].is_null() && files[index].pointer(&pointer).is_none() {
                warnings.insert(format!("the reference {}#{pointer} has no target", file_name(&loader.urls[index])));
            }
        }

        let mut document = Self { files, warnings };
        document.add_implicit_subtypes();
        Ok(document)
    }

    pub(crate) fn root(&self) -> &Json {
        &self.files[0]
    }

    /// The security schemes by name.
    pub(crate) fn security_schemes(&self) -> &Json {
        let root = self.root();
        root.get("securityDefinitions").unwrap_or(&root["components"]["securitySchemes"])
    }

    /// The target of a reference, or null.
    pub(crate) fn target(&self, reference: &str) -> &Json {
        if let Some((index, pointer)) = reference.split_once('#')
            && let Ok(index) = index.parse::<usize>()
            && let Some(file) = self.files.get(index)
            && let Some(target) = file.pointer(pointer)
        {
            return target;
        }

        &Json::Null
    }

    /// Follows a chain of references to its final target. Returns null if the chain is broken or too long.
    pub(crate) fn resolve<'d>(&'d self, mut value: &'d Json) -> &'d Json {
        for _ in 0..MAX_CHAIN {
            let Some(reference) = value["$ref"].as_str() else { return value };
            value = self.target(reference);
        }
        &Json::Null
    }
}

struct Loader {
    urls: Vec<Url>,
    follows_remote: bool,
    remaining_bytes: u64,
    yaml: YamlParser,
    references: BTreeSet<(usize, String)>,
    warnings: BTreeSet<String>,
}

impl Loader {
    async fn load(&mut self, url: &Url) -> Result<Json, String> {
        let bytes = match url.to_file_path() {
            Ok(path) if url.scheme() == "file" => read_file(&path, self.remaining_bytes)?,
            _ => download(url, self.remaining_bytes).await?,
        };
        self.remaining_bytes = self.remaining_bytes.saturating_sub(bytes.len() as u64);

        let text = user_file::decode(&bytes).map_err(|error| error.to_string())?;
        let mut content = parse(&text, &mut self.yaml)?;
        self.link(&mut content, url);
        Ok(content)
    }

    /// Rewrites the references in a value, and queues the files that they name.
    fn link(&mut self, value: &mut Json, base: &Url) {
        match value {
            Json::Array(items) => {
                for item in items {
                    self.link(item, base);
                }
            }
            Json::Object(fields) => {
                apply_yaml_merge(fields);
                self.link_mapping(fields, base);
                for (name, field) in fields {
                    // Such a line is valid YAML, but its key ends up in another mapping.
                    if name.starts_with(NO_BREAK_SPACE) {
                        let file = file_name(base);
                        self.warnings.insert(format!(
                            "{file} has keys that are indented with a no-break space (U+00A0); use regular spaces"
                        ));
                    }

                    match field {
                        Json::String(reference) if name == "$ref" => *reference = self.register(reference, base),
                        _ => self.link(field, base),
                    }
                }
            }
            _ => {}
        }
    }

    /// Rewrites the references in the `mapping` of a discriminator. Its other values are the names of schemas.
    fn link_mapping(&mut self, fields: &mut Map<String, Json>, base: &Url) {
        let mapping = fields.get_mut("discriminator").and_then(|discriminator| discriminator.get_mut("mapping"));
        let Some(Json::Object(mapping)) = mapping else { return };

        for target in mapping.values_mut() {
            if let Json::String(reference) = target
                && (reference.contains(['#', '/']) || has_document_extension(reference))
            {
                *reference = self.register(reference, base);
            }
        }
    }

    fn register(&mut self, reference: &str, base: &Url) -> String {
        let (file, pointer) = reference.split_once('#').unwrap_or((reference, ""));
        let pointer = percent_decode_str(pointer).decode_utf8_lossy();

        match self.file_index(file, base) {
            Ok(index) => {
                self.references.insert((index, pointer.to_string()));
                format!("{index}#{pointer}")
            }
            Err(reason) => {
                self.warnings.insert(format!("did not follow the reference to {}: {reason}", redact_url(file)));
                String::new()
            }
        }
    }

    fn file_index(&mut self, file: &str, base: &Url) -> Result<usize, &'static str> {
        let url = base.join(file).map_err(|_| "it is not a valid URL")?;
        if let Some(index) = self.urls.iter().position(|known| *known == url) {
            return Ok(index);
        }

        if self.urls.len() >= MAX_FILES {
            return Err("the document has too many files");
        }

        let is_document = has_document_extension(url.path());
        match url.scheme() {
            "http" | "https" if self.follows_remote => {}
            "http" | "https" => return Err("pass --allow-remote-refs to download it"),
            "file" if base.scheme() == "file" && !url.has_host() && is_document => {}
            _ => return Err("only a local document can refer to local JSON and YAML files"),
        }

        self.urls.push(url);
        Ok(self.urls.len() - 1)
    }
}

fn has_document_extension(path: &str) -> bool {
    [".json", ".yaml", ".yml"].iter().any(|extension| path.ends_with(extension))
}

/// Inlines the mappings under YAML's merge key, `<<`.
fn apply_yaml_merge(fields: &mut Map<String, Json>) {
    let sources = match fields.shift_remove("<<") {
        Some(Json::Array(sources)) => sources,
        Some(source) => vec![source],
        None => return,
    };

    for source in sources {
        let Json::Object(mut inherited) = source else { continue };
        apply_yaml_merge(&mut inherited);
        for (name, value) in inherited {
            fields.entry(name).or_insert(value);
        }
    }
}

fn parse_location(location: &str) -> Result<Url, String> {
    if location.starts_with("http://") || location.starts_with("https://") {
        return Url::parse(location).map_err(|error| error.to_string());
    }

    let path = Path::new(location).canonicalize().map_err(|error| error.to_string())?;
    Url::from_file_path(path).map_err(|()| "the path is invalid".to_owned())
}

fn file_name(url: &Url) -> &str {
    url.path().rsplit('/').next().unwrap_or_default()
}

fn read_file(path: &Path, max_bytes: u64) -> Result<Vec<u8>, String> {
    let metadata = path.metadata().map_err(|error| error.to_string())?;
    if !metadata.is_file() {
        return Err("it is not a regular file".to_owned());
    }
    if metadata.len() > max_bytes {
        return Err(format!("the document is larger than {} MiB", MAX_BYTES >> 20));
    }

    std::fs::read(path).map_err(|error| error.to_string())
}

async fn download(url: &Url, max_bytes: u64) -> Result<Vec<u8>, String> {
    let limits = Limits {
        max_bytes: Some(max_bytes),
        size_setting: None,
        timeout: Some(Duration::from_secs(60)),
        timeout_setting: None,
        retries: 2,
        retry_timeouts: false,
        first_delay: Duration::from_millis(250),
    };

    let response = Downloader::system()?
        .read(url, &OriginTokens::default(), limits)
        .await
        .map_err(|error| error.failure.to_string())?;
    Ok(response.body)
}

fn parse(text: &str, yaml: &mut YamlParser) -> Result<Json, String> {
    match text.trim_start().chars().next() {
        None => Err("it is empty".to_owned()),
        Some('<') => Err("it is a web page or XML, not JSON or YAML".to_owned()),
        Some('{' | '/') => parse_json_or_flow_yaml(text, yaml),
        Some(_) => yaml.parse(text),
    }
}

fn parse_json_or_flow_yaml(text: &str, yaml: &mut YamlParser) -> Result<Json, String> {
    if let Ok(json) = serde_json::from_str(text) {
        return Ok(json);
    }

    // An unquoted key starts a mapping in YAML's flow style.
    let has_unquoted_key = text.trim_start_matches(['{', ' ', '\r', '\n']).starts_with(char::is_alphabetic);
    match serde_json::from_str(&user_file::standard_json(text)) {
        Ok(json) => Ok(json),
        Err(_) if has_unquoted_key => yaml.parse(text),
        Err(error) => Err(format!("invalid JSON: {}", json_message(text, &error))),
    }
}

fn validate(root: &Json) -> Result<(), String> {
    let version = root.get("openapi").or(root.get("swagger")).ok_or("it has no `openapi` or `swagger` field")?;

    // In YAML, an unquoted version is a number.
    let text = match version {
        Json::String(text) => text.clone(),
        other => other.to_string(),
    };
    if !["2.0", "3.0", "3.1", "3.2"].iter().any(|supported| text.starts_with(supported)) {
        return Err(format!("its version is {version}"));
    }

    if !root["paths"].is_object() && !root["paths"].is_null() {
        return Err("`paths` is not an object".to_owned());
    }
    for (path, item) in entries(&root["paths"]) {
        if path.starts_with('/') && !item.is_object() && !item.is_null() {
            return Err(format!("the entry {path:?} of `paths` is not an object"));
        }
    }

    Ok(())
}

/// The fields of an object. Other values have none.
pub(crate) fn entries(value: &Json) -> impl Iterator<Item = (&String, &Json)> {
    value.as_object().into_iter().flatten()
}

/// The elements of an array. Other values have none.
pub(crate) fn elements(value: &Json) -> &[Json] {
    value.as_array().map_or(&[], Vec::as_slice)
}

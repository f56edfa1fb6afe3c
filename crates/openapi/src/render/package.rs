//! Writes the manifest, the API's settings and the README.

use std::collections::HashMap;

use heck::ToShoutySnakeCase;
use serde_json::{Value as Json, json};

use super::{block, entry, escape_invisible, literal, object, summary};
use crate::Document;
use crate::connection::{Connection, Connections, Scheme, SchemeKind};
use crate::names::{Scope, words};
use crate::operation::Operation;
use crate::update::MANIFEST_FILE;

/// The endings of paths that return the caller's own account.
const IDENTITY_PATHS: [&str; 5] = ["/user", "/me", "/myself", "/whoami", "/lookup-self"];

/// The files that all resources of a package share.
pub(crate) struct Package {
    /// The files by name.
    pub files: Vec<(String, String)>,
    /// A line about each environment variable.
    pub variables: Vec<String>,
    /// The export of `_api.ts` for each connection.
    pub exports: Vec<Export>,
}

/// An export of `_api.ts`.
pub(crate) struct Export {
    pub name: String,
    pub has_verify_path: bool,
    code: String,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum SettingKind {
    Url,
    Plain,
    Secret,
}

struct Setting {
    name: String,
    description: String,
    kind: SettingKind,
    is_required: bool,
}

/// The option `auth` for one scheme.
#[derive(Clone)]
struct Credential {
    code: String,
    /// The settings besides `sensitive` that the code uses.
    plain_settings: Vec<String>,
}

/// Collects the provider's settings while it writes the exports of `_api.ts`.
struct ApiWriter<'c, 'd> {
    document: &'d Document,
    connections: &'c Connections<'d>,
    settings: Vec<Setting>,
    names: Scope,
    urls: HashMap<Option<&'d str>, String>,
    credentials: HashMap<&'d str, Credential>,
}

impl Package {
    pub(crate) fn new<'d>(
        name: &str,
        document: &'d Document,
        operations: &[Operation<'d>],
        connections: &Connections<'d>,
        is_snake_case: bool,
    ) -> Self {
        let mut writer = ApiWriter {
            document,
            connections,
            settings: Vec::new(),
            names: Scope::default(),
            urls: HashMap::new(),
            credentials: HashMap::new(),
        };

        let mut export_names = Scope::default();
        let mut exports = Vec::new();
        for connection in &connections.all {
            let verify_path = find_identity_path(document, operations, connection);
            exports.push(writer.export(export_names.claim("api"), connection, verify_path, is_snake_case));
        }

        let definitions: Vec<_> = exports.iter().map(|export| export.code.as_str()).collect();
        let script =
            format!("import {{ defineApi }} from \"@denobridge/script-sdk/rest\";\n\n{}", definitions.join("\n"));
        let files = [
            (MANIFEST_FILE, format!("{:#}\n", manifest(name, document, &writer.settings))),
            ("deno.json", format!("{:#}\n", json!({ "imports": { "zod": "npm:zod@^4.2" } }))),
            ("_api.ts", script),
            ("README.md", include_str!("README.md.txt").replace("PACKAGE", name)),
        ];

        let files = files.into_iter().map(|(file, text)| (file.to_owned(), text)).collect();
        let variables = writer
            .settings
            .iter()
            .map(|setting| format!("{}: {}", variable(name, setting), escape_invisible(&setting.description)))
            .collect();
        Self { files, variables, exports }
    }
}

impl<'d> ApiWriter<'_, 'd> {
    fn export(
        &mut self,
        name: String,
        connection: &Connection<'d>,
        verify_path: Option<&str>,
        is_snake_case: bool,
    ) -> Export {
        // Only the users of a resource with other credentials have to set those.
        let is_required = self.settings.is_empty();

        let url = self.url(connection.server);
        let credentials: Vec<_> =
            connection.schemes.iter().map(|scheme| self.credential(scheme, is_required)).collect();
        let auth = match &credentials[..] {
            [] => self.optional_token(),
            [only] => entry("auth", &only.code),
            several => {
                let codes: Vec<_> = several.iter().map(|credential| credential.code.as_str()).collect();
                entry("auth", &format!("[{}]", codes.join(", ")))
            }
        };

        let mut options = vec![entry("baseUrl", &url), auth];
        if let Some(accept) = &self.connections.accept {
            options.push(entry("headers", &literal(json!({ "accept": accept }))));
        }
        if is_snake_case {
            options.push(entry("naming", &literal("snake_case")));
        }
        if let Some(path) = verify_path {
            let option = entry("verifyPath", &literal(path));
            options.push(format!("// Must succeed before a 404 counts as a deleted object.\n{option}"));
        }

        let mut arguments = vec![url];
        arguments.extend(credentials.into_iter().flat_map(|credential| credential.plain_settings));
        arguments.push("sensitive".to_owned());

        let code = format!("export const {name} = defineApi(({}) => ({}));\n", object(arguments), block(options));
        Export { name, has_verify_path: verify_path.is_some(), code }
    }

    /// Returns the name of the setting for a server's URL.
    ///
    /// A URL has no default, so that a check cannot reach a production server by accident.
    fn url(&mut self, server: Option<&'d str>) -> String {
        if let Some(name) = self.urls.get(&server) {
            return name.clone();
        }

        let example = example_url(self.document, server);
        let description = format!("The base URL of the API, such as {example}");

        // Another server's setting is named after its host, as in `uploadsUrl`.
        let mut host_words = words(server.unwrap_or_default()).into_iter();
        let owner = host_words.find(|word| !word.starts_with("http")).unwrap_or_default();

        let name = self.add_setting("url", &owner, description, SettingKind::Url, /* is_required */ true);
        self.urls.insert(server, name.clone());
        name
    }

    fn credential(&mut self, scheme: &Scheme<'d>, is_required: bool) -> Credential {
        if let Some(credential) = self.credentials.get(scheme.name) {
            return credential.clone();
        }

        let generic_description = if self.credentials.is_empty() {
            "An API token.".to_owned()
        } else {
            format!("The API token for the security scheme `{}`.", scheme.name)
        };

        let scopes = self.connections.scopes.get(scheme.name);
        let mut fields = Vec::new();
        let mut plain_settings = Vec::new();
        let mut add = |option: &str, description: &str, kind| {
            // A permission names each URL, so a URL is never optional.
            let is_required = is_required || kind == SettingKind::Url;
            let name = self.add_setting(option, scheme.name, description.to_owned(), kind, is_required);

            if kind == SettingKind::Secret {
                let access = if is_required { "." } else { "?." };
                fields.push(entry(option, &format!("sensitive{access}{name}")));
            } else {
                fields.push(if name == option { name.clone() } else { entry(option, &name) });
                plain_settings.push(name);
            }
        };

        let token_description = summary(scheme.description.unwrap_or(&generic_description));
        match scheme.kind {
            SchemeKind::Basic => {
                add("username", "The user name.", SettingKind::Plain);
                add("password", "The password.", SettingKind::Secret);
            }
            SchemeKind::Bearer => add("token", &token_description, SettingKind::Secret),
            SchemeKind::ApiKey { location, name } => {
                add("token", &token_description, SettingKind::Secret);
                fields.push(entry(location, &literal(name)));
            }
            SchemeKind::ClientCredentials { token_url } => {
                let url = summary(token_url.unwrap_or("https://HOST/token"));
                add("tokenUrl", &format!("The OAuth2 token endpoint, such as {url}"), SettingKind::Url);
                add("clientId", "The OAuth2 client ID.", SettingKind::Plain);
                add("clientSecret", "The OAuth2 client secret.", SettingKind::Secret);

                if let Some(scopes) = scopes.filter(|scopes| !scopes.is_empty()) {
                    let scope = Vec::from_iter(scopes.iter().copied()).join(" ");
                    fields.push(entry("parameters", &literal(json!({ "scope": scope }))));
                }
            }
        }

        let credential = Credential { code: object(fields), plain_settings };
        self.credentials.insert(scheme.name, credential.clone());
        credential
    }

    /// The option `auth` for a document without a supported scheme.
    fn optional_token(&mut self) -> String {
        if !self.names.contains("token") {
            let description = "A bearer token, if the API needs one.".to_owned();
            self.add_setting("token", "", description, SettingKind::Secret, /* is_required */ false);
        }

        "// The document names no supported authentication.\n\
         auth: sensitive?.token ? { token: sensitive.token } : undefined"
            .to_owned()
    }

    /// Adds a setting and returns its name. If the plain name is taken, `owner` qualifies it.
    fn add_setting(
        &mut self,
        name: &str,
        owner: &str,
        description: String,
        kind: SettingKind,
        is_required: bool,
    ) -> String {
        let name = if self.names.contains(name) { &format!("{owner}_{name}") } else { name };
        let name = self.names.claim_field(name);

        self.settings.push(Setting { name: name.clone(), description, kind, is_required });
        name
    }
}

fn variable(package: &str, setting: &Setting) -> String {
    format!("{package}_{}", setting.name).to_shouty_snake_case()
}

fn manifest(name: &str, document: &Document, settings: &[Setting]) -> Json {
    let mut properties = json!({});
    let mut permissions = Vec::new();
    for setting in settings {
        properties[&setting.name] =
            json!({ "type": "string", "description": setting.description, "x-env": variable(name, setting) });

        match setting.kind {
            SettingKind::Secret => properties[&setting.name]["x-sensitive"] = json!(true),
            // Grant network access to the configured URL, through a placeholder such as `net={url}`.
            SettingKind::Url => permissions.push(format!("net={{{}}}", setting.name)),
            SettingKind::Plain => {}
        }
    }

    let required: Vec<_> = settings.iter().filter(|setting| setting.is_required).map(|setting| &setting.name).collect();
    json!({
        "$schema": "./denobridge-sdk/denobridge.schema.json",
        "name": name,
        "version": "0.1.0",
        "edition": 3,
        "process": "shared",
        "description": summary(document.root()["info"]["title"].as_str().unwrap_or(name)),
        "scripts": ["*.ts"],
        "config": { "type": "object", "properties": properties, "required": required },
        "permissions": { "*": permissions },
    })
}

/// Finds an endpoint that returns the caller's account, such as `/me`, to verify access to the API.
fn find_identity_path<'d>(
    document: &'d Document,
    operations: &[Operation<'d>],
    connection: &Connection<'d>,
) -> Option<&'d str> {
    operations
        .iter()
        .filter(|operation| operation.is_plain_get() && operation.server == connection.server)
        .filter(|operation| IDENTITY_PATHS.iter().any(|ending| operation.path.trim_end_matches('/').ends_with(ending)))
        .filter(|operation| connection.authorizes(document, operation))
        .map(|operation| operation.path)
        .min_by_key(|path| path.len())
}

fn example_url(document: &Document, server: Option<&str>) -> String {
    let root = document.root();
    let url = match server.or(root["servers"][0]["url"].as_str()) {
        Some(path) if path.starts_with('/') => format!("https://HOST{path}"),
        Some(url) => url.to_owned(),
        None => {
            // Swagger 2.0 has no `servers`.
            let host = root["host"].as_str().unwrap_or("HOST");
            let base_path = root["basePath"].as_str().unwrap_or_default();
            format!("https://{host}{base_path}")
        }
    };

    summary(&url)
}

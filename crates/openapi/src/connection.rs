//! Groups resources by the server and the credentials that their operations need.

use std::collections::{BTreeSet, HashMap};

use serde_json::Value as Json;

use crate::Document;
use crate::document::{elements, entries};
use crate::operation::{JSON, Operation};
use crate::resource::Resource;

/// A way to reach the API, which becomes an export of `_api.ts`.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Connection<'d> {
    /// The URL of the server, if it is not the document's main one.
    pub server: Option<&'d str>,
    /// The credentials that every request sends.
    pub schemes: Vec<Scheme<'d>>,
}

/// A supported security scheme.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) struct Scheme<'d> {
    pub name: &'d str,
    pub description: Option<&'d str>,
    pub kind: SchemeKind<'d>,
}

#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) enum SchemeKind<'d> {
    Basic,
    Bearer,
    ClientCredentials {
        token_url: Option<&'d str>,
    },
    /// A token in the header, query parameter or cookie `name`.
    ApiKey {
        location: &'d str,
        name: &'d str,
    },
}

/// The connections of a package. The first one is the main one.
pub(crate) struct Connections<'d> {
    pub all: Vec<Connection<'d>>,
    /// The index of each resource's connection, in the order of the resources.
    pub indexes: Vec<usize>,
    /// The OAuth2 scopes that the resources need, by the name of the scheme.
    pub scopes: HashMap<&'d str, BTreeSet<&'d str>>,
    /// The `Accept` header, if a response is only available in another JSON type than the usual one.
    pub accept: Option<String>,
    /// The resources that need a credential which their connection cannot send.
    pub unsupported: Vec<String>,
}

impl<'d> Connections<'d> {
    /// Chooses a connection for each resource. Uses the `preferred` schemes wherever they are accepted.
    pub(crate) fn new(document: &'d Document, resources: &[Resource<'d>], preferred: &[String]) -> Self {
        let fallback = Vec::from_iter(first_scheme(document));
        let mut connections = Self {
            all: Vec::new(),
            indexes: Vec::new(),
            scopes: HashMap::new(),
            accept: find_accept(resources),
            unsupported: Vec::new(),
        };

        let operations = resources.iter().flat_map(|resource| resource.operations.all());
        let mut ranking = most_common_first(operations.flat_map(|operation| alternatives(document, operation)));
        ranking.sort_by_key(|schemes| scheme_names(schemes) != preferred);
        let usual = ranking.first().unwrap_or(&fallback);

        let mut chosen = Vec::new();
        for resource in resources {
            let mut schemes = choose_schemes(document, resource, &ranking);
            if schemes.is_empty() {
                schemes.clone_from(usual);
            }

            let connection = Connection { server: resource.operations.create.server, schemes };
            if !resource.operations.all().all(|operation| connection.authorizes(document, operation)) {
                connections.unsupported.push(resource.name.clone());
            }
            connections.add_scopes(document, resource);
            chosen.push(connection);
        }

        // The first connection gets the plain settings, whose meaning must not depend on the number of resources.
        connections.all = most_common_first(chosen.iter().cloned());
        connections
            .all
            .sort_by_key(|connection| (connection.server.is_some(), scheme_names(&connection.schemes) != preferred));

        for connection in &chosen {
            connections.indexes.extend(connections.all.iter().position(|known| known == connection));
        }
        connections
    }

    /// The names of the main connection's schemes.
    pub(crate) fn main_schemes(&self) -> Vec<String> {
        self.all.first().map(|connection| scheme_names(&connection.schemes)).unwrap_or_default()
    }

    fn add_scopes(&mut self, document: &'d Document, resource: &Resource<'d>) {
        for operation in resource.operations.all() {
            // Each requirement is sufficient, so only the first one that names a scheme counts for that scheme.
            let mut seen = BTreeSet::new();
            for (name, scopes) in requirements(document, operation).flat_map(entries) {
                if seen.insert(name) {
                    self.scopes.entry(name).or_default().extend(elements(scopes).iter().filter_map(Json::as_str));
                }
            }
        }
    }
}

impl Connection<'_> {
    /// Whether the credentials meet one of the operation's requirements.
    pub(crate) fn authorizes(&self, document: &Document, operation: &Operation<'_>) -> bool {
        let is_met = |requirement: &Json| {
            read_requirement(document, requirement).is_some_and(|needed| {
                needed.iter().all(|scheme| self.schemes.iter().any(|own| own.name == scheme.name))
            })
        };

        let mut requirements = requirements(document, operation).peekable();
        requirements.peek().is_none() || requirements.any(is_met)
    }
}

impl<'d> Scheme<'d> {
    /// Returns the scheme with this name, if it is supported.
    fn read(document: &'d Document, name: &'d str) -> Option<Self> {
        let source = document.resolve(&document.security_schemes()[name]);
        let lowercase = |field: &str| source[field].as_str().unwrap_or_default().to_lowercase();

        // Swagger 2.0 calls the OAuth2 client credentials flow `application`.
        let client_flow = if source["flow"] == "application" { source } else { &source["flows"]["clientCredentials"] };

        let kind = match (lowercase("type").as_str(), lowercase("scheme").as_str()) {
            ("basic", _) | ("http", "basic") => SchemeKind::Basic,
            ("oauth2", _) if client_flow.is_object() => {
                SchemeKind::ClientCredentials { token_url: client_flow["tokenUrl"].as_str() }
            }
            ("http", "bearer") | ("oauth2" | "openidconnect", _) => SchemeKind::Bearer,
            ("apikey", _) => {
                let location = source["in"].as_str()?;
                let is_supported = matches!(location, "header" | "query" | "cookie");
                is_supported.then_some(SchemeKind::ApiKey { location, name: source["name"].as_str()? })?
            }
            _ => return None,
        };

        let description = source["description"].as_str().map(skip_headings).filter(|text| !text.is_empty());
        Some(Self { name, description, kind })
    }

    /// Whether both schemes use the same part of a request.
    fn conflicts_with(&self, other: &Self) -> bool {
        let place = |scheme: &Self| match scheme.kind {
            SchemeKind::ApiKey { location, name } => (location, name.to_lowercase()),
            _ => ("header", "authorization".to_owned()),
        };
        place(self) == place(other)
    }

    fn is_access_token(&self) -> bool {
        matches!(self.kind, SchemeKind::Bearer | SchemeKind::ClientCredentials { .. })
    }
}

fn scheme_names(schemes: &[Scheme<'_>]) -> Vec<String> {
    schemes.iter().map(|scheme| scheme.name.to_owned()).collect()
}

/// Returns the first supported security scheme, preferring the schemes that the document requires.
fn first_scheme(document: &Document) -> Option<Scheme<'_>> {
    let required = elements(&document.root()["security"]).iter().flat_map(entries);
    required.chain(entries(document.security_schemes())).find_map(|(name, _)| Scheme::read(document, name))
}

/// The security requirements of an operation. A request has to meet one of them.
fn requirements<'d>(document: &'d Document, operation: &Operation<'d>) -> impl Iterator<Item = &'d Json> + use<'d> {
    elements(operation.source.get("security").unwrap_or(&document.root()["security"])).iter()
}

/// Returns the schemes of one requirement, or `None` if a request cannot send them all.
fn read_requirement<'d>(document: &'d Document, requirement: &'d Json) -> Option<Vec<Scheme<'d>>> {
    let mut schemes: Vec<Scheme<'d>> = Vec::new();
    for (name, _) in entries(requirement) {
        let scheme = Scheme::read(document, name)?;

        match schemes.iter().find(|earlier| earlier.conflicts_with(&scheme)) {
            None => schemes.push(scheme),
            // Documents list several OAuth2 flows together that all yield the same access token.
            Some(earlier) if earlier.is_access_token() && scheme.is_access_token() => {}
            Some(_) => return None,
        }
    }
    Some(schemes)
}

/// The sets of credentials that an operation accepts. Anonymous access is left out, because it can hide objects.
fn alternatives<'d>(document: &'d Document, operation: &Operation<'d>) -> Vec<Vec<Scheme<'d>>> {
    requirements(document, operation)
        .filter_map(|requirement| read_requirement(document, requirement))
        .filter(|schemes| !schemes.is_empty())
        .collect()
}

/// Chooses the credentials that all operations of a resource accept, preferring those that come first in `ranking`.
fn choose_schemes<'d>(document: &'d Document, resource: &Resource<'d>, ranking: &[Vec<Scheme<'d>>]) -> Vec<Scheme<'d>> {
    let mut needs: Vec<_> = resource.operations.all().map(|operation| alternatives(document, operation)).collect();

    // An operation with fewer alternatives leaves less choice, so serve it first.
    needs.sort_by_key(Vec::len);

    let mut chosen: Vec<Scheme<'d>> = Vec::new();
    for accepted in needs {
        if accepted.iter().any(|schemes| schemes.iter().all(|scheme| chosen.contains(scheme))) {
            continue;
        }

        let best = ranking.iter().find(|schemes| accepted.contains(schemes));
        for scheme in best.into_iter().flatten() {
            if !chosen.iter().any(|earlier| earlier.conflicts_with(scheme)) {
                chosen.push(*scheme);
            }
        }
    }
    chosen
}

/// Returns the distinct items. Equally common ones keep their order.
fn most_common_first<T: PartialEq>(items: impl Iterator<Item = T>) -> Vec<T> {
    let mut counts: Vec<(T, usize)> = Vec::new();
    for item in items {
        match counts.iter_mut().find(|(known, _)| *known == item) {
            Some((_, count)) => *count += 1,
            None => counts.push((item, 1)),
        }
    }

    counts.sort_by_key(|(_, count)| std::cmp::Reverse(*count));
    counts.into_iter().map(|(item, _)| item).collect()
}

/// Returns Markdown without the headings at its start.
fn skip_headings(markdown: &str) -> &str {
    let mut rest = markdown.trim_start();
    while rest.starts_with('#') {
        rest = rest.split_once('\n').map_or("", |(_, rest)| rest.trim_start());
    }
    rest
}

/// Returns the JSON types of the resources' responses, unless they are all `application/json`.
fn find_accept(resources: &[Resource<'_>]) -> Option<String> {
    let operations = resources.iter().flat_map(|resource| resource.operations.all());
    let types = operations.filter(|operation| !operation.response.is_null()).map(|operation| operation.response_type);

    let types: BTreeSet<_> = types
        .filter(|name| name.contains("json") && !name.contains('*'))
        .map(|name| if name.split(';').next() == Some(JSON) { JSON } else { name })
        .collect();
    types.iter().any(|name| *name != JSON).then(|| Vec::from_iter(types).join(", "))
}

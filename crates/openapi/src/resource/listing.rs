//! Finds the items and the paging style of an operation that lists a collection.

use serde_json::{Value as Json, json};

use crate::Document;
use crate::names::fold;
use crate::operation::{Operation, literal_segments};
use crate::schema::{Kind, Schema};

// The names in these lists are compared without case and separators.
const ITEM_FIELDS: [&str; 7] = ["items", "data", "results", "value", "content", "entries", "keys"];
const OTHER_LISTS: [&str; 5] = ["errors", "included", "links", "messages", "warnings"];
const CURSOR_PARAMETERS: [&str; 6] = ["cursor", "pagetoken", "nexttoken", "after", "marker", "continue"];
const CURSOR_FIELDS: [&str; 6] = ["nextcursor", "nextpagetoken", "nexttoken", "nextmarker", "endcursor", "continue"];
const LINK_FIELDS: [&str; 4] = ["nextlink", "odatanextlink", "nextpageurl", "nexturl"];

pub(super) struct Listing<'d> {
    pub item: Schema<'d>,
    /// The value of the script's `paging` option, which has no style unless the document shows one.
    pub paging: Option<Json>,
}

/// Determines the item schema and paging style of `list`. Returns `None` if the response is known not to be a list.
pub(super) fn analyze<'d>(document: &'d Document, list: &Operation<'d>) -> Option<Listing<'d>> {
    let response = Schema::read(document, list.response);
    let fields = fields_by_path(&response);
    let mut paging = paging_style(document, list, &fields);

    let item = match &response.kind {
        Kind::Array(item) => (**item).clone(),
        Kind::Any => Schema::default(),
        _ => {
            // The response is a page object, so look for the array that holds the items.
            let collection = fold(literal_segments(list.path).next_back().unwrap_or_default());
            let mut arrays: Vec<_> =
                fields.iter().filter(|field| matches!(field.schema.kind, Kind::Array(_))).collect();
            arrays.retain(|field| !OTHER_LISTS.contains(&field.name.as_str()));

            // Require a conventional name if there are several arrays, or if the response looks like a single object.
            if arrays.len() > 1 || response.field("id").is_some() {
                arrays.retain(|field| field.name == collection || ITEM_FIELDS.contains(&field.name.as_str()));
            }

            let items = arrays.first()?;
            let options = paging.get_or_insert_with(|| json!({}));
            options["items"] = json!(items.path);
            items.schema.element()?.clone()
        }
    };
    Some(Listing { item, paging })
}

struct PageField<'s, 'd> {
    path: String,
    /// The last segment of the path, without case and separators.
    name: String,
    schema: &'s Schema<'d>,
}

/// The fields of a page and of its direct children.
fn fields_by_path<'s, 'd>(page: &'s Schema<'d>) -> Vec<PageField<'s, 'd>> {
    let mut fields = Vec::new();
    for outer in page.fields() {
        fields.push(PageField { path: outer.name.to_owned(), name: fold(outer.name), schema: &outer.schema });
        for inner in outer.schema.fields() {
            fields.push(PageField {
                path: format!("{}.{}", outer.name, inner.name),
                name: fold(inner.name),
                schema: &inner.schema,
            });
        }
    }
    fields
}

fn paging_style<'d>(document: &'d Document, list: &Operation<'d>, fields: &[PageField<'_, 'd>]) -> Option<Json> {
    // Paging parameters can be in the query or in the request body.
    let body = Schema::read(document, list.body);
    let parameters: Vec<_> = list
        .parameters
        .iter()
        .filter(|parameter| parameter.location == "query")
        .map(|parameter| (parameter.name, Schema::read(document, parameter.schema)))
        .chain(body.fields().iter().map(|field| (field.name, field.schema.clone())))
        .collect();

    let parameter = |names: &[&str]| parameters.iter().find(|(name, _)| names.contains(&fold(name).as_str()));
    let field =
        |names: &[&str]| fields.iter().find(|field| names.contains(&field.name.as_str())).map(|field| &field.path);

    // Infer the style from conventional names. Prefer a link, then a cursor, an offset and finally a page number.
    if let Some(next) = field(&LINK_FIELDS) {
        return Some(json!({ "style": "link", "next": next }));
    }

    let (name, mut paging) = if let Some((name, _)) = parameter(&CURSOR_PARAMETERS)
        && let Some(next) = field(&CURSOR_FIELDS)
    {
        (name, json!({ "style": "cursor", "next": next }))
    } else if let Some((name, _)) = parameter(&["offset", "skip", "startat"]) {
        (name, json!({ "style": "offset" }))
    } else {
        let Some((name, schema)) = parameter(&["page", "pagenumber"]) else {
            return has_link_header(list).then(|| json!({ "style": "link" }));
        };

        // A default or a minimum of 0 shows that the API numbers its pages from zero.
        let mut paging = json!({ "style": "page" });
        let default = schema.keyword("default");
        if *default == 0 || (default.is_null() && *schema.keyword("minimum") == 0) {
            paging["first"] = json!(0);
        }
        (name, paging)
    };

    // Only write the options that differ from the defaults: the parameter is named after the style, and a POST sends
    // the parameter in its body.
    if paging["style"] != *name {
        paging["parameter"] = json!(name);
    }
    if list.method == "POST" && body.field(name).is_none() {
        paging["in"] = json!("query");
    }
    Some(paging)
}

/// Whether a response of the operation declares the header `Link`.
fn has_link_header(list: &Operation<'_>) -> bool {
    let responses = list.source["responses"].as_object().into_iter().flat_map(|responses| responses.values());
    let mut headers = responses.filter_map(|response| response["headers"].as_object()).flatten();
    headers.any(|(name, _)| name.eq_ignore_ascii_case("link"))
}

//! The table resource. Renames and added or removed columns update in place. Changing a column forces replacement.

use std::collections::BTreeMap;

use denobridge_framework::erased::MoveSource;
use denobridge_framework::prelude::*;
use rusqlite::Connection;

use crate::database::{DatabaseError, has_table, quote_name, with_connection, with_transaction};

/// Manages a table. Every table also has an integer primary key named `id`.
#[derive(Model)]
pub(crate) struct Table {
    /// The table's name.
    #[tf(computed, use_state_for_unknown)]
    id: Tf<String>,
    /// Name of the table. Changing this renames the table.
    #[tf(required, validate = validate_table_name)]
    name: Tf<String>,
    /// The columns by name.
    #[tf(required)]
    columns: Tf<BTreeMap<String, Column>>,
}

/// A column.
#[derive(Model, Clone, PartialEq)]
pub(crate) struct Column {
    /// Data type of the column.
    #[tf(required, name = "type", one_of = ["text", "integer", "real", "blob"])]
    kind: Tf<String>,
    /// Whether the column is `NOT NULL`.
    required: Tf<bool>,
    /// Default value of the column.
    default: Tf<String>,
}

/// Schema version 0, which stored columns as strings such as `pages integer`.
#[derive(Model)]
struct TableV0 {
    #[tf(required)]
    name: String,
    #[tf(required)]
    columns: Vec<String>,
}

/// A `terraform_data` resource that represents a table created by a provisioner.
#[derive(Model)]
struct ProvisionedTable {
    /// The table's name.
    input: Value,
}

fn validate_table_name(name: &str) -> Result<(), &'static str> {
    let fine = !name.is_empty() && !name.starts_with("sqlite_") && !name.contains(['/', '\0']);
    if fine { Ok(()) } else { Err("must not be empty, begin with \"sqlite_\" or contain a slash") }
}

/// The resource `sqlite_table`.
pub(crate) struct TableResource;

#[resource]
impl Resource for TableResource {
    type Model = Table;

    const VERSION: i64 = 1;

    async fn modify_plan(&self, _: &Context, request: &mut ModifyPlanRequest<'_, Table>) -> Result<(), Failure> {
        let Some(state) = request.plan()? else { return Ok(()) };
        if let Some(name) = state.name.known() {
            request.set("id", name.clone())?;
        }
        let prior = request.prior()?.and_then(|prior| prior.columns.into_known()).unwrap_or_default();
        let planned = state.columns.into_known().unwrap_or_default();
        let other = planned.iter().filter(|(name, column)| prior.get(*name).is_some_and(|before| before != *column));
        for (name, _) in other {
            request.require_replace(Path::root().attribute("columns").key(name.as_str()));
        }
        Ok(())
    }

    async fn create(&self, context: &Context, request: CreateRequest<'_, Self>) -> Outcome<Table> {
        let name = request.plan.name.require()?.clone();
        let mut parts = vec!["\"id\" INTEGER PRIMARY KEY".to_owned()];
        for (column, definition) in request.plan.columns.require()? {
            parts.push(column_definition(column, definition)?);
        }
        let statement = format!("CREATE TABLE {} ({})", quote_name(&name), parts.join(", "));
        with_transaction(context, move |database| Ok(database.execute_batch(&statement)?)).await?;
        Ok(Table { id: name.into(), ..request.plan })
    }

    async fn read(&self, context: &Context, request: ReadRequest<'_, Self>) -> Result<Option<Table>, Failure> {
        // After an import, only the ID is set.
        let name = request.state.name.known().or(request.state.id.known()).cloned().unwrap_or_default();
        let written = request.state.columns.into_known().unwrap_or_default();
        let sought = name.clone();
        let found = with_connection(context, move |database| read_columns(database, &sought, &written)).await?;
        Ok(found.map(|columns| Table { id: name.clone().into(), name: name.into(), columns: columns.into() }))
    }

    async fn update(&self, context: &Context, request: UpdateRequest<'_, Self>) -> Outcome<Table> {
        let (before, name) = (request.prior.name.require()?.clone(), request.plan.name.require()?.clone());
        let (old, new) = (request.prior.columns.require()?, request.plan.columns.require()?);
        let mut statements = Vec::new();
        if before != name {
            statements.push(format!("ALTER TABLE {} RENAME TO {}", quote_name(&before), quote_name(&name)));
        }
        for column in old.keys().filter(|column| !new.contains_key(*column)) {
            statements.push(format!("ALTER TABLE {} DROP COLUMN {}", quote_name(&name), quote_name(column)));
        }
        for (column, definition) in new.iter().filter(|(column, _)| !old.contains_key(*column)) {
            statements.push(format!(
                "ALTER TABLE {} ADD COLUMN {}",
                quote_name(&name),
                column_definition(column, definition)?
            ));
        }
        with_transaction(context, move |database| Ok(database.execute_batch(&statements.join(";"))?)).await?;
        Ok(Table { id: name.into(), ..request.plan })
    }

    async fn delete(&self, context: &Context, request: DeleteRequest<'_, Self>) -> Result<(), Failure> {
        let statement = format!("DROP TABLE IF EXISTS {}", quote_name(request.prior.name.require()?));
        with_transaction(context, move |database| Ok(database.execute_batch(&statement)?)).await
    }

    fn moves(&self) -> Moves<Table> {
        Moves::default().from_model(MoveSource::of_type("terraform_data"), |old: ProvisionedTable| {
            let Some(name) = old.input.as_str() else {
                let detail = "The input of the terraform_data must be the table's name.";
                return Err(Failure::new("Unable to move the table", detail));
            };
            // The next read fills in the columns.
            Ok(Table { id: name.into(), name: name.into(), columns: Tf::Null })
        })
    }

    fn upgrades(&self) -> Upgrades {
        Upgrades::default().step(0, |old: TableV0| {
            let columns = old.columns.iter().filter_map(|column| column.split_once(' ')).map(|(name, kind)| {
                let column = Column { kind: kind.into(), required: Tf::Null, default: Tf::Null };
                (name.to_owned(), column)
            });
            let columns: BTreeMap<String, Column> = columns.collect();
            Ok(Table { id: old.name.clone().into(), name: old.name.into(), columns: columns.into() })
        })
    }
}

fn column_definition(name: &str, column: &Column) -> Result<String, Failure> {
    let mut text = format!("{} {}", quote_name(name), column.kind.require()?.to_uppercase());
    if column.required.known() == Some(&true) {
        text.push_str(" NOT NULL");
    }
    if let Some(default) = column.default.known() {
        text.push_str(&format!(" DEFAULT '{}'", default.replace('\'', "''")));
    }
    Ok(text)
}

/// Reads the columns of a table, except `id`. Returns `None` if the table does not exist.
fn read_columns(
    database: &Connection,
    table: &str,
    written: &BTreeMap<String, Column>,
) -> Result<Option<BTreeMap<String, Column>>, DatabaseError> {
    if !has_table(database, table)? {
        return Ok(None);
    }
    let mut query = database.prepare("SELECT name, lower(type), \"notnull\", dflt_value FROM pragma_table_info(?1)")?;
    let rows = query.query_map([table], |row| {
        let (name, kind, required): (String, String, bool) = (row.get(0)?, row.get(1)?, row.get(2)?);
        let default: Option<String> = row.get(3)?;
        // `false` and null are equivalent, so preserve the configured one.
        let configured = written.get(&name).map(|column| column.required.clone()).unwrap_or_default();
        let required = if required || configured.known() == Some(&true) { Tf::Known(required) } else { configured };
        Ok((name, Column { kind: kind.into(), required, default: default.map(unquote_literal).into() }))
    })?;
    let mut columns = rows.collect::<Result<BTreeMap<_, _>, _>>()?;
    columns.remove("id");
    Ok(Some(columns))
}

fn unquote_literal(literal: String) -> String {
    match literal.strip_prefix('\'').and_then(|text| text.strip_suffix('\'')) {
        Some(text) => text.replace("''", "'"),
        None => literal,
    }
}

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
    if name.is_empty() || name.starts_with("sqlite_") || name.contains(['/', '\0']) {
        return Err("must not be empty, begin with \"sqlite_\" or contain a slash");
    }

    Ok(())
}

/// The resource `sqlite_table`.
pub(crate) struct TableResource;

#[resource]
impl Resource for TableResource {
    type Model = Table;

    const VERSION: i64 = 1;

    async fn modify_plan(&self, _: &Context, request: &mut ModifyPlanRequest<'_, Table>) -> Result<(), Failure> {
        let Some(plan) = request.plan()? else { return Ok(()) };
        if let Some(name) = plan.name.known() {
            request.set("id", name.clone())?;
        }

        let prior = request.prior()?.and_then(|prior| prior.columns.into_known()).unwrap_or_default();
        let planned = plan.columns.into_known().unwrap_or_default();
        for (name, column) in &planned {
            let is_changed = prior.get(name).is_some_and(|prior_column| prior_column != column);
            if is_changed {
                request.require_replace(Path::root().attribute("columns").key(name.as_str()));
            }
        }

        Ok(())
    }

    async fn create(&self, context: &Context, request: CreateRequest<'_, Self>) -> Outcome<Table> {
        let name = request.plan.name.require()?.clone();

        let mut definitions = vec!["\"id\" INTEGER PRIMARY KEY".to_owned()];
        for (column, definition) in request.plan.columns.require()? {
            definitions.push(column_definition(column, definition)?);
        }

        let statement = format!("CREATE TABLE {} ({})", quote_name(&name), definitions.join(", "));
        with_transaction(context, move |database| Ok(database.execute_batch(&statement)?)).await?;

        Ok(Table { id: name.into(), ..request.plan })
    }

    async fn read(&self, context: &Context, request: ReadRequest<'_, Self>) -> Result<Option<Table>, Failure> {
        // After an import, only the ID is set.
        let name = request.state.name.known().or(request.state.id.known()).cloned().unwrap_or_default();
        let written = request.state.columns.into_known().unwrap_or_default();

        let table = name.clone();
        let columns = with_connection(context, move |database| read_columns(database, &table, &written)).await?;
        let Some(columns) = columns else { return Ok(None) };

        Ok(Some(Table { id: name.clone().into(), name: name.into(), columns: columns.into() }))
    }

    async fn update(&self, context: &Context, request: UpdateRequest<'_, Self>) -> Outcome<Table> {
        let prior_name = request.prior.name.require()?.clone();
        let name = request.plan.name.require()?.clone();
        let prior_columns = request.prior.columns.require()?;
        let planned_columns = request.plan.columns.require()?;

        let table = quote_name(&name);
        let mut statements = Vec::new();
        if prior_name != name {
            statements.push(format!("ALTER TABLE {} RENAME TO {table}", quote_name(&prior_name)));
        }

        for column in prior_columns.keys() {
            if !planned_columns.contains_key(column) {
                statements.push(format!("ALTER TABLE {table} DROP COLUMN {}", quote_name(column)));
            }
        }

        for (column, definition) in planned_columns {
            if !prior_columns.contains_key(column) {
                let definition = column_definition(column, definition)?;
                statements.push(format!("ALTER TABLE {table} ADD COLUMN {definition}"));
            }
        }

        with_transaction(context, move |database| Ok(database.execute_batch(&statements.join(";"))?)).await?;

        Ok(Table { id: name.into(), ..request.plan })
    }

    async fn delete(&self, context: &Context, request: DeleteRequest<'_, Self>) -> Result<(), Failure> {
        let name = request.prior.name.require()?;
        let statement = format!("DROP TABLE IF EXISTS {}", quote_name(name));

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
            let mut columns: BTreeMap<String, Column> = BTreeMap::new();
            for definition in &old.columns {
                let Some((name, kind)) = definition.split_once(' ') else { continue };
                let column = Column { kind: kind.into(), required: Tf::Null, default: Tf::Null };
                columns.insert(name.to_owned(), column);
            }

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
        let escaped = default.replace('\'', "''");
        text.push_str(&format!(" DEFAULT '{escaped}'"));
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
        let name: String = row.get(0)?;
        let kind: String = row.get(1)?;
        let required: bool = row.get(2)?;
        let default: Option<String> = row.get(3)?;

        // `false` and null are equivalent, so preserve the configured one.
        let configured = written.get(&name).map(|column| column.required.clone()).unwrap_or_default();
        let required = if required || configured.known() == Some(&true) { Tf::Known(required) } else { configured };

        let column = Column { kind: kind.into(), required, default: default.map(unquote_literal).into() };
        Ok((name, column))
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

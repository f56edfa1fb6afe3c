//! The row resource. It demonstrates three levels of protection: `values` are public, `sensitive_values` are stored in
//! state but hidden, and `secrets` are written only to the database.

use std::collections::BTreeMap;

use denobridge_framework::prelude::*;
use rusqlite::types::Value as Cell;
use rusqlite::{Connection, OptionalExtension as _, params_from_iter};

use crate::cells;
use crate::database::{DatabaseError, has_table, quote_name, with_connection, with_transaction};

/// Manages a table row. Import it as `TABLE/NUMBER`, or as `TABLE/NUMBER:COLUMN,COLUMN` to include column values. Other
/// columns are not imported because they may contain secrets.
#[derive(Model)]
pub(crate) struct Row {
    /// The table name and row number, such as `books/1`.
    #[tf(computed, use_state_for_unknown)]
    id: Tf<String>,
    /// Name of the table.
    #[tf(required, requires_replace)]
    table: Tf<String>,
    /// The value of the table's `id` column.
    #[tf(computed, use_state_for_unknown)]
    number: Tf<i64>,
    /// Values by column name: strings, numbers, booleans (stored as 1 or 0) or null. Other columns are unmanaged.
    #[tf(required)]
    values: Value,
    /// Sensitive values by column name.
    sensitive_values: Tf<Secret<BTreeMap<String, String>>>,
    /// Write-only values by column name. They are written to the database but not stored in state.
    #[tf(write_only)]
    secrets: Tf<Secret<BTreeMap<String, String>>>,
    /// Change this value to write `secrets` again.
    secrets_version: Tf<i64>,
}

/// The identity of a row.
#[derive(Model)]
pub(crate) struct RowIdentity {
    /// Name of the table.
    #[tf(required)]
    pub table: String,
    /// The value of the table's `id` column.
    #[tf(required)]
    pub number: i64,
}

/// The resource `sqlite_row`.
pub(crate) struct RowResource;

#[resource]
impl Resource for RowResource {
    type Model = Row;
    type Identity = RowIdentity;

    async fn create(&self, context: &Context, request: CreateRequest<'_, Self>) -> Outcome<Row> {
        let table = request.plan.table.require()?.clone();
        let (columns, cells): (Vec<String>, Vec<Cell>) = request.config.to_cells()?.into_iter().unzip();
        let statement = if columns.is_empty() {
            format!("INSERT INTO {} DEFAULT VALUES", quote_name(&table))
        } else {
            let names: Vec<String> = columns.iter().map(|column| quote_name(column)).collect();
            let places = vec!["?"; columns.len()].join(", ");
            format!("INSERT INTO {} ({}) VALUES ({places})", quote_name(&table), names.join(", "))
        };
        let number = with_transaction(context, move |database| {
            database.execute(&statement, params_from_iter(cells))?;
            Ok(database.last_insert_rowid())
        });
        let number = number.await?;
        Ok(Row { id: format!("{table}/{number}").into(), number: number.into(), ..request.plan })
    }

    async fn read(&self, context: &Context, request: ReadRequest<'_, Self>) -> Result<Option<Row>, Failure> {
        let (table, number) = request.state.row_key()?;
        let found = with_connection(context, move |database| read_cells(database, &table, number)).await?;
        let Some(found) = found else { return Ok(None) };
        let written = request.state.values.as_entries().into_iter().flatten();
        let values: Vec<_> = written
            .filter_map(|(column, written)| {
                Some((column.to_string(), cells::from_cell(found.get(&**column)?, Some(written))))
            })
            .collect();
        let sensitive_values = request.state.sensitive_values.map(|hidden| {
            let columns = hidden.into_inner().into_keys();
            let texts = columns.filter_map(|column| {
                let text = cells::format_cell(found.get(&column)?)?;
                Some((column, text))
            });
            Secret::new(texts.collect())
        });
        Ok(Some(Row { values: Value::object(values), sensitive_values, ..request.state }))
    }

    async fn update(&self, context: &Context, request: UpdateRequest<'_, Self>) -> Outcome<Row> {
        let (table, number) = request.prior.row_key()?;
        let mut cells = request.config.to_cells()?;
        // Reset columns that were removed from the configuration.
        for column in request.prior.to_cells()?.into_keys() {
            cells.entry(column).or_insert(Cell::Null);
        }
        let (columns, cells): (Vec<String>, Vec<Cell>) = cells.into_iter().unzip();
        let changes: Vec<String> = columns.iter().map(|column| format!("{} = ?", quote_name(column))).collect();
        if !changes.is_empty() {
            let statement = format!("UPDATE {} SET {} WHERE id = {number}", quote_name(&table), changes.join(", "));
            let changed = with_transaction(context, move |database| {
                match database.execute(&statement, params_from_iter(cells))? {
                    0 => Err(DatabaseError::Refused(format!(
                        "row {number} no longer exists in {table}; refresh and plan again"
                    ))),
                    _ => Ok(()),
                }
            });
            changed.await?;
        }
        Ok(request.plan)
    }

    async fn delete(&self, context: &Context, request: DeleteRequest<'_, Self>) -> Result<(), Failure> {
        let (table, number) = request.prior.row_key()?;
        let deleted = with_transaction(context, move |database| {
            if has_table(database, &table)? {
                database.execute(&format!("DELETE FROM {} WHERE id = ?1", quote_name(&table)), [number])?;
            }
            Ok(())
        });
        deleted.await
    }

    async fn import(&self, context: &Context, request: ImportRequest<'_, Self>) -> Result<Row, Failure> {
        let (table, number, columns) = parse_import_id(&request.id).ok_or_else(|| {
            let wanted = "expected TABLE/NUMBER or TABLE/NUMBER:COLUMN,COLUMN";
            DatabaseError::Refused(format!("invalid row ID \"{}\": {wanted}", request.id))
        })?;
        import_row(context, table, number, columns).await
    }

    async fn import_by_identity(
        &self,
        context: &Context,
        request: ImportByIdentityRequest<'_, Self>,
    ) -> Result<Row, Failure> {
        import_row(context, request.identity.table, request.identity.number, Vec::new()).await
    }
}

impl Row {
    /// Reads an unmanaged row with the given `columns`. Returns `None` if the row does not exist.
    pub(crate) fn read_existing(
        database: &Connection,
        table: &str,
        number: i64,
        columns: &[String],
    ) -> Result<Option<Self>, DatabaseError> {
        let Some(found) = read_cells(database, table, number)? else { return Ok(None) };
        let value = |column: &String| match found.get(column) {
            Some(cell) => Ok((column.clone(), cells::from_cell(cell, None))),
            None => Err(DatabaseError::Refused(format!("the table {table} has no column {column}"))),
        };
        let values = columns.iter().map(value).collect::<Result<Vec<_>, _>>()?;
        Ok(Some(Self {
            id: format!("{table}/{number}").into(),
            table: table.into(),
            number: number.into(),
            values: Value::object(values),
            sensitive_values: Tf::Null,
            secrets: Tf::Null,
            secrets_version: Tf::Null,
        }))
    }

    fn row_key(&self) -> Result<(String, i64), Failure> {
        Ok((self.table.require()?.clone(), *self.number.require()?))
    }

    /// The cells to write, by column.
    fn to_cells(&self) -> Result<BTreeMap<String, Cell>, DatabaseError> {
        let mut cells = BTreeMap::new();
        for (column, value) in self.values.as_entries().into_iter().flatten() {
            cells.insert(column.to_string(), cells::to_cell(column, value)?);
        }
        for hidden in [&self.sensitive_values, &self.secrets].into_iter().filter_map(Tf::known) {
            cells.extend(hidden.expose().iter().map(|(column, text)| (column.clone(), Cell::Text(text.clone()))));
        }
        Ok(cells)
    }
}

/// Parses an import ID into the table, the row number and the columns to read.
fn parse_import_id(id: &str) -> Option<(String, i64, Vec<String>)> {
    let (table, row) = id.split_once('/')?;
    let (number, columns) = row.split_once(':').unwrap_or((row, ""));
    let columns = columns.split(',').filter(|column| !column.is_empty());
    Some((table.to_owned(), number.parse().ok()?, columns.map(str::to_owned).collect()))
}

async fn import_row(context: &Context, table: String, number: i64, columns: Vec<String>) -> Result<Row, Failure> {
    let found = with_connection(context, move |database| {
        let gone = || DatabaseError::Refused(format!("row {number} not found in table {table}"));
        Row::read_existing(database, &table, number, &columns)?.ok_or_else(gone)
    });
    found.await
}

/// Reads all cells of a row. Returns `None` if the row does not exist.
fn read_cells(
    database: &Connection,
    table: &str,
    number: i64,
) -> Result<Option<BTreeMap<String, Cell>>, DatabaseError> {
    if !has_table(database, table)? {
        return Ok(None);
    }
    let mut query = database.prepare(&format!("SELECT * FROM {} WHERE id = ?1", quote_name(table)))?;
    let columns: Vec<String> = query.column_names().map(str::to_owned).collect();
    let cells = query
        .query_row([number], |row| (0..columns.len()).map(|index| row.get(index)).collect::<Result<Vec<Cell>, _>>());
    Ok(cells.optional()?.map(|cells| columns.into_iter().zip(cells).collect()))
}

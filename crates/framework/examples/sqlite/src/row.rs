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
            let placeholders = vec!["?"; columns.len()].join(", ");
            format!("INSERT INTO {} ({}) VALUES ({placeholders})", quote_name(&table), names.join(", "))
        };

        let number = with_transaction(context, move |database| {
            database.execute(&statement, params_from_iter(cells))?;
            Ok(database.last_insert_rowid())
        })
        .await?;

        Ok(Row { id: format!("{table}/{number}").into(), number: number.into(), ..request.plan })
    }

    async fn read(&self, context: &Context, request: ReadRequest<'_, Self>) -> Result<Option<Row>, Failure> {
        let (table, number) = request.state.row_key()?;
        let stored = with_connection(context, move |database| read_cells(database, &table, number)).await?;
        let Some(stored) = stored else { return Ok(None) };

        let mut values = Vec::new();
        for (column, written) in request.state.values.as_entries().into_iter().flatten() {
            let column = column.to_string();
            if let Some(cell) = stored.get(&column) {
                values.push((column, cells::from_cell(cell, Some(written))));
            }
        }

        let sensitive_values = request.state.sensitive_values.map(|secret| {
            let mut refreshed = BTreeMap::new();
            for column in secret.into_inner().into_keys() {
                if let Some(text) = stored.get(&column).and_then(cells::format_cell) {
                    refreshed.insert(column, text);
                }
            }
            Secret::new(refreshed)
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
        if changes.is_empty() {
            return Ok(request.plan);
        }

        let statement = format!("UPDATE {} SET {} WHERE id = {number}", quote_name(&table), changes.join(", "));
        with_transaction(context, move |database| {
            let updated_rows = database.execute(&statement, params_from_iter(cells))?;
            if updated_rows == 0 {
                let message = format!("row {number} no longer exists in {table}; refresh and plan again");
                return Err(DatabaseError::Refused(message));
            }
            Ok(())
        })
        .await?;

        Ok(request.plan)
    }

    async fn delete(&self, context: &Context, request: DeleteRequest<'_, Self>) -> Result<(), Failure> {
        let (table, number) = request.prior.row_key()?;

        with_transaction(context, move |database| {
            if has_table(database, &table)? {
                let statement = format!("DELETE FROM {} WHERE id = ?1", quote_name(&table));
                database.execute(&statement, [number])?;
            }
            Ok(())
        })
        .await
    }

    async fn import(&self, context: &Context, request: ImportRequest<'_, Self>) -> Result<Row, Failure> {
        let (table, number, columns) = parse_import_id(&request.id).ok_or_else(|| {
            let hint = "expected TABLE/NUMBER or TABLE/NUMBER:COLUMN,COLUMN";
            DatabaseError::Refused(format!("invalid row ID \"{}\": {hint}", request.id))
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
        let Some(stored) = read_cells(database, table, number)? else { return Ok(None) };

        let mut values = Vec::new();
        for column in columns {
            let Some(cell) = stored.get(column) else {
                return Err(DatabaseError::Refused(format!("the table {table} has no column {column}")));
            };
            values.push((column.clone(), cells::from_cell(cell, None)));
        }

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
        let table = self.table.require()?.clone();
        let number = *self.number.require()?;
        Ok((table, number))
    }

    /// The cells to write, by column.
    fn to_cells(&self) -> Result<BTreeMap<String, Cell>, DatabaseError> {
        let mut cells = BTreeMap::new();
        for (column, value) in self.values.as_entries().into_iter().flatten() {
            cells.insert(column.to_string(), cells::to_cell(column, value)?);
        }

        for secret in [&self.sensitive_values, &self.secrets].into_iter().filter_map(Tf::known) {
            for (column, text) in secret.expose() {
                cells.insert(column.clone(), Cell::Text(text.clone()));
            }
        }

        Ok(cells)
    }
}

/// Parses an import ID into the table, the row number and the columns to read.
fn parse_import_id(id: &str) -> Option<(String, i64, Vec<String>)> {
    let (table, row) = id.split_once('/')?;
    let (number, columns) = row.split_once(':').unwrap_or((row, ""));

    let number = number.parse().ok()?;
    let columns = columns.split(',').filter(|column| !column.is_empty()).map(str::to_owned).collect();
    Some((table.to_owned(), number, columns))
}

async fn import_row(context: &Context, table: String, number: i64, columns: Vec<String>) -> Result<Row, Failure> {
    with_connection(context, move |database| {
        let row = Row::read_existing(database, &table, number, &columns)?;
        row.ok_or_else(|| DatabaseError::Refused(format!("row {number} not found in table {table}")))
    })
    .await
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

    let sql = format!("SELECT * FROM {} WHERE id = ?1", quote_name(table));
    let mut query = database.prepare(&sql)?;
    let columns: Vec<String> = query.column_names().map(str::to_owned).collect();

    let result = query.query_row([number], |row| {
        let mut cells = BTreeMap::new();
        for (index, column) in columns.into_iter().enumerate() {
            let cell: Cell = row.get(index)?;
            cells.insert(column, cell);
        }
        Ok(cells)
    });
    Ok(result.optional()?)
}

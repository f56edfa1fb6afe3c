//! A list resource for table rows.

use denobridge_framework::prelude::*;
use rusqlite::Connection;

use crate::database::{DatabaseError, quote_name, with_connection};
use crate::row::{Row, RowIdentity, RowResource};

/// Lists the rows of a table.
#[derive(Model, Clone)]
pub(crate) struct RowListConfig {
    /// Name of the table.
    #[tf(required)]
    table: String,
    /// Columns to return. Other columns are omitted because they may contain secrets.
    columns: Option<Vec<String>>,
}

/// The list resource `sqlite_row`.
pub(crate) struct RowListResource;

#[list_resource]
impl ListResource for RowListResource {
    type Config = RowListConfig;
    type Resource = RowResource;

    async fn list(
        &self,
        context: &Context,
        request: ListRequest<'_, RowListConfig, RowResource>,
    ) -> Result<(), Failure> {
        let (config, limit) = (request.config.clone(), request.limit);
        for (number, row) in with_connection(context, move |database| list_rows(database, &config, limit)).await? {
            let table = request.config.table.clone();
            let result = ListResult::new(RowIdentity { table, number }, format!("{}/{number}", request.config.table));
            let result = if request.include_object { result.with_object(row) } else { result };
            if !request.push(result).await {
                break;
            }
        }
        Ok(())
    }
}

fn list_rows(database: &Connection, search: &RowListConfig, limit: i64) -> Result<Vec<(i64, Row)>, DatabaseError> {
    let columns = search.columns.as_deref().unwrap_or_default();
    let mut numbers =
        database.prepare(&format!("SELECT id FROM {} ORDER BY id LIMIT ?1", quote_name(&search.table)))?;
    let mut found = Vec::new();
    for number in numbers.query_map([limit], |row| row.get(0))? {
        let number = number?;
        let row = Row::read_existing(database, &search.table, number, columns)?;
        found.extend(row.map(|row| (number, row)));
    }
    Ok(found)
}

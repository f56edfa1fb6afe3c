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
        let config = request.config.clone();
        let limit = request.limit;
        let rows = with_connection(context, move |database| list_rows(database, &config, limit)).await?;

        for (number, row) in rows {
            let identity = RowIdentity { table: request.config.table.clone(), number };
            let display_name = format!("{}/{number}", request.config.table);
            let mut result = ListResult::new(identity, display_name);
            if request.include_object {
                result = result.with_object(row);
            }

            if !request.push(result).await {
                break;
            }
        }

        Ok(())
    }
}

fn list_rows(database: &Connection, config: &RowListConfig, limit: i64) -> Result<Vec<(i64, Row)>, DatabaseError> {
    let columns = config.columns.as_deref().unwrap_or_default();
    let sql = format!("SELECT id FROM {} ORDER BY id LIMIT ?1", quote_name(&config.table));
    let mut query = database.prepare(&sql)?;

    let mut rows = Vec::new();
    for number in query.query_map([limit], |row| row.get(0))? {
        let number = number?;
        if let Some(row) = Row::read_existing(database, &config.table, number, columns)? {
            rows.push((number, row));
        }
    }

    Ok(rows)
}

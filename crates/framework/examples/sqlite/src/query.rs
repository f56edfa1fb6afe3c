//! A data source that runs an SQL query.

use denobridge_framework::prelude::*;
use rusqlite::{Connection, params_from_iter};

use crate::cells;
use crate::database::{DatabaseError, with_connection};

/// Runs a read-only SQL query.
#[derive(Model)]
pub(crate) struct Query {
    /// A read-only SQL statement.
    #[tf(required)]
    sql: String,
    /// Values for the `?` placeholders in the statement.
    parameters: Option<Vec<String>>,
    /// The result rows, as objects keyed by column name.
    #[tf(computed)]
    rows: Value,
}

/// The data source `sqlite_query`.
pub(crate) struct QueryDataSource;

#[data_source]
impl DataSource for QueryDataSource {
    type Model = Query;

    async fn read(&self, context: &Context, request: ConfigRequest<'_, Query>) -> Result<Query, Failure> {
        let query = request.config;
        let sql = query.sql.clone();
        let parameters = query.parameters.clone().unwrap_or_default();

        let result = with_connection(context, move |database| query_rows(database, &sql, parameters)).await;
        let rows = result.map_err(|failure| failure.at(Path::root().attribute("sql")))?;

        Ok(Query { rows, ..query })
    }
}

fn query_rows(database: &Connection, sql: &str, parameters: Vec<String>) -> Result<Value, DatabaseError> {
    let mut query = database.prepare(sql)?;
    if !query.readonly() {
        return Err(DatabaseError::Refused(
            "the statement modifies the database; queries must be read-only".to_owned(),
        ));
    }

    let columns: Vec<String> = query.column_names().map(str::to_owned).collect();
    let mut rows = query.query(params_from_iter(parameters))?;

    let mut objects = Vec::new();
    while let Some(row) = rows.next()? {
        let mut object = Vec::new();
        for (index, column) in columns.iter().enumerate() {
            let cell = row.get(index)?;
            object.push((column.clone(), cells::from_cell(&cell, None)));
        }
        objects.push(Value::object(object));
    }

    Ok(Value::tuple(objects))
}

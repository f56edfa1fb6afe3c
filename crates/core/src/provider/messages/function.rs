//! Messages about functions.

use std::sync::Arc;

use crate::dynamic_value::DynamicValue;

/// A function's failure.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct FunctionError {
    /// The error message.
    pub text: String,
    /// The zero-based index of the invalid argument.
    pub argument: Option<i64>,
}

/// Request of `CallFunction`.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct CallFunctionRequest {
    /// The function's name.
    pub name: Arc<str>,
    /// One value per argument, including each variadic argument.
    pub arguments: Vec<DynamicValue>,
}

/// Response of `CallFunction`.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct CallFunctionResponse {
    /// The function's return value.
    pub result: DynamicValue,
    /// The error, if the function failed.
    pub error: Option<FunctionError>,
}

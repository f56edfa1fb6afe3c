//! Client-side conversions for functions.

use denobridge_core::CallError;
use denobridge_core::provider::{CallFunctionRequest, CallFunctionResponse, FunctionError};
use denobridge_core::schema::FunctionSignature;

use super::encode;
use crate::proto::tfplugin6 as pb;
use crate::wire6::value::from_wire;

/// Encodes a function call. Extra arguments belong to the variadic parameter.
pub(crate) fn call_function(
    request: CallFunctionRequest,
    signature: &FunctionSignature,
) -> Result<pb::call_function::Request, CallError> {
    let count = request.arguments.len();
    let mut arguments = Vec::with_capacity(count);
    for (index, argument) in request.arguments.iter().enumerate() {
        let Some(parameter) = signature.parameters.get(index).or(signature.variadic.as_ref()) else {
            let max = signature.parameters.len();
            let message = format!("function {} expects {max} arguments, but received {count}", request.name);
            return Err(CallError::Internal { message });
        };

        let label = format!("argument {:?}", parameter.name);
        if let Some(encoded) = encode(argument, &parameter.ty, &label)? {
            arguments.push(encoded);
        }
    }

    Ok(pb::call_function::Request { name: request.name.to_string(), arguments })
}

impl From<pb::call_function::Response> for CallFunctionResponse {
    fn from(response: pb::call_function::Response) -> Self {
        let error = response.error.map(|error| FunctionError { text: error.text, argument: error.function_argument });
        Self { result: from_wire(response.result), error }
    }
}

//! Loads file assets, which Pulumi programs can pass where a provider expects a string.
//!
//! A file must contain UTF-8. The engine sends paths relative to the project directory, which is the plugin's working
//! directory. Archives and remote assets have no string equivalent, so translation rejects them.

use std::future::Future;
use std::pin::Pin;

use denobridge_core::hinted::Hinted;
use denobridge_core::limits::MAX_MESSAGE_BYTES;

use crate::errors::RequestError;
use crate::property_value::{Asset, AssetContent, Output, PropertyMap, PropertyValue};

/// Replaces file assets with their contents.
///
/// # Errors
/// A file is unreadable, too large or not valid UTF-8.
pub(crate) async fn load(properties: &mut PropertyMap) -> Result<(), RequestError> {
    for value in properties.values_mut() {
        load_value(value).await?;
    }
    Ok(())
}

fn load_value(value: &mut PropertyValue) -> Pin<Box<dyn Future<Output = Result<(), RequestError>> + Send + '_>> {
    Box::pin(async move {
        match value {
            PropertyValue::Asset(Asset { content: Some(content), .. }) => {
                if let AssetContent::Path(path) = content {
                    *content = AssetContent::Text(read_asset(path).await?);
                }
            }
            PropertyValue::Secret(inner) | PropertyValue::Output(Output { value: Some(inner), .. }) => {
                load_value(inner).await?;
            }
            PropertyValue::Array(items) => {
                for item in items {
                    load_value(item).await?;
                }
            }
            PropertyValue::Object(entries) => load(entries).await?,
            _ => {}
        }
        Ok(())
    })
}

async fn read_asset(path: &str) -> Result<String, RequestError> {
    let failed = |reason: String| {
        RequestError::InvalidRequest(Hinted::new(format!("failed to read file asset {path:?}: {reason}")))
    };

    let length = tokio::fs::metadata(path).await.map_err(|error| failed(error.to_string()))?.len();
    if length > MAX_MESSAGE_BYTES as u64 {
        return Err(failed(format!("file size ({length} bytes) exceeds the limit of {MAX_MESSAGE_BYTES} bytes")));
    }

    let bytes = tokio::fs::read(path).await.map_err(|error| failed(error.to_string()))?;
    String::from_utf8(bytes).map_err(|_| failed("the file is not valid UTF-8; providers only accept text".to_owned()))
}

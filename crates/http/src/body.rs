//! Reads a response body within its limits, and decompresses gzip.

use std::io::{self, Write};
use std::time::Duration;

use flate2::write::MultiGzDecoder;
use reqwest::Response;
use reqwest::header::CONTENT_ENCODING;

use crate::{FetchErrorKind, Limits, causes};

/// The first byte of gzip data. Neither a zip archive nor text starts with it.
const GZIP_MAGIC: u8 = 0x1f;

/// Streams a response into `body`. `observe` receives the number of bytes transferred so far, and the total if known.
pub(crate) async fn copy<Body: Write>(
    mut response: Response,
    body: Body,
    limits: Limits,
    observe: impl Fn(u64, Option<u64>),
) -> Result<Body, FetchErrorKind> {
    let encoding = response.headers().get(CONTENT_ENCODING).map(|value| value.as_bytes().to_ascii_lowercase());
    let claims_gzip = matches!(encoding.as_deref(), Some(b"gzip" | b"x-gzip"));
    let expected = response.content_length();
    let timeout = limits.timeout.unwrap_or(Duration::MAX);

    let mut output = BodyWriter { body, written: 0, limits, decoder: None };
    let mut received = 0;
    loop {
        // Reject an oversized `Content-Length` up front. The header is optional, so check the received bytes too.
        check_size(expected.unwrap_or(0).max(received), limits)?;
        observe(received, expected);

        // The timeout applies to each chunk, so a slow download continues as long as it makes progress.
        let chunk = tokio::time::timeout(timeout, response.chunk())
            .await
            .map_err(|_| FetchErrorKind::Stalled { received, limit: timeout, setting: limits.timeout_setting })?
            .map_err(|error| FetchErrorKind::Interrupted {
                received,
                expected,
                reason: causes(&error.without_url()),
            })?;
        let Some(chunk) = chunk else { return output.finish() };

        // Check the first byte as well as `Content-Encoding`, because object stores return whichever header the
        // uploader set, even if the file is not compressed.
        if received == 0 && claims_gzip && chunk.first() == Some(&GZIP_MAGIC) {
            output.decoder = Some(MultiGzDecoder::new(Vec::new()));
        }

        received += chunk.len() as u64;
        output.write(&chunk)?;
    }
}

fn check_size(size: u64, limits: Limits) -> Result<(), FetchErrorKind> {
    match limits.max_bytes {
        Some(limit) if size > limit => Err(FetchErrorKind::TooLarge { limit, setting: limits.size_setting }),
        _ => Ok(()),
    }
}

/// Writes a response body, decompressing it if necessary and enforcing the size limit.
struct BodyWriter<Body> {
    body: Body,
    written: u64,
    limits: Limits,
    decoder: Option<MultiGzDecoder<Vec<u8>>>,
}

impl<Body: Write> BodyWriter<Body> {
    fn write(&mut self, mut input: &[u8]) -> Result<(), FetchErrorKind> {
        while !input.is_empty() {
            let Some(decoder) = &mut self.decoder else { return self.write_decoded(input) };

            // Each call decodes at most one small buffer, so the size limit applies before memory grows.
            let consumed = decoder.write(input).map_err(gzip_error)?;
            if consumed == 0 {
                return Err(gzip_error(io::ErrorKind::InvalidData.into()));
            }
            input = &input[consumed..];

            let decoded = std::mem::take(decoder.get_mut());
            self.write_decoded(&decoded)?;
        }

        Ok(())
    }

    fn write_decoded(&mut self, bytes: &[u8]) -> Result<(), FetchErrorKind> {
        self.written += bytes.len() as u64;
        check_size(self.written, self.limits)?;
        Ok(self.body.write_all(bytes)?)
    }

    fn finish(mut self) -> Result<Body, FetchErrorKind> {
        if let Some(decoder) = self.decoder.take() {
            let remaining = decoder.finish().map_err(gzip_error)?;
            self.write_decoded(&remaining)?;
        }
        Ok(self.body)
    }
}

fn gzip_error(error: io::Error) -> FetchErrorKind {
    FetchErrorKind::Gzip(error.to_string())
}

#[cfg(test)]
mod tests {
    use flate2::Compression;
    use flate2::write::GzEncoder;

    use super::*;

    fn gzip(bytes: &[u8]) -> Vec<u8> {
        let mut encoder = GzEncoder::new(Vec::new(), Compression::fast());
        encoder.write_all(bytes).unwrap();
        encoder.finish().unwrap()
    }

    async fn read_body(encoding: &str, body: Vec<u8>, max_bytes: u64) -> Result<Vec<u8>, FetchErrorKind> {
        let response = http::Response::builder().header(CONTENT_ENCODING, encoding).body(body).unwrap();
        copy(response.into(), Vec::new(), Limits { max_bytes: Some(max_bytes), ..Limits::default() }, |_, _| {}).await
    }

    #[tokio::test]
    async fn decodes_only_labelled_gzip_bodies() {
        for (encoding, body, expected) in [
            ("gzip", gzip(b"text"), b"text".to_vec()),
            ("GZIP", [gzip(b"two "), gzip(b"members")].concat(), b"two members".to_vec()),
            ("gzip", b"PK, not compressed".to_vec(), b"PK, not compressed".to_vec()),
            ("gzip", Vec::new(), Vec::new()),
            ("identity", gzip(b"a .gz file"), gzip(b"a .gz file")),
        ] {
            assert_eq!(read_body(encoding, body, 100).await.unwrap(), expected);
        }
    }

    #[tokio::test]
    async fn size_limit_applies_to_decoded_bytes() {
        let body = gzip(&vec![0; 1 << 20]);
        assert_eq!(read_body("gzip", body.clone(), 1 << 20).await.unwrap().len(), 1 << 20);
        for limit in [1 << 16, (1 << 20) - 1] {
            assert!(matches!(read_body("gzip", body.clone(), limit).await, Err(FetchErrorKind::TooLarge { .. })));
        }
    }

    #[tokio::test]
    async fn rejects_truncated_and_corrupt_gzip() {
        let body = gzip(b"some text");
        let mut corrupt = body.clone();
        corrupt[body.len() - 5] ^= 1;
        let truncated = (1..body.len()).map(|length| body[..length].to_vec());
        for damaged in truncated.chain([corrupt, [&body[..], b"trailing garbage"].concat()]) {
            assert!(
                matches!(read_body("gzip", damaged.clone(), 100).await, Err(FetchErrorKind::Gzip(_))),
                "{damaged:?}"
            );
        }
    }

    #[test]
    fn decodes_body_byte_by_byte() {
        let decoder = Some(MultiGzDecoder::new(Vec::new()));
        let mut output = BodyWriter { body: Vec::new(), written: 0, limits: Limits::default(), decoder };
        [gzip(b"two "), gzip(b"members")].concat().iter().for_each(|byte| output.write(&[*byte]).unwrap());
        assert_eq!(output.finish().unwrap(), b"two members");
    }
}

//! gRPC message framing: a compression flag byte, a four-byte length and the message.

use std::io::Read as _;

use bytes::{Buf as _, BufMut as _, Bytes, BytesMut};
use denobridge_core::limits::MAX_MESSAGE_BYTES;
use flate2::read::MultiGzDecoder;
use http::HeaderMap;
use tonic::Status;

/// The size of the frame header.
const HEADER_LEN: usize = 5;

/// The value of the compression flag for an uncompressed message.
const UNCOMPRESSED: u8 = 0;

/// The value of the compression flag for a compressed message.
const COMPRESSED: u8 = 1;

/// Frames `message` followed by `extra_fields`. Protobuf decodes them as one message, appending repeated fields and
/// merging nested messages.
pub(super) fn encode_frame(message: &[u8], extra_fields: &[u8]) -> Result<Bytes, Status> {
    let length = message.len() + extra_fields.len();
    let prefix = u32::try_from(length).map_err(|_| Status::resource_exhausted("the message is too large"))?;

    let mut frame = BytesMut::with_capacity(HEADER_LEN + length);
    frame.put_u8(UNCOMPRESSED);
    frame.put_u32(prefix);
    frame.put_slice(message);
    frame.put_slice(extra_fields);
    Ok(frame.freeze())
}

/// A buffer of frames, of which the last may be incomplete.
#[derive(Default)]
pub(super) struct FrameBuffer(BytesMut);

/// A complete frame.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Frame {
    /// The original bytes, including the header.
    pub bytes: Bytes,
    is_compressed: bool,
}

impl Frame {
    /// Returns the message, decompressed according to the HTTP headers.
    ///
    /// # Errors
    /// The encoding is not gzip, the data is corrupt, or the decompressed message is too large.
    pub(super) fn message(&self, head: &HeaderMap) -> Result<Bytes, Status> {
        let message = self.bytes.slice(HEADER_LEN..);
        if !self.is_compressed {
            return Ok(message);
        }

        let encoding = head.get("grpc-encoding").and_then(|encoding| encoding.to_str().ok()).unwrap_or("identity");
        if encoding != "gzip" {
            let reason = format!("unsupported message encoding {encoding}: only gzip is supported");
            return Err(Status::unimplemented(reason));
        }

        // Read one extra byte to detect an oversized message.
        let mut decoder = MultiGzDecoder::new(&*message).take(MAX_MESSAGE_BYTES as u64 + 1);
        let mut decompressed = Vec::new();
        decoder
            .read_to_end(&mut decompressed)
            .map_err(|error| Status::internal(format!("failed to decompress the message: {error}")))?;
        if decompressed.len() > MAX_MESSAGE_BYTES {
            return Err(too_large_error());
        }

        Ok(decompressed.into())
    }
}

fn too_large_error() -> Status {
    Status::resource_exhausted(format!("the message is larger than {} MiB", MAX_MESSAGE_BYTES >> 20))
}

impl FrameBuffer {
    /// Appends received bytes.
    pub(super) fn push(&mut self, bytes: &[u8]) {
        self.0.extend_from_slice(bytes);
    }

    /// Returns `true` if the buffer is empty.
    pub(super) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Returns the next complete frame.
    ///
    /// # Errors
    /// The frame is invalid or too large.
    pub(super) fn next(&mut self) -> Result<Option<Frame>, Status> {
        let Some(mut header) = self.0.get(..HEADER_LEN) else { return Ok(None) };

        let flag = header.get_u8();
        if !matches!(flag, UNCOMPRESSED | COMPRESSED) {
            return Err(Status::internal(format!("invalid gRPC compression flag {flag}")));
        }

        let length = header.get_u32() as usize;
        if length > MAX_MESSAGE_BYTES {
            return Err(too_large_error());
        }
        if self.0.len() < HEADER_LEN + length {
            return Ok(None);
        }

        let bytes = self.0.split_to(HEADER_LEN + length).freeze();
        Ok(Some(Frame { bytes, is_compressed: flag == COMPRESSED }))
    }
}

#[cfg(test)]
mod tests {
    use std::io::Write as _;

    use super::*;

    #[test]
    fn reassembles_split_frames() {
        let first = encode_frame(b"one", b"").unwrap();
        let second = encode_frame(b"two", b" and more").unwrap();
        let all = [first.as_ref(), &second].concat();
        for cut in 0..all.len() {
            let mut frames = FrameBuffer::default();
            let mut found = Vec::new();
            for part in [&all[..cut], &all[cut..]] {
                frames.push(part);
                while let Some(frame) = frames.next().unwrap() {
                    found.push(frame);
                }
            }
            assert!(frames.is_empty());
            let messages: Vec<Bytes> = found.iter().map(|frame| frame.message(&HeaderMap::new()).unwrap()).collect();
            assert_eq!(messages, [b"one".as_slice(), b"two and more"]);
            assert_eq!(found[1].bytes, second);
        }
    }

    #[test]
    fn rejects_invalid_or_oversized_headers() {
        for (prefix, code) in
            [([2, 0, 0, 0, 1], tonic::Code::Internal), ([0, 0xff, 0xff, 0xff, 0xff], tonic::Code::ResourceExhausted)]
        {
            let mut frames = FrameBuffer::default();
            frames.push(&prefix);
            assert_eq!(frames.next().unwrap_err().code(), code);
        }
    }

    fn gzip_frame(message: &[u8]) -> Frame {
        let mut encoder = flate2::write::GzEncoder::new(vec![1, 0, 0, 0, 0], flate2::Compression::fast());
        encoder.write_all(message).unwrap();
        let mut bytes = encoder.finish().unwrap();
        let length = u32::try_from(bytes.len() - HEADER_LEN).unwrap().to_be_bytes();
        bytes[1..HEADER_LEN].copy_from_slice(&length);
        let mut frames = FrameBuffer::default();
        frames.push(&bytes);
        frames.next().unwrap().unwrap()
    }

    fn encoding_header(name: &'static str) -> HeaderMap {
        HeaderMap::from_iter([(http::HeaderName::from_static("grpc-encoding"), http::HeaderValue::from_static(name))])
    }

    #[test]
    fn decompresses_only_valid_gzip() {
        let frame = gzip_frame(b"a message");
        assert_eq!(frame.message(&encoding_header("gzip")).unwrap(), b"a message".as_slice());
        let refused = frame.message(&encoding_header("zstd")).unwrap_err();
        assert_eq!(refused.code(), tonic::Code::Unimplemented);
        assert!(refused.message().contains("zstd"), "{refused:?}");
        assert_eq!(frame.message(&HeaderMap::new()).unwrap_err().code(), tonic::Code::Unimplemented);
        let damaged = Frame { bytes: frame.bytes.slice(..frame.bytes.len() - 4), is_compressed: true };
        assert_eq!(damaged.message(&encoding_header("gzip")).unwrap_err().code(), tonic::Code::Internal);
    }

    #[test]
    fn rejects_oversized_decompressed_message() {
        let frame = gzip_frame(&vec![0; MAX_MESSAGE_BYTES + 1]);
        assert!(frame.bytes.len() < MAX_MESSAGE_BYTES / 100);
        assert_eq!(frame.message(&encoding_header("gzip")).unwrap_err().code(), tonic::Code::ResourceExhausted);
    }
}

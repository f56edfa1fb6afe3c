//! Splits a script's stdout into JSON values and stray text.
//!
//! Scripts should write one JSON-RPC message per line. In practice they pretty-print, put several messages on a line, and
//! call `console.log`. The framer therefore follows the JSON grammar: a value ends where its brackets close, and the
//! first invalid byte identifies the corrupted line. Scanning is linear however the output is chunked.

mod excerpt;
mod lenient_json;
mod recovery;

use serde_json::Value;

pub(crate) use recovery::find_object_id;

/// The size above which the rest of a stray line is discarded, because it could start inside a secret.
const STRAY_CHUNK_SIZE: usize = super::stderr::MAX_LINE_LENGTH;
/// The prefix that identifies a response after other text on the same line. JSON-RPC libraries write this field first.
const RESPONSE_PREFIX: &[u8] = b"{\"jsonrpc\"";
/// The fields that identify invalid JSON as a malformed JSON-RPC message. Without any of them, the output is treated
/// as stray text, such as an object printed by `console.log`.
const MESSAGE_FIELDS: [&[u8]; 4] = [b"\"jsonrpc\"", b"\"result\"", b"\"error\"", b"\"id\""];

/// A unit of script output.
#[derive(Debug, PartialEq)]
pub(crate) enum Frame {
    /// A whole JSON object or array.
    Value(Value),
    /// A line that is not JSON.
    Stray(String),
    /// A malformed message.
    Malformed {
        /// The line that contains the syntax error.
        line: String,
        /// The parse error.
        reason: String,
        /// The start of the message, for recovering the request ID.
        head: String,
        /// The object ID, if it precedes the syntax error.
        object: Option<String>,
    },
    /// A message that exceeds the size limit. The decoder discards all later output.
    TooLarge {
        /// The object ID, if it is near the start of the response.
        object: Option<String>,
    },
}

/// Tests whether a value is the response to a pending call.
type ResponsePredicate = Box<dyn Fn(&Value) -> bool + Send>;

/// An incremental frame decoder.
pub(crate) struct FrameDecoder {
    /// Unconsumed input, from the first byte of a line or value.
    buffer: Vec<u8>,
    /// The number of bytes of `buffer` already scanned.
    seen: usize,
    state: DecoderState,
    grammar: JsonScanner,
    longest: usize,
    is_awaited: ResponsePredicate,
}

enum DecoderState {
    /// Between values.
    Idle,
    /// In a line that is not JSON.
    Stray,
    /// In a stray line whose start has been emitted.
    StrayRemainder,
    /// In a value.
    Value,
    /// Waiting for the end of the line that has a syntax error at this offset. Holds the parser's message if the brackets
    /// were balanced but the content was invalid.
    Malformed(usize, Option<String>),
    /// A message was too long; the rest is dropped.
    Discarding,
}

impl FrameDecoder {
    /// Creates a decoder that accepts messages of up to `longest` bytes.
    pub(crate) fn new(longest: usize) -> Self {
        Self {
            buffer: Vec::new(),
            seen: 0,
            state: DecoderState::Idle,
            grammar: JsonScanner::default(),
            longest,
            is_awaited: Box::new(|_| false),
        }
    }

    /// Recovers a response that satisfies `is_awaited` even if earlier output opened a value and never closed it.
    pub(crate) fn with_response_predicate(self, is_awaited: impl Fn(&Value) -> bool + Send + 'static) -> Self {
        Self { is_awaited: Box::new(is_awaited), ..self }
    }

    /// Returns the frames that `bytes` completes.
    pub(crate) fn push(&mut self, bytes: &[u8]) -> Vec<Frame> {
        self.buffer.extend_from_slice(bytes);
        let mut frames = Vec::new();
        while self.step(&mut frames, false) {}
        frames
    }

    /// Flushes the remainder at EOF, as stray text or a malformed message.
    pub(crate) fn finish(&mut self) -> Vec<Frame> {
        let mut frames = Vec::new();
        while self.step(&mut frames, true) {}
        frames
    }

    /// Returns an excerpt of the partially received message, for errors.
    pub(crate) fn partial_excerpt(&self) -> Option<String> {
        let valid_length = match self.state {
            DecoderState::Value => self.seen,
            DecoderState::Malformed(error_offset, _) => error_offset,
            _ => return None,
        };
        if !looks_like_message(&self.buffer) {
            return None;
        }

        // This runs after every chunk, so it must not scan the whole message.
        Some(excerpt::message_prefix(self.head(), valid_length))
    }

    /// Returns `result.id` of the partially received message, if the ID is near the start of the message.
    pub(crate) fn partial_object_id(&self) -> Option<String> {
        find_object_id(self.head())
    }

    fn head(&self) -> &[u8] {
        &self.buffer[..self.buffer.len().min(ID_SEARCH_BYTES)]
    }

    /// Advances the state machine. Returns `false` if it needs more input.
    fn step(&mut self, frames: &mut Vec<Frame>, ended: bool) -> bool {
        match &mut self.state {
            DecoderState::Idle => self.start_frame(),
            DecoderState::Stray | DecoderState::StrayRemainder => self.scan_stray(frames, ended),
            DecoderState::Value => self.scan_value(frames, ended),
            DecoderState::Malformed(at, reason) => {
                let at = *at;
                let reason = reason.clone();
                self.scan_malformed(at, reason, frames, ended)
            }
            DecoderState::Discarding => {
                self.buffer.clear();
                false
            }
        }
    }

    fn start_frame(&mut self) -> bool {
        let whitespace = self.buffer.iter().take_while(|byte| byte.is_ascii_whitespace()).count();
        self.consume(whitespace);

        // A script may copy a byte order mark from a text file.
        if self.buffer.starts_with(BYTE_ORDER_MARK) {
            self.consume(BYTE_ORDER_MARK.len());
        }

        match self.buffer.first() {
            None => return false,
            Some(b'{' | b'[') => {
                self.grammar = JsonScanner::default();
                self.state = DecoderState::Value;
            }
            Some(_) => self.state = DecoderState::Stray,
        }
        true
    }

    fn scan_stray(&mut self, frames: &mut Vec<Frame>, ended: bool) -> bool {
        let line_end = find_bytes(&self.buffer[self.seen..], b"\n").map(|index| self.seen + index);

        // A response may follow stray text on the same line. Its start may span two chunks, so overlap the previous
        // scan.
        let start = self.seen.saturating_sub(RESPONSE_PREFIX.len());
        let end = line_end.unwrap_or(self.buffer.len());
        if let Some(index) = find_bytes(&self.buffer[start..end], RESPONSE_PREFIX) {
            let response_start = start + index;
            self.emit_stray(response_start, frames);
            self.consume(response_start);
            self.state = DecoderState::Idle;
            return true;
        }

        if let Some(line_end) = line_end {
            self.emit_stray(line_end, frames);
            self.consume(line_end + 1);
            self.state = DecoderState::Idle;
            return true;
        }

        // Flush an unterminated line at EOF, or when it grows too long to keep buffering.
        if ended || self.buffer.len() > STRAY_CHUNK_SIZE {
            // Retain the last bytes, which may start a response.
            let length = if ended { end } else { end - RESPONSE_PREFIX.len() };
            self.emit_stray(length, frames);
            self.consume(length);
            self.state = DecoderState::StrayRemainder;
            return ended && !self.buffer.is_empty();
        }

        // Wait for more input, and resume the scan from here.
        self.seen = self.buffer.len();
        false
    }

    /// Emits the first `length` bytes, unless they continue an overlong line.
    fn emit_stray(&self, length: usize, frames: &mut Vec<Frame>) {
        if matches!(self.state, DecoderState::Stray) {
            frames.push(Frame::Stray(decode_lossy(&self.buffer[..length])));
        }
    }

    fn scan_value(&mut self, frames: &mut Vec<Frame>, ended: bool) -> bool {
        let line_end = find_bytes(&self.buffer[self.seen..], b"\n").map(|index| self.seen + index);

        // Fast path: almost every message is exactly one line.
        if self.seen == 0
            && let Some(end) = line_end
            && end <= self.longest
            && let Ok(value) = serde_json::from_slice(&self.buffer[..end])
        {
            frames.push(Frame::Value(value));
            self.consume(end + 1);
            self.state = DecoderState::Idle;
            return true;
        }

        // Scan at most one line, so that each line of an unclosed value can be checked for a response.
        let scan_end = line_end.map_or(self.buffer.len(), |end| end + 1);
        let (scanned, status) = self.grammar.scan(&self.buffer[self.seen..scan_end]);
        self.seen += scanned;
        if self.seen > self.longest {
            frames.push(Frame::TooLarge { object: find_object_id(self.head()) });
            self.state = DecoderState::Discarding;
            return true;
        }

        match status {
            ScanStatus::Complete => match lenient_json::parse(&self.buffer[..self.seen]) {
                Ok(value) => {
                    frames.push(Frame::Value(value));
                    self.consume(self.seen);
                    self.state = DecoderState::Idle;
                }
                // The brackets are balanced but the content is invalid, such as `01` or invalid UTF-8.
                Err(error) => {
                    self.seen = byte_offset(&self.buffer, error.line(), error.column()).min(self.seen - 1);
                    self.state = DecoderState::Malformed(self.seen, Some(error_reason(&error)));
                }
            },
            ScanStatus::Invalid => self.state = DecoderState::Malformed(self.seen, None),
            ScanStatus::Incomplete => match line_end {
                // The value may be stray output that never closes, so recover any awaited response on this line.
                Some(end) => {
                    self.split_before_response(end, frames);
                }
                None if ended => self.state = DecoderState::Malformed(self.seen, None),
                // The line is unfinished, so wait for more input.
                None => return false,
            },
        }
        true
    }

    /// Reads to the end of the line that has a syntax error, then emits a malformed message or stray text.
    fn scan_malformed(
        &mut self,
        error_offset: usize,
        reason: Option<String>,
        frames: &mut Vec<Frame>,
        ended: bool,
    ) -> bool {
        let line_end = match find_bytes(&self.buffer[self.seen..], b"\n") {
            Some(index) => self.seen + index,
            None if ended => self.buffer.len(),
            None if self.buffer.len() > self.longest => {
                frames.push(Frame::TooLarge { object: find_object_id(self.head()) });
                self.state = DecoderState::Discarding;
                return true;
            }
            None => {
                self.seen = self.buffer.len();
                return false;
            }
        };
        if self.split_before_response(line_end, frames) {
            return true;
        }

        // If the error is on a later line, that line may be a valid response that follows a stray brace. In that case,
        // classify the value by the input before the error only.
        let line_start = self.line_start(error_offset);
        let candidate_end = if line_start == 0 { line_end } else { error_offset };

        if looks_like_message(&self.buffer[..candidate_end]) {
            frames.push(Frame::Malformed {
                line: excerpt::around_error(&self.buffer[line_start..line_end], error_offset - line_start),
                reason: reason.unwrap_or_else(|| error_reason_at(&self.buffer, error_offset)),
                head: decode_lossy(&self.buffer[..error_offset.min(ID_SEARCH_BYTES)]),
                object: find_object_id(&self.buffer[..error_offset]),
            });
            self.consume((line_end + 1).min(self.buffer.len()));
        } else {
            // Emit only the first line as stray text. The remaining lines are scanned again.
            let first_line_end = find_bytes(&self.buffer, b"\n").unwrap_or(self.buffer.len());
            frames.push(Frame::Stray(decode_lossy(&self.buffer[..first_line_end])));
            self.consume((first_line_end + 1).min(self.buffer.len()));
        }

        self.state = DecoderState::Idle;
        true
    }

    /// If the line ending at `end` holds an awaited response, emits everything before it as stray text and returns
    /// `true`.
    fn split_before_response(&mut self, end: usize, frames: &mut Vec<Frame>) -> bool {
        let Some(start) = self.find_response_on_line(end) else { return false };

        for line in self.buffer[..start].split(|byte| *byte == b'\n') {
            let line = decode_lossy(line);
            if !line.is_empty() {
                frames.push(Frame::Stray(line));
            }
        }

        self.consume(start);
        self.state = DecoderState::Idle;
        true
    }

    /// Returns the offset of an awaited response that extends to the end of the line.
    fn find_response_on_line(&self, end: usize) -> Option<usize> {
        let line_start = self.line_start(end);
        let line = self.buffer[line_start..end].trim_ascii_end();
        if !line.ends_with(b"}") {
            return None;
        }

        let start = if line_start > 0 && line.starts_with(b"{") {
            // A continuation line may be a complete response on its own.
            0
        } else {
            // Skip the first byte, which may start the current value.
            1 + find_bytes(&line[1..], RESPONSE_PREFIX)?
        };

        let value = lenient_json::parse(&line[start..]).ok()?;
        (self.is_awaited)(&value).then_some(line_start + start)
    }

    /// Returns the offset of the start of the line that contains `offset`.
    fn line_start(&self, offset: usize) -> usize {
        match self.buffer[..offset].iter().rposition(|byte| *byte == b'\n') {
            Some(newline) => newline + 1,
            None => 0,
        }
    }

    fn consume(&mut self, count: usize) {
        self.buffer.drain(..count);
        self.seen = 0;

        // Release the memory of a large message.
        if self.buffer.is_empty() && self.buffer.capacity() > MAX_IDLE_CAPACITY {
            self.buffer = Vec::new();
        }
    }
}

/// The number of leading bytes to search for an ID.
const ID_SEARCH_BYTES: usize = 4 << 10;
/// The largest buffer that the decoder retains between messages, in bytes.
const MAX_IDLE_CAPACITY: usize = 1 << 20;
const BYTE_ORDER_MARK: &[u8] = b"\xEF\xBB\xBF";

/// Returns a redacted excerpt of invalid JSON, and the parse error.
pub(crate) fn describe_syntax_error(text: &[u8], error: &serde_json::Error) -> (String, String) {
    let at = byte_offset(text, error.line(), error.column()).min(text.len());
    (excerpt::around_error(text, at), error_reason(error))
}

fn find_bytes(haystack: &[u8], needle: &[u8]) -> Option<usize> {
    match needle {
        [byte] => haystack.iter().position(|other| other == byte),
        _ => haystack.windows(needle.len()).position(|window| window == needle),
    }
}

fn decode_lossy(bytes: &[u8]) -> String {
    String::from_utf8_lossy(bytes).trim_end().to_owned()
}

fn looks_like_message(bytes: &[u8]) -> bool {
    let head = &bytes[..bytes.len().min(ID_SEARCH_BYTES)];
    MESSAGE_FIELDS.iter().any(|field| find_bytes(head, field).is_some())
}

/// Converts a serde_json position to a byte offset. Lines and columns are one-based, and columns count bytes.
fn byte_offset(bytes: &[u8], line: usize, column: usize) -> usize {
    let preceding_lines = bytes.split_inclusive(|byte| *byte == b'\n').take(line.saturating_sub(1));
    let line_start: usize = preceding_lines.map(<[u8]>::len).sum();
    line_start + column.saturating_sub(1)
}

/// Returns the parse error without its position, which is relative to the message.
fn error_reason(error: &serde_json::Error) -> String {
    let text = error.to_string();
    text.split(" at line ").next().unwrap_or_default().to_owned()
}

fn error_reason_at(bytes: &[u8], at: usize) -> String {
    if at >= bytes.len() {
        return "unexpected end of input".to_owned();
    }

    match serde_json::from_slice::<serde::de::IgnoredAny>(bytes) {
        Err(error) => error_reason(&error),
        Ok(_) => "invalid JSON".to_owned(),
    }
}

enum ScanStatus {
    Incomplete,
    Complete,
    Invalid,
}

/// Tracks enough JSON syntax to find a value's end or first invalid byte. serde_json validates numbers and literals.
#[derive(Default)]
struct JsonScanner {
    /// The open brackets, outermost first; true for an object.
    open: Vec<bool>,
    expect: ExpectedToken,
    token: TokenState,
}

#[derive(Default, Clone, Copy, PartialEq)]
enum ExpectedToken {
    #[default]
    Value,
    ValueOrEnd,
    Name,
    NameOrEnd,
    Colon,
    CommaOrEnd,
}

#[derive(Default, Clone, Copy, PartialEq)]
enum TokenState {
    #[default]
    None,
    String,
    Escape,
    Literal,
}

impl JsonScanner {
    /// Returns the number of bytes that belong to the current value, and whether the value is complete.
    fn scan(&mut self, bytes: &[u8]) -> (usize, ScanStatus) {
        for (index, &byte) in bytes.iter().enumerate() {
            match self.token {
                TokenState::String => match byte {
                    b'"' => self.token = TokenState::None,
                    b'\\' => self.token = TokenState::Escape,
                    // JSON strings cannot contain unescaped control characters, including newlines.
                    0..=0x1F => return (index, ScanStatus::Invalid),
                    _ => {}
                },
                TokenState::Escape => self.token = TokenState::String,
                // Only find the end of a number or keyword. The parser validates its spelling later.
                TokenState::Literal if byte.is_ascii_alphanumeric() || matches!(byte, b'+' | b'-' | b'.') => {}
                TokenState::Literal | TokenState::None => {
                    self.token = TokenState::None;
                    if !self.consume_structural(byte) {
                        return (index, ScanStatus::Invalid);
                    }
                    // The value ends when its outermost bracket closes.
                    if self.open.is_empty() {
                        return (index + 1, ScanStatus::Complete);
                    }
                }
            }
        }
        (bytes.len(), ScanStatus::Incomplete)
    }

    /// Consumes a byte outside strings and literals. Returns `false` if it is invalid here.
    fn consume_structural(&mut self, byte: u8) -> bool {
        use ExpectedToken::{Colon, CommaOrEnd, Name, NameOrEnd, Value, ValueOrEnd};

        // `open` has one entry per unclosed bracket: `true` for an object, and `false` for an array.
        let in_object = self.open.last().copied().unwrap_or(false);
        match (byte, self.expect) {
            (b' ' | b'\t' | b'\r' | b'\n', _) => {}
            (b'{', Value | ValueOrEnd) => {
                self.open.push(true);
                self.expect = NameOrEnd;
            }
            (b'[', Value | ValueOrEnd) => {
                self.open.push(false);
                self.expect = ValueOrEnd;
            }
            (b'}', NameOrEnd) => self.close_bracket(),
            (b'}', CommaOrEnd) if in_object => self.close_bracket(),
            (b']', ValueOrEnd) => self.close_bracket(),
            (b']', CommaOrEnd) if !in_object => self.close_bracket(),
            (b',', CommaOrEnd) => self.expect = if in_object { Name } else { Value },
            (b':', Colon) => self.expect = Value,
            (b'"', Name | NameOrEnd) => {
                self.token = TokenState::String;
                self.expect = Colon;
            }
            (b'"', Value | ValueOrEnd) => {
                self.token = TokenState::String;
                self.expect = CommaOrEnd;
            }
            // The start of a number, `true`, `false` or `null`.
            (b'-' | b'0'..=b'9' | b't' | b'f' | b'n', Value | ValueOrEnd) => {
                self.token = TokenState::Literal;
                self.expect = CommaOrEnd;
            }
            _ => return false,
        }
        true
    }

    fn close_bracket(&mut self) {
        self.open.pop();
        self.expect = ExpectedToken::CommaOrEnd;
    }
}

#[cfg(test)]
mod tests;

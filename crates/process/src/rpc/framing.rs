//! Splits a byte stream into lines, using bounded memory.

use std::io;

use tokio::io::{AsyncRead, AsyncReadExt};

const MIN_READ_SIZE: usize = 16 << 10;
/// The capacity that the buffer shrinks to after a long line.
const RETAINED_CAPACITY: usize = 64 << 10;

/// A line buffer.
pub struct Framing {
    buffer: Vec<u8>,
    /// The offset of the next line.
    start: usize,
    /// The offset up to which the buffer has been searched. There is no newline between `start` and this offset.
    searched: usize,
    longest: usize,
}

/// The next item in a stream.
#[derive(Debug, PartialEq, Eq)]
pub enum Segment<'f> {
    /// A line without its newline, or the unterminated remainder at EOF.
    Line(&'f [u8]),
    /// A chunk of a line that exceeds the length limit. The line continues in the next segment.
    Cut(&'f [u8]),
    /// EOF.
    End,
}

impl Segment<'_> {
    /// Returns the content, which is empty at EOF.
    pub fn bytes(&self) -> &[u8] {
        match self {
            Self::Line(bytes) | Self::Cut(bytes) => bytes,
            Self::End => &[],
        }
    }
}

impl Framing {
    /// Creates a buffer for lines of at most `longest` bytes.
    pub fn new(longest: usize) -> Self {
        Self { buffer: Vec::new(), start: 0, searched: 0, longest: longest.max(1) }
    }

    /// Reads the next segment from `reader`. This method is cancel safe.
    pub async fn next(&mut self, reader: &mut (impl AsyncRead + Unpin)) -> io::Result<Segment<'_>> {
        while !self.scan_line() {
            self.compact();
            if reader.read_buf(&mut self.buffer).await? == 0 {
                break;
            }
        }
        Ok(self.take_piece())
    }

    /// Appends `bytes` and passes each completed segment to `each`. An empty slice means EOF and flushes the remainder.
    pub fn feed(&mut self, bytes: &[u8], mut each: impl FnMut(Segment<'_>)) {
        self.buffer.extend_from_slice(bytes);
        while self.scan_line() || (bytes.is_empty() && self.start < self.buffer.len()) {
            each(self.take_piece());
        }
        self.compact();
    }

    /// Searches for the next newline. Returns `true` if a complete or overlong line is ready to be taken.
    fn scan_line(&mut self) -> bool {
        let rest = &self.buffer[self.searched..];
        self.searched += rest.iter().position(|byte| *byte == b'\n').unwrap_or(rest.len());

        let has_newline = self.searched < self.buffer.len();
        let is_too_long = self.searched - self.start > self.longest;
        has_newline || is_too_long
    }

    fn take_piece(&mut self) -> Segment<'_> {
        let start = self.start;
        let end = self.searched;
        if end - start > self.longest {
            self.start += self.longest;
            return Segment::Cut(&self.buffer[start..self.start]);
        }

        // Consume the line and its newline, which may be missing at EOF. If nothing is consumed, the stream has ended.
        self.start = self.buffer.len().min(end + 1);
        self.searched = self.start;
        if start == self.start { Segment::End } else { Segment::Line(&self.buffer[start..end]) }
    }

    /// Discards consumed bytes and releases the memory of a long line.
    fn compact(&mut self) {
        self.buffer.drain(..self.start);
        self.searched = self.searched.saturating_sub(self.start);
        self.start = 0;

        if self.buffer.len() < MIN_READ_SIZE && self.buffer.capacity() > RETAINED_CAPACITY {
            self.buffer.shrink_to(RETAINED_CAPACITY);
        }
        self.buffer.reserve(MIN_READ_SIZE);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    async fn read_pieces(mut input: &[u8], longest: usize) -> Vec<String> {
        let mut framing = Framing::new(longest);
        let mut pieces = Vec::new();
        loop {
            match framing.next(&mut input).await.unwrap() {
                Segment::Line(line) => pieces.push(String::from_utf8_lossy(line).into_owned()),
                Segment::Cut(line) => pieces.push(format!("{}…", String::from_utf8_lossy(line))),
                Segment::End => return pieces,
            }
        }
    }

    #[tokio::test]
    async fn splits_only_overlong_lines() {
        assert_eq!(read_pieces(b"", 4).await, Vec::<String>::new());
        assert_eq!(read_pieces(b"a\n\nbcde\nf", 4).await, ["a", "", "bcde", "f"]);
        assert_eq!(read_pieces(b"abcdefghij\nk", 4).await, ["abcd…", "efgh…", "ij", "k"]);
        let long = vec![b'x'; 100_000];
        assert_eq!(read_pieces(&long, 200_000).await, [String::from_utf8(long.clone()).unwrap()]);
    }

    #[tokio::test]
    async fn releases_memory_after_long_line() {
        let text = [vec![b'x'; 1 << 20], b"\nshort\n".to_vec()].concat();
        let (mut input, mut framing) = (text.as_slice(), Framing::new(2 << 20));
        while framing.next(&mut input).await.unwrap() != Segment::End {}
        assert!(framing.buffer.capacity() <= RETAINED_CAPACITY + MIN_READ_SIZE, "{}", framing.buffer.capacity());
    }

    #[tokio::test]
    async fn endless_line_uses_bounded_memory() {
        let (mut input, mut framing) = (tokio::io::repeat(b'x'), Framing::new(1 << 16));
        for _ in 0..1000 {
            assert!(matches!(framing.next(&mut input).await.unwrap(), Segment::Cut(_)));
        }
        assert!(framing.buffer.capacity() < 1 << 18, "{}", framing.buffer.capacity());
    }
}

//! Recognizes the platform that an executable was built for.

use std::fs::File;
use std::io::{self, Read as _};
use std::path::Path;

use super::Platform;

/// Enough to contain the PE header, which follows a DOS stub.
const HEADER_BYTES: u64 = 4096;

impl Platform {
    /// Whether the file is an ELF, Mach-O or PE executable for this platform. Scripts belong to no platform.
    pub(crate) fn matches_executable(&self, executable: &Path) -> io::Result<bool> {
        let mut header = Vec::new();
        File::open(executable)?.take(HEADER_BYTES).read_to_end(&mut header)?;
        Ok(self.matches_header(&header))
    }

    fn matches_header(&self, header: &[u8]) -> bool {
        let number = |at: usize| Some(u16::from_le_bytes(*header.get(at..)?.first_chunk()?));
        // The machine type in the header, and that format's codes for amd64 and arm64.
        let (machine, amd64, arm64) = match (self.system.as_str(), header) {
            // A universal binary contains every architecture.
            ("darwin", [0xca, 0xfe, 0xba, 0xbe, ..]) => return true,
            ("darwin", [0xcf, 0xfa, 0xed, 0xfe, ..]) => (number(4), 0x07, 0x0c),
            ("windows", [b'M', b'Z', ..]) => (number(0x3c).and_then(|at| number(usize::from(at) + 4)), 0x8664, 0xaa64),
            ("darwin" | "windows", _) => return false,
            (_, [0x7f, b'E', b'L', b'F', ..]) => (number(18), 0x3e, 0xb7),
            _ => return false,
        };
        match self.architecture.as_str() {
            "amd64" => machine == Some(amd64),
            "arm64" => machine == Some(arm64),
            _ => machine != Some(amd64) && machine != Some(arm64),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn matches_exactly_one_platform() {
        let elf = |machine: u8| [&b"\x7fELF"[..], &[0; 14], &[machine, 0]].concat();
        let pe = |machine: &[u8]| [&b"MZ"[..], &[0; 58], &[64, 0, 0, 0], b"PE\0\0", machine].concat();
        let headers = [
            ("linux_amd64", elf(0x3e)),
            ("linux_arm64", elf(0xb7)),
            ("darwin_amd64", b"\xcf\xfa\xed\xfe\x07\0\0\x01".to_vec()),
            ("darwin_arm64", b"\xcf\xfa\xed\xfe\x0c\0\0\x01".to_vec()),
            ("windows_amd64", pe(b"\x64\x86")),
            ("windows_arm64", pe(b"\x64\xaa")),
        ];
        for (name, _) in &headers {
            let platform = Platform::parse(name).unwrap();
            for (target, header) in &headers {
                assert_eq!(platform.matches_header(header), name == target, "{target} on {name}");
            }
            assert!(!platform.matches_header(b"#!/bin/sh\n") && !platform.matches_header(b"MZ"));
        }
    }
}

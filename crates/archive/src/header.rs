//! Recognizes the platform that an executable was built for.

use std::fs::File;
use std::io::{self, Read as _};
use std::path::Path;

/// The number of bytes to read. This is enough to contain the PE header, which follows a DOS stub.
const HEADER_BYTES: u64 = 4096;

/// Mach-O's CPU types for amd64 and arm64.
const MACH_O_MACHINES: [u32; 2] = [0x0100_0007, 0x0100_000c];
/// PE's machine types for amd64 and arm64.
const PE_MACHINES: [u32; 2] = [0x8664, 0xaa64];
/// ELF's machine types for amd64 and arm64.
const ELF_MACHINES: [u32; 2] = [0x3e, 0xb7];

/// The first bytes of a file.
pub struct ExecutableHeader(Vec<u8>);

impl ExecutableHeader {
    /// Reads the start of `file`.
    pub fn read(file: &Path) -> io::Result<Self> {
        let mut bytes = Vec::new();
        File::open(file)?.take(HEADER_BYTES).read_to_end(&mut bytes)?;
        Ok(Self(bytes))
    }

    /// Whether the file names an interpreter with `#!`.
    pub fn is_script(&self) -> bool {
        self.0.starts_with(b"#!")
    }

    /// Whether the file is a script, or an ELF, Mach-O or PE executable for any platform.
    pub fn has_known_format(&self) -> bool {
        const SIGNATURES: [&[u8]; 5] = [b"#!", b"\x7fELF", b"\xca\xfe\xba\xbe", b"\xcf\xfa\xed\xfe", b"MZ"];
        SIGNATURES.iter().any(|signature| self.0.starts_with(signature))
    }

    /// Returns `true` if the file is an ELF, Mach-O or PE executable for the given `GOOS` and `GOARCH`.
    pub fn matches(&self, system: &str, architecture: &str) -> bool {
        const FAT_TABLE_OFFSET: usize = 8;
        const FAT_ENTRY_SIZE: usize = 20;
        const MACH_O_MACHINE_OFFSET: usize = 4;
        const PE_POINTER_OFFSET: usize = 0x3c;
        const PE_SIGNATURE_SIZE: usize = 4;
        const ELF_MACHINE_OFFSET: usize = 18;

        let is_match = |machine: Option<u32>, [amd64, arm64]: [u32; 2]| match architecture {
            "amd64" => machine == Some(amd64),
            "arm64" => machine == Some(arm64),
            // The codes of other architectures are not listed, so only rule out the two known ones.
            _ => machine.is_some_and(|machine| machine != amd64 && machine != arm64),
        };

        match (system, self.0.as_slice()) {
            // A universal ("fat") binary has a table with one entry for each architecture.
            ("darwin", [0xca, 0xfe, 0xba, 0xbe, 0, 0, 0, count, ..]) => (0..usize::from(*count)).any(|index| {
                let machine = self.bytes_at(FAT_TABLE_OFFSET + FAT_ENTRY_SIZE * index);
                is_match(machine.map(u32::from_be_bytes), MACH_O_MACHINES)
            }),
            // A 64-bit Mach-O file for a single architecture.
            ("darwin", [0xcf, 0xfa, 0xed, 0xfe, ..]) => {
                let machine = self.bytes_at(MACH_O_MACHINE_OFFSET);
                is_match(machine.map(u32::from_le_bytes), MACH_O_MACHINES)
            }
            // A PE file starts with a DOS header, which points to the PE header.
            ("windows", [b'M', b'Z', ..]) => {
                let Some(pe_start) = self.u16_at(PE_POINTER_OFFSET) else { return false };
                let machine = self.u16_at(usize::from(pe_start) + PE_SIGNATURE_SIZE);
                is_match(machine.map(u32::from), PE_MACHINES)
            }
            // Only the remaining systems use ELF.
            ("darwin" | "windows", _) => false,
            (_, [0x7f, b'E', b'L', b'F', ..]) => {
                let machine = self.u16_at(ELF_MACHINE_OFFSET);
                is_match(machine.map(u32::from), ELF_MACHINES)
            }
            _ => false,
        }
    }

    fn bytes_at<const N: usize>(&self, offset: usize) -> Option<[u8; N]> {
        self.0.get(offset..)?.first_chunk().copied()
    }

    fn u16_at(&self, offset: usize) -> Option<u16> {
        self.bytes_at(offset).map(u16::from_le_bytes)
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
            ("darwin_arm64", b"\xca\xfe\xba\xbe\0\0\0\x01\x01\0\0\x0c".to_vec()),
            ("windows_amd64", pe(b"\x64\x86")),
            ("windows_arm64", pe(b"\x64\xaa")),
        ];

        for (platform, _) in &headers {
            let (system, architecture) = platform.split_once('_').unwrap();
            let matches = |bytes: &[u8]| ExecutableHeader(bytes.to_vec()).matches(system, architecture);

            for (built_for, header) in &headers {
                assert_eq!(matches(header), platform == built_for, "{built_for} on {platform}");
            }
            assert!(!matches(b"#!/bin/sh\n") && !matches(b"MZ") && !matches(b""));
        }
    }
}

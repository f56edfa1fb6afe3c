//! Reproducible archives: the same entries always produce the same bytes.

use std::fs::File;
use std::io::{self, BufReader, BufWriter, Read, Write as _};
use std::path::{Path, PathBuf};

use flate2::Compression;
use flate2::write::GzEncoder;

/// A file in an archive.
#[derive(Clone, Debug)]
pub struct Entry {
    /// The path in the archive, with `/` separators.
    pub name: String,
    /// The file content.
    pub content: Content,
    /// Whether the file is executable.
    pub is_program: bool,
}

/// The source of an entry's content.
#[derive(Clone, Debug)]
pub enum Content {
    /// A file on disk.
    File(PathBuf),
    /// Bytes in memory.
    Bytes(Vec<u8>),
}

impl Entry {
    /// Returns the size and a reader.
    fn open(&self) -> io::Result<(u64, Box<dyn Read + '_>)> {
        match &self.content {
            Content::Bytes(bytes) => Ok((bytes.len() as u64, Box::new(bytes.as_slice()))),
            Content::File(path) => {
                let read_error = |error: io::Error| {
                    io::Error::new(error.kind(), format!("failed to read {}: {error}", path.display()))
                };

                let file = File::open(path).map_err(read_error)?;
                let size = file.metadata().map_err(read_error)?.len();
                Ok((size, Box::new(BufReader::new(file))))
            }
        }
    }

    fn mode(&self) -> u32 {
        if self.is_program { 0o755 } else { 0o644 }
    }
}

/// Creates a zip archive and its parent folders.
pub fn write_zip(archive: &Path, entries: &[Entry]) -> io::Result<()> {
    let mut zip = zip::ZipWriter::new(create_file(archive)?);

    for entry in entries {
        // A fixed timestamp, the earliest that zip supports, keeps the archive reproducible.
        let options = zip::write::SimpleFileOptions::default()
            .compression_method(zip::CompressionMethod::Deflated)
            .last_modified_time(zip::DateTime::default())
            .unix_permissions(entry.mode());
        zip.start_file(&entry.name, options)?;

        let (_, mut content) = entry.open()?;
        io::copy(&mut content, &mut zip)?;
    }

    zip.finish()?.flush()
}

/// Creates a gzipped tar archive and its parent folders.
pub fn write_tar_gz(archive: &Path, entries: &[Entry]) -> io::Result<()> {
    let mut tar = tar::Builder::new(GzEncoder::new(create_file(archive)?, Compression::default()));

    for entry in entries {
        let (size, content) = entry.open()?;

        let mut header = tar::Header::new_gnu();
        header.set_size(size);
        header.set_mode(entry.mode());
        header.set_mtime(0);
        tar.append_data(&mut header, &entry.name, content)?;
    }

    tar.into_inner()?.finish()?.flush()
}

fn create_file(file: &Path) -> io::Result<BufWriter<File>> {
    if let Some(dir) = file.parent() {
        std::fs::create_dir_all(dir)?;
    }
    Ok(BufWriter::new(File::create_new(file)?))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn archives_are_reproducible() {
        let temp = tempfile::tempdir().unwrap();
        let path = |name: &str| temp.path().join(name);
        std::fs::write(path("program"), "program").unwrap();
        let entries = [
            Entry { name: "program".to_owned(), content: Content::File(path("program")), is_program: true },
            Entry { name: "a/b.ts".to_owned(), content: Content::Bytes(b"script".to_vec()), is_program: false },
        ];
        for (make, name) in [(write_zip as fn(&Path, &[Entry]) -> io::Result<()>, "zip"), (write_tar_gz, "tar")] {
            let written = ["1", "2"].map(|number| {
                let archive = path(&format!("{name}{number}"));
                make(&archive, &entries).unwrap();
                std::fs::read(archive).unwrap()
            });
            assert_eq!(written[0], written[1], "{name}");
        }
        let missing = Entry { content: Content::File(path("none")), ..entries[0].clone() };
        let error = write_zip(&path("fails"), &[missing]).unwrap_err().to_string();
        assert!(error.contains(&format!("failed to read {}", path("none").display())), "{error}");
    }
}

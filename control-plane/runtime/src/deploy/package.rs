//! The package that `install.sh` unpacks on a machine: `e2d`, `control-plane`, their units and host settings.
//!
//! It is assembled from the installed binaries. The same binaries always give the same checksum, so that a repeated
//! `up` changes no launch template.

mod elf;
mod files;
mod source;

pub use source::locate;

use crate::code::Code;
use aws_lc_rs::digest::{Context, SHA256};
use camino::{Utf8Path, Utf8PathBuf};
use control_plane_stack::components::Architecture;
use e2d_terminal::exit::{Exit, Failure};
use source::Source;
use std::io::{self, BufWriter, Read, Write};

/// A Debian release.
#[derive(Clone, Copy)]
pub(crate) struct Debian {
    pub(crate) version: u8,
    /// The minor version of its glibc.
    pub(crate) glibc: u32,
}

/// A tar archive whose size and checksum are known, but that has not been written yet.
#[derive(Clone, Debug)]
pub struct Package {
    pub sha256: String,
    pub(crate) size: u64,
    binaries: [Binary; 2],
}

#[derive(Clone, Debug)]
struct Binary {
    name: &'static str,
    path: Utf8PathBuf,
    glibc: u32,
}

impl Package {
    /// Takes both binaries from `directory`, or else the installed ones. Errors start with `needed_by`.
    pub fn assemble(
        directory: Option<&Utf8Path>,
        architecture: Architecture,
        needed_by: &str,
    ) -> Result<Self, Failure> {
        let source = Source::select(directory, architecture, needed_by)?;
        let find = |name| Binary::inspect(name, &source);
        let binaries = [find("control-plane")?, find("e2d")?];
        let (sha256, size) = archive(&binaries, io::sink()).map_err(Failure::failed)?;
        Ok(Self { sha256, size, binaries })
    }

    /// Checks that the binaries can start on the stock Debian image.
    pub(crate) fn check_stock_image(&self, Debian { version, glibc: available }: Debian) -> Result<(), Failure> {
        match self.binaries.iter().find(|binary| binary.glibc > available) {
            None => Ok(()),
            Some(Binary { path, glibc, .. }) => Err(refused(
                Code::PackageIncompatible,
                format!("{path} requires glibc 2.{glibc}, but Debian {version} has 2.{available}"),
                "build the binaries on Debian 12 and pass their directory as --package, or set `ami_id` to a newer image",
            )),
        }
    }

    /// Writes the archive.
    pub fn write(&self, path: &Utf8Path) -> Result<(), Failure> {
        let written = fs_err::File::create(path).and_then(|file| archive(&self.binaries, BufWriter::new(file)));
        if written.map_err(Failure::failed)? != (self.sha256.clone(), self.size) {
            let error = Code::ChecksumMismatch.error("e2d or control-plane changed while it was being packaged");
            return Err(Failure::failed_with_hint(error, "rerun the command").reason(Code::ChecksumMismatch));
        }
        Ok(())
    }
}

impl Binary {
    fn inspect(name: &'static str, source: &Source<'_>) -> Result<Self, Failure> {
        let path = source.locate(name)?;
        let mut head = Vec::new();
        let file = fs_err::File::open(&path);
        file.and_then(|file| file.take(elf::HEAD_BYTES).read_to_end(&mut head)).map_err(Failure::failed)?;

        let wanted = source.architecture;
        let problem = match elf::architecture(&head) {
            Some(found) if found == wanted => {
                source.check_commit(&path)?;
                return Ok(Self { name, path, glibc: elf::glibc_minor(&head) });
            }
            Some(found) => format!("{path} is built for {found}, but the machines are {wanted}"),
            None => format!("{path} is not a Linux binary for {wanted}"),
        };
        Err(source.refuse(Code::PackageIncompatible, &problem))
    }
}

fn refused(code: Code, message: String, hint: &str) -> Failure {
    Failure::with_hint(Exit::BadConfiguration, code.error(message), hint).reason(code)
}

/// Writes a tar archive of the binaries and the embedded host files, and returns its SHA-256 in hex and its size in
/// bytes. Owners and times are fixed, so that the same binaries always give the same checksum.
fn archive(binaries: &[Binary], inner: impl Write) -> io::Result<(String, u64)> {
    let mut builder = tar::Builder::new(HashingWriter { inner, digest: Context::new(&SHA256), size: 0 });
    let mut append = |path: &str, mode: u32, size: u64, data: &mut dyn Read| {
        let mut header = tar::Header::new_ustar();
        header.set_entry_type(tar::EntryType::Regular);
        header.set_mode(mode);
        header.set_size(size);
        header.set_uid(0);
        header.set_gid(0);
        // GNU tar warns about a modification time of 0.
        header.set_mtime(1);
        builder.append_data(&mut header, path, Read::take(data, size))
    };

    for Binary { name, path, .. } in binaries {
        let mut file = fs_err::File::open(path)?;
        append(&format!("usr/bin/{name}"), 0o755, file.metadata()?.len(), &mut file)?;
    }
    for (path, text) in files::FILES {
        let mode = if text.starts_with("#!") { 0o755 } else { 0o644 };
        append(path, mode, text.len() as u64, &mut text.as_bytes())?;
    }

    let mut output = builder.into_inner()?;
    output.flush()?;
    Ok((hex::encode(output.digest.finish()), output.size))
}

struct HashingWriter<W> {
    inner: W,
    digest: Context,
    size: u64,
}

impl<W: Write> Write for HashingWriter<W> {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        self.inner.write_all(bytes)?;
        self.digest.update(bytes);
        self.size += bytes.len() as u64;
        Ok(bytes.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        self.inner.flush()
    }
}

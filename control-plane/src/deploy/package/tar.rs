//! Writes a POSIX ustar archive of regular files, owned by root and with a fixed modification time.

use std::io::{self, Read, Write};

const BLOCK: u64 = 512;

/// `path` must be at most 100 ASCII characters.
pub(super) fn append(output: &mut impl Write, path: &str, mode: u32, size: u64, data: impl Read) -> io::Result<()> {
    // GNU tar warns about a modification time of 0.
    let (owner, mtime) = (0, 1);
    let header = |checksum: &str| {
        let fields = format!("{path:\0<100}{mode:07o}\0{owner:07o}\0{owner:07o}\0{size:011o}\0{mtime:011o}\0");
        format!("{fields}{checksum:<8}{kind:\0<101}ustar\0{version:\0<249}", kind = "0", version = "00")
    };
    let checksum: u32 = header("").bytes().map(u32::from).sum();
    output.write_all(header(&format!("{checksum:06o}\0")).as_bytes())?;
    io::copy(&mut data.chain(io::repeat(0)).take(size.next_multiple_of(BLOCK)), output).map(drop)
}

pub(super) fn finish(output: &mut impl Write) -> io::Result<()> {
    io::copy(&mut io::repeat(0).take(2 * BLOCK), output)?;
    output.flush()
}

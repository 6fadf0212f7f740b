//! Reads Go's `compress/lzw` as Gardener's etcd-backup-restore writes it: LSB first, with 8-bit literals.

use std::io::{self, BufRead, Read};
use weezl::decode::Decoder;
use weezl::{BitOrder, LzwStatus};

pub(super) struct LzwDecoder<R> {
    source: R,
    decoder: Decoder,
}

impl<R> LzwDecoder<R> {
    pub(super) fn new(source: R) -> Self {
        Self { source, decoder: Decoder::new(BitOrder::Lsb, 8) }
    }
}

impl<R: BufRead> Read for LzwDecoder<R> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        while !buffer.is_empty() && !self.decoder.has_ended() {
            let step = self.decoder.decode_bytes(self.source.fill_buf()?, buffer);
            self.source.consume(step.consumed_in);
            match step.status.map_err(io::Error::other)? {
                _ if step.consumed_out > 0 => return Ok(step.consumed_out),
                LzwStatus::NoProgress if step.consumed_in == 0 => return Err(io::ErrorKind::UnexpectedEof.into()),
                _ => {}
            }
        }
        Ok(0)
    }
}

//! Authenticated stream encryption that detects modified, dropped, reordered and added frames.
//!
//! This is STREAM ([Hoang, Reyhanitabar, Rogaway, Vizár 2015]) over AES-256-GCM; age uses the same construction with
//! another cipher. Each frame holds 64 KiB of plaintext (the last holds the remainder) and a 16-byte tag. The nonce
//! is an 11-byte frame counter from 0, plus a byte that is 1 only for the last frame, which exposes truncation. Each
//! key encrypts one object, so nonces never repeat and frames cannot move between objects.
//!
//! [Hoang, Reyhanitabar, Rogaway, Vizár 2015]: https://eprint.iacr.org/2015/189

use aws_lc_rs::aead::{Aad, LessSafeKey, MAX_TAG_LEN, Nonce};
use std::io::{self, Read, Write};

/// The plaintext size of every frame except the last.
pub(crate) const FRAME_BYTES: usize = 64 * 1024;
const TAG_BYTES: usize = 16;
const CIPHERTEXT_BYTES: usize = FRAME_BYTES + TAG_BYTES;
const _: () = assert!(MAX_TAG_LEN == TAG_BYTES);

/// Generates each frame's nonce. 64 bits of the counter are enough for any object.
#[derive(Default)]
struct Counter(u64);

impl Counter {
    fn next(&mut self, is_last: bool) -> io::Result<Nonce> {
        let mut nonce = [0; 12];
        nonce[3..11].copy_from_slice(&self.0.to_be_bytes());
        nonce[11] = u8::from(is_last);
        self.0 = self.0.checked_add(1).ok_or(io::ErrorKind::FileTooLarge)?;
        Ok(Nonce::assume_unique_for_key(nonce))
    }
}

/// A writer that encrypts its input. The output cannot be decrypted unless [`Self::finish`] writes the last frame.
pub(crate) struct Encryptor<W> {
    key: LessSafeKey,
    counter: Counter,
    frame: Vec<u8>,
    sink: W,
}

impl<W: Write> Encryptor<W> {
    pub(crate) fn new(key: LessSafeKey, sink: W) -> Self {
        Self { key, counter: Counter::default(), frame: Vec::with_capacity(CIPHERTEXT_BYTES), sink }
    }

    pub(crate) fn finish(mut self) -> io::Result<W> {
        self.seal(true)?;
        Ok(self.sink)
    }

    fn seal(&mut self, is_last: bool) -> io::Result<()> {
        let nonce = self.counter.next(is_last)?;
        let encrypted = self.key.seal_in_place_append_tag(nonce, Aad::empty(), &mut self.frame);
        encrypted.map_err(|_| io::Error::other("encryption failed"))?;
        self.sink.write_all(&self.frame)?;
        self.frame.clear();
        Ok(())
    }
}

impl<W: Write> Write for Encryptor<W> {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        // Hold back a full frame until more data arrives, because it may be the last.
        if self.frame.len() == FRAME_BYTES && !bytes.is_empty() {
            self.seal(false)?;
        }
        let taken = bytes.len().min(FRAME_BYTES - self.frame.len());
        self.frame.extend_from_slice(&bytes[..taken]);
        Ok(taken)
    }

    fn flush(&mut self) -> io::Result<()> {
        self.sink.flush()
    }
}

/// A reader that decrypts its source. It yields no byte of a frame until the whole frame is authenticated.
pub(crate) struct Decryptor<R> {
    key: LessSafeKey,
    counter: Counter,
    source: R,
    /// The ciphertext of the next frame, read ahead to detect the last one.
    next: Vec<u8>,
    frame: Vec<u8>,
    position: usize,
    is_last: bool,
}

impl<R: Read> Decryptor<R> {
    pub(crate) fn new(key: LessSafeKey, source: R) -> Self {
        let (next, frame) = (Vec::new(), Vec::new());
        Self { key, counter: Counter::default(), source, next, frame, position: 0, is_last: false }
    }

    /// Decrypts the next frame. It is the last one if no data follows it.
    fn decrypt_next(&mut self) -> io::Result<()> {
        if self.counter.0 == 0 {
            self.next = self.read_ciphertext()?;
        }
        let following = self.read_ciphertext()?;
        self.is_last = following.is_empty();
        let number = self.counter.0;
        let nonce = self.counter.next(self.is_last)?;
        self.frame = std::mem::replace(&mut self.next, following);
        let opened = self.key.open_in_place(nonce, Aad::empty(), &mut self.frame).map(|plain| plain.len());
        let bad = |_| io::Error::new(io::ErrorKind::InvalidData, FrameAuthError { number });
        self.frame.truncate(opened.map_err(bad)?);
        self.position = 0;
        Ok(())
    }

    fn read_ciphertext(&mut self) -> io::Result<Vec<u8>> {
        let mut ciphertext = Vec::with_capacity(CIPHERTEXT_BYTES);
        self.source.by_ref().take(CIPHERTEXT_BYTES as u64).read_to_end(&mut ciphertext)?;
        Ok(ciphertext)
    }
}

impl<R: Read> Read for Decryptor<R> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        while self.position == self.frame.len() && !self.is_last {
            self.decrypt_next()?;
        }
        let read = (&self.frame[self.position..]).read(buffer)?;
        self.position += read;
        Ok(read)
    }
}

#[derive(Debug, thiserror::Error)]
#[error("encrypted frame {number} failed authentication")]
pub(crate) struct FrameAuthError {
    number: u64,
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::pipe::tests::pattern;
    use aws_lc_rs::aead::{AES_256_GCM, UnboundKey};
    use proptest::prelude::*;

    fn key(byte: u8) -> LessSafeKey {
        LessSafeKey::new(UnboundKey::new(&AES_256_GCM, &[byte; 32]).unwrap())
    }

    fn seal(plain: &[u8]) -> Vec<u8> {
        let mut encryptor = Encryptor::new(key(7), Vec::new());
        encryptor.write_all(plain).unwrap();
        encryptor.finish().unwrap()
    }

    fn open(ciphertext: &[u8], byte: u8) -> io::Result<Vec<u8>> {
        let mut plain = Vec::new();
        Decryptor::new(key(byte), ciphertext).read_to_end(&mut plain).map(|_| plain)
    }

    #[test]
    fn encryption_round_trips_at_frame_boundaries() {
        for length in [0, 1, FRAME_BYTES - 1, FRAME_BYTES, FRAME_BYTES + 1, 2 * FRAME_BYTES, 3 * FRAME_BYTES + 5] {
            let ciphertext = seal(&pattern(length));
            let frames = length.div_ceil(FRAME_BYTES).max(1);
            assert_eq!(ciphertext.len(), length + frames * TAG_BYTES);
            assert!(open(&ciphertext, 7).unwrap() == pattern(length), "{length}");
        }
    }

    /// S15 S22: covers a wrong key, reordered, dropped and duplicated frames, truncation and trailing bytes.
    #[test]
    fn tampered_frame_sequence_fails_to_decrypt() {
        let ciphertext = seal(&pattern(3 * FRAME_BYTES));
        let frame = |n: usize| &ciphertext[n * CIPHERTEXT_BYTES..(n + 1) * CIPHERTEXT_BYTES];
        assert!(open(&ciphertext, 8).is_err());
        for wrong in [
            [frame(1), frame(0), frame(2)].concat(),
            [frame(0), frame(1)].concat(),
            [frame(0), frame(2)].concat(),
            [frame(0), frame(1), frame(1), frame(2)].concat(),
            [&ciphertext, &[0][..]].concat(),
            ciphertext[..ciphertext.len() - 1].to_vec(),
            vec![],
        ] {
            assert!(open(&wrong, 7).is_err(), "{} bytes", wrong.len());
        }
    }

    proptest! {
        #[test]
        fn flipped_bit_fails_to_decrypt(at in 0..2 * FRAME_BYTES + 100, bit in 0..8) {
            let mut ciphertext = seal(&pattern(2 * FRAME_BYTES + 100));
            ciphertext[at] ^= 1_u8 << bit;
            prop_assert!(open(&ciphertext, 7).is_err());
        }
    }
}

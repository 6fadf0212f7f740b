//! FNV-1a with a final mix, because the standard library has no stable hash.
//!
//! Nodes exchange these hashes, so the function must never change. It is not cryptographic.

use std::hash::Hasher;

/// FNV's 64-bit offset basis and prime (RFC 9923).
const BASIS: u64 = 0xcbf2_9ce4_8422_2325;
const PRIME: u64 = 0x0100_0000_01b3;

pub(crate) struct Fnv(u64);

impl Default for Fnv {
    fn default() -> Self {
        Self(BASIS)
    }
}

impl Fnv {
    pub(crate) fn seeded(seed: u64) -> Self {
        Self(BASIS ^ seed)
    }
}

impl Hasher for Fnv {
    fn write(&mut self, bytes: &[u8]) {
        for byte in bytes {
            self.0 = (self.0 ^ u64::from(*byte)).wrapping_mul(PRIME);
        }
    }

    fn finish(&self) -> u64 {
        let mixed = (self.0 ^ (self.0 >> 32)).wrapping_mul(0x9e37_79b9_7f4a_7c15);
        mixed ^ (mixed >> 29)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn hash_values_are_stable() {
        let mut hasher = Fnv::default();
        hasher.write(b"foobar");
        assert_eq!(hasher.0, 0x8594_4171_f739_67e8, "the FNV-1a test vector from RFC 9923");
        assert_eq!(hasher.finish(), 7_406_613_366_324_386_431);
    }
}

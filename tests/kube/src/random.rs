//! The choices of a seeded test.

use crate::print_measurement;
use anyhow::Result;

/// A linear congruential generator, so that a seed makes the same choices with every version of our dependencies.
#[derive(Debug)]
pub struct Random(pub u64);

impl Random {
    /// Seeds it from `E2D_TEST_SEED`.
    pub fn from_environment() -> Result<Self> {
        let seed = std::env::var("E2D_TEST_SEED").map_or(Ok(0), |seed| seed.parse())?;
        print_measurement("seed", &seed);
        Ok(Self(seed))
    }

    pub fn below(&mut self, limit: usize) -> usize {
        self.0 = self.0.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1_442_695_040_888_963_407);
        (self.0 >> 33) as usize % limit
    }

    pub fn pick<T: Clone>(&mut self, items: &[T]) -> T {
        items[self.below(items.len())].clone()
    }
}

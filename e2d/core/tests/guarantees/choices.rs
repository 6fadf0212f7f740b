//! The random choices that generate a world. Zero, or an exhausted list, selects the simplest option.

use crate::situations::{ALL, Situation, generate};
use e2d_core::observe::World;
use e2d_core::plan;
use proptest::prelude::*;
use std::fmt;
use std::time::Duration;

/// Pre-generated random numbers, consumed in order.
pub(crate) struct Choices<'a> {
    numbers: std::slice::Iter<'a, u16>,
}

impl<'a> Choices<'a> {
    pub(crate) fn new(numbers: &'a [u16]) -> Self {
        Self { numbers: numbers.iter() }
    }

    /// Returns a number below `bound`.
    pub(crate) fn pick(&mut self, bound: usize) -> usize {
        usize::from(self.numbers.next().copied().unwrap_or(0)) % bound.max(1)
    }

    /// Returns true in about `percent` of 100 cases.
    pub(crate) fn chance(&mut self, percent: usize) -> bool {
        self.pick(100) >= 100 - percent
    }

    pub(crate) fn one_of<T: Clone>(&mut self, of: &[T]) -> T {
        of[self.pick(of.len())].clone()
    }

    /// Returns the age of an observation: usually recent, sometimes old.
    pub(crate) fn age(&mut self) -> Duration {
        let seconds = self.one_of(&[0, 0, 0, 1, 1, 2, 4, 8, 15, 31, 50, 90, 301, 3_601]);
        Duration::from_secs(seconds)
    }
}

/// A world whose `Debug` output includes its plan, to make failures readable.
#[derive(Clone)]
pub(crate) struct Scene(pub(crate) World);

impl fmt::Debug for Scene {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "plan:\n{}\nworld: {:#?}", plan::plan(&self.0).report, self.0)
    }
}

/// Generates both realistic and self-contradictory worlds.
pub(crate) fn scenes() -> impl Strategy<Value = Scene> {
    scenes_of(ALL)
}

/// Generates 80% of the worlds from `situations`, which the property is about, and the rest from all situations.
pub(crate) fn scenes_of(situations: &'static [Situation]) -> impl Strategy<Value = Scene> {
    let numbers = proptest::collection::vec(any::<u16>(), 0..200);
    (0..5, numbers).prop_map(move |(n, numbers)| Scene(generate(if n < 4 { situations } else { ALL }, &numbers)))
}

/// Configures a test to check `count` worlds, or more if `PROPTEST_CASES` is higher.
pub(crate) fn cases(count: u32) -> ProptestConfig {
    let asked = ProptestConfig::default();
    ProptestConfig { cases: asked.cases.max(count), max_shrink_iters: 4_000, ..asked }
}

//! Skews e2d's wall clock on each machine.

use crate::cluster::Cluster;
use anyhow::Result;
use e2d_testkit::Clock;

impl Cluster {
    /// Gives every machine's e2d an adjustable wall clock, from its next start.
    pub fn enable_fake_clocks(&mut self) -> Result<()> {
        for n in self.all() {
            let [preload, clock] = self.clock(n)?.environment().map(|(name, value)| format!("{name}={value}"));
            self.set_wrapper(n, &["env", &preload, &clock]);
        }
        Ok(())
    }

    /// Sets the offset of a machine's e2d clock in seconds. A negative offset sets it back.
    pub fn set_clock(&self, n: u8, ahead: i64) -> Result<()> {
        self.clock(n)?.set(ahead)
    }

    fn clock(&self, n: u8) -> Result<Clock> {
        Clock::open(&self.dir, &format!("clock{n}"))
    }
}

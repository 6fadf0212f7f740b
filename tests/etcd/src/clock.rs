//! Skews e2d's wall clock on each machine.

use crate::cluster::Cluster;
use anyhow::Result;
use e2d_testkit::Clock;

impl Cluster {
    /// Gives the e2d of every machine a clock that can be set.
    pub fn clocks(&mut self) -> Result<()> {
        for n in self.all() {
            let [preload, clock] = self.clock(n)?.environment().map(|(name, value)| format!("{name}={value}"));
            self.wrap(n, &["env", &preload, &clock]);
        }
        Ok(())
    }

    /// Sets the clock of a machine's e2d this many seconds ahead, or back.
    pub fn set_clock(&self, n: u8, ahead: i64) -> Result<()> {
        self.clock(n)?.set(ahead)
    }

    fn clock(&self, n: u8) -> Result<Clock> {
        Clock::open(&self.folder, &format!("clock{n}"))
    }
}

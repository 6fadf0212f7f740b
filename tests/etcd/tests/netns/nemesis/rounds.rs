//! The faults. Each round starts and ends with one green site whose backups are complete.

use super::clients::Job;
use super::oracle::{check_restore_by, wait_until_restorable, watch};
use super::site::{Kind, Layout, Site};
use anyhow::{Context as _, Result};
use camino::Utf8PathBuf;
use e2d_testkit::{LogGate, Parts, Scratch};
use rand::seq::SliceRandom as _;
use rand::{RngExt as _, SeedableRng as _};
use rand_chacha::ChaCha8Rng;
use std::time::{Duration, Instant};

#[derive(Clone, Copy, Debug)]
pub(super) enum Fault {
    /// The disks return to an image, and the last job runs again with other values.
    Rollback,
    /// etcd is restored while e2d keeps running, and the last job runs again with other values.
    Restore,
    /// A copy runs beside the cluster for a while. Either may lack a member.
    Copy,
    /// A copy takes writes while the cluster takes none, and the cluster then restarts.
    RestartBesideCopy,
    /// The site loses the store, a copy takes over, and the site gets the store back.
    SiteFailover,
    CrashLoop,
    /// The cluster crashes, and the store then fails repeatedly.
    FlakyStore,
    /// The last release restores the store, and some members run it for a while.
    OlderRelease,
}

impl Fault {
    pub(super) const ALL: [Self; 8] = [
        Self::Rollback,
        Self::Restore,
        Self::Copy,
        Self::RestartBesideCopy,
        Self::SiteFailover,
        Self::CrashLoop,
        Self::FlakyStore,
        Self::OlderRelease,
    ];
}

pub(super) struct Nemesis {
    layout: Layout,
    rng: ChaCha8Rng,
    site: Site,
    /// Has the store and the image, which outlive the sites.
    scratch: Scratch,
}

impl Nemesis {
    pub(super) fn start(layout: Layout, seed: u64) -> Result<Self> {
        let scratch = Scratch::new("nemesis-store")?;
        let store = scratch.path().join("store");
        fs_err::create_dir(&store)?;

        let mut site = Site::new(layout, &store)?;
        site.start()?;
        Ok(Self { layout, rng: ChaCha8Rng::seed_from_u64(seed), site, scratch })
    }

    /// Injects each fault once, in a random order, before it repeats any.
    pub(super) fn run(mut self, faults: &[Fault], rounds: u64) -> Result<()> {
        self.write()?;
        wait_until_restorable(&self.site)?;

        let mut left = Vec::new();
        for round in 1..=rounds {
            if left.is_empty() {
                left = faults.to_vec();
                left.shuffle(&mut self.rng);
            }
            let fault = left.pop().context("there is no fault")?;

            let started = Instant::now();
            self.round(fault).with_context(|| format!("round {round}, {fault:?}"))?;
            eprintln!("round {round}, {fault:?}: {} s", started.elapsed().as_secs());
        }

        retire(self.site)?;
        self.scratch.passed(&LogGate::new())
    }

    fn round(&mut self, fault: Fault) -> Result<()> {
        match fault {
            Fault::Rollback => self.roll_back(),
            Fault::Restore => self.restore(),
            Fault::Copy => self.run_copy(),
            Fault::RestartBesideCopy => self.restart_beside_copy(),
            Fault::SiteFailover => self.fail_over(),
            Fault::CrashLoop => self.crash_repeatedly(),
            Fault::FlakyStore => self.flap_store(),
            Fault::OlderRelease => self.mix_releases(),
        }?;

        // The cluster must also heal if it stays idle.
        self.maybe_write()?;
        wait_until_restorable(&self.site)
    }

    fn image(&self) -> Utf8PathBuf {
        self.scratch.path().join("image")
    }

    fn draw_job(&mut self) -> (Job, String) {
        (Job::draw(&mut self.rng), format!("{:08x}", self.rng.random::<u32>()))
    }

    fn write(&mut self) -> Result<()> {
        let (job, value) = self.draw_job();
        job.run(&self.site, &value)
    }

    fn maybe_write(&mut self) -> Result<()> {
        if self.rng.random() { self.write() } else { Ok(()) }
    }

    fn seconds(&mut self, from: u64, to: u64) -> Duration {
        Duration::from_secs(self.rng.random_range(from..=to))
    }

    /// Returns a site that is off, with the current disks.
    fn copy_site(&mut self) -> Result<Site> {
        self.site.save_image(&self.image())?;

        let copy = Site::new(self.layout, &self.site.store)?;
        copy.load_image(&self.image())?;
        Ok(copy)
    }

    /// Returns a random member for every other cluster that has quorum without it.
    fn maybe_member(&mut self) -> Option<u8> {
        let member = self.rng.random_range(1..=self.layout.size);
        (self.rng.random() && self.layout.size > 1).then_some(member)
    }

    fn roll_back(&mut self) -> Result<()> {
        let snapshots = self.site.snapshot_objects()?;
        self.site.save_image(&self.image())?;
        let (job, value) = self.draw_job();
        job.run(&self.site, &value)?;
        wait_until_restorable(&self.site)?;

        self.site.crash()?;

        // Disks that are older than a snapshot wait for an operator (S3), so the round starts again.
        if self.layout.kind != Kind::Agents && self.site.snapshot_objects()? != snapshots {
            self.site.start()?;
            wait_until_restorable(&self.site)?;
            return self.roll_back();
        }

        // Without the store, etcd can reach the backups' revision before e2d has seen them.
        self.site.load_image(&self.image())?;
        self.site.connect_store(self.rng.random_bool(0.7))?;
        self.site.start()?;

        let idle_time = self.seconds(0, 6);
        watch(&[&self.site], idle_time)?;
        if self.rng.random_bool(0.8) {
            job.run(&self.site, "repeated")?;
        }
        self.maybe_write()?;
        self.site.connect_store(true)
    }

    fn restore(&mut self) -> Result<()> {
        let point = self.site.restore_point()?;
        let (job, value) = self.draw_job();
        job.run(&self.site, &value)?;
        wait_until_restorable(&self.site)?;

        self.site.restore_etcd(&point)?;

        // e2d finds an etcd that is behind the backups, or else one that has other keys at their revision.
        if self.rng.random_bool(0.7) {
            wait_until_restorable(&self.site)?;
        }
        job.run(&self.site, "repeated")
    }

    fn run_copy(&mut self) -> Result<()> {
        let mut copy = self.copy_site()?;
        let (stopped, absent) = (self.maybe_member(), self.maybe_member());
        if let Some(n) = stopped {
            self.site.stop_machine(n)?;
            // A copy's agent takes a lease that is free.
            self.site.wait_for_machine(n % self.layout.size + 1)?;
        }
        self.maybe_write()?;

        copy.cluster().all().filter(|n| Some(*n) != absent).try_for_each(|n| copy.start_machine(n))?;
        for _ in 0..3 {
            let (job, value) = self.draw_job();
            let duration = self.seconds(1, 6);
            watch(&[&self.site, &copy], duration)?;
            job.run_while_served(&copy, &value);
        }

        // A restart makes the copy forget that it was fenced.
        if self.rng.random() {
            copy.crash()?;
            copy.power_on()?;
            let duration = self.seconds(2, 6);
            watch(&[&self.site, &copy], duration)?;
        }
        if self.rng.random() {
            copy.stop()?;
        }

        retire(copy)?;
        stopped.map_or(Ok(()), |n| self.site.start_machine(n))
    }

    fn restart_beside_copy(&mut self) -> Result<()> {
        let mut copy = self.copy_site()?;
        copy.start()?;
        let (job, value) = self.draw_job();
        job.run_while_served(&copy, &value);

        // The copy's agents need a report that the writer has made a lease's duration after their writes.
        let has_agents = self.layout.kind == Kind::Agents;
        watch(&[&self.site, &copy], Duration::from_secs(if has_agents { 55 } else { 15 }))?;

        // An original that stops before it has taken the backups back leaves them to the copy.
        wait_until_restorable(&self.site)?;
        self.site.stop()?;
        let downtime = self.seconds(6, 10);
        watch(&[&copy], downtime)?;
        self.site.start()?;

        wait_until_restorable(&self.site)?;
        retire(copy)
    }

    fn fail_over(&mut self) -> Result<()> {
        let copy = self.copy_site()?;
        self.site.connect_store(false)?;
        let (job, value) = self.draw_job();
        job.run(&self.site, &value)?;

        let original = std::mem::replace(&mut self.site, copy);
        self.site.start()?;
        job.run(&self.site, "repeated")?;
        wait_until_restorable(&self.site)?;

        // The original keeps its place unless it stays away for the copy check's timeout.
        watch(&[&self.site], Duration::from_secs(25))?;
        let (backlog, value) = self.draw_job();
        backlog.run(&original, &value)?;
        original.connect_store(true)?;

        self.maybe_write()?;
        watch(&[&self.site, &original], Duration::from_secs(8))?;
        let mut original = original;
        if self.rng.random() {
            original.stop()?;
        }
        retire(original)
    }

    fn crash_repeatedly(&mut self) -> Result<()> {
        for _ in 0..3 {
            self.write()?;
            let duration = self.seconds(0, 3);
            watch(&[&self.site], duration)?;

            self.site.crash()?;
            self.site.start()?;
        }
        Ok(())
    }

    fn flap_store(&mut self) -> Result<()> {
        self.site.crash()?;
        self.site.start()?;

        for _ in 0..3 {
            self.site.connect_store(false)?;
            self.write()?;
            self.site.cluster().sleep(Duration::from_millis(1500));

            self.site.connect_store(true)?;
            let duration = self.seconds(1, 4);
            watch(&[&self.site], duration)?;
        }
        Ok(())
    }

    fn mix_releases(&mut self) -> Result<()> {
        let older = Parts::locate()?.last_release()?.join("e2d");
        check_restore_by(&self.site, &older)?;

        let older = self.site.has_forked().is_ok_and(|has_forked| !has_forked).then_some(older);
        let count = self.rng.random_range(1..=self.layout.size);
        for binary in [older, None] {
            for n in 1..=count {
                self.site.stop_machine(n)?;
                self.site.install(n, binary.clone());
                self.site.start_machine(n)?;
                self.site.wait_for_machine(n)?;
                self.write()?;
            }
            watch(&[&self.site], Duration::from_secs(4))?;
        }
        Ok(())
    }
}

fn retire(site: Site) -> Result<()> {
    let cause = "disks are rolled back, restored and copied, and the store fails";
    let codes = [
        "BackupsAhead",
        "BackupsIncomplete",
        "ContinuityLost",
        "WritesNotBackedUp",
        "DeltaChainBroken",
        "DeltaUploadFailed",
        "StoreUnavailable",
        "StoreOfOtherHistory",
        "StoreUnreachable",
        "WriterLeaseFailed",
        "ContinuityUnknown",
        "SourceUnreachable",
        "SourceNoLeader",
        "quarantined etcd data",
    ];
    site.finish(&codes.into_iter().fold(crate::log_gate(), |gate, code| gate.allow(code, cause)))
}

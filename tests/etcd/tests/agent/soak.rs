//! Three agents under a Kubernetes-like load, with a slow bucket and random faults. Their use of resources levels off.
//!
//! `E2D_TEST_SOAK_MINUTES` sets the duration.

mod slow {
    use crate::oracle::State;
    use anyhow::{Context as _, Result, ensure};
    use e2d_testkit::{LogGate, Network, Pace, ProxyAction, WriteHistory, Writer, wait_for};
    use e2d_tests_etcd::{PlainCluster, Setup, Store, WAIT_TIMEOUT, files};
    use etcd_client::{Client, PutOptions};
    use rand::{RngExt as _, SeedableRng as _};
    use rand_chacha::ChaCha8Rng;
    use std::sync::Arc;
    use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
    use std::time::{Duration, Instant};

    const MACHINES: [u8; 3] = [1, 2, 3];
    const DEFAULT_MINUTES: u64 = 6;
    const FLAGS: &[&str] = &["--snapshot-interval=20s", "--snapshot-keep=1m", "--drill-interval=2m"];
    /// A healthy status allows 30 s. The rest is the time to read it.
    const MAX_HEALTHY_LAG: Duration = Duration::from_secs(32);
    /// How much the peak of the last third may exceed that of the second.
    const MAX_GROWTH: f64 = 1.5;

    #[derive(Clone, Copy, Debug)]
    enum Fault {
        KillAgent(u8),
        FreezeAgent(u8),
        KillMember(u8),
        Partition(u8),
        StoreOutage,
    }

    #[derive(Clone, Copy, Debug, Default)]
    struct Usage {
        memory_kb: u64,
        descriptors: u64,
        stored_kb: u64,
    }

    struct Soak {
        cluster: PlainCluster,
        is_store_down: Arc<AtomicBool>,
        samples: Vec<Usage>,
    }

    #[test]
    fn resources_level_off_and_healthy_means_restorable() -> Result<()> {
        let minutes = std::env::var("E2D_TEST_SOAK_MINUTES").map_or(Ok(DEFAULT_MINUTES), |text| text.parse())?;
        let mut soak = Soak::start()?;
        let load = start_load(&soak.cluster)?;
        let mut random = ChaCha8Rng::seed_from_u64(minutes);
        let started = Instant::now();

        // As kube-apiserver does, compact to the revision of one interval ago.
        let mut compactable = soak.cluster.revision()?;
        while started.elapsed() < Duration::from_mins(minutes) {
            let n = random.random_range(1..=3);
            // Agent 1 lives for the whole run, so that a leak would show.
            let faults = [
                Fault::KillAgent(n.max(2)),
                Fault::FreezeAgent(n),
                Fault::KillMember(n),
                Fault::Partition(n),
                Fault::StoreOutage,
            ];
            let fault = faults[random.random_range(0..faults.len())];
            let length = Duration::from_secs(if random.random_bool(0.3) { 40 } else { 5 });

            eprintln!("{:.0?}: {fault:?} for {length:?}; {:?}", started.elapsed(), soak.samples.last());
            soak.play(fault, length).with_context(|| format!("{fault:?}"))?;

            let previous = std::mem::replace(&mut compactable, soak.cluster.revision()?);
            soak.cluster.etcdctl(&["compact", &previous.to_string()])?;
        }

        let writes = load.finish()?.len();
        let [middle, last] =
            [1, 2].map(|third| peak(&soak.samples[third * soak.samples.len() / 3..][..soak.samples.len() / 3]));
        eprintln!("{writes} writes; peaks of the second and the last third: {middle:?}, {last:?}");
        soak.finish(middle, last)
    }

    /// Updates objects of 1 to 5 kB, and creates events with leases, about 20 times a second.
    fn start_load(cluster: &PlainCluster) -> Result<Writer> {
        let endpoints = MACHINES.map(|n| cluster.endpoint(n));
        let connect = async move || {
            let client = Client::connect(endpoints, None).await?;
            Ok(async move |number: u64| -> Result<i64> {
                let mut client = client.clone();
                let mut random = ChaCha8Rng::seed_from_u64(number);
                let length = random.random_range(1_000..5_000);
                let value: String = (0..length).map(|_| random.random_range('a'..='p')).collect();

                let response = if number.is_multiple_of(10) {
                    let lease = PutOptions::new().with_lease(client.lease_grant(20, None).await?.id());
                    client.put(format!("/registry/events/{number}"), value, Some(lease)).await?
                } else {
                    client.put(format!("/registry/pods/{}", number % 300), value, None).await?
                };
                Ok(response.header().context("no response header")?.revision())
            })
        };

        let pace = Pace::Concurrent { interval: Duration::from_millis(50), timeout: Duration::from_secs(3) };
        Writer::start(Some(cluster.base.network().node(Network::HUB)), &WriteHistory::default(), pace, connect)
    }

    /// etcd's file keeps the size of its longest history, and so does each snapshot. This gives it that size from the
    /// start, or a long fault late in the run would look like a leak.
    fn grow_database(cluster: &PlainCluster) -> Result<()> {
        let mut random = ChaCha8Rng::seed_from_u64(0);

        for _ in 0..100 {
            let value: String = (0..100_000).map(|_| random.random_range('a'..='p')).collect();
            cluster.put("ballast", &value)?;
        }
        Ok(())
    }

    fn peak(samples: &[Usage]) -> Usage {
        samples.iter().fold(Usage::default(), |peak, sample| Usage {
            memory_kb: peak.memory_kb.max(sample.memory_kb),
            descriptors: peak.descriptors.max(sample.descriptors),
            stored_kb: peak.stored_kb.max(sample.stored_kb),
        })
    }

    impl Soak {
        fn start() -> Result<Self> {
            let mut cluster = Setup::new("agent_soak", 3).store(Store::Bucket).plain()?;
            grow_database(&cluster)?;

            let is_store_down = Arc::new(AtomicBool::new(false));
            let (is_down, requests) = (is_store_down.clone(), AtomicU64::new(0));
            cluster.base.s3_proxy()?.set_handler(move |_| match requests.fetch_add(1, Ordering::Relaxed) % 97 {
                _ if is_down.load(Ordering::Relaxed) => ProxyAction::Reject(503),
                0 => ProxyAction::Delay(Duration::from_secs(3)),
                turn => ProxyAction::Delay(Duration::from_millis(30 + turn)),
            });

            MACHINES.into_iter().try_for_each(|n| cluster.start_agent(n, FLAGS))?;
            MACHINES.into_iter().try_for_each(|n| cluster.wait_healthy(n).map(drop))?;
            Ok(Self { cluster, is_store_down, samples: Vec::new() })
        }

        fn play(&mut self, fault: Fault, length: Duration) -> Result<()> {
            let (Fault::KillMember(affected) | Fault::Partition(affected)) = fault else {
                return self.play_on(fault, length, 1);
            };
            self.play_on(fault, length, affected % 3 + 1)
        }

        fn play_on(&mut self, fault: Fault, length: Duration, intact_member: u8) -> Result<()> {
            self.set(fault, true)?;
            let marker = jiff::Timestamp::now().to_string();
            wait_for(WAIT_TIMEOUT, "a write", || self.cluster.etcdctl_on(intact_member, &["put", "marker", &marker]))?;
            self.cluster.base.sleep(length);

            if length > MAX_HEALTHY_LAG {
                self.check_health(fault, &marker)?;
            }
            self.set(fault, false)?;

            self.cluster.wait_for_etcd()?;
            MACHINES.into_iter().try_for_each(|n| self.cluster.wait_healthy(n).map(drop))?;
            self.cluster.wait_for_backup_of("marker", &marker)?;
            self.sample()
        }

        fn set(&mut self, fault: Fault, is_active: bool) -> Result<()> {
            let cluster = &mut self.cluster;
            match (fault, is_active) {
                (Fault::KillAgent(n), true) => cluster.kill_agent(n),
                (Fault::KillAgent(n), false) => cluster.start_agent(n, FLAGS)?,
                (Fault::FreezeAgent(n), true) => cluster.agent(n)?.freeze()?,
                (Fault::FreezeAgent(n), false) => cluster.agent(n)?.thaw()?,
                (Fault::KillMember(n), true) => cluster.kill_member(n),
                (Fault::KillMember(n), false) => cluster.start_member(n, &[])?,
                (Fault::Partition(n), true) => cluster.base.network().isolate(n)?,
                (Fault::Partition(_), false) => cluster.base.network().heal_all()?,
                (Fault::StoreOutage, _) => self.is_store_down.store(is_active, Ordering::Relaxed),
            }
            Ok(())
        }

        /// Checks that no agent is healthy unless a write from the start of the fault is backed up.
        fn check_health(&self, fault: Fault, marker: &str) -> Result<()> {
            let is_running = |n: &u8| !matches!(fault, Fault::KillAgent(down) | Fault::FreezeAgent(down) if down == *n);
            for n in MACHINES.into_iter().filter(is_running) {
                let status = self.cluster.status(n)?;
                if status["health"]["state"] == "healthy" {
                    ensure!(!matches!(fault, Fault::StoreOutage), "agent {n} is healthy without its store: {status}");
                    self.cluster.check_backup_of("marker", marker).with_context(|| format!("agent {n} is healthy"))?;
                }
            }
            Ok(())
        }

        fn sample(&mut self) -> Result<()> {
            let mut usage = Usage::default();
            for n in MACHINES {
                let pid = self.cluster.agent(n)?.pid();
                let status = fs_err::read_to_string(format!("/proc/{pid}/status"))?;
                let resident = status.lines().find_map(|line| line.strip_prefix("RssAnon:")).context("no RssAnon")?;

                usage.memory_kb = usage.memory_kb.max(resident.trim_end_matches("kB").trim().parse()?);
                usage.descriptors = usage.descriptors.max(fs_err::read_dir(format!("/proc/{pid}/fd"))?.count() as u64);
            }

            // The writer may be pruning.
            let objects = wait_for(WAIT_TIMEOUT, "a listing", || files(&self.cluster.base.dir().join("store")))?;
            usage.stored_kb =
                objects.iter().filter_map(|path| path.metadata().ok()).map(|file| file.len()).sum::<u64>() / 1024;
            self.samples.push(usage);
            Ok(())
        }

        fn finish(self, middle: Usage, last: Usage) -> Result<()> {
            let has_levelled_off = |earlier: u64, later: u64| later as f64 <= earlier as f64 * MAX_GROWTH;
            ensure!(has_levelled_off(middle.memory_kb, last.memory_kb), "the memory grows");
            ensure!(has_levelled_off(middle.descriptors, last.descriptors), "the descriptors grow");
            ensure!(has_levelled_off(middle.stored_kb, last.stored_kb), "the store grows");

            let cluster = self.cluster;
            let revision = cluster.put("marker", "last")?;
            cluster.wait_for_backup_of("marker", "last")?;
            let etcd = State::of_etcd(&cluster, &cluster.endpoint(1), Some(revision))?;
            State::of_backup(&cluster, &["--revision", &revision.to_string()])?.assert_equals(&etcd, "the backup")?;
            ensure!(cluster.wait_healthy(1)?["lineage"]["epoch"] == 1, "an epoch began although etcd kept its history");

            cluster.finish(&log_gate())
        }
    }

    fn log_gate() -> LogGate {
        let etcd_faults = ["SourceUnreachable", "SourceNoLeader"];
        let store_faults = [
            "StoreUnreachable",
            "DeltaUploadFailed",
            "SnapshotFailed",
            "PruneFailed",
            "DrillFailed",
            "ContinuityUnknown",
            "WriterLeaseFailed",
        ];

        let gate =
            etcd_faults.iter().fold(LogGate::new(), |gate, code| gate.allow(code, "members are killed and cut off"));
        let gate =
            store_faults.iter().fold(gate, |gate, code| gate.allow(code, "the store fails, and writers are frozen"));
        gate.allow("BackupPending", "a restarted agent reports a long first read of the slow store")
    }
}

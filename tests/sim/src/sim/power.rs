//! Boots, stops and freezes hosts and their processes.

use super::{Event, Sim};
use crate::divergence::Hashing;
use crate::faults::scenarios::Scenario;
use crate::gossip::Gossip;
use crate::host::Process;
use crate::mutants::{Mutant, MutantState};
use crate::setup::InitialData;
use e2d_core::base::id::{BootId, Revision};
use e2d_core::observe::{self, Hold, LocalNode, Policy, World};
use e2d_core::state::node_details::Fingerprint;
use e2d_gossip::{Input, Peer};
use rand::{Rng, RngExt};
use std::net::SocketAddr;
use std::time::Duration;

const HOUR: Duration = Duration::from_hours(1);

impl Sim {
    /// Powers a host on and starts e2d.
    pub fn boot(&mut self, h: usize) {
        if self.hosts[h].gone || self.hosts[h].is_terminated {
            return;
        }
        if !self.hosts[h].up {
            if self.setup.uses_names() {
                crate::dns::assign_address(self, h);
            }
            (self.hosts[h].up, self.hosts[h].changed) = (true, self.queue.now());
        }
        self.start_e2d(h);
    }

    pub fn power_off(&mut self, h: usize) {
        let now = self.queue.now();
        let host = &mut self.hosts[h];
        (host.up, host.frozen, host.changed) = (false, false, now);
        (host.process, host.etcd, host.exit, host.etcd_changed) = (None, None, None, now);
        host.deferred.clear();

        if self.setup.uses_names() {
            crate::pods::on_power_off(self, h);
        }
    }

    /// Suspends all processes of a host, as SIGSTOP would.
    pub fn freeze(&mut self, h: usize) {
        (self.hosts[h].frozen, self.hosts[h].changed) = (self.hosts[h].up, self.queue.now());
    }

    /// Resumes a frozen host. Packets that arrived during the freeze are delivered before other events.
    pub fn thaw(&mut self, h: usize) {
        if !std::mem::take(&mut self.hosts[h].frozen) {
            return;
        }
        self.hosts[h].changed = self.queue.now();
        let (packets, others): (Vec<_>, Vec<_>) = std::mem::take(&mut self.hosts[h].deferred)
            .into_iter()
            .partition(|event| matches!(event, Event::Arrive(_)));
        for event in packets.into_iter().chain(others) {
            self.queue.after(Duration::ZERO, event);
        }
        // etcd has heard nothing during the freeze, so a leader must confirm its quorum again.
        if let Some(etcd) = &mut self.hosts[h].etcd {
            etcd.server.idle_ticks += 1;
        }
    }

    /// Starts e2d, which adopts the host's etcd if that is running.
    pub fn start_e2d(&mut self, h: usize) {
        let host = &self.hosts[h];
        if !host.up || host.process.is_some() || host.refused.is_some() {
            return;
        }
        let boot = BootId(self.rng.next_u64().max(1));
        let ahead = Duration::from_micros(self.rng.random_range(0..1_000_000_000_000));
        let has_rare_snapshots = matches!(
            self.setup.scenario,
            Scenario::DisksLostAfterResume | Scenario::Survivor | Scenario::LostObjects | Scenario::SlowShutdown
        ) || (self.setup.has_other_histories() && !self.setup.seed.is_multiple_of(3));
        let policy = Policy {
            size: self.setup.size,
            has_store: self.setup.has_store,
            imports: self.setup.initial_data == InitialData::Import,
            replace_after: self.setup.replace_after,
            learner_patience: Duration::from_secs(15),
            archive_interval: if has_rare_snapshots { HOUR } else { Duration::from_secs(15) },
            prune_interval: Duration::from_secs(20),
            records_changes: self.setup.scenario != Scenario::SlowShutdown,
            discovers: self.setup.has_ec2(),
            recovers: matches!(self.setup.scenario, Scenario::Ec2 | Scenario::Survivor)
                || (self.setup.mutant.is_none() && self.setup.seed.is_multiple_of(2)),
            resumes: self.setup.mutant.is_none() && self.setup.seed % 7 == 1,
            ..Policy::default()
        };
        let host = &mut self.hosts[h];
        let me = LocalNode {
            label: format!("host{h}"),
            boot,
            peer_url: host.peer_url.clone(),
            client_url: host.peer_url.replace("2380", "2379"),
            machine: if self.setup.uses_names() {
                String::new()
            } else if self.setup.shares_machine_ids() {
                "template".to_owned()
            } else {
                format!("machine{h}.{}", host.generation)
            },
            ..LocalNode::default()
        };
        let now = self.queue.now() + ahead;
        let volume = &host.volume;
        let (identity, state, saved) = (volume.identity.clone(), volume.state.clone(), volume.recall.clone());
        let mut world = World::new(now, policy, me, identity, state, saved);
        let kernel_boot = match self.setup.mutant {
            Some(Mutant::MachineIdIsProof) => world.me.machine.clone(),
            _ => format!("{h}.{}.{}", host.generation, host.reboots),
        };
        world.observe_gossip_address(host.addr);
        world.enable_branches();
        let details = world.local_details_mut();
        details.advertises_name = self.setup.uses_names();
        details.kernel_boot = (!details.advertises_name).then(|| Fingerprint::of(&kernel_boot));
        if let Some(etcd) = &host.etcd {
            world.on_etcd_started(observe::Process::Running { gate: etcd.gate, since: now });
        }
        host.process = Some(Process {
            boot,
            clock_offset: ahead,
            world,
            gossip: None,
            busy: Default::default(),
            plan_queued: false,
            delta_stream: None,
            writes_deltas: false,
            last_delta: None,
            branching: crate::branches::Branching::default(),
            store_polls: 0,
            completed_poll: 0,
            awaited_poll: None,
            round: None,
            memo: MutantState::default(),
            hashing: Hashing::default(),
            duty: None,
            liveness_polls: 0,
            audited_at: None,
            resolved_at: None,
        });
        self.note(|| format!("host{h} e2d starts, boot {boot}"));
        self.sync_hold(h);
        self.join_gossip(h);
        self.start_timers(h);
    }

    /// Kills e2d, and leaves its etcd running.
    pub fn kill_e2d(&mut self, h: usize) {
        self.hosts[h].process = None;
    }

    /// Terminates a host's etcd. e2d notices at its next observation.
    pub fn terminate_etcd(&mut self, h: usize, cause: observe::ExitCause) {
        let now = self.queue.now();
        let host = &mut self.hosts[h];
        if host.etcd.take().is_some() {
            (host.exit, host.etcd_changed) = (Some(cause), now);
        }
    }

    /// Passes the host's hold state to its e2d.
    pub fn sync_hold(&mut self, h: usize) {
        let host = &mut self.hosts[h];
        let hold = host.held.then(|| Hold { reason: "maintenance".into(), remaining: Duration::from_mins(1) });
        if let Some(process) = &mut host.process {
            process.world.hold = hold;
        }
    }

    /// Starts the gossip engine, if the process has a node ID.
    pub fn join_gossip(&mut self, h: usize) {
        let seeds: Vec<SocketAddr> = self.hosts.iter().map(|host| host.addr).collect();
        let (now, seed, addr) = (self.queue.now(), self.rng.next_u64(), self.hosts[h].addr);
        let (Some(process), Some(keys)) = (&mut self.hosts[h].process, self.keys.clone()) else { return };
        let Some(node) = process.world.node() else { return };
        let me = Peer { node, boot: process.boot, addr };
        match Gossip::new(me, keys, process.local_time(now), seed) {
            Ok(gossip) => process.gossip = Some(gossip),
            Err(error) => self.breach("harness", &error.to_string()),
        }
        if self.setup.uses_names() {
            self.hosts[h].process.iter_mut().for_each(|process| process.resolved_at = None);
        } else {
            self.feed_gossip(h, Input::Seeds(seeds));
        }
    }

    /// Starts a process's periodic gossip, observation and store events. They must be started again after its boot ID
    /// changes.
    pub fn start_timers(&mut self, h: usize) {
        let Some(process) = &mut self.hosts[h].process else { return };
        process.store_polls += 1;
        (process.plan_queued, process.duty) = (false, None);
        let (boot, poll) = (process.boot, process.store_polls);
        self.queue.after(Duration::ZERO, Event::Wake(h, boot));
        self.queue.after(Duration::ZERO, Event::Observe(h, boot));
        self.queue.after(Duration::ZERO, Event::PollStore(h, boot, poll));
    }

    /// Gives the first `size` hosts the data of a plain etcd cluster that predates e2d.
    pub(super) fn install_plain_etcd(&mut self) {
        let ids: Vec<_> = (0..self.setup.size).map(|_| e2d_core::base::id::MemberId(self.rng.next_u64())).collect();
        let slot = |(h, id): (usize, &e2d_core::base::id::MemberId)| {
            let (name, peer_url) = (format!("plain{h}"), self.hosts[h].peer_url.clone());
            (*id, crate::raft::MemberSlot { name, peer_url, voter: true })
        };
        let slots: std::collections::BTreeMap<_, _> = ids.iter().enumerate().map(slot).collect();
        let cluster = e2d_core::base::raft_id::cluster_id(&ids);
        let keys = crate::raft::Keyspace { revision: Revision(1), ..crate::raft::Keyspace::default() };
        for (h, id) in ids.into_iter().enumerate() {
            self.ledger.serials += 1;
            let disk = crate::raft::Disk::new(cluster, id, slots.clone(), keys.clone(), self.ledger.serials);
            self.hosts[h].volume.data = Some(Box::new(disk));
        }
        self.ledger.plain = Some(cluster);
    }
}

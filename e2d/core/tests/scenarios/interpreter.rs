//! The scenario script interpreter. Each line is one command, and its output follows it.
//!
//! | command | effect |
//! |---|---|
//! | `size N`, `store shared\|private\|none` | configures the cluster; must come first |
//! | `auto-recover` | sets `--quorum-loss-policy auto`; must come first |
//! | `boot N…`, `kill N…` | powers machines on or off |
//! | `wipe N…` | powers machines off and erases their disks |
//! | `deny N…`, `away N…`, `open N…` | makes the store deny access, time out or work |
//! | `forget-lineage` | deletes the lineage object |
//! | `cut-gossip N…`, `cut-peers N…`, `heal N…` | blocks the gossip or raft port, or unblocks both |
//! | `keep N`, `set-back N` | saves a copy of the disk, or rolls back to it |
//! | `copy N to M` | clones N's disk to machine M |
//! | `damage N`, `hide N`, `show N` | corrupts etcd's data, or makes the data directory unreadable or readable |
//! | `plain-etcd N…` | installs an etcd cluster without e2d |
//! | `write N` | commits N writes |
//! | `lag N M` | puts member N behind by M entries |
//! | `room N M` | sets N's free disk space to M MiB |
//! | `hold TEXT`, `release` | sets or releases a hold |
//! | `advance Ns` | advances time and refreshes observations, without planning |
//! | `run Ns` | plans and applies four times a second, printing each action |
//! | `plan N…` | prints the nodes' plans |
//! | `status` | prints the state of the store, nodes and etcd |

use crate::etcd::{self, Cluster, Clusters};
use crate::host::{Disk, Host};
use crate::store::{Access, Store};
use e2d_core::base::id::{ClusterId, Digest, LineageId, MemberId, Revision, SnapshotId};
use e2d_core::base::time::Moment;
use e2d_core::decision::action::Action;
use e2d_core::observe::{ExitCause, Hold, Member, Policy, Process, Seen, SnapshotInfo, World};
use e2d_core::plan::{self, Verdict};
use e2d_core::protocol::liveness;
use e2d_core::protocol::startup_check::{self, StartupRequest};
use e2d_core::state::node_details::Fingerprint;
use std::collections::BTreeMap;
use std::fmt::Write;
use std::time::Duration;

const TICK: Duration = Duration::from_millis(250);
const START: Moment = Moment(1_000_000_000);

pub(crate) struct Scenario {
    now: Moment,
    policy: Policy,
    stores: Vec<Store>,
    hosts: BTreeMap<usize, Host>,
    clusters: Clusters,
    hold: Option<String>,
    private: bool,
    output: String,
}

impl Scenario {
    /// Runs a script and returns its output.
    pub(crate) fn run(script: &str) -> String {
        let policy = Policy { size: 3, archive_interval: Duration::from_hours(1), ..Policy::default() };
        let mut scenario = Self {
            now: START,
            policy,
            stores: vec![Store::default()],
            hosts: BTreeMap::new(),
            clusters: Clusters::new(),
            hold: None,
            private: false,
            output: String::new(),
        };
        for line in script.lines() {
            if line.is_empty() || line.starts_with('#') {
                scenario.print(line);
                continue;
            }
            scenario.print(&format!("> {line}"));
            let words: Vec<&str> = line.split_whitespace().collect();
            scenario.run_command(&words);
        }
        scenario.output
    }

    fn print(&mut self, line: &str) {
        writeln!(self.output, "{}", line.trim_end()).unwrap();
    }

    /// Prints a line with the elapsed simulated time.
    fn print_timed(&mut self, line: &str) {
        let elapsed = self.now.since(START);
        let (minutes, seconds) = (elapsed.as_secs() / 60, elapsed.as_secs_f64() % 60.0);
        self.print(&format!("  {minutes:02}:{seconds:05.2} {line}"));
    }

    fn run_command(&mut self, words: &[&str]) {
        let numbers: Vec<usize> = words.iter().filter_map(|word| word.trim_end_matches('s').parse().ok()).collect();
        match (words[0], numbers.as_slice()) {
            ("size", [n]) => self.policy.size = *n,
            ("store", []) => {
                self.policy.has_store = words[1] != "none";
                self.private = words[1] == "private";
            }
            ("auto-recover", []) => self.policy.recovers = true,
            ("forget-lineage", []) => self.stores[0].lineage = None,
            ("write", [n]) => {
                for cluster in self.clusters.values_mut().filter(|cluster| cluster.leader.is_some()) {
                    cluster.index += *n as u64;
                    cluster.revision.0 += i64::try_from(*n).unwrap();
                }
            }
            ("hold", _) => self.hold = Some(words[1..].join(" ")),
            ("release", []) => self.hold = None,
            ("advance", [seconds]) => {
                self.observe_all();
                self.now = self.now + Duration::from_secs(*seconds as u64);
            }
            ("run", [seconds]) => {
                let end = self.now + Duration::from_secs(*seconds as u64);
                while self.now < end {
                    self.now = self.now + TICK;
                    self.observe_all();
                    let hosts: Vec<usize> = self.hosts.keys().copied().collect();
                    for n in hosts {
                        self.reconcile(n);
                    }
                }
            }
            ("plan", hosts) => {
                self.observe_all();
                for n in hosts {
                    self.print_plan(*n);
                }
            }
            ("status", []) => self.status(),
            ("copy", [from, to]) => {
                let disk = self.hosts[from].disk.clone();
                self.host(*to).disk = disk;
            }
            ("room", [n, free]) => self.host(*n).free_bytes = Some((*free as u64) << 20),
            ("lag", [n, behind]) => self.host(*n).behind = *behind as u64,
            ("plain-etcd", hosts) => self.plain_etcd(hosts),
            (command, hosts) => hosts.iter().for_each(|n| self.run_host_command(command, *n)),
        }
        self.observe_all();
    }

    fn host(&mut self, n: usize) -> &mut Host {
        let store = if self.private { n } else { 0 };
        while self.stores.len() <= store {
            self.stores.push(Store::default());
        }
        let host = self.hosts.entry(n).or_insert_with(|| Host::new(n));
        host.store = store;
        host
    }

    /// Runs a command that affects one host.
    fn run_host_command(&mut self, command: &str, n: usize) {
        let (now, policy) = (self.now, self.policy.clone());
        let host = self.host(n);
        match command {
            "boot" => host.boot(now, &policy),
            "kill" => host.power_off(),
            "wipe" => {
                host.power_off();
                host.disk = Disk::default();
            }
            "deny" => host.access = Access::Denied,
            "away" => host.access = Access::Unreachable,
            "open" => host.access = Access::Open,
            "cut-gossip" => host.gossip_cut = true,
            "cut-peers" => host.peer_port_cut = true,
            "heal" => (host.gossip_cut, host.peer_port_cut) = (false, false),
            "keep" => host.saved_disk = Some(host.disk.clone()),
            "set-back" => {
                host.power_off();
                host.disk = host.saved_disk.clone().unwrap();
                host.boot(now, &policy);
            }
            "damage" => {
                host.disk.damaged = true;
                host.etcd = None;
                if let Some(world) = &mut host.world {
                    let cause = ExitCause::Corrupt("walpb: crc mismatch".to_owned());
                    world.on_etcd_exited(Process::Exited { cause, at: now });
                }
            }
            "hide" => host.readable = false,
            "show" => host.readable = true,
            _ => panic!("unknown command {command}"),
        }
    }

    /// Gives the hosts the data of an etcd cluster that ran without e2d.
    fn plain_etcd(&mut self, hosts: &[usize]) {
        let id = ClusterId(0xc1d0_e7cd);
        let mut members = Vec::new();
        for &n in hosts {
            let member = MemberId(0xe7cd_0000 + n as u64);
            let host = self.host(n);
            host.disk.data = Some((id, member, 500));
            members.push(Member {
                id: member,
                name: format!("etcd{n}"),
                peer_url: host.peer_url(),
                more_urls: vec![],
                learner: false,
            });
        }
        self.clusters.insert(id, Cluster { members, index: 500, revision: Revision(400), marked: false, leader: None });
    }

    /// Refreshes every node's observations.
    fn observe_all(&mut self) {
        etcd::elect(&mut self.clusters, &self.hosts);
        let all_hosts = self.hosts.clone();
        let (now, stores, hold) = (self.now, &mut self.stores, &self.hold);
        for host in self.hosts.values_mut() {
            let data = host.inspect();
            let Some(world) = &mut host.world else { continue };
            world.now = now;
            let remaining = Duration::from_mins(30);
            world.hold = hold.clone().map(|reason| Hold { reason, remaining });
            // No scenario's disk has writes that the backups lack.
            world.observe_disk_revision(Some(Revision(1)));
            world.observe_data_dir(data);
            world.free_bytes = host.free_bytes;
            if world.policy.has_store {
                world.observe_store(stores[host.store].poll(host.access, now));
            }
            see_peers(world, host.n, !host.gossip_cut, &all_hosts);
            // A host keeps its kernel, so a restore on it needs no challenge.
            world.local_details_mut().kernel_boot = Some(Fingerprint::of(&host.n.to_string()));
            if let Some(duty) = liveness::duty(world) {
                let record = &mut stores[host.store].liveness;
                *record = duty.update(record).unwrap_or_else(|| record.clone());
                world.observe_liveness(duty.cluster, now, Ok(record.clone()));
            }
            exit_if_removed(&self.clusters, host);
            etcd::observe(&self.clusters, &all_hosts, host);
            if let (Some((id, _, index)), Some(_)) = (&mut host.disk.data, host.etcd) {
                *index = self.clusters.get(id).map_or(*index, |cluster| cluster.index.saturating_sub(host.behind));
            }
        }
        self.answer_startup_checks();
    }

    /// Has every reachable node answer the startup checks in progress.
    fn answer_startup_checks(&mut self) {
        let hosts: Vec<usize> = self.hosts.keys().copied().collect();
        for n in &hosts {
            let Some(asker) = self.hosts[n].world.as_ref().filter(|_| self.hosts[n].can_gossip()) else { continue };
            let (Some(check), Some(membership), Some(node)) = (&asker.interview, asker.state.place, asker.node())
            else {
                continue;
            };
            let request = StartupRequest { node, boot: asker.me.boot, place: membership, start: check.start };
            for other in hosts.iter().filter(|other| *other != n) {
                let host = self.hosts.get_mut(other).unwrap();
                let can_gossip = host.can_gossip();
                let Some(world) = host.world.as_mut().filter(|_| can_gossip) else { continue };
                let (reply, saved) = startup_check::answer_request(world, &request);
                world.recall = saved;
                let responder = world.node();
                let asker = self.hosts.get_mut(n).and_then(|host| host.world.as_mut());
                if let (Some(responder), Some(asker)) = (responder, asker) {
                    asker.observe_startup_reply(responder, reply);
                }
            }
        }
    }

    fn print_plan(&mut self, n: usize) {
        let Some(world) = &self.hosts[&n].world else { return self.print(&format!("  node {n} is off")) };
        for line in plan::plan(world).report.to_string().lines() {
            self.print(&format!("  node {n}: {line}"));
        }
    }

    fn reconcile(&mut self, n: usize) {
        let host = self.hosts.get_mut(&n).unwrap();
        let entropy = host.entropy();
        let Some(world) = &mut host.world else { return };
        world.entropy = entropy;
        let plan = plan::plan(world);
        let actions: Vec<Action> = plan.actions().map(|(_, action)| action.clone()).collect();
        host.gossiped = world.node().map(|_| plan.word);
        let messages: Vec<String> = plan
            .report
            .lines
            .iter()
            .filter(|line| matches!(line.verdict, Verdict::Act(_)))
            .map(ToString::to_string)
            .collect();
        for (action, text) in actions.into_iter().zip(messages) {
            // Saving the peers' progress is routine, and is not printed.
            let routine = matches!(&action, Action::Recall(saved) if saved.lineage == self.hosts[&n].world.as_ref().unwrap().recall.lineage);
            if !routine {
                self.print_timed(&format!("node {n}: {text}"));
            }
            self.apply(n, &action);
        }
    }

    fn apply(&mut self, n: usize, action: &Action) {
        let now = self.now;
        let done = self.apply_effects(n, action);
        let host = self.hosts.get_mut(&n).unwrap();
        let Some(world) = &mut host.world else { return };
        match action {
            Action::Identify(identity) => world.on_identity_saved(identity.clone()),
            Action::Remember(state) => world.on_state_saved((**state).clone()),
            Action::Recall(saved) => world.on_cluster_state_saved((**saved).clone()),
            Action::Interview { start } => world.on_startup_check_sent(*start),
            Action::Start(launch) => world.on_etcd_started(Process::Running { gate: launch.gate, since: now }),
            Action::Stop { .. } => world.on_etcd_exited(Process::Exited { cause: ExitCause::Stopped, at: now }),
            _ => {}
        }
        match done {
            Ok(()) => world.on_action_succeeded(action.kind()),
            Err(why) => world.on_action_failed(action.kind(), why),
        }
        if let Action::WriteLineage { .. } | Action::Identify(_) = action {
            host.draws += 1;
        }
        let world = host.world.as_ref().unwrap();
        (host.disk.identity, host.disk.state, host.disk.recall) =
            (world.identity.clone(), world.state.clone(), world.recall.clone());
        if let Action::Refuse { .. } = action {
            host.power_off();
        }
        self.observe_all();
    }

    /// Applies an action's effects on the store, etcd and its data.
    fn apply_effects(&mut self, n: usize, action: &Action) -> Result<(), String> {
        let now = self.now;
        let host = self.hosts.get_mut(&n).unwrap();
        let own = host.disk.data;
        let cluster = own.and_then(|(id, ..)| self.clusters.get_mut(&id));
        match action {
            Action::WriteLineage { replaces, lineage } => {
                return self.stores[host.store].swap(host.access, replaces.as_ref(), lineage);
            }
            Action::Restore { source, launch } => {
                let revision = Revision(source.revision.0 + i64::try_from(source.bump).unwrap());
                host.disk.data = Some((launch.place.cluster, launch.place.member, 1));
                self.clusters.entry(launch.place.cluster).or_insert_with(|| etcd::bootstrap(launch, revision));
            }
            Action::Start(launch) => etcd::start(&mut self.clusters, host, launch),
            Action::Stop { .. } => host.etcd = None,
            Action::Quarantine(_) => {
                (host.disk.data, host.disk.damaged) = (None, false);
                host.quarantined += 1;
            }
            Action::MarkRestored { .. } => cluster.into_iter().for_each(|cluster| cluster.marked = true),
            Action::AddLearner { node, peer_url } => {
                let id = MemberId(0x1ea2_0000 + (node.0 & 0xffff));
                let (name, peer_url) = (String::new(), peer_url.clone());
                if let (Some(cluster), Some(world)) = (cluster, &mut host.world) {
                    cluster.members.push(Member { id, name, peer_url, more_urls: vec![], learner: true });
                    world.sponsored.insert(id, (*node, now));
                }
            }
            Action::Promote { member: id } => {
                let members = cluster.into_iter().flat_map(|cluster| &mut cluster.members);
                members.filter(|member| member.id == *id).for_each(|member| member.learner = false);
            }
            Action::Remove(evidence) => {
                let id = evidence.subject().member;
                if let Some(cluster) = cluster {
                    cluster.members.retain(|member| member.id != id);
                }
            }
            Action::Archive => {
                if let (Some(world), Some(cluster)) = (&mut host.world, cluster) {
                    let seen = snapshot(world, cluster);
                    world.archived = Some(Seen { value: seen.revision, at: now });
                    self.stores[host.store].snapshots.push(seen);
                }
            }
            Action::Drill { .. } => {
                let epoch = host.disk.state.place.map(|membership| membership.epoch);
                self.stores[host.store].drill = epoch.map(|epoch| (epoch, now));
            }
            _ => {}
        }
        Ok(())
    }

    fn status(&mut self) {
        let mut lines = Vec::new();
        if self.policy.has_store && !self.private {
            let store = &self.stores[0];
            let object = store.lineage.as_ref().map_or("no lineage".to_owned(), |(lineage, _)| {
                format!(
                    "epoch {} is {}, seq {}, {} members",
                    lineage.epoch,
                    lineage.state,
                    lineage.seq,
                    lineage.members.len()
                )
            });
            lines.push(format!("store: {object}; {} snapshots", store.snapshots.len()));
        }
        for host in self.hosts.values() {
            let node =
                host.disk.identity.as_ref().map_or("no identity".to_owned(), |identity| identity.node.to_string());
            let etcd = host.etcd.map_or("etcd stopped".to_owned(), |gate| format!("etcd {gate}"));
            let power = if host.world.is_some() { "on" } else { "off" };
            let epoch =
                host.disk.state.place.map_or(String::new(), |membership| format!(" of epoch {}", membership.epoch));
            let phase = format!("{:?}", host.disk.state.phase).to_lowercase();
            let quarantined =
                if host.quarantined > 0 { format!(", {} quarantined", host.quarantined) } else { String::new() };
            lines.push(format!("node {}: {power}, {node}, {phase}{epoch}, {etcd}{quarantined}", host.n));
        }
        for cluster in self.clusters.values().filter(|cluster| cluster.leader.is_some()) {
            let kind = |member: &Member| if member.learner { " (learner)" } else { "" };
            let members: Vec<String> =
                cluster.members.iter().map(|member| format!("{}{}", member.id, kind(member))).collect();
            lines.push(format!("etcd: {} at revision {}", members.join(", "), cluster.revision));
        }
        for line in lines {
            self.print(&format!("  {line}"));
        }
    }
}

/// Simulates gossip: updates the peers' liveness and state, and detects a clone of this node's disk.
fn see_peers(world: &mut World, own: usize, can_gossip: bool, all_hosts: &BTreeMap<usize, Host>) {
    let me = world.node();
    world.clone_at = None;
    for (n, host) in all_hosts.iter().filter(|(n, _)| **n != own) {
        let Some(identity) = &host.disk.identity else { continue };
        let (alive, node) = (can_gossip && host.can_gossip(), identity.node);
        if Some(node) == me {
            world.clone_at = alive.then(|| host.addr());
            continue;
        }
        let first = all_hosts.values().find(|other| other.disk.identity.as_ref().is_some_and(|id| id.node == node));
        if first.is_some_and(|first| first.n != *n) || (!alive && !world.peers.contains_key(&node)) {
            continue;
        }
        let boot =
            host.world.as_ref().map_or(world.peers.get(&node).map(|peer| peer.boot), |world| Some(world.me.boot));
        world.observe_peer(node, boot.unwrap_or_default(), host.addr(), alive, alive.then_some(world.now));
        if let Some(state) = host.gossiped.clone().filter(|_| alive) {
            world.observe_peer_state(node, state);
            world.observe_peer_details(node, host.world.as_ref().map_or_default(plan::node_state::own_details));
        }
        if let Some(copy) = host.disk.recall.lineage.clone().filter(|_| alive) {
            world.observe_lineage_copy(node, copy);
        }
    }
    // Node IDs that no host has any more are marked dead.
    let known: Vec<_> = world.peers.iter().map(|(node, peer)| (*node, peer.boot, peer.addr)).collect();
    for (node, boot, addr) in known {
        if !all_hosts.values().any(|host| host.disk.identity.as_ref().is_some_and(|identity| identity.node == node)) {
            world.observe_peer(node, boot, addr, false, None);
        }
    }
}

/// Makes etcd exit once it learns that its member was removed.
fn exit_if_removed(clusters: &Clusters, host: &mut Host) {
    let (Some(world), Some((id, member, _))) = (&mut host.world, host.disk.data) else { return };
    let Some(cluster) = clusters.get(&id).filter(|cluster| cluster.leader.is_some() && host.etcd.is_some()) else {
        return;
    };
    if !host.peer_port_cut && !cluster.members.iter().any(|listed| listed.id == member) {
        host.etcd = None;
        world.on_etcd_exited(Process::Exited { cause: ExitCause::Removed, at: world.now });
    }
}

fn snapshot(world: &World, cluster: &Cluster) -> SnapshotInfo {
    SnapshotInfo {
        sealed: false,
        id: SnapshotId(Digest::of(&cluster.revision.0.to_be_bytes())),
        lineage: world.state.place.map_or(LineageId(0), |membership| membership.lineage),
        epoch: world.state.place.map_or_default(|membership| membership.epoch),
        revision: cluster.revision,
        reaches: cluster.revision,
        term: 2,
        index: cluster.index,
        node: world.node().unwrap_or_default(),
        verified: true,
        etcd_minor: None,
        size_bytes: 8 << 20,
    }
}

//! Models the daemon around an [`Agent`]: its loop, and its polls of etcd, the lease and the store.

mod checksums;
mod deltas;
mod opening;
mod replica;
mod session;

pub(super) use session::SessionWork;

use super::etcd::{CLUSTER_ID, MEMBERS, member_id};
use super::store::{Request, unix_seconds};
use super::{Event, Mutant, Owner, Sim, invariants};
use checksums::Index;
use e2d_agent::lease::{self, RESEND_DELAY, Response};
use e2d_agent::lineage::Recorded;
use e2d_agent::{Agent, EtcdPoll, HashRound, Outcome, Settings, Step};
use e2d_core::base::id::NodeId;
use e2d_core::base::time::Moment;
use e2d_core::decision::action::Kind;
use e2d_core::observe::{Member, StorePollError, StoreView};
use e2d_core::protocol::backlog::Backlog;
use e2d_core::state::node_state::DatabaseSize;
use jiff::Timestamp;
use opening::{Opened, TaskWork};
use rand::Rng;
use session::Session;
use std::collections::BTreeSet;
use std::time::Duration;

/// How long a request to a partitioned member takes to fail.
pub(super) const ETCD_TIMEOUT: Duration = Duration::from_secs(5);
const STORE_POLL_INTERVAL: Duration = Duration::from_secs(30);
const STORE_RETRY_INTERVAL: Duration = Duration::from_secs(1);
/// A plan that takes more steps at once is in a loop.
const MAX_STEPS: usize = 20;

pub(super) enum Work {
    Wake,
    PollEtcd,
    Lease(Response),
    /// The number is that of the poll. A newer one replaces it.
    PollStore(u64),
    StorePolled {
        request_number: u64,
        view: Option<Box<StoreView>>,
        snapshot_at: Option<Timestamp>,
    },
    /// The number is that of the task or session. The work of a cancelled one is dropped.
    Task(u64, TaskWork),
    Session(u64, SessionWork),
    Prune {
        has_lease: bool,
    },
    CopyToReplica,
    Stop,
}

#[derive(Clone, Copy, Debug)]
pub(super) struct Connection {
    pub(super) member: usize,
    made_at: Moment,
    answered_at: Moment,
    index: Option<Index>,
    hashes: HashRound,
    hashes_due_at: Moment,
}

pub(super) struct Process {
    pub(super) owner: Owner,
    pub(super) agent: Agent,
    pub(super) connection: Option<Connection>,
    pub(super) session: Option<Session>,
    pub(super) has_exited: bool,
    /// Whether the last comparison got as far as reading etcd's keys.
    pub(super) has_compared_all_keys: bool,
    pub(super) replica_backlog: Backlog,
    /// When the last successful request for the lease started.
    pub(super) lease_read_at: Moment,
    /// Numbers the tasks and sessions.
    started: u64,
    task: Option<u64>,
    opened: Option<Opened>,
    remembered: Option<Recorded>,
    wakes_at: Moment,
    lease_requested_at: Moment,
    store_polls: u64,
    is_polling_store: bool,
    /// The request number of the last poll of the store.
    polled_request: u64,
}

impl Process {
    pub(super) fn start(sim: &mut Sim, index: usize) -> Self {
        let owner = Owner { host: index, node: NodeId(sim.rng.next_u64()) };
        let (setup, host) = (&sim.setup, &sim.hosts[index]);
        let settings = Settings {
            node: owner.node,
            name: format!("agent{index}"),
            policy: setup.policy(),
            delta_interval: setup.delta_interval,
            poll_interval: setup.poll_interval,
            has_other_endpoints: setup.has_all_endpoints,
            is_metered: setup.is_metered,
            replaced_epoch: host.replaced_epoch,
        };
        let rival = host.rival.clone().filter(|_| !sim.is(Mutant::RivalForgottenOnRestart));

        let process = Self {
            owner,
            agent: Agent::new(settings, rival, sim.now()),
            connection: None,
            session: None,
            has_exited: false,
            has_compared_all_keys: false,
            replica_backlog: Backlog::default(),
            lease_read_at: Moment::default(),
            started: 0,
            task: None,
            opened: None,
            remembered: host.last_epoch.clone().filter(|_| !sim.is(Mutant::EpochForgottenOnRestart)),
            wakes_at: Moment::default(),
            lease_requested_at: Moment::default(),
            store_polls: 0,
            is_polling_store: false,
            polled_request: 0,
        };
        process.schedule(sim, Duration::ZERO, Work::PollEtcd);
        process.schedule(sim, Duration::ZERO, Work::PollStore(0));
        if sim.setup.has_replica {
            process.schedule(sim, Duration::ZERO, Work::CopyToReplica);
        }
        process
    }

    pub(super) fn handle(&mut self, sim: &mut Sim, work: Work) {
        self.agent.set_time(sim.now());
        match work {
            Work::Wake => {}
            Work::PollEtcd => self.poll_etcd(sim),
            Work::Lease(response) => self.on_lease_response(sim, response),
            Work::PollStore(number) if number == self.store_polls => self.poll_store(sim),
            Work::StorePolled { request_number, view, snapshot_at } => {
                self.on_store_polled(sim, request_number, view, snapshot_at);
            }
            Work::Task(number, work) if self.task == Some(number) => self.advance_task(sim, work),
            Work::Session(number, work) if self.session_number() == Some(number) => self.advance_session(sim, work),
            Work::PollStore(_) | Work::Task(..) | Work::Session(..) => return,
            Work::Prune { has_lease } => self.prune(sim, has_lease),
            Work::CopyToReplica => self.copy_to_replica(sim),
            Work::Stop => {
                let revision = sim.clusters[self.cluster(sim)].keys.revision;
                self.agent.on_stop(self.serving_member(sim).map(|_| revision));
            }
        }

        self.take_steps(sim);
        self.assign_work(sim);
    }

    fn take_steps(&mut self, sim: &mut Sim) {
        for _ in 0..MAX_STEPS {
            let Some(step) = self.agent.next_step().filter(|_| !self.has_exited) else { return };
            sim.note(|| format!("agent{} {step:?}", self.owner.host));
            self.apply(sim, step);
        }
        sim.breach("bounds", &format!("agent{} plans in a loop", self.owner.host));
    }

    fn apply(&mut self, sim: &mut Sim, step: Step) {
        match step {
            Step::Reconnect => self.connection = None,
            Step::SaveRival(rival) => sim.hosts[self.owner.host].rival = rival,
            Step::Compare(comparison) => self.start_task(sim, TaskWork::ReadStore(comparison)),
            Step::BeginEpoch(epoch) => self.start_task(sim, TaskWork::BeginEpoch(epoch)),
            Step::BeginBranch(new) => self.start_task(sim, TaskWork::BeginBranch(new)),
            Step::CancelTask => self.task = None,
            Step::StartSession { .. } => self.start_session(sim),
            Step::EndSession { .. } => self.session = None,
            Step::Act { action, .. } => self.start_action(sim, &action),
            Step::Prune { has_lease } => self.request(sim, Work::Prune { has_lease }),
            Step::StopWriting { backed_up, missing } => invariants::on_stop(sim, self, backed_up, missing),
            Step::Exit => self.has_exited = true,
        }
    }

    fn assign_work(&mut self, sim: &mut Sim) {
        let assignments = self.agent.assignments();
        if assignments.polls_requested != self.polled_request && !self.is_polling_store {
            self.poll_store(sim);
        }
        self.assign_session_work(sim, &assignments);

        if let Some(request) = self.agent.next_lease_request() {
            // The daemon repeats a slow write.
            let is_write = matches!(request, lease::Request::Write { .. });
            let mut delay = self.uplink_latency(sim, is_write);
            if is_write && delay > RESEND_DELAY {
                delay = delay.min(RESEND_DELAY + self.uplink_latency(sim, is_write));
            }
            self.lease_requested_at = sim.now();
            self.send(sim, delay, Request::Lease(request));
        }

        let now = sim.now();
        if let Some(at) = self.agent.wake_at().filter(|at| self.wakes_at <= now || *at < self.wakes_at) {
            self.wakes_at = at;
            self.schedule(sim, at.since(now), Work::Wake);
        }
    }

    fn on_lease_response(&mut self, sim: &mut Sim, mut response: Response) {
        let is_slow = sim.now().since(self.lease_requested_at) > Duration::from_secs(4);
        if is_slow && sim.is(Mutant::SlowRenewalCancelsSnapshot) {
            self.disconnect();
        }

        if let Response::Found(_, Some(lease)) = &mut response
            && let Some(source) = lease.report.as_mut().and_then(|report| report.source.as_mut())
            && sim.is(Mutant::WriterMayBeBehind)
        {
            let own = self.agent.world.status().map(|status| status.revision);
            source.position.revision = source.position.revision.max(own.unwrap_or_default());
        }
        if !matches!(response, Response::Failed(_)) {
            self.lease_read_at = self.lease_requested_at;
        }
        self.agent.on_lease_response(response);
    }

    fn poll_etcd(&mut self, sim: &mut Sim) {
        let now = sim.now();
        self.schedule(sim, sim.setup.poll_interval, Work::PollEtcd);
        self.agent.world.free_bytes = Some(if sim.hosts[self.owner.host].is_disk_full { 0 } else { 1 << 40 });
        if self.connection.is_none() {
            self.connect(sim);
        }
        self.compare_hashes(sim);

        let cluster = &sim.clusters[self.cluster(sim)];
        let is_serving = self.serving_member(sim).is_some();
        let Some(connection) = &mut self.connection else { return };
        if !is_serving {
            if cluster.stopped_at >= connection.made_at || now.since(connection.answered_at) >= ETCD_TIMEOUT {
                self.disconnect();
            }
            return;
        }

        connection.answered_at = now;
        let id = member_id(connection.member);
        self.agent.on_etcd_poll(EtcdPoll {
            started_at: now,
            term: 1,
            position: cluster.position(),
            size: DatabaseSize { file_bytes: 1 << 20, used_bytes: 1 << 20, quota_bytes: 1 << 30 },
            members: vec![Member {
                id,
                name: String::new(),
                peer_url: String::new(),
                more_urls: vec![],
                learner: false,
            }],
            has_corrupt_alarm: false,
            full: BTreeSet::new(),
            hashes: connection.hashes,
        });
    }

    fn connect(&mut self, sim: &mut Sim) {
        let avoided = self.agent.assignments().avoided_member;
        let cluster = &sim.clusters[self.cluster(sim)];
        let serving = self.endpoints(sim).filter(|member| cluster.serves(*member));
        let member = serving.min_by_key(|member| Some(member_id(*member)) == avoided);

        if let Some(member) = member.filter(|_| sim.reaches_store(self.owner.host)) {
            sim.note(|| format!("agent{} connects to member {member}", self.owner.host));
            self.connection = Some(Connection {
                member,
                made_at: sim.now(),
                answered_at: sim.now(),
                index: None,
                hashes: HashRound::Undecided,
                hashes_due_at: sim.now(),
            });
            self.request_hashes(sim);
            self.agent.on_connected(CLUSTER_ID, member_id(member));
        }
    }

    fn disconnect(&mut self) {
        self.connection = None;
        self.agent.on_disconnected();
    }

    fn poll_store(&mut self, sim: &mut Sim) {
        self.store_polls += 1;
        self.is_polling_store = true;
        self.polled_request = self.agent.assignments().polls_requested;

        let is_reachable = sim.reaches_store(self.owner.host);
        let view = is_reachable.then(|| Box::new(sim.store.view(&sim.histories, sim.now())));
        let snapshot_at =
            sim.store.latest.and_then(|latest| Timestamp::from_second(unix_seconds(latest.base.taken_at)).ok());
        self.request(sim, Work::StorePolled { request_number: self.polled_request, view, snapshot_at });
    }

    fn on_store_polled(
        &mut self,
        sim: &mut Sim,
        request: u64,
        view: Option<Box<StoreView>>,
        snapshot_at: Option<Timestamp>,
    ) {
        let interval = if view.is_some() { STORE_POLL_INTERVAL } else { STORE_RETRY_INTERVAL };
        self.is_polling_store = false;
        self.schedule(sim, interval, Work::PollStore(self.store_polls));

        match view {
            Some(_) if self.agent.is_stale_poll(request) => {}
            Some(view) => self.agent.on_store_poll(*view, snapshot_at),
            None => self.agent.on_store_error(StorePollError::Unreachable("no answer".to_owned())),
        }
    }

    fn prune(&mut self, sim: &mut Sim, has_lease: bool) {
        let own_claim = self.agent.world.state.place.map(|membership| membership.claim);
        let is_own_epoch = sim.store.recorded().map(|recorded| recorded.lineage.claim.nonce) == own_claim;
        let is_allowed = if has_lease { self.passes_fence(sim) } else { !sim.is(Mutant::PruningNeedsLease) };
        if !(sim.reaches_store(self.owner.host) && is_own_epoch && is_allowed) {
            return self.agent.on_action_done(Kind::Prune, Err("cannot prune".to_owned()));
        }

        let deleted = sim.store.prune(&sim.histories, &sim.setup.retention, sim.queue.now());
        invariants::on_pruned(sim, &deleted);
        self.agent.on_action_done(Kind::Prune, Ok(Outcome::Pruned));
    }

    /// Returns whether the daemon would let a write to the store start.
    fn passes_fence(&self, sim: &mut Sim) -> bool {
        let holds_lease = self.agent.election().valid_until() > Some(sim.now());
        if holds_lease {
            invariants::on_fenced_write(sim, self.owner);
        }
        holds_lease
    }

    pub(super) fn cluster(&self, sim: &Sim) -> usize {
        sim.hosts[self.owner.host].cluster
    }

    pub(super) fn last_answer(&self) -> Moment {
        self.connection.map_or(Moment::default(), |connection| connection.answered_at)
    }

    /// Lists the members in the agent's `--endpoints`.
    fn endpoints(&self, sim: &Sim) -> std::ops::Range<usize> {
        let local = self.owner.host % MEMBERS;
        if sim.setup.has_all_endpoints { 0..MEMBERS } else { local..local + 1 }
    }

    /// Returns the connected member, if a request on the connection would succeed.
    pub(super) fn serving_member(&self, sim: &Sim) -> Option<usize> {
        let cluster = &sim.clusters[self.cluster(sim)];
        let connection = self.connection.filter(|connection| cluster.stopped_at < connection.made_at)?;
        cluster.serves(connection.member).then_some(connection.member)
    }

    /// On a thin uplink, a write waits behind the upload of a snapshot.
    fn uplink_latency(&self, sim: &mut Sim, is_write: bool) -> Duration {
        let is_uploading = self.session.as_ref().is_some_and(|session| session.is_uploading);
        if is_write && is_uploading && sim.setup.has_thin_uplink {
            sim.millis(4_000..7_000)
        } else {
            sim.latency(self.owner.host)
        }
    }

    fn schedule(&self, sim: &mut Sim, delay: Duration, work: Work) {
        sim.queue.after(delay, Event::Work(self.owner, work));
    }

    /// Schedules work that takes one round trip to the store.
    fn request(&self, sim: &mut Sim, work: Work) {
        invariants::on_request(sim, self.owner.host);
        let delay = 2 * sim.latency(self.owner.host);
        self.schedule(sim, delay, work);
    }

    fn send(&self, sim: &mut Sim, delay: Duration, request: Request) {
        invariants::on_request(sim, self.owner.host);
        sim.queue.after(delay, Event::Request(self.owner, request));
    }
}

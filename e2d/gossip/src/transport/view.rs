//! A point-in-time view of gossip state, which callers read at their own pace.

use crate::counters::Counters;
use crate::engine::Engine;
use crate::event::Event;
use crate::identity::Peer;
use crate::items::Item;
use crate::peers::PeerStatus;
use e2d_core::base::time::Moment;

/// The maximum length of each of the view's lists of replaced and cloned processes.
const MAX_HISTORY: usize = 64;

/// The gossip state at one point in time. Missing a view loses nothing, because the next one supersedes it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct View {
    pub at: Moment,
    pub me: Peer,
    /// All peers except this process, ordered by address.
    pub peers: Vec<PeerStatus>,
    /// Every node's latest item per topic, including this node's.
    pub items: Vec<Item>,
    /// The latest replacements of one process by another at the same address, oldest first.
    pub replaced: Vec<(Peer, Peer)>,
    /// Pairs of processes that claimed to be the same node at the same time, oldest first.
    pub cloned: Vec<(Peer, Peer)>,
    pub counters: Counters,
    /// The transport's counters.
    pub shell: TransportCounters,
}

/// Counts of the packets and requests that the transport has dropped since it started.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct TransportCounters {
    /// Datagrams that the operating system did not accept.
    pub unsent_datagrams: u64,
    /// Frames dropped because too many outgoing connections were open.
    pub unsent_frames: u64,
    /// Incoming requests dropped because the caller's queue was full.
    pub untaken_questions: u64,
}

impl View {
    pub(super) fn of(engine: &Engine, now: Moment) -> Self {
        Self {
            at: now,
            me: engine.me(),
            peers: engine.peers().collect(),
            items: engine.items().collect(),
            replaced: Vec::new(),
            cloned: Vec::new(),
            counters: engine.counters().clone(),
            shell: TransportCounters::default(),
        }
    }
}

/// Retains recent `Replaced` and `Cloned` events, which the engine emits only once, so that later views include them.
#[derive(Default)]
pub(super) struct EventHistory {
    replaced: Vec<(Peer, Peer)>,
    cloned: Vec<(Peer, Peer)>,
}

impl EventHistory {
    pub(super) fn record(&mut self, event: &Event) {
        let (list, pair) = match event {
            Event::Replaced { old, new } => (&mut self.replaced, (*old, *new)),
            Event::Cloned { one, other } => (&mut self.cloned, (*one, *other)),
            _ => return,
        };
        if list.len() == MAX_HISTORY {
            list.remove(0);
        }
        list.push(pair);
    }

    pub(super) fn view(&self, engine: &Engine, now: Moment, shell: TransportCounters) -> View {
        View { replaced: self.replaced.clone(), cloned: self.cloned.clone(), shell, ..View::of(engine, now) }
    }
}

//! Resolves the names of members that advertise one.

use crate::node::dns;
use crate::supervisor::context::Context;
use crate::supervisor::event::Event;
use e2d_core::protocol::names::Lookups;
use futures_util::future::join_all;
use std::sync::Arc;
use tokio::sync::{mpsc, watch};

pub(super) async fn run(context: Arc<Context>, events: mpsc::Sender<Event>, mut wanted: watch::Receiver<Lookups>) {
    loop {
        let lookups = wanted.borrow_and_update().clone();
        join_all(lookups.names.iter().map(|name| report(&context, &events, name))).await;

        tokio::select! {
            changed = wanted.changed() => if changed.is_err() { return },
            () = tokio::time::sleep(lookups.every), if !lookups.names.is_empty() => {}
        }
    }
}

async fn report(context: &Context, events: &mpsc::Sender<Event>, name: &str) {
    let at = context.now();
    let addresses = dns::resolve(name, context.config.network.gossip().ip()).await;

    // This fails only during the shutdown.
    let _ = events.send(Event::Name { name: name.to_owned(), addresses, at }).await;
}

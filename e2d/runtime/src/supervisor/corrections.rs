//! Applies changes of the [mounted settings](crate::config::mounted), and of the files of keys and passwords.
//!
//! A `StatefulSet` updates one Pod and waits until it is ready, which no member can be alone. So a member that does not
//! serve exits, and the kubelet starts it with the corrected environment.

use super::event::Event;
use crate::config::mounted::{self, Mounted};
use crate::status::metrics::PublishedState;
use std::io;
use std::sync::Arc;
use std::time::{Duration, Instant};
use tokio::sync::{mpsc, watch};
use zeroize::Zeroizing;

const INTERVAL: Duration = Duration::from_secs(1);
/// An election is over sooner, and must not give a wrong setting to every member at once.
const MIN_OUTAGE: Duration = Duration::from_secs(10);

/// What the kubelet can change while the container runs.
#[derive(Clone, PartialEq, Eq)]
struct Inputs {
    variables: Mounted,
    secret_files: Vec<Option<Zeroizing<Vec<u8>>>>,
}

impl Inputs {
    fn read() -> io::Result<Self> {
        Ok(Self { variables: Mounted::read()?, secret_files: mounted::secret_files() })
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Change {
    None,
    Credentials,
    Other,
}

#[derive(Debug, PartialEq, Eq)]
enum Reaction {
    /// The member leaves the change to a rolling update, for as long as it serves.
    Wait,
    /// The new process image takes the credentials, and etcd keeps running.
    Reexec,
    Exit,
}

fn react(change: Change, outage: Duration) -> Reaction {
    match change {
        Change::Credentials | Change::Other if outage >= MIN_OUTAGE => Reaction::Exit,
        Change::Credentials => Reaction::Reexec,
        Change::Other | Change::None => Reaction::Wait,
    }
}

pub(super) async fn watch(published: watch::Receiver<Arc<PublishedState>>, events: mpsc::Sender<Event>) {
    let Ok(at_start) = Inputs::read() else { return };
    let mut previous = at_start.clone();
    let mut served_at = Instant::now();

    loop {
        tokio::time::sleep(INTERVAL).await;
        if published.borrow().status.serves {
            served_at = Instant::now();
        }

        // The kubelet can replace the files between two reads, so only a repeated result counts.
        let Ok(current) = Inputs::read() else { continue };
        let is_settled = std::mem::replace(&mut previous, current.clone()) == current;
        let change = if !is_settled || current == at_start {
            Change::None
        } else if current.variables.renewed_credentials().is_empty() {
            Change::Other
        } else {
            Change::Credentials
        };

        let event = match react(change, served_at.elapsed()) {
            Reaction::Wait => continue,
            Reaction::Reexec => {
                tracing::info!("the backup store's credentials were renewed");
                Event::Reexec
            }
            Reaction::Exit => {
                tracing::info!("the settings have changed, and this member does not serve; exiting to start with them");
                Event::Stop
            }
        };
        let _ = events.send(event).await;
        return;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_member_that_does_not_serve_exits_for_a_change() {
        let election = Duration::from_secs(3);

        for (change, outage, expected) in [
            (Change::None, MIN_OUTAGE, Reaction::Wait),
            (Change::Other, election, Reaction::Wait),
            (Change::Other, MIN_OUTAGE, Reaction::Exit),
            (Change::Credentials, election, Reaction::Reexec),
            (Change::Credentials, MIN_OUTAGE, Reaction::Exit),
        ] {
            assert_eq!(react(change, outage), expected, "{change:?} after {outage:?}");
        }
    }
}

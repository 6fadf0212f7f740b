//! Released names and paths of items that have since been renamed or moved. Nothing in this workspace uses them.

pub use crate::{
    ConnectionLimiter as Places, ConnectionPermit as Place, IncomingRequest as Incoming, KeyMatch as KeyFit,
    TransportCounters as ShellCounters, TransportSettings as ShellSettings,
};

mod methods {
    use crate::ConnectionLimiter;
    use crate::ConnectionPermit;
    use crate::Gossip;
    use crate::Keyring;
    use std::net::IpAddr;
    use std::net::SocketAddr;

    #[doc(hidden)]
    impl Gossip {
        pub async fn seeds(&self, set_seeds: Vec<SocketAddr>) {
            self.set_seeds(set_seeds).await;
        }

        pub async fn keys(&self, set_keys: Keyring) {
            self.set_keys(set_keys).await;
        }
    }

    #[doc(hidden)]
    impl ConnectionLimiter {
        #[must_use]
        pub fn take(&self, from: IpAddr) -> Option<ConnectionPermit> {
            self.try_acquire(from)
        }
    }
}

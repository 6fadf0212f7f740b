//! Interoperability tests against openssl, rustls and real etcd.
//!
//! openssl must be in `PATH`. `e2d-testkit` locates etcd.

#[cfg(test)]
mod ca;
#[cfg(test)]
mod cluster;
#[cfg(test)]
mod etcd;
#[cfg(test)]
mod fixture;
#[cfg(test)]
mod gossip;
#[cfg(test)]
mod identity;
#[cfg(test)]
mod inspect;
#[cfg(test)]
mod issue;
#[cfg(test)]
mod renew;
#[cfg(test)]
mod rotate;
#[cfg(test)]
mod secrecy;
#[cfg(test)]
mod tls;

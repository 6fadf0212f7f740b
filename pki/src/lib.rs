//! Creates, issues, inspects and loads CAs and certificates.
//!
//! | item | purpose |
//! |---|---|
//! | [`Ca`] | creates, loads and saves CAs |
//! | [`Leaf`], [`leaf::etcd`] | specify the certificates that a component needs |
//! | [`cluster`] | lists the certificates of a Kubernetes control plane |
//! | [`issue`] | issues certificates that are missing, wrong or due for renewal |
//! | [`renew`] | renews existing certificates without a specification |
//! | [`rotate`] | rotates a CA |
//! | [`inspect`] | finds and verifies certificates and keys on disk |
//! | [`Identity`], [`tls`], [`Role`] | configure mutual TLS with live reload |
//! | [`trust`] | copies an identity, and combines it with other CAs |
//! | [`foreign`] | configures TLS for servers with certificates from elsewhere |
//! | [`secret_store`] | stores cluster secrets in a directory or another backend |
//! | [`kubeconfig`] | renders kubeconfigs |
//! | [`gossip`] | derives the gossip secret |
//! | [`Throwaway`] | issues one certificate from a single-use CA |
//!
//! The crate never reads a clock: time is an argument, and TLS takes a clock. Private keys never appear in `Debug`,
//! `Display` or errors, and the crate zeroizes its key buffers on drop. aws-lc is the only cryptographic provider and
//! is never taken from process-wide state.
//!
//! The crate does not discover host addresses, log or spawn tasks. To renew automatically, call [`issue::run`] at the
//! plan's `wake_at`, then [`tls::LiveIdentity::reload`].

mod base64;
mod ca;
mod certificate;
mod chain;
mod clock;
pub mod cluster;
mod durable;
pub mod foreign;
pub mod gossip;
mod host;
mod identity;
pub mod inspect;
pub mod issue;
mod key;
pub mod kubeconfig;
pub mod leaf;
mod name;
mod pair;
mod pem;
mod permission;
pub mod renew;
mod role;
pub mod rotate;
pub mod secret_store;
mod throwaway;
pub mod tls;
pub mod trust;

pub use ca::{CA_LIFETIME, Ca, CaError, CaFiles, IfExists, InitOutcome, LoadError, SaveError};
pub use certificate::{Certificate, CertificateError, ExtendedUsage};
pub use clock::Validity;
pub use durable::{MAX_FILE_BYTES, Owner, ReadError, write as write_file};
pub use gossip::{GossipSecret, GossipSecrets, SecretSource};
pub use host::{Host, HostError};
pub use identity::{Identity, IdentityError, IdentityFiles, Warning};
pub use key::{KeyError, KeyType, PrivateKey};
pub use leaf::{Leaf, Usage};
pub use name::{Attribute, MAX_ATTRIBUTE_LENGTH, Name, NameError};
pub use pem::PemError;
pub use permission::Exposure;
pub use role::Role;
pub use throwaway::{THROWAWAY_LIFETIME, Throwaway};

mod compat;
#[doc(hidden)]
pub use compat::*;

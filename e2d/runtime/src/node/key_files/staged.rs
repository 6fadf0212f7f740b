//! The copies of the TLS files that etcd reads, in `e2d/tls` in the data directory.
//!
//! etcd would serve a new certificate at once, even if it is invalid or the other members lack its CA. The copies
//! change only as [`e2d_core::protocol::trust`] chooses. They outlive a restart, because the configured files may have
//! been replaced while the other members still need the previous ones.

use camino::{Utf8Path, Utf8PathBuf};
use e2d_core::protocol::trust::Choice;
use e2d_core::state::trust::{Ca, Issuers, TlsFiles};
use e2d_etcd::launch::Tls;
use e2d_pki::{Certificate, Identity, IdentityFiles, trust};
use e2d_support::durable;
use jiff::Timestamp;
use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::sync::Arc;

/// The directory of the copies, in the state directory.
pub(crate) const DIRECTORY: &str = "tls";
const BUNDLE: &str = "ca.crt";
/// Each has a key and its certificate, so that no handshake reads half of a renewal.
const PAIRS: [&str; 2] = ["server.pem", "peer.pem"];

/// The server's identity, and the peer's.
pub(super) type Pairs = [Arc<Identity>; 2];
type Cas = BTreeMap<Ca, Certificate>;

/// Returns etcd's settings for its client port, and for its peer port.
pub(crate) fn etcd_files(state_dir: &Utf8Path) -> [Tls; 2] {
    let directory = state_dir.join(DIRECTORY);
    PAIRS.map(|name| Tls {
        certificate: directory.join(name),
        key: directory.join(name),
        authority: directory.join(BUNDLE),
    })
}

pub(super) struct Staged {
    directory: Utf8PathBuf,
    /// The last configured files that were valid.
    configured: Pairs,
    served: Pairs,
    /// The CAs with which etcd was last started.
    loaded: Cas,
    bridge: BTreeSet<Ca>,
    /// Whether the copies on disk are `served` and `loaded`.
    is_written: bool,
}

impl Staged {
    /// Continues with the copies of an earlier process, unless they are missing, damaged or expired.
    pub(super) fn open(state_dir: &Utf8Path, configured: Pairs) -> Self {
        let read = |Tls { certificate, key, authority }| {
            let files = IdentityFiles { certificate, key, authorities: vec![authority] };
            Identity::load(&files, Timestamp::now()).ok().map(Arc::new)
        };
        let [server_copy, peer_copy] = etcd_files(state_dir).map(read);
        let copies = server_copy.zip(peer_copy).map(Pairs::from);

        let is_written = copies.is_some();
        let served = copies.unwrap_or_else(|| configured.clone());
        let loaded = cas(&served);
        Self { directory: state_dir.join(DIRECTORY), configured, served, loaded, bridge: BTreeSet::new(), is_written }
    }

    pub(super) fn configure(&mut self, configured: Pairs) {
        self.configured = configured;
    }

    pub(super) fn observe(&self) -> TlsFiles {
        let mut pairs = self.configured.iter().zip(&self.served);
        let is_served =
            pairs.all(|(configured, served)| trust::key_pair_pem(configured) == trust::key_pair_pem(served));

        let mut files = TlsFiles::default();
        files.configured = cas(&self.configured).into_keys().collect();
        files.loaded = self.loaded.keys().copied().collect();
        files.served = self.issuers(&self.served);
        files.next = (!is_served).then(|| self.issuers(&self.configured));
        files
    }

    fn issuers(&self, pairs: &Pairs) -> Issuers {
        let mut known = cas(&self.configured);
        known.extend(self.loaded.clone());

        let now = Timestamp::now();
        let issuers_of = |pair: &Arc<Identity>| {
            known.iter().filter(|(_, ca)| trust::verifies(ca, pair, now)).map(|(id, _)| *id).collect()
        };
        Issuers::new(&pairs.each_ref().map(issuers_of))
    }

    /// Returns whether [`Self::apply`] has work to do.
    pub(super) fn differs_from(&self, choice: &Choice) -> bool {
        !self.is_written || choice.serve.is_some() || choice.bridge != self.bridge
    }

    pub(super) fn apply(&mut self, choice: &Choice) -> io::Result<()> {
        self.bridge.clone_from(&choice.bridge);

        // The files may have been reloaded since the choice.
        if choice.serve.as_ref().is_some_and(|chosen| *chosen == self.issuers(&self.configured)) {
            self.write_pairs(&self.configured)?;
            self.served = self.configured.clone();
        }
        if self.is_written { Ok(()) } else { self.write_all() }
    }

    /// Writes the CAs that etcd is about to load, and any copy that was deleted.
    pub(super) fn prepare_start(&mut self) -> io::Result<()> {
        self.loaded = self.trusted();
        self.is_written = false;
        self.write_all()
    }

    /// Returns the served identities with the CAs that e2d's own listeners and clients trust.
    pub(super) fn own_identities(&self) -> Result<[Identity; 2], rustls::Error> {
        let trusted: Vec<Certificate> = self.trusted().into_values().collect();
        let [server, peer] =
            self.served.each_ref().map(|pair| trust::with_cas(pair, trusted.clone(), Timestamp::now()));
        Ok([server?, peer?])
    }

    /// Returns the subjects of the CAs that etcd has loaded, and whose certificates the CA file no longer accepts.
    pub(super) fn removed_cas(&self) -> Vec<String> {
        let configured: BTreeSet<String> = cas(&self.configured).values().map(trust::issuer_id).collect();
        let removed = self.loaded.values().filter(|ca| !configured.contains(&trust::issuer_id(ca)));
        removed.map(|ca| format!("\"{}\" (serial {})", ca.subject, ca.serial)).collect()
    }

    fn trusted(&self) -> Cas {
        let bridged = self.loaded.iter().filter(|(id, _)| self.bridge.contains(id));
        bridged.map(|(id, ca)| (*id, ca.clone())).chain(cas(&self.configured)).collect()
    }

    fn write_all(&mut self) -> io::Result<()> {
        let loaded: Vec<Certificate> = self.loaded.values().cloned().collect();
        self.write_pairs(&self.served)?;
        self.write(BUNDLE, &trust::encode_bundle(&loaded))?;

        self.is_written = true;
        Ok(())
    }

    fn write_pairs(&self, pairs: &Pairs) -> io::Result<()> {
        PAIRS.iter().zip(pairs).try_for_each(|(name, pair)| self.write(name, trust::key_pair_pem(pair)))
    }

    /// Leaves an unchanged file alone, so that a full disk does not matter.
    fn write(&self, name: &str, content: &str) -> io::Result<()> {
        let path = self.directory.join(name);
        let stored = fs_err::read(&path).map(zeroize::Zeroizing::new);
        if stored.is_ok_and(|stored| *stored == content.as_bytes()) {
            return Ok(());
        }

        let written =
            durable::private_dir(&self.directory).and_then(|()| e2d_etcd::durable::write(&path, content.as_bytes()));
        written.map_err(|error| io::Error::new(error.kind(), format!("cannot write {path}: {error}")))
    }
}

/// Both identities have the CAs of one file.
fn cas([server, _]: &Pairs) -> Cas {
    let entry = |ca: &Certificate| (Ca::new(&trust::issuer_id(ca), &ca.fingerprint_sha256), ca.clone());
    trust::cas(server).iter().map(entry).collect()
}

//! Finds certificate errors between members in etcd's log. etcd has no metric or API for them.
//!
//! Only errors that involve a member count. Anyone can fail a handshake on etcd's ports, and etcd 3.4 logs clients and
//! peers alike.

use camino::{Utf8Path, Utf8PathBuf};
use e2d_core::base::id::MemberId;
use serde::Deserialize;
use std::collections::BTreeSet;
use std::io::{self, Read as _, Seek as _, SeekFrom};
use std::net::{IpAddr, SocketAddr};

/// The maximum number of bytes read from the end of the log at once. A failing peer adds about 10 kB a second.
const MAX_READ_BYTES: u64 = 256 << 10;
/// The length limit of a quoted error, in characters.
const MAX_ERROR_CHARS: usize = 200;
/// Errors of etcd's check that a peer's certificate has a SAN for the address that it connects from.
const SAN_ERRORS: [&str; 3] =
    ["does not match any of DNSNames", "certificate is valid for", "doesn't contain any IP SANs"];

/// A connection between members that failed because of a certificate.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum HandshakeError {
    /// This member rejected a certificate of its own CA, because it has no SAN for the source address.
    SourceNotInSans {
        /// The address that the peer connected from.
        source: IpAddr,
        /// The IP and DNS SANs of the peer's certificate.
        sans: Vec<String>,
    },
    /// This member rejected the certificate of a member that it connected to.
    Untrusted { member: MemberId, error: String },
    /// Another member rejected this member's certificate.
    Rejected {
        member: MemberId,
        /// The TLS alert that the other member sent.
        alert: String,
    },
}

/// Follows etcd's log and extracts the certificate errors between members.
#[derive(Debug)]
pub struct HandshakeLog {
    path: Utf8PathBuf,
    offset: u64,
}

#[derive(Default, Deserialize)]
#[serde(default, rename_all = "kebab-case")]
struct Line {
    msg: String,
    error: String,
    remote_addr: String,
    remote_peer_id: String,
    ip_addresses: Vec<String>,
    dns_names: Vec<String>,
}

impl HandshakeLog {
    /// Starts at the current end of the log.
    #[must_use]
    pub fn follow(data_dir: &Utf8Path) -> Self {
        let path = crate::child::log_path(data_dir);
        Self { offset: std::fs::metadata(&path).map_or(0, |metadata| metadata.len()), path }
    }

    /// Returns the errors that were logged since the last call.
    pub fn read(&mut self) -> io::Result<BTreeSet<HandshakeError>> {
        let mut file = fs_err::File::open(&self.path)?;
        let length = file.metadata()?.len();
        // Rotation truncates the file.
        let start = if length < self.offset { 0 } else { self.offset }.max(length.saturating_sub(MAX_READ_BYTES));
        file.seek(SeekFrom::Start(start))?;
        let mut bytes = Vec::new();
        file.take(length - start).read_to_end(&mut bytes)?;
        self.offset = length;
        Ok(String::from_utf8_lossy(&bytes).lines().filter_map(parse).collect())
    }
}

fn parse(line: &str) -> Option<HandshakeError> {
    if !line.contains("tls: ") && !line.contains("x509: ") {
        return None;
    }
    let Line { msg, error, remote_addr, remote_peer_id, ip_addresses, dns_names } = serde_json::from_str(line).ok()?;
    if msg.starts_with("rejected connection") {
        let source = remote_addr.parse::<SocketAddr>().ok()?.ip();
        let is_san_error = SAN_ERRORS.iter().any(|text| error.contains(text));
        return is_san_error
            .then(|| HandshakeError::SourceNotInSans { source, sans: [ip_addresses, dns_names].concat() });
    }
    let member = remote_peer_id.parse().ok()?;
    let cut = |text: &str| text.chars().take(MAX_ERROR_CHARS).collect();
    if let Some((_, alert)) = error.split_once("remote error: tls: ") {
        return alert.contains("certificate").then(|| HandshakeError::Rejected { member, alert: cut(alert) });
    }
    // Strip the current time, so that repetitions of the error compare equal.
    let error = error.split_once("x509: ")?.1.split(": current time").next()?;
    Some(HandshakeError::Untrusted { member, error: cut(error) })
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::io::Write as _;

    const SAN: &str = r#"{"level":"warn","msg":"rejected connection","remote-addr":"192.0.2.1:41786","server-name":"","ip-addresses":["192.0.2.2"],"dns-names":["localhost"],"error":"tls: \"192.0.2.1\" does not match any of DNSNames [\"localhost\"]"}"#;

    /// Uses log lines from etcd 3.4.23 and 3.6.16.
    #[test]
    fn only_certificate_errors_between_members_are_reported() {
        let sans = vec!["192.0.2.2".to_owned(), "localhost".to_owned()];
        assert_eq!(parse(SAN), Some(HandshakeError::SourceNotInSans { source: [192, 0, 2, 1].into(), sans }));
        let probe = |error: &str| {
            parse(&format!(r#"{{"msg":"prober detected unhealthy status","remote-peer-id":"481f","error":"{error}"}}"#))
        };
        let member = MemberId(0x481f);
        assert_eq!(
            probe("tls: failed to verify certificate: x509: certificate signed by unknown authority"),
            Some(HandshakeError::Untrusted { member, error: "certificate signed by unknown authority".into() })
        );
        assert_eq!(
            probe("x509: certificate has expired or is not yet valid: current time 1 is after 0"),
            Some(HandshakeError::Untrusted { member, error: "certificate has expired or is not yet valid".into() })
        );
        assert_eq!(
            probe("remote error: tls: bad certificate"),
            Some(HandshakeError::Rejected { member, alert: "bad certificate".into() })
        );
        assert_eq!(probe("dial tcp 192.0.2.2:2380: connect: connection refused"), None);
        let non_member = r#"{"msg":"rejected connection on peer endpoint","remote-addr":"192.0.2.9:1","error":"tls: failed to verify certificate: x509: certificate signed by unknown authority"}"#;
        assert_eq!(parse(non_member), None);
    }

    #[test]
    fn each_line_is_read_once_even_across_a_rotation() {
        let directory = tempfile::tempdir().unwrap();
        let data_dir = Utf8Path::from_path(directory.path()).unwrap();
        let path = crate::child::log_path(data_dir);
        std::fs::create_dir(path.parent().unwrap()).unwrap();
        let mut file = std::fs::File::options().create(true).append(true).open(&path).unwrap();
        writeln!(file, "{SAN}").unwrap();
        let mut log = HandshakeLog::follow(data_dir);
        assert_eq!(log.read().unwrap().len(), 0, "errors logged before `follow` are skipped");
        writeln!(file, "{SAN}").unwrap();
        assert_eq!((log.read().unwrap().len(), log.read().unwrap().len()), (1, 0));
        file.set_len(0).unwrap();
        writeln!(file, "{SAN}").unwrap();
        assert_eq!(log.read().unwrap().len(), 1);
    }
}

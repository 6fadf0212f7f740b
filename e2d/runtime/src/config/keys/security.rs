//! Configuration keys for TLS and gossip encryption.

use super::table;
use crate::config::error::ValueError;
use crate::config::key::{Decl, Key, Section, Shape};
use crate::config::value;
use camino::Utf8PathBuf;

const CERTIFICATE: &str = "a PEM certificate file";
const PRIVATE_KEY: &str = "a PEM private key file, readable only by its owner";

fn is_manual(text: &str) -> Result<bool, ValueError> {
    match text {
        "auto" => Ok(false),
        "manual" => Ok(true),
        _ => Err(ValueError::new("unknown mode")),
    }
}

table! {
    INSECURE: bool = Decl::new(
        Section::Security,
        "insecure",
        "",
        "Allow non-loopback listeners without TLS; anyone who can reach them has full access to the data",
    )
        .shape(Shape::Switch)
        .default("false")
        .detail(
            "By default, e2d accepts only loopback addresses unless TLS is configured. With TLS, this flag only \
             allows plain HTTP on a non-loopback `metrics-addr`.",
        )
        .allowed("true or false", "true")
        .parse_with(value::boolean);

    CA_CERT: Utf8PathBuf = Decl::new(Section::Security, "ca-cert", "FILE", "etcd CA certificate")
        .old_default("none")
        .allowed(CERTIFICATE, "/etc/kubernetes/etcd/pki/ca.crt")
        .parse_with(value::path);

    CA_RESTART: bool = Decl::new(Section::Security, "ca-restart", "MODE", "Whether e2d restarts etcd when `ca-cert` changes")
        .default("auto")
        .detail(
            "etcd reads its CAs only at a start. With `auto`, the members restart one at a time. With `manual`, the \
             status says when you have to restart e2d. In both modes, a member serves a certificate of a new CA only \
             once all members trust it.",
        )
        .allowed("auto or manual", "manual")
        .parse_with(is_manual);

    CA_KEY: Utf8PathBuf = Decl::new(Section::Security, "ca-key", "FILE", "etcd CA private key")
        .old_default("none")
        .detail(
            "The gossip key is derived from it unless `gossip-key-file` is set. e2d also uses it to renew the server \
             and peer certificates automatically in the last third of their lifetime, if the files are named \
             `NAME.crt` and `NAME.key`.",
        )
        .allowed(PRIVATE_KEY, "/etc/kubernetes/etcd/pki/ca.key")
        .parse_with(value::path);

    PEER_CERT: Utf8PathBuf = Decl::new(Section::Security, "peer-cert", "FILE", "TLS certificate for etcd peer traffic")
        .old_default("none")
        .detail("It must allow both server and client authentication.")
        .allowed(CERTIFICATE, "/etc/kubernetes/etcd/pki/peer.crt")
        .parse_with(value::path);

    PEER_KEY: Utf8PathBuf = Decl::new(Section::Security, "peer-key", "FILE", "Private key of `peer-cert`")
        .old_default("none")
        .allowed(PRIVATE_KEY, "/etc/kubernetes/etcd/pki/peer.key")
        .parse_with(value::path);

    SERVER_CERT: Utf8PathBuf = Decl::new(Section::Security, "server-cert", "FILE", "TLS server certificate for etcd client traffic")
        .old_default("none")
        .detail("The admin API and a non-loopback metrics listener also use it.")
        .allowed(CERTIFICATE, "/etc/kubernetes/etcd/pki/server.crt")
        .parse_with(value::path);

    SERVER_KEY: Utf8PathBuf = Decl::new(Section::Security, "server-key", "FILE", "Private key of `server-cert`")
        .old_default("none")
        .allowed(PRIVATE_KEY, "/etc/kubernetes/etcd/pki/server.key")
        .parse_with(value::path);

    ETCD_USER: String = Decl::new(Section::Security, "etcd-user", "NAME", "etcd user that e2d logs in as with `etcd-password-file`")
        .default("root")
        .allowed("a user with the root role", "e2d")
        .parse_with(value::user);

    ETCD_PASSWORD_FILE: Utf8PathBuf = Decl::new(
        Section::Security,
        "etcd-password-file",
        "FILE,...",
        "Password of `etcd-user`, used while etcd authentication is enabled",
    )
        .shape(Shape::Commas)
        .detail(
            "Each file holds one password. The files are reread at each login and tried in order, so a second one \
             covers a password rotation, or the restore of a snapshot with an older password.",
        )
        .allowed("files that are not world-readable, separated by commas", "/etc/e2d/etcd.password")
        .parse_with(value::path);

    ETCD_CERT_AUTH: bool = Decl::new(
        Section::Security,
        "etcd-cert-auth",
        "",
        "Log in to etcd as the common name (CN) of `peer-cert` instead of with a password",
    )
        .shape(Shape::Switch)
        .default("false")
        .detail("That user needs the root role. Changing this setting requires a restart of etcd.")
        .allowed("true or false", "true")
        .parse_with(value::boolean);

    GOSSIP_KEY_FILE: Utf8PathBuf = Decl::new(
        Section::Security,
        "gossip-key-file",
        "FILE,...",
        "Gossip encryption keys; the first encrypts, and all decrypt",
    )
        .shape(Shape::Commas)
        .derived_default("derived from `ca-key`")
        .detail(
            "Each file holds at least 32 random bytes, raw, hex or base64: `openssl rand -base64 32`. To rotate, add \
             the new key in second place on every node, then swap the order, then remove the old key. To rotate away \
             from the derived key, list the `ca-key` file as the old key. A key also works without TLS.",
        )
        .allowed("one file, or two separated by a comma", "/etc/e2d/gossip.key")
        .parse_with(value::path);
}

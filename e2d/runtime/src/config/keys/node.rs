//! Configuration keys for the local node.

use super::table;
use crate::config::key::{Decl, Key, Section, Sources};
use crate::config::value::{self, Label};
use camino::Utf8PathBuf;

table! {
    DATA_DIR: Utf8PathBuf = Decl::new(Section::Node, "data-dir", "DIR", "Data directory of etcd and e2d")
        .default("data")
        .old_default("data")
        .detail(
            "etcd's data is in `member/`. The node identity, decision log, quarantine and admin socket are in `e2d/`. \
             A relative path is resolved against the working directory.",
        )
        .allowed("a directory, created if missing", "/var/lib/etcd/data")
        .parse_with(value::path);

    DATA_DISK: Utf8PathBuf = Decl::new(Section::Node, "data-disk", "FILE", "Device or marker file to wait for at startup")
        .detail(
            "Either the block device that must hold the data directory, or a file that exists only while the disk is \
             mounted. `e2d run` logs a message and waits for it, so that an unmounted disk is not mistaken for an \
             empty one.",
        )
        .allowed("a device, or a file on the disk", "/var/lib/etcd/.mounted")
        .parse_with(value::path);

    SCRATCH_DIR: Utf8PathBuf = Decl::new(Section::Node, "scratch-dir", "DIR", "Directory for temporary copies of the database")
        .derived_default("the data directory")
        .detail(
            "Verifications and restore drills then use this disk instead of etcd's. The copies are not encrypted, and \
             are in the private subdirectory `e2d`. A restore always works in the data directory.",
        )
        .allowed("an existing directory", "/mnt/scratch")
        .parse_with(value::path);

    NAME: Label = Decl::new(Section::Node, "name", "NAME", "Human-readable node name")
        .derived_default("the name last set for this data directory, otherwise the hostname")
        .old_default("the member name in the data directory, otherwise 16 random hexadecimal digits")
        .detail(
            "It becomes part of the etcd member name. A node is identified by its data directory, so names may change \
             and need not be unique.",
        )
        .allowed("1 to 128 letters, digits, dots, dashes and underscores", "controller-1")
        .parse_with(value::label);

    CONFIG: Utf8PathBuf = Decl::new(Section::Node, "config", "FILE", "TOML configuration file")
        .sources(Sources::NotFile)
        .detail("Keys are flag names without the leading `--`. An unknown key is an error.")
        .allowed("an existing file", "/etc/e2d/e2d.toml")
        .parse_with(value::path);
}

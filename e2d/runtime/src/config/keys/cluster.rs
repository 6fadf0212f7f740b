//! Configuration keys for cluster size, discovery and recovery.

use super::table;
use crate::config::address::{self, Seed};
use crate::config::discovery::{self, Discovery, Hooks};
use crate::config::duration;
use crate::config::error::ValueError;
use crate::config::key::{Decl, Key, Section, Shape};
use crate::config::value::{self, Size};
use camino::Utf8PathBuf;
use e2d_core::base::id::LineageId;
use std::time::Duration;

/// The default gossip port.
pub const GOSSIP_PORT: u16 = 7980;

const SECOND: Duration = Duration::from_secs(1);

fn seed(text: &str) -> Result<Seed, ValueError> {
    address::seed(text, GOSSIP_PORT)
}

fn seconds(text: &str) -> Result<Duration, ValueError> {
    duration::at_least(SECOND, text)
}

/// [`PEER_DISCOVERY`] with its parsed value.
pub static DISCOVERY: Key<Discovery> = PEER_DISCOVERY.decl.parse_with(discovery::parse);

/// Parses `--quorum-loss-policy`. Returns whether recovery is automatic.
fn quorum_loss_policy(text: &str) -> Result<bool, ValueError> {
    match text {
        "ask" => Ok(false),
        "auto" => Ok(true),
        _ => Err(ValueError::new("unknown policy")),
    }
}

fn lineage(text: &str) -> Result<LineageId, ValueError> {
    text.parse().map_err(|_| ValueError::new("not a lineage ID"))
}

table! {
    REQUIRED_CLUSTER_SIZE: Size = Decl::new(
        Section::Cluster,
        "required-cluster-size",
        "NUMBER",
        "Number of voting members",
    )
        .short('n')
        .default("1")
        .old_default("1")
        .detail("3 tolerates one node failure and 5 tolerates two; both need `bootstrap-addrs` or `peer-discovery`. \
                 After `e2d resize` or `e2d drain`, the size in the backup store takes precedence.")
        .allowed("1, 3 or 5", "3")
        .parse_with(value::size);

    BOOTSTRAP_ADDRS: Seed = Decl::new(Section::Cluster, "bootstrap-addrs", "ADDR,...", "Gossip addresses of other nodes")
        .shape(Shape::Commas)
        .old_default("none")
        .detail(
            "The default port is 7980. The list may include this node, so all nodes can share it. e2d retries the \
             addresses while any node is missing.",
        )
        .allowed("comma-separated IP addresses or DNS names, with optional ports", "10.0.0.1,10.0.0.2,10.0.0.3")
        .parse_with(seed);

    /// Only validates the value; `DISCOVERY` returns it parsed.
    PEER_DISCOVERY: () = Decl::new(Section::Cluster, "peer-discovery", "KIND[:...]", "Discover the other nodes through EC2")
        .old_default("none")
        .detail(
            "`aws-autoscaling-group` finds the instances of this instance's group, or of the named groups. `ec2-tags` finds the \
             instances that have all the tags; keys may contain `:`. With discovery, e2d also takes EC2 instance state as proof \
             that a member is gone, spreads members over availability zones, and drains the node before its instance is terminated.",
        )
        .allowed("aws-autoscaling-group[:NAME,...] or ec2-tags:KEY=VALUE,...", "aws-autoscaling-group")
        .parse_with(|text| discovery::parse(text).map(drop));

    LIFECYCLE_HOOKS: Hooks = Decl::new(Section::Cluster, "lifecycle-hooks", "NAME,...", "Auto Scaling lifecycle hooks that e2d completes")
        .default("auto")
        .detail(
            "`auto` selects the hooks whose name contains `e2d-launch` or `e2d-terminate`. A launch hook is completed once the node is a voter or a spare of a \
             healthy cluster; a termination hook once etcd has stopped and the last delta is stored. Applies only with `peer-discovery`.",
        )
        .allowed("auto, none, or hook names separated by commas", "etcd-launch,etcd-terminate")
        .parse_with(discovery::hooks);

    DRAIN_WAIT_FILE: Utf8PathBuf = Decl::new(
        Section::Cluster,
        "drain-wait-file",
        "FILE",
        "On Auto Scaling termination, keep serving while this path exists, for up to a minute",
    )
        .detail(
            "Lets a client of the local member, such as a Kubernetes API server, shut down first. Applies only with \
             `peer-discovery`.",
        )
        .allowed("a path", "/run/kube-drain/serving")
        .parse_with(value::path);

    HEALTH_CHECK_INTERVAL: Duration = Decl::new(
        Section::Cluster,
        "health-check-interval",
        "DURATION",
        "Interval between periodic cluster health checks",
    )
        .default("1m")
        .old_default("1m (ignored)")
        .detail("Events such as gossip updates are handled immediately, regardless of this interval.")
        .allowed("a duration from 1s to 365d", "1m")
        .parse_with(seconds);

    HEALTH_CHECK_TIMEOUT: Duration = Decl::new(
        Section::Cluster,
        "health-check-timeout",
        "DURATION",
        "Time a voter must be unreachable before it is replaced",
    )
        .default("5m")
        .old_default("5m")
        .detail(
            "The voter must be unreachable through both gossip and etcd. e2d does not wait if it has proof that the \
             member is gone, such as a new node at the same address or a terminated instance (`peer-discovery`, \
             `cloud-program`).",
        )
        .allowed("a duration from 1s to 365d", "5m")
        .parse_with(seconds);

    /// `true` means `auto`.
    QUORUM_LOSS_POLICY: bool = Decl::new(
        Section::Cluster,
        "quorum-loss-policy",
        "POLICY",
        "Recovery policy for permanent quorum loss",
    )
        .derived_default("`auto` with `peer-discovery` and a backup store, else `ask`")
        .detail(
            "With `ask`, e2d leaves the surviving data untouched, and `e2d status` shows the recovery options. With \
             `auto`, the cluster recovers from the latest surviving data once every other member is proved gone: \
             replaced at the same address, reset by its own node, or terminated (`peer-discovery`, `cloud-program`). \
             A member that reports corrupt data counts too, so a damaged single node restores its latest backup. \
             Being unreachable is never proof. `auto` needs a backup store.",
        )
        .allowed("ask or auto", "auto")
        .parse_with(quorum_loss_policy);

    CLOUD_PROGRAM: Utf8PathBuf = Decl::new(
        Section::Cluster,
        "cloud-program",
        "FILE",
        "Executable that reports terminated instances, so that their members are replaced without a timeout",
    )
        .derived_default("none: with `peer-discovery`, e2d queries EC2 itself")
        .detail(
            "Without arguments, it must print this machine's instance ID. With instance IDs as arguments (this \
             machine's first), it must print one line for each: `ID running`, or `ID gone` if the instance can never \
             start again. e2d trusts the output only if it lists this machine as running. e2d runs it in the \
             background every 10 seconds while a member is unreachable.",
        )
        .allowed("a path", "/usr/local/bin/e2d-cloud")
        .parse_with(value::path);

    RESUME: bool = Decl::new(Section::Cluster, "resume", "", "Resume a paused cluster when this node starts")
        .shape(Shape::Switch)
        .default("false")
        .detail("Use it if the instances exist only while the cluster should run. Otherwise, run `e2d resume`.")
        .allowed("true or false", "true")
        .parse_with(value::boolean);

    IMPORT: bool = Decl::new(
        Section::Cluster,
        "import",
        "",
        "Bootstrap a new cluster from the latest Go e2d snapshot in the backup store",
    )
        .shape(Shape::Switch)
        .default("false")
        .detail(
            "Set it on all nodes, and only once the old cluster is permanently stopped. It has no effect if there is \
             etcd data or an epoch has started. Encrypted snapshots are decrypted with `ca-key`. `e2d snapshot \
             import` is the one-time equivalent.",
        )
        .allowed("true or false", "true")
        .parse_with(value::boolean);

    LINEAGE: LineageId = Decl::new(
        Section::Cluster,
        "lineage",
        "ID",
        "Lineage to adopt when the lineage object, or the gossip key that signed it, is lost",
    )
        .derived_default("read from the lineage object in the backup store")
        .detail(
            "Nodes rebuilt with new keys reject the backup store as another cluster's, and report its lineage ID. \
             This setting confirms that the lineage is theirs; it has no effect on a node that has data. If the \
             lineage object is missing, it also confirms that all data disks are lost. Set it on all nodes, and \
             remove it once they are serving.",
        )
        .allowed("a lineage ID of 32 hexadecimal digits", "58414a4634c73af8302b9534434b8ecb")
        .parse_with(lineage);
}

//! Keys of the nodes together.

use super::table;
use crate::config::address::{self, Seed};
use crate::config::discovery::{self, Discovery, Hooks};
use crate::config::key::{Decl, Key, Section, Shape};
use crate::config::problem::Fault;
use crate::config::span;
use crate::config::value::{self, Size};
use camino::Utf8PathBuf;
use e2d_core::id::LineageId;
use std::time::Duration;

/// The port of gossip, where an address does not say another.
pub const GOSSIP_PORT: u16 = 7980;

const SECOND: Duration = Duration::from_secs(1);

fn seed(text: &str) -> Result<Seed, Fault> {
    address::seed(text, GOSSIP_PORT)
}

fn seconds(text: &str) -> Result<Duration, Fault> {
    span::at_least(SECOND, text)
}

/// [`PEER_DISCOVERY`] with its parsed value.
pub static DISCOVERY: Key<Discovery> = PEER_DISCOVERY.decl.read_by(discovery::parse);

/// Whether nobody has to be asked.
fn auto(text: &str) -> Result<bool, Fault> {
    match text {
        "ask" => Ok(false),
        "auto" => Ok(true),
        _ => Err(Fault::new("unknown policy")),
    }
}

fn lineage(text: &str) -> Result<LineageId, Fault> {
    text.parse().map_err(|_| Fault::new("no lineage"))
}

table! {
    /// How many voters.
    REQUIRED_CLUSTER_SIZE: Size = Decl::new(
        Section::Cluster,
        "required-cluster-size",
        "NUMBER",
        "How many nodes the cluster is to have",
    )
        .short('n')
        .default("1")
        .old_default("1")
        .detail("3 survives the loss of one node, 5 of two. More than 1 needs `bootstrap-addrs` or `peer-discovery`.")
        .allowed("1, 3 or 5", "3")
        .read_by(value::size);

    /// Where the others are.
    BOOTSTRAP_ADDRS: Seed = Decl::new(Section::Cluster, "bootstrap-addrs", "ADDR,...", "Gossip addresses of other nodes")
        .shape(Shape::Commas)
        .old_default("none")
        .detail(
            "Addresses or DNS names; the port is 7980 unless an address says another. Its own address may be among them. \
             They are asked again for as long as anybody is missing.",
        )
        .allowed("addresses or DNS names, each with a port or without, separated by commas", "10.0.0.1,10.0.0.2,10.0.0.3")
        .read_by(seed);

    /// How to find the others in a cloud.
    PEER_DISCOVERY: () = Decl::new(Section::Cluster, "peer-discovery", "KIND[:...]", "Discover the other nodes through EC2")
        .old_default("none")
        .detail(
            "`aws-autoscaling-group` finds the instances of this instance's group, or of the named groups. `ec2-tags` finds the \
             instances that have all the tags; keys may contain `:`. With discovery, e2d also takes EC2 instance state as proof \
             that a member is gone, spreads members over availability zones, and drains the node before its instance is terminated.",
        )
        .allowed("aws-autoscaling-group[:NAME,...] or ec2-tags:KEY=VALUE,...", "aws-autoscaling-group")
        .read_by(|text| discovery::parse(text).map(drop));

    /// The lifecycle hooks to complete.
    LIFECYCLE_HOOKS: Hooks = Decl::new(Section::Cluster, "lifecycle-hooks", "NAME,...", "Auto Scaling lifecycle hooks that e2d completes")
        .default("auto")
        .detail(
            "`auto` selects the hooks whose name contains `e2d-launch` or `e2d-terminate`. A launch hook is completed once the node is a voter or a spare of a \
             healthy cluster; a termination hook once etcd has stopped and the last delta is stored. Applies only with `peer-discovery`.",
        )
        .allowed("auto, none, or hook names separated by commas", "etcd-launch,etcd-terminate")
        .read_by(discovery::hooks);

    /// How often slow checks run.
    HEALTH_CHECK_INTERVAL: Duration = Decl::new(
        Section::Cluster,
        "health-check-interval",
        "DURATION",
        "How often the slow checks of the cluster run",
    )
        .default("1m")
        .old_default("1m, without effect")
        .detail("What changes by itself, such as gossip, is noticed at once and does not wait for them.")
        .allowed("a duration from 1s to 365d", "1m")
        .read_by(seconds);

    /// How long silence lasts before a voter counts as dead.
    HEALTH_CHECK_TIMEOUT: Duration = Decl::new(
        Section::Cluster,
        "health-check-timeout",
        "DURATION",
        "How long a voter must be silent before it is replaced",
    )
        .default("5m")
        .old_default("5m")
        .detail(
            "Silent both in gossip and in etcd. It does not apply where there is better proof of death, such as a new node \
             on the dead one's address, or a terminated instance (`peer-discovery`, `cloud-program`).",
        )
        .allowed("a duration from 1s to 365d", "5m")
        .read_by(seconds);

    /// What happens when the majority is lost.
    QUORUM_LOSS_POLICY: bool = Decl::new(
        Section::Cluster,
        "quorum-loss-policy",
        "POLICY",
        "Who decides when the majority is lost",
    )
        .found("`auto` with `peer-discovery` and a backup store, else `ask`")
        .detail(
            "With `ask`, the survivors' data stays untouched, and `e2d status` says what can be done. With `auto`, the cluster recovers \
             from the latest surviving data once every other member is proved gone: replaced at the same address, reset by its own \
             node, or terminated (`peer-discovery`, `cloud-program`). Being unreachable is never proof. It needs a backup store.",
        )
        .allowed("ask or auto", "auto")
        .read_by(auto);

    /// Who knows which machines are gone.
    CLOUD_PROGRAM: Utf8PathBuf = Decl::new(
        Section::Cluster,
        "cloud-program",
        "FILE",
        "Program that tells which machines are gone for good, so that silence need not be waited for",
    )
        .found("none: with `peer-discovery`, e2d queries EC2 itself")
        .detail(
            "Called without arguments it prints what the cloud calls this machine. Called with such names, its own first, it prints a line for each: \
             `NAME running`, or `NAME gone` where the machine can never start again. That is believed only if the same answer shows this machine \
             running. It is asked while a member's node is silent, every 10 seconds, and nothing waits for it.",
        )
        .allowed("a path", "/usr/local/bin/e2d-cloud")
        .read_by(value::path);

    /// Whether a pause ends with the next start.
    RESUME: bool = Decl::new(Section::Cluster, "resume", "", "Let a paused cluster go on when this node starts")
        .shape(Shape::Switch)
        .default("false")
        .detail("For machines that are there only while the cluster is to run. Otherwise a pause ends by `e2d resume`.")
        .allowed("true or false", "true")
        .read_by(value::switch);

    /// Whether what the program before left is taken over.
    IMPORT: bool = Decl::new(
        Section::Cluster,
        "import",
        "",
        "Begin a new cluster with the newest backup of the program before that lies in the store",
    )
        .shape(Shape::Switch)
        .default("false")
        .detail(
            "It says that the cluster of that backup is gone: set it only then, on all nodes. It changes nothing where there is data, or an epoch has begun. Encrypted \
             ones are opened by `ca-key`. Otherwise `e2d snapshot import` does the same, once.",
        )
        .allowed("true or false", "true")
        .read_by(value::switch);

    /// Which lineage is this cluster's own, whatever its record says.
    LINEAGE: LineageId = Decl::new(
        Section::Cluster,
        "lineage",
        "ID",
        "Go on with this lineage, whose record in the store is lost, or bears the mark of a lost key",
    )
        .found("none: the record in the store says it")
        .detail(
            "For machines that are new, down to their keys: the store refuses them as another cluster's, and names the lineage. It says that this lineage is theirs, and changes nothing where \
             there is data. If the record itself is gone, it also says that all disks are lost. Set it on all nodes, and take it away when they serve.",
        )
        .allowed("the 32 hexadecimal digits that the message names", "58414a4634c73af8302b9534434b8ecb")
        .read_by(lineage);
}

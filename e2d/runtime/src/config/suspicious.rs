//! Warns about values that are valid but probably a mistake, such as a path that ends in a comment.
//!
//! Such a value is still used unchanged, because a backup store or data directory may already exist under that name.

use super::error::{Origin, Warning, display_value};
use super::key::Decl;
use super::keys;
use super::store::enclosing_data_dir;
use camino::Utf8Path;
use e2d_terminal::stray;
use std::ffi::{OsStr, OsString};
use std::ops::RangeInclusive;
use std::path::{Component, Path};

/// Numbers that are more plausible as hours of history, up to 30 days, than as revisions.
const LIKELY_HOURS: RangeInclusive<u32> = 1..=720;

/// Checks one value of a key.
pub(super) fn setting(key: &Decl, text: &str, origin: &Origin) -> Option<Warning> {
    let is_seed = key.name == keys::BOOTSTRAP_ADDRS.decl.name;
    if is_seed && (text.ends_with(":2379") || text.ends_with(":2380")) {
        return Some(Warning {
            message: format!("{} = {} ({origin}) has one of etcd's ports", key.name, display_value(key, text)),
            hint: "leave out the port, or use that of the node's --gossip-addr".into(),
        });
    }

    let is_policy = key.name == keys::SNAPSHOT_KEEP.decl.name;
    if is_policy && (keys::SNAPSHOT_KEEP.parse)(text).is_ok_and(|rules| rules.keep_all_age().is_zero()) {
        return Some(Warning {
            message: format!("{} = {} ({origin}) leaves no point-in-time window", key.name, display_value(key, text)),
            hint: "begin with a tier that has no interval, such as `24h` in `24h,14d/1d`".into(),
        });
    }

    let is_retention = is_policy || key.name == keys::SNAPSHOT_RETENTION_TIME.decl.name;
    if is_retention && let Some(count) = months_as_minutes(text) {
        return Some(Warning {
            message: format!(
                "{} = {} ({origin}) keeps backups for {count} minutes",
                key.name,
                display_value(key, text)
            ),
            hint: format!("for {count} months, write {}d", count * 30),
        });
    }

    let is_compaction = key.name == keys::ETCD_COMPACTION.decl.name;
    if is_compaction && let Some(count) = text.parse().ok().filter(|count| LIKELY_HOURS.contains(count)) {
        return Some(Warning {
            message: format!("{} = {} ({origin}) keeps only {count} revisions", key.name, display_value(key, text)),
            hint: format!("for {count} hours, as etcd reads that number by default, write {count}h"),
        });
    }

    let is_store = key.name == keys::SNAPSHOT_URL.decl.name;
    if is_store && let Some(directory) = text.strip_prefix("file://").filter(|directory| lacks_root(directory)) {
        return Some(Warning {
            message: format!(
                "{} = {} ({origin}) is a relative path that does not exist",
                key.name,
                display_value(key, text)
            ),
            hint: format!("for an absolute path, write file:///{directory}"),
        });
    }

    let (problem, fix) = match stray::find(text) {
        Some(stray) => (stray.to_string(), stray.fix()),
        None if is_store && text.contains(['?', '#']) => {
            ("has a query or fragment".into(), "remove it, and set AWS options with AWS_* variables")
        }
        None => return None,
    };

    let caution = if is_store {
        "; that selects another backup store, so first copy any existing backups there"
    } else if key.name == keys::DATA_DIR.decl.name {
        "; that selects another directory, so first stop e2d and move any existing data there"
    } else {
        ""
    };

    let value = display_value(key, text);
    Some(Warning {
        message: format!("{} = {value} ({origin}) {problem}, which is used as part of the value", key.name),
        hint: format!("{fix}{caution}"),
    })
}

/// Returns the number in a retention such as `6m`, which other backup tools read as months. `1m` is left out, because
/// it is the shortest retention, and so the one for a trial.
fn months_as_minutes(retention: &str) -> Option<u32> {
    let count = retention.trim().strip_suffix('m')?.parse().ok()?;
    (2..=12).contains(&count).then_some(count)
}

/// Warns about a seed with the port of this node's `own` client or peer address. [`setting`] covers the default ports.
pub(super) fn seed_with_etcd_port(seed: &str, own: &Decl, own_address: &str) -> Option<Warning> {
    let port = |address: &str| address.rsplit_once(':')?.1.parse::<u16>().ok();
    let shared = port(seed).filter(|shared| port(own_address) == Some(*shared) && ![2379, 2380].contains(shared))?;

    Some(Warning {
        message: format!("bootstrap-addrs has {seed}, but {shared} is etcd's port in {}", own.name),
        hint: "list each node with the port of its --gossip-addr".into(),
    })
}

/// Warns about a directory store that is lost with a data directory. The default store has a finding in the status.
pub(super) fn store_in_data_dir(url: &str, data_dir: &str) -> Option<Warning> {
    let store = Utf8Path::new(url.strip_prefix("file://")?);
    let enclosing = enclosing_data_dir(store, Utf8Path::new(data_dir)).filter(|_| !store.ends_with("e2d/store"))?;

    Some(Warning {
        message: format!("the backup store is inside the data directory {enclosing}, and is lost with it"),
        hint: "copy the store to a bucket or another disk, and set --snapshot-url to that".into(),
    })
}

/// Returns whether a relative path does not exist, but begins with a directory that the root has, such as `var`.
fn lacks_root(path: &str) -> bool {
    let Some(Component::Normal(first)) = Path::new(path).components().next() else { return false };
    Path::new("/").join(first).is_dir() && !Path::new(path).exists()
}

/// Checks a variable of a cloud, which is usually set in the same environment file. The warning omits the value, which
/// may be secret.
pub(super) fn cloud_variable(name: &OsStr, value: &OsStr) -> Option<Warning> {
    let is_of_cloud = |name: &&str| ["AWS_", "AZURE_", "GOOGLE_"].iter().any(|prefix| name.starts_with(prefix));
    let name = name.to_str().filter(is_of_cloud)?;
    let value = value.to_str()?;

    let lacks_scheme = name.starts_with("AWS_ENDPOINT_URL") && !value.is_empty() && !value.contains("://");
    if lacks_scheme {
        let hint = "start it with https:// or http://".into();
        return Some(Warning { message: format!("variable {name} is not a URL"), hint });
    }

    let is_sas_url = name.starts_with("AZURE_STORAGE_SAS_") && value.contains("://");
    if is_sas_url {
        let hint = "keep only the part after the question mark".into();
        return Some(Warning { message: format!("variable {name} is a whole URL, not a SAS token"), hint });
    }

    // The SDK expands `~` in the paths of its configuration files.
    let stray = stray::find(value.trim_start_matches("~/"))?;
    Some(Warning {
        message: format!("variable {name} {stray}, which is used as part of the value"),
        hint: stray.fix().into(),
    })
}

/// Warns about an access key ID without its secret, which the AWS SDK skips without a word.
pub(super) fn missing_aws_secret(environment: &[(OsString, OsString)]) -> Option<Warning> {
    let is_set = |wanted: &str| environment.iter().any(|(name, value)| name == wanted && !value.is_empty());

    // The SDK also reads the secret from its name without the prefix.
    let has_secret = is_set("AWS_SECRET_ACCESS_KEY") || is_set("SECRET_ACCESS_KEY");
    (is_set("AWS_ACCESS_KEY_ID") && !has_secret).then(|| Warning {
        message: "variable AWS_ACCESS_KEY_ID is ignored, because AWS_SECRET_ACCESS_KEY is not set".into(),
        hint: "set both, or neither".into(),
    })
}

/// Warns about a setting of plain etcd, which e2d's etcd does not inherit.
pub(super) fn etcd_variable(name: &OsStr, value: &OsStr) -> Option<Warning> {
    let name = name.to_str().filter(|name| !is_service_link(name, &value.to_string_lossy()))?;

    let hint = match name.strip_prefix("ETCD_")? {
        "DATA_DIR" => "use E2D_DATA_DIR",
        "NAME" => "use E2D_NAME",
        "LISTEN_CLIENT_URLS" | "ADVERTISE_CLIENT_URLS" => "use E2D_CLIENT_ADDR and E2D_HOST",
        "LISTEN_PEER_URLS" | "INITIAL_ADVERTISE_PEER_URLS" => "use E2D_PEER_ADDR and E2D_HOST",
        "INITIAL_CLUSTER" => "use E2D_REQUIRED_CLUSTER_SIZE and E2D_BOOTSTRAP_ADDRS",
        "CERT_FILE" | "KEY_FILE" | "TRUSTED_CA_FILE" => "use E2D_SERVER_CERT, E2D_SERVER_KEY and E2D_CA_CERT",
        "QUOTA_BACKEND_BYTES" => "use E2D_ETCD_QUOTA_BYTES",
        "HEARTBEAT_INTERVAL" | "ELECTION_TIMEOUT" => "use E2D_ETCD_HEARTBEAT_MS and E2D_ETCD_ELECTION_MS",
        "PEER_CERT_FILE" | "PEER_KEY_FILE" | "PEER_TRUSTED_CA_FILE" => {
            "use E2D_PEER_CERT, E2D_PEER_KEY and E2D_CA_CERT"
        }
        "AUTO_COMPACTION_MODE" | "AUTO_COMPACTION_RETENTION" => "use E2D_ETCD_COMPACTION",
        "ROOT_PASSWORD" | "ROOT_PASSWORD_FILE" => {
            "it does not turn authentication on; set E2D_ETCD_PASSWORD_FILE on every node, and then run `etcdctl user \
             add root`, `etcdctl user grant-role root root` and `etcdctl auth enable`; in the Helm chart, set auth.secret"
        }
        // The Pulumi module's environment file has these for its own scripts.
        "CA" | "CA_KEY" => return None,
        _ => "remove it; pass a flag that e2d does not manage with E2D_ETCD_ARG, as in E2D_ETCD_ARG=max-txn-ops=256",
    };
    Some(Warning { message: format!("variable {name} is ignored"), hint: hint.into() })
}

/// Returns whether Kubernetes set the variable for a Service, as it does for one that is named etcd.
fn is_service_link(name: &str, value: &str) -> bool {
    let is_address = name.ends_with("_SERVICE_HOST") || name.contains("_SERVICE_PORT");
    let is_docker_link = name.contains("_PORT_") || (name.ends_with("_PORT") && value.contains("://"));

    is_address || is_docker_link
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_variable_of_etcd_gets_a_warning_but_no_service_link() {
        let hint = |variable: &str| {
            let (name, value) = variable.split_once('=').unwrap();
            etcd_variable(name.as_ref(), value.as_ref()).map(|warning| warning.hint)
        };

        assert!(hint("ETCD_ROOT_PASSWORD=x").unwrap().contains("does not turn authentication on"));
        for setting in
            ["ETCD_SNAPSHOT_COUNT=5", "ETCD_SOCKET_REUSE_PORT=true", "ETCD_DISTRIBUTED_TRACING_SERVICE_NAME=etcd"]
        {
            assert!(hint(setting).unwrap().contains("E2D_ETCD_ARG"), "{setting}");
        }
        for other in [
            "ETCD_PORT=tcp://10.96.0.7:2379",
            "ETCD_PORT_2379_TCP_PROTO=tcp",
            "ETCD_HEADLESS_SERVICE_HOST=10.96.0.7",
            "ETCD_SERVICE_PORT_CLIENT=2379",
            "ETCDCTL_API=3",
        ] {
            assert_eq!(hint(other), None, "{other}");
        }
    }
}

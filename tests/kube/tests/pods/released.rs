//! The chart can update the objects of each release in place. `netns/slow/healing.rs` upgrades the last one for real.

use crate::chart::Manifest;
use anyhow::{Context, Result};
use e2d_testkit::repository_path;
use serde_json::{Value, json};

const RELEASES: [&str; 1] = ["4c4a6602"];

/// The fields that Kubernetes refuses to change, or whose change would cut clients off from the members.
const FIXED_FIELDS: [(&str, &[&str]); 4] = [
    (
        "StatefulSet",
        &["/spec/serviceName", "/spec/selector", "/spec/podManagementPolicy", "/spec/volumeClaimTemplates"],
    ),
    ("Service", &["/spec/clusterIP", "/spec/selector"]),
    ("RoleBinding", &["/roleRef"]),
    ("Job", &["/spec/template"]),
];

/// With another name, pool or store, a member would not recognize its volume, its peers or its backups.
const IDENTITY: [&str; 3] = ["E2D_ADVERTISE_HOST", "E2D_GOSSIP_POOL", "E2D_SNAPSHOT_URL"];

/// Returns a release's manifest, and the present chart's for the same values.
fn manifests(release: &str) -> Result<(Manifest, Manifest)> {
    let path = repository_path(&format!("tests/cli/tests/netns/data/release-{release}/chart-e2d.yaml"));
    let released = Manifest(serde_saphyr::from_multiple(&fs_err::read_to_string(path)?)?);

    Ok((released, Manifest::render_as("etcd", "shop", &json!({"envSecret": "store"}))?))
}

fn secret_names(manifest: &Manifest) -> Vec<&Value> {
    let volumes = manifest.pod()["volumes"].as_array().into_iter().flatten();
    volumes.filter_map(|volume| volume.pointer("/secret/secretName")).collect()
}

#[test]
fn no_released_object_is_removed_or_needs_to_be_replaced() -> Result<()> {
    for release in RELEASES {
        let (released, present) = manifests(release)?;

        for before in &released.0 {
            let kind = before["kind"].as_str().context("an object has no kind")?;
            let name = &before["metadata"]["name"];
            let Some(after) = present.all(kind).into_iter().find(|after| after["metadata"]["name"] == *name) else {
                // A Job's name has the hash of its template.
                assert_eq!(kind, "Job", "{name} of {release} is gone");
                continue;
            };

            let fixed = FIXED_FIELDS.iter().filter(|(of_kind, _)| *of_kind == kind).flat_map(|(_, fields)| *fields);
            for field in fixed {
                assert_eq!(after.pointer(field), before.pointer(field), "{field} of {kind} {name} of {release}");
            }
        }
    }
    Ok(())
}

#[test]
fn released_members_keep_their_identity_and_secrets() -> Result<()> {
    for release in RELEASES {
        let (released, present) = manifests(release)?;

        for name in IDENTITY {
            assert!(released.variable(name).is_string(), "{release} lacks {name}");
            assert_eq!(present.variable(name), released.variable(name), "{name} of {release}");
        }

        assert!(!secret_names(&released).is_empty(), "{release} mounts no Secret");
        for secret in secret_names(&released) {
            assert!(secret_names(&present).contains(&secret), "{secret} of {release} is no longer mounted");
        }
    }
    Ok(())
}

//! Snapshot of every generated controller file, except certificates and their keys.

use control_plane::cluster;
use control_plane::cluster::machine::{Instance, Machine};
use control_plane::node::controller::{Controller, SharedSecrets};
use e2d_pki::cluster::secrets::{ENCRYPTION_KEYS, names};
use e2d_pki::secret_store::{DirectorySecretStore, SecretStore as _};

/// Creates placeholder secrets, each containing its own name.
async fn secrets(dir: &camino::Utf8Path) -> SharedSecrets {
    let store = DirectorySecretStore(dir.join("vault"));
    for (name, is_private) in names() {
        let text = if name == ENCRYPTION_KEYS { format!("key1 {}=\n", "A".repeat(43)) } else { format!("({name})\n") };
        store.create(&name, text.as_bytes(), is_private).await.unwrap();
    }
    SharedSecrets::read(&store).await.unwrap()
}

#[tokio::test]
async fn controller_files_match_the_snapshot() {
    let guard = tempfile::tempdir().unwrap();
    let dir = camino::Utf8Path::from_path(guard.path()).unwrap();
    std::fs::write(dir.join("clusters.yaml"), include_str!("../../../docs/reference/clusters.yaml")).unwrap();
    let file = cluster::read(&dir.join("clusters.yaml")).unwrap();
    let cluster = file.clusters[1].clone();
    let controller = Controller {
        name: file.name(&cluster).unwrap(),
        endpoint: file.endpoint(&cluster),
        domain: "tools.thunder".into(),
        tag_namespace: file.tag_namespace.clone(),
        cluster,
        machine: Machine {
            node: "k8s-controllers-i-0abc".into(),
            address: "10.1.2.3".parse().unwrap(),
            zone: "us-east-1b".into(),
            region: "us-east-1".into(),
            instance: Some(Instance { id: "i-0abc".into(), kind: "t3.xlarge".into() }),
            labels: [("thunder/service".into(), "k8s-controllers".into())].into(),
        },
        controllers: ["10.1.1.3", "10.1.2.3", "10.1.3.3"].map(|address| address.parse().unwrap()).into(),
        secrets: secrets(dir).await,
        backups: Some("s3://backups/tools/".into()),
        retention_days: file.e2d_snapshot_retention_time,
        aws: control_plane::node::controller::AwsResources::default(),
        root: "/".into(),
    };
    let files = [controller.secret_files(), controller.files(), controller.resolver_files()].concat();
    let texts = files.iter().map(|file| format!("=== /{} {:?}\n{}\n", file.path, file.private, file.text.trim_end()));
    insta::assert_snapshot!(texts.collect::<Vec<_>>().concat());
}

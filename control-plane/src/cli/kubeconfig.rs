//! `control-plane kubeconfig`: writes a kubeconfig, or merges a cluster into an existing one.

use super::boot::pick;
use super::config::refused;
use super::failed;
use super::vault::VaultPlace;
use crate::cluster;
use crate::code::Code;
use anyhow::{Context, anyhow};
use camino::{Utf8Path, Utf8PathBuf};
use clap::Args;
use e2d_pki::cluster::{Trust, administrator};
use e2d_pki::issue::is_good;
use e2d_pki::kubeconfig::{Authority as Trusted, Credential, Kubeconfig, inline};
use e2d_pki::{Exposure, Owner};
use e2d_terminal::exit::{Exit, Failure};
use e2d_terminal::output;
use jiff::Timestamp;
use serde_json::{Map, Value};
use std::error::Error;
use std::io::ErrorKind;
use std::os::unix::fs::MetadataExt;
use zeroize::Zeroizing;

/// Arguments of `kubeconfig`.
#[derive(Debug, Args)]
#[command(
    after_help = "The client certificate grants cluster-admin access for one year, so the file is written with mode 0600. \
    Rerunning the command keeps the certificate until the last quarter of its lifetime, then reissues it with a new key.\n\n\
    With --aws the file contains no credentials and can be shared. Each user needs aws-iam-authenticator and an IAM \
    identity that is mapped in the cluster.\n\n\
    Examples:\n  control-plane kubeconfig --secrets ./secrets --output admin.yaml\n  \
    control-plane kubeconfig --secrets ./secrets --aws --role arn:aws:iam::123456789012:role/admins --output shared.yaml"
)]
pub struct KubeconfigArgs {
    /// Secret store: a directory (such as /etc/kubernetes on a controller), or `ssm:/PATH`
    #[arg(long, value_name = "STORE")]
    pub secrets: VaultPlace,
    /// File to write; entries for other clusters are kept
    #[arg(long, value_name = "FILE", default_value = "kubeconfig")]
    pub output: Utf8PathBuf,
    /// API server URL [default: the cluster's public DNS name and API port]
    #[arg(long, value_name = "URL")]
    pub server: Option<String>,
    /// Path to the cluster file
    #[arg(long, value_name = "FILE", default_value = "clusters.yaml")]
    pub file: Utf8PathBuf,
    /// Cluster name; required if the file defines several
    #[arg(long, value_name = "NAME")]
    pub cluster: Option<String>,
    /// Authenticate with AWS IAM instead of a client certificate
    #[arg(long)]
    pub aws: bool,
    /// IAM role to assume
    #[arg(long, value_name = "ARN", requires = "aws")]
    pub role: Option<String>,
    /// AWS profile to use
    #[arg(long, value_name = "NAME", requires = "aws")]
    pub profile: Option<String>,
}

impl KubeconfigArgs {
    pub(super) fn carry_out(self) -> Result<(), Failure> {
        let file = cluster::read(&self.file).map_err(refused)?;
        let (name, cluster) = pick(&self.file, &file, self.cluster.as_deref())?;
        let known = || file.endpoint(cluster).map(|endpoint| format!("https://{endpoint}:{}", cluster.api_port));
        if self.aws && !cluster.enable_iam_authenticator {
            let error = anyhow!("IAM authentication is disabled for cluster {name}");
            let hint = "set `enable_iam_authenticator: true` and rerun `control-plane boot` on each controller";
            let failure = Failure::boxed(Exit::Failed, error.into(), Some(hint.into()));
            return Err(failure.reason(Code::IamAuthenticatorDisabled));
        }
        let server = self.server.or_else(known).ok_or_else(|| {
            let error = anyhow!("cluster {name} has no public DNS name");
            Failure::boxed(Exit::Usage, error.into(), Some("pass --server https://ADDRESS:PORT".into()))
                .reason(Code::ApiEndpointUnknown)
        })?;
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().map_err(Failure::failed)?;
        let secrets = runtime.block_on(self.secrets.read())?;
        let authority = secrets.authority(Trust::Kubernetes);
        let authority = authority.map_err(|error| Failure::failed(error).reason(Code::InvalidClusterCa))?;
        // A link is followed, not replaced.
        let path = self.output.canonicalize_utf8().unwrap_or_else(|_| self.output.clone());
        let known = former(&path, self.aws)?;
        let metadata = std::fs::metadata(&path).ok();
        // Of each cluster another one, in a file that knows several.
        let admin = format!("kubernetes-admin@{name}");
        let lent = if self.aws {
            None
        } else {
            let environment = file.environment().unwrap_or_else(|| name.clone());
            let (leaf, now) = (administrator(&environment, cluster.key_type.into()), Timestamp::now());
            let known = known.and_then(|known| inline(&serde_saphyr::from_str(&known).ok()?, &admin));
            let exposure = Exposure::of(metadata.as_ref().map_or(0, MetadataExt::mode));
            if exposure == Exposure::World {
                output::note(&format!(
                    "{path} was world-readable; issuing a new key. Also rotate any other credentials in the file"
                ));
            }
            let kept = known.filter(|lent| is_good(&leaf, lent, exposure, authority.certificate(), now));
            let issued = kept.map_or_else(|| authority.lend(&leaf, now), Ok);
            Some(issued.map_err(|error| Failure::failed(error).reason(Code::CertificateNotIssued))?)
        };
        let by_aws = Credential::AwsIam { role: self.role.as_deref(), profile: self.profile.as_deref() };
        let (user, credential) = lent.as_ref().map_or((name.as_str(), by_aws), |(certificate, key)| {
            (admin.as_str(), Credential::Inline { certificate, key })
        });
        let text = Kubeconfig {
            cluster: &name,
            server: &server,
            // All of them, while one authority follows another.
            authority: Trusted::Inline(&secrets.get(&format!("{}.crt", Trust::Kubernetes.stem()))),
            user,
            credential,
        }
        .to_yaml();
        // To make a key may have taken a while.
        let text = match former(&path, self.aws)? {
            None => text,
            Some(former) => merge(&former, &text).map_err(|source| unreadable(&path, source))?,
        };
        let owner = metadata.map(|former| Owner { uid: former.uid(), gid: former.gid() });
        let write = || -> anyhow::Result<()> {
            fs_err::create_dir_all(path.parent().unwrap_or(&path))?;
            e2d_pki::write_file(&path, text.as_bytes(), 0o600, owner).with_context(|| format!("cannot write {path}"))
        };
        write().map_err(failed)?;
        output::print(&format!("{}\n", self.output))
    }
}

/// What is in the file already, and stays in it.
fn former(path: &Utf8Path, is_for_everybody: bool) -> Result<Option<Zeroizing<String>>, Failure> {
    match std::fs::read_to_string(path) {
        Err(error) if error.kind() == ErrorKind::NotFound => Ok(None),
        Ok(former) if former.trim().is_empty() => Ok(None),
        Err(error) => Err(unreadable(path, error.into())),
        Ok(_) if is_for_everybody => {
            // Somebody's key may be in it.
            let error =
                anyhow!("{path} already exists and may contain private keys; --aws writes a separate, shareable file");
            let hint = "choose another file with --output, or delete this one";
            Err(Failure::boxed(Exit::Failed, error.into(), Some(hint.into())).reason(Code::KubeconfigExists))
        }
        Ok(former) => Ok(Some(Zeroizing::new(former))),
    }
}

fn unreadable(path: &Utf8Path, source: Box<dyn Error + Send + Sync>) -> Failure {
    let hint = "choose another file with --output; this one was not changed";
    Failure::advise(Unreadable { path: path.into(), source }, hint).reason(Code::InvalidKubeconfig)
}

/// The existing file cannot be merged into, so nothing was written.
#[derive(Debug, thiserror::Error)]
#[error("cannot read existing file {path} as a kubeconfig")]
struct Unreadable {
    path: Utf8PathBuf,
    source: Box<dyn Error + Send + Sync>,
}

/// Puts what a new kubeconfig says into a former one, which may know of other clusters.
fn merge(former: &str, new: &str) -> Result<Zeroizing<String>, Box<dyn Error + Send + Sync>> {
    let [mut all, new]: [Map<String, Value>; 2] = [serde_saphyr::from_str(former)?, serde_saphyr::from_str(new)?];
    if all.get("kind") != new.get("kind") {
        return Err("expected `kind: Config`".into());
    }
    for (key, value) in new {
        let Value::Array(entries) = value else {
            all.insert(key, value);
            continue;
        };
        let known = all.entry(key).or_insert(Value::Null);
        let mut kept = known.as_array().cloned().unwrap_or_default();
        kept.retain(|one| entries.iter().all(|entry| entry["name"] != one["name"]));
        kept.extend(entries);
        *known = Value::Array(kept);
    }
    Ok(serde_saphyr::to_string(&all)?.into())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn of(cluster: &str, token: &str) -> String {
        format!(
            "apiVersion: v1\nkind: Config\ncurrent-context: {cluster}\nclusters: []\n\
             users:\n- name: {cluster}\n  user: {{token: {token}}}\n"
        )
    }

    /// S22.
    #[test]
    fn others_stay_in_a_kubeconfig() {
        let both = merge(&format!("{}preferences: {{colors: true}}\n", of("other", "precious")), &of("own", "1"));
        let again: Value = serde_saphyr::from_str(&merge(&both.unwrap(), &of("own", "2")).unwrap()).unwrap();
        let users = serde_json::json!([
            {"name": "other", "user": {"token": "precious"}}, {"name": "own", "user": {"token": 2}}
        ]);
        assert_eq!((&again["users"], &again["current-context"]), (&users, &"own".into()));
        assert_eq!(again["preferences"]["colors"], true);
        for other in ["", "nonsense", "kind: Pod", "- 1"] {
            assert!(merge(other, &of("own", "1")).is_err(), "{other:?}");
        }
    }
}

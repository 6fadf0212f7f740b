//! Makes a machine what its [`Controller`] says, in steps of which each looks first and changes only what is not so.
//!
//! So a boot that was interrupted goes on where it was by being run again, and one on a finished machine changes nothing. A step that fails
//! ends the boot, and nothing after it is touched. That a step is done is read off what it made, never off a note.

use crate::controller::host::RESOLVERS;
use crate::controller::{Controller, FOLDER};
use crate::registration::{Registrar, RegistrationError};
use crate::restart::Turn;
use crate::systemd::{self, UnitError};
use crate::tree::{self, File, Owners};
use camino::{Utf8Path, Utf8PathBuf};
use clap::ValueEnum;
use e2d_pki::cluster::{Program, Trust, Wanted};
use e2d_pki::issue::{self, Action, IssueError, Verdict};
use e2d_pki::{Authority, Leaf, LoadError};
use jiff::Timestamp;
use std::fmt;
use std::io;
use std::os::unix::fs::{MetadataExt, chown};
use std::time::{Duration, Instant};

/// How long a kubelet that is ready may take to register its Node.
const NODE_WITHIN: Duration = Duration::from_mins(1);

/// What renews the machine's certificates.
const RENEWAL: &str = "e2d-renew.timer";

/// A part of a boot, in the order in which they come.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, ValueEnum)]
pub enum Step {
    /// The cluster's own secrets.
    Secrets,
    /// The machine's certificates.
    Certificates,
    /// Everything else that its programs read.
    Files,
    /// Its programs, each enabled, running and ready before the next.
    Programs,
    /// What they may do, told to the API server.
    Rights,
    /// Its Node, marked as that of a controller.
    Node,
}

impl Step {
    /// All of them, in their order.
    pub const ALL: [Self; 6] =
        [Self::Secrets, Self::Certificates, Self::Files, Self::Programs, Self::Rights, Self::Node];
    /// Those that only write to the disk, which may be that of another machine.
    pub const DISK: [Self; 3] = [Self::Secrets, Self::Certificates, Self::Files];
}

impl fmt::Display for Step {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Secrets => "secrets",
            Self::Certificates => "certificates",
            Self::Files => "files",
            Self::Programs => "programs",
            Self::Rights => "rights",
            Self::Node => "node",
        })
    }
}

/// Why a boot ended. What was done before stays done; run it again when the cause is gone.
#[derive(Debug, thiserror::Error)]
#[error("step {step} failed")]
pub struct BootError {
    /// The step.
    pub step: Step,
    /// What went wrong.
    pub source: Cause,
}

/// What went wrong in a step.
#[derive(Debug, thiserror::Error)]
pub enum Cause {
    /// An authority cannot be used.
    #[error(transparent)]
    Authority(#[from] LoadError),
    /// A certificate was not issued.
    #[error(transparent)]
    Issue(#[from] IssueError),
    /// What lies in a certificate's place is not to be replaced.
    #[error("a certificate is {0}; if nobody needs that, delete it")]
    NotIssued(Verdict),
    /// A program is not ready.
    #[error(transparent)]
    Unit(#[from] UnitError),
    /// The API server was not told.
    #[error(transparent)]
    Registration(#[from] RegistrationError),
    /// The vault is not that of this cluster, or this machine was away while one authority followed another.
    #[error(
        "{0} is the certificate of another authority than the vault has; if this machine was away while that changed, delete it"
    )]
    Stranger(Utf8PathBuf),
    /// A file cannot be read or written.
    #[error("{path} cannot be brought to what it should be")]
    File {
        /// The file.
        path: Utf8PathBuf,
        /// What the system said.
        source: io::Error,
    },
}

/// One boot.
pub struct Boot<'a> {
    /// What the machine is to be.
    pub controller: &'a Controller,
    /// Under which folder it is written: `/` on the machine itself.
    pub root: &'a Utf8Path,
    /// Whose files are.
    pub owners: &'a dyn Owners,
}

impl Boot<'_> {
    /// What a step would change, in words; nothing if it is done.
    pub async fn plan(&self, step: Step, now: Timestamp) -> Result<Vec<String>, BootError> {
        self.step(step, now, false).await
    }

    /// Brings a step about. Returns what it changed.
    pub async fn apply(&self, step: Step, now: Timestamp) -> Result<Vec<String>, BootError> {
        self.step(step, now, true).await
    }

    async fn step(&self, step: Step, now: Timestamp, apply: bool) -> Result<Vec<String>, BootError> {
        let changes = match step {
            Step::Secrets => self.secrets(apply),
            Step::Certificates => self.certificates(now, apply),
            Step::Files => self.files(apply).await,
            Step::Programs => self.programs(apply).await.map_err(Cause::from),
            Step::Rights => self.rights(now, apply).await.map_err(Cause::from),
            Step::Node => self.node(now, apply).await.map_err(Cause::from),
        };
        changes.map_err(|source| BootError { step, source })
    }

    fn secrets(&self, apply: bool) -> Result<Vec<String>, Cause> {
        for trust in Trust::ALL {
            let files = trust.files(&self.root.join(FOLDER));
            let known =
                Authority::load(&files).map(|_| std::fs::read_to_string(&files.certificate).unwrap_or_default());
            let wanted = self.controller.secrets.get(&format!("{}.crt", trust.stem()));
            // While one follows another, both are there.
            if known.is_ok_and(|known| !certificates(&known).any(|one| certificates(&wanted).any(|other| one == other)))
            {
                return Err(Cause::Stranger(files.certificate));
            }
        }
        self.compare(&self.controller.secret_files(), apply)
    }

    async fn files(&self, apply: bool) -> Result<Vec<String>, Cause> {
        let mut changes = self.compare(&self.controller.files(), apply)?;
        changes.extend(self.host_name(apply)?);
        let of_resolvers = self.controller.resolver_files();
        changes.extend(self.compare(&of_resolvers, apply)?);
        let written = |file: &File| std::fs::metadata(self.root.join(&file.path)).and_then(|seen| seen.modified()).ok();
        if let (Some(written), "/") = (of_resolvers.iter().filter_map(written).max(), self.root.as_str()) {
            changes.extend(systemd::restart_older(&RESOLVERS, written, apply).await?);
        }
        Ok(changes)
    }

    async fn programs(&self, apply: bool) -> Result<Vec<String>, UnitError> {
        let authority = Trust::Kubernetes.files(&self.root.join(FOLDER)).certificate;
        let mut turn = apply.then(|| Turn::of(self.controller, self.root, &authority));
        let mut changes = Vec::from_iter(systemd::set_timer(RENEWAL, apply).await?);
        for service in self.controller.services() {
            changes.extend(systemd::bring_up(&service, &authority, turn.as_mut()).await?);
        }
        if let Some(turn) = turn {
            turn.give_back().await;
        }
        Ok(changes)
    }

    async fn node(&self, now: Timestamp, apply: bool) -> Result<Vec<String>, RegistrationError> {
        let registrar = Registrar::new(self.controller, self.root, now).await?;
        let begun = Instant::now();
        loop {
            match registrar.mark(self.controller, apply).await {
                // Its kubelet is about to register it.
                Err(RegistrationError::NoNode(_)) if apply && begun.elapsed() < NODE_WITHIN => {
                    tokio::time::sleep(Duration::from_secs(1)).await;
                }
                marked => return marked,
            }
        }
    }

    async fn rights(&self, now: Timestamp, apply: bool) -> Result<Vec<String>, RegistrationError> {
        Registrar::new(self.controller, self.root, now).await?.rights(apply).await
    }

    /// Writes those files that are not as they should be, or only tells.
    fn compare(&self, files: &[File], apply: bool) -> Result<Vec<String>, Cause> {
        let mut found = Vec::new();
        for file in files {
            let failed = |source| Cause::File { path: self.root.join(&file.path), source };
            let Some(difference) = tree::diff(self.root, file, self.owners).map_err(failed)? else { continue };
            if apply {
                tree::apply(self.root, file, self.owners).map_err(failed)?;
            }
            found.push(format!("/{} {difference}", file.path));
        }
        Ok(found)
    }

    /// What the machine calls itself until it starts again.
    fn host_name(&self, apply: bool) -> Result<Option<String>, Cause> {
        let name = &self.controller.machine.node;
        if self.root != "/" || rustix::system::uname().nodename().to_bytes() == name.as_bytes() {
            return Ok(None);
        }
        if apply {
            let failed =
                |source: rustix::io::Errno| Cause::File { path: "/etc/hostname".into(), source: source.into() };
            rustix::system::sethostname(name.as_bytes()).map_err(failed)?;
        }
        Ok(Some(format!("the host's name is not {name}")))
    }

    /// Issues what is missing, wrong or due, or only tells.
    fn certificates(&self, now: Timestamp, apply: bool) -> Result<Vec<String>, Cause> {
        let folder = self.root.join(FOLDER);
        let leaves = self.controller.leaves();
        let mut changes = Vec::new();
        for trust in Trust::ALL {
            let authority = Authority::load(&trust.files(&folder))?;
            for (program, leaves) in by_program(&leaves, trust) {
                let (actions, report) = if apply {
                    let outcome = issue::run(&folder, &leaves, &authority, self.owners.of(program), now)?;
                    (outcome.done, outcome.plan.report)
                } else {
                    let seen = issue::observe(&folder, &leaves, authority.certificate());
                    let plan = issue::plan(&leaves, &seen, authority.certificate(), now);
                    (plan.actions, plan.report)
                };
                if let Some((_, left)) = report.iter().find(|(_, verdict)| matches!(verdict, Verdict::Unknown(_))) {
                    return Err(Cause::NotIssued(left.clone()));
                }
                changes.extend(actions.iter().map(Action::to_string));
                for leaf in &leaves {
                    changes.extend(self.give(&folder.join(format!("{}.key", leaf.stem)), program, apply)?);
                }
            }
        }
        Ok(changes)
    }

    /// Gives a private key to its program: a disk that was written elsewhere knows no users.
    fn give(&self, key: &Utf8Path, program: Program, apply: bool) -> Result<Option<String>, Cause> {
        let (Some(owner), Ok(found)) = (self.owners.of(program), std::fs::metadata(key)) else { return Ok(None) };
        if (found.uid(), found.gid()) == (owner.uid, owner.gid) {
            return Ok(None);
        }
        if apply {
            chown(key, Some(owner.uid), Some(owner.gid)).map_err(|source| Cause::File { path: key.into(), source })?;
        }
        Ok(Some(format!("{key} belongs to others than {}", program.user())))
    }
}

/// The certificates of a file, in PEM.
fn certificates(text: &str) -> impl Iterator<Item = &str> {
    text.split("-----BEGIN CERTIFICATE-----").skip(1).map(str::trim)
}

fn by_program(leaves: &[Wanted], trust: Trust) -> std::collections::BTreeMap<Program, Vec<Leaf>> {
    let mut sorted = std::collections::BTreeMap::<_, Vec<Leaf>>::new();
    for wanted in leaves.iter().filter(|wanted| wanted.issuer == trust) {
        sorted.entry(wanted.program).or_default().push(wanted.leaf.clone());
    }
    sorted
}

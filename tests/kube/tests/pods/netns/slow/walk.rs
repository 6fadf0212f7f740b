//! Walks through random changes and failures of a release, under a write load, and follows only documented commands.
//!
//! After each step the cluster is healthy, and has every acknowledged write. `E2D_TEST_SEED` selects another walk.

use crate::netns::load::{Load, SERVICE_FLAGS, SERVICE_IP};
use crate::netns::release::{GUIDE, KILL_MEMBERS, Release, TIMEOUT, WORKERS, WRONG_KEY, block, machine, start_cluster};
use anyhow::{Context, Result, bail, ensure};
use e2d_testkit::{step, wait_for, wait_for_text};
use e2d_tests_kube::Random;
use e2d_tests_kube::kubeadm::shell;

const STEPS: usize = 8;
const SIZES: [usize; 3] = [3, 1, 5];
const PASSWORD: &str = "made-up";
const ROLLOUT: &str = "kubectl rollout status statefulset/etcd";

#[derive(Clone, Copy, Debug)]
enum Step {
    WrongValue,
    WrongSecret,
    WrongImage,
    UpgradeAndRollBack,
    Resize,
    NewCa,
    Password,
    LostClaim,
    LostNode,
    Pause,
}

const ALL: [Step; 10] = [
    Step::WrongValue,
    Step::WrongSecret,
    Step::WrongImage,
    Step::UpgradeAndRollBack,
    Step::Resize,
    Step::NewCa,
    Step::Password,
    Step::LostClaim,
    Step::LostNode,
    Step::Pause,
];

struct Walk<'a> {
    release: Release<'a>,
    load: Load<'a>,
    random: Random,
    size: usize,
}

/// S3 S4 S9 S34
#[test]
fn a_random_day_two_ends_healthy_with_every_write() -> Result<()> {
    let random = Random::from_environment()?;
    let size = SIZES[random.0 as usize % SIZES.len()];

    let cluster = step("kubeadm", start_cluster)?;
    cluster.on_all(&format!("ctr --namespace k8s.io images tag {} localhost/e2d:next", cluster.present_image()?))?;
    let release = Release::prepare(&cluster, "shop")?;
    release.run(&format!("kubectl create secret generic root --from-literal=etcd-root-password={PASSWORD}"))?;
    release.run(
        "head -c 32 /dev/urandom | base64 | kubectl create secret generic key --from-file backup.key=/dev/stdin",
    )?;
    release.install(&format!("{SERVICE_FLAGS} --set replicas={size},dnsCacheSeconds=1,keySecret=key"))?;
    step("install", || release.wait_healthy(size))?;

    let load = Load::start_with_password(&release, SERVICE_IP, Some(PASSWORD))?;
    let mut walk = Walk { release, load, random, size };

    // Without repetitions, a walk covers most kinds of step.
    let mut remaining = ALL.to_vec();
    for _ in 0..STEPS {
        let next = remaining.swap_remove(walk.random.below(remaining.len()));
        let name = format!("{next:?} with {} members", walk.size);
        step(&name, || walk.take(next)).with_context(|| format!("{name}:\n{}", release.describe()))?;
    }

    drop(walk);
    cluster.finish()
}

impl Walk<'_> {
    fn take(&mut self, step: Step) -> Result<()> {
        match step {
            Step::WrongValue => self.correct_a_value(),
            Step::WrongSecret => self.correct_a_secret(),
            Step::WrongImage => self.roll_back_a_missing_image(),
            Step::UpgradeAndRollBack => self.upgrade_and_roll_back(),
            Step::Resize => self.resize(),
            Step::NewCa => self.replace_the_ca(),
            Step::Password => self.release.upgrade("--set auth.secret=root --wait --wait-for-jobs").map(drop),
            Step::LostClaim => self.lose_a_claim(),
            Step::LostNode => self.lose_a_node(),
            Step::Pause => self.pause(),
        }?;

        self.release.run(ROLLOUT)?;
        self.release.wait_healthy(self.size)?;
        self.load.wait_for_write()?;
        self.load.check_no_loss()
    }

    fn last(&self) -> usize {
        self.size - 1
    }

    fn wait_for_status(&self, ordinal: usize, text: &str) -> Result<()> {
        let script = format!("sleep 1; kubectl exec etcd-{ordinal} -- e2d status --output json || true");
        wait_for_text(TIMEOUT, text, || self.release.run(&script))
    }

    fn correct_a_value(&self) -> Result<()> {
        self.release.upgrade("--set snapshotUrl=s3://wrong/")?;
        self.wait_for_status(self.last(), "s3://wrong/")?;
        self.release.upgrade("--set snapshotUrl=$STORE").map(drop)
    }

    fn correct_a_secret(&self) -> Result<()> {
        let correct_key = self.release.swap_secret_key(WRONG_KEY)?;
        self.wait_for_status(0, "SignatureDoesNotMatch")?;
        self.release.swap_secret_key(&correct_key).map(drop)
    }

    fn roll_back_a_missing_image(&self) -> Result<()> {
        let pod = format!("etcd-{}", self.last());

        self.release.upgrade("--set image=localhost/e2d:missing")?;
        wait_for_text(TIMEOUT, "ImagePull", || self.release.run(&format!("sleep 1; kubectl get pod {pod}")))?;

        self.release.run(&format!("helm rollback etcd; kubectl delete pod {pod} --ignore-not-found")).map(drop)
    }

    fn upgrade_and_roll_back(&self) -> Result<()> {
        self.release.upgrade("--set image=localhost/e2d:next")?;
        self.release.run(&format!("{ROLLOUT}; helm rollback etcd")).map(drop)
    }

    fn resize(&mut self) -> Result<()> {
        let others: Vec<usize> = SIZES.into_iter().filter(|size| *size != self.size).collect();
        let size = self.random.pick(&others);
        let flag = format!("--set replicas={size}");
        let commands = self.release.refusal(&flag)?;

        if size < self.size {
            self.release.run(&commands.join("\n"))?;
            self.release.upgrade(&flag)?;
            let claims: Vec<String> = (size..self.size).map(|ordinal| format!("data-etcd-{ordinal}")).collect();
            self.release.run(&format!("kubectl delete pvc {}", claims.join(" ")))?;
        } else {
            let [unlock, resize] = &commands[..] else { bail!("expected two commands: {commands:?}") };
            self.release.run(unlock)?;
            self.release.upgrade(&flag)?;
            wait_for(TIMEOUT, "the new Pods to run", || {
                let phases = self.release.pod_fields(".status.phase")?;
                ensure!(phases == vec!["Running"; size], "the Pods are {phases:?}");
                Ok(())
            })?;
            self.release.run(resize)?;
        }

        self.size = size;
        Ok(())
    }

    fn replace_the_ca(&self) -> Result<()> {
        let pods = self.release.pod_fields(".metadata.uid")?;

        self.release.run(block(GUIDE, "new-ca")?)?;
        wait_for(TIMEOUT, "the new Secret", || self.load.reload_secret())?;

        self.release.wait_until_trusted(self.size, &self.release.ca_of("etcd-ca")?)?;
        ensure!(self.release.pod_fields(".metadata.uid")? == pods, "a Pod was replaced");
        Ok(())
    }

    fn lose_a_claim(&mut self) -> Result<()> {
        let ordinal = self.random.below(self.size);
        self.release.run(&format!("kubectl delete pvc/data-etcd-{ordinal} pod/etcd-{ordinal}")).map(drop)
    }

    /// Loses the worker with fewer members, and lets it return afterwards. They are a minority, or none.
    fn lose_a_node(&self) -> Result<()> {
        let nodes = self.release.pod_fields(".spec.nodeName")?;
        let members_on = |worker: &str| (0..self.size).filter(|ordinal| nodes[*ordinal] == worker).collect::<Vec<_>>();
        let worker = WORKERS.into_iter().min_by_key(|worker| members_on(worker).len()).context("no workers")?;
        let machine = machine(self.release.cluster, worker)?;

        shell(machine, KILL_MEMBERS)?;

        let commands = block(GUIDE, "kubectl delete node")?.replace("NODE", &format!("{worker} --ignore-not-found"));
        for ordinal in members_on(worker) {
            self.release.run(&commands.replace("etcd-1", &format!("etcd-{ordinal}")))?;
        }
        self.release.wait_healthy(self.size)?;

        shell(machine, "systemctl start kubelet").map(drop)
    }

    fn pause(&self) -> Result<()> {
        self.release.upgrade("--set replicas=0")?;
        self.release.wait_until_pods_are_gone()?;
        self.release.upgrade(&format!("--set replicas={}", self.size)).map(drop)
    }
}

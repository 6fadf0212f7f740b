//! Runs an image under a test machine's containerd. Each container is a transient unit, so the journal has its log.

use crate::packages::{TIMEOUT, shell};
use anyhow::{Context, Result, ensure};
use e2d_testkit::{Parts, wait_for, wait_for_text};
use e2d_tests_kube::Machine;
use serde_json::{Value, json};

/// A machine that has imported one image.
pub(super) struct Host {
    pub(super) machine: Machine,
    pub(super) image: String,
}

impl Host {
    pub(super) fn start(test: &str, product: &str) -> Result<Self> {
        let packages = Parts::e2d()?.with_file_name("packages");
        let sums = fs_err::read_to_string(packages.join("SHA256SUMS"))?;
        let is_image = |name: &&str| name.starts_with(product) && name.ends_with("x86_64.oci.tar");
        let archive = sums.split_whitespace().find(is_image).context("SHA256SUMS does not list the image")?;

        let machine = Machine::start_bare(test)?;
        fs_err::copy(packages.join(archive), machine.file("/root/image.tar"))?;
        let script = "
            [ -e /sys/fs/cgroup/cgroup.controllers ] ||
                for group in /sys/fs/cgroup/*/; do mount -o remount,rw,bind $group; done
            ctr images import image.tar >&2
            ctr images list --quiet";
        let image = shell(&machine, script)?;
        Ok(Self { machine, image })
    }

    pub(super) fn shell(&self, script: &str) -> Result<String> {
        shell(&self.machine, script)
    }

    /// Starts e2d as the image's user, on a new volume and the host's one backup store. `options` are for `ctr run`.
    pub(super) fn run<'a>(&'a self, name: &'a str, options: &str) -> Result<Container<'a>> {
        self.shell(&format!("install -d -o 65532 -g 65532 {name} backups"))?;
        let volumes = [bind(name, "/var/lib/etcd", "rw"), bind("backups", "/backups", "rw")].join(" ");
        let store = "--env E2D_SNAPSHOT_URL=file:///backups/";
        self.launch(name, &format!("--read-only --seccomp {volumes} {store} {options} {}", self.image))
    }

    /// Starts e2d like a restricted Pod: at `address`, as a user without a passwd entry, and with `fs_group` as a
    /// supplementary group. `ctr` has no option for that, so this edits the runtime specification.
    pub(super) fn run_pod<'a>(
        &'a self,
        name: &'a str,
        address: &str,
        fs_group: u32,
        options: &str,
    ) -> Result<Container<'a>> {
        let image = &self.image;
        let spec = self.shell(&format!(
            "ip netns add {name}; ip -n {name} link set lo up; ip -n {name} address add {address} dev lo
             mkdir /run/{name}; ctr images mount --rw {image} /run/{name} >&2
             ctr containers create --seccomp --with-ns network:/run/netns/{name} --env E2D_HOST={address} \
                 {options} {image} {name}
             ctr containers info --spec {name}; ctr containers delete {name}"
        ))?;

        let mut spec: Value = serde_json::from_str(&spec)?;
        spec["root"] = json!({"path": format!("/run/{name}"), "readonly": true});
        spec["process"]["user"] = json!({"uid": 12345, "gid": 12345, "additionalGids": [fs_group]});
        spec["process"]["capabilities"] = json!({});
        self.machine.write(&format!("/root/{name}.json"), &spec.to_string())?;
        self.launch(name, &format!("--config /root/{name}.json"))
    }

    fn launch<'a>(&'a self, name: &'a str, arguments: &str) -> Result<Container<'a>> {
        self.shell(&format!("systemd-run --unit {name} --remain-after-exit ctr run --rm {arguments} {name}"))?;
        Ok(Container { host: self, name })
    }
}

/// Returns the option that mounts a directory of the machine's `/root`.
pub(super) fn bind(source: &str, target: &str, access: &str) -> String {
    format!("--mount type=bind,src=/root/{source},dst={target},options=rbind:{access}")
}

pub(super) struct Container<'a> {
    host: &'a Host,
    name: &'a str,
}

impl Container<'_> {
    /// Runs a script in the container, and returns its output.
    pub(super) fn exec(&self, script: &str) -> Result<String> {
        let quoted = script.replace('\'', r"'\''");
        self.host.shell(&format!("ctr tasks exec --exec-id $$ {} sh -euc '{quoted}'", self.name))
    }

    pub(super) fn etcdctl(&self, arguments: &str) -> Result<String> {
        self.exec(&format!(r#"eval "$(e2d env)"; ETCDCTL_ENDPOINTS=127.0.0.1:2379 etcdctl {arguments}"#))
    }

    pub(super) fn log(&self) -> Result<String> {
        self.host.shell(&format!("journalctl --sync; journalctl --output=cat --unit {}", self.name))
    }

    pub(super) fn wait_for_log(&self, text: &str) -> Result<()> {
        wait_for_text(TIMEOUT, text, || self.log())
    }

    pub(super) fn wait_until_ready(&self) -> Result<()> {
        self.wait_for_log("Server is ready!")
    }

    /// Signals PID 1.
    pub(super) fn signal(&self, signal: &str) -> Result<()> {
        self.host.shell(&format!("ctr tasks kill --signal {signal} {}", self.name)).map(drop)
    }

    pub(super) fn expect_exit(&self, expected: u8) -> Result<()> {
        let property = |name| self.host.shell(&format!("systemctl show --value --property={name} {}", self.name));
        let code = wait_for(TIMEOUT, "the container to exit", || {
            ensure!(property("MainPID")? == "0", "it still runs");
            property("ExecMainStatus")
        })?;
        ensure!(code == expected.to_string(), "{} exited with {code}, not {expected}", self.name);
        Ok(())
    }

    pub(super) fn stop(&self) -> Result<()> {
        self.signal("SIGTERM")?;
        self.expect_exit(0)
    }
}

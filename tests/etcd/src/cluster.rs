//! Controls the test machines: power, disks and processes.

use crate::WAIT_TIMEOUT;
use crate::certificates::{create_pki, key_file};
use crate::etcd_processes::{etcd_pids, signal};
use crate::setup::{Setup, Store};
use anyhow::{Context as _, Result, ensure};
use camino::{Utf8Path, Utf8PathBuf};
use e2d_testkit::{
    EtcdVersion, LogGate, Network, Parts, PkiDir, Process, Proxy, S3Server, Scratch, Signal, StoreServer, WriteHistory,
    Writer, copy, wait_for, without_e2d_variables, write_private,
};
use std::process::{Command, ExitStatus};
use std::sync::Arc;
use std::sync::atomic::AtomicUsize;
use std::time::Duration;

/// The processes and configuration of one test machine.
#[derive(Debug)]
pub(crate) struct Machine {
    pub(crate) e2d: Option<Process>,
    /// The daemon's binary, if it is not the one under test.
    pub(crate) binary: Option<Utf8PathBuf>,
    /// The value of `--etcd-bin-dir`.
    pub(crate) etcd: Utf8PathBuf,
    pub(crate) data_dir: Utf8PathBuf,
    /// The value of `--snapshot-url`.
    pub(crate) store: String,
    /// A command prefix through which e2d is started, such as `setpriv` or `unshare`.
    pub(crate) wrapper: Vec<String>,
    /// The TLS flags, or `--insecure`.
    pub(crate) security: Vec<String>,
    /// Additional flags for this machine only.
    pub(crate) flags: Vec<String>,
}

/// A test cluster, with one network namespace per machine. Machines are numbered from 1.
#[derive(Debug)]
pub struct Cluster {
    // Fields are dropped in this order: the writer first, the network last.
    pub(crate) writer: Option<Writer>,
    pub(crate) machines: Vec<Machine>,
    s3_proxy: Option<Proxy>,
    s3: Option<S3Server>,
    server: Option<StoreServer>,
    scratch: Option<Scratch>,
    pub(crate) dir: Utf8PathBuf,
    pub(crate) history: WriteHistory,
    pub(crate) pki: Option<PkiDir>,
    pub(crate) setup: Setup,
    pub(crate) network: Arc<Network>,
}

/// Starts an S3 server on the network hub. Its bucket is the test's `store` directory, so tests can inspect objects as
/// files.
fn start_s3_server(scratch: &Scratch, network: &Network) -> Result<S3Server> {
    S3Server::versitygw(scratch, scratch.path(), Some(network.node(Network::HUB)))
}

impl Cluster {
    pub(crate) fn build(setup: Setup) -> Result<Self> {
        let scratch = Scratch::new(&setup.test_name)?;
        let dir = scratch.path().to_owned();
        fs_err::create_dir(dir.join("store"))?;
        let etcd = Parts::locate()?.etcd(setup.version)?;
        let count = setup.size + setup.spares;
        let network = Arc::new(Network::new(count)?);
        let s3 = (setup.store == Store::Bucket).then(|| start_s3_server(&scratch, &network)).transpose()?;
        let server = match setup.store {
            Store::Server(kind) => Some(StoreServer::start(kind, &scratch, Some(network.node(Network::HUB)))?),
            _ => None,
        };
        if let Some(ca_key) = &setup.ca_key {
            fs_err::create_dir(dir.join("pki"))?;
            write_private(dir.join("pki/ca.key"), fs_err::read(ca_key)?)?;
        }
        let pki = if setup.tls { Some(create_pki(&dir.join("pki"), &network, setup.size)?) } else { None };
        let backup_key = key_file(&dir.join("backup.key"), 1)?;
        let mut machines = Vec::new();
        for n in 1..=count {
            let own = dir.join(format!("store{n}"));
            let spare = n > setup.size;
            let store = match setup.store {
                Store::Shared if !spare => format!("file://{}/", dir.join("store")),
                Store::Bucket if !spare => format!("s3://{}/", S3Server::BUCKET),
                Store::Server(_) => server.as_ref().map_or_default(StoreServer::url),
                Store::None => "none".to_owned(),
                Store::Shared | Store::Bucket | Store::Private => {
                    fs_err::create_dir(&own)?;
                    format!("file://{own}/")
                }
            };
            let flags = match setup.store {
                Store::Bucket | Store::Server(_) if !spare => {
                    vec!["--snapshot-key-file".to_owned(), backup_key.clone()]
                }
                _ => vec![],
            };
            let security = pki.as_ref().filter(|_| !spare).map(|pki| pki.tls_flags(&format!("n{n}")));
            machines.push(Machine {
                e2d: None,
                binary: None,
                etcd: etcd.clone(),
                data_dir: dir.join(format!("n{n}")),
                store,
                wrapper: vec![],
                security: security.unwrap_or_else(|| vec!["--insecure".to_owned()]),
                flags,
            });
        }
        let history = WriteHistory::default();
        let scratch = Some(scratch);
        let mut cluster =
            Self { writer: None, machines, s3_proxy: None, s3, server, scratch, dir, history, pki, setup, network };
        if cluster.setup.uses_hostnames {
            cluster.all().try_for_each(|n| cluster.set_name_resolution(n, true))?;
        }
        Ok(cluster)
    }

    /// Returns the numbers of all machines, excluding spares.
    pub fn all(&self) -> impl Iterator<Item = u8> + use<> {
        1..=self.setup.size
    }

    #[must_use]
    pub fn network(&self) -> &Network {
        &self.network
    }

    /// Returns the test's scratch directory. The backup store is in `store`, and the machines' disks are in `n1`, `n2`
    /// and so on.
    #[must_use]
    pub fn dir(&self) -> &Utf8Path {
        &self.dir
    }

    pub(crate) fn machine(&self, n: u8) -> &Machine {
        &self.machines[usize::from(n) - 1]
    }

    pub(crate) fn machine_mut(&mut self, n: u8) -> &mut Machine {
        &mut self.machines[usize::from(n) - 1]
    }

    /// Returns a machine's e2d process, or an error if the machine is off.
    pub fn e2d(&mut self, n: u8) -> Result<&mut Process> {
        self.machine_mut(n).e2d.as_mut().with_context(|| format!("n{n} is off"))
    }

    /// Returns a machine's data directory.
    #[must_use]
    pub fn data_dir(&self, n: u8) -> &Utf8Path {
        &self.machine(n).data_dir
    }

    /// Sets a machine's etcd version for its next start.
    pub fn install_etcd(&mut self, n: u8, version: EtcdVersion) -> Result<()> {
        self.machine_mut(n).etcd = Parts::locate()?.etcd(version)?;
        Ok(())
    }

    /// Sets a machine's `--etcd-bin-dir` for its next start.
    pub fn set_etcd_dir(&mut self, n: u8, dir: &Utf8Path) {
        self.machine_mut(n).etcd = dir.to_owned();
    }

    /// Sets a machine's e2d binary for its next start; `None` is the one under test.
    pub fn set_e2d_binary(&mut self, n: u8, binary: Option<Utf8PathBuf>) {
        self.machine_mut(n).binary = binary;
    }

    /// Makes all machines use this directory as their backup store from their next start.
    pub fn set_store_dir(&mut self, dir: &Utf8Path) {
        for machine in &mut self.machines {
            machine.store = format!("file://{dir}/");
        }
    }

    /// Sets the command prefix through which a machine's e2d is started, for example `setpriv`.
    pub fn set_wrapper(&mut self, n: u8, wrapper: &[&str]) {
        self.machine_mut(n).wrapper = wrapper.iter().map(|&arg| arg.to_owned()).collect();
    }

    /// Replaces a machine's additional e2d flags.
    pub fn set_flags(&mut self, n: u8, flags: &[&str]) {
        self.machine_mut(n).flags = flags.iter().map(|&flag| flag.to_owned()).collect();
    }

    /// Replaces every machine's additional e2d flags.
    pub fn set_all_flags(&mut self, flags: &[&str]) {
        self.all().for_each(|n| self.set_flags(n, flags));
    }

    /// Gives a machine certificates from a separate CA, which no other machine trusts.
    pub fn use_untrusted_ca(&mut self, n: u8) -> Result<()> {
        let other = create_pki(&self.dir.join("pki-other"), &self.network, self.setup.size + self.setup.spares)?;
        self.machine_mut(n).security = other.tls_flags(&format!("n{n}"));
        Ok(())
    }

    /// Builds a command that runs in a machine's network namespace, through its wrapper.
    pub(crate) fn command(&self, n: u8, binary: &Utf8Path) -> Command {
        let machine = self.machine(n);
        let node = self.network.node(n);
        let command = match machine.wrapper.split_first() {
            None => node.command(binary),
            Some((first, rest)) => {
                let mut command = node.command(first);
                command.args(rest).arg(binary);
                command
            }
        };
        self.with_environment(command)
    }

    /// Points a command at the test's store, and hides the test's own variables from it.
    pub(crate) fn with_environment(&self, command: Command) -> Command {
        let mut command = without_e2d_variables(command);
        if let Some(s3) = &self.s3 {
            command.envs(s3.environment());
        }
        command.envs(self.server.iter().flat_map(StoreServer::environment));
        if let Some(proxy) = &self.s3_proxy {
            command.env("AWS_ENDPOINT_URL", proxy.endpoint());
        }
        command
    }

    /// Turns a file in the bucket's directory into an S3 object, by setting the extended attribute in which the server
    /// keeps its `ETag`.
    pub fn set_etag(&self, object: &str) -> Result<()> {
        let path = self.dir.join(S3Server::BUCKET).join(object);
        Ok(rustix::fs::setxattr(path.as_str(), "user.etag", b"\"a-file\"", rustix::fs::XattrFlags::empty())?)
    }

    /// Kills the S3 server, which drops all its connections.
    pub fn kill_s3(&mut self) -> Result<()> {
        self.s3.as_mut().context("there is no bucket")?.process.kill()
    }

    /// Restarts the S3 server with its previous contents.
    pub fn restart_s3(&mut self) -> Result<()> {
        self.s3 =
            Some(start_s3_server(self.scratch.as_ref().context("the test has already finished")?, &self.network)?);
        Ok(())
    }

    /// Returns the fault-injecting proxy in front of the S3 server, starting it on first use. Machines use it from
    /// their next start.
    pub fn s3_proxy(&mut self) -> Result<&Proxy> {
        let server = self.s3.as_ref().context("there is no bucket")?.address();
        let proxy = match self.s3_proxy.take() {
            Some(proxy) => proxy,
            None => Proxy::start(server, Some(self.network.node(Network::HUB)))?,
        };
        Ok(self.s3_proxy.insert(proxy))
    }

    /// See [`StoreServer::limit_writes`]. Machines are limited from their next start.
    pub fn limit_store_writes(&mut self) -> Result<Arc<AtomicUsize>> {
        self.server.as_mut().context("there is no server")?.limit_writes(Some(self.network.node(Network::HUB)))
    }

    /// Starts a second S3 server on spare machine `on`, with a frozen copy of the bucket's current contents.
    pub fn serve_bucket_copy(&self, on: u8) -> Result<S3Server> {
        let copy_dir = self.dir.join(format!("past{on}"));
        fs_err::create_dir(&copy_dir)?;
        copy(&self.dir.join(S3Server::BUCKET), &copy_dir.join(S3Server::BUCKET))?;
        let scratch = self.scratch.as_ref().context("the test has already finished")?;
        S3Server::versitygw(scratch, &copy_dir, Some(self.network.node(on)))
    }

    /// Builds a command that runs in the mount namespace of a machine's e2d, so that it sees the same files.
    pub(crate) fn command_in_mount_ns(&self, n: u8, binary: &Utf8Path) -> Command {
        let node = self.network.node(n);
        match &self.machine(n).e2d {
            Some(e2d) => {
                let mut command = node.command("nsenter");
                command.arg(format!("--mount=/proc/{}/ns/mnt", e2d.pid())).arg("--").arg(binary);
                command
            }
            None => node.command(binary),
        }
    }

    /// Starts e2d on a machine.
    pub fn start(&mut self, n: u8) -> Result<()> {
        let address = |n: u8| self.network.node(n).address().to_string();
        let peers: Vec<String> =
            self.all().map(|n| if self.setup.uses_hostnames { hostname(n) } else { address(n) }).collect();
        let machine = self.machine(n);
        let mut run = self.command(n, &machine.binary.clone().map_or_else(Parts::e2d, Ok)?);
        if !machine.etcd.join("etcdutl").is_file() {
            // Debian's etcd 3.4 has no `etcdutl`, so restores use the one from a newer version.
            run.env("PATH", format!("{}:/usr/bin:/bin", Parts::locate()?.etcd(EtcdVersion::DEFAULT)?));
        }
        let host = (self.setup.host == crate::setup::Host::Flag).then(|| format!("--host={}", address(n)));
        run.args(["run", "--log-format", "json"])
            .args(host)
            .args(["--required-cluster-size", &self.setup.size_flag.to_string(), "--bootstrap-addrs", &peers.join(",")])
            .args(["--snapshot-url", &machine.store])
            .args(["--health-check-timeout", &self.setup.health_check_timeout])
            .args(["--snapshot-interval", &self.setup.snapshot_interval])
            .args(["--etcd-bin-dir", machine.etcd.as_str(), "--data-dir", machine.data_dir.as_str()]);
        run.args(&machine.security).args(&machine.flags);
        let process =
            self.scratch.as_ref().context("the test has already finished")?.spawn(&format!("n{n}"), &mut run)?;
        self.machine_mut(n).e2d = Some(process);
        Ok(())
    }

    /// Starts an empty node of another cluster on a machine. Its seed does not exist.
    pub fn start_stranger(&mut self, n: u8, store: &Utf8Path) -> Result<()> {
        let (node, machine) = (self.network.node(n), self.machine(n));

        let mut run = self.command(n, &Parts::e2d()?);
        run.args(["run", "--log-format=json", "--insecure", "--host", &node.address().to_string()])
            .args(["--required-cluster-size=3", "--bootstrap-addrs=127.0.0.1:1"])
            .args(["--snapshot-url", &format!("file://{store}/")])
            .args(["--etcd-bin-dir", machine.etcd.as_str(), "--data-dir", self.dir.join("stranger").as_str()]);

        let process = self.scratch.as_ref().context("the test has already finished")?.spawn("stranger", &mut run)?;
        self.machine_mut(n).e2d = Some(process);
        Ok(())
    }

    pub fn start_all(&mut self) -> Result<()> {
        self.all().try_for_each(|n| self.start(n))
    }

    /// Simulates a power loss by killing a machine's e2d and etcd. Fails if etcd was not running.
    pub fn power_off(&mut self, n: u8) -> Result<()> {
        if let Some(mut node) = self.machine_mut(n).e2d.take() {
            node.kill()?;
        }
        let pids = etcd_pids(self.data_dir(n))?;
        ensure!(!pids.is_empty(), "n{n} runs no etcd");
        self.kill_etcd(n)
    }

    /// Like [`Self::power_off`], for a node that has not started etcd.
    pub fn kill_node_without_etcd(&mut self, n: u8) -> Result<()> {
        self.machine_mut(n).e2d.take().with_context(|| format!("n{n} runs no e2d"))?.kill().map(drop)
    }

    pub fn power_off_all(&mut self) -> Result<()> {
        self.all().try_for_each(|n| self.power_off(n))
    }

    /// Powers a machine off, and wipes its disk.
    pub fn destroy(&mut self, n: u8) -> Result<()> {
        self.power_off(n)?;
        self.wipe(n)
    }

    pub fn destroy_all(&mut self) -> Result<()> {
        self.all().try_for_each(|n| self.destroy(n))
    }

    /// Destroys every machine, and allows the loss of the writes that are not in the latest snapshot.
    pub fn destroy_all_allowing_loss(&mut self) -> Result<()> {
        self.destroy_all()?;
        self.allow_loss_above(self.latest_snapshot()?.1);
        Ok(())
    }

    /// Simulates a power loss on a machine whose etcd may or may not be running.
    pub fn ensure_off(&mut self, n: u8) -> Result<()> {
        drop(self.machine_mut(n).e2d.take());
        self.kill_etcd(n)
    }

    /// Kills a machine's etcd (SIGKILL) and waits until it is gone; e2d is left alone.
    pub fn kill_etcd(&self, n: u8) -> Result<()> {
        let pids = etcd_pids(self.data_dir(n))?;
        signal(&pids, Signal::KILL);
        wait_for(WAIT_TIMEOUT, "etcd to exit", || {
            let left: Vec<u32> = etcd_pids(self.data_dir(n))?.into_iter().filter(|pid| pids.contains(pid)).collect();
            ensure!(left.is_empty(), "{left:?} still run");
            Ok::<_, anyhow::Error>(())
        })
    }

    /// Returns the PID of a machine's etcd, or an error unless exactly one is running.
    pub fn etcd_pid(&self, n: u8) -> Result<u32> {
        let pids = etcd_pids(self.data_dir(n))?;
        ensure!(pids.len() == 1, "n{n} runs {} etcds", pids.len());
        Ok(pids[0])
    }

    /// Deletes the data directory of a machine that is off.
    pub fn wipe(&self, n: u8) -> Result<()> {
        Ok(fs_err::remove_dir_all(self.data_dir(n))?)
    }

    pub fn wait_for_exit(&mut self, n: u8) -> Result<ExitStatus> {
        let status = self.e2d(n)?.wait(WAIT_TIMEOUT)?;
        self.machine_mut(n).e2d = None;
        Ok(status)
    }

    /// Waits until at least `count` e2d processes have exited, and returns their machines and exit codes.
    pub fn wait_for_exits(&mut self, count: usize) -> Result<Vec<(u8, Option<i32>)>> {
        let exited = wait_for(WAIT_TIMEOUT, &format!("{count} nodes to exit"), || -> Result<_> {
            let mut exited = Vec::new();
            for (n, machine) in (1..).zip(&mut self.machines) {
                if let Some(status) = machine.e2d.as_mut().map(Process::exit_status).transpose()?.flatten() {
                    exited.push((n, status.code()));
                }
            }
            ensure!(exited.len() >= count, "only {exited:?} have exited");
            Ok(exited)
        })?;
        for (n, _) in &exited {
            self.machine_mut(*n).e2d = None;
        }
        Ok(exited)
    }

    /// Returns a machine's e2d log, across all its runs.
    pub fn log(&self, n: u8) -> Result<String> {
        Ok(fs_err::read_to_string(self.dir.join(format!("n{n}.log")))?)
    }

    /// Stops every node gracefully, with a delay of `apart` between them.
    pub fn stop_all(&mut self, apart: Duration) -> Result<()> {
        for node in self.machines.iter_mut().filter_map(|machine| machine.e2d.as_mut()) {
            node.terminate()?;
            std::thread::sleep(apart);
        }
        for mut node in self.machines.iter_mut().filter_map(|machine| machine.e2d.take()) {
            let status = node.wait(WAIT_TIMEOUT)?;
            ensure!(status.success(), "{} exited with {status}", node.name());
        }
        Ok(())
    }

    /// Ends a successful test: stops every node gracefully, and fails if the logs have problems that `gate` does not
    /// allow.
    pub fn finish(mut self, gate: &LogGate) -> Result<()> {
        drop(self.writer.take());
        self.stop_all(Duration::ZERO)?;
        // The S3 server writes to the scratch directory for as long as it runs.
        drop(self.s3.take());
        drop(self.server.take());
        self.scratch.take().context("the test has already finished")?.passed(gate)
    }
}

pub(crate) fn hostname(n: u8) -> String {
    format!("n{n}.cluster.test")
}

impl Drop for Cluster {
    /// Kills the etcd processes, which by design outlive their e2d.
    fn drop(&mut self) {
        for machine in &mut self.machines {
            // Kill e2d first, or it would restart etcd.
            drop(machine.e2d.take());
            signal(&etcd_pids(&machine.data_dir).unwrap_or_default(), Signal::KILL);
        }
    }
}

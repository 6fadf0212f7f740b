//! An AWS account in the test cloud, with what an operator has before the first `up`: a VPC and a cluster file.

use crate::{image, script};
use anyhow::{Context as _, Result};
use camino::Utf8Path;
use e2d_testkit::{LogGate, Parts, Scratch, WriteHistory, run_command};
use e2d_tests_cloud::{Cloud, Instance, idle_image};
use serde_json::{Value, json};
use std::ffi::OsStr;
use std::process::Command;
use std::time::Duration;

/// Name of the cluster in the cluster file.
pub const CLUSTER: &str = "test";
/// The cluster's Service CIDR.
pub const SERVICE_CIDR: &str = "10.96.0.0/16";
pub(crate) const FILE: &str = "clusters.yaml";

/// What the account's EC2 instances run.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Machines {
    /// Nothing. Termination hooks time out at once.
    Idle,
    /// systemd, which runs the user data.
    Real,
}

/// An emulated AWS account. Dropping it kills every instance, and keeps the logs.
pub struct Account {
    /// The AWS emulator.
    pub cloud: Cloud,
    /// ID of the VPC, whose CIDR is `10.77.0.0/24`.
    pub vpc: String,
    /// Private subnets in zones `a` to `e`.
    pub subnets: Vec<String>,
    /// The route table of each subnet.
    pub route_tables: Vec<String>,
    /// ID of the stock image.
    pub ami: String,
    pub(crate) binary: camino::Utf8PathBuf,
    pub(crate) history: WriteHistory,
    environment: Vec<(&'static str, String)>,
    scratch: Scratch,
}

impl Account {
    /// Starts the test cloud and prepares the account.
    pub fn start(test: &str, machines: Machines) -> Result<Self> {
        let scratch = Scratch::new(test)?;
        let is_real = machines == Machines::Real;
        let cloud = Cloud::start(&scratch, if is_real { image::systemd(scratch.path())? } else { idle_image() })?;
        cloud.configure(|conditions| conditions.hook_timeout = (!is_real).then_some(Duration::ZERO));
        script::write_entry_points(&cloud, scratch.path())?;
        let mut account = Self {
            vpc: cloud.call("ec2:CreateVpc", &[("CidrBlock", "10.77.0.0/24")])?.text("vpc/vpcId").into(),
            subnets: Vec::new(),
            route_tables: Vec::new(),
            ami: Cloud::AMI.into(),
            binary: Parts::e2d()?.with_file_name("control-plane"),
            history: WriteHistory::default(),
            environment: script::environment(scratch.path())?,
            cloud,
            scratch,
        };
        account.create_subnets()?;
        account.write_package(machines)?;
        account.write_cluster_file(machines)?;
        Ok(account)
    }

    fn create_subnets(&mut self) -> Result<()> {
        let (cloud, vpc) = (&self.cloud, ("VpcId", self.vpc.as_str()));
        cloud.call("ec2:ModifyVpcAttribute", &[vpc, ("EnableDnsHostnames.Value", "true")])?;
        let egress = cloud.call("ec2:CreateTransitGateway", &[])?;
        let egress = ("TransitGatewayId", egress.text("transitGateway/transitGatewayId"));
        for (block, zone) in (2..).zip('a'..='e') {
            let (cidr, zone) = (format!("10.77.0.{}/27", block * 32), format!("us-east-1{zone}"));
            let subnet = cloud.call("ec2:CreateSubnet", &[vpc, ("CidrBlock", &cidr), ("AvailabilityZone", &zone)])?;
            let table = cloud.call("ec2:CreateRouteTable", &[vpc])?;
            let (subnet, table) = (subnet.text("subnet/subnetId"), table.text("routeTable/routeTableId"));
            cloud.call("ec2:AssociateRouteTable", &[("RouteTableId", table), ("SubnetId", subnet)])?;
            cloud.call("ec2:CreateRoute", &[("RouteTableId", table), ("DestinationCidrBlock", "0.0.0.0/0"), egress])?;
            self.subnets.push(subnet.into());
            self.route_tables.push(table.into());
        }
        Ok(())
    }

    /// Idle instances never download the package, so any small executable will do for them.
    fn write_package(&self, machines: Machines) -> Result<()> {
        let package = self.path().join("package");
        fs_err::create_dir(&package)?;
        for name in ["e2d", "control-plane"] {
            let source = if machines == Machines::Real { self.binary.with_file_name(name) } else { "/bin/true".into() };
            run_command(Command::new("strip").arg(source).arg("-o").arg(package.join(name)))?;
        }
        Ok(())
    }

    fn write_cluster_file(&self, machines: Machines) -> Result<()> {
        let mut cluster = json!({
            "name": CLUSTER, "service_cidr": SERVICE_CIDR, "enable_clusterip_routes": true,
            "key_type": "ecdsa", "fail_cgroup_v1": false,
        });
        if machines == Machines::Real {
            image::configure(&self.cloud, self.path(), &mut cluster)?;
        }
        let file = json!({
            "namespace": "acme", "purpose": "shop", "phase": "dev", "region": "us-east-1", "public_base_domain": "example.com",
            "vpc_id": self.vpc, "subnet_ids": self.subnets, "clusters": [cluster],
        });
        Ok(fs_err::write(self.path().join(FILE), format!("{file:#}\n"))?)
    }

    /// The operator's working and home directory, which also holds the instances' disks and logs.
    #[must_use]
    pub fn path(&self) -> &Utf8Path {
        self.scratch.path()
    }

    /// Changes the cluster file.
    pub fn edit_file(&self, edit: impl FnOnce(&mut Value)) -> Result<()> {
        let path = self.path().join(FILE);
        let mut file = serde_json::from_slice(&fs_err::read(&path)?)?;
        edit(&mut file);
        Ok(fs_err::write(path, format!("{file:#}\n"))?)
    }

    /// Returns a command that runs on the operator's machine. The wrapper uses `exec`, so the child's PID is that of
    /// `program`.
    pub fn command(&self, program: impl AsRef<OsStr>) -> Command {
        let mut command = Command::new("sh");
        command.arg(self.path().join("enter")).arg(program);
        command.env_clear().envs(self.environment.clone()).current_dir(self.path());
        command
    }

    /// Runs kubectl with the admin kubeconfig that `up` wrote.
    pub fn kubectl(&self, arguments: &[&str]) -> Result<String> {
        run_command(self.command("kubectl").arg("--kubeconfig").arg(self.kubeconfig()).args(arguments))
    }

    pub(crate) fn kubeconfig(&self) -> camino::Utf8PathBuf {
        self.path().join(format!("{CLUSTER}-admin.kubeconfig"))
    }

    /// The running controllers, ordered by zone.
    pub fn controllers(&self) -> Result<Vec<Instance>> {
        let mut controllers = self.cloud.running()?;
        controllers.retain(|instance| instance.interface().is_some());
        controllers.sort_by_key(|instance| instance.address);
        Ok(controllers)
    }

    /// Runs a script as root on a real machine, and returns its output.
    pub fn shell(&self, instance: &Instance, script: &str) -> Result<String> {
        run_command(Command::new("sh").arg(self.path().join("ssh")).args([&instance.id, "sh", "-euc", script]))
    }

    /// Sets whether machines that boot from now on ignore their user data, and so never become controllers.
    pub fn skip_user_data(&self, skip: bool) -> Result<()> {
        let marker = self.path().join(image::SKIP_USER_DATA);
        Ok(if skip { fs_err::write(marker, "") } else { fs_err::remove_file(marker) }?)
    }

    /// Ends a successful test, and deletes its directory.
    pub fn finish(self) -> Result<()> {
        self.cloud.instances()?;
        drop(self.cloud);
        self.scratch.passed(&LogGate::new()).context("cannot clean up the account")
    }
}

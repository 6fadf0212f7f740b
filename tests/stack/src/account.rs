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
/// The network that [`Account::init`] admits.
pub const OPERATOR_CIDR: &str = "192.0.2.0/24";
pub(crate) const FILE: &str = "clusters.yaml";

/// What the account's EC2 instances run.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Machines {
    /// Nothing. Termination hooks time out at once.
    Idle,
    /// systemd, which runs the user data. The large binaries are preinstalled, as in a baked AMI.
    Real,
    /// systemd and cloud-init, with nothing preinstalled; see [`Account::start_stock`].
    Stock,
}

/// An emulated AWS account. Dropping it kills every instance, and keeps the logs.
pub struct Account {
    /// The AWS emulator.
    pub cloud: Cloud,
    /// ID of the VPC, whose CIDR is `10.77.0.0/24`.
    pub vpc: String,
    /// Subnets in zones `a` to `e`: public ones in a new account, and private ones otherwise.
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
    /// Starts the test cloud with private subnets, and a cluster file that names them.
    pub fn start(test: &str, machines: Machines) -> Result<Self> {
        let mut account = Self::with_subnets(test, machines)?;
        account.route_privately()?;
        account.write_cluster_file(machines)?;
        Ok(account)
    }

    /// Starts the test cloud as a new account: it has a default VPC, and no cluster file.
    pub fn start_new(test: &str, machines: Machines) -> Result<Self> {
        let mut account = Self::with_subnets(test, machines)?;
        account.make_default_vpc()?;
        Ok(account)
    }

    /// Writes the cluster file with `control-plane init`.
    pub fn init(&self) -> Result<()> {
        self.succeed(&["init", "--cluster", CLUSTER, "--region", "us-east-1", "--allow", OPERATOR_CIDR]).map(drop)
    }

    /// Makes security groups and routes apply to packets, and moves the operator's machine out of the VPC.
    pub fn enforce_vpc(&mut self) -> Result<()> {
        self.cloud.call("ec2:AssociateVpcCidrBlock", &[("VpcId", &self.vpc), ("CidrBlock", Cloud::POD_CIDR)])?;
        self.cloud.enforce_vpc(self.scratch.path())
    }

    /// Adapts the cluster file from [`Account::init`] to real machines in an enforced VPC, which have no internet.
    pub fn use_local_parts(&self) -> Result<()> {
        let mut settings = json!({"key_type": "ecdsa", "fail_cgroup_v1": false, "addons": image::pods::addons()});
        image::configure(&self.cloud, self.path(), &mut settings)?;
        self.set_cluster_fields(&settings)
    }

    /// Sets the cluster file to the minor version of Kubernetes before the one that `init` deploys.
    pub fn use_previous_kubernetes(&self) -> Result<()> {
        self.select_kubernetes(image::PREVIOUS_KUBERNETES).map(drop)
    }

    /// Sets the cluster file to the version of Kubernetes that `init` deploys, and returns that version.
    pub fn upgrade_kubernetes(&self) -> Result<String> {
        self.select_kubernetes(image::CURRENT_KUBERNETES)
    }

    fn select_kubernetes(&self, part: &str) -> Result<String> {
        let version = image::version(&Parts::locate()?.kubernetes_part(part)?)?;
        self.edit_file(|file| image::select_kubernetes(&mut file["clusters"][0], part, &version))?;
        Ok(version)
    }

    /// Loses the account's region, and creates a VPC in another one. The cluster file is unchanged.
    pub fn fail_over(&mut self, region: &'static str) -> Result<()> {
        self.cloud.fail_over(region);
        self.vpc = self.cloud.call("ec2:CreateVpc", &[("CidrBlock", Cloud::VPC_CIDR)])?.text("vpc/vpcId").into();
        (self.subnets, self.route_tables) = (Vec::new(), Vec::new());
        self.create_subnets()?;
        self.route_privately()
    }

    fn with_subnets(test: &str, machines: Machines) -> Result<Self> {
        let scratch = Scratch::new(test)?;
        let image = match machines {
            Machines::Idle => idle_image(),
            Machines::Real => image::baked(scratch.path())?,
            Machines::Stock => image::stock::image(scratch.path())?,
        };
        let cloud = Cloud::start(&scratch, image)?;
        cloud.configure(|conditions| conditions.hook_timeout = (machines == Machines::Idle).then_some(Duration::ZERO));
        image::publish_checksums(&cloud, scratch.path())?;
        script::write_entry_points(&cloud, scratch.path())?;
        let mut account = Self {
            vpc: cloud.call("ec2:CreateVpc", &[("CidrBlock", Cloud::VPC_CIDR)])?.text("vpc/vpcId").into(),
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
        Ok(account)
    }

    fn create_subnets(&mut self) -> Result<()> {
        let (cloud, vpc) = (&self.cloud, ("VpcId", self.vpc.as_str()));
        cloud.call("ec2:ModifyVpcAttribute", &[vpc, ("EnableDnsHostnames.Value", "true")])?;
        let (region, last_zone) = cloud.conditions().region.map_or(("us-east-1", 'e'), |other| (other, 'c'));
        for (block, zone) in (2..).zip('a'..=last_zone) {
            let (cidr, zone) = (format!("10.77.0.{}/27", block * 32), format!("{region}{zone}"));
            let subnet = cloud.call("ec2:CreateSubnet", &[vpc, ("CidrBlock", &cidr), ("AvailabilityZone", &zone)])?;
            self.subnets.push(subnet.text("subnet/subnetId").into());
        }
        Ok(())
    }

    /// Gives each subnet its own route table, with a default route to a transit gateway.
    fn route_privately(&mut self) -> Result<()> {
        let cloud = &self.cloud;
        let egress = cloud.call("ec2:CreateTransitGateway", &[])?;
        let egress = ("TransitGatewayId", egress.text("transitGateway/transitGatewayId"));
        for subnet in &self.subnets {
            let table = cloud.call("ec2:CreateRouteTable", &[("VpcId", &self.vpc)])?;
            let table = table.text("routeTable/routeTableId");
            cloud.call("ec2:AssociateRouteTable", &[("RouteTableId", table), ("SubnetId", subnet)])?;
            cloud.call("ec2:CreateRoute", &[("RouteTableId", table), ("DestinationCidrBlock", "0.0.0.0/0"), egress])?;
            self.route_tables.push(table.into());
        }
        Ok(())
    }

    /// In a default VPC, all subnets use the main route table, whose default route leads to an internet gateway.
    fn make_default_vpc(&mut self) -> Result<()> {
        let cloud = &self.cloud;
        let gateway = cloud.call("ec2:CreateInternetGateway", &[])?;
        let gateway = gateway.text("internetGateway/internetGatewayId");
        cloud.call("ec2:AttachInternetGateway", &[("InternetGatewayId", gateway), ("VpcId", &self.vpc)])?;
        let filter = [("Filter.1.Name", "vpc-id"), ("Filter.1.Value.1", &self.vpc)];
        let tables = cloud.call("ec2:DescribeRouteTables", &filter)?;
        let table = tables.text("routeTableSet/item/routeTableId");
        let route = [("RouteTableId", table), ("DestinationCidrBlock", "0.0.0.0/0"), ("GatewayId", gateway)];
        cloud.call("ec2:CreateRoute", &route)?;
        for subnet in &self.subnets {
            cloud.call("ec2:ModifySubnetAttribute", &[("SubnetId", subnet), ("MapPublicIpOnLaunch.Value", "true")])?;
            self.route_tables.push(table.into());
        }
        cloud.configure(|conditions| conditions.default_vpc = Some(self.vpc.clone()));
        Ok(())
    }

    /// Idle instances never download the package, so any small executable will do for them.
    fn write_package(&self, machines: Machines) -> Result<()> {
        let package = self.path().join("package");
        fs_err::create_dir(&package)?;
        for name in ["e2d", "control-plane"] {
            let source = if machines == Machines::Idle { "/bin/true".into() } else { self.binary.with_file_name(name) };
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

    /// Changes the cluster file, and rewrites it as JSON.
    pub fn edit_file(&self, edit: impl FnOnce(&mut Value)) -> Result<()> {
        let path = self.path().join(FILE);
        let mut file = serde_saphyr::from_str(&fs_err::read_to_string(&path)?)?;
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

    /// Returns the cluster's outputs.
    pub fn outputs(&self) -> Result<Value> {
        let mut all: Value = serde_json::from_str(&self.succeed(&["outputs", "--json"])?.stdout)?;
        Ok(all["k8s-controllers"][0].take())
    }

    /// Runs kubectl with the admin kubeconfig that `up` wrote.
    pub fn kubectl(&self, arguments: &[&str]) -> Result<String> {
        run_command(self.command("kubectl").arg("--kubeconfig").arg(self.kubeconfig()).args(arguments))
    }

    /// The path of the admin kubeconfig that `up` writes.
    #[must_use]
    pub fn kubeconfig(&self) -> camino::Utf8PathBuf {
        self.path().join(format!("{CLUSTER}-admin.kubeconfig"))
    }

    /// The running controllers, ordered by zone.
    pub fn controllers(&self) -> Result<Vec<Instance>> {
        let mut controllers = self.cloud.running()?;
        controllers.retain(|instance| instance.interface().is_some());
        controllers.sort_by_key(|instance| instance.address);
        Ok(controllers)
    }

    /// The running instances of the node groups, oldest first.
    pub fn workers(&self) -> Result<Vec<Instance>> {
        let mut workers = self.cloud.running()?;
        workers.retain(|instance| instance.template_version().is_some() && instance.interface().is_none());
        Ok(workers)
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

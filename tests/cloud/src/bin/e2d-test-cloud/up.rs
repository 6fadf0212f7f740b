//! The interactive mode: exposes AWS and etcd on loopback and reports state changes until interrupted.

use anyhow::{Context as _, Result};
use e2d_testkit::{EtcdVersion, Parts, S3Server};
use e2d_tests_cloud::{Cluster, GROUP};
use std::collections::BTreeMap;
use std::net::{Ipv4Addr, SocketAddr};
use std::time::Duration;
use tokio::net::{TcpListener, TcpStream};
use tokio::signal::unix::{SignalKind, signal};

pub(crate) fn run() -> Result<()> {
    let runtime = tokio::runtime::Runtime::new()?;
    let (mut interrupt, mut terminate) = {
        let _context = runtime.enter();
        (signal(SignalKind::interrupt())?, signal(SignalKind::terminate())?)
    };
    let cluster = Cluster::new("cloud")?;
    cluster.cloud.set_capacity(GROUP, 3)?;
    runtime.block_on(async {
        let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).await?;
        print_instructions(&cluster, listener.local_addr()?)?;
        let mut reported = BTreeMap::new();
        let mut ticks = tokio::time::interval(Duration::from_millis(200));
        loop {
            tokio::select! {
                _ = interrupt.recv() => return anyhow::Ok(()),
                _ = terminate.recv() => return Ok(()),
                _ = ticks.tick() => print_changes(&cluster, &mut reported)?,
                accepted = listener.accept() => {
                    let (mut client, _) = accepted?;
                    // While no member listens, the connection is closed and the client retries.
                    if let Ok(mut member) = connect(&cluster) {
                        tokio::spawn(async move { tokio::io::copy_bidirectional(&mut client, &mut member).await });
                    }
                }
            }
        }
    })?;
    cluster.close()
}

fn connect(cluster: &Cluster) -> Result<TcpStream> {
    let instances = cluster.cloud.running()?;
    let stream = cluster.cloud.client().inside(|| {
        let mut addresses = instances.iter().map(|instance| SocketAddr::from((instance.address, 2379)));
        addresses.find_map(|address| std::net::TcpStream::connect_timeout(&address, Duration::from_millis(200)).ok())
    });
    let stream = stream?.context("no member is listening")?;
    stream.set_nonblocking(true)?;
    Ok(TcpStream::from_std(stream)?)
}

fn print_instructions(cluster: &Cluster, etcd: SocketAddr) -> Result<()> {
    println!(
        "The test cloud is running. Logs are in {logs}; Ctrl-C deletes everything.
When three instances are InService, run this in another terminal:

  unset AWS_PROFILE AWS_SESSION_TOKEN
  export AWS_ACCESS_KEY_ID={key} AWS_SECRET_ACCESS_KEY={secret} AWS_REGION=us-east-1 AWS_DEFAULT_REGION=us-east-1
  export AWS_EC2_METADATA_DISABLED=true ETCDCTL_ENDPOINTS=http://{etcd} PATH={bin}:$PATH
  aws() {{ command aws --endpoint-url http://{aws} \"$@\"; }}

  etcdctl put hello world
  # Pause, and wait until all instances are terminated.
  aws autoscaling set-desired-capacity --auto-scaling-group-name {GROUP} --desired-capacity 0
  # Resume on new instances.
  aws autoscaling set-desired-capacity --auto-scaling-group-name {GROUP} --desired-capacity 3
  etcdctl get hello --command-timeout 60s
  # Replace every instance, one at a time.
  aws autoscaling start-instance-refresh --auto-scaling-group-name {GROUP}
",
        logs = cluster.directory(),
        key = S3Server::KEY,
        secret = S3Server::SECRET,
        bin = Parts::locate()?.etcd(EtcdVersion::for_long_scenarios()?)?,
        aws = cluster.cloud.endpoint(),
    );
    Ok(())
}

fn print_changes(cluster: &Cluster, reported: &mut BTreeMap<String, String>) -> Result<()> {
    for instance in cluster.cloud.instances()? {
        let state = match (instance.state.name(), instance.exit) {
            ("running", None) => instance.lifecycle.name().to_owned(),
            ("running", Some(status)) => format!("e2d exited ({status})"),
            (state, _) => state.to_owned(),
        };
        if reported.get(&instance.id) != Some(&state) {
            println!("{}  {}  {}  {state}", instance.id, instance.address, instance.zone);
            reported.insert(instance.id, state);
        }
    }
    Ok(())
}

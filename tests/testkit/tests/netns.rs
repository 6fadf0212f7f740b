//! Tests connectivity, partitions and cleanup of network namespaces. Needs root, `ip` and `nft`.
//!
//! A dropped packet is detected without a timeout: a later packet on the same path arrives first.

use anyhow::{Result, ensure};
use e2d_testkit::{Network, Scratch, wait_for};
use std::collections::BTreeSet;
use std::net::{SocketAddr, UdpSocket};
use std::process::Command;
use std::time::Duration;

/// Only a failing test waits this long.
const TIMEOUT: Duration = Duration::from_secs(20);
const PORT: u16 = 2380;
const OTHER_PORT: u16 = 7980;

/// Binds a UDP socket on machine `number`.
fn socket(network: &Network, number: u8, port: u16) -> Result<UdpSocket> {
    let node = network.node(number);
    let socket = node.inside(|| UdpSocket::bind((node.address(), port)))??;
    socket.set_read_timeout(Some(TIMEOUT))?;
    Ok(socket)
}

fn send(from: &UdpSocket, to: &UdpSocket, text: &str) -> Result<()> {
    from.send_to(text.as_bytes(), to.local_addr()?)?;
    Ok(())
}

/// Receives the next packet.
fn receive(socket: &UdpSocket) -> Result<String> {
    let mut buffer = [0; 64];
    let (length, _): (usize, SocketAddr) = socket.recv_from(&mut buffer)?;
    Ok(String::from_utf8_lossy(&buffer[..length]).into_owned())
}

#[test]
fn a_cut_link_drops_both_ways_until_it_is_healed() -> Result<()> {
    let network = Network::new(3)?;
    let (one, two, three) = (socket(&network, 1, PORT)?, socket(&network, 2, PORT)?, socket(&network, 3, PORT)?);
    send(&one, &two, "before")?;
    assert_eq!(receive(&two)?, "before");
    network.cut(1, 2)?;
    send(&one, &two, "cut")?;
    send(&two, &one, "cut")?;
    send(&one, &three, "beside the cut")?;
    assert_eq!(receive(&three)?, "beside the cut");
    network.heal(2, 1)?;
    send(&one, &two, "healed")?;
    send(&two, &one, "healed")?;
    assert_eq!((receive(&two)?, receive(&one)?), ("healed".into(), "healed".into()));
    Ok(())
}

#[test]
fn a_one_way_cut_leaves_the_other_way_open() -> Result<()> {
    let network = Network::new(2)?;
    let (one, two) = (socket(&network, 1, PORT)?, socket(&network, 2, PORT)?);
    network.cut_one_way(1, 2)?;
    send(&one, &two, "cut")?;
    send(&two, &one, "open")?;
    assert_eq!(receive(&one)?, "open");
    network.heal_all()?;
    send(&one, &two, "healed")?;
    assert_eq!(receive(&two)?, "healed");
    Ok(())
}

#[test]
fn port_cut_affects_only_that_port_and_direction() -> Result<()> {
    let network = Network::new(2)?;
    let (one, two) = (socket(&network, 1, PORT)?, socket(&network, 2, PORT)?);
    let other = socket(&network, 2, OTHER_PORT)?;
    network.cut_port_one_way(1, 2, PORT)?;
    send(&one, &two, "cut")?;
    send(&one, &other, "another port")?;
    send(&two, &one, "another way")?;
    assert_eq!((receive(&other)?, receive(&one)?), ("another port".into(), "another way".into()));
    network.cut_port(1, 2, PORT)?;
    send(&two, &one, "cut")?;
    network.heal_all()?;
    send(&one, &two, "healed")?;
    send(&two, &one, "healed")?;
    assert_eq!((receive(&two)?, receive(&one)?), ("healed".into(), "healed".into()));
    Ok(())
}

#[test]
fn isolated_machine_is_still_reachable_from_the_hub() -> Result<()> {
    let network = Network::new(3)?;
    let (one, two, three) = (socket(&network, 1, PORT)?, socket(&network, 2, PORT)?, socket(&network, 3, PORT)?);
    let hub = socket(&network, Network::HUB, PORT)?;
    network.isolate(2)?;
    for other in [&one, &three] {
        send(other, &two, "cut")?;
        send(&two, other, "cut")?;
    }
    send(&hub, &two, "from the hub")?;
    send(&one, &three, "among the others")?;
    assert_eq!((receive(&two)?, receive(&three)?), ("from the hub".into(), "among the others".into()));
    Ok(())
}

#[test]
fn command_runs_in_its_namespace() -> Result<()> {
    let network = Network::new(1)?;
    let output = network.node(1).command("ip").args(["-o", "-4", "addr"]).output()?;
    let text = String::from_utf8(output.stdout)?;
    let addresses: BTreeSet<&str> = text.split_whitespace().filter(|word| word.contains('/')).collect();
    assert_eq!(addresses, BTreeSet::from(["10.77.0.1/24", "127.0.0.1/8"]));
    Ok(())
}

/// Returns the host's links, addresses, routes and firewall rules, without counters or timers.
fn host_network_state() -> Result<String> {
    let mut all = String::new();
    for command in ["ip -br link", "ip -br addr", "ip route", "ip rule", "nft -s list ruleset"] {
        let words: Vec<&str> = command.split(' ').collect();
        let output = Command::new(words[0]).args(&words[1..]).output()?;
        all.push_str(&String::from_utf8(output.stdout)?);
    }
    Ok(all)
}

#[test]
fn host_network_is_never_changed() -> Result<()> {
    let before = host_network_state()?;
    let network = Network::new(2)?;
    network.cut(1, 2)?;
    assert_eq!(host_network_state()?, before);
    drop(network);
    assert_eq!(host_network_state()?, before);
    Ok(())
}

fn exists(namespace: &str) -> bool {
    std::path::Path::new("/run/netns").join(namespace).exists()
}

#[test]
fn a_panic_leaves_no_namespace_and_no_process() -> Result<()> {
    let (sender, receiver) = std::sync::mpsc::channel();
    let test_thread = std::thread::spawn(move || {
        let network = Network::new(1).unwrap();
        let child = network.node(1).command("sleep").arg("600").spawn().unwrap();
        wait_until_entered(child.id()).unwrap();
        sender.send((network.node(1).name().to_owned(), network.node(Network::HUB).name().to_owned(), child)).unwrap();
        panic!("the test fails");
    });
    let (node, hub, mut child) = receiver.recv()?;
    assert!(test_thread.join().is_err());
    assert!(!exists(&node) && !exists(&hub), "namespace {node} or {hub} still exists");
    wait_for(TIMEOUT, "the process in the namespace to exit", || child.try_wait()?.ok_or_else(still_running))?;
    Ok(())
}

fn still_running() -> std::io::Error {
    std::io::Error::other("the process is still running")
}

/// Waits until a process started with `nsenter` has left the host's network namespace.
fn wait_until_entered(pid: u32) -> Result<()> {
    let own = std::fs::read_link("/proc/self/ns/net")?;
    wait_for(TIMEOUT, "the process to enter the namespace", || -> Result<()> {
        ensure!(
            std::fs::read_link(format!("/proc/{pid}/ns/net"))? != own,
            "the process is still in the host's namespace"
        );
        Ok(())
    })
}

#[test]
fn namespaces_of_a_killed_test_are_swept() -> Result<()> {
    // Keep the owner alive until setup is complete, because concurrent tests also sweep.
    let mut test = Command::new("sleep").arg("600").spawn()?;
    let stale = format!("e2d{}-1-hub", test.id());
    let foreign = format!("other{}-1", std::process::id());
    for name in [&stale, &foreign] {
        assert!(Command::new("ip").args(["netns", "add", name]).status()?.success());
    }
    let enter = format!("--net=/run/netns/{stale}");
    let mut left = Command::new("nsenter").args([&enter, "--", "sleep", "600"]).spawn()?;
    wait_until_entered(left.id())?;
    test.kill()?;
    test.wait()?;

    let network = Network::new(1)?;
    let exist = (exists(&stale), exists(&foreign), exists(network.node(1).name()));
    assert!(Command::new("ip").args(["netns", "del", &foreign]).status()?.success());
    assert_eq!(exist, (false, true, true), "the sweep must remove only the stale namespace");
    wait_for(TIMEOUT, "the process in the stale namespace to exit", || left.try_wait()?.ok_or_else(still_running))?;
    Ok(())
}

#[test]
fn hub_connects_to_a_machine_from_the_hub_address() -> Result<()> {
    let scratch = Scratch::new("reached")?;
    let network = Network::new(1)?;
    let listener = network.node(1).inside(|| std::net::TcpListener::bind("10.77.0.1:2379"))??;
    let target: SocketAddr = listener.local_addr()?;
    network.node(Network::HUB).inside(|| std::net::TcpStream::connect_timeout(&target, TIMEOUT))??;
    // Check the source address: from the host's network, the same destination would lead elsewhere or nowhere.
    let (_, from) = listener.accept()?;
    assert_eq!(from.ip().to_string(), "10.77.0.254");
    scratch.passed(&e2d_testkit::LogGate::new())
}

#[test]
fn removing_a_machine_keeps_the_mac_address_of_the_hub() -> Result<()> {
    let network = Network::new(1)?;
    let mac = || -> Result<serde_json::Value> {
        let link = network.node(Network::HUB).command("ip").args(["-json", "link", "show", "wire"]).output()?;
        Ok(serde_json::from_slice::<serde_json::Value>(&link.stdout)?[0]["address"].take())
    };
    let before = mac()?;
    ensure!(before.is_string(), "{before}");
    network.node(1).ip(&["link", "delete", "eth0"])?;
    assert_eq!(mac()?, before);
    Ok(())
}

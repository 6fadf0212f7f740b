//! Compares the query rate and peak memory of `control-plane dns` with `coredns` on the same records.

use crate::api_server::{self, NODES};
use crate::usage;
use anyhow::{Context as _, Result, ensure};
use e2d_testkit::{Parts, Process, run_command, wait_for};
use e2d_tests_dns::{DOMAIN, TIMEOUT, Testbed, dig, healthy, ip, wait_for_instances};
use serde_json::json;
use std::fmt::Write as _;

const ADVERTISERS: [u8; 3] = [11, 12, 13];
const SERVERS: [(u8, &str); 3] = [(1, "control-plane dns"), (2, "CoreDNS file"), (3, "CoreDNS file and cache")];
const SERVICE: &str = "web.service";

pub(crate) fn run(testbed: &Testbed, runs: u32) -> Result<()> {
    let bytes = api_server::node(0).to_string().len();
    println!("throughput with {NODES} Nodes of {bytes} bytes (goal: CoreDNS's rate, within 50 MB)");
    let _api_server = api_server::start()?;
    testbed.write("kubeconfig", &api_server::kubeconfig().to_string())?;
    let ours = testbed.server(1, "--kubeconfig kubeconfig")?;
    let advertisers = ADVERTISERS.iter().map(|n| testbed.advertiser(*n, json!({"services": [healthy("web")]})));
    let _advertisers = advertisers.collect::<Result<Vec<_>>>()?;
    wait_for_instances(1, "web", &ADVERTISERS)?;
    write_zone_and_queries(testbed)?;
    let processes = [ours, coredns(testbed, 2, "")?, coredns(testbed, 3, "cache")?];
    wait_for(2 * TIMEOUT, "all servers to return the same answers", compare_answers)?;

    let mut rates = [const { Vec::new() }; SERVERS.len()];
    for _ in 0..runs {
        for ((server, _), rates) in SERVERS.iter().zip(&mut rates) {
            rates.push(dnsperf(testbed, *server)?);
        }
    }
    compare_answers()?;
    for (((_, name), mut rates), process) in SERVERS.iter().zip(rates).zip(&processes) {
        rates.sort_by(f64::total_cmp);
        let (median, peak) = (rates[rates.len() / 2], usage::peak_mb(process.pid())?);
        println!("  {name}: median {median:.0} queries/s, peak RSS {peak:.1} MB; samples {rates:.0?}");
    }
    Ok(())
}

/// Of ten queries, eight are for a Node, one is for the service's addresses, and one for its SRV records.
fn write_zone_and_queries(testbed: &Testbed) -> Result<()> {
    let (mut zone, mut queries) = (format!("$ORIGIN {DOMAIN}.\n@ 30 SOA ns hostmaster 1 60 60 60 1\n"), String::new());
    for index in 0..NODES {
        let name = api_server::name(index);
        writeln!(zone, "{name}.node 30 A {}", api_server::address(index))?;
        writeln!(queries, "{name}.node.{DOMAIN} A")?;
        if index % 8 == 0 {
            writeln!(queries, "{SERVICE}.{DOMAIN} A\n{SERVICE}.{DOMAIN} SRV")?;
        }
    }
    for (record, address) in dig(1, SERVICE, "SRV")?.iter().zip(ADVERTISERS.map(ip)) {
        let (_, target) = record.rsplit_once(' ').context("malformed SRV record")?;
        writeln!(zone, "{SERVICE} 1 A {address}\n{SERVICE} 1 SRV {record}\n{target} 1 A {address}")?;
    }
    testbed.write("zone", &zone)?;
    testbed.write("queries", &queries)
}

fn coredns(testbed: &Testbed, machine: u8, plugin: &str) -> Result<Process> {
    let name = format!("coredns-{machine}");
    testbed.write(&name, &format!("{DOMAIN} {{\nbind {}\nfile zone\n{plugin}\n}}\n", ip(machine)))?;
    testbed.spawn(&name, &mut testbed.command(Parts::locate()?.binary("coredns")?, &format!("-conf {name}")))
}

fn compare_answers() -> Result<()> {
    let last_node = format!("{}.node", api_server::name(NODES - 1));
    for (name, record_type) in [(last_node.as_str(), "A"), (SERVICE, "A"), (SERVICE, "SRV")] {
        let ours = dig(1, name, record_type)?;
        ensure!(!ours.is_empty(), "no answer for {name}");
        for (server, _) in &SERVERS[1..] {
            ensure!(dig(*server, name, record_type)? == ours, "server {server} differs on {name} {record_type}");
        }
    }
    Ok(())
}

fn dnsperf(testbed: &Testbed, server: u8) -> Result<f64> {
    let report = run_command(&mut testbed.command("dnsperf", &format!("-s {} -d queries -l 2 -c 4", ip(server))))?;
    ensure!(number_after(&report, "NOERROR")? >= number_after(&report, "Queries sent:")?, "queries failed: {report}");
    number_after(&report, "Queries per second:")
}

fn number_after(text: &str, label: &str) -> Result<f64> {
    let number = text.split_once(label).and_then(|(_, rest)| rest.split_whitespace().next()?.parse().ok());
    number.with_context(|| format!("no number after {label:?} in {text}"))
}

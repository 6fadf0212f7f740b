//! Measures the time from a fault until none of three DNS servers returns the instance, at default settings.

use crate::print_durations;
use anyhow::{Result, anyhow, ensure};
use e2d_tests_dns::{TIMEOUT, Testbed, dig, ip, wait_for_instances};
use serde_json::json;
use std::net::TcpListener;
use std::thread::{self, sleep};
use std::time::{Duration, Instant};

const SERVERS: [u8; 3] = [1, 2, 3];
const POLL_INTERVAL: Duration = Duration::from_millis(50);

#[derive(Clone, Copy, Debug)]
enum Fault {
    PortClosed,
    CheckHangs,
    AdvertiserKilled,
    AdvertiserStopped,
}

pub(crate) fn run(testbed: &Testbed, runs: u32) -> Result<()> {
    println!("withdrawal from three servers (goal: 5 s)");
    let servers = SERVERS.iter().map(|machine| testbed.server(*machine, "--seeds 127.0.0.1"));
    let _servers = servers.collect::<Result<Vec<_>>>()?;
    thread::scope(|scope| {
        let faults = [Fault::PortClosed, Fault::CheckHangs, Fault::AdvertiserKilled, Fault::AdvertiserStopped];
        let threads = faults.map(|fault| {
            // The delays spread the faults evenly over the check interval.
            let delays = (0..runs).map(move |run| Duration::from_secs(1) * run / runs);
            scope.spawn(move || delays.map(|delay| sample(testbed, fault, delay)).collect::<Result<Vec<_>>>())
        });
        for (fault, thread) in faults.into_iter().zip(threads) {
            print_durations(&format!("{fault:?}"), &thread.join().map_err(|_| anyhow!("{fault:?} panicked"))??);
        }
        Ok(())
    })
}

fn sample(testbed: &Testbed, fault: Fault, delay: Duration) -> Result<Duration> {
    let machine = 10 + fault as u8;
    let name = format!("service-{machine}");
    let listener = TcpListener::bind((ip(machine), 0))?;
    let mut service = json!({"name": name, "port": listener.local_addr()?.port()});
    if matches!(fault, Fault::CheckHangs) {
        testbed.write("check.sh", "true")?;
        service["check"] = json!({"command": ["sh", "check.sh"]});
    }
    let mut advertiser = testbed.advertiser(machine, json!({"seeds": SERVERS.map(ip), "services": [service]}))?;
    SERVERS.iter().try_for_each(|server| wait_for_instances(*server, &name, &[machine]))?;
    sleep(delay);

    let started = Instant::now();
    match fault {
        Fault::PortClosed => drop(listener),
        Fault::CheckHangs => testbed.write("check.sh", "sleep 10")?,
        Fault::AdvertiserKilled => advertiser.kill()?,
        Fault::AdvertiserStopped => advertiser.terminate()?,
    }
    for server in SERVERS {
        while !dig(server, &format!("{name}.service"), "A")?.is_empty() {
            ensure!(started.elapsed() < TIMEOUT, "server {server} still returns {name} after {fault:?}");
            sleep(POLL_INTERVAL);
        }
    }
    Ok(started.elapsed())
}

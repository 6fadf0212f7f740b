//! Relays TCP connections as if the server were far away.

use anyhow::Result;
use e2d_testkit::Namespace;
use std::io::{self, Read as _, Write as _};
use std::net::{Shutdown, SocketAddr, TcpListener, TcpStream};
use std::thread;
use std::time::{Duration, Instant};

pub(super) const LATENCY: Duration = Duration::from_millis(50);
/// Of each connection, in each direction.
pub(super) const BYTES_PER_SECOND: f64 = 20e6;
/// How much a connection may catch up after a late timer.
const MAX_ARREARS: Duration = Duration::from_millis(20);

/// Returns the relay's address. It runs until the process ends.
pub(super) fn relay(server: SocketAddr, machine: &Namespace) -> Result<SocketAddr> {
    let listener = machine.inside(|| TcpListener::bind((machine.address(), 0)))??;
    let (address, namespace) = (listener.local_addr()?, machine.handle()?);

    thread::spawn(move || -> Result<()> {
        namespace.enter()?;
        for client in listener.incoming() {
            let (client, server) = (client?, TcpStream::connect(server)?);

            for (from, to) in [(client.try_clone()?, server.try_clone()?), (server, client)] {
                thread::spawn(move || {
                    let _ = copy(&from, &to);
                    to.shutdown(Shutdown::Write)
                });
            }
        }
        Ok(())
    });
    Ok(address)
}

fn copy(mut from: &TcpStream, mut to: &TcpStream) -> io::Result<()> {
    to.set_nodelay(true)?;
    let mut buffer = vec![0; 256 << 10];
    let mut due = Instant::now();

    loop {
        let length = from.read(&mut buffer)?;
        if length == 0 {
            return Ok(());
        }
        let bytes = &buffer[..length];

        let starts_response = bytes.starts_with(b"HTTP/1.1 ") && !bytes.starts_with(b"HTTP/1.1 100");
        if starts_response {
            thread::sleep(LATENCY);
        }

        if due.elapsed() > MAX_ARREARS {
            due = Instant::now();
        }
        due += Duration::from_secs_f64(length as f64 / BYTES_PER_SECOND);
        thread::sleep(due.saturating_duration_since(Instant::now()));
        to.write_all(bytes)?;
    }
}

//! Tests concurrent transfers against a model of a network, in virtual time.

use bytes::Bytes;
use e2d_backup::store::{BoxFuture, StoreError};
use e2d_backup::transfer::{self, Body, Parts, RANGE_BYTES, Ranges};
use rand::rngs::StdRng;
use rand::{Rng as _, RngExt as _, SeedableRng as _};
use std::io;
use std::ops::Range;
use std::sync::atomic::{AtomicUsize, Ordering::Relaxed};
use std::sync::{Arc, Mutex};
use std::time::Duration;
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::time::sleep;

const MIB: usize = 1 << 20;
const CHUNK_BYTES: usize = 256 << 10;

/// Speeds are in bytes per second.
#[derive(Default)]
struct Link {
    total_speed: usize,
    connection_speed: usize,
    open: AtomicUsize,
    most_open: AtomicUsize,
}

impl Link {
    fn distant() -> Arc<Self> {
        Arc::new(Self { total_speed: 1000 * MIB, connection_speed: 20 * MIB, ..Self::default() })
    }

    fn thin() -> Arc<Self> {
        Arc::new(Self { total_speed: MIB, connection_speed: 20 * MIB, ..Self::default() })
    }

    fn connect(&self) {
        let open = self.open.fetch_add(1, Relaxed) + 1;
        self.most_open.fetch_max(open, Relaxed);
    }

    async fn carry(&self, bytes: usize) {
        let speed = self.connection_speed.min(self.total_speed / self.open.load(Relaxed));
        sleep(Duration::from_micros((bytes * 1_000_000 / speed) as u64)).await;
    }

    fn disconnect(&self) {
        self.open.fetch_sub(1, Relaxed);
    }
}

#[derive(Clone, Copy)]
enum Fault {
    Throttled,
    Denied,
    CutAfter(usize),
    SilentAfter(usize),
}

type Faults = Box<dyn FnMut(&Range<u64>) -> Option<Fault> + Send>;

#[derive(Clone)]
struct Server {
    object: Bytes,
    link: Arc<Link>,
    faults: Arc<Mutex<Faults>>,
    requests: Arc<Mutex<Vec<Range<u64>>>>,
}

impl Server {
    fn new(size: usize, link: Arc<Link>, faults: impl FnMut(&Range<u64>) -> Option<Fault> + Send + 'static) -> Self {
        // Its length is prime, so no two ranges or parts are equal.
        let mut block = vec![0; 65_537];
        StdRng::seed_from_u64(0).fill_bytes(&mut block);
        let mut object = block.repeat(size.div_ceil(block.len()));
        object.truncate(size);

        Self { object: object.into(), link, faults: Arc::new(Mutex::new(Box::new(faults))), requests: Arc::default() }
    }

    fn respond(&self, range: &Range<u64>, fault: Option<Fault>) -> Body {
        let mut bytes = self.object.slice(range.start as usize..range.end as usize);
        if let Some(Fault::CutAfter(length) | Fault::SilentAfter(length)) = fault {
            bytes.truncate(length);
        }

        let (mut sender, body) = tokio::io::duplex(RANGE_BYTES as usize);
        let link = self.link.clone();
        tokio::spawn(async move {
            link.connect();
            for chunk in bytes.chunks(CHUNK_BYTES) {
                link.carry(chunk.len()).await;
                let _ = sender.write_all(chunk).await;
            }
            link.disconnect();

            if matches!(fault, Some(Fault::SilentAfter(_))) {
                std::future::pending::<()>().await;
            }
        });
        Box::new(body)
    }

    /// Returns the bytes that arrived, and how the download ended.
    async fn download(&self, start: u64) -> (Vec<u8>, io::Result<usize>) {
        let first = self.respond(&(start..start + RANGE_BYTES), None);
        let mut body =
            transfer::download(self.clone(), start..self.object.len() as u64, first, &transfer::Link::default());

        let mut bytes = Vec::new();
        let end = body.read_to_end(&mut bytes).await;
        (bytes, end)
    }
}

impl Ranges for Server {
    fn open(&self, range: Range<u64>) -> BoxFuture<'_, Result<Body, StoreError>> {
        self.requests.lock().unwrap().push(range.clone());
        let fault = self.faults.lock().unwrap()(&range);

        let object = "object".to_owned();
        Box::pin(std::future::ready(match fault {
            Some(Fault::Throttled) => Err(StoreError::Unreachable { object, source: "SlowDown".into() }),
            Some(Fault::Denied) => Err(StoreError::Denied { object, source: "ExpiredToken".into() }),
            _ => Ok(self.respond(&range, fault)),
        }))
    }
}

/// Uploads twelve parts and a bit, and checks that they add up to the source.
async fn upload_over(link: &Arc<Link>) {
    let object = Server::new(61 * MIB, link.clone(), |_| None).object;
    let send_part = |_, part: Bytes| {
        let link = link.clone();
        async move {
            link.connect();
            for chunk in part.chunks(CHUNK_BYTES) {
                link.carry(chunk.len()).await;
            }
            link.disconnect();
            Ok(part)
        }
    };

    let mut source = &object[..];
    let mut parts = Parts::new(&mut source, 0, "object".into());
    let first = parts.read().await.unwrap();
    let (sent, size_bytes) = transfer::upload(first, parts, 2, send_part).await.unwrap();

    assert_eq!(size_bytes, object.len() as u64);
    assert!(sent.concat() == object, "the parts differ from the source");
}

/// One test, because concurrent transfers of a process share their memory limit.
#[tokio::test(start_paused = true)]
async fn a_distant_store_gets_many_connections_and_a_thin_link_two() {
    for (new_link, expected) in [(Link::distant as fn() -> _, 8), (Link::thin, 2)] {
        let server = Server::new(61 * MIB, new_link(), |_| None);
        let (bytes, _) = server.download(0).await;
        assert!(bytes == server.object, "the download differs");
        assert_eq!(server.link.most_open.load(Relaxed), expected, "download");

        let link = new_link();
        upload_over(&link).await;
        assert_eq!(link.most_open.load(Relaxed), expected, "upload");
    }
}

#[tokio::test(start_paused = true)]
async fn a_download_is_whole_despite_random_faults() {
    for seed in 0..20 {
        let mut random = StdRng::seed_from_u64(seed);
        let start = random.random_range(0..2 * RANGE_BYTES);
        let size = random.random_range(13 * MIB..26 * MIB);

        let mut remaining_faults = 4;
        let server = Server::new(size, Link::distant(), move |_| {
            let length = random.random_range(0..3 * MIB);
            let fault = [Some(Fault::Throttled), Some(Fault::CutAfter(length)), None][random.random_range(0..3)]?;
            remaining_faults -= 1;
            (remaining_faults >= 0).then_some(fault)
        });
        let (bytes, end) = server.download(start).await;

        assert!(end.is_ok(), "seed {seed}: {end:?}");
        assert!(bytes == server.object[start as usize..], "seed {seed}: the download differs");
    }
}

#[tokio::test(start_paused = true)]
async fn only_the_rest_of_a_straggling_range_is_requested_again() {
    let server = Server::new(12 * MIB, Link::distant(), |range| {
        (range.start == RANGE_BYTES).then_some(Fault::SilentAfter(1000))
    });

    let (bytes, _) = server.download(0).await;

    assert!(bytes == server.object, "the download differs");
    let (second, third) = (RANGE_BYTES..2 * RANGE_BYTES, 2 * RANGE_BYTES..3 * RANGE_BYTES);
    let rest = second.start + 1000..second.end;
    assert_eq!(*server.requests.lock().unwrap(), [second, third, rest]);
}

#[tokio::test(start_paused = true)]
async fn a_range_that_keeps_failing_ends_the_download_with_its_cause() {
    for (fault, cause, attempts) in [(Fault::Denied, "ExpiredToken", 1), (Fault::Throttled, "SlowDown", 5)] {
        let is_second = |range: &Range<u64>| range.start == RANGE_BYTES;
        let server = Server::new(12 * MIB, Link::distant(), move |range| is_second(range).then_some(fault));

        let (bytes, end) = server.download(0).await;

        let message = e2d_support::error::chain(&end.unwrap_err());
        assert!(message.contains(cause), "{message}");
        assert!(bytes == server.object[..RANGE_BYTES as usize], "the bytes before the failure are missing");
        assert_eq!(server.requests.lock().unwrap().iter().filter(|range| is_second(range)).count(), attempts);
    }
}

//! Runs the limit against a model: a job and etcd share a bottleneck, and etcd waits for the job's queue.

use super::*;
use rand::{RngExt as _, SeedableRng as _};
use rand_chacha::ChaCha8Rng;

const SEEDS: u64 = 200;
const INTERVAL: Duration = Duration::from_millis(20);
/// The job's speed without a limit.
const FULL_SPEED: f64 = 600.0 * MIB;

struct Model {
    rng: ChaCha8Rng,
    limit: RateLimit,
    /// What the bottleneck serves, in bytes a second.
    capacity: f64,
    queued_bytes: f64,
    base_latency: Duration,
    /// The most that etcd adds to its latency by itself.
    jitter: Duration,
    has_writes: bool,
}

/// The job's speed and etcd's added latency at each probe.
#[derive(Default)]
struct Trace {
    speeds: Vec<f64>,
    delays: Vec<Duration>,
}

impl Model {
    fn draw(seed: u64) -> Self {
        let mut rng = ChaCha8Rng::seed_from_u64(seed);
        Self {
            limit: RateLimit::default(),
            capacity: rng.random_range(40.0..400.0) * MIB,
            queued_bytes: 0.0,
            base_latency: Duration::from_micros(rng.random_range(200..80_000)),
            jitter: Duration::from_micros(rng.random_range(0..5_000)),
            has_writes: true,
            rng,
        }
    }

    fn run(&mut self, seconds: u32) -> Trace {
        let mut trace = Trace::default();
        for _ in 0..seconds * 50 {
            let speed = self.limit.bytes_per_second().map_or(FULL_SPEED, |limit| limit.min(FULL_SPEED));
            let bytes = speed * INTERVAL.as_secs_f64();

            // Like a disk, the bottleneck queues a limited amount.
            let served = self.capacity * INTERVAL.as_secs_f64();
            self.queued_bytes = (self.queued_bytes + bytes - served).clamp(0.0, 16.0 * MIB);
            let delay = Duration::from_secs_f64(self.queued_bytes / self.capacity);

            let latency = self.base_latency + delay + self.jitter.mul_f64(self.rng.random());
            self.limit.observe(INTERVAL, bytes as u64, Probe::Answered { latency, has_writes: self.has_writes });
            trace.speeds.push(speed);
            trace.delays.push(delay);
        }
        trace
    }
}

impl Trace {
    fn mean_speed(&self) -> f64 {
        self.speeds.iter().sum::<f64>() / self.speeds.len() as f64
    }

    fn slowest(&self) -> f64 {
        self.speeds.iter().copied().fold(f64::MAX, f64::min)
    }

    fn fastest(&self) -> f64 {
        self.speeds.iter().copied().fold(0.0, f64::max)
    }

    fn longest_delay(&self) -> Duration {
        self.delays.iter().copied().max().unwrap()
    }
}

#[test]
fn the_limit_settles_near_the_capacity_and_does_not_oscillate() {
    for seed in 0..SEEDS {
        let mut model = Model::draw(seed);
        model.run(10);

        let trace = model.run(30);

        let share = |speed: f64| speed / model.capacity;
        assert!(share(trace.slowest()) > 0.65, "seed {seed}: the job fell to {}", share(trace.slowest()));
        assert!(share(trace.fastest()) < 1.15, "seed {seed}: the job rose to {}", share(trace.fastest()));
        assert!(share(trace.mean_speed()) > 0.8, "seed {seed}: the job used {}", share(trace.mean_speed()));
        assert!(trace.longest_delay() < TOLERANCE * 2, "seed {seed}: etcd waited {:?}", trace.longest_delay());
    }
}

#[test]
fn the_limit_follows_a_capacity_that_changes() {
    for seed in 0..SEEDS {
        let mut model = Model::draw(seed);
        for _ in 0..5 {
            model.capacity = model.rng.random_range(40.0..400.0) * MIB;
            model.run(15);

            let share = model.run(5).mean_speed() / model.capacity;

            assert!((0.75..1.05).contains(&share), "seed {seed}: the job used {share}");
        }
    }
}

#[test]
fn a_job_never_starves_whatever_etcd_answers() {
    for seed in 0..SEEDS {
        let mut rng = ChaCha8Rng::seed_from_u64(seed);
        let mut limit = RateLimit::default();

        for _ in 0..2000 {
            let latency = Duration::from_micros(1 << rng.random_range(0..26));
            let probe = if rng.random() {
                Probe::Answered { latency, has_writes: rng.random() }
            } else {
                Probe::Pending(latency)
            };
            let interval = Duration::from_millis(rng.random_range(0..500));
            limit.observe(interval, rng.random_range(0..100 << 20), probe);

            let allowed = limit.bytes_per_second();
            assert!(allowed.is_none_or(|allowed| allowed >= FLOOR), "seed {seed}: the limit is {allowed:?}");
        }
    }
}

#[test]
fn a_job_reaches_full_speed_if_it_delays_no_write() {
    for seed in 0..SEEDS {
        let mut model = Model { capacity: 2.0 * FULL_SPEED, ..Model::draw(seed) };
        model.run(3);

        assert!(model.run(10).slowest() >= FULL_SPEED, "seed {seed}");
    }
}

#[test]
fn an_etcd_that_is_slow_by_itself_does_not_keep_the_job_at_the_floor() {
    for seed in 0..SEEDS {
        let mut model = Model { capacity: 2.0 * FULL_SPEED, jitter: Duration::from_millis(60), ..Model::draw(seed) };
        model.run(30);

        let speed = model.run(30).mean_speed();

        assert!(speed > 2.0 * FLOOR, "seed {seed}: the job moves {speed} bytes a second");
    }
}

#[test]
fn an_idle_etcd_limits_nothing() {
    let mut model = Model { has_writes: false, ..Model::draw(1) };
    assert!(model.run(5).slowest() >= FULL_SPEED, "the job was slowed before the first write");

    model.has_writes = true;
    assert!(model.run(5).slowest() < model.capacity, "the job was not slowed beside writes");

    model.has_writes = false;
    model.run(6);
    assert!(model.run(5).slowest() >= FULL_SPEED, "the job was slowed after the last write");
}

#[test]
fn a_stall_of_etcd_while_the_job_moves_nothing_leaves_the_limit() {
    let mut model = Model::draw(1);
    model.run(10);
    model.limit.observe(Duration::from_secs(1), 0, Probe::Pending(Duration::ZERO));
    let before = model.limit.bytes_per_second();

    (1..100).for_each(|probes| model.limit.observe(INTERVAL, 0, Probe::Pending(INTERVAL * probes)));

    assert_eq!(model.limit.bytes_per_second(), before);
}

//! Runs background work at low CPU priority.
//!
//! Compressing or scanning gigabytes on an etcd host would otherwise increase etcd's write latency.

/// The `nice` value, from 0 (normal priority) to 19 (lowest).
const NICE: i32 = 10;

/// Runs `work` on a new low-priority thread, and waits for it.
pub(crate) fn at_low_priority<T: Send>(work: impl FnOnce() -> T + Send) -> T {
    let thread = || {
        // On Linux the nice value is per thread. If setting it fails, run the work anyway.
        let nice = rustix::process::getpriority_process(None).map_or(NICE, |nice| nice.max(NICE));
        let _ = rustix::process::setpriority_process(None, nice);
        work()
    };
    let done = std::thread::scope(|scope| scope.spawn(thread).join());
    done.unwrap_or_else(|panic| std::panic::resume_unwind(panic))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_worker_thread_is_reniced() {
        let nice = || rustix::process::getpriority_process(None).unwrap();
        let before = nice();
        assert_eq!(at_low_priority(nice), before.max(NICE));
        assert_eq!(nice(), before);
    }
}

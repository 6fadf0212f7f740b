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

/// Makes work for a blocking thread part of the current job, with a low priority if that is paced.
pub(crate) fn in_current_job<T: Send>(work: impl FnOnce() -> T + Send) -> impl FnOnce() -> T + Send {
    let is_paced = e2d_pace::Pace::current().is_some();
    let work = e2d_pace::inherit(work);
    move || if is_paced { at_low_priority(work) } else { work() }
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

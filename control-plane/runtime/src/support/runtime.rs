//! The async runtime of commands and daemons.

use std::io;
use tokio::runtime::{Builder, Runtime};

/// Creates a runtime that runs its tasks on the calling thread, and so in that thread's network namespace.
pub fn new() -> io::Result<Runtime> {
    Builder::new_current_thread().enable_all().build()
}

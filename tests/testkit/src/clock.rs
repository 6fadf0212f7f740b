//! Skews a process's wall clock with a preloaded library, because namespaces share the kernel's. etcd bypasses libc, so
//! its clock stays correct.

use anyhow::{Result, ensure};
use camino::{Utf8Path, Utf8PathBuf};
use std::process::Command;

/// A `clock_gettime` that adds an offset to the wall clock. `TEST_CLOCK` names a file with the offset in seconds.
const SOURCE: &str = r#"
#define _GNU_SOURCE
#include <fcntl.h>
#include <stdlib.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>
int clock_gettime(clockid_t id, struct timespec *now) {
    long result = syscall(SYS_clock_gettime, id, now);
    const char *path = getenv("TEST_CLOCK");
    if (result == 0 && id == CLOCK_REALTIME && path) {
        char text[32] = {0};
        int file = open(path, O_RDONLY | O_CLOEXEC);
        if (file >= 0) {
            if (read(file, text, sizeof text - 1) > 0) now->tv_sec += atol(text);
            close(file);
        }
    }
    return (int)result;
}
"#;

/// A wall clock that a test can set, for the processes that get its [environment](Self::environment).
#[derive(Clone, Debug)]
pub struct Clock {
    library: Utf8PathBuf,
    offset: Utf8PathBuf,
}

impl Clock {
    /// Opens the clock `name` in `directory`, and compiles the library there if it is missing. A new clock is correct.
    pub fn open(directory: &Utf8Path, name: &str) -> Result<Self> {
        let (source, library) = (directory.join("clock.c"), directory.join("clock.so"));
        if !library.exists() {
            fs_err::write(&source, SOURCE)?;
            let arguments = ["-shared", "-fPIC", "-O1", "-o", library.as_str(), source.as_str()];
            let built = Command::new("cc").args(arguments).output()?;
            ensure!(built.status.success(), "cc: {}", String::from_utf8_lossy(&built.stderr));
        }
        Ok(Self { library, offset: directory.join(name) })
    }

    /// Returns the variables that make a process use this clock.
    #[must_use]
    pub fn environment(&self) -> [(&'static str, &str); 2] {
        [("LD_PRELOAD", self.library.as_str()), ("TEST_CLOCK", self.offset.as_str())]
    }

    /// Sets the clock this many seconds ahead, or behind if negative. Running processes see the step at once.
    pub fn set(&self, ahead: i64) -> Result<()> {
        let next = self.offset.with_extension("next");
        fs_err::write(&next, ahead.to_string())?;
        Ok(fs_err::rename(next, &self.offset)?)
    }
}

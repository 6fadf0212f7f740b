//! Makes glibc's allocator return freed memory sooner, at the cost of more page faults.
#![cfg_attr(target_env = "gnu", expect(unsafe_code, reason = "mallopt and malloc_trim have no safe wrappers"))]

/// Gives each large buffer its own mapping, so that freeing it leaves no hole in the heap. Call it before starting a thread.
///
/// That suits an agent, which shares its machine with a control plane, and for which no restore waits.
pub(crate) fn map_large_buffers() {
    #[cfg(target_env = "gnu")]
    // SAFETY: mallopt takes two integers, and no other thread is running yet. A rejected option has no effect.
    unsafe {
        nix::libc::mallopt(nix::libc::M_MMAP_THRESHOLD, 512 << 10);
    }
}

/// Returns the heap's free pages to the OS. By itself, glibc returns only those at its end.
pub(crate) fn release_free_pages() {
    #[cfg(target_env = "gnu")]
    // SAFETY: malloc_trim is thread-safe, and changes no live allocation.
    unsafe {
        nix::libc::malloc_trim(0);
    }
}

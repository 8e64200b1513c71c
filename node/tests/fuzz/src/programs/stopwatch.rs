//! The CPU time of the running thread. Unlike the wall clock, it stands still while other processes
//! run.
#![allow(unsafe_code, reason = "the standard library has no such clock")]

/// Nanoseconds since the thread has started.
pub(super) fn cpu_ns() -> f64 {
    let mut time = libc::timespec { tv_sec: 0, tv_nsec: 0 };
    // SAFETY: the pointer is to a `timespec` that lives during the call.
    let status = unsafe { libc::clock_gettime(libc::CLOCK_THREAD_CPUTIME_ID, &raw mut time) };
    assert_eq!(status, 0, "this system keeps no CPU time of threads");
    time.tv_sec as f64 * 1e9 + time.tv_nsec as f64
}

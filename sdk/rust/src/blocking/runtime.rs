//! The runtime on which the blocking client waits for futures.

use crate::lock;
use std::sync::{Arc, Mutex};
use std::task::{Context, Poll, Wake, Waker};
use std::thread::{self, Thread};
use tokio::runtime::{Builder, Runtime};

/// Runs a future of this crate on the calling thread, with its sockets and timers on a background
/// thread.
///
/// Unlike tokio's function of this name, it does not panic inside another runtime. It blocks that
/// runtime's thread, though, so prefer the asynchronous client there.
pub fn block_on<T>(future: impl Future<Output = T>) -> T {
    let _entered = runtime().enter();
    // Opt out of tokio's cooperative budget. A task that has used up that budget makes no progress
    // until it yields. If a task has called this function, it cannot yield while we block, so the
    // future would never finish.
    let mut future = Box::pin(tokio::task::coop::unconstrained(future));
    let waker = Waker::from(Arc::new(Unpark(thread::current())));
    loop {
        match future.as_mut().poll(&mut Context::from_waker(&waker)) {
            Poll::Ready(output) => return output,
            Poll::Pending => thread::park(),
        }
    }
}

struct Unpark(Thread);

impl Wake for Unpark {
    fn wake(self: Arc<Self>) {
        self.0.unpark();
    }
}

/// Returns this process's background runtime, starting it if necessary. A forked process lacks its
/// parent's threads, so it gets a new runtime.
fn runtime() -> &'static Runtime {
    static RUNTIME: Mutex<Option<(u32, &Runtime)>> = Mutex::new(None);
    let (mut kept, process) = (lock(&RUNTIME), std::process::id());
    if let Some((_, runtime)) = kept.filter(|(owner, _)| *owner == process) {
        return runtime;
    }
    let runtime = Builder::new_multi_thread()
        .worker_threads(1)
        .thread_name("smt-client")
        .enable_all()
        .build();
    kept.insert((process, Box::leak(Box::new(runtime.expect("the system can start a thread"))))).1
}

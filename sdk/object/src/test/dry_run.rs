//! Lets a unit test measure the exact fuel of a call. Unit tests normally run a program as native
//! code, which only gives an estimate. A dry run instead has `smt-node` run the compiled
//! WebAssembly module on a copy of the test object's state.
//!
//! The ledger's `objects/dry_run.rs` documents the format of the request.

use std::io::Write as _;
use std::process::{Command, Stdio};

use super::local::Local;
use crate::call::{Refusal, Result};
use crate::data::{Address, Data};
use crate::dispatch::Object;
use crate::handle::Handle;
use crate::reach::Arguments;

impl<T: Object> Local<T> {
    /// Compiles the package that is being tested, and calls a method of its module in the node's
    /// engine, on a copy of this object. Returns the answer and the exact fuel, including all
    /// instructions. The copy cannot reach the test's other objects, and draws different random
    /// numbers than this object would.
    ///
    /// # Panics
    /// If `smt-node` is not in the `PATH`, or the module does not compile.
    #[track_caller]
    pub fn dry_run<A: Arguments, R: Data, M>(
        &self,
        caller: Address,
        method: Handle<T, A, R, M>,
        arguments: A,
    ) -> (Result<R>, u64) {
        // `smt-node` finds the package in the working directory, which is where cargo runs a test.
        let node = Command::new("smt-node")
            .args(["object", "dry-run"])
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .spawn();
        let mut node = node.expect("a dry run needs `smt-node` in the PATH");
        let request = self.dry_run_request(caller, method.id(), &arguments.array());
        let sent = node.stdin.take().expect("it is a pipe").write_all(&request);
        let output = node.wait_with_output().expect("the process has started");
        assert!(sent.is_ok() && output.status.success(), "`smt-node object dry-run` has failed");

        // The command prints its reply in hex.
        let byte = |digits| u8::from_str_radix(str::from_utf8(digits).ok()?, 16).ok();
        let reply: Vec<u8> = output.stdout.chunks(2).map_while(byte).collect();
        let (fuel, answer, failure): (u64, Vec<u8>, Option<(String, String)>) =
            Data::from_bytes(&reply).expect("`smt-node` has another version than this SDK");
        match failure {
            Some((kind, text)) => (Err(Refusal { kind, text }), fuel),
            None => (
                Ok(R::from_bytes(&answer).expect("the method has answered with another type")),
                fuel,
            ),
        }
    }

    /// Encodes this object's state and one call as the input of `smt-node object dry-run`. It is
    /// public for a test of the ledger.
    #[doc(hidden)]
    pub fn dry_run_request(&self, caller: Address, method: u32, arguments: &[u8]) -> Vec<u8> {
        let object = self.object();
        let state: Vec<_> = object.state.clone().into_iter().collect();
        let call = (caller, self.shard.time, self.shard.ordinal + 1, method, arguments.to_vec());
        ((self.address(), object.owner, object.counters.balance, state), call).to_bytes()
    }
}

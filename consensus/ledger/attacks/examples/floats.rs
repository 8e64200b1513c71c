//! Checks the digest of all floating-point instructions with nothing but the engine, so that
//! `scripts/test floats` can cross-compile it quickly.
#![allow(clippy::unwrap_used, reason = "a test")]

use smt_attacks::floats::{DIGEST, digest};
use wasmi::{Engine, Linker, Module, Store};

fn run(module: &[u8]) -> [u8; 8] {
    let engine = Engine::default();
    let (mut store, mut linker) = (Store::new(&engine, ()), Linker::new(&engine));
    linker.func_wrap("smt", "answer", |_: u32, _: u32| ()).unwrap();
    let instance =
        linker.instantiate_and_start(&mut store, &Module::new(&engine, module).unwrap()).unwrap();
    instance
        .get_typed_func::<(u32, u32), u32>(&store, "call")
        .unwrap()
        .call(&mut store, (1, 0))
        .unwrap();
    *instance.get_memory(&store, "memory").unwrap().data(&store).first_chunk().unwrap()
}

fn main() {
    let found = digest(run);
    println!("{}: {found:#018x}", std::env::consts::ARCH);
    assert_eq!(found, DIGEST, "floating-point results differ on this processor");
}

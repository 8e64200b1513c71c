//! The client against a scripted endpoint. `sdk/cases` runs it against a network.

mod calls;
mod connections;
mod payments;
#[expect(dead_code, reason = "the tests of the commands use the rest")]
mod paynode;
mod stand_in;
mod trust;
mod verdicts;
mod watches;

//! The client against a scripted endpoint. `sdk/cases` runs it against a network.

mod calls;
mod connections;
mod stand_in;
mod watches;

//! Verifies which program an object really runs, before an `object` command relies on that.
//!
//! A program's [`Description`] maps a method's name to the id that the user signs. An endpoint that
//! forged descriptions could therefore make the user sign any call. Three steps prevent that:
//!
//! - The program's hash is read from the registry in signed state, that is, with a Merkle proof
//!   that leads to a certified header.
//! - The program's WebAssembly module is downloaded and checked against that hash.
//! - The description is extracted from the module.
//!
//! The exception is a closed network. It serves no proofs about its registry, so its endpoint is
//! trusted for the hash.

use super::session::{FoundObject, Session};
use smt_api::methods;
use smt_api::schema::ProgramQuery;
use smt_api::wire::AddressText;
use smt_base::output::{Exit, Failure};
use smt_ledger::objects::{
    Description, Instance, MAX_VALUE_BYTES, built_in_description, describe, object_key,
    program_hash,
};
use smt_types::{Address, Canonical as _, Digest};
use smt_wallet::network::Network;
use std::time::{Duration, Instant};

const POLL_INTERVAL: Duration = Duration::from_millis(100);

impl Session {
    /// Looks up an object, and verifies its owner and description. Also returns its module, unless
    /// the object is built in.
    ///
    /// A new or upgraded object appears in signed state only with the next cut, so this retries for
    /// up to `timeout`.
    pub fn verified(
        &self,
        name: &str,
        timeout: Duration,
    ) -> Result<(FoundObject, Option<Vec<u8>>), Failure> {
        let started = Instant::now();
        loop {
            let mut object = self.find(name)?;
            if built_in_description(object.address.shard(self.info.level), &object.address)
                .is_some()
            {
                return Ok((object, None));
            }
            let why = match self.program_and_owner(self.pinned()?, &object) {
                Ok(Some((program, owner))) if object.info.program == Some(program.into()) => {
                    match self.module(program, &object.address) {
                        Ok(module) => {
                            object.description = description_of(&module)?;
                            object.info.owner = Some(AddressText(self.format_address(&owner)));
                            return Ok((object, Some(module)));
                        }
                        // Retry, because the node may be a follower. A follower can forward the
                        // proof that names the program before it has itself executed the cut that
                        // stores the program.
                        Err(failure) if failure.kind == "unknown_program" => {
                            failure.message.clone()
                        }
                        Err(failure) => return Err(failure),
                    }
                }
                Ok(_) => {
                    "the signed state does not have the program that the node names".to_owned()
                }
                // Retry on errors too, because even an honest node has no signed state before its
                // network's first cut.
                Err(failure) => failure.message.clone(),
            };
            if started.elapsed() > timeout {
                let text = format!("cannot verify the object's program: {why}");
                return Err(Failure::text(Exit::Unfinished, "not_shown", text));
            }
            std::thread::sleep(POLL_INTERVAL);
        }
    }

    /// Reads an object's program hash and owner from the registry, in signed state. On a closed
    /// network, it returns the endpoint's unverified claim.
    fn program_and_owner(
        &self,
        network: &Network,
        object: &FoundObject,
    ) -> Result<Option<(Digest, Address)>, Failure> {
        let FoundObject { address, info, .. } = object;
        if network.genesis().is_closed() {
            let owner = info.owner.as_ref().map(|owner| self.parse(&owner.0)).transpose()?;
            return Ok(info.program.map(|program| Digest(program.0)).zip(owner));
        }
        let (value, _) =
            self.remote.object_value(network, &self.registry_for(address), &object_key(address))?;
        let instance = value.and_then(|value| Instance::from_bytes(&value, MAX_VALUE_BYTES).ok());
        Ok(instance.map(|instance| (instance.program, instance.owner)))
    }

    /// Fetches a program's module from the shard of `object`, and verifies its hash.
    pub fn module(&self, program: Digest, object: &Address) -> Result<Vec<u8>, Failure> {
        let object = Some(AddressText(self.format_address(object)));
        let module = self
            .remote
            .call::<methods::GetProgram>(&ProgramQuery { program: program.into(), object })?
            .module;
        if program_hash(&module.0) != program {
            let text = format!(
                "the node has sent another module than program {program}; use another endpoint"
            );
            return Err(Failure::text(Exit::Failed, "protocol", text));
        }
        Ok(module.0)
    }
}

pub(crate) fn description_of(module: &[u8]) -> Result<Description, Failure> {
    describe(module).map_err(|failure| Failure::foreign(Exit::Failed, &failure.kind, &failure.text))
}

//! The program that an object really runs.
//!
//! A description turns a method's name into the id that is signed. So an endpoint that made up
//! descriptions could have the user sign any call. Here the shard's committee vouches for the
//! program's hash, the hash for the module, and the module carries the description. A closed
//! network proves nothing about its registry, so there the hash is the word of the organisation's
//! endpoint.

use super::session::{Known, Session};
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

/// Pause between two looks at the signed state.
const LOOK: Duration = Duration::from_millis(100);

impl Session {
    /// An object with its proven owner and description, and its module unless it is built in. A new
    /// or upgraded object enters the signed state with the next cut, for which this waits.
    pub(super) fn verified(
        &self,
        name: &str,
        patience: Duration,
    ) -> Result<(Known, Option<Vec<u8>>), Failure> {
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
                            object.info.owner = Some(AddressText(self.show(&owner)));
                            return Ok((object, Some(module)));
                        }
                        // A follower passes on the proof of a cut before it has executed that cut
                        // itself.
                        Err(failure) if failure.kind == "unknown_program" => {
                            failure.message.clone()
                        }
                        Err(failure) => return Err(failure),
                    }
                }
                Ok(_) => {
                    "the signed state does not have the program that the node names".to_owned()
                }
                // An honest node has no signed state either, until its network's first cut.
                Err(failure) => failure.message.clone(),
            };
            if started.elapsed() > patience {
                let text = format!("cannot verify the object's program: {why}");
                return Err(Failure::text(Exit::Unfinished, "not_shown", text));
            }
            std::thread::sleep(LOOK);
        }
    }

    /// From the registry's record of an object, in a state that its committee has signed.
    fn program_and_owner(
        &self,
        network: &Network,
        object: &Known,
    ) -> Result<Option<(Digest, Address)>, Failure> {
        let Known { address, info, .. } = object;
        if network.genesis().is_closed() {
            let owner = info.owner.as_ref().map(|owner| self.parse(&owner.0)).transpose()?;
            return Ok(info.program.map(|program| Digest(program.0)).zip(owner));
        }
        let (value, _) =
            self.remote.object_value(network, &self.registry_for(address), &object_key(address))?;
        let instance = value.and_then(|value| Instance::from_bytes(&value, MAX_VALUE_BYTES).ok());
        Ok(instance.map(|instance| (instance.program, instance.owner)))
    }

    /// The module with this hash, from the shard of `object`.
    pub(super) fn module(&self, program: Digest, object: &Address) -> Result<Vec<u8>, Failure> {
        let is_elsewhere = !self.shard()?.contains(object);
        let object = is_elsewhere.then(|| AddressText(self.show(object)));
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

/// What a module offers, or why a network would refuse it.
pub(super) fn description_of(module: &[u8]) -> Result<Description, Failure> {
    describe(module).map_err(|failure| Failure::foreign(Exit::Failed, &failure.kind, &failure.text))
}

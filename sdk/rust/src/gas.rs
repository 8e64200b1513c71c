//! Lets a client read gas balances, and simulate calls to find their cost. `docs/build/gas.md`
//! explains gas to users.

use crate::call::check_length;
use crate::connection::{DEFAULT_TIMEOUT, Endpoint};
use crate::data::{arguments, decode};
use crate::error::{field, optional_field};
use crate::operation::read_answer;
use crate::{Address, Connection, Data, Result, SharedObject};
use serde_json::{Value, json};
use std::sync::Arc;

/// The gas that a key or an object can use, according to the endpoint.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Gas {
    /// The owner of the gas: the address itself, or the object that created it.
    pub sponsor: Address,
    /// The remaining gas.
    pub balance: u64,
    /// The part of the balance that is reserved for members. Guests cannot use it.
    pub kept: u64,
    /// The gas per second that the sponsor allows each member.
    pub member_rate: u64,
    /// The gas per second that the sponsor allows all guests together.
    pub guests_rate: u64,
}

/// What a call would do if it ran now, according to the endpoint.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Simulation<T> {
    /// The call's answer, or the error with which it would fail.
    pub answer: Result<T>,
    /// The fuel that the call would use.
    pub fuel: u64,
    /// The gas that the call would cost on a network with prices.
    pub gas: u64,
    /// The price of that gas in the smallest unit of money, or 0 on a network without prices.
    pub price: u64,
}

impl Connection {
    /// Returns the gas of an object or a key. A key has separate gas in each shard, and this
    /// returns its gas in the endpoint's shard.
    pub async fn gas(&self, address: Address) -> Result<Gas> {
        let read = |reply: Value| {
            let gas = &reply["gas"];
            let [balance, kept, member, guests] =
                ["balance", "kept", "member_rate", "guests_rate"].map(|name| field(gas, name));
            let sponsor = field(gas, "sponsor")?;
            Ok(Gas {
                sponsor,
                balance: balance?,
                kept: kept?,
                member_rate: member?,
                guests_rate: guests?,
            })
        };
        self.fetch("smt_getResources", &json!({ "address": address.to_string() }), read).await
    }
}

impl SharedObject {
    /// Simulates the call of a mutator that [`change`](Self::change) would make. The client logs in
    /// with its signer, so that the node knows the caller. A simulation changes nothing and costs
    /// nothing.
    pub async fn simulate<T: Data>(
        &self,
        method: u32,
        values: &[&dyn Data],
    ) -> Result<Simulation<T>> {
        let prefix = self.address.prefix();
        let Simulation { answer, fuel, gas, price } =
            self.simulate_cbor(method, &arguments(values, prefix)?).await?;
        Ok(Simulation {
            answer: answer.and_then(|answer| decode(&answer, prefix)),
            fuel,
            gas,
            price,
        })
    }

    /// Like [`simulate`](Self::simulate), with arguments and answer in CBOR.
    pub async fn simulate_cbor(
        &self,
        method: u32,
        arguments: &[u8],
    ) -> Result<Simulation<Vec<u8>>> {
        let arguments = hex::encode(check_length(arguments)?);
        let params = &json!({
            "object": self.address.to_string(),
            "method": method,
            "arguments": arguments
        });
        let send = |endpoint: Arc<Endpoint>, login| async move {
            endpoint.socket.call("smt_simulate", params, login).await
        };
        let attempt = || async {
            let reply = self.connection.logged_in(true, send).await?;
            let (answer, price) =
                (read_answer(&reply)?, optional_field(&reply, "price")?.unwrap_or(0));
            Ok(Simulation {
                answer,
                fuel: field(&reply, "fuel")?,
                gas: field(&reply, "gas")?,
                price,
            })
        };
        self.connection.repeat(self.connection.deadline(DEFAULT_TIMEOUT), attempt).await
    }
}

//! The methods of `Connection` with which an application publishes programs, creates objects and
//! manages them.

use crate::call::Terms;
use crate::data::{arguments, decode};
use crate::error::{field, hex_field, unreadable};
use crate::signer::Checked;
use crate::{Address, Bytes, Connection, Data, Digest, Error, Result, Signer};
use serde_json::json;
use smt_types::registry::{
    MAX_MODULE_BYTES, PART_BYTES, RegistryMethod, program_hash, registry_of,
};
use tokio::time::Instant;

impl Connection {
    /// Returns the address of the [registry](smt_types::registry) in the endpoint's shard, or in
    /// the shard that [`near`](Self::near) has chosen. The address is checked, so that an endpoint
    /// cannot trick the client into signing calls to another object.
    pub async fn registry(&self) -> Result<Address> {
        let start = Instant::now();
        let network = self.network().await?;
        if let Some(near) = self.near {
            let shard = near.within(network.prefix())?.shard(network.genesis().level);
            return Ok(Address::new(network.prefix(), registry_of(shard)));
        }
        let read = |info: serde_json::Value| {
            let claimed = field::<Address>(&info, "registry")?.raw();
            if claimed != registry_of(claimed.shard(network.genesis().level)) {
                return Err(unreadable("registry"));
            }
            Ok(Address::new(network.prefix(), claimed))
        };
        self.since(start).fetch("smt_nodeInfo", &json!({}), read).await
    }

    /// Publishes a WebAssembly module at the [registry](Self::registry), unless it is there
    /// already, and returns the hash that identifies the program. This makes one call to upload
    /// each 64,000 bytes, and a final call to publish them. It is safe to repeat after any error.
    ///
    /// # Errors
    /// - `bad_module`: the module is invalid or too large.
    /// - `no_gas` or `state_full`: the signer has to buy [gas](crate::Wallet::buy_gas) or
    ///   [storage](crate::Wallet::buy_storage) first.
    /// - Any error of [`change`](crate::SharedObject::change).
    pub async fn publish(&self, module: &[u8], signer: &dyn Signer) -> Result<Digest> {
        self.publish_at(None, module, signer).await
    }

    /// Publishes a module like [`publish`](Self::publish), but at `registry` if one is given.
    ///
    /// By default the current endpoint determines the shard, and a failover can lead to an endpoint
    /// of another shard. So if you have bought storage in one shard, pass that shard's
    /// [`registry`](Self::registry).
    pub async fn publish_at(
        &self,
        registry: Option<Address>,
        module: &[u8],
        signer: &dyn Signer,
    ) -> Result<Digest> {
        if !module.starts_with(b"\0asm") || module.len() > MAX_MODULE_BYTES {
            let text = format!(
                "a program is a WebAssembly module of at most {MAX_MODULE_BYTES} bytes: use \
                 `smt-node object build`"
            );
            return Err(Error::new("bad_module", text));
        }
        let (registry, program) =
            (Registry::of(self, registry, signer).await?, program_hash(module));
        if registry.has(program).await? {
            return Ok(program);
        }
        let (name, mut parts) = (Bytes(program.0.into()), 0u32);
        for part in module.chunks(PART_BYTES) {
            registry.call(RegistryMethod::Upload, &[&name, &parts, &Bytes(part.into())]).await?;
            parts += 1;
        }
        registry.call(RegistryMethod::Publish, &[&name, &parts]).await?;
        Ok(program)
    }

    /// Creates an object of a program that is published at the [registry](Self::registry). The
    /// signer owns the object. The returned address is what the endpoint reports, and is not
    /// verified.
    ///
    /// # Errors
    /// - `unknown_program`: the program is not published at this registry.
    /// - `no_gas` or `too_few_units`: the signer has to buy gas or storage first.
    /// - Any error of [`change`](crate::SharedObject::change).
    pub async fn create(&self, program: Digest, signer: &dyn Signer) -> Result<Address> {
        self.create_with(program, signer, &[]).await
    }

    /// Creates an object like [`create`](Self::create), and passes arguments to the program's
    /// `init` method. If `init` fails, no object is created.
    pub async fn create_with(
        &self,
        program: Digest,
        signer: &dyn Signer,
        init: &[&dyn Data],
    ) -> Result<Address> {
        let registry = Registry::of(self, None, signer).await?;
        let (name, encoded) =
            (Bytes(program.0.to_vec()), Bytes(arguments(init, registry.address.prefix())?));
        let values: &[&dyn Data] = match &self.near {
            Some(near) => &[&name, &encoded, near],
            None => &[&name, &encoded],
        };
        let answer = registry.call(RegistryMethod::Create, values).await?;
        decode(&answer, registry.address.prefix())
    }

    /// Makes `owner` the owner of an object that the signer owns. Only the new owner can undo that.
    ///
    /// # Errors
    /// - `not_owner`: the signer does not own the object.
    /// - `other_family`: the new owner is an object of another family.
    /// - Any error of [`change`](crate::SharedObject::change).
    pub async fn hand_over(
        &self,
        object: Address,
        owner: Address,
        signer: &dyn Signer,
    ) -> Result<()> {
        let connection = self.near(object);
        let registry = Registry::of(&connection, None, signer).await?;
        registry.call(RegistryMethod::HandOver, &[&object, &owner]).await.map(drop)
    }

    /// Transfers gas to `object` from the signer's gas balance in the object's shard.
    pub async fn give_gas(&self, object: Address, gas: u64, signer: &dyn Signer) -> Result<()> {
        let connection = self.near(object);
        Registry::of(&connection, None, signer)
            .await?
            .call(RegistryMethod::GiveGas, &[&object, &gas])
            .await
            .map(drop)
    }
}

/// A client for a series of calls to one registry, which share a timeout.
struct Registry<'a> {
    connection: &'a Connection,
    start: Instant,
    address: Address,
    signer: Checked,
}

impl<'a> Registry<'a> {
    async fn of(
        connection: &'a Connection,
        address: Option<Address>,
        signer: &dyn Signer,
    ) -> Result<Registry<'a>> {
        let start = Instant::now();
        let address = match address {
            Some(address) => address,
            None => connection.registry().await?,
        };
        Ok(Registry { connection, start, address, signer: Checked::new(signer) })
    }

    /// Returns whether `program` is already published, by downloading its module and checking the
    /// hash.
    async fn has(&self, program: Digest) -> Result<bool> {
        let read = |reply| Ok(program_hash(&hex_field(&reply, "module")?) == program);
        let params = json!({ "program": program.to_hex(), "object": self.address.to_string() });
        match self.connection.since(self.start).fetch("smt_getProgram", &params, read).await {
            Err(error) if error.is(&["unknown_program"]) => Ok(false),
            found => found,
        }
    }

    async fn call(&self, method: RegistryMethod, values: &[&dyn Data]) -> Result<Vec<u8>> {
        let (connection, arguments) =
            (self.connection.since(self.start), arguments(values, self.address.prefix())?);
        let terms = Terms { object: self.address, method: method as u32, arguments: &arguments };
        Ok(connection.operate(&self.signer, terms).await?.answer)
    }
}

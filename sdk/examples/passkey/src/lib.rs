use smt_object::*;

/// Accounts that belong to passkeys, each with a public motto. A device signs its calls with a key
/// of its own, which the passkey has approved.
#[shared_object]
pub struct Accounts {
    /// Each account by the SHA-256 hash of its passkey's id.
    accounts: Map<[u8; 32], Account>,
    /// Every key that has ever signed in.
    devices: Map<Address, Device>,
}

#[derive(Data)]
struct Account {
    /// The passkey's public key.
    key: Bytes,
    /// The only site that may sign in, such as `https://example.org`.
    origin: String,
    /// Signing out everywhere begins a new generation.
    generation: u64,
    motto: String,
}

#[derive(Data)]
struct Device {
    account: [u8; 32],
    generation: u64,
}

/// What `navigator.credentials.get` returns.
#[derive(Data, Clone)]
pub struct Assertion {
    pub authenticator_data: Bytes,
    pub client_data: Bytes,
    pub signature: Bytes,
}

#[shared_object]
impl Accounts {
    /// Creates the account of a new passkey, and signs the caller in.
    #[mutator(1)]
    pub fn register(&mut self, passkey_id: Bytes, key: Bytes, origin: String) -> Result<()> {
        let id = sha256(&passkey_id);
        ensure!(
            key.len() == 65 && origin.len() <= 200,
            "bad_passkey",
            "the key or the origin has a wrong length"
        );
        ensure!(!self.accounts.contains(&id), "taken", "this passkey has an account already");
        self.accounts.insert(&id, &Account { key, origin, generation: 0, motto: String::new() });
        self.add_device(Device { account: id, generation: 0 })
    }

    /// Signs the caller in, if the passkey has approved it.
    #[mutator(2)]
    pub fn sign_in(&mut self, passkey_id: Bytes, assertion: Assertion) -> Result<()> {
        let id = sha256(&passkey_id);
        let account = self
            .accounts
            .get(&id)
            .ok_or(Refusal::new("no_account", "this passkey has no account here"))?;
        check(&assertion, &account)?;
        self.add_device(Device { account: id, generation: account.generation })
    }

    /// Signs out all devices of the caller's account, including a stolen one.
    #[mutator(3)]
    pub fn sign_out_everywhere(&mut self) -> Result<()> {
        let (id, account) = self.signed_in()?;
        self.accounts.insert(&id, &Account { generation: account.generation + 1, ..account });
        Ok(())
    }

    #[mutator(4)]
    pub fn set_motto(&mut self, motto: String) -> Result<()> {
        let (id, account) = self.signed_in()?;
        ensure!(motto.len() <= 200, "too_long", "a motto has at most 200 bytes");
        self.accounts.insert(&id, &Account { motto, ..account });
        Ok(())
    }

    /// The motto of the caller's account, or nothing if the caller is not signed in.
    #[getter(5)]
    pub fn motto(&self) -> Option<String> {
        self.signed_in().ok().map(|(_, account)| account.motto)
    }

    fn signed_in(&self) -> Result<([u8; 32], Account)> {
        let found = self.devices.get(&caller()).and_then(|device| {
            let account = self.accounts.get(&device.account)?;
            (account.generation == device.generation).then_some((device.account, account))
        });
        found.ok_or(Refusal::new("signed_out", "sign in first"))
    }

    /// A key signs in only once. Otherwise a thief could repeat its assertion after the user has
    /// signed it out.
    fn add_device(&mut self, device: Device) -> Result<()> {
        ensure!(
            !self.devices.contains(&caller()),
            "key_used",
            "this key has signed in before: make a new one"
        );
        self.devices.insert(&caller(), &device);
        Ok(())
    }
}

/// Checks that the account's passkey has approved the caller at this object. It follows the
/// "limited verification algorithm" of WebAuthn.
fn check(assertion: &Assertion, account: &Account) -> Result<()> {
    const USER_PRESENT_AND_VERIFIED: u8 = 0b101;
    let Assertion { authenticator_data, client_data, signature } = assertion;
    let challenge = base64url(&sha256(&[object().0, caller().0].concat()));
    let origin = &account.origin;
    let expected = format!(
        r#"{{"type":"webauthn.get","challenge":"{challenge}","origin":"{origin}","crossOrigin":false"#
    );
    ensure!(
        client_data.starts_with(expected.as_bytes()),
        "bad_assertion",
        "it is for another key, object or site"
    );
    let flags = authenticator_data.get(32).map_or(0, |flags| flags & USER_PRESENT_AND_VERIFIED);
    ensure!(
        flags == USER_PRESENT_AND_VERIFIED,
        "bad_assertion",
        "the passkey has not verified its user"
    );
    let signed = [&authenticator_data[..], &sha256(client_data)].concat();
    ensure!(
        p256_verify(&account.key, &signed, signature),
        "bad_assertion",
        "the passkey has not signed it"
    );
    Ok(())
}

/// Encodes bytes as browsers encode a challenge: in the alphabet for URLs, without padding.
fn base64url(bytes: &[u8]) -> String {
    const LETTERS: &[u8] = b"ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_";
    let byte = |at: usize| usize::from(bytes.get(at).copied().unwrap_or(0));
    let letter = |bit: usize| {
        LETTERS[(byte(bit / 8) << 8 | byte(bit / 8 + 1)) >> (10 - bit % 8) & 63] as char
    };
    (0..bytes.len() * 8).step_by(6).map(letter).collect()
}

#[cfg(test)]
mod tests;

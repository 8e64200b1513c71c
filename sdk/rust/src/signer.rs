//! The `Signer` trait, through which the client signs payments and calls. An application can use a
//! [`Key`] in memory, or implement the trait for a device or service that never reveals the secret.

use crate::{Address, Error, Key, Prefix, Result};
use smt_types::{Checker as _, Digest, PublicKey, RealChecker, Signature};
use std::pin::Pin;
use std::sync::Arc;

/// A future that resolves to an ed25519 signature.
pub type Signing<'a> = Pin<Box<dyn Future<Output = Result<[u8; 64]>> + Send + 'a>>;

/// Signs with one ed25519 key. The client verifies each signature before it sends it.
///
/// Clients keep a clone of their signer. If yours is not `Clone`, implement this for a type that
/// holds it in an [`Arc`].
///
/// ```
/// use smt_client::{Key, Signer, Signing};
///
/// #[derive(Clone)]
/// struct Audited(Key);
///
/// impl Signer for Audited {
///     fn public_key(&self) -> [u8; 32] {
///         self.0.public_key()
///     }
///
///     fn sign(&self, id: [u8; 32]) -> Signing<'_> {
///         Box::pin(async move {
///             println!("signing {id:02x?}");
///             self.0.sign(id).await
///         })
///     }
/// }
/// ```
pub trait Signer: CloneSigner + Send + Sync + 'static {
    /// The public key.
    fn public_key(&self) -> [u8; 32];

    /// Signs `id`, the 32 bytes that identify a payment or a call.
    fn sign(&self, id: [u8; 32]) -> Signing<'_>;
}

/// Lets a client keep a signer that it was given by reference. It is implemented for every
/// [`Signer`] that is `Clone`.
pub trait CloneSigner {
    /// Returns a shared clone of the signer.
    fn clone_signer(&self) -> Arc<dyn Signer>;
}

impl<T: Signer + Clone> CloneSigner for T {
    fn clone_signer(&self) -> Arc<dyn Signer> {
        Arc::new(self.clone())
    }
}

impl Signer for Key {
    fn public_key(&self) -> [u8; 32] {
        Key::public_key(self)
    }

    fn sign(&self, id: [u8; 32]) -> Signing<'_> {
        Box::pin(async move { Ok(self.0.sign(&id).0) })
    }
}

/// A wrapper that guards against a faulty `Signer`. It reads the public key once, and verifies
/// every signature against that key.
#[derive(Clone)]
pub(crate) struct Checked {
    signer: Arc<dyn Signer>,
    public: [u8; 32],
}

impl Checked {
    pub(crate) fn new(signer: &dyn Signer) -> Checked {
        Checked { signer: signer.clone_signer(), public: signer.public_key() }
    }

    pub(crate) fn unchecked(&self) -> &dyn Signer {
        &*self.signer
    }

    /// Returns the signer's public key. Fails with `invalid_terms` if the key is unsafe to use.
    pub(crate) fn public(&self) -> Result<PublicKey> {
        PublicKey::from_bytes(self.public).map_err(|_| {
            Error::new(
                "invalid_terms",
                "the signer's public key has small order, so anyone could sign for it",
            )
        })
    }

    pub(crate) fn address(&self, prefix: Prefix) -> Result<Address> {
        Ok(Address::new(prefix, self.public()?.address()))
    }

    pub(crate) async fn sign(&self, id: Digest) -> Result<Signature> {
        Ok(self.sign_all(&[id]).await?[0])
    }

    /// Signs each of `ids`, and verifies the signatures as a batch, which takes less than half the
    /// time of verifying them one by one.
    pub(crate) async fn sign_all(&self, ids: &[Digest]) -> Result<Vec<Signature>> {
        let (public, mut signed) = (self.public()?, Vec::new());
        for id in ids {
            signed.push((public, *id, Signature(self.signer.sign(id.0).await?)));
        }
        if !RealChecker.check_all(&signed) {
            return Err(Error::new(
                "bad_signature",
                "the signer's signature does not fit its public key; nothing was sent",
            ));
        }
        Ok(signed.into_iter().map(|(_, _, signature)| signature).collect())
    }
}

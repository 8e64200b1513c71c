//! The messages of the handshake that begins each connection, and their exchange. A *hello* names
//! the sender's network and wire versions, and a proof establishes its [role](crate::PeerRole).
//!
//! ```text
//! hello = newest version: u16 LE · network: u32 LE · genesis: 32 bytes · nonce: 32 bytes
//!         · oldest version: u16 LE
//! proof = length: u16 LE, at most PROOF_BYTES_MAX · that many bytes
//! ```
//!
//! Each side writes its hello, reads the other's, and compares the two. It then writes the proof of
//! its role, which is bound to the other's nonce so that it cannot be replayed, and reads and
//! verifies the other's proof. This takes one and a half round trips.
//!
//! A side refuses only after it has read everything sent so far. Closing a socket with unread bytes
//! would reset it, and the peer might then miss our hello, from which it learns what is wrong.

use std::io;

use futures::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt};
use libp2p::PeerId;

use super::{
    Admission, Challenge, Greeted, HandshakeError, NONCE_BYTES, NetworkTag, PROOF_BYTES_MAX,
};

const HELLO_BYTES: usize = 2 + 4 + 32 + NONCE_BYTES + 2;

#[derive(Debug, thiserror::Error)]
pub(crate) enum HelloError {
    #[error(transparent)]
    Refused(#[from] HandshakeError),
    /// The connection failed, or we could not create our nonce or proof.
    #[error("the hello broke off")]
    Io(#[from] io::Error),
}

fn encode(tag: &NetworkTag, nonce: &[u8; NONCE_BYTES]) -> Vec<u8> {
    let mut bytes = Vec::with_capacity(HELLO_BYTES);
    bytes.extend_from_slice(&tag.newest.to_le_bytes());
    bytes.extend_from_slice(&tag.network.to_le_bytes());
    bytes.extend_from_slice(&tag.genesis);
    bytes.extend_from_slice(nonce);
    bytes.extend_from_slice(&tag.oldest.to_le_bytes());
    bytes
}

fn decode(bytes: &[u8; HELLO_BYTES]) -> (NetworkTag, [u8; NONCE_BYTES]) {
    // The fields have fixed sizes that add up to `HELLO_BYTES`, so the fallback is never used.
    fn part<const N: usize>(bytes: &[u8], at: usize) -> [u8; N] {
        bytes.get(at..).and_then(|rest| rest.first_chunk()).copied().unwrap_or([0; N])
    }
    let tag = NetworkTag {
        oldest: u16::from_le_bytes(part(bytes, 38 + NONCE_BYTES)),
        newest: u16::from_le_bytes(part(bytes, 0)),
        network: u32::from_le_bytes(part(bytes, 2)),
        genesis: part(bytes, 6),
    };
    (tag, part(bytes, 38))
}

/// Exchanges hellos and proofs with `peer`, and returns its role and the common wire version.
pub(crate) async fn exchange<T: AsyncRead + AsyncWrite + Unpin>(
    io: &mut T,
    ours: &NetworkTag,
    admission: &dyn Admission,
    local: PeerId,
    peer: PeerId,
) -> Result<Greeted, HelloError> {
    let mut nonce = [0; NONCE_BYTES];
    getrandom::fill(&mut nonce).map_err(|error| io::Error::other(error.to_string()))?;
    io.write_all(&encode(ours, &nonce)).await?;
    io.flush().await?;
    let mut bytes = [0; HELLO_BYTES];
    io.read_exact(&mut bytes).await?;
    let (theirs, their_nonce) = decode(&bytes);
    let ours = *ours;
    if (theirs.network, theirs.genesis) != (ours.network, ours.genesis) {
        return Err(HandshakeError::OtherNetwork { theirs, ours }.into());
    }
    let version =
        ours.common_version(&theirs).ok_or(HandshakeError::OtherVersion { theirs, ours })?;
    let proof =
        admission.introduce(&Challenge { speaker: local, listener: peer, nonce: their_nonce });
    let length = u16::try_from(proof.len()).ok().filter(|_| proof.len() <= PROOF_BYTES_MAX);
    let length = length.ok_or_else(|| io::Error::other("our own proof is too long"))?;
    io.write_all(&[&length.to_le_bytes()[..], &proof].concat()).await?;
    io.flush().await?;
    let mut length = [0; 2];
    io.read_exact(&mut length).await?;
    let length = usize::from(u16::from_le_bytes(length));
    if length > PROOF_BYTES_MAX {
        return Err(HandshakeError::Proof(format!(
            "it has {length} bytes, at most {PROOF_BYTES_MAX} are read"
        ))
        .into());
    }
    let mut proof = vec![0; length];
    io.read_exact(&mut proof).await?;
    let challenge = Challenge { speaker: peer, listener: local, nonce };
    let role = admission.judge(&challenge, &proof).map_err(HandshakeError::Proof)?;
    Ok(Greeted { role, version })
}

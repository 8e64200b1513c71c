//! Proofs of the global state, and of changes of committees.

use crate::describe::dto;
use crate::wire::{Decimal, HexBytes, ShardWord};

dto! {
    /// Request of `smt_getGlobalProof`.
    params GlobalProofQuery {
    } optional {
        /// Whether to send the proven headers as well.
        headers: bool,
    }
}

dto! {
    /// Reply of `smt_getGlobalProof`: the newest proof this node has.
    reply GlobalProof {
        /// Number of the proof; 0 is the proof of the genesis.
        number: Decimal<u64>,
        /// Smallest shard epoch of the proven cut.
        epoch: Decimal<u64>,
        /// A proof file of 325 bytes. `smt-node light verify` needs only this and the genesis hash. It can tell the proof's date only if the
        /// byte 4 and all `headers` are appended.
        bundle: HexBytes,
    } optional {
        /// The headers of the proven cut, in shard order, without signatures. The next proof starts from them.
        headers: Vec<HexBytes>,
    }
}

dto! {
    /// Request of `smt_submitGlobalProof`.
    params SubmitGlobalProof {
        /// State and proof.
        bundle: HexBytes,
        /// The headers of the proven cut, in shard order, without signatures.
        headers: Vec<HexBytes>,
    }
}

dto! {
    /// Reply of `smt_submitGlobalProof`.
    reply TakenGlobalProof {
        /// Whether this is now the node's newest proof. If not, it takes no shard forward from the node's proof, or takes one back.
        newest: bool,
    }
}

dto! {
    /// Reply of `smt_getPaymentProof`.
    reply PaymentProof {
        /// Number of the proof; 0 is the proof of the genesis.
        number: Decimal<u64>,
        /// Epoch of the cut of the payer's shard that has the payment.
        epoch: Decimal<u64>,
        /// The newest global proof with this payment's path from the proven root, at most 4 KB: a file for `smt-node light verify`.
        light: HexBytes,
    }
}

dto! {
    /// Request of `smt_getLink`.
    checked LinkQuery {
        /// The shard.
        shard: ShardWord,
        /// The shard's epoch in the earlier proof file.
        from: Decimal<u64>,
        /// Its epoch in the later one; at least `from`.
        to: Decimal<u64>,
    }
}

dto! {
    /// Reply of `smt_getLink`.
    reply Link {
        /// The link. Insert it into the later file after the first 325 bytes, for `smt-node light verify --after`. Empty if
        /// both epochs are the same.
        link: HexBytes,
    }
}

dto! {
    /// Request of `smt_getHandOvers`.
    params HandOversQuery {
        /// The shard.
        shard: ShardWord,
    }
}

dto! {
    /// Reply of `smt_getHandOvers`.
    reply HandOvers {
        /// The canonical hand-overs from genesis on, oldest first; none if the committee of genesis still serves.
        hand_overs: Vec<HexBytes>,
    }
}

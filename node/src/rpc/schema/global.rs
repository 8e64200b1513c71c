//! Proofs of the global state, and of changes of committees.

use crate::rpc::describe::dto;
use crate::rpc::wire::{Decimal, HexBytes, ShardWord};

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
        /// A proof file of 325 bytes. `smt-node light verify` needs only this and the genesis hash.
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
        /// Whether this is now the node's newest proof. If not, it already has a newer one.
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

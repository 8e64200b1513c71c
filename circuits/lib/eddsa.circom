pragma circom 2.1.6;

include "babyjub.circom";
include "poseidon.circom";

// Verification of EdDSA signatures on the BabyJubJub curve, with Poseidon as the hash. `Quorum`
// (quorum.circom) uses it for the replicas' signatures on snapshot headers.
//
// The curve's group has order 8 l for a prime l, and the point B8 generates the subgroup of order
// l. O1 and O2 are the compiler's optimisation levels.

// Checks that (R, s) is a valid signature of `message` under the public key A:
//
// 1. A is on the curve, and 8 A is not the identity.
// 2. s < l.
// 3. s B8 = R + 8 e A, where the challenge e is Poseidon(R, A, message), read as an integer below
//    the field's modulus.
//
// A is (ax, ay) and R is (rx, ry). All inputs can be any field elements. If `enabled` is 0, check 3
// is skipped and R is arbitrary, but checks 1 and 2 still apply. Any other value enables all three.
//
// The node's `JubPublicKey::verify` gives the same verdict for a key and an R in canonical
// compressed form. The only exceptions are 60 values of e that `MinusKeyTimesOdd` rejects.
//
// Soundness: the circuit computes R' = s B8 - 8 e A, and compares both coordinates with R. So an
// accepted R is on the curve, and neither R nor s has a second encoding. To compute R', let
// P = 4 A, which has order l or 2 l. Then 8 e A = (2 e + 1) P - P, so
// R' = (s B8 + P) - (2 e + 1) P. Both additions use a formula that is valid for all points.
//
// Constraints: 2,835 at O1, 2,832 at O2.
template EdDSAPoseidon() {
    signal input enabled;
    signal input ax;
    signal input ay;
    signal input rx;
    signal input ry;
    signal input s;
    signal input message;

    component challenge = Poseidon(5);
    challenge.in[0] <== rx;
    challenge.in[1] <== ry;
    challenge.in[2] <== ax;
    challenge.in[3] <== ay;
    challenge.in[4] <== message;

    component key = KeyTimesFour();
    key.ax <== ax;
    key.ay <== ay;
    component base = BaseTimes();
    base.scalar <== s;
    component chain = MinusKeyTimesOdd();
    chain.challenge <== challenge.out;
    chain.u <== key.u;
    chain.v <== key.v;

    component one = EdwardsAdd();
    one.x1 <== base.x;
    one.y1 <== base.y;
    one.x2 <== key.x;
    one.y2 <== key.y;
    component two = EdwardsAdd();
    two.x1 <== one.x;
    two.y1 <== one.y;
    two.x2 <== chain.x;
    two.y2 <== chain.y;
    enabled * (two.x - rx) === 0;
    enabled * (two.y - ry) === 0;
}

#!/bin/sh
# `npm run keys`: makes new keys for the circuit, and the ballot that the unit tests cast. Takes a
# few minutes. The person who runs this could keep the randomness and forge ballots, so for a real
# vote, let several people contribute in both phases.
set -eu
work=$(mktemp -d)
trap 'rm -r "$work"' EXIT

# snarkjs adds the system's randomness to the text of -e.
snarkjs powersoftau new bn128 11 "$work/0.ptau"
snarkjs powersoftau contribute "$work/0.ptau" "$work/1.ptau" -e=vote
echo "Preparing the second phase, which takes longest."
snarkjs powersoftau prepare phase2 "$work/1.ptau" "$work/2.ptau"
snarkjs groth16 setup web/dist/vote.r1cs "$work/2.ptau" "$work/0.zkey"
snarkjs zkey contribute "$work/0.zkey" web/vote.zkey -e=vote
snarkjs zkey export verificationkey web/vote.zkey circuit/verification_key.json
snarkjs groth16 fullprove circuit/input.json web/dist/vote_js/vote.wasm web/vote.zkey \
  circuit/proof.json circuit/public.json

pragma circom 2.1.6;

// Replaces lib/proof.circom in tests, so that Step and Join compile in seconds. Anybody can make such a "proof". The tests
// hand in only those that an accepted witness has earned.

function proofHints() {
    return 2;
}

// hint: the proven claim, and that claim plus the key's hash. (The compiler would remove an input that only equals another.)
template Proof() {
    signal input claim;
    signal input skip;
    signal input hint[proofHints()];
    signal output keyHash;
    (1 - skip) * (claim - hint[0]) === 0;
    keyHash <== hint[1] - hint[0];
}

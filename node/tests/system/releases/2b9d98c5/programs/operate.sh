#!/usr/bin/env bash
# Follows the book's pages for operators and auditors. Its arguments are an endpoint and the folder
# of the network's archive. Its own node uses the endpoint's address, with ports 19450 and 19451.
set -Eeuo pipefail
trap 'echo "line $LINENO has failed" >&2' ERR

genesis=1569089fb0ba44370f20481e5f5b5d03104ef91650e6337dca6cb379c18528ac
shop=smtdev12f56484lkg4ul9jklje9zr70tgvgvlxmhfnguw3ssnrhtu4094asxvxn3x
payment=544deaab679ffe6805a9b2330c0b1d81bd3a9959ded2ed09b49e5142d205db4e
url=$1 archive=$2
host=${url#http://} host=${host%:*}
export SMT_WALLET_DIR=wallet

eventually() {
  for _ in $(seq 600); do
    "$@" && return
    sleep 0.2
  done
  return 1
}

# An auditor reads the archive.
pinned=(--genesis-hash "$genesis")
# The day of the recording ends with the first epoch that the node seals after its start.
eventually smt-node archive export credits "$archive" --shard 0 --to 2020-01-01 "${pinned[@]}"
smt-node archive verify "$archive" --shard 0 "${pinned[@]}"
smt-node archive export payments "$archive" --shard 0 --out payments.csv "${pinned[@]}"
grep -q "$payment,.*,$shop,14,1,746561," payments.csv
SMT_GENESIS_HASH=$genesis smt-node archive export events "$archive" --shard 0 --format jsonl \
  --from 2020-01-01 --to 2020-01-01 | grep welcome
smt-node archive receipt "$archive" $payment --shard 0 --out tea.receipt "${pinned[@]}"
smt-node verify tea.receipt --genesis "$archive/genesis.bin" "${pinned[@]}" --json | grep $shop
days=(--from 2020-01-01 --to 2020-01-01)
smt-node archive statement "$archive" $shop "${days[@]}" --out statement "${pinned[@]}"
smt-node archive verify-statement statement --account $shop "${days[@]}" "${pinned[@]}" --csv |
  grep $payment
smt-node archive prune "$archive" --shard 0 --before 2020-01-01 "${pinned[@]}"

# A volunteer joins with a follower.
smt-node init --state follower
smt-node join "$url" "${pinned[@]}" --state follower --follow 0 --retain-epochs 1000 \
  --disk-reserve-mib 64 --rpc "$host:19451" --listen "/ip4/$host/tcp/19450" &>follower.log &
follower=$!
trap 'kill $follower 2>/dev/null || true' EXIT
eventually smt-node status --state follower
smt-node status --state follower --peers --json | grep wire_version
smt-node log-level debug --state follower
smt-node wallet balance $shop --rpc "http://$host:19451" --json | grep $shop
kill $follower
wait $follower

# Its store is checked, pruned and exported.
store=(--state follower --genesis genesis.bin)
smt-node db check "${store[@]}"
smt-node db prune "${store[@]}" --retain-epochs 64
smt-node db export snapshot "${store[@]}" --shard 0
smt-node db import snapshot --state imported --genesis genesis.bin --follow 0
smt-node db check --state imported --genesis genesis.bin --json | grep '"sound":true'
smt-node genesis export "${store[@]}" --out exports
compgen -G 'exports/*.export'
smt-node seat request --genesis genesis.bin --seat 0-2 --out 0-2b.key
test -s 0-2b.request

# Four operators found a test network, and prepare its nodes and pages.
port=9400
for name in ada bob eve joe; do
  smt-node genesis operator $name --address "$host:$((port += 2))" --seats 1
done
faucet=$(smt-node faucet --new faucet.key | grep -o 'smttest1[a-z0-9]*')
cat >aurora.toml <<END
name = "aurora"
kind = "test"
shards = 1
replicas = 4
epoch_ms = 500
currency = "GOLD:6"
operators = ["ada.operator", "bob.operator", "eve.operator", "joe.operator"]
faucet = { account = "$faucet", balance = 1_000_000_000_000 }
END
hash=$(smt-node genesis build aurora.toml --out net | grep -Eo '[0-9a-f]{64}' | sed -n 1p)
smt-node genesis build aurora.toml --out again --genesis-hash "$hash"
cmp net/genesis.bin again/genesis.bin
smt-node genesis show net | grep "$hash"
smt-node init --first-start --state state/ada-1
SMT_RPC_ALLOWED_ORIGINS='*' SMT_WIRE_VERSION_MAX=1 smt-node config --genesis net/genesis.bin \
  --address-book net/network.toml --keys keys/ada-1.key --state state/ada-1 --retain-bytes 12GiB \
  --archive archive | grep keys/ada-1.key
smt-node explorer pages --wallet --endpoint "$url" --genesis-hash "$hash"
grep -q "$hash" pages/index.html
smt-node genesis --out net1 --shards 3 --replicas 3 --seed 1
test -s net1/keys/2-2.key
smt-node completions bash | grep -c wallet

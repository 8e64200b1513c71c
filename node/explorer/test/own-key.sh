#!/usr/bin/env bash
# Prints own-key.json: the genesis and a proof of a test network that has its own key. Run it when
# the format of either changes. It takes a few minutes.
#
#   own-key.sh PROGRAM CIRCUITS    both paths must be absolute
set -euo pipefail
node=$1 url=http://127.0.0.1:9461 folder=$(mktemp -d)
trap 'jobs -p | xargs -r kill; wait; rm -rf "$folder"' EXIT
cd "$folder"
ln -s "$2"/step-3-3-2.{r1cs,wasm} .
account=$("$node" faucet --new faucet.key | grep -om1 'smttest1[a-z0-9]*')
cat >net.toml <<END
name = "net"
kind = "test"
shards = 3
replicas = 3
operators = ["ada.operator"]
verifying_key = "proof.vk"
faucet = { account = "$account", balance = 1_000_000_000_000 }
END
{
  "$node" genesis operator ada --address 127.0.0.1:9460 --seats 9
  "$node" zk setup --replicas 3 --circuits . --out proof.vk
  "$node" genesis build net.toml --out net
  for key in keys/*.key; do
    "$node" init --first-start --state "state-${key#keys/}"
    "$node" run --genesis net/genesis.bin --address-book net/network.toml --keys "$key" \
      --retain-bytes 20GiB --state "state-${key#keys/}" &
  done
  curl -s --retry 20 --retry-connrefused --output /dev/null "$url"
  "$node" prove --rpc "$url" --circuits . --count 1
} >&2
ask() { curl -s "$url" --data "{\"jsonrpc\":\"2.0\",\"id\":1,\"method\":\"$1\",\"params\":$2}"; }
printf '{\n"smt_getGenesis": %s,\n"smt_getGlobalProof": %s\n}\n' \
  "$(ask smt_getGenesis '{}')" "$(ask smt_getGlobalProof '{}')"

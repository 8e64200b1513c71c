#!/usr/bin/env bash
# Restarts the running network of compose.yml with its money and its history, as its three operators
# would (docs/operate/restart.md). Repeat the command if it is interrupted.
#
#   compose-restart.sh SHARDS
set -euo pipefail
shards=${1:?give the number of shards, such as 3 or 9}
compose=${COMPOSE:-docker compose -p smt}
operators=(ada bob eve)
inside() { $compose exec -T "$1" bash -ec "$2"; }

old=$(inside faucet 'readlink /net/current')
new=$((old + 1))
for name in "${operators[@]}"; do
  inside "$name" "
    test -e /state/$new || smt-node genesis operator $name --address $name:9400 --seats $shards --out /state/$new
    mkdir -p /net/$new && cp /state/$new/$name.operator /net/$new"
done
inside faucet "
  sed 's/^shards = .*/shards = $shards/; s/, balance = [0-9_]*//' /net/description.toml >/net/$new/description.toml
  printf '[restart]\ncontinues = \"%s\"\n' \$(smt-node genesis show /net/$old | awk 'NR == 1 { print \$2 }') >>/net/$new/description.toml"

restart() {
  inside "$1" "smt-node restart /net/$new/description.toml --genesis /net/$old/genesis.bin \
    --state /state/$old/state/* --operator $1 --dir /state/$new ${2:+--confirm $2}"
}
plan=$(restart ada | tee /dev/stderr | awk 'END { print $NF }')
jobs=()
for name in "${operators[@]}"; do
  restart "$name" "$plan" >/dev/null &
  jobs+=($!)
done
for job in "${jobs[@]}"; do wait "$job"; done

inside ada "cp -r /state/$new/net/. /net/$new && ln -sfn $new /net/current"
$compose restart "${operators[@]}" faucet
inside faucet 'smt-node genesis show /net/current | sed -n 1p'

#!/usr/bin/env bash
# Follows the book's pages on the wallet, programs, gas and private payments. Its argument is an
# endpoint. It reads only --json and exit codes, because wordings may change.
set -Eeuo pipefail
trap 'echo "line $LINENO has failed" >&2' ERR

genesis=1569089fb0ba44370f20481e5f5b5d03104ef91650e6337dca6cb379c18528ac
kiosk=smtdev18tgltwy3292f2qtscxzxrvktktzjuzj8d6h2k6h73ul8h8jdx3xsycvx2w
url=$1

# field NAME…: prints that field of the JSON on standard input. A number selects from a list.
field() {
  python3 -c '
import json, sys
value = json.loads(sys.stdin.readline())
for name in sys.argv[1:]:
    value = value[int(name) if name.lstrip("-").isdigit() else name]
print(value if isinstance(value, str) else json.dumps(value))' "$@"
}

is() { [[ "$1" == "$2" ]] || { echo "expected $2, not $1" >&2; return 1; }; }

# fails CODE KIND COMMAND…
fails() {
  local status=0 printed
  printed=$(trap - ERR; "${@:3}" --json) || status=$?
  is "$status" "$1"
  grep -q "\"$2\"" <<<"$printed"
}

balance() { smt-node wallet balance "$1" --json | field accounts 0 balance; }

export SMT_WALLET_DIR=wallet SMT_PASSPHRASE_FILE=pass
(umask 077; echo 'correct horse battery staple' >pass)

# Networks and keys.
smt-node network add recorded "$url" --genesis-hash $genesis
smt-node network use recorded
is "$(smt-node wallet genesis --out fetched.bin --json | field genesis_hash)" $genesis
cmp fetched.bin genesis.bin
smt-node genesis show genesis.bin | grep $genesis
smt-node status --rpc "$url" --seats
alice=$(smt-node wallet new --name alice --shard 0 --json | field address)
bob=$(smt-node wallet new --name bob --shard 2 --phrase-out bob.phrase --json | field address)
smt-node wallet list --json | grep "$alice"
recovered=$(smt-node wallet recover --wallet-dir other --name bob --phrase-file bob.phrase \
  --kind development --json | field address)
is "$recovered" "$bob"
smt-node wallet faucet alice --amount 5000000 --timeout 120
is "$(balance alice)" 5000000

# Payments.
id=$(smt-node wallet new-id)
send=(smt-node wallet send --from alice --to bob --memo tea --wait credited --timeout 120)
paid=$("${send[@]}" --amount 250 --id "$id" --json | field id)
is "$("${send[@]}" --amount 250 --id "$id" --json | field id)" "$paid"
fails 1 id_mismatch "${send[@]}" --amount 251 --id "$id"
fails 1 already_paid smt-node wallet cancel "$id" --from alice
unwanted=$(smt-node wallet new-id)
smt-node wallet cancel "$unwanted" --from alice
fails 1 cancelled "${send[@]}" --amount 5 --id "$unwanted"
smt-node wallet cancel --revoke "$(smt-node wallet new-id)" --from alice
smt-node wallet sign --from alice --to "$bob" --amount 30 --seq 3 --out payment.hex
smt-node wallet submit payment.hex --wait credited --timeout 120 --network recorded
is "$(balance alice)" $((5000000 - 251 - 2 - 31))
is "$(smt-node wallet open alice --json | field requests)" '[]'
smt-node wallet history alice --json | field entries | grep "$paid"
smt-node wallet receipt "$paid" --out receipt.bin
verified=$(smt-node verify receipt.bin --genesis genesis.bin --genesis-hash $genesis --json)
is "$(field amount <<<"$verified")" 250
LC_ALL=C sed s/tea/gin/ receipt.bin >forged.bin
fails 1 receipt_refused smt-node verify forged.bin --genesis genesis.bin
smt-node verify paid.receipt --json | grep $kiosk

# Objects.
by_alice() { smt-node object "$@" --from alice --yes; }
answer() { by_alice call "$@" --json | field answer; }
is "$(answer $kiosk latest 10 | field 0 text)" welcome
smt-node object new project
cp kiosk.rs project/src/lib.rs
smt-node object build project --out built.wasm
own=$(by_alice publish kiosk.wasm Shell --json | field object)
id=$(smt-node wallet new-id)
is "$(answer "$own" add 5 --id "$id")" 5
is "$(answer "$own" add 5 --id "$id")" 5
is "$(answer "$own" add 1 --simulate)" 6
is "$(answer "$own" total --confirmed)" 5
fails 1 too_long by_alice call "$own" post "$(printf '%0600d' 0)"
ordinal=$(by_alice call "$own" post hello --json | field ordinal)
is "$(smt-node object logs "$own" --since "$ordinal" --once --json | field events 0 name)" posted
(($(smt-node object replay "$own" "$ordinal" --json | field fuel) > 0))
is "$(answer "$own" plan sweep null)" 1
is "$(answer "$own" jobs '{"limit":20}' | field items 0 name)" sweep
smt-node object state "$own" jobs --json | grep sweep
is "$(answer "$own" buy 7 --pay 700)" 8
tip=$(smt-node wallet send --from alice --to "$own" --amount 30 --memo tip --json | field id)
smt-node wallet receipt "$tip" --outcome --out tip.receipt
smt-node verify tip.receipt
by_alice fund "$own" --gas-money 500 --units 100
by_alice rates "$own" --guests 10000000
is "$(smt-node object show "$own" --json | field object owner)" "$alice"

# The module of this commit's SDK continues with the state that the recorded one has written.
by_alice publish built.wasm --upgrade "$own"
is "$(answer "$own" latest 10 | field 0 text)" hello
is "$(answer "$own" job_named sweep)" 1
is "$(answer "$own" add 1 --own-gas)" 6
branch=$(answer "$own" open_branch Branch | field 0)
by_alice call "$own" ship "$branch" 1
is "$(answer "$branch" total --confirmed)" 6
by_alice call "$branch" shut --own-gas
fails 1 unknown_object smt-node object show "$branch"
spare=$(by_alice publish built.wasm Spare --json | field object)
by_alice remove "$spare"
fails 1 unknown_object smt-node object show "$spare"
smt-node object client "$own" --language program --out clients
test -s clients/kiosk_client.rs
by_alice release "$own" --gas
by_alice hand-over "$own" "$bob"
is "$(smt-node object show "$own" --json | field object owner)" "$bob"
by_alice call table put "$alice" red --own-gas
is "$(answer table get "$alice")" red

# Private payments.
smt-node wallet pool --json | grep smtdev1
smt-node wallet shield --from alice --amount 1000 --timeout 120
smt-node wallet send --from alice --to "$(smt-node wallet private-address bob)" --amount 250 \
  --memo lunch --timeout 120
smt-node wallet viewing-key bob --out bob.view
is "$(smt-node wallet history --private --viewing-key bob.view --json | field entries 0 amount)" 250
is "$(smt-node wallet balance --private bob --json | field balance)" 250
smt-node wallet unshield --from bob --to "$alice" --amount 200 --timeout 120
(($(smt-node wallet balance --private bob --json | field balance) <= 50))

smt-node network remove recorded

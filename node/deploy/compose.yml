# A test network of three shards on one machine. Load or build the image smt-node, then run these
# commands in this folder. The first one permits the replicas' first start, so run it only once for
# a new network:
#
#   for name in ada bob eve; do for n in 1 2 3; do
#     docker compose run --rm --no-deps $name "smt-node init --first-start --state /state/1/state/$name-$n"
#   done; done
#   docker compose up
#
# It is founded like any other. Each operator has a container with one replica of every shard, and
# keys that never leave its volume. The shared volume 'net' has only public files. Each network has
# a numbered folder in all volumes, and /net/current links to the newest. Clients use the faucet's
# follower at http://127.0.0.1:9401. 'down' keeps the network, 'down --volumes' deletes it.
name: smt

x-node: &node
  image: ${IMAGE:-smt-node}
  pull_policy: never
  entrypoint: [bash, -ec]
  restart: unless-stopped
  stop_grace_period: 10s
  read_only: true
  cap_drop: [ALL]
  security_opt: [no-new-privileges]

x-operator: &operator
  <<: *node
  depends_on: [faucet]
  command:
    - |
      name=$$(uname -n)
      test -e /state/1/$$name.operator || smt-node genesis operator $$name --address $$name:9400 --seats 3 --out /state/1
      test -e /net/current || { cp /state/1/$$name.operator /net/$$name.part && mv /net/$$name.part /net/$$name.operator; }
      until test -e /net/current; do sleep 1; done
      round=$$(readlink /net/current)
      trap 'kill $$(jobs -p); wait' EXIT
      trap 'exit 0' TERM
      for n in $$(seq $$(ls /state/$$round/keys | wc -l)); do
        state=/state/$$round/state/$$name-$$n
        SMT_RPC_ADDR=0.0.0.0:$$((9399 + 2 * n)) SMT_ARCHIVE=$${KEEPS_ARCHIVE:+$$state/archive} \
          smt-node run --genesis /net/$$round/genesis.bin --address-book /net/$$round/network.toml \
          --keys /state/$$round/keys/$$name-$$n.key --state $$state --retain-bytes 1GiB &
      done
      wait -n

services:
  # At its first start it is also the coordinator.
  faucet:
    <<: *node
    command:
      - |
        test -e /state/faucet.key || smt-node faucet --new /state/faucet.key
        if ! test -e /net/current; then
          cd /net
          for name in ada bob eve; do until test -e $$name.operator; do sleep 1; done; done
          cat >description.toml <<END
        name = "compose"
        kind = "test"
        shards = 3
        replicas = 3
        operators = ["ada.operator", "bob.operator", "eve.operator"]
        faucet = { account = "$$(smt-node faucet /state/faucet.key | grep -o 'smttest1[a-z0-9]*')", balance = 1_000_000_000_000 }
        END
          smt-node genesis build description.toml --out 1
          ln -s 1 current
        fi
        round=$$(readlink /net/current)
        exec smt-node run --genesis /net/$$round/genesis.bin --address-book /net/$$round/network.toml \
          --faucet-key /state/faucet.key --state /state/$$round --retain-bytes 1GiB
    ports: ["127.0.0.1:${PORT:-9401}:9401"]
    volumes: ["net:/net", "faucet:/state"]
  ada:
    <<: *operator
    hostname: ada
    environment: {KEEPS_ARCHIVE: "yes"}
    volumes: ["net:/net", "ada:/state"]
  bob:
    <<: *operator
    hostname: bob
    volumes: ["net:/net", "bob:/state"]
  eve:
    <<: *operator
    hostname: eve
    volumes: ["net:/net", "eve:/state"]

volumes:
  net:
  faucet:
  ada:
  bob:
  eve:

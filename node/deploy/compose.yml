# A test network of three shards on one machine. Load or build the image smt-node, then run these
# commands in this folder. The first one permits the replicas' first start, so run it only once for
# a new network:
#
#   for n in $(seq 9); do
#     docker compose run --rm --no-deps replica-$n 'smt-node init --first-start --state /state/node'
#   done
#   docker compose up
#
# It is founded like any other. Each replica is an operator of its own, whose keys never leave its
# volume. The shared volume 'net' has only public files. Clients use the faucet's follower at
# http://127.0.0.1:9401. 'down' keeps the network, 'down --volumes' deletes it.
name: smt

x-node: &node
  image: ${IMAGE:-smt-node}
  pull_policy: never
  entrypoint: [sh, -ec]
  restart: unless-stopped
  stop_grace_period: 10s
  read_only: true
  cap_drop: [ALL]
  security_opt: [no-new-privileges]

x-replica: &replica
  <<: *node
  depends_on: [faucet]
  command:
    - |
      name=$$(uname -n)
      test -e /state/operator/$$name.operator || smt-node genesis operator $$name --address $$name:9400 --out /state/operator
      test -e /net/founded || { cp /state/operator/$$name.operator /net/$$name.part && mv /net/$$name.part /net/$$name.operator; }
      until test -e /net/founded; do sleep 1; done
      exec smt-node run --genesis /net/genesis.bin --address-book /net/network.toml --keys /state/operator/keys/$$name-1.key \
        --state /state/node --retain-bytes 1GiB

services:
  # At its first start it is also the coordinator.
  faucet:
    <<: *node
    command:
      - |
        test -e /state/faucet.key || smt-node faucet new --out /state/faucet.key
        if ! test -e /net/founded; then
          cd /net
          for n in $$(seq 9); do until test -e replica-$$n.operator; do sleep 1; done; done
          cat >description.toml <<END
        name = "compose"
        kind = "test"
        shards = 3
        replicas = 3
        operators = [$$(printf '"%s", ' *.operator)]
        faucet = { account = "$$(smt-node faucet address /state/faucet.key | grep -o 'smttest1[a-z0-9]*')", balance = 1_000_000_000_000 }
        END
          smt-node genesis build description.toml --out .
          touch founded
        fi
        exec smt-node run --genesis /net/genesis.bin --address-book /net/network.toml --faucet-key /state/faucet.key \
          --state /state/node --retain-bytes 1GiB
    ports: ["127.0.0.1:${PORT:-9401}:9401"]
    volumes: ["net:/net", "faucet:/state"]
  replica-1:
    <<: *replica
    hostname: replica-1
    volumes: ["net:/net", "replica-1:/state"]
  replica-2:
    <<: *replica
    hostname: replica-2
    volumes: ["net:/net", "replica-2:/state"]
  replica-3:
    <<: *replica
    hostname: replica-3
    volumes: ["net:/net", "replica-3:/state"]
  replica-4:
    <<: *replica
    hostname: replica-4
    volumes: ["net:/net", "replica-4:/state"]
  replica-5:
    <<: *replica
    hostname: replica-5
    volumes: ["net:/net", "replica-5:/state"]
  replica-6:
    <<: *replica
    hostname: replica-6
    volumes: ["net:/net", "replica-6:/state"]
  replica-7:
    <<: *replica
    hostname: replica-7
    volumes: ["net:/net", "replica-7:/state"]
  replica-8:
    <<: *replica
    hostname: replica-8
    volumes: ["net:/net", "replica-8:/state"]
  replica-9:
    <<: *replica
    hostname: replica-9
    volumes: ["net:/net", "replica-9:/state"]

volumes:
  net:
  faucet:
  replica-1:
  replica-2:
  replica-3:
  replica-4:
  replica-5:
  replica-6:
  replica-7:
  replica-8:
  replica-9:

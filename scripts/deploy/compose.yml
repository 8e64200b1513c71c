# Nine replicas on one machine, to try a network out: 'docker compose -f scripts/deploy/compose.yml up --build'.
# The first container makes genesis, address book and keys, once; all keys follow from the seed and are INSECURE.
# Endpoints: http://127.0.0.1:9401, 9403, … 9417. 'down' keeps the state, 'down --volumes' forgets it.

x-replica: &replica
  image: smt-node
  depends_on: {genesis: {condition: service_completed_successfully}}
  environment: {SMT_GENESIS: /net/genesis.bin, SMT_ADDRESS_BOOK: /net/network.toml, SMT_STATE: /state}
  healthcheck: {test: [CMD, smt-node, status, --state, /state], interval: 10s, start_period: 10s}
  restart: on-failure
  stop_grace_period: 10s

services:
  genesis:
    image: smt-node
    build: {context: ../.., dockerfile: scripts/deploy/Dockerfile}
    entrypoint: [sh, -c]
    command:
      - >-
        test -e /net/genesis.bin || exec smt-node genesis --out /net --shards 3 --replicas 3 --seed 1
        --host 10.77.0.10,10.77.0.11,10.77.0.12,10.77.0.13,10.77.0.14,10.77.0.15,10.77.0.16,10.77.0.17,10.77.0.18
    volumes: [net:/net]
  replica-0-0:
    <<: *replica
    command: [run, --keys, /net/keys/0-0.key]
    networks: {smt: {ipv4_address: 10.77.0.10}}
    ports: ["127.0.0.1:9401:9401"]
    volumes: ["net:/net:ro", "state-0-0:/state"]
  replica-0-1:
    <<: *replica
    command: [run, --keys, /net/keys/0-1.key]
    networks: {smt: {ipv4_address: 10.77.0.11}}
    ports: ["127.0.0.1:9403:9403"]
    volumes: ["net:/net:ro", "state-0-1:/state"]
  replica-0-2:
    <<: *replica
    command: [run, --keys, /net/keys/0-2.key]
    networks: {smt: {ipv4_address: 10.77.0.12}}
    ports: ["127.0.0.1:9405:9405"]
    volumes: ["net:/net:ro", "state-0-2:/state"]
  replica-1-0:
    <<: *replica
    command: [run, --keys, /net/keys/1-0.key]
    networks: {smt: {ipv4_address: 10.77.0.13}}
    ports: ["127.0.0.1:9407:9407"]
    volumes: ["net:/net:ro", "state-1-0:/state"]
  replica-1-1:
    <<: *replica
    command: [run, --keys, /net/keys/1-1.key]
    networks: {smt: {ipv4_address: 10.77.0.14}}
    ports: ["127.0.0.1:9409:9409"]
    volumes: ["net:/net:ro", "state-1-1:/state"]
  replica-1-2:
    <<: *replica
    command: [run, --keys, /net/keys/1-2.key]
    networks: {smt: {ipv4_address: 10.77.0.15}}
    ports: ["127.0.0.1:9411:9411"]
    volumes: ["net:/net:ro", "state-1-2:/state"]
  replica-2-0:
    <<: *replica
    command: [run, --keys, /net/keys/2-0.key]
    networks: {smt: {ipv4_address: 10.77.0.16}}
    ports: ["127.0.0.1:9413:9413"]
    volumes: ["net:/net:ro", "state-2-0:/state"]
  replica-2-1:
    <<: *replica
    command: [run, --keys, /net/keys/2-1.key]
    networks: {smt: {ipv4_address: 10.77.0.17}}
    ports: ["127.0.0.1:9415:9415"]
    volumes: ["net:/net:ro", "state-2-1:/state"]
  replica-2-2:
    <<: *replica
    command: [run, --keys, /net/keys/2-2.key]
    networks: {smt: {ipv4_address: 10.77.0.18}}
    ports: ["127.0.0.1:9417:9417"]
    volumes: ["net:/net:ro", "state-2-2:/state"]

networks:
  smt: {ipam: {config: [{subnet: 10.77.0.0/24}]}}

volumes:
  net:
  state-0-0:
  state-0-1:
  state-0-2:
  state-1-0:
  state-1-1:
  state-1-2:
  state-2-0:
  state-2-1:
  state-2-2:

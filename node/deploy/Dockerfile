# The image of smt-node; docs/operate/deployment.md shows how to run it. In the root of a checkout, this compiles one without circuits:
#
#   docker build -f node/deploy/Dockerfile -t smt-node .
#
#   --build-context program=DIR     takes an unpacked archive instead, or any folder with bin/smt-node and bin/smt-bench
#   --build-arg BASE=IMAGE          another Debian or Ubuntu, at least as new as the system that has compiled the program
#   --target prover --build-context circuits=DIR
#                                   the image for provers, with the proving keys in DIR
ARG BASE=docker.io/library/debian:trixie-slim
ARG BUILDER=docker.io/library/rust:1.100.1-trixie

FROM ${BUILDER} AS build
RUN apt-get update && apt-get install -y --no-install-recommends libclang-dev && rm -rf /var/lib/apt/lists/*
WORKDIR /src
COPY . .
RUN cargo build --release --locked -p smt-node -p smt-bench

FROM scratch AS program
COPY --from=build /src/target/release/smt-node /src/target/release/smt-bench /bin/

# Certificates are for endpoints with https://. A new volume inherits the owner of the folder that it is mounted on.
FROM ${BASE} AS system
RUN apt-get update && apt-get install -y --no-install-recommends ca-certificates libstdc++6 && apt-get clean && rm -rf /var/lib/apt/lists/* \
    && groupadd --gid 900 smt && useradd --system --uid 900 --gid 900 --home-dir /state smt \
    && install -d -o smt -g smt -m 700 /net /state
ENTRYPOINT ["smt-node"]

FROM system AS prover
COPY --from=circuits --chown=900:900 / /circuits/
COPY --from=program / /usr/local/
ENV SMT_CIRCUITS=/circuits
USER 900:900
# It has no state, and as process 1 it would ignore SIGTERM.
STOPSIGNAL SIGKILL
CMD ["prove"]

FROM system AS node
COPY --from=program / /usr/local/
ENV SMT_STATE=/state SMT_RPC_ADDR=0.0.0.0:9401
USER 900:900
EXPOSE 9400 9401
HEALTHCHECK --interval=10s --start-period=60s CMD ["smt-node", "status"]
CMD ["--help"]

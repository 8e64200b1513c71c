# Adds TLS to compose.yml. DOMAIN must resolve to this machine, and ports 80 and 443 must be
# reachable, so that Caddy gets a certificate:
#
#   DOMAIN=node.example.com \
#     docker compose -f node/deploy/compose.yml -f node/deploy/compose.tls.yml up --build
services:
  proxy:
    image: ${PROXY_IMAGE:-docker.io/library/caddy:2}
    environment: {DOMAIN: "${DOMAIN:?set DOMAIN to the name that clients use}", ENDPOINT: "faucet:9401"}
    restart: unless-stopped
    ports: ["${HTTP_PORT:-80}:80", "${HTTPS_PORT:-443}:443"]
    networks:
      front: {ipv4_address: 10.77.0.254}
    volumes: ["./Caddyfile:/etc/caddy/Caddyfile:ro", "certificates:/data"]
  faucet:
    # The node believes X-Forwarded-For only from the proxy's address.
    environment: {SMT_RPC_ALLOWED_HOSTS: "${DOMAIN}", SMT_RPC_PROXIES: 10.77.0.254}
    networks: [default, front]

networks:
  front: {ipam: {config: [{subnet: 10.77.0.0/24}]}}

volumes:
  certificates:

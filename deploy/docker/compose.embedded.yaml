# Runs three cluster peers on one machine, each with an embedded IPFS node. From the repository root:
#
#   echo "CLUSTER_SECRET=$(openssl rand -hex 32)" > .env
#   docker compose --env-file .env -f deploy/docker/compose.embedded.yaml up -d

x-peer: &peer
  image: ${IPFS_CLUSTER_IMAGE:-ipfs-cluster}
  build: ../..
  restart: unless-stopped

# Keep the cluster secret private. Any peer that has the secret can join the cluster and change the pinset.
x-settings: &settings
  CLUSTER_SECRET: ${CLUSTER_SECRET:?set it to 64 hexadecimal digits that all peers share}
  CLUSTER_CRDT_TRUSTEDPEERS: '*'
  # Replace the replicas of a peer that has been down for 10 minutes.
  CLUSTER_DISABLEREPINNING: ${CLUSTER_DISABLEREPINNING:-false}
  CLUSTER_REPAIR_AFTER: ${CLUSTER_REPAIR_AFTER:-10m}
  # Keep the content of removed pins, so that `trash restore` can bring them back.
  CLUSTER_TRASHRETENTION: ${CLUSTER_TRASHRETENTION:-24h}
  IPFS_CLUSTER_EMBEDDED_IPFS: 'true'

services:
  cluster0:
    <<: *peer
    environment:
      <<: *settings
      CLUSTER_PEERNAME: cluster0
      # Listen on all container interfaces. The port is published only on the host's loopback address, and needs a token.
      CLUSTER_RESTAPI_HTTPLISTENMULTIADDRESS: /ip4/0.0.0.0/tcp/9094
      # On this address, the gateway serves only pinned content. See docs/how-to/gateway.md.
      CLUSTER_IPFSNODE_GATEWAYMULTIADDRESS: /ip4/0.0.0.0/tcp/8080
      CLUSTER_IPFSNODE_GATEWAY_HOSTS: ${GATEWAY_HOSTS:-}
    ports: ['127.0.0.1:9094:9094', '${GATEWAY_ADDRESS:-127.0.0.1:8080}:8080']
    volumes: ['cluster0:/data/ipfs-cluster']
  cluster1:
    <<: *peer
    environment:
      <<: *settings
      CLUSTER_PEERNAME: cluster1
    volumes: ['cluster1:/data/ipfs-cluster']
  cluster2:
    <<: *peer
    environment:
      <<: *settings
      CLUSTER_PEERNAME: cluster2
    volumes: ['cluster2:/data/ipfs-cluster']

volumes:
  cluster0:
  cluster1:
  cluster2:

# Runs three cluster peers on one machine, each with its own Kubo node:
#
#   echo "CLUSTER_SECRET=$(openssl rand -hex 32)" > .env
#   docker compose up -d
#   docker compose exec cluster0 ipfs-cluster-ctl peers ls
#
# To run without Kubo, use deploy/docker/compose.embedded.yaml. See docs/how-to/containers.md for details.

x-peer: &peer
  image: ${IPFS_CLUSTER_IMAGE:-ipfs-cluster}
  build: .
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

x-kubo: &kubo
  image: ${KUBO_IMAGE:-ipfs/kubo:v0.43.2}
  restart: unless-stopped
  # By default, Kubo does not sync its blocks, and a power cut empties the newest ones. The image runs the scripts in
  # /container-init.d before each start, so this setting also reaches an existing volume.
  entrypoint: [sh, -ec]
  command:
    - |
      echo "sed -i '/\"sync\":/s/false/true/' /data/ipfs/config" > /container-init.d/sync-blocks.sh
      exec start_ipfs daemon --migrate=true --agent-version-suffix=docker

services:
  cluster0:
    <<: *peer
    depends_on: [ipfs0]
    environment:
      <<: *settings
      CLUSTER_PEERNAME: cluster0
      CLUSTER_IPFSHTTP_NODEMULTIADDRESS: /dns4/ipfs0/tcp/5001
      # Listen on all container interfaces. The port is published only on the host's loopback address.
      CLUSTER_RESTAPI_HTTPLISTENMULTIADDRESS: /ip4/0.0.0.0/tcp/9094
    ports: ['127.0.0.1:9094:9094']
    volumes: ['cluster0:/data/ipfs-cluster']
  cluster1:
    <<: *peer
    depends_on: [ipfs1]
    environment:
      <<: *settings
      CLUSTER_PEERNAME: cluster1
      CLUSTER_IPFSHTTP_NODEMULTIADDRESS: /dns4/ipfs1/tcp/5001
    volumes: ['cluster1:/data/ipfs-cluster']
  cluster2:
    <<: *peer
    depends_on: [ipfs2]
    environment:
      <<: *settings
      CLUSTER_PEERNAME: cluster2
      CLUSTER_IPFSHTTP_NODEMULTIADDRESS: /dns4/ipfs2/tcp/5001
    volumes: ['cluster2:/data/ipfs-cluster']

  ipfs0:
    <<: *kubo
    # Uncomment to publish Kubo's gateway. It fetches any CID, so keep it on loopback or set Gateway.NoFetch.
    # ports: ['127.0.0.1:8080:8080']
    volumes: ['ipfs0:/data/ipfs']
  ipfs1:
    <<: *kubo
    volumes: ['ipfs1:/data/ipfs']
  ipfs2:
    <<: *kubo
    volumes: ['ipfs2:/data/ipfs']

volumes:
  cluster0:
  cluster1:
  cluster2:
  ipfs0:
  ipfs1:
  ipfs2:

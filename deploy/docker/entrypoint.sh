#!/bin/sh
# Runs ipfs-cluster-service with the container's arguments. Creates the configuration on the first start.
set -e
if [ -n "$DOCKER_DEBUG" ]; then set -x; fi

# Checks that the top two levels of the volume are writable. A peer that ran as root leaves root-owned files.
# shellcheck disable=SC2016 # another shell expands it
can_write='for file in "$0" "$0"/* "$0"/*/*; do [ ! -e "$file" ] || [ -w "$file" ] || exit 1; done'

if [ "$(id -u)" -eq 0 ]; then
  echo "Changing user to ipfs"
  if ! su-exec ipfs true; then
    echo "Cannot switch to the ipfs user. Start the container with --user 1000:100, or add the SETUID and SETGID capabilities" >&2
    exit 1
  fi
  su-exec ipfs sh -c "$can_write" "$IPFS_CLUSTER_PATH" || chown -R -- ipfs "$IPFS_CLUSTER_PATH"
  exec su-exec ipfs "$0" "$@"
fi

ipfs-cluster-service --version

if [ -e "$IPFS_CLUSTER_PATH/service.json" ]; then
  echo "Found IPFS cluster configuration at $IPFS_CLUSTER_PATH"
else
  echo "Initializing default configuration..."
  case $IPFS_CLUSTER_EMBEDDED_IPFS in
    '' | 0 | false)
      echo "This peer requires a separate IPFS node. To use the embedded node instead, set IPFS_CLUSTER_EMBEDDED_IPFS=true before the first start"
      ipfs-cluster-service init --consensus "$IPFS_CLUSTER_CONSENSUS"
      ;;
    *) ipfs-cluster-service init --consensus "$IPFS_CLUSTER_CONSENSUS" --embedded-ipfs ;;
  esac
fi

exec ipfs-cluster-service "$@"

#!/bin/sh
# Succeeds if the peer responds to GET /health. Reads the REST API address from the environment or service.json.
listen='s/.*"restapi":{[^}]*"http_listen_multiaddress":\[*"\([^"]*\)".*/\1/p'
address=${CLUSTER_RESTAPI_HTTPLISTENMULTIADDRESS:-$(tr -d ' \n' 2>/dev/null <"$IPFS_CLUSTER_PATH/service.json" | sed -n "$listen")}
# Use the first address if there are several.
address=${address%%,*}

# /ip4/HOST/tcp/PORT
IFS=/
# shellcheck disable=SC2086 # word splitting is intended
set -f -- $address
case $2/$4 in
  ip4/tcp | ip6/tcp) ;;
  # Skip the check without a known TCP address, as with a follower, a Unix socket or a remote configuration.
  *) exit 0 ;;
esac
case $3 in
  0.0.0.0) host=127.0.0.1 ;;
  ::) host='[::1]' ;;
  *:*) host="[$3]" ;;
  *) host=$3 ;;
esac
wget -q -T 5 -O /dev/null "http://$host:$5/health" ||
  wget -q -T 5 -O /dev/null --no-check-certificate "https://$host:$5/health"

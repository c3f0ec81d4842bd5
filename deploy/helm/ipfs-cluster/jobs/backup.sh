#!/bin/sh
# Exports the pinset and the records from the first of HOSTS that succeeds, and keeps the newest KEEP backups.
set -eu
if [ -n "${CREDENTIALS-}" ]; then export CLUSTER_CREDENTIALS="${CREDENTIALS%%,*}"; fi
ctl() { ipfs-cluster-ctl --force-http --host "/dns4/$host/tcp/9094" "$@"; }

cd /backup
rm -rf .partial-*
partial=$(mktemp -d .partial-XXXXXX)
for host in $HOSTS; do
  if ctl --timeout 30 health ready && ctl state export --file "$partial/pinset.json" &&
    ctl records export --file "$partial/records.json"; then
    # A peer that has lost its volume and cannot reach the others is ready too.
    if [ ! -s "$partial/pinset.json" ] && [ -n "$(find backup-*/pinset.json -size +0 2>/dev/null)" ]; then
      echo "$host has no pins, unlike an earlier backup. If that is correct, move the earlier backups away" >&2
      continue
    fi
    name=backup-$(date -u +%Y%m%dT%H%M%SZ)
    mv "$partial" "$name"
    sync -f "$name"
    printf '%s\n' backup-*T*Z | sort -r | tail -n "+$((KEEP + 1))" | xargs rm -rf
    wc -l "$name"/*
    exit
  fi
done
echo "The export failed on every peer. Earlier backups are unchanged. Check the errors above" >&2
exit 1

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

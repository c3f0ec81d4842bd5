#!/bin/sh
# Backs up the first of HOSTS that succeeds, and keeps the newest KEEP backups.
set -eu
if [ -n "${CREDENTIALS-}" ]; then export CLUSTER_CREDENTIALS="${CREDENTIALS%%,*}"; fi
ctl() { ipfs-cluster-ctl --force-http --host "/dns4/$host/tcp/9094" "$@"; }
inode() { ls -i latest.json 2>/dev/null || true; }

cd /backup
first=$(inode)
for host in $HOSTS; do
  # "backup export" never replaces latest.json by an empty backup. Status 2 is either a refusal or a backup with warnings.
  status=0
  ctl --timeout 30 health ready && ctl backup export latest.json || status=$?
  if [ "$(inode)" = "$first" ]; then continue; fi
  name=backup-$(date -u +%Y%m%dT%H%M%SZ).json
  cp -p latest.json .partial
  sync .partial
  mv .partial "$name"
  sync .
  printf '%s\n' backup-*T*Z.json | sort -r | tail -n "+$((KEEP + 1))" | xargs rm -f
  echo "$name: $(tail -n 1 "$name")"
  if [ "$status" != 0 ]; then echo "The backup was written, but may be incomplete. Check the warnings above" >&2; fi
  # A failed Job is retried, and each retry would displace an earlier backup.
  exit 0
done
echo "The backup failed on every peer. Earlier backups are unchanged. Check the errors above" >&2
exit 1

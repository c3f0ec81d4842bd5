#!/bin/sh
# Usage: smb-share.sh DIRECTORY MOUNT_POINT
# Serves DIRECTORY/share with Samba, and mounts it at MOUNT_POINT/127.0.0.1/share. Run it in new network and PID
# namespaces. The client uses FUSE, because not every kernel has one.
set -eu
cd "$1"
mkdir share state .smb
cat >smb.conf <<END
[global]
map to guest = Bad User
guest account = root
private dir = $PWD/state
lock directory = $PWD/state
state directory = $PWD/state
cache directory = $PWD/state
pid directory = $PWD/state
ncalrpc dir = $PWD/state/rpc
log file = $PWD/log
interfaces = lo
[share]
path = $PWD/share
guest ok = yes
read only = no
END
printf '%s\n' 'smb_query_browsers false' 'local_charset UTF-8' >client.conf
ip link set lo up
smbd --foreground --no-process-group --configfile smb.conf </dev/null &
until ss --listening --tcp --numeric | grep -q ':445 '; do sleep 0.1; done
HOME=$PWD LC_ALL=C.UTF-8 exec smbnetfs -f -o "config=$PWD/client.conf" "$2"

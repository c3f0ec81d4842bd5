#!/bin/sh
# machine.sh DIRECTORY NAME SHARED [VARIABLE=VALUE]...: a root shell on a simulated machine, which reads standard input. The
# machine starts with the current files of this one and keeps changes in memory until the shell exits. SHARED are further
# directories that it can read, separated by colons. Must be run in new namespaces.
set -e
directory=$1 name=$2 shared=$3
shift 3
mount -t tmpfs tmpfs "$directory"
mkdir "$directory/changed" "$directory/work" "$directory/root"
mount -t overlay overlay -o "lowerdir=/,upperdir=$directory/changed,workdir=$directory/work" "$directory/root"
cd "$directory/root"
for own in tmp root run; do mount -t tmpfs tmpfs "$own"; done
mount -t proc proc proc
mount --rbind /dev dev
IFS=:
for path in $shared; do
  mkdir -p ".$path"
  mount --bind "$path" ".$path"
  mount -o remount,bind,ro ".$path"
done
hostname "$name"
exec chroot . /usr/bin/env -i HOME=/root PATH=/usr/local/bin:/usr/local/sbin:/usr/bin:/usr/sbin:/bin:/sbin "$@" bash

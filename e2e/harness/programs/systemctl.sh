#!/bin/bash
# systemctl [enable|start|stop|restart|daemon-reload] [--now] UNIT...: a mock of systemd. Of a unit, it supports the
# command, the user and the environment. `start` returns when the service is ready (`Type=notify`) or has exited
# (`Type=oneshot`). Called as `journalctl -u UNIT`, it prints the output of a service.
set -e
run=/run/services

if [ "${0##*/}" = journalctl ]; then exec cat "$run/$2.service.log"; fi

setting() { sed -n "s/^$2=//p" "/etc/systemd/system/$1"; }

start() {
  local user state file environment log=$run/$1.log
  user=$(setting "$1" User)
  state=$(setting "$1" StateDirectory)
  file=$(setting "$1" EnvironmentFile)
  install -d -m 1777 "$run"
  if [ -n "$state" ]; then
    state=/var/lib/$state
    install -d -o "${user:-nobody}" -m "$(setting "$1" StateDirectoryMode)" "$state"
  fi
  # Services inherit the environment of process 1, not that of the caller.
  mapfile -d '' environment < /proc/1/environ
  environment+=("STATE_DIRECTORY=$state")
  mapfile -t -O "${#environment[@]}" environment < <(setting "$1" Environment | sed 's|%S|/var/lib|')
  if [ -f "${file#-}" ]; then mapfile -t -O "${#environment[@]}" environment < <(grep -v '^#' "${file#-}"); fi
  local line command="" wrapper="setpriv --reuid=${user:-nobody} --regid=$(id -g "${user:-nobody}") --clear-groups"
  while read -r line; do
    command+="${command:+ && }$wrapper env -i \"\${environment[@]}\" $line"
  done < <(setting "$1" ExecStart | sed 's/%%/%/g')
  if [ "$(setting "$1" Type)" = oneshot ]; then
    eval "$command" > "$log" 2>&1
    return
  fi
  rm -f "$run/$1.ready"
  if [ "$(setting "$1" Type)" != notify ]; then install -m 666 /dev/null "$run/$1.ready"; fi
  environment+=("NOTIFY_SOCKET=$run/$1.ready" "PATH=$run:$PATH")
  printf '#!/bin/sh\ntouch "$NOTIFY_SOCKET"\n' > "$run/systemd-notify"
  chmod +x "$run/systemd-notify"
  eval "exec $command" >> "$log" 2>&1 9>&- &
  echo $! > "$run/$1.pid"
  until [ -e "$run/$1.ready" ]; do
    if ! kill -0 $! 2> /dev/null; then
      echo "Job for $1 failed. See \"journalctl -xeu $1\" for details." >&2
      return 1
    fi
    sleep 0.1
  done
}

stop() {
  local pid
  pid=$(cat "$run/$1.pid" 2> /dev/null) || return 0
  kill "$pid" 2> /dev/null || true
  while kill -0 "$pid" 2> /dev/null; do sleep 0.1; done
}

verb=$1
shift
if [ "$1" = --now ]; then now=true; shift; fi
for unit in "$@"; do
  case $unit in
    *.timer) test -f "/etc/systemd/system/$unit"; continue ;;
    *.service) ;;
    *) unit=$unit.service ;;
  esac
  case $verb in
    enable) if [ -n "$now" ]; then start "$unit"; fi ;;
    disable) if [ -n "$now" ]; then stop "$unit"; fi ;;
    start) start "$unit" ;;
    stop) stop "$unit" ;;
    restart) stop "$unit"; start "$unit" ;;
    *) echo "Unknown command verb $verb." >&2; exit 1 ;;
  esac
done

#!/bin/bash
# Stands in for systemctl on the machines of machines.ts. It starts the scripts in /run/units, which run the
# commands of the real unit. A service that exits is not started again, so that tests notice it.
set -eu
cd /run/units
verb=$1
shift
case "$verb ${1-}" in
  'enable --now') verb=start && shift ;;
  'disable --now') verb=stop && shift ;;
  'daemon-reload ') exit ;;
esac

is_running() { [ -f "$1.pid" ] && kill -0 "$(< "$1.pid")" 2> /dev/null; }
start() {
  is_running "$1" && return
  setsid env -i sh -aef "$1.service" >> "$1.log" 2>&1 < /dev/null &
  echo $! > "$1.pid"
}
stop() {
  is_running "$1" || return 0
  kill "$(< "$1.pid")"
  while is_running "$1"; do sleep 0.1; done
  rm "$1.pid"
}
apply() {
  case $verb in
    enable) ;;
    start | stop) $verb "$1" ;;
    restart) stop "$1" && start "$1" ;;
    try-restart) if is_running "$1"; then stop "$1" && start "$1"; fi ;;
    reload) kill -HUP "$(< "$1.pid")" ;;
    *) echo "Unknown command verb $verb" >&2 && false ;;
  esac
}

[ "$(id -u)" = 0 ]
[ -f /usr/lib/systemd/system/tocsin@.service ] || [ -f /etc/systemd/system/tocsin@.service ]
jobs=()
for pattern in "$@"; do
  for file in ${pattern%.service}.service; do
    ls "$file" > /dev/null
    apply "${file%.service}" &
    jobs+=($!)
  done
done
for job in "${jobs[@]}"; do wait "$job"; done

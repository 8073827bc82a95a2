#!/bin/sh
# Waits until the alertmanagers of a running example have found each other, triggers alerts in Prometheus and in the
# schedulers, kills an alertmanager, and triggers more. Exits with 0 if each alert was notified exactly once.
#   deploy/compose/verify.sh memberlist
set -eu
setup=${1:?"usage: $0 memberlist|redis-standalone|redis-cluster|redis-sentinel|mixed-peers|cells"}
sink=${SINK:-http://localhost:9080}
gateway=${GATEWAY:-http://localhost:3000}
prometheus=${PROMETHEUS:-http://localhost:9090}
compose="docker compose -f $(dirname "$0")/$setup.yml"
kill_one=${KILL_ONE:-"docker kill \$($compose ps -q alertmanager | head -n 1)"}
# After this time, the last replica has had its turn (6 seconds) in this flush and the next (5 seconds later).
settle_seconds=12

fail() {
  echo "FAIL $setup: $*"
  exit 1
}

# Without this check, a broken cluster could pass, because the receivers do not send the same notification twice.
meet() {
  query='(min(alertmanager_cluster_members) == count(up{job="alertmanager"})) > 1'
  tries=60
  until curl -fsS -G "$prometheus/api/v1/query" --data-urlencode "query=$query" | grep -q '"result":\[{'; do
    tries=$((tries - 1))
    [ $tries -gt 0 ] || fail 'the alertmanagers do not see each other'
    sleep 1
  done
}

# The cell that starts first gets all tenants, and the other one takes its share after about 20 seconds. The alerts
# below belong to the default tenant, so it is pinned to the cell that loses an alertmanager.
spread() {
  cells=$gateway/api/v2/tocsin/cells
  tries=90
  until [ "$(curl -fsS "$cells" | grep -o '"cell":"cell-[12]","epoch"' | sort -u | wc -l)" -eq 2 ]; do
    tries=$((tries - 1))
    [ $tries -gt 0 ] || fail 'the tenants are not spread over both cells'
    sleep 1
  done
  until curl -fsS -H 'Content-Type: application/json' -d '{"tenant":"","to":"cell-1"}' "$cells/tenants/move" |
    grep -q '"waitingFor":\[\]'; do
    tries=$((tries - 1))
    [ $tries -gt 0 ] || fail 'the default tenant does not move to cell-1'
    sleep 1
  done
}

# notified RULE ALARM: how often
notified() {
  curl -fsS "$sink/notifications" | grep -o "\"firing\":\[\"$1{alarm=$2}" | wc -l
}

# fire ALARM WHEN
fire() {
  echo "$setup: alarm $1, $2"
  curl -fsS -X POST "$sink/alarm/$1" > /dev/null || fail "no sink at $sink; is the set-up running?"
  for rule in AlarmSeenByPrometheus AlarmSeenByScheduler; do
    tries=60
    while [ "$(notified $rule "$1")" -eq 0 ]; do
      tries=$((tries - 1))
      [ $tries -gt 0 ] || fail "no notification of $rule $2"
      sleep 1
    done
  done
  sleep $settle_seconds
  for rule in AlarmSeenByPrometheus AlarmSeenByScheduler; do
    count=$(notified $rule "$1")
    [ "$count" -eq 1 ] || fail "$((count)) notifications of $rule $2; expected 1"
  done
  curl -fsS "$gateway/api/v2/alerts" | grep -q "\"alarm\":\"$1\"" || fail "the gateway does not show the alert $2"
  curl -fsS "$gateway/api/v1/rules" | grep -q AlarmSeenByScheduler || fail "the gateway does not show the rule $2"
}

meet
[ "$setup" != cells ] || spread
alarm=$(($(date +%s) % 90000 + 10000))
fire $alarm 'with all alertmanagers'
sh -c "$kill_one" > /dev/null
fire $((alarm + 1)) 'with one alertmanager killed'
[ -n "${KILL_ONE:-}" ] || $compose start alertmanager > /dev/null 2>&1
echo "PASS $setup: exactly one notification of each alert, also with an alertmanager killed"

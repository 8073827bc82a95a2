#!/usr/bin/env bash
# Chooses for each rule whether Grafana or Tocsin notifies, while both evaluate it. See
# docs/operations/move-from-grafana.md.
#
# Neither knows what the other has sent, so a rule that moves while it fires is notified again. This script therefore
# moves only quiet rules. It keeps one silence in each system, which lists the rules that the other one notifies.
set -euo pipefail
export LC_ALL=C

target=${1:-}
[[ $target =~ ^(tocsin|grafana|status)$ && ${2:-} =~ ^(--force)?$ ]] || {
  echo "usage: $0 status | tocsin [--force] | grafana [--force]" >&2
  exit 2
}
: "${GRAFANA_URL:?}" "${GRAFANA_TOKEN:?}" "${TOCSIN_URL:?}"
COMMENT='Moving from Grafana'
# The last notification about an alert can come one group_interval after its end. The default is 5 minutes.
watch_seconds=${WATCH_SECONDS:-360}

# call SYSTEM PATH [CURL-FLAG...]
call() {
  local url=$TOCSIN_URL$2 token=${TOCSIN_TOKEN:-}
  if [ "$1" = grafana ]; then url=$GRAFANA_URL${2/#\/api\/v2//api/alertmanager/grafana/api/v2} token=$GRAFANA_TOKEN; fi
  curl -fsS --max-time 60 -H @<(echo "${token:+Authorization: Bearer $token}") "$url" "${@:3}"
}

rules() {
  call "$1" /api/prometheus/grafana/api/v1/rules | jq '[.data.groups[].rules[] | select(.type == "alerting")]'
}

silences() {
  call "$1" /api/v2/silences | jq --arg comment "$COMMENT" 'map(select(.comment == $comment and .status.state != "expired"))'
}

# without LIST OTHER-LIST. Lists have one UID of a rule in each line.
without() {
  comm -23 <(sort -u <<< "$1") <(sort -u <<< "$2") | sed '/^$/d'
}

# silence SYSTEM LIST. The new silence exists before the old one ends.
silence() {
  local old
  old=$(silences "$1" | jq -r '.[].id')
  [ -z "$2" ] || paste -sd '|' <<< "$2" | jq -R --arg comment "$COMMENT" '{
    matchers: [{name: "__alert_rule_uid__", value: ., isRegex: true, isEqual: true}],
    startsAt: (now - 60 | todate), endsAt: (now + 365 * 86400 | todate), createdBy: "switch.sh", comment: $comment
  }' | call "$1" /api/v2/silences -H 'Content-Type: application/json' -d @- > /dev/null
  for id in $old; do call "$1" "/api/v2/silence/$id" -X DELETE > /dev/null; done
}

# Lists the rules that have alerts of which this system notifies, now or during the next minutes.
busy() {
  local end=$((SECONDS + watch_seconds))
  echo "Watching for $watch_seconds seconds which rules fire in $1" >&2
  while :; do
    call "$1" '/api/v2/alerts?silenced=false' | jq -r '.[].labels.__alert_rule_uid__ // empty' || return
    ((SECONDS < end)) || break
    sleep 2
  done
}

in_tocsin=$(silences grafana | jq -r '.[].matchers[0].value | split("|")[]')
if [ "$target" != status ]; then
  [ "$target" = tocsin ] && source=grafana || source=tocsin
  firing='' health='.health != "unknown"'
  [ -n "${2:-}" ] || { firing=$(busy $source) && health='.health == "ok"'; } || exit
  # A rule that the target does not evaluate would notify nobody.
  working=$(rules "$target" | jq -r ".[] | select($health and (.lastEvaluation | startswith(\"0001\") | not)) | .uid // empty")
  moving=$(without "$working" "$firing")
  if [ "$target" = tocsin ]; then in_tocsin=$(without "$in_tocsin"$'\n'"$moving" ''); else in_tocsin=$(without "$in_tocsin" "$moving"); fi
  known=$(rules tocsin | jq -r '.[].uid')
  in_grafana=$(without "$known" "$in_tocsin")
  # The target goes first. If the other call fails, both notify, which is better than neither.
  for system in "$target" $source; do
    if [ "$system" = tocsin ]; then silence tocsin "$in_grafana"; else silence grafana "$in_tocsin"; fi
  done
fi

{ rules grafana && rules tocsin; } | jq -rs --arg in_tocsin "$in_tocsin" '
  def state($rules): $rules | map("\(.state), \(.health)") | first // "missing";
  . as [$grafana, $tocsin]
  | ["NOTIFIED BY", "RULE", "IN GRAFANA", "IN TOCSIN"],
    (add | unique_by(.uid) | sort_by(.name)[] | .uid as $uid | [
      (if $in_tocsin | split("\n") | index([$uid]) then "tocsin" else "grafana" end),
      .name,
      state($grafana | map(select(.uid == $uid))),
      state($tocsin | map(select(.uid == $uid)))
    ])
  | @tsv'

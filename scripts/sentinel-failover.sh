#!/bin/sh
# Replaces the master of Redis or Valkey under Sentinel, without losing a write. It pauses the
# master, lets the replicas catch up, asks a sentinel for the failover, and then demotes the master.
#
#   sh sentinel-failover.sh SENTINEL_HOST:PORT MASTER_NAME
#
# Holdfast's docs/stores/sentinel.md lists the variables, permissions and exit codes.
# Operators copy this file to other machines, so it uses no other file of Holdfast.

MASTER_KEPT=1
BAD_USAGE=2
NEEDS_ATTENTION=3

# The limits are in seconds. The script gives up before the pause ends by itself.
REQUEST_LIMIT=2
CATCH_UP_LIMIT=3
PROMOTION_LIMIT=4
LINK_LIMIT=5
OUTCOME_LIMIT=45
PAUSE_LIMIT=60

# While the script runs, this is the master's repl-ping-replica-period.
NO_PINGS=1000000

warn() { echo "$*" >&2; }

# fail CODE MESSAGE ends the script.
fail() {
  warn "$2"
  exit "$1"
}

start_timer() { start=$(date +%s); }
within() { [ "$(date +%s)" -lt $((start + $1)) ]; }

# request PASSWORD OPTIONS HOST:PORT COMMAND... prints the reply, and fails if that is an error.
request() (
  unset REDISCLI_AUTH VALKEYCLI_AUTH # valkey-cli reads both.
  [ -z "$1" ] || export REDISCLI_AUTH="$1"
  options="$2 -h ${3%:*} -p ${3##*:}"
  shift 3
  # shellcheck disable=SC2086 # one word for each option
  timeout "$REQUEST_LIMIT" "$cli" -e $options "$@"
)
server() { request "${SERVER_PASSWORD-}" "${SERVER_OPTIONS-}" "$@"; }
sentinel() { request "${SENTINEL_PASSWORD-}" "${SENTINEL_OPTIONS-}" "$@"; }

# Each of these asks the address in $1. The grep makes it fail if there is no answer.
master_address() { sentinel "$1" SENTINEL GET-MASTER-ADDR-BY-NAME "$name" | paste -sd : - | grep :; }
master_field() { sentinel "$1" SENTINEL MASTER "$name" | sed -n "/^$2\$/{n;p;}" | grep .; }
setting() { server "$1" CONFIG GET "$2" | sed -n 2p | grep .; }
position() { server "$1" INFO replication | grep -E '^master_repl(id|_offset):'; }

# members REPLICAS|SENTINELS PATTERN prints the addresses of those whose flags do not match.
members() {
  sentinel "$leader" SENTINEL "$1" "$name" | awk -v excluded="$2" '
    NR % 2 { key = $0; next }
    { value[key] = $0 }
    key == "flags" && $0 !~ excluded { print value["ip"] ":" value["port"] }'
}

is_ready() {
  [ "$(master_address "$1")" = "$old" ] &&
    [ "$(master_field "$1" flags)" = master ] &&
    sentinel "$1" INFO sentinel | grep -q ^sentinel_tilt:0
}

# survey reads the group's state. It fails unless the sentinels agree and are idle.
survey() {
  old=$(master_address "$leader") || fail $MASTER_KEPT "$leader names no master"
  failover_timeout=$(master_field "$leader" failover-timeout) || fail $MASTER_KEPT "cannot read the settings of $leader"
  replicas=$(members REPLICAS 'down|disconnected' | grep .) || fail $MASTER_KEPT "$leader names no healthy replica"
  sentinels="$leader $(members SENTINELS down)"
  for s in $sentinels; do
    is_ready "$s" || fail $MASTER_KEPT "$s is not ready for a failover"
  done
  ping_period=$(setting "$old" repl-ping-replica-period) || fail $MASTER_KEPT "cannot read the settings of $old"
  [ "$ping_period" != $NO_PINGS ] ||
    fail $MASTER_KEPT "another run is replacing $old; if it was killed, set repl-ping-replica-period there to 10"
}

# pause_master stops the writes, and the pings to the replicas, since either would force a full copy.
pause_master() {
  server "$old" CONFIG SET repl-ping-replica-period $NO_PINGS &&
    server "$old" CLIENT PAUSE $((PAUSE_LIMIT * 1000)) WRITE &&
    paused=yes &&
    last_position=$(position "$old")
} >/dev/null

await_replicas() {
  for replica in $replicas; do
    until [ "$(position "$replica")" = "$last_position" ]; do
      within $CATCH_UP_LIMIT || fail $MASTER_KEPT "$replica has not caught up"
      sleep 0.1
    done
  done
}

# await_promotion sets $new. It reads the sentinels' state, because the leader's reply may be lost.
await_promotion() {
  while :; do
    running=''
    for s in $sentinels; do
      if flags=$(master_field "$s" flags) && new=$(master_address "$s"); then
        [ "$new" = "$old" ] || return 0
        case $flags in *failover_in_progress*) running=yes && break ;; esac
      elif [ "$s" = "$leader" ]; then
        running=perhaps
      fi
    done
    [ -n "$running" ] || fail $MASTER_KEPT "no replica was promoted; $old stays the master"
    within $OUTCOME_LIMIT || fail $NEEDS_ATTENTION "the outcome is unknown; see which master the sentinels name"
    if ! within $PROMOTION_LIMIT; then
      # Make the sentinel abort, so that it names no other master after the pause.
      aborted=yes
      sentinel "$leader" SENTINEL SET "$name" failover-timeout 1 >/dev/null
    fi
    sleep 0.2
  done
}

demote_master() {
  until server "$old" REPLICAOF "${new%:*}" "${new##*:}" >/dev/null; do
    within $OUTCOME_LIMIT || fail $NEEDS_ATTENTION "$new is the master; stop $old, or make it a replica"
    sleep 0.2
  done
  demoted=yes
}

# await_link fails unless the old master starts to replicate. REPLICAOF does not wait for that.
await_link() {
  start_timer
  until server "$old" INFO replication | grep -q ^master_link_status:up; do
    within $LINK_LIMIT || return
    sleep 0.2
  done
}

# finish CODE restores the settings. It leaves the pause if there may be two masters.
finish() {
  if [ "$1" != $NEEDS_ATTENTION ] && server "$old" CLIENT UNPAUSE; then
    paused=''
  fi
  server "$old" CONFIG SET repl-ping-replica-period "$ping_period"
  [ -z "$aborted" ] || sentinel "$leader" SENTINEL SET "$name" failover-timeout "$failover_timeout"
  if [ -n "$demoted" ]; then
    server "$old" CLIENT KILL TYPE normal
    server "$old" CONFIG REWRITE || warn "$old has not saved its new role"
    await_link || warn "warning: $old does not replicate yet, so writes that need this replica fail; check its masterauth and its log"
  elif [ -n "$paused" ] && [ "$1" = $MASTER_KEPT ]; then
    fail $NEEDS_ATTENTION "$old is still paused; send it CLIENT UNPAUSE, unless the sentinels name another master"
  elif [ -n "$aborted" ] && [ "$1" = $MASTER_KEPT ]; then
    warn "warning: the chosen replica may need a full copy, and until then writes that need it fail"
  fi
} >/dev/null

case "$# $*" in
  "2 "?*:[0-9]*" "?*) ;;
  *) fail $BAD_USAGE "usage: sh $0 SENTINEL_HOST:PORT MASTER_NAME" ;;
esac
leader=$1 name=$2 paused='' aborted='' demoted=''
cli=$(command -v redis-cli || command -v valkey-cli) || fail $MASTER_KEPT "neither redis-cli nor valkey-cli is on the PATH"
survey

# Stopping halfway would leave two masters, or a paused one.
trap '' HUP INT PIPE QUIT TSTP
trap : TERM # Requests would inherit an ignored TERM, with which timeout ends them.
trap 'finish $?' EXIT
warn "replacing $old; this cannot be stopped, and ends within about a minute"

start_timer
pause_master || fail $MASTER_KEPT "cannot pause $old"
await_replicas
sentinel "$leader" SENTINEL FAILOVER "$name" >/dev/null
start_timer
await_promotion
demote_master
echo "$new has replaced $old"

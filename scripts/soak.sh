#!/usr/bin/env bash
# Runs the slow and real-time tests of the named areas, or of all areas. These tests
# need an idle machine, so they run one package at a time.
#
#   [STORE=etcd] [FULL=1] [SOAK_SEED=N] [SHARD=1/4] [RESUME=0] scripts/soak.sh [AREA]...
#
# test/README.md describes the areas and the variables.
set -euo pipefail
source "$(dirname "$0")/common.sh"
source scripts/areas.sh

export STORE=${STORE:-}
IFS=, read -ra stores <<<"$STORE,"
[ -n "$STORE" ] || stores=("${STORES[@]}")
for store in "${stores[@]}"; do
  among "$store" "${STORES[@]}" || die "unknown store \"$store\" in STORE: expected one of ${STORES[*]}, or a list with commas"
done

# selected STORE... reports whether the run includes any of these stores.
selected() {
  local store
  for store in "$@"; do ! among "$store" "${stores[@]}" || return 0; done
  return 1
}

areas=("${stores[@]/%/:240}" promises:900 chaos:510 settings:120 shards:180 drill:1000 cli:660 cron:600 clients:2050 console:360 schedulers:60 examples:30)
! selected kubernetes s3 mongodb || areas+=(kvstore:260)
! selected redlock || areas+=(quorum:100)
! selected sqlite redis postgres mysql || areas+=(fence:120)
! selected postgres mysql || areas+=(fleet:480 failover:300)
[ -n "$STORE" ] || areas+=(core:50 docs:65 deadlock:40 records:100 ticks:410)
computing='kvstore quorum deadlock records ticks'

flags=(-tags soak -p 1 -timeout 1h)
! full || flags+=(-timeout 3h)
many_names_tests='^Test(ManyAwaitedNames|ManyHeldNames|CostOfManyNames|NamesDoNotStay|PermitsThroughLongQueue)'
# The race detector would make this several times slower, like the simulations of kvstore. The gate uses it for a few seeds.
many_seeds_tests='^TestSchedules$'

sql_failover_tests='^Test(SQLFailovers|ReleaseRespectsAStandInOnSQL)'

source scripts/gotest.sh
go build -o "$TMPDIR/soaktests" ./scripts/soaktests

# soak RUNNER [-FLAG=VALUE]... PACKAGE... runs the tests that the tag soak adds or changes, with
# gotest or gotest_race. With FULL=1 it runs the packages' other tests too.
soak() {
  local command=("$1" "${flags[@]}") selection
  shift
  while [[ $1 == -* ]]; do command+=("$1") && shift; done
  if ! full || $only_fixtures; then
    selection=$("$TMPDIR/soaktests" -fixtures="$only_fixtures" "$@") || return
    # shellcheck disable=SC2086 # one word for each argument
    set -- $selection
  fi
  "${command[@]}" "$@"
}

run_area() {
  only_fixtures=false
  case $1 in
    core)
      try_install gcc &&
        soak gotest_race -skip="$many_seeds_tests" . ./test/api ./internal/{task,deadlock,clock,lockerr,storeurl} ./driver/... ./holdfasttest/... ./store/memstore/... &&
        gotest "${flags[@]}" ./test/urls
      ;;
    deadlock) gotest "${flags[@]}" -run "$many_seeds_tests" ./internal/deadlock ;;
    records) soak gotest ./internal/record ;;
    kvstore) soak gotest ./store/kvstore/... && gotest "${flags[@]}" -run '^TestCrowdInVirtualTime$' ./test/crowd ;;
    quorum) soak gotest ./store/quorum/internal/protocol ;; # The simulation has its full size only without the race detector.
    ticks) GOGC=400 gotest "${flags[@]}" -timeout 2h -run '^TestDaemon' ./cmd/holdfast/internal/cron ;;
    promises | chaos | shards) try_install_stores && soak gotest "./test/$1/..." ;;
    drill) try_install_stores haproxy && soak gotest ./test/drill/... ;;
    fleet) try_install "${GATE_TOOLS[@]}" pgbouncer galera-4 && gotest "${flags[@]}" ./test/fleet ;;
    failover) try_install "${GATE_TOOLS[@]}" git pgbouncer && gotest "${flags[@]}" -parallel=3 -run "$sql_failover_tests" ./test/compat ;;
    settings)
      try_install_stores && { ! selected s3 || try_install radosgw; } &&
        gotest "${flags[@]}" ./test/settings ./test/harness/stores && gotest "${flags[@]}" -run '^TestPrinted' ./cmd/holdfast
      ;;
    fence) try_install "${GATE_TOOLS[@]}" pgbouncer && soak gotest_race "$ROOT_MODULE/fence/..." && test_orms "${flags[@]}" ;;
    docs) try_install_stores "${GATE_TOOLS[@]}" systemd-analyze && soak gotest -skip='^TestUnitsRunUnderSystemd$' ./test/docs/... ;; # That is in release-check.sh.
    cli | cron | clients | console | schedulers | examples) test_feature "$1" ;;
    *) STORE=$1 try_install_stores && test_store "$1" ;;
  esac
}

# test_crowd STORE runs eighty clients, which the race detector would make too slow.
test_crowd() {
  gotest "${flags[@]}" -run "^TestCrowdOnServers\$/$1" ./test/crowd
}

# test_store STORE runs the tests in the store's own packages.
test_store() {
  local own=(soak gotest_race -parallel=6)
  case $1 in
    sqlite)
      # Under the race detector, SQLite is too slow for so many locks and waiters.
      soak gotest_race -skip="$many_names_tests" ./store/sqlitestore/... ./test/sqlite/... &&
        gotest "${flags[@]}" -run "$many_names_tests" ./store/sqlitestore/... ./test/sqlite/...
      ;;
    # The proxies and the other versions are in release-check.sh.
    redis)
      "${own[@]}" -skip='^Test(RealProxy|ImitatedProxy|VersionConformance)' ./internal/testutil/{server,redis}test ./store/redisstore/... ./test/redis/... &&
        (cd test/orm && gotest_race "${flags[@]}" ./miniredis)
      ;;
    redlock) "${own[@]}" -parallel=4 "$(unless_full ^TestSimulation)" ./store/quorum/... ;;
    postgres) try_install psql pgbouncer pgpool && "${own[@]}" ./store/{internal/sqlstore,postgresstore}/... ;;
    mysql) try_install galera-4 && "${own[@]}" ./store/mysqlstore/... ;;
    zookeeper) "${own[@]}" ./internal/testutil/zktest ./store/zkstore/... ;;
    etcd) try_install etcdctl && "${own[@]}" ./store/etcdstore/... ;;
    kubernetes) "${own[@]}" ./internal/testutil/k8stest ./store/k8sstore/... && test_crowd "$1" ;;
    s3) try_install radosgw && "${own[@]}" ./store/{internal/httpcall,s3store}/... ;;
    mongodb) "${own[@]}" ./store/mongostore/... && test_crowd "$1" ;;
    *) "${own[@]}" "./store/$1store/..." ;;
  esac
}

# test_feature AREA tests something that is built on the public API, by default on SQLite, Redis
# and one other store. Its tests that take no store from the fixtures use the first two.
test_feature() {
  [ -n "$STORE" ] || full || STORE=sqlite,redis,$(pick "${STORES[@]:2}")
  selected sqlite redis || only_fixtures=true
  try_install_stores || return
  case $1 in
    cli) tools cron && soak gotest -skip='^TestDaemon|^TestPrinted' ./cmd/holdfast/... ;; # These are in cron, ticks and settings.
    cron) tools promtool && gotest "${flags[@]}" -parallel=6 -run '^TestDaemon' ./cmd/holdfast ;;
    clients) try_install git python3 node npm haproxy && soak gotest -parallel=6 ./test/clients ;;
    console)
      tools chromium nginx promtool && soak gotest ./test/console ./console/... &&
        { $only_fixtures || (cd test/browser && gotest "${flags[@]}" ./...); }
      ;;
    schedulers) soak gotest -parallel=12 ./schedule "$ROOT_MODULE/scheduler/..." ./test/gocronlock ;;
    examples) soak gotest ./examples/... ;;
  esac
}

# tools TOOL... installs what only the tests without fixtures need.
tools() { $only_fixtures || try_install redis-server "$@"; }

try_install gcc pgrep # The areas in the background cannot install gcc, because apt-get runs only once at a time.
run_areas soak "$@"

#!/usr/bin/env bash
# Runs the slow and real-time tests of the named areas, or of all areas. These tests
# need an idle machine, so they run one package at a time.
#
#   [FULL=1] [SOAK_SEED=N] [SHARD=1/4] scripts/soak.sh [AREA]...
#
# CONTRIBUTING.md describes the areas and the variables.
set -euo pipefail
source "$(dirname "$0")/common.sh"

# Each area has a rough duration in seconds, which only serves to balance the shards.
durations=(
  core:300 sqlite:240 redis:600 servers:220 quorum:450 postgres:280 mysql:350 zookeeper:320 etcd:360
  kubernetes:160 s3:180 mongodb:430 fence:70 chaos:1000 cli:640 console:170 schedulers:190 docs:55
  packages:130 emulation:550 cases:290 network:210 compat:450 interop:340 bench:90 mutants:400 model:50
  platforms:300 macos:150 promises:850 cron:450 settings:200 shards:260 clients:240
)
areas=("${durations[@]%:*}")
[ $# -gt 0 ] || set -- "${areas[@]}"
for area in "$@"; do
  [[ $area != *' '* && " ${areas[*]} " == *" $area "* ]] || die "unknown area \"$area\": expected one of ${areas[*]}"
done

export FULL=${FULL:-0} SOAK_SEED=${SOAK_SEED:-$((RANDOM * 30000 + RANDOM + 1))}
[[ $FULL == [01] ]] || die "invalid FULL \"$FULL\": expected 0 or 1"
[[ $SOAK_SEED =~ ^[0-9]{1,9}$ ]] || die "invalid SOAK_SEED \"$SOAK_SEED\": expected a number of at most nine digits"
SOAK_SEED=$((10#$SOAK_SEED))
SHARD=${SHARD:-1/1}
[[ $SHARD =~ ^[1-9][0-9]?/[1-9][0-9]?$ && ${SHARD%/*} -le ${SHARD#*/} ]] ||
  die "invalid SHARD \"$SHARD\": expected a part and the number of parts, such as 1/4, with at most 99 parts"

# The property tests would take a seed of zero as a request for a random one.
export RAPID_SEED=${RAPID_SEED:-$((SOAK_SEED + 1))}
# By default a process built with -race sleeps for a second before it exits.
export GORACE=${GORACE:-atexit_sleep_ms=0}
flags=(-tags soak -p 1 -timeout 30m)

# The versions that are tested in addition to Debian's. Redis 6.2.6 is the last one
# whose scripts ignore min-replicas-to-write.
servers=${SERVERS-redis-6.0 redis-6.2.6 redis-8.8.0 valkey-9.1.0 postgres-18.6 mysql-8.0 mysql-9.6.0 etcd-3.7.4}
for server in $servers; do
  [[ $server =~ ^(redis|valkey|postgres|mysql|etcd)- ]] ||
    die "unknown server \"$server\" in SERVERS: expected redis-, valkey-, postgres-, mysql- or etcd- and a version"
done
envoy='envoy-1.40.0'
proxy_tests='^Test(Real|Imitated)Proxy'
many_names_tests='^Test(ManyAwaitedNames|ManyHeldNames|CostOfManyNames|NamesDoNotStay|PermitsThroughLongQueue)'
many_seeds_tests='^Test(LimitHoldsUnderRandomFaults|EveryContenderGetsItsShare|Schedules)$'
# On other versions of a server, these tests check conformance and the errors that it reports.
postgres_version_tests='Conformance|RefusedConnections|BlockedRow|UserWithoutDDLRights|OtherTables|TLS|PasswordRotation'
mysql_version_tests='Conformance|Connect|AnyDSN|ServerFaults|WaitForRowIsBounded|UserWithoutDDLRights|TableOfAnotherShape|TLS'
etcd_version_tests='Conformance|ServerDown|Authentication|AuthTokenExpires|FullCluster|LowTransactionLimit|TLSErrors'

source scripts/gotest.sh
go build -o "$TMPDIR/soaktests" ./scripts/soaktests

full() { [ "$FULL" = 1 ]; }

# soak RUNNER [-FLAG=VALUE]... PACKAGE... runs the tests that the tag soak adds or changes, with
# gotest or gotest_race. With FULL=1 it runs the packages' other tests too.
soak() {
  local command=("$1" "${flags[@]}") selection
  shift
  while [[ $1 == -* ]]; do command+=("$1") && shift; done
  if ! full; then
    selection=$("$TMPDIR/soaktests" "$@") || return
    # shellcheck disable=SC2086 # one word for each argument
    set -- $selection
  fi
  "${command[@]}" "$@"
}

# unless_full PATTERN prints a flag that skips the matching tests, except with FULL=1.
unless_full() {
  if full; then echo -skip=; else echo "-skip=$1"; fi
}

# pick WORD... prints the word that the seed selects.
pick() {
  shift $((SOAK_SEED % $#))
  echo "$1"
}

# try_install_servers installs what the tests on real servers and broken networks need.
try_install_servers() {
  try_install gcc redis-server || return
  [ "$(uname -s)" != Linux ] || try_install unshare ip
}

# try_use_servers SERVER... is like try_install, for the servers that Debian lacks.
try_use_servers() {
  use_servers "$@" || [ -z "${CI:-}" ]
}

# try_install_stores TOOL... installs the servers of all stores, and the tools.
try_install_stores() {
  try_install "${STORE_SERVERS[@]}" "$@" && try_use_servers "${SOAK_SERVERS[@]}"
}

# run_area AREA chains its steps with &&, because set -e has no effect in a condition.
run_area() {
  case $1 in
    core)
      # The race detector would make the many seeds several times slower. The gate uses it for a few.
      try_install gcc &&
        soak gotest_race -skip="$many_seeds_tests" . ./internal/{engine,task,deadlock,clock,lockerr,storeurl} ./driver/... ./holdfasttest/... ./store/{memstore,kvstore}/... &&
        gotest "${flags[@]}" -run "$many_seeds_tests" ./store/kvstore ./internal/deadlock && gotest "${flags[@]}" ./test/urls
      ;;
    sqlite)
      # Under the race detector, SQLite is too slow for so many locks and waiters.
      try_install gcc unshare && soak gotest_race -skip="$many_names_tests" ./store/sqlitestore/... &&
        gotest "${flags[@]}" -run "$many_names_tests" ./store/sqlitestore/...
      ;;
    redis) try_install_servers && soak gotest_race -skip="$proxy_tests|^TestVersionConformance" ./test/testutil/{server,redis}test ./store/redisstore/... ;;
    servers) test_servers ;;
    quorum)
      # The simulation has its full size only without the race detector.
      try_install_servers && soak gotest_race -parallel=4 "$(unless_full ^TestSimulation)" ./store/quorum/... &&
        soak gotest ./store/quorum/internal/protocol
      ;;
    postgres)
      try_install "${GATE_TOOLS[@]}" pgbouncer pgpool &&
        test_store postgres HOLDFAST_POSTGRES_SERVER "$postgres_version_tests" ./test/testutil/pgtest ./store/{internal/sqlstore,postgresstore}/...
      ;;
    mysql)
      try_install "${GATE_TOOLS[@]}" pgbouncer galera-4 &&
        test_store mysql HOLDFAST_MYSQL_SERVER "$mysql_version_tests" ./test/testutil/mysqltest ./store/mysqlstore/...
      ;;
    zookeeper) try_install gcc zookeeper && soak gotest_race ./test/testutil/zktest ./store/zkstore/... ;;
    etcd) try_install gcc etcd etcdctl && test_store etcd HOLDFAST_ETCD_SERVER "$etcd_version_tests" ./test/testutil/etcdtest ./store/etcdstore/... ;;
    kubernetes)
      try_install gcc etcd && try_use_servers "$KUBERNETES_SERVER" &&
        test_backend kubernetes ./test/testutil/k8stest ./store/k8sstore/...
      ;;
    s3) try_install gcc radosgw && try_use_servers "${S3_SERVERS[@]}" && test_backend s3 ./test/testutil/s3test ./store/{internal/httpcall,s3store}/... ;;
    mongodb) try_install gcc && try_use_servers "$MONGODB_SERVER" && test_backend mongodb ./test/testutil/mongotest ./store/mongostore/... ;;
    fence) try_install_stores "${GATE_TOOLS[@]}" pgbouncer && soak gotest_race ./fence/... && soak gotest ./examples/... ;;
    cron) try_install_stores unshare && gotest "${flags[@]}" -run '^TestDaemon' ./cmd/holdfast ;;
    settings) try_install_stores radosgw && gotest "${flags[@]}" ./test/settings && gotest "${flags[@]}" -run "^TestPrinted" ./cmd/holdfast ;;
    shards) try_install_stores && soak gotest ./test/shards ;;
    clients) try_install_stores git python3 node npm && gotest "${flags[@]}" -parallel 6 ./test/clients ;;
    promises) try_install_stores && soak gotest ./test/promises ;;
    chaos) try_install_stores && soak gotest -timeout=90m ./test/chaos/... ./test/stall ;;
    cli) try_install_servers && try_install_stores cron && test_command ;;
    console)
      try_install_stores chromium nginx promtool && soak gotest ./console/... && (cd test/browser && gotest "${flags[@]}" ./...)
      ;;
    schedulers) try_install_stores && soak gotest -parallel=12 ./schedule ./internal/record ./scheduler/... ;;
    docs) try_install_stores "${GATE_TOOLS[@]}" systemd-analyze && soak gotest ./docs/... ;;
    packages) try_install git make dpkg rpm man && gotest "${flags[@]}" ./test/packages ;;
    emulation)
      try_install git zip unzip unshare ip redis-server qemu-aarch64-static wine64 x86_64-w64-mingw32-ld faketime &&
        gotest "${flags[@]}" ./test/emulation
      ;;
    cases) try_install_servers && try_install_stores && soak gotest ./test/cases/... ;;
    network) try_install_stores && soak gotest -parallel=4 ./test/network ./test/connect ;;
    compat) try_install_stores git python3 node npm && gotest "${flags[@]}" -parallel 24 ./test/compat/... ;;
    interop)
      # The area servers tests Valkey too.
      try_install redis-server zookeeper etcd etcdctl python3 node npm javac mvn faketime && try_use_servers "$KUBERNETES_SERVER" &&
        (cd interop && gotest "${flags[@]}" -parallel 8 "$(unless_full '^TestValkey$')" ./...)
      ;;
    bench) try_install_stores javac mvn && (cd bench && gotest "${flags[@]}" ./...) ;;
    mutants) try_install gcc "${STORE_SERVERS[@]}" && go run ./test/mutation ;;
    model) scripts/model.sh ;;
    platforms) vet_platforms ;;
    macos) SOAK_SEED='' scripts/macos.sh ;; # It may get little processor time, so a test may be inconclusive.
  esac
}

# test_command runs the command's slow cases on SQLite, Redis and one other store. A store that
# is missing from the list always runs. The scripts run on the stores that the gate lacks.
test_command() {
  local stores=(cluster postgres mysql zookeeper etcd kubernetes s3 mongodb) store others=''
  for store in "${stores[@]}"; do
    [ "$store" = "$(pick "${stores[@]}")" ] || others+=${others:+|}$store
  done
  local slow="^Test(Deadlock|EveryRunsOnce|Fair|Schedule|WaitersKeep)/^($others)\$"
  local in_gate='^TestStoreScripts$/^(sqlite|redis|redlock|postgres|mysql|zookeeper|etcd)$'
  local skip='^TestDaemon|^TestPrinted' # the areas cron and settings
  full || skip+="|$slow|$in_gate"
  soak gotest -skip="$skip" ./cmd/... ./test/pause/...
}

# test_store PRODUCT VARIABLE TESTS PACKAGE... tests the packages on the installed server. It then
# runs TESTS, or everything with FULL=1, with the variable set to each other version of the product.
test_store() {
  local product=$1 variable=$2 tests=$3 server program status=0
  shift 3
  soak gotest_race "$@" || status=1
  if ! full; then
    set -- -run "^Test($tests)\$" "./store/${product}store"
  elif [ "$product" != etcd ]; then
    set -- "$@" ./fence/...
  fi
  for server in $servers; do
    [[ $server == "$product"-* ]] || continue
    echo "-- $server"
    program=$(scripts/install-server.sh "$server") &&
      (export "$variable=$program" && gotest "${flags[@]}" "$@") || status=1
  done
  return $status
}

# test_backend STORE PACKAGE... tests the packages of a store over conditional writes, and then
# many processes that contend on it.
test_backend() {
  local status=0
  soak gotest_race "${@:2}" || status=1
  gotest "${flags[@]}" ./test/contention -run "/^$1" || status=1
  return $status
}

# test_servers tests each version of Redis and Valkey, and then the proxies.
test_servers() {
  local server program status=0
  try_install git redis-server haproxy pip3 || return
  for server in $servers; do
    [[ $server =~ ^(redis|valkey)- ]] || continue
    echo "-- $server"
    program=$(scripts/install-server.sh "$server") &&
      HOLDFAST_REDIS_SERVER=$program gotest "${flags[@]}" -p 2 -run '^(TestVersion|TestConformanceOnRedis$)' \
        ./store/redisstore/integration ./store/quorum ./test/compat || status=1
    [[ $server != valkey-* ]] ||
      HOLDFAST_REDIS_SERVER=$program gotest "${flags[@]}" -run '^TestErrorMap$' ./store/redisstore/internal/rediserr || status=1
  done
  echo "-- proxies"
  program=$(scripts/install-server.sh "$envoy") &&
    PATH=$(dirname "$program"):$PATH:/usr/sbin gotest "${flags[@]}" -run "$proxy_tests" \
      ./test/testutil/redistest ./store/redisstore/integration || status=1
  return $status
}

# vet_platforms checks the code, tests included, for systems that the tests do not run on. One of
# them gets all packages, and the others get those with a file that linux/amd64 does not compile.
vet_platforms() (
  local platforms=(linux/arm64 linux/386 darwin/arm64 freebsd/amd64 windows/amd64) platform packages
  export CGO_ENABLED=0 # as in a release, to share its build cache
  GOOS=linux GOARCH=amd64 list_files >"$TMPDIR/native" || return
  for platform in "${platforms[@]}"; do
    export GOOS=${platform%/*} GOARCH=${platform#*/}
    packages=./...
    if full; then
      go vet ./... || return
    elif [ "$platform" != "$(pick "${platforms[@]}")" ]; then
      packages=$(list_files | comm -23 - "$TMPDIR/native" | cut -d ' ' -f 1 | sort -u) || return
    fi
    [ -n "$packages" ] || continue
    # shellcheck disable=SC2086 # one word for each package
    go vet -tags soak $packages || return
    echo "PASS $platform"
  done
)

# list_files prints the package and the name of each file that GOOS and GOARCH select.
list_files() {
  local each='{{println $.ImportPath .}}{{end}}'
  go list -find -tags soak -f "{{range .GoFiles}}$each{{range .TestGoFiles}}$each{{range .XTestGoFiles}}$each" ./... | sort
}

# shard AREA... prints the areas of SHARD. From the longest down, each area goes to the part
# that has the least work so far.
shard() {
  printf '%s\n' "${durations[@]}" | LC_ALL=C sort -t : -k 2,2nr |
    awk -F : -v areas=" $* " -v part="${SHARD%/*}" -v parts="${SHARD#*/}" 'index(areas, " " $1 " ") {
      least = 1
      for (i = 2; i <= parts; i++) if (work[i] + 0 < work[least] + 0) least = i
      work[least] += $2
      if (least == part) printf " %s", $1
    }'
}

selected=$(shard "$@")
[ -n "$selected" ] || die "SHARD=$SHARD has none of these areas: $*"
echo "== SOAK_SEED=$SOAK_SEED FULL=$FULL SHARD=$SHARD:$selected"

# These areas need only processor time, and the others mostly wait. So they run beside the others,
# at the lowest priority.
background=() foreground=()
for area in "$@"; do
  [[ "$selected " == *" $area "* ]] || continue
  case $area in
    mutants | model | platforms | macos) background+=("$area") ;;
    *) foreground+=("$area") ;;
  esac
done

# run_areas AREA... adds those that fail to a file.
run_areas() {
  for area in "$@"; do
    (stage "$area" run_area "$area") || printf ' %s' "$area" >>"$TMPDIR/failed"
  done
}

: >"$TMPDIR/failed"
if [ ${#background[@]} -gt 0 ] && [ ${#foreground[@]} -gt 0 ]; then
  try_install gcc spin unshare ip "${STORE_SERVERS[@]}" # apt-get cannot run twice at once
  (
    trap 'exit 130' INT
    renice -n 19 -p "$(exec sh -c 'echo $PPID')" >/dev/null
    run_areas "${background[@]}"
  ) >"$TMPDIR/background.log" 2>&1 &
  run_areas "${foreground[@]}"
  wait $! || printf ' %s' "${background[@]}" >>"$TMPDIR/failed"
  cat "$TMPDIR/background.log"
else
  run_areas ${background[@]+"${background[@]}"} ${foreground[@]+"${foreground[@]}"}
fi
failed=$(cat "$TMPDIR/failed")
[ -z "$failed" ] || die "== soak failed after $SECONDS s:$failed" "repeat it with: make soak SOAK_SEED=$SOAK_SEED FULL=$FULL SHARD=1/1 AREA='${failed# }'"
echo "== soak: $SECONDS s"

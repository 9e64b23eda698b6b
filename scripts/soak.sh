#!/usr/bin/env bash
# Runs the slow and real-time tests of the named areas, or of all areas. These tests
# need an idle machine, so they run one package at a time.
#
#   scripts/soak.sh [AREA]...
set -euo pipefail
source "$(dirname "$0")/common.sh"

areas=(core sqlite redis servers quorum postgres mysql zookeeper etcd kubernetes s3 mongodb fence chaos cli console schedulers docs packages emulation cases network compat interop bench mutants model platforms)
[ $# -gt 0 ] || set -- "${areas[@]}"
for area in "$@"; do
  [[ " ${areas[*]} " == *" $area "* ]] || die "unknown area \"$area\": expected one of ${areas[*]}"
done

source scripts/gotest.sh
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
    core) try_install gcc && gotest_race "${flags[@]}" . ./internal/{engine,task,deadlock,clock,lockerr,storeurl} ./driver/... ./holdfasttest/... ./store/{memstore,kvstore}/... ;;
    sqlite)
      # Under the race detector, SQLite is too slow for so many locks and waiters.
      try_install gcc unshare && gotest_race "${flags[@]}" -skip "$many_names_tests" ./store/sqlitestore/... &&
        gotest "${flags[@]}" -run "$many_names_tests" ./store/sqlitestore/...
      ;;
    redis) try_install_servers && gotest_race "${flags[@]}" -skip "$proxy_tests|^TestVersionConformance" ./internal/testutil/{server,redis}test ./store/redisstore/... ;;
    servers) test_servers ;;
    quorum)
      # The simulation has its full size only without the race detector.
      try_install_servers && gotest_race "${flags[@]}" ./store/quorum/... &&
        gotest "${flags[@]}" -run '^TestSimulation' ./store/quorum/...
      ;;
    postgres)
      try_install "${GATE_TOOLS[@]}" pgbouncer pgpool &&
        test_store postgres HOLDFAST_POSTGRES_SERVER ./internal/testutil/pgtest ./store/{internal/sqlstore,postgresstore}/... ./fence/...
      ;;
    mysql)
      try_install "${GATE_TOOLS[@]}" pgbouncer galera-4 &&
        test_store mysql HOLDFAST_MYSQL_SERVER ./internal/testutil/mysqltest ./store/mysqlstore/... ./fence/...
      ;;
    zookeeper) try_install gcc zookeeper && gotest_race "${flags[@]}" ./internal/testutil/zktest ./store/zkstore/... ;;
    etcd) try_install gcc etcd etcdctl && test_store etcd HOLDFAST_ETCD_SERVER ./internal/testutil/etcdtest ./store/etcdstore/... ;;
    kubernetes)
      try_install gcc etcd && try_use_servers "$KUBERNETES_SERVER" &&
        test_backend kubernetes ./internal/testutil/k8stest ./store/k8sstore/...
      ;;
    s3) try_install gcc && try_use_servers "${S3_SERVERS[@]}" && test_backend s3 ./internal/testutil/s3test ./store/{internal/httpcall,s3store}/... ;;
    mongodb) try_install gcc && try_use_servers "$MONGODB_SERVER" && test_backend mongodb ./internal/testutil/mongotest ./store/mongostore/... ;;
    fence) try_install_stores "${GATE_TOOLS[@]}" pgbouncer && gotest_race "${flags[@]}" ./fence/... && gotest "${flags[@]}" ./examples/... ;;
    chaos) try_install_stores && gotest "${flags[@]}" -timeout 90m ./test/chaos/... ./test/stall ;;
    cli) try_install_servers && try_install_stores cron && gotest "${flags[@]}" ./cmd/... ./test/pause/... ;;
    console)
      try_install_stores chromium nginx promtool && gotest "${flags[@]}" ./console/... && (cd test/browser && gotest "${flags[@]}" ./...)
      ;;
    schedulers) try_install_stores && gotest "${flags[@]}" ./schedule ./internal/record ./scheduler/... ;;
    docs) try_install_stores "${GATE_TOOLS[@]}" systemd-analyze && gotest "${flags[@]}" ./docs/... ;;
    packages) try_install git make dpkg rpm man && gotest "${flags[@]}" ./test/packages ;;
    emulation)
      try_install git zip unzip unshare ip redis-server qemu-aarch64-static wine64 x86_64-w64-mingw32-ld faketime &&
        gotest "${flags[@]}" ./test/emulation
      ;;
    cases) try_install_servers && try_install_stores && gotest "${flags[@]}" ./test/cases/... ;;
    network) try_install_stores && gotest "${flags[@]}" ./test/network ./test/connect ;;
    compat) try_install git "${STORE_SERVERS[@]}" && gotest "${flags[@]}" -parallel 8 ./test/compat/... ;;
    interop)
      try_install redis-server zookeeper etcd etcdctl python3 node npm javac mvn faketime && try_use_servers "$KUBERNETES_SERVER" &&
        (cd interop && gotest "${flags[@]}" -parallel 8 ./...)
      ;;
    bench) try_install_stores javac mvn && (cd bench && gotest "${flags[@]}" ./...) ;;
    mutants) RAPID_SEED=1 RAPID_NOFAILFILE=1 go run ./test/mutation ;;
    model) scripts/model.sh ;;
    platforms) vet_platforms ;;
  esac
}

# test_store PRODUCT VARIABLE PACKAGE... tests the packages on the installed server, and
# then with the variable set to each other version of the product.
test_store() {
  local product=$1 variable=$2 server program status=0
  shift 2
  gotest_race "${flags[@]}" "$@" || status=1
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
  gotest_race "${flags[@]}" "${@:2}" || status=1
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
  done
  echo "-- proxies"
  program=$(scripts/install-server.sh "$envoy") &&
    PATH=$(dirname "$program"):$PATH:/usr/sbin gotest "${flags[@]}" -run "$proxy_tests" \
      ./internal/testutil/redistest ./store/redisstore/integration || status=1
  return $status
}

# vet_platforms checks the code, tests included, for systems that the tests do not run on.
vet_platforms() {
  local platform
  for platform in linux/arm64 linux/386 darwin/arm64 freebsd/amd64 windows/amd64; do
    GOOS=${platform%/*} GOARCH=${platform#*/} go vet ./... || return
    GOOS=${platform%/*} GOARCH=${platform#*/} go vet -tags soak ./... || return
    echo "PASS $platform"
  done
}

failed=
for area in "$@"; do
  (stage "$area" run_area "$area") || failed+=" $area"
done
[ -z "$failed" ] || die "== soak failed after $SECONDS s:$failed"
echo "== soak: $SECONDS s"

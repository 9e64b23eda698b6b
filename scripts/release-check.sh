#!/usr/bin/env bash
# Runs the checks that only a release needs: other versions, systems and libraries, the packages,
# and the tests of the tests.
#
#   [FULL=1] [SOAK_SEED=N] [SHARD=1/2] [RESUME=0] scripts/release-check.sh [AREA]...
#
# test/README.md describes the areas and the variables.
set -euo pipefail
source "$(dirname "$0")/common.sh"
source scripts/areas.sh

[ -z "${STORE:-}" ] || die "make release-check takes no STORE; select with AREA or SERVERS"
# The fleets of compat would starve the tests in the background, so it comes last.
areas=(interop:750 versions:1400 dependencies:400 proxies:65 packages:650 systemd:170 emulation:490 bench:100 compat:900 mutants:1100 model:115 platforms:560 macos:480)
computing='mutants model platforms macos'
flags=(-tags soak -p 1 -timeout 90m)
! full || flags+=(-timeout 3h)

# The versions that are tested in addition to Debian's. Redis 6.2.6 is the last one
# whose scripts ignore min-replicas-to-write.
servers=${SERVERS-redis-6.0 redis-6.2.6 redis-8.8.0 valkey-9.1.0 postgres-18.6 mysql-8.0 mysql-9.6.0 etcd-3.7.4}
for server in $servers; do
  [[ $server =~ ^(redis|valkey|postgres|mysql|etcd)- ]] ||
    die "unknown server \"$server\" in SERVERS: expected redis-, valkey-, postgres-, mysql- or etcd- and a version"
done
# The etcd client that the programs of v0.6.0 have. go.mod requires the previous minor version.
etcd_client=v3.7.4
envoy='envoy-1.40.0'
proxy_tests='^Test(Real|Imitated)Proxy'
failover_tests='^Test(DocumentedFailovers|FailoverScript(GivesUp|Uses))'
# On other versions of a server, these tests check conformance and the errors that it reports.
postgres_version_tests='Conformance|RefusedConnections|BlockedRow|UserWithoutDDLRights|OtherTables|TLS|PasswordRotation'
mysql_version_tests='Conformance|Connect|AnyDSN|ServerFaults|WaitForRowIsBounded|UserWithoutDDLRights|TableOfAnotherShape|TLS'
etcd_version_tests='Conformance|ServerDown|Authentication|AuthTokenExpires|FullCluster|LowTransactionLimit|TLSErrors'

source scripts/gotest.sh

run_area() {
  case $1 in
    compat) try_install_stores git python3 node npm && gotest "${flags[@]}" -parallel 12 -skip '^TestSQLFailovers' ./test/compat/... ;;
    interop)
      # The area versions tests Valkey too.
      try_install etcdctl python3 node npm javac mvn faketime && try_use_servers "$KUBERNETES_SERVER" &&
        (cd interop && gotest "${flags[@]}" -parallel 8 "$(unless_full '^TestValkey$')" ./...) && test_java_on_mysql
      ;;
    versions) test_versions ;;
    dependencies) try_install redis-server postgres etcd etcdctl && gotest "${flags[@]}" ./test/modules && test_etcd_client ;;
    proxies)
      try_install haproxy pip3 && try_use_servers "$envoy" &&
        PATH=$PATH:/usr/sbin gotest "${flags[@]}" -run "$proxy_tests" ./internal/testutil/redistest ./store/redisstore/integration
      ;;
    packages) try_install postgres make dpkg rpm man python3 node npm && gotest "${flags[@]}" ./test/packages ;;
    systemd) try_use_servers systemd-252 && PATH=$PATH:/usr/sbin gotest "${flags[@]}" -run '^TestUnitsRunUnderSystemd$' ./test/docs/commands ;;
    emulation)
      try_install zip unzip qemu-aarch64-static wine64 x86_64-w64-mingw32-ld faketime && gotest "${flags[@]}" ./test/emulation
      ;;
    bench) try_install_stores javac mvn && (cd bench && gotest "${flags[@]}" ./...) ;;
    mutants) go run ./test/mutation ;;
    model) scripts/model.sh ;;
    platforms) vet_platforms ;;
    macos) SOAK_SEED='' scripts/macos.sh ;; # It may get little processor time, so a test may be inconclusive.
  esac
}

# Java's fence has another driver on Oracle's server than on MariaDB.
test_java_on_mysql() (
  program=$(scripts/install-server.sh mysql-9.6.0) && cd interop &&
    HOLDFAST_MYSQL_SERVER=$program gotest "${flags[@]}" -run '^Test(SharedFence|JavaCommits|.*OnMySQL$)/redisson4/mysql' .
)

# test_etcd_client runs all tests of the etcd store with a copy of go.mod that has the other client.
test_etcd_client() (
  modfile=-modfile=$TMPDIR/etcd.mod
  export GOWORK=off
  cd store/etcdstore && cp go.mod "$TMPDIR/etcd.mod" && cp go.sum "$TMPDIR/etcd.sum" &&
    go get "$modfile" "go.etcd.io/etcd/client/v3@$etcd_client" && gotest "${flags[@]}" "$modfile" -parallel 6 ./...
)

test_versions() {
  local server program status=0
  ! full || try_install "${GATE_TOOLS[@]}" pgbouncer pgpool galera-4 etcdctl || return
  for server in $servers; do
    echo "-- $server"
    program=$(scripts/install-server.sh "$server") && case $server in
      redis-* | valkey-*) HOLDFAST_REDIS_SERVER=$program test_redis_version "$server" ;;
      postgres-*) try_install pgbouncer && HOLDFAST_POSTGRES_SERVER=$program test_version postgres "$postgres_version_tests" "$ROOT_MODULE/fence/..." ;;
      mysql-*) HOLDFAST_MYSQL_SERVER=$program test_mysql_version ;;
      etcd-*) HOLDFAST_ETCD_SERVER=$program test_version etcd "$etcd_version_tests" ;;
    esac || status=1
  done
  return $status
}

test_redis_version() {
  gotest "${flags[@]}" -p 2 -run '^(TestVersion|TestConformanceOnRedis$)' ./store/redisstore/integration ./store/quorum ./test/compat &&
    try_install haproxy && gotest "${flags[@]}" -run "$failover_tests" ./test/clients &&
    { [[ $1 != valkey-* ]] || gotest "${flags[@]}" -run '^Test(ErrorMap|DoctorSaysHowToFailOverSafely)$' ./store/redisstore/{internal/rediserr,integration}; } &&
    { [[ $1 != valkey-* ]] || gotest "${flags[@]}" ./test/redis/losses; }
}

# Oracle's server differs from MariaDB in which statements take a snapshot, and in which it prepares.
test_mysql_version() {
  test_version mysql "$mysql_version_tests" "$ROOT_MODULE/fence/..." && try_install redis-server postgres python3 node npm &&
    gotest "${flags[@]}" -run '^Test(MySQL|Fence|NodeFence|EachLibraryFences|PythonFences)' -skip '/(postgres|Psycopg)' ./fence/integration ./test/clients &&
    test_orms "${flags[@]}" -skip /postgres
}

# test_version STORE TESTS PACKAGE... runs these tests of the store. With FULL=1 it runs all of
# them, and those of the packages.
test_version() {
  if full; then
    gotest "${flags[@]}" "./store/$1store/..." "${@:3}"
  else
    gotest "${flags[@]}" -run "^Test($2)\$" "./store/$1store"
  fi
}

# vet_platforms checks the code, tests included, for systems that the tests do not run on. One of
# them gets all packages, and the others get those with a file that linux/amd64 does not compile.
vet_platforms() (
  local platforms=(linux/arm64 linux/386 darwin/arm64 freebsd/amd64 windows/amd64) platform packages
  export CGO_ENABLED=0 # as in a release, to share its build cache
  GOOS=linux GOARCH=amd64 list_files >"$TMPDIR/native" || return
  for platform in "${platforms[@]}"; do
    export GOOS=${platform%/*} GOARCH=${platform#*/}
    packages=work
    if full; then
      go vet work || return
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
  go list -find -tags soak -f "{{range .GoFiles}}$each{{range .TestGoFiles}}$each{{range .XTestGoFiles}}$each" work | sort
}

# The areas in the background cannot install these, because apt-get runs only once at a time.
try_install gcc pgrep spin unshare ip "${STORE_SERVERS[@]}"
run_areas release-check "$@"

#!/bin/sh
# Runs the short tests, which need only Go. Arguments go to go test.
#
# This script does not use common.sh. It needs no bash, and without -trimpath it reuses what
# "go run ./cmd/holdfast" has compiled.
set -eu
cd "$(dirname "$0")/.."
command -v go >/dev/null || { echo "go not found: install Go 1.27 or newer" >&2; exit 1; }

unset HOLDFAST_STORE HOLDFAST_NAME HOLDFAST_TOKEN HOLDFAST_HELD
export AWS_EC2_METADATA_DISABLED=true RAPID_SEED="${RAPID_SEED:-1}"

# run ARGUMENT... runs go test. Many tests only wait, so four packages run at once even on two cores.
run() {
  # sh has no pipefail, so the status of go test leaves the pipeline through descriptor 3.
  {
    failed=$({ { go test -json -vet=off -p 4 -timeout 30m "$@" 3>&- 4>&- || echo yes >&3; } |
      go run ./scripts/testreport -passed "${PASSED_TESTS:-}" >&4; } 3>&1)
  } 4>&1
  [ -z "$failed" ]
}

# The slowest packages come first.
run -short "$@" ./cmd/holdfast ./store/sqlitestore/... ./test/promises ./test/api . ./cmd/holdfast/... ./test/console ./console/... ./driver/... \
  ./fence ./fence/integration ./holdfasttest ./internal/... ./schedule ./scheduler/... ./scheduler/gocronlock ./test/gocronlock \
  ./shard ./store/kvstore/... ./store/memstore ./store/quorum ./test/harness/...

if command -v redis-server >/dev/null; then
  run -run '^TestConformance$' "$@" ./store/redisstore/integration
  redis="Passed:   the conformance suite on Redis."
else
  redis="Left out: the conformance suite on Redis, because redis-server is not installed."
fi

cat <<EOF

Passed:   the library, every lock kind, the command and the console, on the memory,
          SQLite and in-memory kvstore stores.
$redis
Left out: the packages of the other stores, other tests that need a server or tool, the
          race detector, and the checks of URLs, monitors, clients, examples, docs and older releases.
          "make test-all" runs them, and installs servers with apt-get.
          "make soak" runs the slow and real-time tests.
EOF
[ "$(uname -s)" = Linux ] || echo "Left out: the command's tests of signals, the watchdog and nested runs, which need Linux."

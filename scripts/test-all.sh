#!/usr/bin/env bash
# Runs the gate: every test without the build tag soak. Arguments go to go test.
set -euo pipefail
source "$(dirname "$0")/common.sh"
source scripts/gotest.sh

try_install "${GATE_TOOLS[@]}"

# The gate repeats the same property checks each time. The soak draws new ones.
export RAPID_SEED=${RAPID_SEED:-1}
# By default a process built with -race sleeps for a second before it exits.
export GORACE=${GORACE:-atexit_sleep_ms=0}

# The other packages drive whole processes, check files or, as the quorum's protocol
# does, start no goroutine. The race detector has little to find there.
# SQLite's tests take long, so they start first instead of running alone at the end.
race=$(go list ./store/sqlitestore . ./cmd/holdfast/internal/{agent,cli/runcmd,demo,locker,nesting,output,proc/...,serve} \
  ./test/{api,console,gocronlock,harness/...} "$ROOT_MODULE"/{console,driver,fence,holdfasttest,internal,scheduler,shard,store}/... | grep -v /quorum/internal/protocol)
plain=$(go list work | grep -vxF "$race")

# The tests of a store spend much of their time waiting for a TTL or a server. The
# timeout only detects a hang, so it is long enough for a busy machine.
flags=(-timeout 30m -p "$(($(getconf _NPROCESSORS_ONLN) + 2))")

# In .ci/run, make test has already run some of the tests that are built without -race.
once=-exec=
[ -z "${PASSED_TESTS:-}" ] || once+="'$PWD/scripts/skip-passed.sh'"

status=0
# shellcheck disable=SC2086 # one word for each package
gotest_race "${flags[@]}" "$@" $race || status=1
# shellcheck disable=SC2086
gotest "${flags[@]}" "$once" "$@" $plain || status=1
(cd bench && gotest "$@" ./internal/page) || status=1
exit $status

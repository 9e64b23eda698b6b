#!/bin/sh
# Runs a test binary without the tests that scripts/test.sh has recorded in $PASSED_TESTS.
#
#   go test -exec "$PWD/scripts/skip-passed.sh" ./...
set -eu

pattern=$PASSED_TESTS/$(go list -find .).skip
[ ! -f "$pattern" ] || set -- "$@" -test.skip "$(cat "$pattern")"
exec "$@"

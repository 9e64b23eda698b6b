#!/usr/bin/env bash
# Fails if the exported Go API is incompatible with that of any release.
set -euo pipefail
source "$(dirname "$0")/common.sh"

APIDIFF=golang.org/x/exp/cmd/apidiff@v0.0.0-20261121134650-e1094eeca1b5

module=$(go list .)
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
mkdir -p build/apidiff

# apidiff DIRECTORY ARGUMENT... prints the tool's notes only if it fails.
apidiff() {
  go -C "$1" run "$APIDIFF" -m "${@:2}" 2>"$work/log" || die "$(<"$work/log")"
}

# write_baseline COMMIT FILE
write_baseline() {
  local tree=$work/$1
  git cat-file -e "$1^{commit}" 2>/dev/null || die "release commit $1 is not in this clone; run: git fetch origin $1"
  mkdir "$tree"
  git archive "$1" | tar -x -C "$tree"
  # These folders have no public packages. apidiff skips internal ones itself.
  rm -rf "${tree:?}"/{cmd,docs,examples,test}
  # Since v0.4.0, these helpers of tests import packages in test.
  rm -rf "${tree:?}"/store/{internal/storetest,internal/sqlstore/backendtest,redisstore/internal/testhook/server.go}
  # The go.work of v0.3.0 takes its versions from a go.mod in this folder.
  find "$tree/scripts" -name '*.go' -delete
  apidiff "$tree" -w api "$module"
  mv "$tree/api" "$2"
}

apidiff . -w "$work/current" "$module"
while read -r version commit <&3; do
  baseline=build/apidiff/$commit-${APIDIFF##*-}-$(go env GOOS)-$(go env GOARCH)
  [ -f "$baseline" ] || write_baseline "$commit" "$baseline"
  # apidiff exits with 0 even if it finds changes.
  changes=$(apidiff . -incompatible "$baseline" "$work/current")
  [ -z "$changes" ] || die "incompatible API changes since $version (see docs/reference/compatibility.md):" "$changes"
done 3<test/compat/RELEASES

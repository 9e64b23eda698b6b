#!/usr/bin/env bash
# Checks the source without running it.
set -euo pipefail
source "$(dirname "$0")/common.sh"

formatted() {
  local files
  files=$(go run "$GOFUMPT" -l .) || return
  [ -z "$files" ] || die "not formatted; run: go run $GOFUMPT -w ." "$files"
}

modern() {
  local changes
  changes=$(go fix -diff -tags soak work) || [ -n "$changes" ] || return
  [ -z "$changes" ] || die "outdated code; run: go fix -tags soak work" "$changes"
}

# analyze FOLDER ARGUMENT... type-checks and analyzes packages of a module, tests included.
analyze() (
  cd "$1" && shift && go vet "$@" && go run "$STATICCHECK" "$@"
)

# The tag soak adds files, and only these packages have one that it removes.
gate_only=$(git grep -lE '^//go:build.*!soak' -- '*.go' | sed -E 's|^|./|; s|/[^/]*$||' | sort -u)

stage gofumpt formatted
stage "go fix" modern
stage "go mod tidy" scripts/tidy.sh --check
stage "vet and staticcheck" analyze . -tags soak work
# shellcheck disable=SC2086 # one word for each package
stage "vet and staticcheck: without soak" analyze . $gate_only
stage "vet and staticcheck: bench" analyze bench ./...
stage "vet and staticcheck: interop" analyze interop ./...
stage "vet and staticcheck: browser" analyze test/browser -tags soak ./...
stage "vet and staticcheck: orm" analyze test/orm -tags soak ./...
scripts/install.sh shellcheck python3 node npm
stage shellcheck shellcheck -x -P SCRIPTDIR .ci/run scripts/*.sh
stage "Python and Node" scripts/clients.sh lint

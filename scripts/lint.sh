#!/usr/bin/env bash
# Checks the source without running it.
set -euo pipefail
source "$(dirname "$0")/common.sh"

formatted() {
  local files
  files=$(go run "$GOFUMPT" -l .) || return
  [ -z "$files" ] || die "not formatted; run: go run $GOFUMPT -w ." "$files"
}

# analyze FOLDER [FLAG]... type-checks and analyzes a module, tests included.
analyze() (
  cd "$1" && shift && go vet "$@" ./... && go run "$STATICCHECK" "$@" ./...
)

stage gofumpt formatted
stage "vet and staticcheck" analyze .
stage "vet and staticcheck: soak" analyze . -tags soak
stage "vet and staticcheck: bench" analyze bench
stage "vet and staticcheck: interop" analyze interop
stage apidiff scripts/apidiff.sh
scripts/install.sh shellcheck
stage shellcheck shellcheck -x -P SCRIPTDIR .ci/run scripts/*.sh

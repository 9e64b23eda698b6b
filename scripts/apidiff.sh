#!/usr/bin/env bash
# Fails if the exported Go API is incompatible with that of the latest release.
set -euo pipefail
source "$(dirname "$0")/common.sh"

APIDIFF=golang.org/x/exp/cmd/apidiff@v0.0.0-20261121134650-e1094eeca1b5

release=$(<test/compat/RELEASE)
git cat-file -e "$release^{commit}" 2>/dev/null ||
  die "release commit $release is not in this clone; run: git fetch origin $release"

module=$(go list -m)
baseline=build/apidiff/$release-${APIDIFF##*-}-$(go env GOOS)-$(go env GOARCH)
if [ ! -f "$baseline" ]; then
  tree=$(mktemp -d)
  trap 'rm -rf "$tree"' EXIT
  git archive "$release" | tar -x -C "$tree"
  # These folders have no public packages. apidiff skips internal ones itself.
  rm -rf "${tree:?}"/{cmd,docs,scripts,test}
  go -C "$tree" run "$APIDIFF" -m -w api "$module"
  mkdir -p build/apidiff
  mv "$tree/api" "$baseline"
fi

# apidiff exits with 0 even if it finds changes.
log=build/apidiff/log
changes=$(go run "$APIDIFF" -m -incompatible "$baseline" "$module" 2>"$log") || die "$(<"$log")"
[ -z "$changes" ] || die "incompatible API changes since release ${release:0:7} (see docs/compatibility.md):" "$changes"

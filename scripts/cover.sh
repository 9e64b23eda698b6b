#!/usr/bin/env bash
# Prints the statement coverage of each package under the whole gate, and writes
# build/cover.html.
set -euo pipefail
source "$(dirname "$0")/common.sh"
source scripts/gotest.sh

try_install "${GATE_TOOLS[@]}"

mkdir -p build
product=$(go list . "$ROOT_MODULE"/{cmd,driver,fence,holdfasttest,internal,store}/... | grep -vE '/test|store/[a-z0-9]+test$' | paste -sd, -)
gotest -coverpkg "$product" -coverprofile build/cover.out work | sed 's/coverage: .*//'
go tool cover -html build/cover.out -o build/cover.html

# Each test binary reports every block, as "FILE:RANGE STATEMENTS COUNT".
awk 'NR > 1 { size[$1] = $2; count[$1] += $3 }
END {
  for (block in size) {
    pkg = block
    sub("/[^/]*$", "", pkg)
    total[pkg] += size[block]
    if (count[block] > 0) covered[pkg] += size[block]
  }
  for (pkg in total) printf "%5.1f%% %s\n", 100 * covered[pkg] / total[pkg], pkg
}' build/cover.out | sort -k 2

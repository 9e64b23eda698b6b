#!/usr/bin/env bash
# Prints the statement coverage that each package gets from its own gate tests, and
# writes build/cover.html.
set -euo pipefail
source "$(dirname "$0")/common.sh"
source scripts/gotest.sh

try_install gcc redis-server

mkdir -p build
gotest -coverprofile build/cover.out ./...
go tool cover -html build/cover.out -o build/cover.html

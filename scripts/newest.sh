#!/usr/bin/env bash
# Raises every Go dependency to its newest version in a temporary clone of the last commit, and
# runs vet and the gate there. With arguments, it runs only go test with these.
#
#   scripts/newest.sh [-short ./store/redisstore/...]
set -euo pipefail
source "$(dirname "$0")/common.sh"

clone=$(mktemp -d)
trap 'rm -rf "$clone"' EXIT
chmod 755 "$clone" # for tests that run as another user
git clone -q . "$clone"
cd "$clone"

upgrade() {
  go get -u -t ./... && go mod tidy || return
  (cd bench && go mod tidy) # The gate tests one of its packages.
}

stage upgrade upgrade
pinned='-skip=^TestEtcdClientKeepsItsMinorVersion$'
if [ $# = 0 ]; then
  stage vet go vet -tags soak ./...
  stage gate scripts/test-all.sh "$pinned"
else
  stage tests go test "$pinned" "$@"
fi

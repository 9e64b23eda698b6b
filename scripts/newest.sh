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
  local module
  for module in $(workspace_modules); do
    # go get cannot load the command's imports, because its go.mod lacks Holdfast's modules.
    requirements "$module/go.mod" | awk -v own="$ROOT_MODULE" 'index($1, own) != 1 { print $1 "@upgrade" }' |
      GOWORK=off xargs -r go -C "$module" get || return
  done
  scripts/tidy.sh
}

stage upgrade upgrade
pinned='-skip=^TestEtcdClientKeepsItsMinorVersion$'
if [ $# = 0 ]; then
  stage vet go vet -tags soak work
  stage gate scripts/test-all.sh "$pinned"
else
  stage tests go test "$pinned" "$@"
fi

#!/usr/bin/env bash
# Installs the servers of all stores, and runs a command in a folder of the repository with
# them on the PATH.
#
#   scripts/with-servers.sh bench go run . -stores
set -euo pipefail
source "$(dirname "$0")/common.sh"

[ $# -ge 2 ] || die "usage: $0 FOLDER COMMAND [ARGUMENT]..."
# A failure is ignored, because a run may need only some of the servers.
scripts/install.sh "${STORE_SERVERS[@]}" >&2 || true
use_servers "${SOAK_SERVERS[@]}" || true
cd "$1"
exec "${@:2}"

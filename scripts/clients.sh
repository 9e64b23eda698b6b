#!/usr/bin/env bash
# Works on the Python and Node clients. Their tools go into build/venv and clients/node/node_modules.
#
#   scripts/clients.sh python   installs the Python tools
#   scripts/clients.sh node     installs the Node tools, and builds clients/node/dist, which is committed
#   scripts/clients.sh tools    installs the Node tools only
#   scripts/clients.sh lint     checks all Python, JavaScript and TypeScript
#   scripts/clients.sh pack     builds a wheel and a tarball without the command into build/clients, or a given folder
set -euo pipefail
source "$(dirname "$0")/common.sh"

python_tools() {
  cmp -s {clients/python,build/venv}/tools.txt && return
  python3 -m venv build/venv
  build/venv/bin/pip install --quiet --disable-pip-version-check -r clients/python/tools.txt
  cp clients/python/tools.txt build/venv
}

node_tools() (
  cd clients/node
  [ node_modules/.package-lock.json -nt package-lock.json ] || npm ci --ignore-scripts --loglevel=error
)

lint() {
  python_tools
  node_tools
  PATH=$PWD/build/venv/bin:$PWD/clients/node/node_modules/.bin:$PATH
  git ls-files -z '*.py' | xargs -0 ruff check --no-cache
  git ls-files -z '*.py' | xargs -0 ruff format --no-cache --check
  mypy --strict --cache-dir build/mypy clients/python/src bench/agent/*.py scripts/*.py
  tsc --noEmit --project clients/node
  node clients/node/build.mjs --check
  git ls-files -z '*.[jt]s' '*.[cm]js' ':!clients/node/dist' | xargs -0 eslint --config clients/node/eslint.config.mjs
}

pack() {
  python3 -m venv build/venv
  build/venv/bin/pip wheel --quiet --disable-pip-version-check --wheel-dir "$1" ./clients/python
  npm pack --silent --pack-destination "$1" ./clients/node >/dev/null
  ls "$1"/*
}

case ${1:-} in
  python) python_tools ;;
  node) node_tools && node clients/node/build.mjs ;;
  tools) node_tools ;;
  lint) lint ;;
  pack) pack "${2:-build/clients}" ;;
  *) die "usage: $0 python|node|tools|lint|pack" ;;
esac

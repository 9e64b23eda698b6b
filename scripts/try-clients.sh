#!/usr/bin/env bash
# Installs the wheel and the npm packages of a release for this system, and takes a lock with each.
# It needs no registry and no Go, and also runs on macOS and in Git's bash on Windows.
#
#   scripts/try-clients.sh build/release
set -euo pipefail

release=$(cd "${1:?usage: $0 FOLDER}" && pwd)
work=$(mktemp -d)
trap 'cd / && rm -rf "$work" || true' EXIT # On Windows, an agent that is still exiting keeps its files.
cp "$(dirname "$0")"/../test/packages/testdata/app.{py,mjs} "$work"
cd "$work"
mkdir vendor
cp "$release"/*.{whl,tgz} vendor

if [[ $OSTYPE == msys* || $OSTYPE == cygwin* ]]; then
  python=python bin=venv/Scripts
else
  python=python3 bin=venv/bin
fi
"$python" -m venv venv
"$bin/python" -m pip install --quiet --disable-pip-version-check --no-index --find-links vendor holdfast-locks
store=sqlite:$("$bin/python" -c 'import os; print(os.path.abspath("locks"), end="")') # Git's bash has paths of its own.
"$bin/holdfast" run --store "$store" busy -- "./$bin/python" app.py "$store"

echo '{}' >package.json
npm install --silent --offline --save-optional ./vendor/holdfast-[a-z]*.tgz
npm install --silent --offline ./vendor/holdfast-[0-9]*.tgz
node_modules/.bin/holdfast run --store "$store" busy -- node app.mjs "$store"

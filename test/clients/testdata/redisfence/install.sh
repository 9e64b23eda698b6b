#!/usr/bin/env bash
# Installs the Redis libraries of the fence's soak tests into a folder, unless it is up to date.
set -euo pipefail
here=$(cd "$(dirname "$0")" && pwd)
inputs=("$here"/{install.sh,package.json,package-lock.json,requirements.txt})
mkdir -p "$1"
cd "$1"
cat "${inputs[@]}" | cmp -s - installed && exit

# Several are versions of one package, so each gets a folder.
rm -rf python
python3 -m venv venv
while read -r requirement; do
  venv/bin/pip install --quiet --disable-pip-version-check --target "python/$requirement" "$requirement"
done <"$here/requirements.txt"
cp "$here"/package{,-lock}.json .
npm ci --ignore-scripts --no-audit --no-fund --loglevel=error
cat "${inputs[@]}" >installed

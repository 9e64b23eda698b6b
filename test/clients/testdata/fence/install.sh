#!/usr/bin/env bash
# Installs the database libraries of the fence's soak tests into a folder, unless it is up to date.
set -euo pipefail
here=$(cd "$(dirname "$0")" && pwd)
inputs=("$here"/{install.sh,package.json,package-lock.json,requirements.txt,schema.prisma})
mkdir -p "$1"
cd "$1"
cat "${inputs[@]}" | cmp -s - installed && exit

python3 -m venv venv
venv/bin/pip install --quiet --disable-pip-version-check -r "$here/requirements.txt"
venv/bin/pip install --quiet --disable-pip-version-check --no-deps --upgrade --target old SQLAlchemy==1.4.54
cp "$here"/package{,-lock}.json .
npm ci --ignore-scripts --no-audit --no-fund --loglevel=error

# Prisma's command would report its use, and download an engine that only migrations need.
export CHECKPOINT_DISABLE=1 PRISMA_SCHEMA_ENGINE_BINARY=/usr/bin/false
for provider in postgresql mysql; do
  mkdir -p "prisma/$provider"
  sed "s/postgresql/$provider/" "$here/schema.prisma" >"prisma/$provider/schema.prisma"
  node_modules/.bin/prisma generate --no-hints --schema "prisma/$provider/schema.prisma"
done
cat "${inputs[@]}" >installed

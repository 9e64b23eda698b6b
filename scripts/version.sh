#!/usr/bin/env bash
# Prints the version of the clone in the current directory: the tag of its commit, or else the last
# release with a suffix that grows with each commit.
set -euo pipefail

tags=(git describe --tags --match 'v[0-9]*') dirty=''
git diff --quiet HEAD -- || dirty=.dirty
if [ -z "$dirty" ] && "${tags[@]}" --exact-match 2>/dev/null; then exit; fi

# A release may have no tag, and a tag no line yet. With a tilde, sort puts a pre-release first.
last=$({ cut -d ' ' -f 1 test/compat/RELEASES && { "${tags[@]}" --abbrev=0 2>/dev/null || true; }; } |
  sed 's/-/~/' | sort -V | tail -n 1 | tr '~' -)
# The count orders the commits of one second, as after a rebase. Alone, it would fail in a shallow clone.
count=$(git rev-list --count HEAD)
echo "$last+$(TZ=UTC git log -1 --abbrev=7 --format="%cd.$count.g%h" --date=format-local:%Y%m%d%H%M%S)$dirty"

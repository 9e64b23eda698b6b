#!/usr/bin/env bash
# Prints the version of the clone in the current directory: the tag of its commit, or else the last
# release with a suffix that grows with each commit. These are the versions after v1.2.3, in order:
#
#   Built from                              Command, deb, rpm, wheel   npm
#   the release                             1.2.3                      1.2.3
#   a client's source, without the command  1.2.3+source               1.2.4-0
#   a later commit                          1.2.3+TIME.COUNT.gHASH     1.2.4-0.TIME.COUNT.gHASH
#
# The last release is the higher of the last tag and the last line of test/compat/RELEASES. TIME is
# the commit's time, and COUNT is the number of commits. The version ends in .dirty if tracked files
# have changed. npm ignores what follows a +, so npm's versions are pre-releases of the next patch.
#
# go install knows only tags. In a clone without tags, the installed command has Go's version for
# the commit, which starts with v0.0.0-.
#
# A gate test derives the versions of the clients' sources from RELEASES. make release-check
# AREA=packages checks the order of all versions with pip, npm, dpkg and rpm.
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

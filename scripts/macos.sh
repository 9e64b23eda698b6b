#!/usr/bin/env bash
# Runs the short tests of all packages on Linux, in surroundings that resemble macOS. It finds
# tests that assume Linux, but says nothing about the kernel of macOS. Arguments replace those
# for go test.
set -euo pipefail
source "$(dirname "$0")/common.sh"

# macOS has only one IPv4 loopback address, so the script runs again in such a network. The inner
# user namespace gives up root, which the outer one needed for that.
if [ "${1:-}" != --isolated ]; then
  scripts/install.sh unshare ip
  go list -deps -test work >/dev/null # downloads the modules
  # shellcheck disable=SC2016 # the inner shell expands the arguments
  PATH=$PATH:/usr/sbin exec unshare --map-root-user --net sh -ec '
    ip link set lo up
    ip address del 127.0.0.1/8 dev lo
    ip address add 127.0.0.1/32 dev lo
    exec unshare --map-user 501 --map-group 20 "$@"' sh scripts/macos.sh --isolated "$@"
fi
shift
[ $# -gt 0 ] || set -- -short work
source scripts/gotest.sh

# files GOOS prints the Go files of a system. It omits those whose macOS form needs that kernel.
files() {
  local list format=
  for list in GoFiles TestGoFiles XTestGoFiles; do
    format+="{{range .$list}}{{\$.Dir}}/{{println .}}{{end}}"
  done
  GOOS=$1 go list -find -f "$format" work | grep -vE '/bootclock/|/statedir/fstype_' | sort
}

# overlay prints the file for go build -overlay that puts the sources of macOS in place of Linux's.
overlay() {
  local file copy n=0
  echo '{"Replace": {'
  {
    comm -23 <(files linux) <(files darwin) | sed 's/.*/"&": ""/'
    files darwin | tr '\n' '\0' | xargs -0 grep -lE '^//go:build|runtime\.GOOS' | while read -r file; do
      copy=$TMPDIR/overlay$((n++)).go
      sed 's|^//go:build.*||; s/unix\.TIOCGETA/unix.TCGETS/; s/runtime\.GOOS/"darwin"/g' "$file" >"$copy"
      ! grep -qxE '(import |\s)"runtime"' "$file" || echo 'var _ = runtime.GOOS // keeps the import in use' >>"$copy"
      echo "\"$file\": \"$copy\""
    done
  } | paste -sd,
  echo '}}'
}
overlay >"$TMPDIR/overlay.json"
GOFLAGS+=" -overlay=$TMPDIR/overlay.json"

# The sh of macOS is bash. It lacks these tools, or has them with other flags.
mkdir "$TMPDIR/bin"
ln -s "$BASH" "$TMPDIR/bin/sh"
for tool in flock ip nproc setsid sha256sum stat tac timeout unshare; do
  printf '#!/bin/sh\necho "%s is not portable to macOS" >&2\nexit 127\n' "$tool" >"$TMPDIR/bin/$tool"
  chmod +x "$TMPDIR/bin/$tool"
done
PATH=$TMPDIR/bin:$PATH

# Its TMPDIR is long, leads through a symbolic link, and ends with a slash.
mkdir -p "$TMPDIR/private/var/folders/00/000000000000000/T"
ln -s private/var "$TMPDIR/var"
(TMPDIR=$TMPDIR/var/folders/00/000000000000000/T/ RAPID_SEED=1 gotest -p 4 -timeout 30m "$@")

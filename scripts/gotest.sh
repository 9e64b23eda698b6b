# shellcheck shell=bash
# How the gate and the soak run go test. Source it after common.sh.

installed go || die "go not found: install Go $(awk '$1 == "go" { print $2 }' go.mod) or newer"

# One folder holds whatever the tests leave behind.
TMPDIR=${TMPDIR:-/tmp}
TMPDIR=$(mktemp -d "${TMPDIR%/}/holdfast.XXXXXX") # On macOS, it ends with a slash.
# The shared servers of the last test may still be exiting and removing their files.
remove_tmp() { chmod -R u+w "$TMPDIR" 2>/dev/null || true; rm -rf "$TMPDIR"; }
trap 'remove_tmp 2>/dev/null || { sleep 2; remove_tmp; }' EXIT
chmod 755 "$TMPDIR" # for tests that run as another user
export TMPDIR
unset HOLDFAST_STORE HOLDFAST_NAME HOLDFAST_TOKEN HOLDFAST_HELD

reporter=$TMPDIR/testreport
go build -o "$reporter" ./scripts/testreport

# try_install TOOL... installs tools. Outside CI a failure is not an error: the
# tests that need the tools are skipped and listed.
try_install() {
  scripts/install.sh "$@" || [ -z "${CI:-}" ]
}

# gotest ARGUMENT... runs go test once, uncached. It prints a line for each package,
# the output of failed tests, and the tests that lacked something. lint.sh runs vet.
# TEST_EVENTS names a file that collects the JSON events, with each test's time and output.
gotest() {
  go test -json -count=1 -vet=off "$@" | tee -a "${TEST_EVENTS:-/dev/null}" | "$reporter"
}

# gotest_race ARGUMENT... is gotest with the race detector, which needs a C compiler.
# It leaves out SQLite's translated C code, which it would make several times slower.
gotest_race() {
  if installed gcc; then
    CGO_ENABLED=1 gotest -race -gcflags=modernc.org/{sqlite/lib,libc/...,memory}=-race=false "$@"
  else
    echo "SKIP the race detector: missing gcc"
    CGO_ENABLED=0 gotest "$@"
  fi
}

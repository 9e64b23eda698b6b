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

# try_use_servers SERVER... is like try_install, for the servers that Debian lacks.
try_use_servers() {
  use_servers "$@" || [ -z "${CI:-}" ]
}

# try_install_stores TOOL... installs the tools, and the servers of the stores in STORE or of all.
try_install_stores() {
  local store selected=${STORE:-${STORES[*]}}
  for store in ${selected//,/ }; do
    case $store in
      sqlite) ;;
      redis | redlock) try_install redis-server ;;
      mysql) try_install mariadbd ;;
      kubernetes) try_install etcd && try_use_servers "$KUBERNETES_SERVER" ;;
      s3) try_use_servers "${S3_SERVERS[@]}" ;;
      mongodb) try_use_servers "$MONGODB_SERVER" ;;
      *) try_install "$store" ;;
    esac || return
  done
  [ "$(uname -s)" != Linux ] || set -- unshare ip "$@" # for broken networks
  try_install gcc "$@"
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

# test_orms ARGUMENT... runs the module test/orm. Lint does not see its tests of ent, which need generated code.
test_orms() (
  cd test/orm && go generate ./ent && go vet -tags soak,generated . && gotest "$@" -tags soak,generated .
)

# shellcheck shell=bash disable=SC2034 # other scripts use the variables
# Shared definitions. Sourcing this file changes to the root of the repository.

cd "$(dirname "${BASH_SOURCE[0]}")/.." || exit

# The repository has several Go modules, and a pattern such as ./store/... covers only the one that
# has the folder. "work" and "$ROOT_MODULE/store/..." cover those in go.work.
source scripts/modules.sh

# The versions of the Go tools. They stay out of go.mod, so that users of the module
# do not depend on them.
GOFUMPT=mvdan.cc/gofumpt@v0.12.0
STATICCHECK=honnef.co/go/tools/cmd/staticcheck@v0.8.2

# Without paths in the results, all clones and the trees of releases share Go's build cache.
GOFLAGS=$(go env GOFLAGS 2>/dev/null || true)
[[ $GOFLAGS == *-trimpath* ]] || GOFLAGS="${GOFLAGS:+$GOFLAGS }-trimpath"
export GOFLAGS

# No test may ask a cloud machine for its credentials.
export AWS_EC2_METADATA_DISABLED=true

# The names of the stores in test/harness/stores.
STORES=(sqlite redis redlock postgres mysql zookeeper etcd kubernetes s3 mongodb)

# The stores' servers that Debian has, as scripts/install.sh names them.
STORE_SERVERS=(redis-server postgres mariadbd zookeeper etcd)
GATE_TOOLS=(gcc curl pgrep unshare ip psql promtool python3 node npm zsh galera-4 "${STORE_SERVERS[@]}")

# The other stores' servers, as scripts/install-server.sh names them. The gate does not use them.
KUBERNETES_SERVER=kubernetes-1.34.3
S3_SERVERS=(seaweedfs-4.18 minio-2025.01.20)
MONGODB_SERVER=mongodb-8.0
SOAK_SERVERS=("$KUBERNETES_SERVER" "${S3_SERVERS[@]}" "$MONGODB_SERVER")

# use_servers SERVER... installs servers and adds them to the PATH. They come last, because
# their folders also have programs such as openssl.
use_servers() {
  local server program status=0
  for server in "$@"; do
    if program=$(scripts/install-server.sh "$server"); then PATH+=:${program%/*}; else status=1; fi
  done
  return $status
}

# installed TOOL reports whether a tool is usable.
installed() {
  case $1 in
    gcc) echo '#include <stdlib.h>' | gcc -E -x c - ;; # cgo needs the headers too
    python3) python3 -c 'import ensurepip, sys; sys.exit(sys.version_info < (3, 15))' ;; # a venv needs ensurepip
    node) node -e 'process.exit(parseInt(process.versions.node) < 26 ? 1 : 0)' ;;
    javac) javac --release 25 -version ;;
    postgres) command -v postgres || compgen -G '/usr/lib/postgresql/*/bin/postgres' ;;
    mariadbd) PATH=$PATH:/usr/sbin command -v mariadbd || installed mysqld ;;
    radosgw) command -v radosgw && command -v ceph-mon && command -v ceph-osd ;;
    galera-4) [ -f /usr/lib/galera/libgalera_smm.so ] ;;
    wine64) [ -x /usr/lib/wine/wine64 ] ;;
    zookeeper) command -v java && [[ -n ${HOLDFAST_ZOOKEEPER_CLASSPATH:-} || -f /usr/share/java/zookeeper.jar ]] ;;
    *) PATH=$PATH:/usr/sbin command -v "$1" ;;
  esac >/dev/null 2>&1
}

# among WORD WORD... reports whether the first word is one of the others.
among() { [[ $1 != *' '* && " ${*:2} " == *" $1 "* ]]; }

# die TEXT... ends the script with a reason.
die() {
  printf '%s\n' "$@" >&2
  exit 1
}

# stage NAME COMMAND... runs a step, says how long it took, and ends the script
# with the name of the step that failed.
stage() {
  local name=$1 began=$SECONDS
  shift
  printf '== %s\n' "$name"
  "$@" || die "== $name failed after $((SECONDS - began)) s"
  printf '== %s: %d s\n' "$name" "$((SECONDS - began))"
}

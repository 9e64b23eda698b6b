#!/usr/bin/env bash
# Installs the named tools with apt-get if they are missing. Where that is not
# possible, it names the Debian packages to install and exits with 1.
#
#   scripts/install.sh gcc redis-server
set -euo pipefail
source "$(dirname "$0")/common.sh"

# packages_of TOOL prints the Debian packages that provide a tool.
packages_of() {
  case $1 in
    etcd) echo etcd-server ;;
    etcdctl) echo etcd-client ;;
    gcc) echo gcc libc6-dev ;;
    ip) echo iproute2 ;;
    javac) echo default-jdk-headless ;;
    man) echo man-db ;;
    mariadbd) echo mariadb-server-core mariadb-client-core ;; # these have no service
    mke2fs) echo e2fsprogs ;;
    mvn) echo maven ;;
    node) echo nodejs ;;
    pgpool) echo pgpool2 ;;
    pgrep) echo procps ;;
    pip3) echo python3-pip ;;
    postgres) echo postgresql ;;
    promtool) echo prometheus ;;
    psql) echo postgresql-client ;;
    python3) echo python3 python3-venv ;;
    qemu-aarch64-static) echo qemu-user-static ;;
    qemu-system-x86_64) echo qemu-system-x86 ;;
    radosgw) echo radosgw ceph-mon ceph-osd ;;
    systemd-analyze) echo systemd ;;
    unshare) echo util-linux ;;
    x86_64-w64-mingw32-ld) echo binutils-mingw-w64-x86-64 ;;
    *) echo "$1" ;;
  esac
}

packages=()
for tool in "$@"; do
  installed "$tool" && continue
  read -ra more <<<"$(packages_of "$tool")"
  packages+=("${more[@]}")
done
[ ${#packages[@]} -gt 0 ] || exit 0

give_up() { die "cannot install ${packages[*]} (Debian package names): $1"; }

installed apt-get || give_up "apt-get not found"
as_root=(env DEBIAN_FRONTEND=noninteractive)
if [ "$(id -u)" != 0 ]; then
  installed sudo || give_up "not root, and sudo not found"
  if [ -t 0 ]; then as_root=(sudo "${as_root[@]}"); else as_root=(sudo -n "${as_root[@]}"); fi
fi
apt=("${as_root[@]}" apt-get -qq -y -o Acquire::Retries=3)

# services prints the servers' systemd units that exist.
services() {
  systemctl list-unit-files --no-legend {etcd,haproxy,nginx,pgbouncer,pgpool2,postgresql,prometheus,redis-server}.service 2>/dev/null |
    cut -d ' ' -f 1 || true
}

# Debian starts the servers that it installs, but the tests start their own. Services
# that existed before are left alone.
disable_new_services() {
  local unit
  for unit in $(services | grep -vxF "$old_services"); do
    "${as_root[@]}" systemctl -q disable "$unit" || echo "cannot disable $unit" >&2
    if systemctl -q is-active "$unit" 2>/dev/null; then "${as_root[@]}" systemctl stop "$unit"; fi
  done
}
old_services=$(services)
trap disable_new_services EXIT

echo "installing ${packages[*]}"
"${apt[@]}" update || give_up "apt-get update failed"
"${apt[@]}" --no-install-recommends --no-remove install "${packages[@]}" >/dev/null || give_up "apt-get install failed"
for tool in "$@"; do
  if among "$tool" python3 node javac && ! installed "$tool"; then
    die "this system's $tool is too old; put the version that CONTRIBUTING.md names on the PATH"
  fi
done

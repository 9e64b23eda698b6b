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
    gcc) echo gcc libc6-dev ;;
    ip) echo iproute2 ;;
    javac) echo default-jdk-headless ;;
    mvn) echo maven ;;
    node) echo nodejs ;;
    pip3) echo python3-pip ;;
    python3) echo python3 python3-venv ;;
    unshare) echo util-linux ;;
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
apt=(env DEBIAN_FRONTEND=noninteractive apt-get -qq -y -o Acquire::Retries=3)
if [ "$(id -u)" != 0 ]; then
  installed sudo || give_up "not root, and sudo not found"
  if [ -t 0 ]; then apt=(sudo "${apt[@]}"); else apt=(sudo -n "${apt[@]}"); fi
fi

echo "installing ${packages[*]}"
"${apt[@]}" update || give_up "apt-get update failed"
"${apt[@]}" --no-install-recommends install "${packages[@]}" >/dev/null || give_up "apt-get install failed"

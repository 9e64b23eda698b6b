#!/usr/bin/env bash
# Builds a Debian 12 guest with systemd in DIR, and the program DIR/bin/boot-systemd, which boots it
# without a network. The guest runs /mnt/checks from the disk that the program is given, and prints
# to standard output. Building needs root, and Debian on amd64.
#
#   scripts/systemd-guest.sh DIR
set -euo pipefail
source "$(dirname "$0")/common.sh"

dir=$1 root=$1/root
[ "$(id -u)" = 0 ] || die "cannot build the guest for systemd: debootstrap needs root"
scripts/install.sh python3 debootstrap mke2fs qemu-system-x86_64
# shellcheck disable=SC2016 # apt expands the field
mirror=$(apt-get indextargets --format '$(REPO_URI)' 'Label: Debian' | sed -n 1p)
[ -n "$mirror" ] || die "cannot build the guest for systemd: apt has no package list from a Debian mirror"
rm -rf "$root"
mkdir -p "$dir/bin"
debootstrap --variant=minbase --include=systemd,systemd-sysv,procps,iproute2,curl,redis-server bookworm "$root" "$mirror"

# Debian 12's Python is too old for the client, so gunicorn runs on a copy of the host's.
cp -a "$(python3 -c 'import sys; print(sys.base_prefix)')/." "$root/opt/python"
"$root/opt/python/bin/python3" -m pip install --quiet --root-user-action=ignore "$(grep '^gunicorn==' clients/python/tools.txt)"
install /dev/stdin "$root/usr/bin/gunicorn" <<'SCRIPT'
#!/bin/sh
exec /opt/python/bin/python3 -m gunicorn "$@"
SCRIPT

# The cloud kernel has NVMe and ext4 built in, so it needs no initial RAM disk.
cd "$dir"
kernel=$(apt-cache depends linux-image-cloud-amd64 | awk '/Depends:/ { print $2; exit }')
apt-get -qq -o APT::Sandbox::User=root download "$kernel"
dpkg-deb --fsys-tarfile "$kernel"_*.deb | tar -xO --wildcards './boot/vmlinuz-*' >vmlinuz

cat >"$root/etc/systemd/system/checks.service" <<'UNIT'
[Unit]
After=multi-user.target
FailureAction=poweroff-force

[Service]
ExecStart=/bin/sh -c 'mount -o ro /dev/nvme0n2 /mnt && exec bash /mnt/checks'
StandardOutput=tty
TTYPath=/dev/ttyS0

[Install]
WantedBy=multi-user.target
UNIT
chroot "$root" systemctl enable checks.service
chroot "$root" systemctl mask redis-server.service serial-getty@ttyS0.service
mke2fs -q -F -t ext4 -d "$root" disk.img 1G
rm -r "$root" "$kernel"_*.deb

# With -icount, the guest's clock follows its work, so a busy host causes no timeouts.
cat >bin/boot-systemd <<SCRIPT
#!/bin/sh
exec qemu-system-x86_64 -accel tcg -icount shift=1 -rtc clock=vm -m 1024 -nic none -display none -serial stdio -monitor none -no-reboot \\
  -drive file='$dir/disk.img',format=raw,if=none,id=root,snapshot=on -device nvme,serial=1 -device nvme-ns,drive=root,nsid=1 \\
  -drive file="\$1",format=raw,if=none,id=checks,snapshot=on -device nvme-ns,drive=checks,nsid=2 \\
  -kernel '$dir/vmlinuz' -append 'root=/dev/nvme0n1 rootwait rw console=ttyS0 quiet panic=-1 mitigations=off no_timer_check systemd.show_status=0'
SCRIPT
chmod +x bin/boot-systemd

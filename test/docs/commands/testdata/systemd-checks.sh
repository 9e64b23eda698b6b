#!/usr/bin/env bash
# Runs in the guest, with the guide's units, the command and the Python client in /mnt.
set -Eeu
trap 'journalctl --no-pager -n 60; echo "FAILED in line $LINENO"' ERR

# await COMMAND... repeats a command for up to a minute.
await() {
  for _ in $(seq 120); do
    if "$@" >/dev/null 2>&1; then return; fi
    sleep 0.5
  done
  return 1
}
property() { systemctl show --value --property "$2" "$1"; }
has_lines() { [ "$(wc -l <"$2")" -ge "$1" ]; }
stops_cleanly() { systemctl stop "$@" && [ "$(property "$1" Result)" = success ]; }
logged() { journalctl --unit "$1" | grep -q "$2"; }

useradd --system --home-dir /srv/app --create-home app
install /mnt/holdfast /usr/bin
install -D -m 600 <(echo secret) /etc/holdfast/redis-password
cp /mnt/units/* /etc/systemd/system
cp -r /mnt/python/holdfast /srv/app
echo '192.0.2.1 redis.example' >>/etc/hosts
export HOLDFAST_STORE=redis://:secret@redis.example
cd /srv/app

# Redis stands for a remote server, which outlasts the guest's network.
cat >/etc/systemd/system/remote.service <<'UNIT'
[Unit]
DefaultDependencies=no
Before=network.service
[Service]
ExecStart=redis-server --requirepass secret --save ""
UNIT
cat >/etc/systemd/system/network.service <<UNIT
[Unit]
Before=network-online.target
[Service]
Type=oneshot
RemainAfterExit=yes
Environment=HOLDFAST_STORE=$HOLDFAST_STORE
ExecStart=ip address add 192.0.2.1/32 dev lo
ExecStop=sh -c 'holdfast jobs --json shop/long | grep -q "state...succeeded" && echo "PASSED a shutdown during a job" >/dev/kmsg'
ExecStop=ip address del 192.0.2.1/32 dev lo
UNIT
mkdir /etc/systemd/system/shop-cron.service.d
printf '[Service]\nMemoryMax=200M\n' >/etc/systemd/system/shop-cron.service.d/memory.conf
printf '#!/bin/sh\necho ran >>/srv/app/reports\n' >report
printf '#!/bin/sh\ntouch /srv/app/leading\nexec sleep 1000\n' >scheduler
chmod +x report scheduler
cat >app.py <<'PYTHON'
import holdfast

def app(environ, start_response):
    with holdfast.lock("page") as lease:
        start_response("200 OK", [])
        return [f"token {lease.token}".encode()]
PYTHON
echo '*/3 * * * * * * echo tick >>ticks' >crontab
dmesg --console-level 7
systemctl start remote.service network.service
await holdfast ls
bash -e /mnt/enable

await has_lines 1 ticks
daemon=$(property shop-cron MainPID)
echo "PASSED the start of cron"
once() { date -d '+10 seconds' '+%S %M %H * * * *'; }
printf '# holdfast: --name hungry\n%s tail /dev/zero\n' "$(once)" >>crontab
systemctl reload shop-cron
await logged shop-cron 'loaded 2 jobs'
echo "PASSED a reload of cron"
await logged shop-cron 'hungry.*SIGKILL'
await has_lines $(($(wc -l <ticks) + 2)) ticks
[ "$(property shop-cron MainPID) $(property shop-cron ActiveState)" = "$daemon active" ]
echo "PASSED a job that runs out of memory"
printf '# holdfast: --name yearly\n@yearly touch by-hand\n' >>crontab
systemctl reload shop-cron
await holdfast jobs --run shop/yearly
test -e by-hand
echo "PASSED a manual run"
stops_cleanly shop-cron
echo "PASSED the stop of cron"

systemctl is-active --quiet report.timer
systemctl start report.service
systemctl start report.service
[ "$(wc -l <reports)" = "$(holdfast jobs --json report | grep -o '"tick":"[^"]*"' | sort -u | wc -l)" ]
echo "PASSED a timer's job"

await test -e leading
holdfast leader scheduler
stops_cleanly scheduler
if holdfast leader scheduler; then false; fi
echo "PASSED an elected service"

served() { curl --silent --max-time 60 --unix-socket /run/web.sock http://web/ | grep -q token; }
served
[ "$(property web ActiveState)" = active ]
systemctl reload web
await logged web 'Hang up'
served
stops_cleanly web.service web.socket
echo "PASSED a server under the agent"

printf '# holdfast: --name long\n%s touch began; sleep 10\n' "$(once)" >crontab
systemctl start shop-cron
await test -e began
systemctl poweroff

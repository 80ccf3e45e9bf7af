#!/usr/bin/env bash
# The life of the package, as docs/how-to/install.md tells it. It runs in the root that try.sh makes, and nowhere else.
set -Eeuo pipefail
[ -f /opt/old/muster.deb ] || { echo "run make test-deb" >&2; exit 1; }
trap 'echo "FAIL in line $LINENO: $BASH_COMMAND"; journalctl -u muster -n 30 --no-pager' ERR
export DEBIAN_FRONTEND=noninteractive HOME=/root
conf=/etc/muster/muster.conf

install_from() { (cd "/opt/$1" && apt install -y -qq -o Dpkg::Use-Pty=0 ./muster.deb); }
unit() { systemctl show --value --property "$1" muster; }
count() { muster query --base shop --format csv -c COUNT | tail -n 1; }
fails() { ! "$@"; }
is() { [ "$1" = "$2" ] || { echo "got \"$1\", want \"$2\""; return 1; }; }
logged() { journalctl -u muster --no-pager -o cat | grep -- "$1" >/dev/null; }
serves_anew() { [ "$(unit MainPID)" != "$pid" ] && [ "$(unit ActiveState)" = active ]; }
soon() {
  for _ in $(seq 300); do "$@" && return; sleep 0.2; done
  return 1
}

echo "== install, start and ask"
install_from old
is "$(unit ActiveState)" inactive
systemd-analyze verify muster.service
systemd-analyze security --threshold=20 muster.service | tail -n 1
systemctl enable --now muster
muster version
muster query -c "CREATE BASE shop; USE shop; UPSERT CONTACT 'ann' SET country = 'PL'; UPSERT CONTACT 'bob' SET country = 'DE'"
pid=$(unit MainPID)
is "$(stat -c %U "/proc/$pid")" muster
is "$(unit StatusText)" "serving http://127.0.0.1:7070"
muster admin backup create --to /var/backups/muster

echo "== reload"
echo "log = loud" >>$conf
fails systemctl reload muster
sed -i 's/= loud/= debug/' $conf
systemctl reload muster
soon logged "log from info to debug"
is "$(unit MainPID)" "$pid"

echo "== kill"
kill -9 "$pid"
soon serves_anew
is "$(count)" 2

echo "== upgrade"
pid=$(unit MainPID)
install_from new
serves_anew
is "$(count)" 2
grep -qx "log = debug" $conf

echo "== remove, and install again"
apt remove -y -qq -o Dpkg::Use-Pty=0 muster
is "$(unit MainPID)" 0
fails test -e /usr/bin/muster
install_from new
grep -qx "log = debug" $conf
systemctl start muster
is "$(count)" 2

echo "== purge"
apt purge -y -qq -o Dpkg::Use-Pty=0 muster
fails test -e $conf
fails test -L /etc/systemd/system/multi-user.target.wants/muster.service
test -f /var/lib/muster/muster.json

echo "== a node that waits for muster admin init"
mv /var/lib/muster /var/lib/muster.kept
install_from new
muster admin certs --dir /etc/muster/certs
chown -R muster: /etc/muster/certs
printf '%s\n' "certs = /etc/muster/certs" "peer = 127.0.0.1:7201" "join = 127.0.0.1:7201" >>$conf
timeout 60 systemctl start muster
is "$(unit StatusText)" "waiting to join a cluster, or for muster admin init"
systemctl stop muster
is "$(unit Result)" success
systemctl start muster
muster admin init --wait --timeout 1m
muster admin status --wait --timeout 1m

echo "== wrong options are not tried again"
echo "htp = 1" >>$conf
fails systemctl restart muster
is "$(unit ActiveState)" failed
echo PASS

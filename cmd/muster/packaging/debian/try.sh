#!/usr/bin/env bash
# Boots a fresh Debian root without a network, and runs lifecycle.sh in it. `make test-deb` runs it.
# Usage: try.sh OLD.deb NEW.deb
set -euo pipefail
if [ "$(id -u)" != 0 ] || ! command -v debootstrap >/dev/null || ! command -v systemd-nspawn >/dev/null; then
  echo "this needs root, and the packages debootstrap and systemd-container" >&2
  exit 1
fi

root=$(mktemp -d)
trap 'rm -rf --one-file-system "$root"' EXIT
chmod 755 "$root"
echo "making a root of Debian ${SUITE:=bookworm} in $root"
debootstrap --variant=minbase --include=systemd,ca-certificates "$SUITE" "$root" ${MIRROR:+"$MIRROR"} | tail -n 1

install -D -m 644 "$1" "$root/opt/old/muster.deb"
install -D -m 644 "$2" "$root/opt/new/muster.deb"
install -m 755 "$(dirname "$0")/lifecycle.sh" "$root/opt"
cat >"$root/etc/systemd/system/lifecycle.service" <<'UNIT'
[Unit]
SuccessAction=exit
FailureAction=exit
[Service]
Type=oneshot
ExecStart=/opt/lifecycle.sh
StandardOutput=file:/opt/log
TimeoutStartSec=10min
UNIT

alone=()
[ -d /run/systemd/system ] || alone=(--register=no --keep-unit) # the host has no systemd to register with
systemd-nspawn --quiet --directory "$root" --private-network --link-journal=no --console=passive "${alone[@]}" \
  --boot systemd.unit=lifecycle.service || true # the log tells
cat "$root/opt/log"
grep -qx 'PASS' "$root/opt/log"

#!/usr/bin/env bash
# Builds an archive for each target, a .deb for each one of Linux, and their checksums. `make packages` runs it.
# Usage: build.sh FOLDER OS/ARCH...
set -euo pipefail
: "${VERSION:?}" "${NFPM:?}"
out=$1 here=cmd/muster/packaging
shift

scratch=$(mktemp -d)
trap 'rm -rf "$scratch"' EXIT
umask 022
mkdir -p "$out"
export SOURCE_DATE_EPOCH=${SOURCE_DATE_EPOCH:-$(git log -1 --format=%ct 2>/dev/null || date +%s)}
made=()

for target in "$@"; do
  os=${target%/*} arch=${target#*/}
  name=muster_${VERSION}_${os}_${arch}
  stage=$scratch/$name
  mkdir "$stage"
  GOOS=$os GOARCH=$arch make --no-print-directory build AS_VERSION="$VERSION" PROGRAM="$stage/muster"
  cp -R LICENSE README.md docs "$here/completion" "$here/monitoring" "$stage"
  if [ "$os" = linux ]; then
    cp "$here/muster.conf" "$here/muster.service" "$stage"
    deb=muster_${VERSION}-${PACKAGE_RELEASE:=1}_$arch.deb
    STAGE=$stage ARCH=$arch PACKAGE_RELEASE=$PACKAGE_RELEASE $NFPM package --config "$here/nfpm.yaml" --packager deb --target "$out/$deb"
    made+=("$deb")
  fi
  tar -C "$scratch" --owner=0 --group=0 --numeric-owner -czf "$out/$name.tar.gz" "$name"
  made+=("$name.tar.gz")
done

cd "$out"
if command -v sha256sum >/dev/null; then sha256sum "${made[@]}"; else shasum -a 256 "${made[@]}"; fi | tee SHA256SUMS

#!/bin/sh
# Install the programs that only some tests need. Without them, those tests are skipped.
# This does nothing unless it runs as root on Debian, as on a CI machine.
set -u
if [ "$(id -u)" != 0 ] || ! command -v apt-get >/dev/null 2>&1; then
  exit 0
fi
scripts=$(dirname "$0")
sh "$scripts/need.sh" fish=fish jq=jq minisign=minisign pipx=pipx signify-openbsd=signify-openbsd zsh=zsh ||
  echo "Tests that need these programs will be skipped." >&2

# Installing the docker-registry package would start a network service, so unpack only its program.
if command -v docker-registry >/dev/null 2>&1 || [ -x build/tools/docker-registry ]; then
  exit 0
fi
unpacked=$(mktemp -d)
trap 'rm -rf "$unpacked"' EXIT
download() { (cd "$unpacked" && apt-get -qq download docker-registry) >/dev/null 2>&1; }
if { download || { apt-get -qq update >/dev/null 2>&1 && download; }; } && dpkg-deb -x "$unpacked"/*.deb "$unpacked"; then
  mkdir -p build/tools
  cp "$unpacked/usr/bin/docker-registry" build/tools/
else
  echo "Tests against a real OCI registry will be skipped." >&2
fi

#!/bin/sh
# Ensure that commands are installed: need.sh COMMAND=DEBIAN_PACKAGE ...
# As root on Debian, install the missing packages. Otherwise, print the command that installs them, and fail.
set -eu
missing=""
for pair in "$@"; do
  command -v "${pair%%=*}" >/dev/null 2>&1 || missing="$missing ${pair#*=}"
done
[ -n "$missing" ] || exit 0

has() { command -v "$1" >/dev/null 2>&1; }

if [ "$(id -u)" = 0 ] && has apt-get; then
  echo "Installing with apt-get:$missing" >&2
  export DEBIAN_FRONTEND=noninteractive
  # shellcheck disable=SC2086
  { apt-get -qq update && apt-get -qq install --no-install-recommends -y $missing; } >/dev/null && exit 0
fi

if [ "$(uname -s)" = Darwin ]; then command="brew install"
elif has apt-get; then command="sudo apt-get install"
elif has dnf; then command="sudo dnf install"
elif has apk; then command="sudo apk add"
elif has pacman; then command="sudo pacman -S"
elif has zypper; then command="sudo zypper install"
elif has brew; then command="brew install"
else
  echo "Install these packages, then run make again:$missing" >&2
  exit 1
fi
for package in $missing; do
  case "$command:$package" in
    *apt-get*:* | *apk*:openssh-client) ;;
    *dnf*:gnupg) package=gnupg2 ;;
    *zypper*:gnupg) package=gpg2 ;;
    *dnf*:openssh-client | *zypper*:openssh-client) package=openssh-clients ;;
    *:openssh-client) package=openssh ;;
  esac
  command="$command $package"
done
printf 'Some required programs are missing. Install them, then run make again:\n  %s\n' "$command" >&2
exit 1

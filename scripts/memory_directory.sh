#!/bin/sh
# Create a temporary directory in memory, and print its path. Fail if this machine has no suitable place for one.
set -eu
parent=/dev/shm
needed_kilobytes=6000000 # The tests use about 2.5 GB.

# macOS has no such directory.
[ -w "$parent" ]

# In a container, it is usually small and forbids running programs.
free_kilobytes=$(df -Pk "$parent" | awk 'NR == 2 { print $4 }')
[ "$free_kilobytes" -ge "$needed_kilobytes" ]
if grep -q " $parent .*noexec" /proc/mounts; then
  exit 1
fi

# The name is short, because the path of a Unix socket is limited to about 100 bytes.
directory=$(mktemp -d "$parent/XXXX")
# Gitea refuses to run as root, so its test starts it as another user.
chmod 711 "$directory"
echo "$directory"

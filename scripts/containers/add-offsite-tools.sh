#!/usr/bin/env bash
# Adds raftd-offsite, and the programs that it runs, to a directory that make-root.sh has filled.
# They are taken from PATH on a Debian system.
#
#   add-offsite-tools.sh DIRECTORY
set -euo pipefail

[ $# = 1 ] || { echo "usage: add-offsite-tools.sh DIRECTORY" >&2 && exit 64; }
root=$1
here=$(dirname "$0")

mapfile -t programs < <(dpkg-query --listfiles coreutils | grep -E '^(/usr)?/bin/.')
for name in age age-keygen awk bash cmp find flock grep iconv rclone sed setsid sh xargs zstd; do
    programs+=("$(type -P $name)") || { echo "add-offsite-tools.sh: $name is not installed" >&2 && exit 1; }
done
"$here/make-root.sh" -programs-only "$root" "${programs[@]}"
install "$here/../offsite/raftd-offsite" "$root/usr/bin"
ln -s usr/bin "$root/bin"
install -d -m 700 -o 4001 -g 4001 "$root/var/lib/raftd-archive" # USER in the Containerfile

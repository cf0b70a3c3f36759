#!/usr/bin/env bash
# Collects the files of the container image on a Debian system, as root: the programs, their
# libraries, iconv's module for UTF-16, the public CA certificates, the time zones, the user raftd
# and its directories.
#
#   make-root.sh [-programs-only] DIRECTORY PROGRAM...
#
# -programs-only collects only the programs, libraries and licences, and does not need root.
set -euo pipefail

programs_only=
if [ "${1:-}" = -programs-only ]; then
    programs_only=yes
    shift
fi
[ $# -ge 2 ] || { echo "usage: make-root.sh [-programs-only] DIRECTORY PROGRAM..." >&2 && exit 64; }
root=$1
shift
id=4001 # USER in the Containerfile
ca_file=/etc/ssl/certs/ca-certificates.crt
umask 022

mkdir -p "$root"/{usr/bin,var/lib/dpkg/status.d}
install "$@" "$root/usr/bin"
install -D -m 644 "$(dirname "$0")/../../LICENSE" "$root/usr/share/doc/raftd/copyright"

# Debian's libraries must come first. The image gcc:16 prefers its own libgcc_s and libstdc++ in
# /usr/local, which dpkg does not know, and where the programs would not find them.
search_path=$(ldd "$BASH" | grep -oP '/\S+(?=/libc\.so)')${LD_LIBRARY_PATH:+:$LD_LIBRARY_PATH}
mapfile -t libraries < <(LD_LIBRARY_PATH=$search_path ldd "$@" | grep -oP '/\S+(?= \(0x)' | sort -u)
cp --dereference --parents "${libraries[@]}" "$root"

# packages_of FILE...: dpkg knows some libraries below /lib and others below /usr/lib, so it is
# queried for both paths, and reports an error for one of them.
packages_of() {
    realpath "$@" | sed 's|^/usr||; p; s|^|/usr|' | { xargs dpkg-query --search 2>/dev/null || true; } |
        grep -v '^diversion' | sed 's/: .*//' | sort -u
}

# Record the package versions where vulnerability scanners look for them, and the licences.
mapfile -t packages < <(packages_of "$@" "${libraries[@]}")
dpkg-query --status "${packages[@]}" |
    awk -v RS= -v directory="$root/var/lib/dpkg/status.d" '{ print >(directory "/" $2) }'
for package in "${packages[@]}"; do
    licence=/usr/share/doc/${package%:*}/copyright
    [ ! -e "$licence" ] || install -D -m 644 "$licence" "$root$licence"
done
cp -R --parents /usr/share/common-licenses "$root"
[ -z "$programs_only" ] || exit 0

mkdir -p "$root"/{dev,etc/raftd,proc,sys,usr/lib/ssl,usr/local/bin,var/backups}
install -d -m 1777 "$root/tmp" "$root/var/tmp"
install -d -m 700 -o $id -g $id "$root/var/lib/raftd" "$root/var/backups/raftd"
echo "raftd:x:$id:$id::/var/lib/raftd:/usr/sbin/nologin" >"$root/etc/passwd"
echo "raftd:x:$id:" >"$root/etc/group"
echo "hosts: files dns" >"$root/etc/nsswitch.conf"
ln -s ../../bin/raftd "$root/usr/local/bin/etcd"
ln -s $ca_file "$root/usr/lib/ssl/cert.pem"
# iconv(3) loads its module for UTF-16 from the directory that glibc was built with.
gconv=$(dpkg-query --listfiles "libc6:$(dpkg --print-architecture)" | grep '/gconv$')
cp --parents "$gconv"/{gconv-modules,UTF-16.so} "$root"
tar -C / -c --exclude={right,posix,localtime} usr/share/zoneinfo | tar -C "$root" -x
cp --dereference --parents $ca_file /etc/os-release "$root"

#!/usr/bin/env bash
# Adds Debian's etcdctl or etcdutl to a directory that make-root.sh has filled, at the paths that
# they have in etcd's image. They need only the C library, which is already there. The packages are
# unpacked instead of installed, because etcdutl is packaged with the server.
#
#   add-etcd-tools.sh DIRECTORY [etcdctl] [etcdutl]
set -euo pipefail

declare -A packages=([etcdctl]=etcd-client [etcdutl]=etcd-server)

fail() { # STATUS LINE...
    printf '%s\n' "${@:2}" >&2
    exit "$1"
}

add_tool() { # TOOL
    local package=${packages[$1]} licence
    apt-get download "$package"
    dpkg-deb --extract "$package"_*.deb "$package"
    if [ ! -x "$package/usr/bin/$1" ]; then
        fail 1 "$1 is not in $package $(dpkg-deb --field "$package"_*.deb Version), the version for this base image." \
            "Remove $1 from ETCD_TOOLS."
    fi
    install "$package/usr/bin/$1" "$root/usr/local/bin"

    # As in make-root.sh, record the version for vulnerability scanners, and the licence.
    dpkg-deb --field "$package"_*.deb >"$root/var/lib/dpkg/status.d/$package"
    licence=usr/share/doc/$package/copyright
    install -D -m 644 "$package/$licence" "$root/$licence"
}

[ $# -ge 1 ] || fail 64 "usage: add-etcd-tools.sh DIRECTORY [etcdctl] [etcdutl]"
root=$(realpath "$1")
shift
[ $# -gt 0 ] || exit 0
for tool; do
    [ -n "${packages[$tool]:-}" ] ||
        fail 64 "ETCD_TOOLS contains '$tool'; it accepts etcdctl and etcdutl, separated by a space."
done

umask 022
downloads=$(mktemp -d)
trap 'rm -rf "$downloads"' EXIT
chown _apt "$downloads" # apt downloads as this user
cd "$downloads"
apt-get update # the package lists in a cached layer can refer to deleted files
for tool; do add_tool "$tool"; done

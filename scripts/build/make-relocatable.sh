#!/usr/bin/env bash
# Collects the files of the binary tarball, which runs wherever it is unpacked, in a new DIRECTORY.
# PREFIX is an installation of raftd on this Debian system.
#
#   make-relocatable.sh DIRECTORY PREFIX
# shellcheck disable=SC2016 # the dynamic linker expands $ORIGIN
set -euo pipefail
. "$(dirname "$0")/../lib/common.sh"

[ $# -eq 2 ] || { echo "usage: make-relocatable.sh DIRECTORY PREFIX" >&2 && exit 64; }
prefix=$(realpath "$2")
umask 022
mkdir "$1"
cd "$1"
mkdir -p lib/fallback licences share

"$top/scripts/containers/make-root.sh" -programs-only root "$prefix"/bin/{raftd,raftctl}
mv root/usr/bin .
install "$prefix/bin/raftd-offsite" bin
cp -R "$prefix/share/man" share
mv root/usr/share/doc/raftd/copyright LICENSE
mv root/usr/share/common-licenses licences

multiarch=$(basename "$(find root -name libc.so.6 -printf %h)") # such as x86_64-linux-gnu

# glibc must match the system's dynamic linker and name service modules, so it is left out.
# So is iconv's module for UTF-16, which uses private symbols of the glibc that it belongs to.
glibc_files=$(dpkg-query --listfiles "libc6:$(dpkg --print-architecture)" | sed 's|.*/||')
while IFS= read -r library; do
    grep -qxF "${library##*/}" <<<"$glibc_files" || mv "$library" lib
done < <(find root -name '*.so.*')
rm root/var/lib/dpkg/status.d/libc6
for status in root/var/lib/dpkg/status.d/*; do
    mv "root/usr/share/doc/${status##*/}/copyright" "licences/${status##*/}"
    sed -nE '/^(Package|Source|Version):/p; $s/.*//p' "$status"
done >licences/VERSIONS
# shellcheck disable=SC2046 # a list of words
dpkg-query --show --showformat '${source:Package}=${source:Version}\n' \
    $(sed -n "s/^Package: \(.*\)/\1:$(dpkg --print-architecture)/p" licences/VERSIONS) | LC_ALL=C sort -u >licences/SOURCES
rm -r root

# Unlike a wrapper that sets LD_LIBRARY_PATH, a run path does not affect child processes.
patchelf --set-rpath '$ORIGIN' lib/*.so.*
patchelf --set-rpath '$ORIGIN/../lib' bin/raftctl
# Debian 12's libcrypt alone needs a later glibc than RHEL 9 and Ubuntu 22.04 have. Nearly every
# system has that library, so raftd prefers the system's copy.
mv lib/libcrypt.so.* lib/fallback
patchelf --set-rpath '$ORIGIN/../lib:/lib64:/lib/'"$multiarch"':$ORIGIN/../lib/fallback' bin/raftd

# glibc_for FILE...: prints the oldest version of glibc that can load them.
glibc_for() {
    objdump -p "$@" | sed -n 's/^ .* GLIBC_\([0-9.]*\)$/\1/p' | sort -V | tail -n 1
}
glibc=$(glibc_for bin/{raftd,raftctl} lib/*.so.*)
glibc_with_fallback=$(glibc_for bin/{raftd,raftctl} lib/*.so.* lib/fallback/*)
system=$(sed -n 's/^PRETTY_NAME="\(.*\)"$/\1/p' /etc/os-release)

cat >README <<END
raftd: a replicated key-value server

These programs run from any directory, without root. They need Linux with glibc $glibc or later, and
libcrypt.so.1. On a system without that library, raftd uses a copy that needs glibc $glibc_with_fallback.
To read files in UTF-16, they use the system's gconv/UTF-16.so, which is a part of glibc.

    export PATH="\$PWD/bin:\$PATH"
    man raftd-tutorial

Keep bin and lib together: link to the programs with "ln -s" instead of copying them. Through a
link named etcd, raftd accepts etcd's flags; see raftd-etcd(7).

The libraries in lib, including OpenSSL, get no updates from your distribution. For their security
fixes, replace this directory with a newer build. They look for the system's CAs at Debian's paths;
on other systems, specify a CA file, as in "raftctl -ca FILE".

LICENSE applies to raftd. The libraries are from $system. Their only
change is a run path, added with patchelf. The directory licences has their licences and VERSIONS.

Several libraries are under the GNU LGPL. You may replace any of them with your own build. If you
distribute this directory, you must also provide their source. licences/SOURCES lists the exact
source packages of all libraries. There are three ways to get them:

  - Unpack the release's file raftd_VERSION_library-sources_ARCHITECTURE.tar.gz, which
    "scripts/package.sh -sources" builds together with this directory.
  - On that Debian release, run "scripts/build/fetch-sources.sh licences/SOURCES DIRECTORY" from
    raftd's source tarball. It needs no root, but finds only versions that are still on the mirrors.
  - For any version, install the package devscripts, and run "debsnap NAME VERSION".
END

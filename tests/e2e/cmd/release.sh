#!/usr/bin/env bash
# scripts/package.sh builds the same bytes from two clones of a commit, and its tarball is complete.
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/lib.sh"
command -v dh >/dev/null || skip "debhelper is not installed"
command -v flit >/dev/null || skip "flit is not installed"
command -v patchelf >/dev/null || skip "patchelf is not installed"
[ -e "$top/.git" ] || skip "this is not a git checkout"
begin 1
cd "$dir" || exit 1
unset RAFTD_BUILD MAKEFLAGS
export RAFTD_NO_INSTALL=1 DEB_BUILD_OPTIONS=noopt # cmd/package.sh tests the optimized packages

# A repository of its own, so that the test covers uncommitted changes too.
commit_sources() (
    mkdir origin && cd origin && git init -q &&
        git -C "$top" ls-files -z | tar -C "$top" --null -T - -c | tar -x --no-same-owner &&
        git add -f . && git -c user.name=test -c user.email=test@example.org commit -q --no-gpg-sign -m test
)

# build_in DIRECTORY UMASK OPTION [VARIABLE=VALUE...]
build_in() (
    umask "$2"
    git clone -q "file://$dir/origin" "$1" && env "${@:4}" "$1/scripts/package.sh" ${3:+"$3"}
)

check "the sources are committed" commit_sources
check "a clone is packaged" build_in a 002 '' TZ=UTC0 LC_ALL=C
sources=$(tar -xOf a/build/raftd_*_linux_*.tar.gz --wildcards '*/licences/SOURCES')
use_own_mirror
for source in $sources; do publish_source "${source%=*}" "${source#*=}"; done
check "and another, in a different environment and with the libraries' source" \
    build_in other/clone 077 -sources TZ=NZST-12 LC_ALL=C.UTF-8 CFLAGS=-O1
matches "the list of sources has those under the LGPL" 'gnutls28=.*libxcrypt=' "$sources"
equals "their archive has each listed source" "$sources" \
    "$(tar -xOf other/clone/build/raftd_*_library-sources_*.tar.gz | awk '{ print $4 "=" $5 }' | LC_ALL=C sort)"
check "and a checksum" grep -q ' raftd_.*_library-sources_' other/clone/build/SHA256SUMS
matches "the tarball and the Debian packages have checksums" ' raftd-[0-9.]+\.tar\.gz.* raftd_.*\.deb.* raftd-client_.*\.deb$' \
    "$(cat a/build/SHA256SUMS)"
matches "and so have the client modules" ' raftd_client-.*\.whl.* raftd-client-.*\.tgz' "$(cat a/build/SHA256SUMS)"
check "which are correct" env -C a/build sha256sum --quiet --check SHA256SUMS
check "also for the second build" env -C other/clone/build sha256sum --quiet --check "$dir/a/build/SHA256SUMS"
equals "everyone can read the files, whatever the umask" 644 \
    "$(cd other/clone/build && cut -d ' ' -f 3 SHA256SUMS | xargs stat -c %a SHA256SUMS | sort -u)"

matches "the binary tarball has a checksum" ' raftd_[0-9.]+_linux_[a-z0-9]+\.tar\.gz' "$(cat a/build/SHA256SUMS)"
if may_mount; then
    check "the binary tarball runs where it is unpacked" \
        env top_builddir="$build" "$top/tests/e2e/cmd/relocatable.sh" a/build/raftd_*_linux_*.tar.gz
else
    skip_part "hiding the system's libraries from the binary tarball needs root and namespaces"
fi

wheel=$(echo a/build/*.whl)
check "Python imports the wheel" env PYTHONPATH="$wheel" /usr/bin/python3 -c 'from raftd_client import Client'
for file in LICENSE job_queue; do
    matches "the wheel has $file" "$file" "$(/usr/bin/python3 -m zipfile -l "$wheel")"
done
for file in LICENSE README job_queue.mjs package.json raftd_client.mjs types/raftd_client.d.mts; do
    matches "the npm archive has $file" "package/$file" "$(tar -tf a/build/*.tgz)"
done

tar -xf a/build/raftd-*.tar.gz
prints_nothing "the tarball has exactly the committed files and those of autoreconf" \
    diff -rq -x .git -x .gitignore -x aclocal.m4 -x build-aux -x configure -x Makefile.in origin raftd-*
finish

#!/usr/bin/env bash
# Builds the files of a release in the build tree, from a checkout or an unpacked tarball: the
# source tarball, the Debian packages raftd and raftd-client, a binary tarball that runs wherever it
# is unpacked, the client modules for pip and npm, and SHA256SUMS.
#
# The binary tarball contains libraries under the LGPL, so publish it only together with their
# source. -sources downloads that, and packs it as a further file.
#
# The same commit, compiler and versions of the build dependencies give the same bytes, regardless
# of the directory, user, umask, locale and time.
set -eu
. "$(dirname "$0")/lib/common.sh"

usage="usage: package.sh             build the source and binary tarballs, the Debian, pip and npm packages, and their checksums
       package.sh -sources    also download and pack the source of the binary tarball's libraries
environment: CC, RAFTD_BUILD (build), RAFTD_NO_INSTALL=1, DEB_BUILD_OPTIONS"

# from_commit FORMAT: prints that of the last commit, as git log does; fails outside a checkout.
from_commit() {
    [ -e "$top/.git" ] || return 1
    TZ=UTC0 git -C "$top" log -1 --date=format-local:%Y%m%d%H%M%S --format="$1" 2>/dev/null
}

# In a checkout the version ends with the time of the commit, so that apt upgrades to a later one.
# No tag is needed: a clone may have none.
package_version() {
    local time
    if time=$(from_commit %cd); then
        echo "$version+git$time"
    else
        echo "$version"
    fi
}

changelog() {
    local commit
    commit=$(from_commit %H) || commit="a release"
    printf 'raftd (%s) unstable; urgency=medium\n\n  * Built from %s.\n\n' "$(package_version)" "$commit"
    printf ' -- %s  %s\n' "$(sed -n 's/^Maintainer: //p' "$top/scripts/debian/control")" \
        "$(date -u -R -d "@$SOURCE_DATE_EPOCH")"
}

# archive DIRECTORY FILE: packs a directory of $work without the owners, times and directory order
# of this machine, which "make dist" would record.
archive() (
    set -o pipefail
    tar -C "$work" --create --format=ustar --sort=name --mtime="@$SOURCE_DATE_EPOCH" \
        --owner=0 --group=0 --numeric-owner --mode=a=rX,u+w,a-s "$1" | gzip -9 --no-name >"$work/$2"
)

build_tarball() {
    quietly "make distdir" make -C "$build" distdir distdir="package/$name"
    archive "$name" "$name.tar.gz"
    rm -rf "${work:?}/$name"
}

build_wheel() {
    quietly "the wheel" /usr/bin/python3 -m flit_core.wheel --outdir "$work" "$work/$name/scripts/clients/python"
}

# An npm archive is a tarball of the directory "package", so npm itself is not needed.
build_npm_archive() {
    local module_version
    cp -R "$work/$name/scripts/clients/node" "$work/package"
    module_version=$(sed -n 's/^  "version": "\(.*\)",$/\1/p' "$work/package/package.json")
    [ -n "$module_version" ] || die "package.json names no version"
    archive package "raftd-client-$module_version.tgz"
}

# The compiler flags are Debian's. The compiler need not be a package, so neither Build-Depends nor
# the implicit build-essential may demand one.
build_debian_packages() (
    cd "$work/$name"
    cp -R scripts/debian debian
    cp LICENSE debian/copyright
    changelog >debian/changelog
    unset CFLAGS CPPFLAGS LDFLAGS MAKEFLAGS
    quietly "dpkg-buildpackage" \
        env CC="$(find_compiler)" DEB_BUILD_OPTIONS="nocheck noautodbgsym parallel=$(nproc) ${DEB_BUILD_OPTIONS:-}" \
        dpkg-buildpackage -b -us -uc --ignore-builtin-builddeps
)

# It has the programs of the Debian packages.
build_binary_tarball() {
    local package
    for package in "$work"/raftd{,-client}_*.deb; do
        dpkg-deb -x "$package" "$work/installed"
    done
    "$top/scripts/build/make-relocatable.sh" "$work/$binary_name" "$work/installed/usr"
    archive "$binary_name" "$binary_name.tar.gz"
}

build_library_sources() {
    "$top/scripts/build/fetch-sources.sh" "$work/$binary_name/licences/SOURCES" "$work/$sources_name"
    archive "$sources_name" "$sources_name.tar.gz"
}

with_sources=
case $* in
'') ;;
-sources | --sources) with_sources=yes ;;
-h | -help | --help)
    say "$usage"
    exit
    ;;
*)
    say "$usage" >&2
    exit 64
    ;;
esac

command -v dpkg-query >/dev/null || die "this machine has no dpkg: use make install instead"
# shellcheck disable=SC2086 # a list of words
install_to_build $packages_to_package
umask 022
SOURCE_DATE_EPOCH=$(from_commit %ct) || SOURCE_DATE_EPOCH=$(stat -c %Y "$top/configure.ac")
export SOURCE_DATE_EPOCH LC_ALL=C.UTF-8
configure_tree "$build"
build=$(realpath "$build")
work=$build/package
version=$(sed -n 's/^AC_INIT(\[raftd\], \[\(.*\)\])$/\1/p' "$top/configure.ac")
[ -n "$version" ] || die "configure.ac names no version"
name=raftd-$version
binary_name=raftd_${version}_linux_$(dpkg --print-architecture) # raftd-*.tar.gz is only the source
sources_name=${binary_name/_linux_/_library-sources_}
if from_commit %H >/dev/null && [ -n "$(git -C "$top" status --porcelain)" ]; then
    say "warning: the checkout has uncommitted changes, so others may not be able to reproduce these files" >&2
fi

say "building the tarballs and the packages in $work"
rm -rf "$work"
mkdir "$work"
build_tarball
tar -C "$work" -xf "$work/$name.tar.gz" # building from the tarball proves that it has all sources
build_wheel
build_npm_archive
build_debian_packages
build_binary_tarball
[ -z "$with_sources" ] || build_library_sources
rm -f "$build"/{raftd_*_{linux,library-sources}_*.tar.gz,raftd_client-*.whl,raftd-client-*.tgz,raftd{,-client}_*.deb}
(
    cd "$work"
    files=("$name.tar.gz" "$binary_name.tar.gz" raftd_client-*.whl raftd-client-*.tgz raftd{,-client}_*.deb)
    [ -z "$with_sources" ] || files+=("$sources_name.tar.gz")
    sha256sum "${files[@]}" >SHA256SUMS
    chmod 644 "${files[@]}" # flit makes the wheel private
    mv "${files[@]}" SHA256SUMS "$build"
)
rm -rf "$work"
packages=$(echo "$build"/raftd{,-client}_*.deb)
say "built in $build, and listed in SHA256SUMS:
$(cat "$build/SHA256SUMS")
To install the packages:  apt install $packages
Then \"raftctl init HOST HOST HOST\" prints the commands that start a secured cluster.
Without root or apt, unpack $binary_name.tar.gz and read its README."
[ -n "$with_sources" ] || say "To publish that tarball, build with -sources: the LGPL requires its libraries' source."

#!/usr/bin/env bash
# Builds the Debian packages raftd and raftd-client in the build tree, from a checkout or from an
# unpacked "make dist" archive.
set -eu
. "$(dirname "$0")/lib.sh"

usage="usage: package.sh    install what is missing to build the packages, and build them
environment: RAFTD_BUILD (build), RAFTD_NO_INSTALL=1, DEB_BUILD_OPTIONS"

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
    local commit seconds
    commit=$(from_commit %H) || commit="a release"
    seconds=$(from_commit %ct) || seconds=$(stat -c %Y "$top/configure.ac")
    printf 'raftd (%s) unstable; urgency=medium\n\n  * Built from %s.\n\n' "$(package_version)" "$commit"
    printf ' -- %s  %s\n' "$(sed -n 's/^Maintainer: //p' "$top/scripts/debian/control")" \
        "$(date -u -R -d "@$seconds")"
}

# The files of "make dist", with debian/ at the top.
make_source() {
    rm -rf "$work"
    mkdir -p "$work"
    quietly "make distdir" make -C "$build" distdir
    mv "$build/raftd-$version" "$work/source"
    chmod -R u+w "$work/source"
    cp -R "$top/scripts/debian" "$work/source/debian"
    cp "$top/LICENSE" "$work/source/debian/copyright"
    changelog >"$work/source/debian/changelog"
}

build_package() {
    cd "$work/source"
    quietly "dpkg-buildpackage" \
        env DEB_BUILD_OPTIONS="nocheck noautodbgsym parallel=$(nproc) ${DEB_BUILD_OPTIONS:-}" \
        dpkg-buildpackage -b -us -uc
}

case ${1:-} in
'') ;;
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
install_packages $packages_to_build dpkg-dev debhelper
configure_tree "$build"
work=$build/package
version=$(sed -n 's/^AC_INIT(\[raftd\], \[\(.*\)\])$/\1/p' "$top/configure.ac")
[ -n "$version" ] || die "configure.ac names no version"
say "building the packages in $work"
make_source
(build_package)
rm -f "$build"/raftd{,-client}_*.deb
mv "$work"/raftd{,-client}_*.deb "$build"
rm -rf "$work"
packages=$(echo "$build"/raftd{,-client}_*.deb)
say "built $packages
To install them:  apt install $packages
Then \"raftctl init HOST HOST HOST\" prints the commands that start a secured cluster."

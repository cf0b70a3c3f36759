# releases.sh -- the released versions, in the git history. Tests build only the last one;
# tests/assets has data of the others.
# Source common.sh first.
# shellcheck shell=bash
# shellcheck disable=SC2034,SC2154 # variables for the tests, and of common.sh

declare -A release_commits=([0.1.0]=7c6802a [0.2.0]=8ce99a3 [0.3.0]=7cc763d [0.4.0]=65c583c [0.5.0]=2d2934f
    [0.6.0]=a455b68 [0.7.0]=99f68e5 [0.8.0]=8398df5 [0.9.0]=cbcc4bb)
last_release=0.9.0

# has_release VERSION: fails in a shallow clone or an unpacked archive.
has_release() {
    [ -e "$top/.git" ] && git -C "$top" cat-file -e "${release_commits[$1]:-none}^{commit}" 2>/dev/null
}

# unpack_release VERSION DIRECTORY: replaces the directory with the source tree of that release.
unpack_release() {
    rm -rf "$2" && mkdir -p "$2" && git -C "$top" archive "${release_commits[$1]}" | tar -x -C "$2"
}

# build_release VERSION [PROGRAM]: builds raftd, or raftctl, into $build/released/VERSION, unless
# another test has done so.
build_release() (
    local into=$build/released/$1 program=${2:-raftd}
    mkdir -p "$into" && cd "$into" && exec 9<. && flock 9 || exit
    [ ! -e "$program" ] || exit 0
    unpack_release "$1" source && mkdir source/build && cd source/build || exit
    quietly "autoreconf of $1" autoreconf -i ..
    quietly "configure of $1" ../configure -q --disable-dependency-tracking CC="$(find_compiler)" CFLAGS=-O0
    MAKEFLAGS='' quietly "make of $1" make -j"$(nproc)" "$program"
    cd ../.. && mv "source/build/$program" . && rm -rf source
)

# lib.sh -- the Debian packages, for the tests that inspect or install them. Source ../lib.sh first.
# Building takes minutes, so the packages stay in the build tree for the next test.
# shellcheck shell=bash
# shellcheck disable=SC2034,SC2154 # variables of ../lib.sh, and for the tests

# is_current FILE: whether it is newer than all its sources.
is_current() {
    [ -e "$1" ] && [ -z "$(cd "$top" && find src man README LICENSE Makefile.am configure.ac scripts/debian \
        scripts/completion scripts/offsite scripts/package.sh -newer "$1" -print -quit)" ]
}

# build_packages: sets `package` and `client` to the files of raftd and raftd-client.
build_packages() {
    need_programs dh flit patchelf
    package=$(echo "$build"/raftd_*.deb)
    if ! is_current "$package"; then
        RAFTD_NO_INSTALL=1 RAFTD_BUILD=$build "$top/scripts/package.sh" || abort "the packages are built"
        package=$(echo "$build"/raftd_*.deb)
    fi
    client=${package%/*}/raftd-client_${package##*/raftd_}
}

# build_released_packages VERSION: into $build/released/VERSION, with that release's own package.sh.
# Optimization would double the time.
build_released_packages() {
    local into=$build/released/$1 source=$dir/source-$1
    [ ! -e "$into/raftd_$1_$(dpkg --print-architecture).deb" ] || return 0
    unpack_release "$1" "$source" &&
        RAFTD_NO_INSTALL=1 RAFTD_BUILD=$source/build DEB_BUILD_OPTIONS=noopt "$source/scripts/package.sh" &&
        mkdir -p "$into" && mv "$source"/build/raftd{-client,}_*.deb "$into"
}

# use_own_mirror: from now on, apt knows only $dir/mirror, through $dir/sources.list.
use_own_mirror() {
    mkdir "$dir"/{mirror,parts,empty}
    echo "deb [trusted=yes] copy:$dir/mirror ./" >"$dir/sources.list"
    printf '%s "%s";\n' Dir::Etc::SourceList "$dir/sources.list" Dir::Etc::SourceParts "$dir/parts" \
        Dir::Etc::Parts "$dir/empty" Dir::State::status /dev/null APT::Sandbox::User "$(id -un)" >"$dir/apt.conf"
    export APT_CONFIG=$dir/apt.conf
}

# publish_source NAME VERSION: adds a source package of one file to that mirror.
publish_source() (
    cd "$dir/mirror" || exit
    file=$1_${2#*:}.dsc
    echo "the source of $1 $2" >"$file"
    printf 'Package: %s\nBinary: %s\nVersion: %s\nDirectory: .\nChecksums-Sha256:\n %s %s %s\n\n' "$1" "$1" "$2" \
        "$(sha256sum <"$file" | cut -d ' ' -f 1)" "$(stat -c %s "$file")" "$file" >>Sources
)

# arm64.sh -- cross-builds raftd for the part "arm64" of scripts/test. Source it after common.sh.
# shellcheck shell=bash
# shellcheck disable=SC2154 # variables of common.sh

arm64_tree=$build-arm64
arm64_root=$arm64_tree/root

# unpack_arm64_libraries: uses package lists of its own, so that the machine needs no multiarch.
unpack_arm64_libraries() {
    local state=$arm64_tree/apt package libraries
    local apt=(apt-get -o APT::Architecture=arm64 -o APT::Architectures=arm64 -o "Dir::State=$state"
        -o Dir::State::status=/dev/null -o "Dir::Cache=$state" -o Debug::NoLocking=true)
    mapfile -t libraries < <(grep -oE 'lib[^ ]+|check' <<<"$packages_to_build")
    # clang links with GCC's start files and libgcc, in the version that its package depends on.
    libraries+=("$(dpkg-query --show --showformat '${Depends}' clang-22 | grep -oE 'libgcc-[0-9]+-dev')")
    rm -rf "$state" "$arm64_root.new"
    mkdir -p "$state"/{lists,archives}/partial
    quietly "apt-get update for arm64" "${apt[@]}" update
    quietly "the download for arm64" "${apt[@]}" install --yes --download-only --no-install-recommends "${libraries[@]}"
    for package in "$state"/archives/*.deb; do
        dpkg-deb -x "$package" "$arm64_root.new"
    done
    [ -e "$arm64_root.new/lib" ] || ln -s usr/lib "$arm64_root.new/lib"
    find "$arm64_root.new" -name '*.so' -lname '/*' -printf "$arm64_root%l\0%p\0" | xargs -0rn 2 ln -sf
    rm -rf "$arm64_root"
    mv "$arm64_root.new" "$arm64_root"
    rm -r "$state"
}

# The host's ar, ranlib and nm read the symbols of any ELF file, so no cross binutils are needed.
build_for_arm64() {
    local target=aarch64-linux-gnu
    [ -d "$arm64_root/usr/lib/gcc/$target" ] || unpack_arm64_libraries
    CC="clang-22 --target=$target --sysroot=$arm64_root" PKG_CONFIG_SYSROOT_DIR=$arm64_root \
        build_tree "$arm64_tree" --enable-werror --host=$target LDFLAGS=-fuse-ld=lld-22 AR=ar RANLIB=ranlib NM=nm \
        PKG_CONFIG=pkg-config PKG_CONFIG_LIBDIR="$arm64_root/usr/lib/$target/pkgconfig"
}

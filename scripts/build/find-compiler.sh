#!/bin/sh
# find-compiler.sh: prints the C compiler that builds raftd. That is CC if it is set, and otherwise
# the first suitable compiler on PATH. If there is none, it says what is needed, and fails.
# configure calls it, and so do the scripts before they install packages, so it reads no header.
set -eu

# is_suitable COMMAND: clang also defines __GNUC__, as 4.
is_suitable() {
    printf '#if __GNUC__ < 16 && __clang_major__ < 22\n#error\n#endif\n' | $1 -E -x c - >/dev/null 2>&1
}

# describe COMMAND
describe() {
    version=$($1 --version 2>/dev/null | head -n 1)
    printf '  %s: %s\n' "$1" "${version:-not found}"
}

if [ -n "${CC:-}" ]; then
    set -- "$CC"
    searched="CC names another compiler:"
else
    set -- gcc cc gcc-16 clang clang-22
    searched="PATH has neither:"
fi

for compiler; do
    if is_suitable "$compiler"; then
        printf '%s\n' "$compiler"
        exit 0
    fi
done

{
    echo "raftd needs GCC 16 or clang 22, or a later version. $searched"
    for compiler; do
        describe "$compiler"
    done
    echo "Install one, such as Debian's package clang-22, and put it on PATH or name it in CC."
    echo "The binary tarball (raftd_VERSION_linux_ARCH.tar.gz) and the container image"
    echo "(man/raftd-containers.7) need no compiler on this machine."
} >&2
exit 1

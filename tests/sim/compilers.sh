#!/usr/bin/env bash
# A seed gives the same run with each compiler: the traces of this build, and of builds by gcc and
# clang with other optimization, have the same hashes. A difference reveals undefined or unspecified
# behaviour.
set -eu
top_srcdir=${top_srcdir:-$(cd "$(dirname "$0")/../.." && pwd)}
cd "${top_builddir:-.}"

if [ "${CK_FORK:-yes}" = no ]; then
    echo "SKIPPED: the plain build compares compilers"
    exit 77
fi

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
unset MAKEFLAGS MFLAGS MAKELEVEL
# Without headers, and without the logger, which is replaced by a fake.
mapfile -t sources < <(make -s sim-sources | tr ' ' '\n' | grep '\.c$' | grep -v '^src/base/logger')
read -ra limits < <(make -s sim-limits)
version=$(sed -n 's/^PACKAGE_VERSION = //p' Makefile)

# traces SIMULATOR: a line for each seed.
traces() {
    "$1" --seeds "1-${SEEDS:-100}" --trace-hash | grep '^seed='
}

traces tests/sim/raftsim >"$work/here"
compared=0 differ=0
for with in "gcc -O0" "clang-22 -O1"; do
    read -ra compiler <<<"$with"
    if ! CC=${compiler[0]} "$top_srcdir/scripts/build/find-compiler.sh" >/dev/null 2>&1; then
        echo "SKIPPED in part: no comparison with ${compiler[0]}, which is missing or too old"
        continue
    fi
    (cd "$top_srcdir" && "${compiler[@]}" -w -std=gnu23 -D_GNU_SOURCE "-DPACKAGE_VERSION=\"$version\"" -Isrc \
        "${limits[@]}" "${sources[@]}" -llz4 -lxxhash -lcrypto -ljansson -lyaml -pthread -o "$work/sim")
    traces "$work/sim" >"$work/there"
    compared=$((compared + 1))
    if cmp -s "$work/here" "$work/there"; then
        echo "ok $with: $(wc -l <"$work/there") traces are the same"
    else
        echo "not ok $with: another trace"
        diff "$work/here" "$work/there" | head -n 6
        differ=1
    fi
done
[ $compared -gt 0 ] || exit 77
[ $differ -eq 0 ]

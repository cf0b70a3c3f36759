#!/usr/bin/env bash
# Unpacks Debian's packages for tests, with the dependencies that this machine lacks. They are not
# installed, since that would start etcd, PostgreSQL and Prometheus as services.
#
#   tests/unpack.sh DIRECTORY [PACKAGE...]     without names: all that the tests use
#
# The tests look in TEST_PROGRAMS, or else in programs below their build directory.
set -eu
. "$(dirname "$0")/../scripts/lib.sh"

[ $# -gt 0 ] || die "usage: unpack.sh DIRECTORY [PACKAGE...]"
mkdir -p "$1/unpacked"
cd "$1/unpacked"
shift
# Debian 12 has promtool in the package prometheus.
[ $# -gt 0 ] || set -- etcd-client etcd-server jq python3-grpcio python3-etcd3 python3-etcd3gw python3-etcd patroni postgresql \
    prometheus "$(apt-cache show promtool >/dev/null 2>&1 && echo promtool || echo prometheus)"

# unpack PACKAGE: leaves an empty file with the name of each package that is complete.
unpack() {
    local plan name names=()
    plan=$(apt-get install --simulate --no-install-recommends "$1") || return
    # PostgreSQL needs LLVM only to compile queries.
    while read -r name; do
        [ -e "$name" ] || names+=("$name")
    done < <(awk '$1 == "Inst" && $2 !~ /^(libllvm|libz3|locales)/ { print $2 }' <<<"$plan")
    rm -f ./*.deb
    apt-get download "${names[@]}" || return
    for name in *.deb; do
        dpkg-deb -x "$name" .. && rm "$name" || return
    done
    touch "${names[@]}"
}

for missing; do
    if [ -e "$missing" ] || package_is_installed "$missing"; then
        continue
    elif [ -n "${RAFTD_NO_INSTALL:-}" ] || ! command -v apt-get >/dev/null; then
        say "LEFT OUT: $missing is not installed"
    elif (unpack "$missing" || { as_root apt-get update && unpack "$missing"; }) >apt.out 2>&1; then
        say "unpacked below ${PWD%/*}: $missing"
    else
        say "LEFT OUT: $missing: $(tail -n 1 apt.out)"
    fi
done

#!/usr/bin/env bash
# Unpacks Debian's packages for tests, with the dependencies that this machine lacks. They are not
# installed, since that would start etcd, PostgreSQL and Prometheus as services. A package that
# Debian lacks is listed in conda_versions, and comes from conda-forge if micromamba is on PATH.
# debian/NAME is Debian's version of such a package.
#
#   tests/unpack.sh DIRECTORY [PACKAGE...]     without names: all that the run "plain" uses
#   tests/unpack.sh DIRECTORY ci               all that "scripts/test ci" and the sanitizers use
#   tests/unpack.sh DIRECTORY machine          all that the run "machine" uses
#   tests/unpack.sh DIRECTORY soak             all that the run "soak" uses
#
# The tests look in TEST_PROGRAMS, or else in programs below their build directory.
set -eu
. "$(dirname "$0")/../scripts/lib/common.sh"

[ $# -gt 0 ] || die "usage: unpack.sh DIRECTORY [PACKAGE...]"
mkdir -p "$1/unpacked"
cd "$1/unpacked"
shift
declare -A conda_versions=([coredns]=1 [docker-compose]=5 [kubernetes-client]=1.34 [kubernetes-helm]=4
    [kubernetes-node]=1.34 [kubernetes-server]=1.34 [minio-server]=2025 [opentofu]=1 [rclone]=1 [vault]=1.21)
for_ci=(etcd-client etcd-server jq python3-grpcio python3-etcd3 python3-etcd3gw prometheus promtool age zstd
    debian/rclone kubernetes-helm)
[ $# -gt 0 ] || set -- "${for_ci[@]}" python3-etcd patroni postgresql kubernetes-server kubernetes-client \
    minio-server opentofu rclone
[ "$*" != ci ] || set -- "${for_ci[@]}"
[ "$*" != machine ] || set -- coredns docker-compose kubernetes-{client,helm,node,server} minio-server \
    etcd-client age zstd debian/rclone
[ "$*" != soak ] || set -- etcd-client etcd-server jq python3-grpcio golang-go golang-etcd-server-dev vault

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

# fetch NAME=VERSION: into conda/NAME. micromamba's cache lasts no longer than that.
fetch() {
    local into=${PWD%/*}/conda/${1%=*} cache=$PWD/conda-cache
    rm -rf "$into"
    if MAMBA_ROOT_PREFIX=$cache MAMBA_REGISTER_ENVS=false timeout 600 \
        micromamba create --yes --quiet --override-channels --channel conda-forge --prefix "$into" "$1" </dev/null; then
        touch "$1"
    else
        rm -rf "$into"
    fi
    rm -rf "$cache"
    [ -e "$1" ]
}

for missing; do
    [ -z "${conda_versions[$missing]:-}" ] || missing+="=${conda_versions[$missing]}"
    missing=${missing#debian/}
    # Debian 12 has promtool in the package prometheus.
    [ "$missing" != promtool ] || apt-cache show promtool >/dev/null 2>&1 || missing=prometheus
    if [ -e "$missing" ] || package_is_installed "$missing"; then
        continue
    elif [[ $missing == *=* ]]; then
        if [ -n "${RAFTD_NO_INSTALL:-}" ]; then
            say "LEFT OUT: $missing is not installed"
        elif ! command -v micromamba >/dev/null; then
            say "LEFT OUT: $missing comes from conda-forge, and micromamba is not on PATH"
        elif fetch "$missing" >conda.out 2>&1; then
            say "unpacked below ${PWD%/*}: $missing"
        else
            say "LEFT OUT: $missing: micromamba failed: see $PWD/conda.out"
        fi
    elif [ -n "${RAFTD_NO_INSTALL:-}" ] || ! command -v apt-get >/dev/null; then
        say "LEFT OUT: $missing is not installed"
    elif (unpack "$missing" || { as_root apt-get update && unpack "$missing"; }) >apt.out 2>&1; then
        say "unpacked below ${PWD%/*}: $missing"
    else
        say "LEFT OUT: $missing: $(tail -n 1 apt.out)"
    fi
done

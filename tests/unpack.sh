#!/usr/bin/env bash
# Unpacks Debian's packages for tests, with the dependencies that this machine lacks. They are not
# installed, since that would start etcd, PostgreSQL and Prometheus as services. A package that
# Debian lacks is listed in conda_versions, and comes from conda-forge if micromamba is on PATH.
# debian/NAME is Debian's version of such a package. Those in npm_packages come from npm.
#
#   tests/unpack.sh DIRECTORY [PACKAGE...]     without names: all that the run "plain" uses
#   tests/unpack.sh DIRECTORY ci               all that "scripts/test ci" and the sanitizers use
#   tests/unpack.sh DIRECTORY machine          all that the run "machine" uses
#   tests/unpack.sh DIRECTORY soak             all that the run "soak" uses
#
# The tests and scripts/lint.sh look in TEST_PROGRAMS, or else in programs below their build
# directory. A line that begins with "LEFT OUT" names each package that could not be provided.
set -eu
. "$(dirname "$0")/../scripts/lib/common.sh"

[ $# -gt 0 ] || die "usage: unpack.sh DIRECTORY [PACKAGE...]"
mkdir -p "$1/unpacked"
cd "$1/unpacked"
shift
declare -A conda_versions=([coredns]=1 [docker-compose]=5 [kubernetes-client]=1.34 [kubernetes-helm]=4
    [kubernetes-node]=1.34 [kubernetes-server]=1.34 [minio-server]=2025 [opentofu]=1 [python]=3.15
    [rclone]=1 [vault]=1.21)
# The linters are pinned, because a new version can have new complaints.
conda_versions+=([cppcheck]=2.20 [mypy]=2.3.0 [ruff]=0.16.9)
declare -A npm_packages=([eslint]='eslint@10.17.0 @eslint/js@10.0.1 globals@17.16.0'
    [tsc]='typescript@7.1.2 @types/node@26.6.13')
for_ci=(etcd-client etcd-server jq python3-grpcio python3-etcd3 python3-etcd3gw prometheus promtool age zstd
    debian/rclone kubernetes-helm)
[ $# -gt 0 ] || set -- "${for_ci[@]}" python3-etcd patroni postgresql kubernetes-server kubernetes-client \
    minio-server opentofu python rclone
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

# install_with_micromamba NAME PREFIX CACHE, install_with_npm NAME PREFIX CACHE
install_with_micromamba() {
    MAMBA_ROOT_PREFIX=$3 MAMBA_REGISTER_ENVS=false timeout 600 \
        micromamba create --yes --quiet --override-channels --channel conda-forge --prefix "$2" "$1=${conda_versions[$1]}"
}
install_with_npm() {
    # shellcheck disable=SC2086 # a list of words
    timeout 600 npm install --prefix "$2" --cache "$3" --engine-strict --ignore-scripts --no-audit --no-fund \
        ${npm_packages[$1]}
}

# fetch INSTALLER DIRECTORY NAME=VERSION: into DIRECTORY/NAME, where it replaces any other version.
# The installer's cache lasts no longer than that.
fetch() {
    local name=${3%=*} cache=$PWD/$1-cache
    local into=${PWD%/*}/$2/$name
    rm -rf "$into" "$name"=*
    if "install_with_$1" "$name" "$into" "$cache" </dev/null; then
        touch "$3"
    else
        rm -rf "$into"
    fi
    rm -rf "$cache"
    [ -e "$3" ]
}

for missing; do
    if [ -n "${conda_versions[$missing]:-}" ]; then
        installer=micromamba registry=conda-forge directory=conda
        missing+="=${conda_versions[$missing]}"
    elif [ -n "${npm_packages[$missing]:-}" ]; then
        installer=npm registry=npm directory=npm
        missing+="=$(tr ' /' ,- <<<"${npm_packages[$missing]}")"
    fi
    missing=${missing#debian/}
    # Debian 12 has promtool in the package prometheus.
    [ "$missing" != promtool ] || apt-cache show promtool >/dev/null 2>&1 || missing=prometheus
    if [ -e "$missing" ] || package_is_installed "$missing"; then
        continue
    elif [[ $missing == *=* ]]; then
        if [ -n "${RAFTD_NO_INSTALL:-}" ]; then
            say "LEFT OUT: $missing is not installed"
        elif ! command -v "$installer" >/dev/null; then
            say "LEFT OUT: $missing comes from $registry, and $installer is not on PATH"
        elif fetch "$installer" "$directory" "$missing" >"$directory.out" 2>&1; then
            say "unpacked below ${PWD%/*}: $missing"
        else
            say "LEFT OUT: $missing: $installer failed: see $PWD/$directory.out"
        fi
    elif [ -n "${RAFTD_NO_INSTALL:-}" ] || ! command -v apt-get >/dev/null; then
        say "LEFT OUT: $missing is not installed"
    elif (unpack "$missing" || { as_root apt-get update && unpack "$missing"; }) >apt.out 2>&1; then
        say "unpacked below ${PWD%/*}: $missing"
    else
        say "LEFT OUT: $missing: $(tail -n 1 apt.out)"
    fi
done

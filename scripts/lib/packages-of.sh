#!/usr/bin/env bash
# packages-of.sh install|unpack TEST: prints the packages that one test of tests/RUNS uses, beyond
# the build dependencies: either those to install, or those for tests/unpack.sh.
set -eu
. "$(dirname "$0")/common.sh"

[ $# -eq 2 ] || die "usage: packages-of.sh install|unpack TEST"
wanted=$1 test=$2

# A row applies if its regular expression matches the test's name, or a line of its script. A space
# in the script is matched by a dot. NEED stands for a call of need_programs.
table='
install  ^tests/e2e/machine/                     '$packages_to_emulate'
install  ^tests/(e2e|nemesis)/                   curl openssl python3
install  ^tests/e2e/console/                     chromium-driver
install  ^tests/e2e/api/openapi                  python3-jsonschema openapi-specification
install  ^tests/e2e/cmd/(package|release)        lintian
install  build_packages|^tests/e2e/cmd/release   '$packages_to_package' git
install  command.-v.patchelf                     patchelf
install  ^tests/e2e/store/(power-cut|cloud-disk) libfuse3-dev
install  ^tests/nemesis/|command.-v.nft          iproute2 nftables
install  ^tests/sim/compilers                    clang-22
install  \<mandoc\>                              mandoc
install  command.-v.zsh                          zsh
install  has_release|build_release               git
install  /assets/lib[.]sh                        xz-utils
install  tzdata|zoneinfo                         tzdata
install  /machines[.]sh                          iproute2 systemd
install  NEED(ip|kubectl)\>                      iproute2
install  NEEDnft                                 nftables
install  NEEDhaproxy                             haproxy
unpack   NEEDetcd($|[^c])                        etcd-server
unpack   NEEDetcdctl                             etcd-client
unpack   NEEDjq                                  jq
unpack   NEEDprometheus                          prometheus
unpack   command.-v.promtool                     promtool
unpack   NEEDpatroni                             patroni postgresql python3-etcd
unpack   NEEDgo$                                 golang-go golang-etcd-server-dev
unpack   ^tests/e2e/server/stop[.]sh             golang-go golang-etcd-server-dev
unpack   need_modules.grpc                       python3-grpcio
unpack   ^tests/e2e/etcd/.*/migration-short      etcd-server etcd-client python3-grpcio
unpack   need_modules.etcd$                      python3-etcd
unpack   need_modules.etcd3                      python3-etcd3 python3-etcd3gw
unpack   conda/docker-compose                    docker-compose
unpack   conda/kubernetes-client                 kubernetes-client
unpack   conda/kubernetes-helm                   kubernetes-helm
unpack   load_offsite_stage                      debian/rclone
unpack   conda/kubernetes-server                 kubernetes-server
unpack   /node[.]sh                              kubernetes-client kubernetes-server kubernetes-node coredns
unpack   conda/minio-server                      minio-server rclone age zstd
unpack   ^tests/e2e/backups/long-weekend         debian/rclone age zstd
unpack   conda/rclone                            rclone age zstd
unpack   conda/opentofu                          opentofu
unpack   conda/python                            python
unpack   conda/vault                             vault
'

[[ $test == *.sh ]] || exit 0 # a program needs only the build dependencies
text=$test$'\n'$(grep -v '^ *#' "$top/$test")
while read -r how pattern packages; do
    if [ "$how" = "$wanted" ] && grep -qE "${pattern/NEED/need_programs (.* )?}" <<<"$text"; then
        tr ' ' '\n' <<<"$packages"
    fi
done <<<"$table" | sort -u

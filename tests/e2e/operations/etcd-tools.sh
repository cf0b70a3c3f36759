#!/usr/bin/env bash
# The build argument ETCD_TOOLS of raftd-containers(7), which adds etcdctl and etcdutl to the image
# for kubeadm. apt and dpkg are real, and use a local archive.
. "$(dirname "$0")/machines.sh"
. "$(dirname "$0")/lib.sh"
need_programs etcdctl apt-get dpkg-query
begin_network
umask 022
ln -s "$top/scripts" scripts

build() { # TAG TOOLS
    docker build -t "$1" --target etcd --build-arg "ETCD_TOOLS=$2" -f scripts/containers/Containerfile . >build.out 2>&1
}

programs_of() { # TAG
    (cd "$images/$1/usr/local/bin" && echo *)
}

rejected() { # WHAT TOOLS MESSAGE
    build rejected "$2"
    equals "$1 fails the build" 1 $?
    matches "and the message says why" "$3" "$(<build.out)"
}

# run_job COMMAND...: in a new container, as a CronJob does.
run_job() {
    container "$image" "$dir/backups:/backups" -- "$@"
}

# ---- without packages ----

use_etcd_archive
check "the default build needs no package" build default ''
equals "and adds no program" etcd "$(programs_of default)"
rejected "an unknown tool" etcdctl,etcdutl "contains 'etcdctl,etcdutl'; it accepts etcdctl and etcdutl"
rejected "a missing package" etcdctl 'Unable to locate package etcd-client'

# ---- a base without etcdutl ----

publish_package etcd-client 3.4.23 etcdctl
publish_package etcd-server 3.4.23
rejected "a release without etcdutl" 'etcdctl etcdutl' 'etcdutl is not in etcd-server 3.4.23.*Remove etcdutl'
check "etcdctl alone can be added" build one etcdctl
equals "and is the only new program" "etcd etcdctl" "$(programs_of one)"

# ---- Debian 13 ----

publish_etcd_tools
type_example etcd-tools-image 's/REGISTRY/registry.invalid/'
image=$(cd $images && echo registry.invalid/etcd:*)
equals "the image gains the tools, their versions and their licences, and nothing else changes" \
    "$(printf '%s\n' usr/local/bin/etcd{ctl,utl} usr/share/doc/etcd-{client,server} \
        var/lib/dpkg/status.d/etcd-{client,server})" \
    "$(diff -rq --no-dereference $images/default "$images/$image" | sed "s|^Only in $images/$image/||; s|: |/|")"
check "a scanner finds the version" grep -qx 'Version: 3.5.16' "$images/$image/var/lib/dpkg/status.d/etcd-server"

mkdir backups
for tool in etcdctl etcdutl; do
    expected=$("$archive/programs/$tool" version)
    equals "$tool runs from PATH" "$expected" "$(run_job $tool version)"
    equals "and from its path in etcd's image" "$expected" "$(run_job /usr/local/bin/$tool version)"
done
finish

# machines.sh -- the machines of raftd-operations(7), on which commands run as the manual and
# raftctl init print them. Source it first: it starts the test again in a network namespace of its
# own.
#
# A machine is a scratch root and a network namespace. alpha, beta, gamma, delta and epsilon have
# the addresses 192.0.2.1 to 192.0.2.5 and 2001:db8::1 to 2001:db8::5. The test itself is the
# administrator's machine, 192.0.2.100. apt, dpkg, tar and the service's user are real; ssh and
# systemctl are those of stand-ins/. A member's log is $dir/node.MACHINE.log.
# shellcheck shell=bash
. "$(dirname "${BASH_SOURCE[0]}")/../lib.sh"
if [ -z "${RAFTD_TEST_MACHINES:-}" ]; then
    need_mounts
    unshare --net true || skip "no network of its own"
    RAFTD_TEST_MACHINES=/run/machines exec unshare --net "$BASH" "$0" "$@"
fi

machines=$RAFTD_TEST_MACHINES
machine_names=(alpha beta gamma delta epsilon)
stand_ins=$top/tests/e2e/operations/stand-ins
build=$(realpath "$build")
raftd=$build/raftd
PATH=$machines/bin:$build:$(realpath -m "${TEST_PROGRAMS:-$build/programs}")/usr/bin:$PATH:/usr/sbin
unset "${!RAFTCTL_@}" "${!ETCDCTL_@}" {http,https,all,grpc}_proxy {HTTP,HTTPS,ALL}_PROXY
export RAFTCTL_TIMEOUT=$((10 * slow))s
export ETCDCTL_DIAL_TIMEOUT=$((5 * slow))s ETCDCTL_COMMAND_TIMEOUT=$((5 * slow))s

# ---- machines ----

make_network() {
    local n
    ip link set lo up && ip link add name switch type bridge && ip link set switch up &&
        ip address add 192.0.2.100/24 dev switch && ip address add 2001:db8::100/64 dev switch nodad || return
    printf '%s localhost\n' 127.0.0.1 ::1 >"$machines/hosts"
    for n in "${!machine_names[@]}"; do
        echo "192.0.2.$((n + 1)) ${machine_names[n]}" >>"$machines/hosts"
    done
    mount --bind "$machines/hosts" /etc/hosts
}

connect_machine() { # NAME NUMBER
    ip netns add "$1" && ip link add name "to-$1" type veth peer name eth0 netns "$1" &&
        ip link set "to-$1" master switch up && ln -s "$1" "$machines/192.0.2.$2" &&
        ln -s "$1" "$machines/2001:db8::$2" && ip -netns "$1" -batch - <<END
link set lo up
link set eth0 up
address add 192.0.2.$2/24 dev eth0
address add 2001:db8::$2/64 dev eth0 nodad
END
}

# make_root NAME: it shows the files of this machine, and keeps all changes in memory. Its apt has
# no archive, and its man-db reads no pages.
make_root() {
    local root=$machines/$1 changes=$machines/changes.$1
    mkdir -p "$root" "$changes/upper" "$changes/work" || return
    mount -t overlay machine "$root" -o "lowerdir=/,upperdir=$changes/upper,workdir=$changes/work" ||
        skip "this machine allows no overlay mount of /"
    mount -t proc proc "$root/proc" && mount -t tmpfs -o size=64m run "$root/run" &&
        mount -t tmpfs -o size=1m dev "$root/dev" && mount -t tmpfs -o size=256m,mode=700 home "$root/root" &&
        mknod -m 666 "$root/dev/null" c 1 3 && mknod -m 666 "$root/dev/urandom" c 1 9 &&
        ln -s /proc/self/fd/0 "$root/dev/stdin" && ln -s /proc/self/fd "$root/dev/fd" &&
        touch "$dir/node.$1.log" "$root/run/journal" && mount --bind "$dir/node.$1.log" "$root/run/journal" &&
        rm -rf "$root"/etc/{hosts,raftd,apt/sources.list,apt/sources.list.d/*} "$root"/var/{lib/raftd,backups/raftd,lib/man-db/auto-update} &&
        cp "$machines/hosts" "$root/etc/hosts" && install -D "$stand_ins/systemctl" "$root/usr/local/bin/systemctl" &&
        env | grep -E '^(RAFTD_ELECTION_TIMEOUT|[A-Z]+SAN_OPTIONS)=' >"$root/run/manager.env"
}

# begin_machines: in place of `begin`. It changes to $dir.
begin_machines() {
    local tool n
    for tool in ip nsenter setpriv apt-get systemctl systemd-sysusers; do
        command -v $tool >/dev/null || skip "$tool is not installed"
    done
    begin 6
    cd "$dir" || exit 1
    small_disk /run 4096
    mkdir -p "$machines/bin"
    make_network || skip "no network of its own"
    ln -s "$stand_ins/ssh" "$machines/bin"
    for n in "${!machine_names[@]}"; do
        make_root "${machine_names[n]}" || abort "a scratch root is made"
        connect_machine "${machine_names[n]}" $((n + 1)) || skip "no network of its own"
    done
}

# ---- packages ----

pack() { # NAME
    printf '%s\n' "Package: $1" 'Version: 1' 'Architecture: all' 'Description: for a test' \
        "$(grep ^Maintainer: "$top/scripts/debian/control")" >"$machines/$1/DEBIAN/control"
    dpkg-deb --root-owner-group -Znone -b "$machines/$1" "$dir/$1_1_all.deb" >/dev/null
}

# make_packages: in $dir, of this build's programs and the files of scripts/debian. The real ones
# take minutes to compile; cmd/package.sh uses those.
make_packages() (
    local from=$top/scripts/debian
    umask 022
    mkdir -p "$machines"/raftd{,-client}/DEBIAN && cd "$machines/raftd" || return
    install -D "$build/raftctl" ../raftd-client/usr/bin/raftctl
    install -D "$raftd" usr/bin/raftd
    install -D -m 644 "$from/raftd.service" lib/systemd/system/raftd.service
    install -D -m 644 "$from/raftd.default" etc/default/raftd
    install -D -m 644 "$from/raftd.sysusers" usr/lib/sysusers.d/raftd.conf
    install -D -m 644 "$from/raftd.tmpfiles" usr/lib/tmpfiles.d/raftd.conf
    xargs mkdir -p <"$from/raftd.dirs"
    echo /etc/default/raftd >DEBIAN/conffiles
    printf '%s\n' '#!/bin/sh -e' 'systemd-sysusers raftd.conf' 'systemd-tmpfiles --create raftd.conf' >DEBIAN/postinst
    chmod +x DEBIAN/postinst
    pack raftd && pack raftd-client
)

# ---- the administrator ----

# type_printed FILE: runs the commands that raftctl init has printed there, which are the indented
# lines, in this shell. An election may fail the status, so that is repeated. The output is in
# $dir/typed.out.
type_printed() {
    local line more
    while IFS= read -r -u 3 line; do
        while [[ $line == *\\ ]] && IFS= read -r -u 3 more; do line+=$'\n'$more; done
        if [[ $line == *'raftctl status' ]]; then
            eventually "$line" 30 type_line "$line"
        else
            check "${line%%$'\n'*}" type_line "$line"
        fi
        [ $not_oks = 0 ] || { cat "$dir/typed.out" && finish; }
    done 3< <(sed -n 's/^    //p' "$1")
}

type_line() {
    eval "$1" >"$dir/typed.out" 2>&1 </dev/null
}

# has_ready_voters COUNT
has_ready_voters() {
    pause 0.2
    answer=$(raftctl status -json) && answer_has "$1" '"ready":true' && answer_has "$1" '"voter":true'
}

# set_up_cluster [ARGUMENT...]: types raftctl init, by default for alpha, beta and gamma, and what
# it prints. Afterwards this shell has the variables of raftd-cluster/admin/env.
set_up_cluster() {
    [ $# -gt 0 ] || set -- alpha beta gamma
    [ -e "$(echo raftd_*.deb)" ] || check "the packages are made" make_packages
    raftctl init "$@" >init.out
    equals "raftctl init $* succeeds" 0 $?
    type_printed init.out
    eventually "three voters are ready" 30 has_ready_voters 3
    [ $not_oks = 0 ] || finish
}

# finish_machines: in place of `finish`.
finish_machines() {
    local name
    for name in "${machine_names[@]}"; do
        [ -e "$machines/$name/run/raftd.pid" ] || continue
        check "the service stops on $name" ssh "root@$name" systemctl stop raftd
    done
    finish
}

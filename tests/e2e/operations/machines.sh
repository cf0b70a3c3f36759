# machines.sh -- the machines of raftd-operations(7), on which commands run as the manual and
# raftctl init print them. Source it first: it starts the test again in a network namespace of its
# own.
#
# A machine is a network namespace, and a directory with its own etc, var, root, tmp, run and
# usr/local. alpha, beta, gamma, delta and epsilon have the addresses 192.0.2.1 to 192.0.2.5 and
# 2001:db8::1 to 2001:db8::5. The test itself is the administrator's machine, 192.0.2.100. The
# service's user is real; ssh, apt-get, systemctl and journalctl are those of stand-ins/, and
# ../machine has the real ones. A member's log is $dir/node.MACHINE.log.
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

# make_directories NAME: runuser needs the files of PAM, and awk is an alternative.
make_directories() (
    umask 022
    mkdir "$machines/$1" && cd "$machines/$1" || return
    mkdir -p etc/default var/{lib,backups,log} usr/local/{bin,sbin,lib,share} run/bin &&
        mkdir -m 700 root && mkdir -m 1777 tmp var/tmp &&
        cp -a /etc/{alternatives,ld.so.cache,pam.d,security} "$machines/hosts" etc &&
        echo root:x:0:0::/root:/bin/bash >etc/passwd && echo root:x:0: >etc/group &&
        cp "$stand_ins"/{apt-get,journalctl,systemctl} run/bin &&
        touch "$dir/node.$1.log" run/journal && mount --bind "$dir/node.$1.log" run/journal &&
        env | sed -nE '/^(RAFTD_ELECTION_TIMEOUT|[A-Z]+SAN_OPTIONS)=/p' >run/manager.env
)

# begin_network: in place of `begin`, for a test that makes its own machines. It changes to $dir.
begin_network() {
    need_programs ip
    begin 6
    cd "$dir" || exit 1
    small_disk /run 4096
    mkdir -p "$machines/bin"
    make_network || skip "no network of its own"
}

# begin_machines: in place of `begin`. It changes to $dir.
begin_machines() {
    local n
    need_programs nsenter setpriv systemd-sysusers systemd-tmpfiles
    begin_network
    ln -s "$stand_ins/ssh" "$machines/bin"
    for n in "${!machine_names[@]}"; do
        make_directories "${machine_names[n]}" || abort "a machine's directories are made"
        connect_machine "${machine_names[n]}" $((n + 1)) || skip "no network of its own"
    done
}

# ---- packages ----

# make_packages: in $dir, the archives that the stand-in of apt-get takes for Debian packages. They
# have `raftd`, this build's raftctl, and the files of scripts/debian.
make_packages() (
    local from=$top/scripts/debian
    umask 022
    mkdir -p "$machines/package" && cd "$machines/package" || return
    install -D -t usr/local/bin "$build/raftctl" "$top/scripts/offsite/raftd-offsite" &&
        tar -cf "$dir/raftd-client_1_all.deb" --remove-files usr/local/bin/raft{ctl,d-offsite} &&
        install -D "$raftd" usr/local/bin/raftd &&
        sed 's|^ExecStart=/usr|&/local|' "$from/raftd.service" |
        install -D -m 644 /dev/stdin usr/local/lib/systemd/system/raftd.service &&
        sed 's|^ExecStart=/usr|&/local|' "$from/raftd.raftd-archive.service" \
            >usr/local/lib/systemd/system/raftd-archive.service &&
        install -D -m 644 "$from/raftd.sysusers" usr/local/lib/sysusers.d/raftd.conf &&
        install -D -m 644 "$from/raftd.tmpfiles" usr/local/lib/tmpfiles.d/raftd.conf &&
        install -D -m 644 "$from/raftd.default" etc/default/raftd &&
        xargs mkdir -p <"$from/raftd.dirs" &&
        tar -cf "$dir/raftd_1_all.deb" --remove-files etc usr/local
)

# offer_upload_programs: from now on, apt-get can install this machine's age, rclone and zstd.
offer_upload_programs() {
    local name
    mkdir -m 755 "$machines/packages" && install "$(command -v age)" "$(command -v rclone)" "$(command -v zstd)" \
        "$machines/packages" || return
    for name in "${machine_names[@]}"; do cp -al "$machines/packages" "$machines/$name/run" || return; done
}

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

count_printed() { # FILE
    grep -c '^    .*[^\]$' "$1"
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
        [ ! -e "$machines/$name/run/raftd-archive.pid" ] || ssh "root@$name" systemctl stop raftd-archive
        [ -e "$machines/$name/run/raftd.pid" ] || continue
        check "the service stops on $name" ssh "root@$name" systemctl stop raftd
    done
    finish
}

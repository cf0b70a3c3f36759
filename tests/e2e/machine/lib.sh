# lib.sh -- real Debian machines under QEMU's software emulation, for tests that need systemd, dpkg,
# a container runtime or a kubelet. Source it first. The machines have the names and addresses of
# ../operations/machines.sh, and no route beyond the test's network. `ssh` is the real one. A
# machine's console, with its journal, is $dir/node.MACHINE.log.
# shellcheck shell=bash
# shellcheck disable=SC2034,SC2154 # variables of ../lib.sh, and for the tests
# shellcheck disable=SC2029 # commands are put together on this side
. "$(dirname "${BASH_SOURCE[0]}")/../lib.sh"
need_mounts
# The machines run programs that are built here, so they get this machine's release of Debian.
grep -qx ID=debian /etc/os-release || skip "the emulated machines can be built only on Debian"
[ "$(uname -m)" = x86_64 ] || skip "the emulated machines can be built only on amd64"
[ -w /dev/net/tun ] || skip "this machine has no TAP devices"
PATH=$PATH:/usr/sbin
need_programs qemu-system-x86_64 qemu-img mmdebstrap mkfs.ext4 ssh

# The disk stays in the build tree until its script changes. It is made before machines.sh takes the
# test off the network.
disk=$(realpath "$build")/machine
if [ "$top/tests/e2e/machine/make-disk" -nt "$disk/disk.img" ]; then
    "$top/tests/e2e/machine/make-disk" "$disk" || abort "the machines' disk is made"
fi
. "$top/tests/e2e/operations/machines.sh"
. "$top/tests/e2e/operations/lib.sh"

version=$("$raftd" -version | awk '{ print $2; exit }')
slow=15
patience=$((20 * slow))
load_interval=1 # each write has a TLS handshake, which is costly under emulation
declare -A emulators=() # the process of each machine

# ---- machines ----

number_of_machine() { # NAME
    printf '%s\n' "${machine_names[@]}" | grep -nxF "$1" | cut -d : -f 1
}

configure_ssh() {
    local name
    cat >"$machines/ssh_config" <<END
IdentityFile "$disk/key"
BatchMode yes
StrictHostKeyChecking no
UserKnownHostsFile /dev/null
LogLevel error
ControlMaster auto
ControlPath $machines/ssh-%r@%h
ControlPersist yes
END
    for name in "${machine_names[@]}"; do
        printf '%s\n' "Host $name" "HostName 192.0.2.$(number_of_machine "$name")" >>"$machines/ssh_config"
    done
    install /dev/stdin "$machines/bin/ssh" <<END
#!/bin/sh
exec timeout --foreground $((2 * patience)) $(command -v ssh) -F $machines/ssh_config "\$@"
END
    hash -r
}

# begin_emulation: in place of `begin`. It changes to $dir.
begin_emulation() {
    begin_network
    umask 022
    configure_ssh
}

# power_on NAME MIB PROCESSORS: a machine keeps its disk until the test ends. As in the other tests,
# its services get a longer election timeout. The plainest processor is the fastest to emulate.
power_on() {
    local number
    number=$(number_of_machine "$1")
    if [ ! -e "$dir/$1.disk" ]; then
        qemu-img create -q -f qcow2 -F raw -b "$disk/disk.img" "$dir/$1.disk"
        ip tuntap add "to-$1" mode tap
        ip link set "to-$1" master switch up
    fi
    qemu-system-x86_64 -accel tcg -cpu qemu64 -m "$2" -smp "$3" -nodefaults -display none -serial stdio \
        -kernel "$disk/vmlinuz" -initrd "$disk/initrd" \
        -append "root=/dev/vda rw console=ttyS0 quiet mitigations=off systemd.hostname=$1
            systemd.journald.forward_to_console systemd.setenv=RAFTD_ELECTION_TIMEOUT=$RAFTD_ELECTION_TIMEOUT" \
        -drive "file=$dir/$1.disk,if=virtio,cache=unsafe" -device virtio-rng-pci \
        -nic "tap,ifname=to-$1,script=no,downscript=no,model=virtio-net-pci,mac=52:54:00:00:00:0$number" \
        </dev/null >>"$dir/node.$1.log" 2>&1 &
    emulators[$1]=$!
    helpers+=($!)
}

has_booted() { # NAME
    runs "${emulators[$1]}" || abort "the emulator of $1 runs"
    pause 1
    [[ $(ssh "root@$1" systemctl is-system-running --wait 2>/dev/null </dev/null) == @(running|degraded) ]]
}

# await_boot NAME...
await_boot() {
    local name
    for name; do require "$name has booted" 30 has_booted "$name"; done
}

# hang_up NAME: ends the shared SSH connection, which would not notice that the machine has gone.
hang_up() {
    ssh -q -O exit "root@$1"
}

# cut_power NAME: the machine loses all that its kernel has not written.
cut_power() {
    kill -KILL "${emulators[$1]}"
    wait "${emulators[$1]}" 2>/dev/null
    hang_up "$1"
}

# on NAME WORD...: as root.
on() {
    ssh "root@$1" "${@:2}"
}

# require WHAT SECONDS COMMAND...: as `eventually`, but the test ends after a false statement, since
# each further one would wait for minutes.
require() {
    eventually "$@"
    [ "$not_oks" = 0 ] || finish
}

# ---- containers on alpha ----

# send_program FILE
send_program() {
    on alpha "install /dev/stdin /usr/local/bin/${1##*/}" <"$1"
}

# start_podman: gives the operator a command `docker`, which uses root's podman through its socket.
# The machines' names in /etc/hosts would hide those of the containers.
start_podman() {
    on alpha bash -e <<'END'
install /dev/stdin /usr/local/bin/docker <<'SCRIPT'
#!/bin/sh
export DOCKER_HOST=unix:///run/engine.sock BUILDAH_FORMAT=docker
[ "$1" != compose ] || { shift && exec docker-compose --progress quiet "$@"; }
exec podman --url $DOCKER_HOST "$@"
SCRIPT
printf '%s\n' '[containers]' 'base_hosts_file = "none"' '[engine]' 'events_logger = "file"' \
    >/etc/containers/containers.conf
mkdir -p /etc/systemd/system/podman.{socket,service}.d
printf '%s\n' '[Socket]' ListenStream= ListenStream=/run/engine.sock SocketGroup=users \
    >/etc/systemd/system/podman.socket.d/test.conf
printf '%s\n' '[Service]' ExecStart= 'ExecStart=/usr/bin/podman system service --time 0' \
    >/etc/systemd/system/podman.service.d/test.conf
systemctl daemon-reload
systemctl start podman.socket
END
}

# as_operator COMMAND: in the shell of a user who is not root, which keeps its working directory and
# its functions.
as_operator() {
    ssh operator@alpha "[ ! -e .state ] || . ./.state
        trap '{ declare -f; echo cd \${PWD@Q}; } >~/.state' EXIT
        $1"
}

# load_build_stage: compiling would take an hour in the machine. So the image "compiled" gets the
# files that the Containerfile's first stage makes, and replaces that stage in the operator's copy.
# operations/image.sh runs the whole file.
load_build_stage() {
    mkdir -p "$dir/stage" "$dir/scripts" && cp -r "$top/scripts/containers" "$dir/scripts" &&
        sed -i '/^FROM .* AS build$/,/^$/c FROM localhost/compiled AS build' "$dir/scripts/containers/Containerfile" &&
        "$top/scripts/containers/make-root.sh" "$dir/stage/image" "$raftd" "$build/raftctl" &&
        strip "$dir"/stage/image/usr/bin/* &&
        tar -C "$dir/stage" -c image | on alpha podman import --quiet - localhost/compiled >/dev/null &&
        tar -C "$dir" -c scripts | ssh operator@alpha tar -x
}

# slow_health_check: after load_build_stage. Under emulation, podman alone can need five seconds of
# CPU time for each check, which is the image's timeout.
slow_health_check() {
    as_operator "sed -i '/^HEALTHCHECK/s/--.* CMD/--interval=20s --timeout=1m --start-period=${patience}s CMD/' \
        scripts/containers/Containerfile"
}

# load_offsite_stage: after load_build_stage, the same for the stage that installs packages.
load_offsite_stage() {
    "$top/scripts/containers/add-offsite-tools.sh" "$dir/stage/image" &&
        tar -C "$dir/stage" -c image | on alpha podman import --quiet - localhost/with-tools >/dev/null &&
        as_operator "sed -i '/^FROM .* AS offsite-build\$/,/^\$/c FROM localhost/with-tools AS offsite-build' \
            scripts/containers/Containerfile"
}

# begin_containers: in place of `begin`. It boots alpha, where it types the command for the image.
begin_containers() {
    begin_emulation
    power_on alpha 3072 2
    await_boot alpha
    check "podman starts" start_podman
    check "it has the compiled programs" load_build_stage
    check "and time for their health check" slow_health_check
    typed_in=as_operator type_example image
    check "the tag of the image is the version" on alpha podman image exists "raftd:$version"
}

# load_last_release: after begin_containers, makes an image with the programs of the last release.
# `first_version` is its tag, or the current one if the git history lacks that release.
load_last_release() {
    local from=$build/released/$last_release
    first_version=$version
    has_release "$last_release" || { skip_part "the history lacks release $last_release" && return; }
    build_release "$last_release" && build_release "$last_release" raftctl || return
    mkdir "$dir/released" && install -s "$from"/{raftd,raftctl} "$dir/released" &&
        printf '%s\n' "FROM raftd:$version" 'COPY raftd raftctl /usr/bin/' >"$dir/released/Containerfile" &&
        tar -C "$dir" -c released | ssh operator@alpha tar -x &&
        as_operator "docker build --quiet --tag raftd:$last_release released" </dev/null >/dev/null &&
        first_version=$last_release
}

# members_on VERSION: prints how many members run it.
members_on() {
    raftctl status | grep -cF " $1 "
}

# reach_containers NETWORK NAME-SERVER [DOMAIN]: from now on, the test's own programs are clients in
# that network. They are much faster than a client in the machine.
reach_containers() {
    local file
    file=$(realpath -m /etc/resolv.conf)
    [[ $file != /run/* ]] || install -D /dev/null "$file"
    printf '%s\n' "nameserver $2" "search ${3:-.}" 'options ndots:5' >"$machines/resolv.conf"
    echo '127.0.0.1 localhost' >"$machines/hosts"
    ip route add "$1" via 192.0.2.1 && mount --bind "$machines/resolv.conf" "$file"
}

# etcd-clusters.sh -- three members of raftd and three of etcd or of another raftd, started with
# the same flags. SYSTEM is raftd, etcd or other. Sourced after common.sh by etcd.sh and move.sh,
# which set programs (by SYSTEM), other (the second SYSTEM), disk, scratch and scheme.
# shellcheck shell=bash
# shellcheck disable=SC2154 # set by the benchmark

first_port=${RAFTD_BENCH_PORT:-4101}
peer_offset=10000 # raftd's default
home=$scratch/members
pki=$scratch/pki
declare -A ports=([raftd]=$(seq -s ' ' "$first_port" $((first_port + 2)))
    [$other]=$(seq -s ' ' $((first_port + 21)) $((first_port + 23))))
pids=() disk_pids=() link_pids=() # by client port

# The packages of Debian's unstable release, from the mirror that this machine uses. apt keeps its
# lists for that apart from those of the machine, and installs nothing.
unpack_newest_etcd() { # DIRECTORY
    local mirror package apt=$scratch/apt
    # shellcheck disable=SC2016 # a variable of apt
    mirror=$(apt-get indextargets --format '$(REPO_URI)' 'Label: Debian' | head -n 1)
    [ -n "$mirror" ] || die "apt knows no mirror of Debian: run apt-get update, or name an etcd with -etcd"
    mkdir -p "$apt/lists/partial" "$apt/parts" "$1"
    echo "deb [signed-by=/usr/share/keyrings/debian-archive-keyring.gpg] $mirror unstable main" >"$apt/sources.list"
    local options=(-o "Dir::Etc::SourceList=$apt/sources.list" -o "Dir::Etc::SourceParts=$apt/parts"
        -o "Dir::State::Lists=$apt/lists" -o "Dir::Cache=$apt" -o Acquire::Languages=none)
    quietly "apt-get update for Debian unstable" apt-get "${options[@]}" update
    (cd "$apt" && quietly "the download of etcd" apt-get "${options[@]}" download etcd-{server,client}/unstable)
    for package in "$apt"/etcd-*.deb; do dpkg-deb -x "$package" "$1"; done
}

make_certificate() { # NAME [OPTION...]
    quietly "openssl req" openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -noenc -days 2 \
        -subj "/CN=$1" -keyout "$pki/$1.key" -out "$pki/$1.crt" "${@:2}"
}

make_certificates() {
    local name
    mkdir "$pki"
    make_certificate ca
    for name in server peer client; do
        make_certificate $name -CA "$pki/ca.crt" -CAkey "$pki/ca.key" -addext basicConstraints=CA:FALSE \
            -addext subjectAltName=IP:127.0.0.1 -addext extendedKeyUsage=serverAuth,clientAuth
    done
}

exec_with_etcd_flags() { # SYSTEM PORT COMMAND...
    local port list='' tls=() client=$scheme://127.0.0.1:$2 peer=$scheme://127.0.0.1:$(($2 + peer_offset))
    local listen=$peer
    [ -z "${link_pids[$2]:-}" ] || listen=${peer/127.0.0.1/127.0.0.3}
    for port in ${ports[$1]}; do list+=${list:+,}m$port=$scheme://127.0.0.1:$((port + peer_offset)); done
    [ "$scheme" = http ] || tls=(--client-cert-auth --peer-client-cert-auth
        --cert-file "$pki/server.crt" --key-file "$pki/server.key" --trusted-ca-file "$pki/ca.crt"
        --peer-cert-file "$pki/peer.crt" --peer-key-file "$pki/peer.key" --peer-trusted-ca-file "$pki/ca.crt")
    exec "${@:3}" --name "m$2" --data-dir "$home/$2/data" --log-level error --initial-cluster "$list" \
        --quota-backend-bytes $((8 << 30)) --listen-client-urls "$client" --advertise-client-urls "$client" \
        --listen-peer-urls "$listen" --initial-advertise-peer-urls "$peer" "${tls[@]}"
}

version_of() { # SYSTEM
    if [ "$1" = etcd ]; then "${programs[$1]}" --version; else "${programs[$1]}" -version; fi | head -n 1
}

# Gives each member a directory, which is a disk of its own if cloud disks are used.
create_disks() { # PORT...
    local port
    for port; do
        mkdir -p "$home/$port"
        [ "$disk" = cloud ] || continue
        "$build/tests/e2e/tools/power_disk" "$home/$port" -cloud </dev/null >>"$home/$port.log" 2>&1 &
        disk_pids[port]=$!
        disown
        wait_for 10 test -e "$home/$port/.power" || die "cannot mount a cloud disk: $(tail -n 5 "$home/$port.log")"
    done
}

set_disks() { # limited | unlimited
    local port
    for port in "${!disk_pids[@]}"; do echo "$1" >"$home/$port/.power"; done
}

remove_disks() {
    local port
    for port in "${!disk_pids[@]}"; do
        umount -l "$home/$port" 2>/dev/null || true
        kill -KILL "${disk_pids[port]}" 2>/dev/null || true
    done
    disk_pids=()
}

# Puts each member's peer port behind a link with a delay of 1 ms in each direction.
create_links() { # PORT...
    local port
    for port; do
        "$build/tests/e2e/tools/slow_link" 127.0.0.1 $((port + peer_offset)) 127.0.0.3 $((port + peer_offset)) 1e9 1 &
        link_pids[port]=$!
        disown
    done
}

start_members() { # SYSTEM PORT...
    local port
    for port in "${@:2}"; do
        is_free "$port" || die "port $port is in use: choose other ports with RAFTD_BENCH_PORT"
        if [ "$1" = etcd ]; then
            exec_with_etcd_flags etcd "$port" "${programs[etcd]}"
        else
            exec_with_etcd_flags "$1" "$port" "${programs[$1]}" etcd
        fi </dev/null >>"$home/$port.log" 2>&1 &
        pids[port]=$!
        disown # so that bash does not report the kill
    done
}

kill_members() { # PORT...
    local port
    for port; do kill -KILL "${pids[port]}" 2>/dev/null || true; done
    for port; do
        wait_for 30 is_gone "${pids[port]}" || die "the member on port $port does not stop"
        unset 'pids[port]'
    done
}

remove_clusters() {
    kill_members "${!pids[@]}"
    kill "${link_pids[@]}" 2>/dev/null || true
    link_pids=()
    remove_disks
    rm -rf "$home"
}

check_running() { # PORT
    runs "${pids[$1]}" || die "the member on port $1 has ended: $(tail -n 5 "$home/$1.log")"
}

call_gateway() { # SECONDS PORT METHOD JSON
    curl -s -m "$1" --noproxy '*' --cacert "$pki/ca.crt" --cert "$pki/client.crt" --key "$pki/client.key" \
        "$scheme://127.0.0.1:$2/v3/$3" -d "$4"
}

# Prints the leader's port. Fails unless all members know a leader.
find_leader() { # SYSTEM
    local port status leader=''
    for port in ${ports[$1]}; do
        check_running "$port"
        status=$(call_gateway 2 "$port" maintenance/status '{}')
        [[ $status =~ \"leader\":(\"[1-9][0-9]*\") ]] || return 1
        [[ $status != *\"member_id\":"${BASH_REMATCH[1]}"* ]] || leader=$port
    done
    [ -n "$leader" ] && echo "$leader"
}

leader_of() { # SYSTEM
    wait_for 60 find_leader "$1" || die "$1 has no leader"
}

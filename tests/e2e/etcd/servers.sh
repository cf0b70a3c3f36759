# servers.sh -- lib.sh, and servers that can run as raftd, as "raftd etcd" or as the real etcd at
# the same addresses. Server N is named mN, and keeps its data in mN in the current directory.
# shellcheck shell=bash
# shellcheck source=tests/e2e/etcd/lib.sh
. "$(dirname "${BASH_SOURCE[0]}")/lib.sh"

peer_scheme=http
peer_tls=()

url() { echo "http://127.0.0.1:$(port "$1")"; }
peer() { echo "$peer_scheme://127.0.0.1:$(peer_port "$1")"; }
at() { etcdctl --endpoints "$(url "$1")" "${@:2}" 2>&1; }
ctl() { "${raftd%/*}/raftctl" -servers "$(url "$1")" "${@:2}" 2>&1; }
logs() { grep -qs "$2" "node.$1.log"; }
id_of() { at "$1" member list | grep -F "$(peer "$2")," | cut -d , -f 1; } # THROUGH N
restore() { rm -rf "m$1" && "$raftd" restore -name "m$1" backup "m$1" >/dev/null; }

# listing_of N...: the flag --initial-cluster with these servers.
listing_of() {
    local n list=
    for n; do list+=,m$n=$(peer "$n"); done
    echo "--initial-cluster=${list#,}"
}

launch() { # N COMMAND...
    [ ! -e "node.$1.log" ] || mv "node.$1.log" "earlier.$oks.$1.log"
    "${@:2}" >"node.$1.log" 2>&1 </dev/null &
    pids[$1]=$!
}

set_flags() { # N
    flags=("--name=m$1" "--data-dir=m$1" --{listen,advertise}-client-urls="$(url "$1")"
        --{listen,initial-advertise}-peer-urls="$(peer "$1")" "${peer_tls[@]}")
}

as_etcd() { # N FLAG...
    set_flags "$1"
    launch "$1" "$raftd" etcd "${flags[@]}" "${@:2}"
}

real_etcd() { # N FLAG...
    set_flags "$1"
    launch "$1" etcd "${flags[@]}" "${@:2}"
}

native() { # N OPTION...
    launch "$1" "$raftd" -name "m$1" -host 127.0.0.1 -port "$(port "$1")" -peer-port "$(peer_port "$1")" "${@:2}" "m$1"
}

await() { # N...
    local n
    for n; do eventually "server $n is ready" 20 ready "$n"; done
}

wipe() { # N...
    local n
    for n; do
        [ -z "${pids[$n]:-}" ] || kill9 "$n"
        rm -rf "m$n"
    done
}

value_at() { at "$1" get "$2" --print-value-only; } # N KEY

# prepare N FLAG...: a start that ends, for lack of its users file, after it has prepared the data
# directory. Fails if it ends earlier.
prepare() {
    set_flags "$1"
    (RAFTD_USERS=no-users "$raftd" etcd "${flags[@]}" "${@:2}" || true) >prepare.log 2>&1
    grep -q no-users prepare.log
}

# survives_faults TEMPLATE CHECK FLAG...: prepares copies of a data directory as m1, with a kill or
# a full disk at each change in turn. CHECK runs after each fault, and must complete the start. A
# short run skips most of the later changes.
survives_faults() {
    local action n
    if [ -n "$sanitized" ]; then
        skip_part "faults need a build without sanitizers"
        return 0
    fi
    for action in kill ENOSPC; do
        for ((n = 1; n < 1000; n += ${#short} ? 1 + n / 2 : 1)); do
            rm -rf m1 && cp -a "$1" m1
            head -c 8 /dev/zero >calls
            echo "any:#$n:$action" >rules
            LD_PRELOAD=${raftd%/*}/tests/e2e/tools/iofault.so IOF_PATH=m1 IOF_RULES=rules IOF_COUNT=calls prepare 1 "${@:3}"
            [ "$(od -An -tu8 calls)" -ge $n ] || break
            "$2" && continue
            echo "after $action at call $n:" && cat prepare.log && find m1
            return 1
        done
        [ $n -gt 10 ] || return 1
    done
}

# use_peer_tls: for all servers that start afterwards with etcd's flags.
use_peer_tls() {
    local new=(openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes)
    (
        umask 077
        "${new[@]}" -subj /CN=ca -keyout ca.key -out ca.pem
        "${new[@]}" -subj /CN=peer -keyout peer.key -out peer.pem -CA ca.pem -CAkey ca.key \
            -addext basicConstraints=CA:FALSE -addext subjectAltName=IP:127.0.0.1
    ) 2>/dev/null
    peer_scheme=https
    peer_tls=(--peer-cert-file=peer.pem --peer-key-file=peer.key --peer-trusted-ca-file=ca.pem --peer-client-cert-auth)
}

# failed_puts N...: how many of 15 writes fail for a client that lists these servers.
failed_puts() {
    local n list='' failed=0
    for n; do list+=,$(url "$n"); done
    for n in {1..15}; do etcdctl --endpoints "${list#,}" put spread "$n" >/dev/null || failed=$((failed + 1)); done
    echo $failed
}

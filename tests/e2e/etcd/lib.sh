# lib.sh -- tests/e2e/lib.sh, and what the tests of etcd's API share. Their programs are installed,
# or unpacked by unpack.sh.
# shellcheck shell=bash
# shellcheck disable=SC2034 # variables are for the tests
# shellcheck source=tests/e2e/lib.sh # from a subdirectory, ../lib.sh would be this file
. "$(dirname "${BASH_SOURCE[0]}")/../lib.sh"

# use_programs DIRECTORY: Python also finds cases.py and client.py.
use_programs() {
    programs=$(realpath -m "$1")
    export PATH=$programs/usr/bin:$PATH
    export PYTHONPATH=$top/tests/e2e/etcd:$programs/usr/lib/python3/dist-packages
    local libraries
    for libraries in "$programs"/usr/lib/*-linux-*; do
        export LD_LIBRARY_PATH=$libraries${LD_LIBRARY_PATH:+:$LD_LIBRARY_PATH}
    done
}

use_programs "${TEST_PROGRAMS:-$build/programs}"
raftd=$(realpath -m "$raftd")
python=/usr/bin/python3 # Debian's modules are for this one
# A developer's settings must not lead these programs to another cluster.
unset "${!ETCD@}" "${!PATRONI@}" "${!PG@}" {http,https,all,grpc}_proxy {HTTP,HTTPS,ALL}_PROXY
export PYTHONDONTWRITEBYTECODE=1 SLOW=$slow SEED
export ETCDCTL_DIAL_TIMEOUT=$((5 * slow))s ETCDCTL_COMMAND_TIMEOUT=$((5 * slow))s
export RAFTD_ELECTION_TIMEOUT=2000 # the leader stays, also on a busy machine

need_modules() {
    local name
    for name; do
        $python -c "import importlib.util as u; exit(not u.find_spec('$name'))" ||
            skip "Python's module $name is missing: see tests/unpack.sh"
    done
}

# use_go_client: prepares "go build" for programs with etcd's client, or fails if either is missing.
use_go_client() {
    unset "${!GO@}"
    export GO111MODULE=off GOENV=off CGO_ENABLED=0 GOPATH=$programs/usr/share/gocode:/usr/share/gocode
    GOCACHE=$(realpath "$build")/go-cache
    export GOCACHE
    command -v go >/dev/null || return 1
    [[ -d ${GOPATH%:*}/src/go.etcd.io/etcd/clientv3 || -d ${GOPATH#*:}/src/go.etcd.io/etcd/clientv3 ]]
}

# endpoints [SCHEME://]: those of members 1 to 3.
endpoints() {
    echo "${1:-}localhost:$(port 1),${1:-}localhost:$(port 2),${1:-}localhost:$(port 3)"
}

# start_etcd [OPTION...]: a real one, alone, on the ports of member 9.
# shellcheck disable=SC2120 # most tests have none
start_etcd() {
    local clients peers
    clients=http://127.0.0.1:$(port 9) peers=http://127.0.0.1:$(peer_port 9)
    etcd --data-dir "$dir/etcd" --listen-client-urls "$clients" --advertise-client-urls "$clients" \
        --listen-peer-urls "$peers" --initial-advertise-peer-urls "$peers" --initial-cluster "default=$peers" "$@" \
        >"$dir/etcd.out" 2>&1 </dev/null &
    helpers+=($!)
    eventually "etcd is healthy" 10 curl -sf -m "$patience" -o /dev/null "$clients/health"
}

# token NAME: that user's.
token() {
    printf %s "$1" | sha256sum | cut -c -64
}

# add_user NAME PERMISSIONS: a line in $dir/users.
add_user() {
    echo "$1 $2 sha256:$(token "$(token "$1")")" >>"$dir/users"
}

# form_cluster SCHEME [OPTION...]: members 1 to 3, also with users or with TLS by $dir/cert.pem.
form_cluster() {
    local scheme=$1 n
    shift
    (umask 077 && token members >"$dir/secret")
    for n in 1 2 3; do
        start $n -secret "$dir/secret" -cluster "$(endpoints "$scheme://")" -join-timeout $((30000 * slow)) "$@"
    done
    for n in 1 2 3; do
        eventually "member $n is healthy" 20 \
            curl -sf -m "$patience" -o /dev/null --cacert "$dir/cert.pem" "$scheme://localhost:$(port $n)/health"
    done
}

# ---- members with client certificates, as in raftd-kubernetes(7) ----

# use_certificates: makes raftd-cluster in the current directory. All members that start afterwards
# have the files of its first one, which fit any member on localhost.
use_certificates() {
    local member option
    member=raftd-cluster/localhost-$(port 1)
    check "the manual makes certificates" env PATH="${raftd%/*}:$PATH" bash -ec "exec >init.out; $(example 'The members')"
    while IFS= read -r option; do
        export "${option%%=*}=$PWD/$member/${option#*=}"
    done < <(grep -E '^RAFTD_(SECRET|USERS|TLS_)' "$member/raftd.env")
}

# add_client NAME PERMISSIONS: its directory is raftd-cluster/NAME.
add_client() {
    check "$1 gets a certificate" "${raftd%/*}/raftctl" init client "$@"
}

# certified N PATH [CURL-OPTION...]: prints the answer to the administrator, or fails.
certified() {
    curl -sf -m "$patience" --cacert raftd-cluster/ca.pem --cert raftd-cluster/admin/cert.pem "${@:3}" \
        "https://localhost:$(port "$1")$2"
}

is_certified_ready() { # N
    pause 0.2
    certified "$1" /readyz -o /dev/null
}

start_certified_cluster() {
    local n
    for n in 1 2 3; do start $n -cluster "$(endpoints https://)" -join-timeout $((30000 * slow)); done
    for n in 1 2 3; do eventually "member $n is ready" 20 is_certified_ready $n; done
}

certified_leader() {
    local n
    for n in "${!pids[@]}"; do
        certified "$n" /leader -o /dev/null && echo "$n" && return 0
    done
    return 1
}

# goes_on WHAT: the program under test adds a line to $dir/acked.NAME for each round of its work.
# Of two more lines, the second is of a round that began after this call.
goes_on() {
    [ $not_oks = 0 ] || return 0 # a program that has failed would use up each later wait
    eventually "$1" 30 more_acked_than $(($(acked) + 1))
}

# kill_leader_and_restart_all: the program must go on while each member is away.
kill_leader_and_restart_all() {
    local n
    goes_on "the program works"
    [ $not_oks = 0 ] || return 0
    n=$(wait_for "$patience" certified_leader)
    kill9 "$n"
    goes_on "it goes on after kill -9 of the leader"
    start "$n"
    eventually "member $n is back" 20 is_certified_ready "$n"
    for n in 1 2 3; do
        stop $n
        equals "member $n stops in an orderly way" 0 "$exit_status"
        goes_on "the program goes on without it"
        start $n
        eventually "member $n is back" 20 is_certified_ready $n
    done
    goes_on "the program goes on after the rolling restart"
}

# has_watch: whether one of the three members has exactly one watch.
has_watch() {
    local n
    for n in 1 2 3; do
        [ "$(metric_of $n raftd_watches)" = 1 ] && return
    done
}

# ---- cases ----

cases_directory=$(realpath "$(dirname "$0")")

# start_cases FILE [CASE...]: those of a file beside the test, or all, with the running members.
start_cases() {
    local n members=
    for n in "${!pids[@]}"; do
        members+=" $(port "$n"):${pids[$n]}"
    done
    MEMBERS=$members DIR=$dir $python "$cases_directory/$1" "${@:2}" >"$dir/cases" &
    helpers+=($!)
}

await_cases() {
    local line status=0
    wait "${helpers[-1]}" || status=$?
    unset 'helpers[-1]'
    while read -r line; do
        if [[ $line == 'passed '* ]]; then ok "${line#passed }"; else not_ok "$line"; fi
    done <"$dir/cases"
    [[ $status == 0 && -s $dir/cases ]] || not_ok "the cases run to their end: status $status"
}

run_cases() {
    start_cases "$@"
    await_cases
}

# example HEADING: the code below that heading of raftd-etcd(7), raftd-kubernetes(7) or
# raftd-migration(7), with the ports of this test.
example() {
    sed -n "/^\.S[hs] $1\$/,/^\.Ed/p" "$top"/man/raftd-{etcd,kubernetes,migration}.7 |
        sed -e '1,/^\.Bd/d' -e '$d' -e 's/\\e/\\/g; s/^\\&//' \
            -e "s/\b4001\b/$(port 1)/g; s/\b4002\b/$(port 2)/g; s/\b4003\b/$(port 3)/g; s/\b2379\b/$(port 9)/g"
}

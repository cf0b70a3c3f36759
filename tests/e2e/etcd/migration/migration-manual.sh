#!/usr/bin/env bash
# The commands of raftd-migration(7), while etcdctl watches and locks on all endpoints. It prints
# the pause. MEGABYTES of values with VALUE_BYTES each are written first, and are kept on disk.
# TAKEOVER_ETCD=PROGRAM tests another release of etcd, with the etcdctl beside it.
. "$(dirname "$0")/../servers.sh"
need_programs etcd etcdctl
begin 17
[ -n "${MEGABYTES:-}" ] || use_memory
cd "$dir" || exit 1
unset RAFTD_ELECTION_TIMEOUT
# An etcd member can reject a simple token that another has just issued, which ends a watch.
echo secret >jwt.key
settings=("$(listing_of 1 2 3)" --quota-backend-bytes=$((8 << 30)) --election-timeout=3000
    "--auth-token=jwt,sign-method=HS256,priv-key=jwt.key,ttl=1h")
export ETCDCTL_ENDPOINTS
ETCDCTL_ENDPOINTS=$(url 1),$(url 2),$(url 3)
declare -A member_at=([alpha]=1 [beta]=2 [gamma]=3)

ssh() { n=${member_at[${1#root@}]} && eval "$2"; }
has_exited() { ! runs "${pids[$n]}"; }
systemctl() {
    case $* in
    'kill -s '*' etcd') kill -s "$3" "${pids[$n]}" ;;
    'restart etcd') wait_for "$patience" has_exited && as_etcd "$n" "${settings[@]}" && echo $! >"pid.$n" ;;
    esac
}

type_example() { # NAME
    (eval "$(named_example "$1")")
    for n in 1 2 3; do [ ! -e "pid.$n" ] || pids[$n]=$(<"pid.$n"); done
}

fill() {
    /usr/bin/python3 - "$(port 1)" "${MEGABYTES:-1}" "${VALUE_BYTES:-10000}" <<'END'
import base64, http.client, json, os, sys
port, megabytes, size = map(int, sys.argv[1:])
etcd, value = http.client.HTTPConnection("127.0.0.1", port), base64.b64encode(os.urandom(size)).decode()
for n in range(megabytes * 10000 // size):
    puts = [{"request_put": {"key": base64.b64encode(b"/large/%d/%d" % (n, k)).decode(), "value": value}} for k in range(100)]
    etcd.request("POST", "/v3/kv/txn", json.dumps({"success": puts}))
    assert b"succeeded" in etcd.getresponse().read()
END
}

start_client() { # NAME ARGUMENT...
    etcdctl "${@:2}" >"$1" 2>"node.$1.log" </dev/null &
    helpers+=($!)
}

all_watches_get() { # VALUE
    eventually "the cluster accepts $1" 20 etcdctl put key "$1"
    for n in {1..6}; do eventually "watch $n gets $1" 20 grep -qx "$1" "watch$n"; done
    [ $not_oks = 0 ] || abort "all watches continue"
}

has_waiter() { [ "$(etcdctl get --prefix --keys-only job/ | grep -c .)" = 2 ]; }

for n in 1 2 3; do
    set_flags $n
    launch $n "${TAKEOVER_ETCD:-etcd}" "${flags[@]}" "${settings[@]}"
done
eventually "etcd accepts a write" 20 etcdctl put key first
check "and the data" fill
if [ -n "${MEGABYTES:-}" ]; then
    ETCDCTL_ENDPOINTS=$(url 3) etcdctl snapshot save etcd.db &>/dev/null
    "$raftd" preflight etcd.db "${flags[@]}" "${settings[@]}" | grep pause
fi
! etcdctl endpoint status | grep -q "^$(url 3),.* true, false" || member_at=([alpha]=3 [beta]=2 [gamma]=1)
[ -z "${TAKEOVER_ETCD:-}" ] || PATH=${TAKEOVER_ETCD%/*}:$PATH
etcdctl user add root:pw && etcdctl user grant-role root root && etcdctl auth enable
export ETCDCTL_USER=root:pw
eventually "all members have applied that" 20 etcdctl endpoint health
for n in {1..6}; do start_client "watch$n" watch --rev 1 key; done
start_client holder lock --ttl "$patience" job
holder=$!
eventually "a client holds the lock" 20 test -s holder
start_client waiter lock --ttl "$patience" job
eventually "another waits for it" 20 has_waiter
all_watches_get before

type_example takeover-first
eventually "the first member waits" 20 logs "${member_at[gamma]}" 'waiting until 2'
all_watches_get between
began=$(now_ms)
type_example takeover-rest
await "${member_at[gamma]}"
echo "# a pause of $(($(now_ms) - began)) ms"
await 1 2 3
all_watches_get after
for n in {1..6}; do equals "watch $n has the same events" "$(<watch1)" "$(<"watch$n")"; done
check "the holder still runs" runs $holder
prints_nothing "the waiter still waits" cat waiter
kill -INT $holder
eventually "the waiter gets the lock from the holder" 10 test -s waiter

# ---- after the takeover ----

hint=$("${raftd%/*}/raftctl" -servers "$(url 9)" -timeout 1s status 2>&1)
eval "${hint##*run: }"
status_has_files() { "${raftd%/*}/raftctl" status | grep -q 'm1: .*\[etcd_files_remain\]'; }
eventually "raftctl works with the suggested variables, and reports etcd's files" 20 status_has_files
[ -z "${MEGABYTES:-}" ] || { pids=() && finish; }
check "the manual's command archives them" env -C m1 HOME="$dir" sh -ec "$(named_example takeover-archive)"
env -C m1 HOME="$dir" sh -c "$(named_example takeover-archive)" 2>/dev/null
check "a repetition keeps the archive" tar -tf etcd-files.tar member/snap/db
eventually "the condition ends" 20 eval '! status_has_files'
n=1 && systemctl kill -s KILL etcd && systemctl restart etcd
await 1
equals "the member keeps its keys" after "$(ETCDCTL_ENDPOINTS=$(url 1) etcdctl get --print-value-only key)"
kill_own "${pids[@]}" # they are no children of this shell
pids=()
finish

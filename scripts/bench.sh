#!/usr/bin/env bash
# Measures three members on this machine with 1, 8, 64 and 256 requests at a time (PUT, GET, and
# nine GETs for each PUT): requests a second, latency, CPU time, memory. civetweb alone is the
# reference for the machine. -etcd and -zookeeper also measure three members of these systems, from
# Debian's packages. Each round measures all in turn; the table has medians. tests/bench/README has
# the method and the results.
#
#   scripts/bench.sh [-etcd | -grpc] [-zookeeper] [-rounds N] [-seconds N] [-connections "N ..."]
#                    [-stored N] [-json FILE]
#
# -rounds (1), -seconds of each measurement (10), -connections ("1 8 64 256"): requests at a time,
# each on a connection of its own except in gRPC, -json: the medians as JSON, too. With -etcd, raftd
# is also measured through gRPC; -grpc measures nothing else. -stored: so many more keys in both.
set -eu
. "$(dirname "$0")/lib.sh"

usage() {
    sed -n '2,/^set/{/^#/s/^# \{0,1\}//p}' "$0"
    exit "$1"
}

seconds=10 rounds=1 connections="1 8 64 256" json='' with_etcd='' with_zookeeper='' only_grpc='' stored=''
while [ $# -gt 0 ]; do
    case $1 in
    -etcd) with_etcd=1 ;;
    -grpc) with_etcd=1 only_grpc=1 ;;
    -zookeeper) with_zookeeper=1 ;;
    -seconds | -rounds | -connections | -stored | -json)
        [ $# -ge 2 ] || usage 64 >&2
        declare "${1#-}=$2"
        shift
        ;;
    -h | -help | --help) usage 0 ;;
    *) usage 64 >&2 ;;
    esac
    shift
done

first_port=${RAFTD_BENCH_PORT:-4101}
keys=${RAFTD_BENCH_KEYS:-1000}
home=$(mktemp -d "${RAFTD_BENCH_DIR:-${TMPDIR:-/tmp}}/raftd-bench.XXXXXX")
raftd=$build/raftd
. "$top/scripts/members.sh"
results=$home/results # system, what, connections, requests/s, p50 and p99 in ms, CPU s for 1000, errors
latencies=$(mktemp /dev/shm/raftd-bench.XXXXXX) # of etcd's calls; not on the disk of the members
declare -A etcd_connections # by WHAT-COUNT
bare='' etcd_pids='' zookeeper_pids=''

clean_up() {
    kill_one() {
        end_member "$1" KILL
    }
    each_member kill_one
    # shellcheck disable=SC2086 # a list of words
    [ -z "$bare$etcd_pids$zookeeper_pids" ] || kill -KILL $bare $etcd_pids $zookeeper_pids 2>/dev/null || true
    rm -rf "$home" "$latencies"
}
trap clean_up EXIT

# shellcheck disable=SC2086 # lists of words
install_packages $packages_to_build $packages_to_run ${with_etcd:+etcd-server nghttp2-client} ${stored:+python3-grpcio} \
    ${with_zookeeper:+libzookeeper-java default-jre-headless libzookeeper-st-dev}
build_tree "$build"
quietly "make in tests/bench" make -C "$build" tests/bench/bare tests/bench/load ${with_zookeeper:+tests/bench/zookeeper}

# cpu_ms PID...: CPU time that these processes have used so far.
cpu_ms() {
    local pid total=0 ticks
    for pid; do
        # The second field is the name in brackets, which may hold blanks; 14 and 15 are user and
        # system time.
        ticks=$(sed 's/.*) //' "/proc/$pid/stat" | awk '{ print $12 + $13 }')
        total=$((total + ticks))
    done
    echo $((total * 1000 / $(getconf CLK_TCK)))
}

# Of its own, and with the pages of files that the kernel happens to have mapped for it.
memory_of() {
    awk '/^RssAnon/ { own = $2 } /^VmRSS/ { all = $2 }
        END { printf "%.1f MB of its own, %.1f MB with mapped files", own / 1024, all / 1024 }' "/proc/$1/status"
}

# load SYSTEM WHAT CONNECTIONS PORT: prints requests/s, p50, p99 and the longest latency in ms,
# requests, errors.
load() {
    local program=load what=${2,,}
    what=${what%%-*} # a GET at a follower is a GET
    case $1 in
    etcd | raftd-grpc)
        load_grpc "$what" "$3" "${etcd_connections[$what-$3]}" "$4"
        return
        ;;
    zookeeper) program=zookeeper ;; # it does not speak HTTP
    esac
    # As a batch process it does not take the processor from a server that has just answered:
    # clients elsewhere could not.
    chrt -b 0 "$build/tests/bench/$program" "127.0.0.1:$4" "$3" "$seconds" "$what" "$keys"
}

# answered_by_etcd LABELS: how many gRPC calls, by a pattern for the labels of etcd's metric.
answered_by_etcd() {
    curl -s "http://127.0.0.1:$etcd_port/metrics" | awk -v labels="$1" '
        /^grpc_server_handled_total.*"etcdserverpb.KV"/ && $0 ~ labels { n += $NF } END { printf "%d\n", n }'
}

# refused_by PORT: how many calls have failed, by the metrics of either system.
refused_by() {
    curl -s "http://127.0.0.1:$1/metrics" | awk '
        /^grpc_server_handled_total.*"etcdserverpb.KV"/ && !/grpc_code="OK"/ { n += $NF }
        END { printf "%d\n", n }'
}

# load_grpc WHAT COUNT CONNECTIONS PORT: prints the same as load, for COUNT calls at a time. h2load
# repeats one body, so all calls have the same key. In a mixture, Range takes the body of Put: its
# range, from the key to the value, has only that key.
load_grpc() {
    local url=http://127.0.0.1:$4/etcdserverpb.KV body=put before after out
    local calls=("$url/Put")
    case $1 in
    get) body=get calls=("$url/Range") ;;
    mixed) for _ in {1..9}; do calls+=("$url/Range"); done ;;
    esac
    : >"$latencies"
    before=$(refused_by "$4")
    out=$(chrt -b 0 h2load -D "$seconds" -c "$3" -m $(($2 / $3)) --log-file="$latencies" -d "$home/$body.grpc" \
        -H content-type:application/grpc -H te:trailers "${calls[@]}") || die "h2load: $out"
    after=$(refused_by "$4")
    # The HTTP status is 200 whatever the gRPC status is. The COUNT calls that the end interrupts
    # are no errors.
    cut -f 3 "$latencies" | sort -n | awk -v errors=$((after - before - $2)) -v seconds="$seconds" '
        { ms[NR] = $1 / 1000 }
        END {
            if (errors < 0) errors = 0
            print (NR - errors) / seconds, ms[int(NR / 2) + 1], ms[int(NR * 0.99) + 1], ms[NR], NR - errors, errors
        }'
}

# choose_connections: gRPC clients send many calls on one connection. Whether etcd answers more on
# one or on eight depends on the machine and the load, so both are tried. A connection for each call
# is much slower. raftd gets the number that is better for etcd.
choose_connections() {
    local what count n rate best
    for what in put get mixed; do
        for count in $connections; do
            best=-1
            for n in 1 8; do
                [ $((count % n)) = 0 ] || continue
                rate=$(seconds=2 load_grpc "$what" "$count" "$n" "$etcd_port")
                rate=${rate%%[. ]*}
                [ "$rate" -gt "$best" ] || continue
                best=$rate
                etcd_connections[$what-$count]=$n
            done
            printf '%s ' "$what-$count:${etcd_connections[$what-$count]}"
        done
    done
}

# measure SYSTEM WHAT CONNECTIONS PORT PID...: a line into $results.
measure() {
    local system=$1 what=$2 count=$3 port=$4 before after out
    shift 4
    before=$(cpu_ms "$@")
    out=$(load "$system" "$what" "$count" "$port")
    after=$(cpu_ms "$@")
    awk -v name="$system $what $count" -v cpu=$((after - before)) \
        '{ print name, $1, $2, $3, $5 ? cpu / $5 : 0, $6 }' <<<"$out" >>"$results"
}

# leadership: who leads, and since which term.
leadership() {
    for n in 1 2 3; do
        curl -s -m 2 "http://localhost:$(port_of "$n")/status"
    done | grep -oE '"role":"leader","leader":"[^"]*"|"term":[0-9]*' | sort -u
}

# measure_raftd WHAT CONNECTIONS [SYSTEM]: at the leader, or at a follower. A member that stops to
# lead redirects, and faster than it would answer: that counts for nothing.
measure_raftd() {
    local before port
    [ -z "$only_grpc" ] || [ $# -gt 2 ] || return 0
    before=$(leadership)
    leader_port=$(leader_among "$(port_of 1)" "$(port_of 2)" "$(port_of 3)") || die "no member leads"
    port=$leader_port
    [[ $1 != *follower ]] || port=$((leader_port == first_port ? first_port + 1 : first_port))
    # shellcheck disable=SC2086 # a list of words
    measure "${3:-raftd}" "$1" "$2" "$port" $pids
    [ "$(leadership)" != "$before" ] || return 0
    say "left out, for the leader has changed: $(tail -n 1 "$results")" >&2
    sed -i '$d' "$results"
}

# measure_grpc WHAT CONNECTIONS: both systems, with the same calls.
measure_grpc() {
    [ -n "$with_etcd" ] || return 0
    measure_raftd "$1" "$2" raftd-grpc
    wait_for 20 etcd_leads || die "etcd has no leader: see $home/etcd.1.log"
    # shellcheck disable=SC2086 # a list of words
    measure etcd "$1" "$2" "$etcd_port" $etcd_pids
}

# medians FORMAT-OF-A-LINE: one line for each system, what and connections.
medians() {
    sort -s -k1,2 -k3,3n "$results" | awk -v format="$1" '
        function median(list, n,    i, j, t) {
            for (i = 2; i <= n; i++)
                for (j = i; j > 1 && list[j - 1] > list[j]; j--) { t = list[j]; list[j] = list[j - 1]; list[j - 1] = t }
            return n % 2 ? list[(n + 1) / 2] : (list[n / 2] + list[n / 2 + 1]) / 2
        }
        function put(    f, m) {
            for (f = 4; f <= 7; f++) {
                for (m = 1; m <= n; m++) one[m] = all[f, m]
                middle[f] = median(one, n)
            }
            printf format "\n", part[1], part[2], part[3], middle[4], middle[5], middle[6], middle[7], errors
        }
        $1 " " $2 " " $3 != name { if (n) put(); n = 0; errors = 0; name = $1 " " $2 " " $3; split(name, part, " ") }
        { n++; errors += $8; for (f = 4; f <= 7; f++) all[f, n] = $f }
        END { if (n) put() }'
}

start_etcd() {
    local n list='' port=$((first_port + 20))
    for n in 1 2 3; do list+=${list:+,}m$n=http://127.0.0.1:$((port + 10 + n)); done
    for n in 1 2 3; do
        etcd --name "m$n" --data-dir "$home/etcd.$n" --log-level error --initial-cluster "$list" \
            --quota-backend-bytes $((8 << 30)) \
            --listen-client-urls "http://127.0.0.1:$((port + n))" --advertise-client-urls "http://127.0.0.1:$((port + n))" \
            --listen-peer-urls "http://127.0.0.1:$((port + 10 + n))" \
            --initial-advertise-peer-urls "http://127.0.0.1:$((port + 10 + n))" >"$home/etcd.$n.log" 2>&1 &
        etcd_pids+=" $!"
        disown # nobody need tell that it was killed
    done
    etcd_leads() {
        local port=$((first_port + 20))
        etcd_port=$(for n in 1 2 3; do
            curl -s -m 2 "http://127.0.0.1:$((port + n))/v3/maintenance/status" -X POST -d '{}' |
                sed -n 's/.*"member_id":"\([0-9]*\)".*"leader":"\1".*/'$((port + n))'/p'
        done)
        [ -n "$etcd_port" ]
    }
    wait_for 20 etcd_leads || die "etcd has no leader: see $home/etcd.1.log"
    # gRPC: no compression, u32 length. protobuf: field 1, the key; field 2, a value of 256 bytes.
    printf '\0\0\0\x01\x0c\x0a\x07bench-1\x12\x80\x02%-256s' bench-1 >"$home/put.grpc"
    printf '\0\0\0\x00\x09\x0a\x07bench-1' >"$home/get.grpc"
}

# Each write that etcd has acknowledged must have made a version of the key.
check_etcd() {
    local version
    version=$(curl -s "http://127.0.0.1:$etcd_port/v3/kv/range" -d "{\"key\":\"$(printf bench-1 | base64)\"}" |
        sed -n 's/.*"version":"\([0-9]*\)".*/\1/p')
    [ "${version:-0}" -ge "$(answered_by_etcd 'grpc_code="OK",grpc_method="Put"')" ] || die "etcd has lost writes"
}

start_zookeeper() {
    local n i port=$((first_port + 40)) java=(java -Xmx512m -cp /usr/share/java/zookeeper.jar)
    for n in 1 2 3; do
        mkdir "$home/zookeeper.$n"
        echo "$n" >"$home/zookeeper.$n/myid"
        cat >"$home/zookeeper.$n.cfg" <<END
dataDir=$home/zookeeper.$n
clientPortAddress=127.0.0.1
clientPort=$((port + n))
maxClientCnxns=0
tickTime=2000
initLimit=10
syncLimit=5
admin.enableServer=false
4lw.commands.whitelist=srvr
server.1=127.0.0.1:$((port + 11)):$((port + 21))
server.2=127.0.0.1:$((port + 12)):$((port + 22))
server.3=127.0.0.1:$((port + 13)):$((port + 23))
END
        "${java[@]}" org.apache.zookeeper.server.quorum.QuorumPeerMain "$home/zookeeper.$n.cfg" >"$home/zookeeper.$n.log" 2>&1 &
        zookeeper_pids+=" $!"
        disown
    done
    zookeeper_leads() {
        zookeeper_port=$(for n in 1 2 3; do
            curl -s -m 2 "telnet://127.0.0.1:$((port + n))" <<<srvr | sed -n 's/^Mode: leader.*/'$((port + n))'/p'
        done)
        [ -n "$zookeeper_port" ]
    }
    wait_for 30 zookeeper_leads || die "ZooKeeper has no leader: see $home/zookeeper.1.log"
    for ((i = 1; i <= keys; i++)); do printf 'create /bench-%s %0256d\n' "$i" 0; done |
        "${java[@]}" org.apache.zookeeper.ZooKeeperMain -server "127.0.0.1:$zookeeper_port" >"$home/zookeeper.log" 2>&1
    # A JVM compiles what runs often: for the first 100000 writes or so it has a third to a half of
    # its speed.
    seconds=20 load zookeeper put 256 "$zookeeper_port" >/dev/null
    seconds=5 load zookeeper get 256 "$zookeeper_port" >/dev/null
}

# raftd comes last: while ZooKeeper warms up, the machine is busy enough to make another member the
# leader.
[ -z "$with_etcd" ] || start_etcd
[ -z "$with_zookeeper" ] || start_zookeeper
start_members 3
leader_port=$(leader_among "$(port_of 1)" "$(port_of 2)" "$(port_of 3)")
pids="$(pid_of 1) $(pid_of 2) $(pid_of 3)"
leader_pid=$(pid_of $((leader_port - first_port + 1)))
"$build/tests/bench/bare" $((first_port + 10)) 256 &
bare=$!
disown
wait_for 5 port_is_taken $((first_port + 10)) || die "tests/bench/bare does not listen"

say "$(nproc) CPUs, $(sed -n 's/^model name[^:]*: //p' /proc/cpuinfo | head -n 1), $(uname -r), data on $(stat -f -c %T "$home"), $rounds x $seconds s each"
say "resident memory of the leader, idle: $(memory_of "$leader_pid")"
# So that every GET finds its key. Without "next" curl would send all values so far as one.
for ((i = 1; i <= keys; i++)); do
    [ $i -eq 1 ] || echo next
    printf 'url = "http://localhost:%s/db/bench-%s"\nrequest = PUT\ndata = "%0256d"\nsilent\nfail\n' "$leader_port" "$i" 0
done | curl -K -
for port in ${stored:+$leader_port ${with_etcd:+$etcd_port}}; do
    began=$SECONDS
    "$top/tests/bench/fill.py" "$port" "$stored"
    say "$stored keys written to port $port in $((SECONDS - began)) s"
done
leader_port=$(leader_among "$(port_of 1)" "$(port_of 2)" "$(port_of 3)")
# Files that grow for the first time take longer to flush than those that are written again.
seconds=5 load raftd put 64 "$leader_port" >/dev/null
if [ -n "$with_etcd" ]; then
    printf 'connections for etcd, by kind and number of requests: '
    choose_connections
    echo
fi
# shellcheck disable=SC2086 # lists of words
for ((round = 1; round <= rounds; round++)); do
    for count in $connections; do
        measure_raftd PUT "$count"
        measure_grpc PUT "$count"
        [ -z "$with_etcd" ] || measure_raftd PUT-at-follower "$count" raftd-grpc
        [ -z "$with_zookeeper" ] || measure zookeeper PUT "$count" "$zookeeper_port" $zookeeper_pids
    done
    for count in $connections; do
        measure_raftd GET "$count"
        measure_raftd GET-at-follower "$count"
        measure_grpc GET "$count"
        [ -z "$with_zookeeper" ] || measure zookeeper GET "$count" "$zookeeper_port" $zookeeper_pids
    done
    for count in $connections; do
        measure_raftd mixed "$count"
        measure_grpc mixed "$count"
    done
    for count in $connections; do
        [ -n "$only_grpc" ] || measure civetweb PUT "$count" $((first_port + 10)) "$bare"
    done
done
[ -z "$with_etcd" ] || check_etcd
printf '%-10s %-16s %7s %11s %9s %9s %11s %7s\n' "" "" "at once" requests/s "p50 ms" "p99 ms" "CPU s/1000" errors
medians '%-10s %-16s %7d %11.0f %9.2f %9.2f %11.3f %7d'
say "resident memory of the leader, after the load: $(memory_of "$leader_pid"); its data: $(du -sm "$home/node.$((leader_port - first_port + 1))" | cut -f 1) MB"
for pid in $etcd_pids; do say "resident memory of a member of etcd: $(memory_of "$pid")"; done
for pid in $zookeeper_pids; do say "resident memory of a member of ZooKeeper: $(memory_of "$pid")"; done
[ -z "$json" ] || {
    echo '['
    medians '{"system":"%s","request":"%s","connections":%d,"per_second":%.1f,"p50_ms":%.3f,"p99_ms":%.3f,"cpu_s_per_1000":%.4f,"errors":%d},' |
        sed '$s/,$//'
    echo ']'
} >"$json"

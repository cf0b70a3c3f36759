# lib.sh -- two PostgreSQL servers under Patroni; sourced after `begin`, in the test's directory.
# The test defines `store_settings N`, which prints the etcd3 section for server N.
# shellcheck shell=bash
# shellcheck disable=SC2154 # variables are from ../lib.sh

# PostgreSQL refuses to run as root.
mkdir pg
as_owner=()
if [ "$(id -u)" = 0 ]; then
    as_owner=(setpriv --reuid nobody --regid nogroup --clear-groups)
    chmod go+x .
    chown nobody pg
    if [ -d "$programs" ] && ! "${as_owner[@]}" test -r "$programs"; then
        mkdir programs && cp -a "$programs/usr" programs
        use_programs programs
    fi
fi
for bin in {,"$programs"}/usr/lib/postgresql/*/bin; do
    PATH=$bin:$PATH
done
need_programs postgres psql
export PGCONNECT_TIMEOUT=$slow HOME=$dir/pg
password=p$SRANDOM$SRANDOM

# Server N, 0 or 1, has the port 10 + N, and its Patroni 12 + N.
configure() {
    store_settings "$1"
    cat <<END
scope: test
name: pg$1
restapi: {listen: "127.0.0.1:$(port $((12 + $1)))", connect_address: "127.0.0.1:$(port $((12 + $1)))"}
watchdog: {mode: "off"}
bootstrap:
  dcs: {ttl: 30, loop_wait: 2, retry_timeout: 14, postgresql: {use_pg_rewind: true}}
  initdb: [{encoding: UTF8}, {locale: C}, data-checksums, no-sync]
postgresql:
  listen: 127.0.0.1:$(port $((10 + $1)))
  connect_address: 127.0.0.1:$(port $((10 + $1)))
  data_dir: $dir/pg/$1
  pgpass: $dir/pg/pgpass$1
  pg_hba: [host all all 127.0.0.1/32 md5, host replication all 127.0.0.1/32 md5]
  basebackup: [{checkpoint: fast}, no-sync]
  authentication:
    superuser: {username: postgres, password: $password}
    replication: {username: replicator, password: $password}
  parameters: {unix_socket_directories: $dir/pg, shared_buffers: 16MB, fsync: "off", jit: "off",
               dynamic_shared_memory_type: mmap}
END
}

start_patroni() {
    "${as_owner[@]}" patroni "$1.yml" >>"node.pg$1.log" 2>&1 </dev/null &
    helpers[$1]=$!
}

# kill_server N SIGNAL: that for PostgreSQL, which has a session of its own.
kill_server() {
    local pid
    kill -KILL "${helpers[$1]}" && wait "${helpers[$1]}"
    unset "helpers[$1]"
    read -r pid <"pg/$1/postmaster.pid" && kill "-$2" "${pid#-}" && wait_for $((5 * slow)) is_gone "${pid#-}"
} 2>/dev/null

end_servers() {
    local status=$? n
    for n in "${!helpers[@]}"; do kill_server "$n" QUIT; done
    kill_own "${etcd_pid:-0}"
    return "$status"
}
trap 'end_servers; cleanup' EXIT

sql() { # N STATEMENT
    PGPASSWORD=$password timeout $((5 * slow)) psql -h 127.0.0.1 -p "$(port $((10 + $1)))" -U postgres -XAtqc "$2" 2>>psql.err
}

is() { # N ROLE
    pause 0.3
    ask "$(port $((12 + $1)))" "/$2" && [[ $answer == 'HTTP/1.'?' 200 '* ]]
}

has_rows() { # N COUNT
    pause 0.3
    [ "$(sql "$1" 'SELECT count(*) FROM t')" = "$2" ]
}

rows=0
replicates() { # FROM TO
    eventually "pg$1 is the primary" 20 is "$1" primary
    eventually "pg$2 is a replica" 20 is "$2" replica
    check "pg$1 takes a row" sql "$1" 'CREATE TABLE IF NOT EXISTS t (i int); INSERT INTO t VALUES (1)'
    eventually "pg$2 has all rows" 20 has_rows "$2" $((++rows))
    [ "$not_oks" = 0 ] || finish
}

cycles() {
    cat node.pg?.log | grep -c 'no action. I am (pg.), the leader with the lock'
}

more_cycles_than() {
    pause 0.3
    [ "$(cycles)" -gt "$1" ]
}

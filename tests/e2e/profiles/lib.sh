# lib.sh -- functions for the walk-throughs of the profiles: they start processes under the
# names that the original documents use.
# shellcheck shell=bash
# shellcheck disable=SC2004,SC2034,SC2154 # variables are for the tests, and from lib.sh

# launch N COMMAND...: runs it in $dir, in the background, as member N of lib.sh; its log is
# $dir/node.N.log.
launch() {
    local n=$1
    shift
    (cd "$dir" && exec "$@") >>"$dir/node.$n.log" 2>&1 </dev/null &
    pids[$n]=$!
}

# program NAME: the path of raftd under that name.
program() {
    mkdir -p "$dir/bin"
    [ -e "$dir/bin/$1" ] || ln -s "$(cd "$(dirname "$raftd")" && pwd)/raftd" "$dir/bin/$1"
    echo "$dir/bin/$1"
}

url() {
    echo "http://localhost:$(port "$1")"
}

# curls CURL-ARGUMENT...: sets status and body; the body's bytes are in $dir/body.
curls() {
    : >"$dir/body"
    status=$(curl -sS -m "$patience" -o "$dir/body" -w '%{http_code}' "$@" 2>"$dir/curl.err")
    body=$(tr -d '\0' <"$dir/body")
}

# gives WHAT STATUS BODY CURL-ARGUMENT...: a command of a document must have the documented result,
# byte by byte.
gives() {
    local what=$1 expected=$2
    printf '%b' "$3" >"$dir/expected"
    shift 3
    curls "$@"
    equals "$what: status" "$expected" "$status"
    if ! cmp -s "$dir/expected" "$dir/body"; then
        not_ok "$what: the body is '$body', not '$(cat "$dir/expected")' (newlines count)"
    else
        ok "$what: body"
    fi
}

# has_body BODY CURL-ARGUMENT...: whether the answer has that body, for `eventually`.
has_body() {
    local expected=$1
    shift
    printf '%b' "$expected" >"$dir/expected"
    curls "$@"
    [ "$status" = 200 ] && cmp -s "$dir/expected" "$dir/body"
}

has_status() {
    local expected=$1
    shift
    curls "$@"
    [ "$status" = "$expected" ]
}

# many_puts URL COUNT: sends the values 1 to COUNT, one after the other.
many_puts() {
    local i
    for ((i = 1; i <= $2; i++)); do
        printf 'url = "%s"\nrequest = PUT\ndata = %d\nsilent\n' "$1" "$i"
        [ "$i" = "$2" ] || echo next
    done | curl -K -
}

logs() {
    eventually "member $1 logs: $2" 10 logged "$1" "$2"
}

# listens PORT: whether a server answers HTTP there, whatever the answer is.
listens() {
    curl -s -m 2 -o /dev/null "http://127.0.0.1:$1/"
}

# settle N: waits until member 1 reports at its -admin port that N members vote.
settle() {
    eventually "$1 vote" 20 has_voters "$(port 10)" "$1"
}

# ---- raftexample: member N's KV port is `port N`, its URL that of `peer_port N` ----

kv() {
    echo "http://127.0.0.1:$(port "$1")"
}

peer_url() {
    echo "http://127.0.0.1:$(peer_port "$1")"
}

# peer_urls N...: the value for --cluster.
peer_urls() {
    local n urls=
    for n; do
        urls+=,$(peer_url "$n")
    done
    echo "${urls#,}"
}

# shuts_itself_down N: whether its process ends by itself with status 0, and logs the reason.
shuts_itself_down() {
    eventually "node $1 shuts itself down" 15 ended "$1"
    equals "with status 0" 0 "$exit_status"
    logs "$1" "I've been removed from the cluster! Shutting down\."
}

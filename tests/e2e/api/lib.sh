# lib.sh -- requests with a token, for token-expiry.sh and sign-out.sh.
# shellcheck shell=bash
# shellcheck disable=SC2154 # the variables are those of lib.sh

# as TOKEN METHOD N PATH [CURL-OPTION...]: as `http`.
as() {
    http "${@:2}" --location-trusted -H "Authorization: Bearer $1"
}

# gets STATUS TOKEN N: whether a read of that member's own store has the status.
gets() {
    as "$2" GET "$3" '/db/k?stale'
    [ "$status" = "$1" ]
}

text_of() { # FIELD
    [[ $body =~ \"$1\":\ *\"([^\"]*)\" ]] && echo "${BASH_REMATCH[1]}"
}

# watch_with TOKEN N: opens a watch in each API, and sets `watchers` to the processes.
watch_with() {
    curl -sN -H "Authorization: Bearer $1" "localhost:$(port "$2")/db/?watch&prefix=k" >http.watch &
    watchers=($!)
    curl -sN -H "Authorization: $1" -d '{"create_request":{"key":"aw=="}}' "localhost:$(port "$2")/v3/watch" >etcd.watch &
    watchers+=($!)
    helpers+=("${watchers[@]}")
    eventually "the HTTP watch is open" 10 grep -qs revision http.watch
    eventually "the etcd watch is open" 10 grep -qs created etcd.watch
}

# leads PORT: for `leader` and `followers`. Unlike /status, this route needs no credentials.
leads() {
    ask "$1" /leader && [[ $answer == 'HTTP/1.1 200 '* ]]
}

#!/usr/bin/env bash
# Checks the layers of src/ (src/README has a drawing): which header may be included where, and,
# when make check runs it, which library may use the symbols of which. Prints each forbidden
# #include and symbol, and ends with status 1 if there is one.
set -eu
export LC_ALL=C # bash matches patterns much faster
cd "${top_srcdir:-$(dirname "$0")/../..}"

# The headers of src/front for protocols.
of_front='front/body.h front/http.h front/http2.h front/loop.h front/memory.h front/pool.h front/http_response.h front/request.h front/stream.h'
# The headers of src/auth for the APIs.
of_auth='auth/credentials.h auth/inquiry.h auth/passwords.h auth/throttle.h auth/users.h'

# layer: the headers it may include besides its own. Headers that are not named here are private to
# their layer, except its limits.h: that goes with any of them. raftctl knows the limits of all.
edges='
raft:
base:
wire:   base/* raft/raft.h raft/field.h raft/input.h
net:    base/* raft/raft.h wire/*
store:  base/* raft/raft.h wire/*
etcd_files: base/* wire/* store/disk/dump_file.h store/disk/file.h store/disk/mapped_file.h
server/state:   base/* raft/raft.h wire/* net/secret.h store/kv/kv_store.h store/kv/auth_mirror.h server/service/service_types.h server/service/condition.h server/service/service_events.h
server/tasks:   base/* raft/raft.h raft/input.h wire/* net/* store/log/log_store.h store/kv/kv_store.h store/kv/auth_mirror.h store/kv/kv_cost.h store/kv/kv_range.h store/kv/history/kv_history.h store/disk/dump_file.h store/disk/file.h store/backup_directory.h store/datadir.h store/kv/kv_copy.h server/task.h server/event.h server/state/*
server/service: base/* raft/raft.h wire/* etcd_files/export.h etcd_files/import.h net/* store/log/log_store.h store/kv/kv_store.h store/kv/auth_mirror.h store/kv/kv_cost.h store/kv/history/kv_history.h store/kv/history/kv_catch_up.h store/kv/history/kv_pages.h store/kv/kv_overlay.h store/kv/kv_range.h store/disk/dump_file.h store/disk/file.h store/backup_directory.h store/datadir.h server/node.h server/event.h server/state/* server/join/join.h
server/join:    base/* raft/raft.h wire/* net/* store/datadir.h server/node.h server/task.h server/state/shared.h server/service/service.h server/service/service_auth.h server/service/service_json.h
server: base/* raft/raft.h raft/input.h wire/* net/* store/disk/ballast.h store/log/log_store.h store/kv/kv_store.h store/kv/kv_observer.h store/kv/auth_mirror.h store/disk/dump_file.h store/datadir.h server/state/* server/tasks/log_apply.h server/tasks/recorder.h server/service/service.h server/join/*
front:  base/* net/certificate.h net/http_head.h net/socket.h net/tls.h
auth:   base/* wire/* net/certificate.h front/loop.h front/pool.h
api_common: base/* wire/* '"$of_auth"' net/certificate.h net/http_list.h server/service/service.h server/service/service_auth.h '"$of_front"'
api:    base/* wire/* net/http_list.h server/service/service.h server/service/service_auth.h server/service/service_events.h server/service/service_history.h server/service/service_json.h server/service/service_leases.h server/service/service_range.h server/service/service_survey.h api_common/* '"$of_auth $of_front"'
etcd:   base/* wire/* server/service/service.h server/service/service_auth.h server/service/service_range.h api_common/* '"$of_auth $of_front"'
cmd:    base/* raft/raft.h raft/input.h wire/* store/* etcd_files/* net/dev_channel.h net/own_addresses.h net/resolver.h net/secret.h net/self_signed.h net/socket.h net/tls.h net/http_call.h net/peer_tls.h net/validity.h front/http.h api_common/context.h auth/passwords.h auth/users.h api/api.h etcd/etcd.h server/node.h server/start.h server/tasks/log_apply.h server/event.h server/replay.h server/service/service.h server/service/service_auth.h server/join/join.h server/join/takeover_report.h
dev:    base/* raft/input.h wire/limits.h wire/recording.h store/disk/file.h net/dev_channel.h net/http_call.h net/socket.h api/page_file.h server/replay.h cmd/options/options.h cmd/subcommand.h
ctl:    */limits.h base/* etcd_files/import.h etcd_files/sorter.h store/disk/dump_file.h store/disk/file.h wire/auth/auth_step.h wire/auth/auth_update.h wire/base64.h wire/changes.h wire/command.h wire/counter.h wire/dump.h wire/history_filter.h wire/key.h wire/lock_key.h wire/jsonl/json_line.h wire/jsonl/jsonl.h wire/reader.h wire/record.h wire/revision_times.h wire/members.h wire/metadata.h wire/sizes.h wire/auth/auth.h wire/auth/permission.h
'

# The shared directories of src/ctl, from the top down. Each may include those after it. Any other
# directory has subcommands, and may include these, but no other subcommands.
ctl_shared='key_sets process members rebuild archive_files args client io'

# header outside libc: the only files that may include it.
outside='
pthread.h:  src/net/certificate_rules.c src/net/http_call.c src/net/peer_tls.c src/server/node.h src/cmd/main.c src/dev/* src/base/thread.h src/store/disk/ballast.c src/store/lmdb/env* src/store/kv/auth_mirror.c src/store/kv/kv_bookmarks.c src/store/kv/kv_recent.c src/store/kv/queue/queue_index.c src/store/log/log_store.c src/front/http.h src/front/loop.h src/front/memory.h src/front/pool.h src/front/workers.c src/auth/users.c src/auth/users_expiry.c src/auth/users_logins.c src/auth/users_private.h src/auth/accounts.c
civetweb.h: src/front/workers.c src/dev/lesson_server.c
nghttp2/nghttp2.h: src/front/http2.c
jansson.h:  src/base/json_events.c src/ctl/* src/api_common/response.h src/api/* src/etcd/* src/cmd/main.c src/cmd/preflight/members.c src/dev/* src/server/join/etcd_peer.c src/server/join/join.c src/server/join/takeover_report.c src/etcd_files/etcd_membership.c src/server/service/service_json.h
curl/curl.h: src/ctl/*
yaml.h:     src/base/yaml_syntax.c src/cmd/as_etcd/config_file.c src/ctl/import/yaml.c
pcre2.h:    src/ctl/key_sets/sensitive.c
lmdb.h:     src/store/*
xxhash.h:   src/base/checksum.c
lz4.h:      src/wire/compression.c
openssl/evp.h: src/cmd/offline/convert.c src/etcd/admin/maintenance.c src/net/secret.c src/net/self_signed.c src/etcd_files/import.c src/wire/base64.c src/wire/dump.c src/wire/reader.c src/auth/accounts.c src/auth/credentials.c src/ctl/init/init_ca.c src/wire/content.c src/base/chain.c
openssl/crypto.h: src/net/secret.c src/auth/users_file.c src/auth/login_cache.c src/auth/passwords.c src/auth/timed_token.c
openssl/ssl.h: src/net/certificate_rules.c src/net/tls.c src/net/tls_private.h src/net/peer_tls.c src/ctl/client/http.c
openssl/err.h: src/base/chain.c src/net/tls.c src/net/peer_tls.c src/net/certificate.c src/net/certificate_rules.c src/ctl/init/init_ca.c
crypt.h:    src/auth/passwords.c
netdb.h:    src/net/* src/ctl/client/host_names.c
'

# library: those whose symbols it may use. A file could declare a function of another layer itself,
# which the includes do not show.
libraries='
raft:
base:
wire:       base raft
net:        base wire
store:      base raft wire
etcd_files: base raft wire store
server:     base raft wire net store etcd_files
front:      base net
auth:       base wire net front
api_common: base wire net server front auth
api:        base wire net server front auth api_common
etcd:       base wire net server front auth api_common
'

# The files of these libraries use each other's symbols in no circle.
without_circles='store etcd_files etcd'

# The core may use no more of libc than this: no clock, no file, no output.
core_libc=' assert.h limits.h stdcountof.h stddef.h stdint.h stdlib.h string.h '

bad=0
refuse() {
    echo "$1"
    bad=1
}

# Sets `row` to the line of a table that begins with "$2:", without that name; fails if there is
# none.
find_row() {
    row=
    [[ $1 =~ $'\n'"$2:"([^$'\n']*) ]] || return 1
    row=${BASH_REMATCH[1]}
}

# Whether $1 matches one of the patterns that follow.
matches() {
    local name=$1 pattern
    shift
    for pattern; do
        # shellcheck disable=SC2254 # the pattern is meant as one
        case $name in $pattern) return 0 ;; esac
    done
    return 1
}

# Sets `directory` to the layer of a path below src/. Only the subdirectories of server are separate
# layers.
find_layer() {
    case $1 in
    wire/* | store/* | api/* | etcd/* | cmd/* | ctl/*) directory=${1%%/*} ;;
    *) directory=${1%/*} ;;
    esac
}

# Whether one of the headers that follow belongs to the layer $1.
any_in_layer() {
    local wanted=$1 header
    shift
    for header; do
        find_layer "$header"
        [ "$directory" != "$wanted" ] || return 0
    done
    return 1
}

check_within_ctl() { # file line header
    [[ $1 == src/ctl/*/* && $3 == ctl/*/* ]] || return 0
    local own=${1#src/ctl/} other=${3#ctl/} below=" $ctl_shared "
    own=${own%%/*} other=${other%%/*}
    below=${below#*" $own "}
    [[ " $own $below" == *" $other "* ]] ||
        refuse "$1:$2: ctl/$own must not include \"$3\" (src/ctl/README has the order)"
}

check_own() { # file line layer header
    if [[ $1 == */limits.h && $4 != */limits.h ]]; then
        refuse "$1:$2: a limits.h has only numbers, and must not include \"$4\""
    fi
    check_within_ctl "$1" "$2" "$4"
    find_layer "$4"
    [ "$3" = "$directory" ] && return
    find_row "$edges" "$3"
    set -f
    # shellcheck disable=SC2086 # words are patterns
    matches "$4" $row || { [[ $4 == */limits.h ]] && any_in_layer "$directory" $row; } ||
        refuse "$1:$2: $3 must not include \"$4\" (scripts/check/layers.sh has the table)"
    set +f
}

check_outside() { # file line layer header
    set -f
    # shellcheck disable=SC2086 # words are patterns
    if find_row "$outside" "$4" && ! matches "$1" $row; then
        refuse "$1:$2: <$4> belongs to:$row"
    fi
    set +f
    if [ "$3" = raft ] && [ "${core_libc#* "$4" }" = "$core_libc" ]; then
        refuse "$1:$2: the core must not include <$4>"
    fi
}

# Prints "SYMBOL LAYER" for all that the libraries, cmd/ and dev/ define. store/disk/flush.c stands
# in for a function of libc, which any layer may call.
list_definitions() {
    local file layer
    for file in "$top_builddir"/lib{raft,base,wire,net,store,etcd_files,server,front,auth,api_common,api,etcd}.a "$top_builddir"/src/{cmd,cmd/*,dev}/raftd-*.o; do
        layer=$(basename "$file" .a)
        [[ $layer == lib* ]] || layer=libcmd
        "${NM:-nm}" -P --defined-only --extern-only "$file" |
            awk -v layer="${layer#lib}" 'NF > 1 && $2 ~ /^[TDRB]$/ && $1 != "fdatasync" { print $1, layer }'
    done
}

check_symbols() {
    local definitions layer allowed symbol owner
    definitions=$(list_definitions)
    [[ $definitions == *'raft_propose raft'* ]] || refuse "no symbols were found in $top_builddir"
    while IFS=': ' read -r layer allowed; do
        [ -n "$layer" ] || continue
        while read -r symbol owner; do
            [[ " $layer $allowed " == *" $owner "* ]] || refuse "lib$layer.a must not use $symbol, which $owner defines"
        done < <("${NM:-nm}" -P --undefined-only "$top_builddir/lib$layer.a" |
            awk 'NR == FNR { owner[$1] = $2; next } $1 in owner { print $1, owner[$1] }' <(echo "$definitions") - | sort -u)
    done <<<"$libraries"
}

# tsort names the files of a circle. Three functions of store/disk stand in for those of libc.
check_circles() {
    local layer
    for layer in $without_circles; do
        "${NM:-nm}" -P -A --extern-only "$top_builddir/lib$layer.a" |
            awk '{ gsub(/.*\[(lib[a-z_]*_a-)?|[.]o\]:$/, "", $1) }
                $3 == "U" { used[$1, $2] = 1 }
                $3 ~ /^[TDRB]$/ && $2 !~ /^(fdatasync|pwrite|writev)$/ { owner[$2] = $1 }
                END { for (use in used) if (split(use, by, SUBSEP) && by[2] in owner) print by[1], owner[by[2]] }' |
            tsort >/dev/null || refuse "lib$layer.a has a circle of files: open it with a callback, or split a file"
    done
}

# A read that bypassed the gate (server/state/availability.h) could find an empty or corrupt store.
check_gate() {
    local calls
    calls=$(grep -rn 'kv_read_txn_open(' src/server/service)
    [ "$(wc -l <<<"$calls")" = 1 ] || refuse "only service_open_store may open the store:"$'\n'"$calls"
}

# The service's headers that server/state may include must not lead it to the rest of the service.
check_service_types() {
    local includes
    includes=$(grep -n '#include "server/' src/server/service/{service_types,service_events,condition}.h |
        grep -v '"server/service/condition.h"') || return 0
    refuse "server/state uses these headers, so of the server's they may include only condition.h:"$'\n'"$includes"
}

# raftd preflight uses the code of a start as etcd. Shared code belongs in cmd/rehearsal.
check_preflight() {
    local includes
    includes=$(grep -rn '#include "cmd/preflight/' src --exclude-dir=preflight) || return 0
    refuse "only cmd/preflight may include its header:"$'\n'"$includes"
}

seen=0
for file in src/*.[ch] src/*/*.[ch] src/*/*/*.[ch] src/*/*/*/*.[ch]; do
    [ -e "$file" ] || continue
    seen=$((seen + 1))
    find_layer "${file#src/}"
    layer=$directory
    if ! find_row "$edges" "$layer"; then
        refuse "$file: no such layer as $layer (scripts/check/layers.sh has the table)"
        continue
    fi
    while IFS=: read -r line text; do
        header=${text#*[<\"]} header=${header%%[>\"]*}
        case $text in
        *\"*)
            case $header in
            */*) check_own "$file" "$line" "$layer" "$header" ;;
            *) refuse "$file:$line: include \"$header\" by its path from src/" ;;
            esac
            ;;
        *) check_outside "$file" "$line" "$layer" "$header" ;;
        esac
    done < <(grep -nE '^[[:space:]]*#[[:space:]]*include' "$file" || true)
done

check_gate
check_service_types
check_preflight
[ -z "${top_builddir:-}" ] || check_symbols
[ -z "${top_builddir:-}" ] || check_circles
[ "$seen" -gt 0 ] || refuse "no source files under $(pwd)/src"
[ $bad -ne 0 ] || echo "$seen files keep to their layers"
exit $bad

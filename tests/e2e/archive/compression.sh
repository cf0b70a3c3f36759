#!/usr/bin/env bash
# Compression is invisible: clients, backups and the archive get plain values from each member, and
# all limits but those of the store count plain bytes.
. "$(dirname "$0")/../lib.sh"
begin 9
. "$top/tests/e2e/backups/lib.sh"
. "$top/tests/e2e/archive/lib.sh"

# contains_samples FILE NAME...: whether each of these samples is a whole JSON string in the file.
contains_samples() {
    local name kind
    tr '"' '\n' <"$1" >texts
    for name in "${@:2}"; do
        for kind in "${sample_kinds[@]}"; do
            grep -qxFf "$(sample_file "$kind" "$name")" texts || return 1
        done
    done
}

# watch N FILE QUERY
watch() {
    curl -sN -o "$2" "$(at "$1")/db/?watch&prefix=app/$3" &
    helpers+=($!)
    eventually "the watch $2 has begun" 10 test -s "$2"
}

start_named -max-value-size 1M -max-prefix-size zeros/=10M
lead=$(leader)
follower=$(followers | head -n 1)
start_archiver
eventually "the archiver takes a base" 10 has_bases 1

# ---- reads and watches ----

watch "$follower" live ''
check "values of all kinds are written" put_samples "$lead" app first
first=$(etag)
check "and overwritten" put_samples "$lead" app second
for n in 1 2 3; do
    check "member $n returns them" has_samples $n app second
    check "and the earlier ones" has_samples $n app first "at=$first"
done
answers HEAD "$follower" /db/app/large 200
equals "a value has its plain length" "$(stat -c %s "$(sample_file large second)")" "$(header Content-Length)"
listing "$follower" app/ >listed
check "a listing has the values" contains_samples listed second
answers GET "$follower" "/db/?prefix=app/&at=$first" 200 -H 'Accept: application/x-ndjson'
check "so has one of the past" contains_samples body first
eventually "and a watch" 10 contains_samples live first second
watch "$follower" late "&since=$((first - ${#sample_kinds[@]}))"
eventually "and a watch that begins in the past" 10 contains_samples late first second
stop_writers

# ---- the history and undo ----

answers GET "$follower" '/history/?prefix=app/' 200
check "the history has the values" contains_samples body first second
answers GET "$follower" "/history/?prefix=app/&since=$first&previous" 200
check "and those before each change" contains_samples body first second
answers POST "$lead" "/undo?prefix=app/&to=$first&dry-run&diff" 200 -L
check "so has the preview of an undo" contains_samples body first second
answers POST "$lead" "/undo?prefix=app/&to=$first" 200 -L
check "the undo restores them" has_samples "$follower" app first
answers POST "$lead" "/undo?prefix=app/&to=$first&dry-run" 200 -L
equals "and leaves nothing to undo" 0 "$(number restored)"

# ---- the archive ----

save moment
moment=$revision
eventually "the changes are archived" 10 has_archived "$moment"
while_paused find "$archive" -name '*.jsonl' -exec cat {} + >changes
check "with plain values" contains_samples changes first second
check "the archive rebuilds the backup" while_paused rebuilds moment -revision "$moment"
check "a further key separates that revision from the change of users" ctl put separator 1
check "a user is added" ctl user add web write:app/ -out web.token
# shellcheck disable=SC2119 # it needs no options
restart_for_base
eventually "the archiver takes another base" 10 has_bases 2
eventually "and proves it from the changes" 20 test -s "$archive/archive.proven"
end_archiver TERM
gives 0 proven backup -archive "$archive" -verify

# ---- backups ----

gives 0 '' backup moment.jsonl -lines
check "a backup in lines has plain values" contains_samples moment.jsonl first
for kind in "${sample_kinds[@]}"; do
    check "a dump has the plain $kind value" grep -qaFf "$(sample_file "$kind" first)" moment.dump
done
for file in moment.dump moment.jsonl; do
    check "the values are overwritten" put_samples 1 app second
    gives 0 '' restore $file -yes
    for n in 1 2 3; do check "$file restores them at member $n" has_samples $n app first; done
    rm -rf node.4
    check "raftd restore takes it, too" "$raftd" restore $file node.4
    start 4
    eventually "that member is ready" 10 ready 4
    check "and has the values" has_samples 4 app first
    stop 4
done

# ---- limits ----

head -c 1048577 /dev/zero >zeros
answers PUT 1 /db/zeros/long 413 -L -T zeros
matches "-max-value-size counts plain bytes" max-value-size "$body"
truncate -s 1048576 zeros
lead=$(leader)
answers GET "$lead" '/history/?limit=1' 200 # it waits for the store's commit
used=$(number_of "$lead" store_used)
for i in {0..9}; do answers PUT "$lead" "/db/zeros/$i" 201 -L -T zeros; done
plain=$((10 * (1048576 + 7)))
matches "so does du" "^\\{\"prefix\":\"zeros/\",\"keys\":10,\"bytes\":$plain," "$(ctl du zeros/ -json)"
is_measured() {
    [ "$(metric_of "$lead" 'raftd_prefix_used_bytes{prefix="zeros\/"}')" = "$plain" ]
}
eventually "and a prefix quota" 10 is_measured
answers PUT "$lead" /db/zeros/more 507 -L -d x
matches "which is reached" 'zeros/ has reached its quota' "$body"
answers GET "$lead" '/history/?limit=1' 200
check "although the store has grown by less than a tenth of that" \
    [ $(($(number_of "$lead" store_used) - used)) -lt $((plain / 10)) ]

eventually "all stores are equal" 10 three_stores_agree
stop "$follower"
check "a follower's directory is sound" "$raftd" verify "node.$follower"
finish

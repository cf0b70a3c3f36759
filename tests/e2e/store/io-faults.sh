#!/usr/bin/env bash
# Each call on a member's files fails, in each way, during a script of 200 operations: the member
# continues, or ends with status 1 and one clear line. After a restart it has all that it had
# acknowledged (CATALOGUE A7, C9, G6).
#
# These are some thousands of combinations, so a run tries a sample: IOFAULT_RUNS=N tries N (30),
# and SEED=N chooses others; IOFAULT_RUNS=all tries all, and with IOFAULT_PART=2/4 the second
# quarter of them (scripts/soak/power-hunt.sh faults runs all quarters at once);
# IOFAULT_ONLY="17 EIO" tries one.
. "$(dirname "$0")/../lib.sh"
begin 20
need_shim tests/e2e/tools/iofault.so
use_memory

ways=(EIO ENOSPC short kill delay300)
operations=200
keys=40
clients=4

# The script: operation i sets key i mod 40 to a unique value, or deletes it (each seventh). Every
# 25th value is long, and these take turns at being stored in each form. Each key has one client,
# which sends one request after the other.
long_kinds=(random large repetitive)
mkdir "$dir/values"
for ((i = 1; i <= operations; i++)); do
    printf 'value %d\n' $i >"$dir/values/$i"
    [ $((i % 25)) -ne 0 ] || sample "${long_kinds[i / 25 % 3]}" >>"$dir/values/$i"
done
for ((i = 1; i <= operations; i++)); do
    {
        [ $i -le $clients ] || echo next
        echo "url = \"http://localhost:$(port 1)/db/key-$((i % keys))\""
        echo "silent"
        echo "max-time = $patience"
        echo "output = /dev/null"
        printf '%s\n' "write-out = \"$i %{http_code}\\n\""
        if [ $((i % 7)) -eq 0 ]; then
            echo "request = DELETE"
        else
            echo "request = PUT"
            echo "data-binary = \"@$dir/values/$i\""
        fi
    } >>"$dir/script.$((i % clients))"
done
# Then it reads all keys.
for ((i = 0; i < keys; i++)); do
    [ $i -eq 0 ] || echo next
    printf 'url = "http://localhost:%s/db/key-%d"\nsilent\nfail\nmax-time = %d\noutput = "%s"\n' "$(port 1)" $i "$patience" "$dir/found/$i"
    printf 'write-out = "%%{http_code}\\n"\n'
done >"$dir/reads"

# may_be: the possible outcomes of each key, one line "KEY OPERATION" each (operation 0: never
# written): the last acknowledged operation, and later ones with an unknown outcome.
may_be() {
    awk -v keys=$keys '
        $2 ~ /^20/ || $2 == 404 { last[$1 % keys] = $1; delete more[$1 % keys]; next }
        $2 != 503 && $2 != 507 && $2 != 429 { more[$1 % keys] = more[$1 % keys] " " $1 }
        END {
            for (k = 0; k < keys; k++) {
                print k, last[k] + 0
                n = split(more[k], m, " ")
                for (j = 1; j <= n; j++) print k, m[j]
            }
        }' "$dir/codes"
}
# sums_of DIRECTORY: name and checksum of each file.
sums_of() {
    (cd "$dir/$1" && md5sum -- * 2>/dev/null) | awk '{ print $2, $1 }'
}
# is_as_acked: whether each key of member 1 has a possible value.
is_as_acked() {
    rm -rf "$dir/found"
    mkdir "$dir/found"
    curl -Z --parallel-max 4 -K "$dir/reads" >"$dir/read-codes" 2>/dev/null
    if [ "$(grep -cE '^(200|404)$' "$dir/read-codes")" -ne $keys ]; then
        echo "# it does not answer all reads: $(sort "$dir/read-codes" | uniq -c | tr '\n' ' ')"
        return 1
    fi
    may_be >"$dir/may-be"
    sums_of found >"$dir/found-sums"
    awk '
        FILENAME ~ /value-sums$/ { written[$1] = $2; next }
        FILENAME ~ /found-sums$/ { found[$1] = $2; next }
        { operations[$1] = operations[$1] " " $2 }
        ($2 == 0 || $2 % 7 == 0) && !($1 in found) { good[$1] = 1 }
        $2 > 0 && $2 % 7 != 0 && ($1 in found) && found[$1] == written[$2] { good[$1] = 1 }
        END {
            for (k in operations)
                if (!(k in good)) {
                    print "# key-" k " is of none of the operations" operations[k]
                    bad = 1
                }
            exit bad
        }' "$dir/value-sums" "$dir/found-sums" "$dir/may-be"
}
answers_or_ended() {
    ready 1 || ! runs "${pids[1]}"
}
write_succeeds() {
    case $(curl -s -m "$patience" -o /dev/null -w '%{http_code}' -X PUT -d after "localhost:$(port 1)/db/after") in 20?) ;; *) return 1 ;; esac
}
writes_or_ended() {
    ! runs "${pids[1]}" || write_succeeds
}
calls_so_far() {
    od -An -tu8 "$dir/count" | tr -d ' '
}
run_script() {
    local client curls=()
    for ((client = 0; client < clients; client++)); do
        curl -K "$dir/script.$client" >"$dir/codes.$client" 2>/dev/null &
        curls+=($!)
    done
    wait "${curls[@]}"
    cat "$dir"/codes.* >"$dir/codes"
}
# script_with RULE: a new member runs the script; prints the result: goes-on or ended.
script_with() {
    rm -rf "$dir/node.1" "$dir/node.1.log"
    echo "$1" >"$dir/rules"
    head -c 8 /dev/zero >"$dir/count"
    LD_PRELOAD=$shim IOF_PATH=$dir/node.1/ IOF_RULES=$dir/rules IOF_COUNT=$dir/count start 1 -log-max-entries 100
    rm -f "$dir"/codes*
    : >"$dir/codes"
    wait_for "$patience" answers_or_ended || return 1
    startup=$(calls_so_far)
    ! runs "${pids[1]}" || run_script
}

# one_run CALL WAY
one_run() {
    local call=$1 way=$2 what="call $1 $2" outcome
    script_with "all:#$call:$way" || {
        not_ok "$what: it neither serves nor ends: $(curl -s -m "$patience" "localhost:$(port 1)/readyz")"
        tail -n 5 "$dir/node.1.log"
        kill9 1
        return
    }
    wait_for "$patience" writes_or_ended
    if runs "${pids[1]}" && wait_for "$patience" writes_or_ended && runs "${pids[1]}"; then
        outcome=goes-on
        kill9 1
    elif ended 1; then
        outcome=ended
        case $way:$exit_status:$(grep -c '^raftd: ' "$dir/node.1.log") in
        kill:137:0) ;;
        EIO:1:1 | ENOSPC:1:1 | short:1:1) ;;
        *)
            not_ok "$what: ended with status $exit_status: $(grep '^raftd: ' "$dir/node.1.log")"
            return
            ;;
        esac
    else
        not_ok "$what: it takes no writes and does not end: $(curl -s -m "$patience" "localhost:$(port 1)/readyz")"
        kill9 1
        return
    fi
    case $way:$outcome in
    EIO:goes-on) eio_survived="$eio_survived $call" ;;
    short:ended) [ "$call" -le "$startup_calls" ] || not_ok "$what: a short write is no reason to end" ;;
    delay300:ended) not_ok "$what: a slow call is no reason to end" ;;
    esac
    outcomes[$way:$outcome]=$((${outcomes[$way:$outcome]:-0} + 1))
    start 1
    if ! wait_for "$patience" ready 1; then
        not_ok "$what: it does not start again: $(grep '^raftd: ' "$dir/node.1.log")"
    elif ! is_as_acked; then
        not_ok "$what: something acknowledged is lost"
    fi
    kill9 1
}
sums_of values >"$dir/value-sums"
declare -A outcomes=()
eio_survived=

all_succeed() {
    script_with "" && [ "$(grep -cE ' (20[0-9]|404)$' "$dir/codes")" -eq $operations ]
}
# Twice, because on a busy machine the disk may hang for seconds.
if ! all_succeed && { kill9 1; ! all_succeed; }; then
    grep -vE ' (20[0-9]|404)$' "$dir/codes" | sort | uniq -c | head -n 3
    not_ok "without a fault all operations succeed"
    finish
fi
kill9 1
calls=$(calls_so_far)
startup_calls=$startup
echo "# $calls calls in a script of $operations operations, $startup_calls of them at the start"
check "the shim sees calls" [ "$calls" -gt $operations ]

runs=${IOFAULT_RUNS:-30}
if [ -n "${IOFAULT_ONLY:-}" ]; then
    # shellcheck disable=SC2086 # two words
    one_run $IOFAULT_ONLY
elif [ "$runs" = all ]; then
    part=${IOFAULT_PART:-1/1}
    for ((i = ${part%/*} - 1; i < calls * ${#ways[@]}; i += ${part#*/})); do
        one_run $((i / ${#ways[@]} + 1)) "${ways[i % ${#ways[@]}]}"
        [ $((i / ${part#*/} % 50)) -ne 0 ] || echo "# up to call $((i / ${#ways[@]} + 1)): $not_oks wrong"
    done
else
    echo "# SEED=$SEED"
    for ((i = 0; i < runs; i++)); do
        # The first calls make the directory. They are all different, so half of the runs test them.
        if [ $((i % 2)) -eq 0 ]; then call=$((1 + RANDOM % startup_calls)); else call=$((startup_calls + RANDOM % (calls - startup_calls))); fi
        one_run $call "${ways[(i / 2) % ${#ways[@]}]}"
    done
fi
for outcome in "${!outcomes[@]}"; do echo "# $outcome: ${outcomes[$outcome]}"; done
[ -z "$eio_survived" ] || echo "# went on after EIO at call$eio_survived"
ok "each fault was survived, or ended it in an orderly way; nothing that it had acknowledged was lost"
finish

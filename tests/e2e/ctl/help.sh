#!/usr/bin/env bash
# The help of raftctl: each of its examples is run; the names that were probably meant.
# shellcheck disable=SC2119 # start_named needs no options
. "$(dirname "$0")/../lib.sh"
begin 30
. "$top/tests/e2e/ctl/lib.sh"
exec </dev/null

# ---- without a server ----

version=$("$raftd" -version | sed -n '1s/raftd //p')
for word in -version --version version; do gives 0 "^raftctl $version" $word; done
gives 64 'put does not take -version' put a b -version
RAFTCTL_SERVERS=:: RAFTCTL_TOKEN_FILE=none gives 0 '^raftctl is.*Membership:.*  members list  .*-servers HOST:PORT' help
names=$(sed -nE 's/^  ([a-z]+( [a-z][a-z-]+)?) +[A-Z].*\.$/\1/p' <<<"$said")
equals "help has a sentence for each subcommand of the usage" \
    "$(ctl -help | grep -oE 'raftctl [a-z]+( [a-z][a-z-]+)?' | grep -v 'raftctl help' | cut -c 9- | uniq)" "$names"
while read -r name; do
    # shellcheck disable=SC2086 # one word or two
    gives 0 "^usage: raftctl $name.*"$'\n  [A-Z][^\n]*\\.\n'"  Example: raftctl $name" help $name
    # shellcheck disable=SC2086
    equals "so does $name -help" "$said" "$(ctl $name -help)"
    ctl help "${name%% *}" | sed -n 's/^  Example: //p' >>examples
done <<<"$names"
gives 0 '-ttl TIME +the TTL.*TIME accepts the units' help put
lacks "the help fits a terminal" '.{81}' ctl help

while IFS='|' read -r typed meant; do
    # shellcheck disable=SC2086 # a list of words
    gives 64 "did you mean $meant\\?.*usage:" $typed
done <<'END'
stauts|status
Status|status
hist a|history
help resotre|restore
set a b|put
rm a|del
member list|members list
members ls|members list
members remvoe kv1|members remove
add kv4|members add
users|user
user remvoe web|user remove
user delete web|user remove
user password web|user passwd
auth on|auth enable
user checks off|auth
-h|-help
auth disabel|auth disable
user limit web -write_bytes 1M|-write-bytes
snapshot restore a|restore
get a -stael|-stale
put a b --if_absent|-if-absent
--endpoints=a:1 status|-servers
status -cacert a|-ca
del -recurse a|-prefix
get app/ --prefix|get -prefix app/
get a --rev 5|-at
END
gives 64 'watch is always a prefix: omit -prefix' watch app/ --prefix
gives 64 'ls is always a prefix: omit -prefix' ls --prefix app/
gives 64 '^raftctl: unknown subcommand "frobnicate"'$'\nusage:.*raftctl help' frobnicate
gives 64 'unrecognized option --password:' status --password=secret
gives 64 'unrecognized option -serv: did you mean -servers' status -serv a
gives 64 'unrecognized option -y' del -all -y
gives 64 'run does not take -keep' run -prefix a -keep 1h -- true
gives 64 'did you mean -json' get a -format json
gives 64 'get does not take -to' get a -to 10m
while IFS='|' read -r typed error; do
    # shellcheck disable=SC2086 # a list of words
    gives 64 "^raftctl: $error"$'\nusage:' $typed
done <<'END'
members -- remove|members remove: missing NAME
put|put: missing KEY
put a b c|put: too many arguments
export -all|export: missing DIR
restore|restore: missing FILE
members replace kv1|members replace: missing HOST:PORT
user grant web|user grant: missing PERMISSION
lock a true|lock: missing -- COMMAND
END

# ---- the examples ----

# prepare EXAMPLE: makes the world in which it is typed.
prepare() {
    case $1 in
    *' del -prefix '*) ctl put cache/a 1 ;;
    *' undo 4711') ctl put app/colour red ;;
    *' backup -now')
        stop 3 && start 3 -name kv3 -backup-dir "$dir/backups"
        eventually "a member has scheduled backups" 20 is_whole
        ;;
    *' -verify')
        in_background copied archive archive-copy
        eventually "an archive has a base" 10 grep -q 'saved a base' copied.log
        stop_writers
        ;;
    *' members add '*) start 4 -name kv4 && eventually "a fourth server runs" 10 ready 4 ;;
    *' members replace '*) start 5 -name kv5 && eventually "a fifth server runs" 10 ready 5 ;;
    *' members remove '*) eventually "the replaced member ends" 20 ended 4 ;;
    *' members move '*) eventually "the removed member ends" 20 ended 5 && stop_third ;;
    *' members demote '*) start 3 -name kv3 && eventually "the member is back" 20 is_whole ;;
    *' init offsite '*) echo '[s3]' >rclone.conf && echo age1example >raftd-cluster/recipients ;;
    *' members lead '*) eventually "the learner has its vote" 20 is_whole ;;
    *' user passwd '*) echo example >web.password ;;
    *' auth enable '*) ctl user add ops admin -out ops.token 2>/dev/null ;;
    esac
}

stop_third() {
    stop 3
    eventually "the leader misses a member" 20 says '"active":false' status -json
}

# as_typed_here EXAMPLE: with the addresses and the newest revision of this cluster.
as_typed_here() {
    local line=$1 n
    for n in 1 2 3 4 5 6; do line=${line//kv$n:4001/$(at $n)}; done
    [[ $line != *4711* ]] || line=${line//4711/$(ctl history -limit 1 2>/dev/null | awk 'NR == 2 { print $1 }')}
    echo "$line"
}

# answer_questions: types y if the terminal asks. script(1) would wait for input that is not read.
answer_questions() {
    wait_for $((30 * slow)) grep -qsE '\[y/N\]|ended [0-9]' shown
    ! grep -qF '[y/N]' shown || echo y
}

start_named
PATH=$build:$PATH
mapfile -t examples < <(awk '!seen[$0]++' examples)
mkdir typed && cd typed || exit 1
for example in "${examples[@]}"; do
    prepare "$example"
    line=$(as_typed_here "$example")
    if [[ $line == 'raftctl watch '* ]]; then # it never ends
        ctl put app/watched 1
        # shellcheck disable=SC2086 # a list of words
        in_background watched ${line#raftctl }
        eventually "$example" 10 grep -q app/watched watched
        stop_writers
        continue
    fi
    if [[ $line == 'raftctl archive '* ]]; then # nor does this
        # shellcheck disable=SC2086 # a list of words
        in_background archived ${line#raftctl }
        eventually "$example" 10 grep -q 'saved a base' archived.log
        stop_writers
        continue
    fi
    answer_questions | timeout $((30 * slow)) script -qfec "$line; echo ended \$?" shown >>"$dir/raftctl.log"
    matches "$example" 'ended 0' "$(cat shown)"
    rm shown
done
check "there were examples" [ "${#examples[@]}" -ge "$(wc -l <<<"$names")" ]
finish

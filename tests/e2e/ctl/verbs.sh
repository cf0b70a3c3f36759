#!/usr/bin/env bash
# Each verb of raftctl in a sound cluster; wrong usage; completion.
# shellcheck disable=SC2016 # the commands expand their own variables
# shellcheck disable=SC2119 # start_named needs no options
. "$(dirname "$0")/../lib.sh"
begin 30
. "$top/tests/e2e/ctl/lib.sh"
exec </dev/null
start_named
completions=$build/scripts/completion

# ---- usage ----

gives 0 '^usage: raftctl status' -help
# shellcheck disable=SC2013 # a list of words
for word in $(grep -oE '[ []-[a-z][a-z-]*|raftctl [a-z]+' <<<"$said" | sed -E 's/^(.-|raftctl )//' | sort -u); do
    prints_nothing "manual and completions have $word" grep -Lw "$word" "$top/man/raftctl.1" "$completions"/{,_}raftctl
done
for wrong in '' stauts get 'get a b' 'lock a' 'lock a true' 'put a b -if-etag 1 -if-absent' 'put a b -ttl' \
    'put a b -if-absent=0' 'put a b -if' 'members remove'; do
    # shellcheck disable=SC2086 # a list of words
    gives 64 usage: $wrong
done
gives 64 usage: del ''
gives 64 'unrecognized.*-if-absnet' put a b -if-absnet
gives 64 'del does not take -ttl' del a -ttl 5
gives 64 'takes a number' put a b -if-etag ''
for time in 0 1,5s 1h30 -1 ''; do gives 64 'takes a time' put a b -ttl "$time"; done
for list in '' 4001 localhost:x; do gives 64 '-servers takes' ls -servers "$list"; done
gives 64 %25 put 100% b
gives 64 '4096 bytes' get "$(printf %04097d 0)"
gives 64 'did you mean members remove' members remvoe kv1
gives 64 'usage: raftctl members replace NAME HOST:PORT' members replace kv1
gives 0 '^$' ls

# ---- keys ----

for n in 1 2 3; do
    gives 0 '^$' -servers "$(at $n)" put color "blue $n"
    gives 0 "^blue $n$" get color --servers="$(at 9), $(at $n)"
done
gives 1 'does not hold' put color red -if-absent
gives 0 '^\{"etag":[0-9]+\}$' put new 1 -if-absent -json
tag=${said//[!0-9]/}
RAFTCTL_JSON=1 gives 0 '^\{"key":"new","etag":'"$tag"',"value":"1"\}$' get new
RAFTCTL_JSON=0 http_proxy=http://$(at 9) gives 0 '^1$' get new
gives 0 '^$' put new -if-etag "$tag" -- -2
gives 1 'does not hold' put new 3 -if-etag "$tag"
gives 1 'does not hold' del new -if-etag "$tag"
for value in -h -j --js -1 -Xmx2g -if-a -tt=5; do gives 64 'write -- before a value' put new $value; done
gives 64 'write -- before a value' put new -j -ttl 5
gives 0 '^-2$' get new
ctl del new
for words in '-json new' 'new -json' 'new -json 1' 'new 1 -json' 'new -json -- -h'; do
    # shellcheck disable=SC2086 # a list of words
    gives 0 etag put $words
done
gives 0 '^$' del new
gives 1 'no such key' del new
gives 1 'no such key$' get new
gives 1 'no such key: .*raftctl get -prefix new/$' get new/
gives 1 'no such key: .*raftctl del -prefix new%20%27/$' del "new '/*"
matches "put KEY=VALUE on a terminal gets a hint" 'did you mean put KEY VALUE' "$(on_terminal $'x\n\4' "$raftctl put a=b")"
gives 0 '' del a=b
gives 0 '^$' put empty '' -ttl 3600
gives 0 '^$' get empty
gives 0 '"key":"empty".*"ttl":3600' ls e -json

for time in 1h30m 1.5h '90 min' 0.0625d; do
    gives 0 '^$' put empty '' -ttl "$time" -timeout 60.5
    gives 0 '"ttl":5400' ls e -json
    check "a request takes $time, too" curl -sfL -X PUT "$(at 1)/db/empty?ttl=${time/ /%20}"
    gives 0 '"ttl":5400' ls e -json
done

noise 1572864 >large
follower=$(at "$(followers | head -n 1)")
for key in . .. b/../c 'b/ +?#&' $'b/\xff\n%00%25'; do
    check "a binary value is written through a follower" ctl -servers "$follower" put "$key" - <large
done
gives 0 $'^b/%20%2B%3F%23%26\nb%2F..%2Fc\nb/%FF%0A%00%25$' ls b/
for key in . .. $said; do check "and read as $key" cmp large <(ctl get "$key"); done
gives 2 1572864 put endless </dev/zero
gives 74 'standard input' put directory <.
ctl get color >/dev/full
equals "output that is lost is an error" 74 $?

# ---- watch ----

ctl put w/old 0
in_background text watch w/
in_background json watch w/ -json
in_background runs watch w/ -- sh -c 'echo "$RAFTD_EVENT $RAFTD_KEY $RAFTD_ETAG"; false'
for file in text json runs; do eventually "a watch begins with what exists" 10 grep -q w/old $file; done
# In /proc/net/tcp, timer 02 is the keepalive timer. It counts hundredths of a second.
has_keepalive() { # PROCESS
    local inodes timer
    inodes=$(readlink "/proc/$1"/fd/* | grep socket)
    timer=$(awk -v inodes="${inodes//$'\n'/}" 'index(inodes, "[" $10 "]") { print $6; exit }' /proc/net/tcp)
    [[ $timer == 02:* ]] && ((16#${timer#*:} <= 3000))
}
eventually "raftctl's connection has a TCP keepalive probe due within 30 seconds" 5 has_keepalive "$job"
printf 'a\n\0' | ctl put 'w/a b'
ctl put w/large <large
ctl put w/brief x -ttl 1
for file in text json runs; do eventually "and sees a key expire" 10 grep -qE '^del|"expired"' $file; done
equals "a line for each change" 'put w/old "0",put w/a%20b "a\n\u0000",put w/large,put w/brief "x",del w/brief' \
    "$(cut -d ' ' -f 1,2,4 text | paste -sd ,)"
equals "or a command" "$(cut -d ' ' -f 1-3 text)" "$(cat runs)"
check "JSON has binary values" cmp large <(grep w/large json | cut -d '"' -f 10 | base64 -d)
stop_writers
gives 127 'No such file' watch w/ -- ./none

# ---- lock ----

gives 7 '^lock/a [0-9]+ in$' lock a -- sh -c 'echo $RAFTD_KEY $RAFTD_ETAG $(cat); exit 7' <<<in
gives 127 'No such file' lock a -- ./none
echo 'echo "ran $1"' >bare
gives 127 'Permission denied' lock a -- ./bare
chmod +x bare
gives 0 '^ran it$' lock a -- ./bare it
gives 2 ttl lock a -ttl 10ms -- true
gives 1 'no such key' get lock/a
for n in 1 2 3 4; do
    in_background turn.$n lock a -- sh -c 'mkdir inside && echo $RAFTD_ETAG >>tokens && sleep 0.2 && rmdir inside'
done
for job in "${helpers[@]}"; do ends "each holder is alone" 0; done
helpers=()
check "fencing tokens grow" sort -cnu tokens

# ---- backup ----

gives 0 '^$' backup all.dump
check "the backup is whole" "$raftd" verify all.dump
equals "private and alone" "600 all.dump" "$(stat -c '%a %n' all.dump*)"
gives 74 'No such file' backup none/all.dump
mkfifo fifo
gives 64 'not a regular file' backup fifo

# ---- status, members ----

gives 0 '^MEMBER +ROLE +ADDRESS +VERSION +TERM +APPLIED +BEHIND +KEYS +STORE +NOTE.*can lose 1 more member$' status
equals "status names a healthy member only in its row" 3 "$(grep -c 'kv[123]' <<<"$said")"
matches "a row" "kv2 +(leader|follower) +$(at 2) +[0-9.]+( +[0-9]+){5} [KM]iB" "$said"
gives 0 'round trips: kv[123] [0-9.]+ ms, kv[123] [0-9.]+ ms.can lose' status -round-trips
gives 0 '^\{"members":' members -json
gives 0 '^$' members lead kv2 -yes
check "kv2 leads" leads "$(port 2)"
gives 3 'after this: 2 voters.*-yes' members demote kv3 <<<y
matches "a terminal is asked" 'after this.*demote kv3\?.*nothing was changed' "$(on_terminal n "'$raftctl' members demote kv3")"
gives 0 "kv3.follower.$(at 3)" members
check "and may agree" on_terminal y "'$raftctl' members demote kv3"
eventually "kv3 is a learner" 10 says kv3.learner members
gives 0 '"voters":3' members promote kv3 -yes -json
eventually "and a voter again" 10 has_voters "$(port 2)" 3
gives 2 'no such member; raftctl members list' members remove kv9 -yes
for n in 4 5; do
    start $n -name kv$n
    eventually "server $n is ready" 10 ready $n
done
gives 0 'after this' members add "$(at 4)" -yes
eventually "four vote" 10 has_voters "$(port 2)" 4
gives 0 'after this' members replace kv4 "$(at 5)" -yes
eventually "the replaced member ends" 20 ended 4
gives 0 'after this: 3 voters' members remove kv5 -yes
eventually "so does the removed one" 20 ended 5
check "a new cluster is made from the backup" "$raftd" restore all.dump "$dir/node.6"
start 6
eventually "its member is ready" 10 ready 6
eventually "and shows its long index" 10 says "[0-9]{13}.*can lose" -servers "$(at 6)" status
equals "which ends below its heading" 1 \
    "$(ctl -servers "$(at 6)" status | sed -nE "s/(APPLIED|[0-9]{13,}) .*/\1/p" | awk "{ print length }" | uniq | wc -l)"

# ---- completion ----

# offered WORD...: the options that bash offers after these words, sorted.
offered() (
    # shellcheck source=/dev/null
    . "$completions/raftctl"
    COMP_LINE="raftctl $* -"
    COMP_POINT=${#COMP_LINE}
    _raftctl raftctl - "${*: -1}"
    printf '%s\n' "${COMPREPLY[@]}" | sort -u
)

# The help and the completions read the same tables, the first as C and the second as text. The help
# of "user" also covers "user add", so each first word is compared with all names that it begins.
names=$(ctl help | sed -nE 's/^  ([a-z]+( [a-z][a-z-]*)?) +[A-Z].*\.$/\1/p')
for first in $(cut -d ' ' -f 1 <<<"$names" | uniq); do
    equals "bash offers the options in the help of $first" \
        "$({ ctl help && ctl help "$first"; } | awk '/^  -/ && $1 != "-version" { print $1 }' | sort -u)" \
        "$(grep -E "^$first( |$)" <<<"$names" | while read -r name; do offered "$name"; done | sort -u)"
done

# completed SHELL SETUP TEXT: the arguments that raftctl gets after TEXT and a tab.
completed() {
    rm -f completed prompt
    {
        echo "$2; raftctl() { echo \"\$*\" >completed; exit; }; : >prompt"
        wait_for $((10 * slow)) [ -e prompt ]
        printf 'raftctl %s\t\n' "$3"
        wait_for $((10 * slow)) [ -s completed ]
    } | HOME=$dir TERM=xterm timeout $((30 * slow)) script -qc "$1" /dev/null >/dev/null
    cat completed
}

for line in 'sta|tus' '-servers localhost:1 members pro|mote' 'put a -if-a|bsent' 'backup all.d|ump' \
    'ls -ca all.d|ump' 'history -prefix a -di|ff' 'restore all.d|ump' 'help impo|rt' 'und|o' \
    'top -sort by|tes' 'user rot|ate' 'user limit web -wr|ite-bytes' 'lock a -- sha256s|um' \
    'members -yes remove kv1 -f|orce' 'init add a -l|earner' 'run -allow A -al|low' 'run -sep|arator' \
    'import -format ya|ml' 'backup -lis|t'; do
    equals "bash completes $line" "${line/|/}" "$(completed 'bash --norc' ". '$completions/raftctl'" "${line%|*}")"
    command -v zsh >/dev/null || { skip_part "zsh is not installed" && continue; }
    equals "so does zsh" "${line/|/}" \
        "$(completed 'zsh -f' "fpath=('$completions' \$fpath); autoload compinit; compinit -u" "${line%|*}")"
done
finish

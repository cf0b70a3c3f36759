#!/usr/bin/env bash
# Disks that fill up, of one member after the other: a leader without disk space transfers its
# leadership to a member that has some, reads and deletes go on everywhere, and writes resume by
# themselves (CATALOGUE G5). Each member has a small file system of its own, which needs root.
. "$(dirname "$0")/../lib.sh"
begin 13

for n in 1 2 3; do small_disk "$dir/node.$n" 48; done

# put N KEY FILE: prints the status of the write, through the leader.
put() {
    curl -s -L -m "$patience" -o /dev/null -w '%{http_code}' -X PUT --data-binary "@$3" "localhost:$(port "$1")/db/$2"
}
refused() {
    [ "$(put "$1" refused "$dir/value")" = 507 ]
}
taken() {
    case $(put "$1" "$2" "$dir/value") in 20?) ;; *) return 1 ;; esac
}
same_everywhere() {
    local n
    for n in 2 3; do
        [ "$(curl -s "localhost:$(port "$n")/db/?stale" | md5sum)" = "$(curl -s "localhost:$(port 1)/db/?stale" | md5sum)" ] || return 1
    done
}

noise 100000 >"$dir/value"
start_cluster 3
for i in $(seq 40); do put 1 "key-$i" "$dir/value" >>"$dir/codes"; done
prints_nothing "all writes succeed" sed 's/20[0-9]//g' "$dir/codes"
check "so do those of other kinds of values" put_samples 1 kept first
check "and of further keys" put_samples 1 deleted first

# One disk: the leadership goes to a member with space, and stays there.
first=$(leader)
fill_disk "$first" 3000
eventually "a leader without disk space transfers its leadership" 15 has_stepped_down "$first"
second=$(leader)
matches "it logged the reason" "little space is left" "$(cat "$dir/node.$first.log")"
matches "handed over, not merely given up" "INFO.*(transfer|hand)" "$(grep -iE 'transfer|hand' "$dir/node.$first.log" | tail -n 1)"
check "writes go on" taken "$first" after-first
check "with values of all kinds" put_samples "$first" kept second
term=$(term_of "$second")
sleep 3
equals "the member with disk space stays the leader" "$term" "$(term_of "$second")"

# A second disk: the third member leads, and there is no quorum with space.
fill_disk "$second" 3000
eventually "the next one hands over, too" 15 has_stepped_down "$second"
eventually "two of three have no disk space: writes are refused" 15 refused 1

# All disks, to the last byte.
third=$(leader)
fill_disk "$third" 3000
for n in 1 2 3; do
    eventually "writes are refused through member $n" 10 refused $n
    answers GET $n /db/key-1 200
done
for n in 1 2 3; do
    fill_disk $n
    equals "not one block is left at member $n" 0 "$(df -k --output=avail "$dir/node.$n" | tail -n 1 | tr -d ' ')"
done
lead=$(leader)
answers PUT "$lead" /db/empty 507 --data-binary ""
answers POST "$lead" /db/empty 507
for kind in "${sample_kinds[@]}"; do
    answers PUT "$lead" "/db/kept/$kind" 507 --data-binary "@$(sample_file "$kind" first)"
    answers DELETE "$lead" "/db/deleted/$kind" 204
done
for n in 1 2 3; do check "member $n returns values of all kinds" has_samples $n kept second; done
for i in $(seq 40); do
    code=$(curl -s -L -m "$patience" -o /dev/null -w '%{http_code}' -X DELETE "localhost:$(port 1)/db/key-$i")
    [ "$code" = 204 ] || not_ok "delete $i on full disks: $code"
done
answers GET "$lead" /db/key-40 404
answers GET "$lead" /db/after-first 200
check "the value is whole" cmp -s "$dir/value" "$dir/body"
for n in 1 2 3; do answers GET $n /livez 200; done

# Space for one, and then for all.
free_disk "$first"
free_disk "$second"
eventually "writes resume by themselves when a quorum has disk space" 15 taken 1 again
eventually "and one of those leads that have some" 15 has_stepped_down "$third"
free_disk "$third"
eventually "all have the same" 20 same_everywhere
for n in 1 2 3; do
    eventually "member $n is ready" 10 ready $n
    check "and takes writes" taken $n "last-$n"
done
check "also of all kinds" put_samples 1 kept third
for n in 1 2 3; do kill9 $n; done
for n in 1 2 3; do start $n; done
for n in 1 2 3; do eventually "member $n starts again" 15 ready $n; done
for n in 1 2 3; do check "member $n has the values of all kinds" has_samples $n kept third; done
answers GET 1 /db/again 200
check "the value is whole" cmp -s "$dir/value" "$dir/body"
finish

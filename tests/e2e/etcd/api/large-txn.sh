#!/usr/bin/env bash
# -max-txn-ops: a Txn of 100 000 operations from etcdctl, which a follower forwards.
. "$(dirname "$0")/../lib.sh"
need_programs etcdctl
begin 35
use_memory
export RAFTD_MAX_TXN_OPS=100000
start_cluster 2

# txn COMPARISONS SUCCESS FAILURE: each is a file with lines. Sets `said` to the verdict.
txn() {
    { cat "$1" && echo && cat "$2" && echo && cat "$3" && echo; } |
        ETCDCTL_API=3 etcdctl --endpoints "localhost:$(port 2)" txn >"$dir/said" 2>&1
    said=$(grep -m 1 -E '^(SUCCESS|FAILURE|Error)' "$dir/said")
}

revisions() {
    listing 1 k | grep -oE '"etag":[0-9]+' | uniq -c | awk '{ print $1 }' | xargs
}

txn /dev/null <(seq -f 'put k%06g v' 100001) /dev/null
matches "one operation more is refused" 'too many operations' "$said"
txn /dev/null <(seq -f 'put k%06g v' 99999 && echo 'del k099999') /dev/null
matches "so is a key that comes twice" 'duplicate key' "$said"
txn /dev/null <(seq -f 'put k%06g v' 100000) /dev/null
equals "100000 keys are put at one revision" "SUCCESS 100000" "$said $(revisions)"
txn <(seq -f 'version("k%06g") = "1"' 1000 && echo 'version("k") = "1"') <(seq -f 'del k%06g' 40000) <(echo put k000001 w)
equals "a comparison that fails skips a long branch" "FAILURE 1 99999" "$said $(revisions)"
txn /dev/null <(seq -f 'get x%g y' 2049) /dev/null
equals "a Txn that only reads takes many ranges" SUCCESS "$said"
txn /dev/null <(seq -f 'get x%g y' 2048 && echo put a v) /dev/null
equals "one that writes takes 2048" SUCCESS "$said"
txn /dev/null <(seq -f 'get x%g y' 2049 && echo put a v) /dev/null
matches "and no more, since all writes would wait for them" 'too many operations' "$said"
txn /dev/null <(seq -f 'get x%g --rev=1' 2049 && echo put a v) /dev/null
matches "nor more reads of the past" 'too many operations' "$said"
txn <(seq -f 'mod("a") > "-%g"' 2052) <(echo put a v) /dev/null
equals "a key is compared four times, and 2048 more" SUCCESS "$said"
txn <(seq -f $'mod("a") > "-%g"\nmod("b") > "-1"' 1029) <(echo put a v) /dev/null
matches "but no more for all keys together, since each time checks the value" 'too many operations' "$said"
txn <(seq -f 'mod("k%06g") > "-1"' 3000) <(echo put a v) <(seq -f 'get k%06g' 3000)
equals "different keys do not count" SUCCESS "$said"
finish

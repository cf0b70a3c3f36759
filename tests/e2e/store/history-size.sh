#!/usr/bin/env bash
# Under endless overwrites with values of mixed sizes the data directory reaches the size that
# raftd-operations(7) gives, and stays there. Each of 20 rounds overwrites -history-size bytes.
. "$(dirname "$0")/../lib.sh"
begin 9

history_mib=${HISTORY_MIB:-16}
log_mib=4
keys=200
sizes=(20 100 300 1000 1900 2100 4000 4200 9000 30000 70000 250000)

# overwrite ROUND: sets random keys to values of random sizes, eight at a time, until these add up
# to -history-size. Prints how many writes failed.
overwrite() {
    awk -v url="http://localhost:$(port 1)/db/key-" -v file="$dir/value." -v keys=$keys -v list="${sizes[*]}" \
        -v seed=$((SEED * 100 + $1)) -v total=$((history_mib << 20)) 'BEGIN {
        srand(seed)
        count = split(list, sizes)
        for (sum = 0; sum < total; sum += size) {
            size = sizes[1 + int(rand() * count)]
            if (sum > 0) print "next"
            printf "url = \"%s%d\"\nupload-file = \"%s%d\"\n", url, rand() * keys, file, size
            printf "silent\nmax-time = 300\noutput = /dev/null\nwrite-out = \"%%{http_code}\\n\"\n"
        }
    }' | curl -Z --parallel-max 8 -K - 2>/dev/null | grep -vc '^20'
}

history_is_within_its_size() {
    [ "$(number_of 1 bytes)" -le $((history_mib << 20)) ]
}

for size in "${sizes[@]}"; do
    noise "$size" >"$dir/value.$size"
done
start 1 -history-size "${history_mib}M" -log-max-size ${log_mib}M
eventually "the member is ready" 10 ready 1

kib=()
for round in {1..20}; do
    equals "round $round: all writes succeed" 0 "$(overwrite "$round")"
    eventually "the history is within its size" 10 history_is_within_its_size
    kib[round]=$(du -sk "$dir/node.1" | cut -f 1)
    look 1 /status
    echo "# directory ${kib[round]} KiB, store $(($(number store_file) >> 10)) KiB," \
        "data $(($(number store_used) >> 10)) KiB, history $(($(number bytes) >> 10)) KiB"
done

check "the history is nearly as long as it may be" [ "$(number_of 1 bytes)" -gt $((history_mib * 3 << 18)) ]
check "the second half of the rounds adds less than a tenth of what it writes" \
    [ $((kib[20] - kib[10])) -lt $((10 * history_mib * 1024 / 10)) ]
promised=$(($(number_of 1 store_used) * 3 / 2 / 1024 + (history_mib * 3 / 2 + log_mib + 64) * 1024))
check "the directory is within the $promised KiB of the manual" [ "${kib[20]}" -le "$promised" ]

compacted=$(number_of 1 floor)
http GET 1 /metrics
matches "the metrics have the compact revision" $'\n'"raftd_history_floor $compacted"$'\n' "$body"
matches "its time" 'raftd_history_floor_timestamp_seconds [1-9][0-9]{9}[^0-9]' "$body"
matches "and the size" 'raftd_history_bytes [1-9][0-9]{6}' "$body"
answers GET 1 "/db/?prefix=key-1&at=$compacted" 200
answers GET 1 "/db/?prefix=key-1&at=$((compacted - 1))" 410
finish

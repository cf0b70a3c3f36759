#!/usr/bin/env bash
# The recipe for a container in raftd-operations(7): member 1 runs in systemd-nspawn.
if [ -z "${RAFTD_TEST_MOUNTS:-}" ]; then
    # The container ends with these namespaces, even if systemd-nspawn is killed.
    private=(unshare --mount --pid --mount-proc --kill-child)
    if ! "${private[@]}" true 2>/dev/null; then
        echo "SKIPPED: it needs root, for namespaces of its own"
        exit 77
    fi
    RAFTD_TEST_MOUNTS=private exec "${private[@]}" "$0"
fi
. "$(dirname "$0")/lib.sh"
begin_recipe 6 systemd-nspawn
mount -t tmpfs run /run || skip "no /run of its own, for the files of systemd-nspawn"

start_container() {
    sh -e container.sh >>node.1.log 2>&1 </dev/null &
    pids[1]=$!
}

check "the image is made" sh -e image.sh
start_container
for n in 2 3; do
    start $n -h 127.0.0.1 -cluster "127.0.0.1:$(port 1),127.0.0.1:$(port 2),127.0.0.1:$(port 3)"
done
eventually "the container forms a cluster with two other members" 10 has_voters "$(port 1)" 3
[ $not_oks = 0 ] || finish
check "and takes a write" write_until k v 1
look 1 /status
id=$(number id)
stop 1
equals "it stops in an orderly way" 0 "$exit_status"
rm -r raftd
check "the image is made again" sh -e image.sh
start_container
eventually "the new container has the key" 20 test_value 1 k v
look 1 /status
equals "and is the same member" "$id" "$(number id)"
finish

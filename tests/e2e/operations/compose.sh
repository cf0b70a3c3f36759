#!/usr/bin/env bash
# The compose file, with the commands of raftd-containers(7): docker-compose reads it, and docker.py
# runs its containers.
. "$(dirname "$0")/machines.sh"
. "$(dirname "$0")/lib.sh"
PATH=$programs/conda/docker-compose/bin:$PATH
need_programs docker-compose nft
unset "${!COMPOSE_@}" "${!DOCKER_@}"
begin_containers

# The page is typed by a user who is not root.
id() {
    echo 1000
}
chown 1000:1000 .

raftctl() {
    docker compose run --rm raftctl "$@"
}

fails_in() { # MEMBER STATUS COMMAND...
    $python "$operations/engine.py" exec "$1" "${@:3}"
    [ $? = "$2" ]
}

has_own_copy() { # MEMBER KEY VALUE
    eventually "$1 has the key $2" 10 prints "$3" raftctl -servers "$1" get -stale "$2"
}

# mute MEMBER: it cannot send to the other members, but hears the leader, and so stays ready.
mute() {
    local network
    network=$(grep -oP '"link": "\K\w+' "/run/engine/containers/$1/description")
    nsenter --net="/run/netns/$network" nft 'add table inet mute;
        add chain inet mute out { type filter hook output priority 0; };
        add rule inet mute out tcp dport 14001 drop'
}

# A heartbeat interval is valid up to half of the election timeout.
check_options() { # OPTION...
    docker run --rm -u 1000:1000 -v "$PWD:/here" -w /here "$(ls /run/engine/images)" raftd -check "$@" unused 2>&1
}

check "the image's election timeout is at least 1 s" check_options -heartbeat 500
matches "an option overrides it" 'at most half' "$(check_options -heartbeat 500 -election-timeout 900)"

type_example compose
equals "docker-compose has no complaint" "" "$(docker-compose --profile '*' config --quiet 2>&1)"
await_cluster "three voters are ready"
eventually "a key is written" 10 raftctl put first 1
eventually "the service raftctl makes a backup" 10 raftctl backup today.dump
check "which arrives in the directory admin" raftd verify admin/today.dump
eventually "a client without a certificate is kept out" 10 fails_in alpha 2 raftctl get -stale first
alpha=$(wait_for "$patience" id_of alpha)

# Each new container has a new address.
type_example compose-restart /sleep/d
equals "the rolling restart has stopped three containers" 3 "$(wc -l </run/engine/exits)"
await_cluster "all are ready after it"
eventually "alpha becomes the leader" 20 raftctl members lead -yes alpha
if mute gamma; then
    type_example compose-restart 's/ ls / -timeout 5s ls /'
    equals "while gamma cannot send, the rolling restart stops no container" 3 "$(wc -l </run/engine/exits)"
else
    skip_part "this kernel has no nftables"
fi
docker compose down gamma
type_example compose-restart
equals "with gamma down, the rolling restart stops no other container" 4 "$(wc -l </run/engine/exits)"
docker compose down
check "all start again at new addresses" docker compose up -d --wait
eventually "alpha is the member that it was" 10 prints "$alpha" id_of alpha
eventually "another key is written" 10 raftctl put second 2

# alpha is the member that has founded the cluster.
type_example compose-volume
eventually "alpha is a new member" 10 has_new_id alpha "$alpha"
await_cluster "and the third voter"
has_own_copy alpha first 1
has_own_copy alpha second 2

# ---- backups by schedule ----

has_backup_of() { # MEMBER
    raftctl backup -list | grep -q " $1$"
}

for member in alpha beta gamma; do eventually "$member has a backup" 10 has_backup_of $member; done
equals "that of alpha has outlived its data, and no restart has made another" "-n1-" \
    "$(echo /run/engine/volumes/raftd_alpha-backups/*.dump | grep -o -- '-n[0-9]*-' | xargs)"
eventually "the service raftctl fetches one" 10 raftctl backup -before 1000000 scheduled.dump
check "into the directory admin" raftd verify admin/scheduled.dump

# ---- a first start in the opposite order ----

docker compose down
for member in alpha beta gamma; do docker volume rm raftd_$member; done
for member in gamma beta; do
    : >"$dir/node.$member.log"
    docker compose up -d $member
    eventually "$member waits for the others" 10 grep -q 'Listening at' "$dir/node.$member.log"
done
check "and is not healthy" fails_in beta 3 raftctl ready -timeout 1s
check "alpha comes last" docker compose up -d --wait
await_cluster "and there is one cluster"
docker compose down
finish_containers

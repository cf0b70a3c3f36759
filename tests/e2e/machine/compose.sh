#!/usr/bin/env bash
# The Compose file, with the commands of raftd-containers(7), the real docker-compose and podman.
. "$(dirname "$0")/lib.sh"
PATH=$programs/conda/docker-compose/bin:$PATH
need_programs docker-compose
begin_containers
check "the machine gets docker-compose" send_program "$(command -v docker-compose)"
typed_in=as_operator

docker() {
    as_operator "docker ${*@Q}" </dev/null
}

# stops: prints the exit status of each member's container that has ended.
stops() {
    on alpha "podman events --stream=false --filter event=died --format '{{.Name}} {{.ContainerExitCode}}'" |
        sed -nE 's/^.*raftd-(alpha|beta|gamma)-1 //p' | xargs
}

exits_in() { # MEMBER STATUS COMMAND...
    docker exec "raftd-$1-1" "${@:3}"
    [ $? = "$2" ]
}

# With podman 4.3, "run --rm" always succeeds, so only the result shows that raftctl has timed out.
service_shows_health() {
    docker compose run --rm raftctl status | grep 'can lose 1 more member'
}

service_saves() { # FILE OPTION...
    docker compose run --rm raftctl backup "${@:2}" "$1"
    raftd verify - < <(as_operator "cat admin/$1" </dev/null)
}

has_own_copy() { # MEMBER KEY VALUE
    eventually "$1 has the key $2" 10 prints "$3" raftctl -servers "$1" get -stale "$2"
}

process_of() { # MEMBER
    docker inspect --format '{{.State.Pid}}' "raftd-$1-1"
}

# mute MEMBER: it cannot send to the other members, but hears the leader, and so stays ready.
mute() {
    on alpha "nsenter --net --target $(process_of "$1") nft 'add table inet mute;
        add chain inet mute out { type filter hook output priority 0; };
        add rule inet mute out tcp dport 14001 drop'"
}

# ---- the images ----

# A heartbeat interval is valid up to half of the election timeout.
check_options() { # OPTION...
    docker run --rm --network none "raftd:$version" raftd -check "$@" 2>&1
}

check "the image's election timeout is at least 1 s" check_options -heartbeat 500
matches "an option overrides it" 'at most half' "$(check_options -heartbeat 500 -election-timeout 900)"
type_example etcd-image 's/REGISTRY/localhost/; /push/d'
matches "the image for kubeadm has the program etcd" '^etcd Version' \
    "$(docker run --rm --network none "localhost/etcd:$version" etcd --version)"

# ---- the first start, with the last release ----

check "the last release has an image" load_last_release
type_example compose "s/raftd:$version/raftd:$first_version/
    /^cd /a sed -i s/raftd:$version/raftd:$first_version/ compose.yaml"
eventually "the service raftctl shows the status" 10 service_shows_health
prints_nothing "docker-compose has no complaint" as_operator "docker-compose --profile '*' config --quiet 2>&1"
read -r network gateway < <(docker network inspect --format '{{range .Subnets}}{{.Subnet}} {{.Gateway}}{{end}}' raftd_default)
check "the test joins the containers' network" reach_containers "$network" "$gateway"
as_operator 'tar -c admin' | tar -x
export RAFTCTL_SERVERS=alpha,beta,gamma RAFTCTL_CA=$dir/admin/ca.pem RAFTCTL_CERT=$dir/admin/cert.pem

await_cluster "three voters are ready"
equals "they run $first_version" 3 "$(members_on "$first_version")"

# ---- the upgrade, by a rolling restart; each new container has a new address ----

begin_load
check "the Compose file is replaced" as_operator 'cp ../scripts/containers/compose.yaml .'
type_example compose-restart
equals "the rolling restart has stopped three containers in an orderly way" "0 0 0" "$(stops)"
await_cluster "all are ready after it"
end_load
equals "they run $version" 3 "$(members_on "$version")"

# ---- the containers ----

eventually "the image's health check passes" 10 prints healthy docker inspect --format '{{.State.Health.Status}}' raftd-alpha-1
eventually "a key is written" 10 raftctl put first 1
eventually "the service raftctl saves a backup in the directory admin" 10 service_saves today.dump
check "a client without a certificate is kept out" exits_in alpha 2 raftctl get -stale first
for published in 4001 4002 4003; do
    eventually "port $published forwards a write from the host" 10 as_operator \
        "curl -sf --cacert admin/ca.pem --cert admin/cert.pem -H 'Raftd-Forward: 1' -d v https://localhost:$published/db/host"
done
matches "a member runs as user 4001, without capabilities, and under seccomp" \
    $'Uid:\t4001.*CapBnd:\t0{16}.*NoNewPrivs:\t1\nSeccomp:\t2' "$(on alpha cat "/proc/$(process_of alpha)/status")"
alpha=$(wait_for "$patience" id_of alpha)

# ---- rolling restarts that must stop ----

eventually "alpha becomes the leader" 20 raftctl members lead -yes alpha
check "gamma is muted" mute gamma
type_example compose-restart 's/-timeout 1m/-timeout 10s/'
matches "can-stop names gamma" 'alpha cannot stop: .*gamma' "$typed"
equals "while gamma cannot send, the rolling restart stops no container" "0 0 0" "$(stops)"
check "gamma stops" docker compose down gamma
type_example compose-restart 's/-timeout 1m/-timeout 10s/'
equals "with gamma down, the rolling restart stops no other container" "0 0 0 0" "$(stops)"
check "the others stop" docker compose down
check "all start again at new addresses" docker compose up -d --wait
eventually "alpha is the member that it was" 10 prints "$alpha" id_of alpha
eventually "another key is written" 10 raftctl put second 2

# ---- a lost volume, of the member that has founded the cluster ----

type_example compose-volume
equals "the two others have kept running" "0 0 0 0 0 0 0" "$(stops)"
eventually "alpha is a new member" 10 has_new_id alpha "$alpha"
await_cluster "and the third voter"
has_own_copy alpha first 1
has_own_copy alpha second 2

# ---- scheduled backups ----

has_backup_of() { # MEMBER
    pause 0.2
    raftctl backup -list | grep -q " $1$"
}

for member in alpha beta gamma; do eventually "$member has a backup" 10 has_backup_of $member; done
equals "that of alpha has outlived its data, and no restart has made another" "-n1-" \
    "$(on alpha ls "$(docker volume inspect --format '{{.Mountpoint}}' raftd_alpha-backups)" | grep -o -- '-n[0-9]*-' | xargs)"
eventually "the service raftctl fetches one into the directory admin" 10 service_saves scheduled.dump -before 1000000

# ---- a first start in the opposite order ----

is_listening() { # MEMBER
    [[ $(docker logs "raftd-$1-1" 2>&1) == *'Listening at'* ]]
}

check "all stop, and lose their volumes" docker compose down --volumes
for member in gamma beta; do
    check "$member starts" docker compose up -d $member
    eventually "and waits for the others" 10 is_listening $member
done
check "it is not healthy" exits_in beta 3 raftctl ready -timeout 1s
check "alpha comes last" docker compose up -d --wait alpha
await_cluster "and there is one cluster"
matches "no container has ended by itself, and all have stopped in an orderly way" '^0( 0){9}$' "$(stops)"

# ---- the restart policy ----

check "gamma is killed" on alpha kill -KILL "$(process_of gamma)"
eventually "podman restarts it" 10 prints '1 running' docker inspect --format '{{.RestartCount}} {{.State.Status}}' raftd-gamma-1
await_cluster "and it is ready again"
finish

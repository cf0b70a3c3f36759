#!/usr/bin/env bash
# A standby in another region, in raftd-recovery(7). delta and epsilon are a round trip of 100 ms
# away from the other machines and the administrator. epsilon runs an archiver, which has no fence.
. "$(dirname "$0")/machines.sh"
. "$(dirname "$0")/lib.sh"
need_programs $python nft
[ -w /dev/net/tun ] || skip "this machine has no TAP devices"
nft list tables >/dev/null || skip "this kernel has no nftables"
begin_machines
open_terminal
site=(alpha beta gamma)

roles() {
    raftctl members list | cut -f 2 | sed -E 's/leader|follower/voter/' | xargs
}

# has_roles SITE-ROLE DELTA-ROLE
has_roles() {
    eventually "each member at the first site is a $1, and delta is a $2" 20 prints "$1 $1 $2 $1" roles
}

lag_of_standby() {
    local host
    for host in "${site[@]}"; do raftctl metrics "$host"; done | sed -n 's/^raftd_member_lag{.*"delta".*} //p'
}

cluster_of() { # HOST
    raftcurl -sf "https://$1:4001/cluster/identity" | grep -oP '"cluster":\K[0-9]+'
}

reports_old_cluster() {
    raftctl status -json | grep -q other_cluster
}

as_app() {
    env -u RAFTCTL_CERT raftctl -token-file app.token "$@"
}

# as_unfenced_app ARGUMENT...: a client on a machine of the first site.
as_unfenced_app() {
    nsenter --net=/run/netns/alpha env -u RAFTCTL_CERT raftctl -token-file app.token "$@"
}

cannot_write_to_site() { # CLIENT
    local host
    for host in "${site[@]}"; do
        "$1" -timeout 1s -servers "$host" put app/split yes
        [ $? = 3 ] || return
    done
}

lose_site() {
    local host
    for host in "${site[@]}"; do
        ip link set "to-$host" down
        kill -KILL "$(<"$machines/$host/run/raftd.pid")"
        eventually "$host has lost power" 10 [ ! -e "$machines/$host/run/raftd.pid" ]
    done
}

boot_site() {
    local host
    for host in "${site[@]}"; do
        ip link set "to-$host" up
        check "$host boots and starts its service" ssh "root@$host" systemctl start raftd
    done
}

all_are_in_cluster() { # ID
    local host
    eventually "four voters are ready" 30 has_ready_voters 4
    for host in "${site[@]}" delta; do
        equals "$host is in the standby's new cluster" "$1" "$(cluster_of "$host")"
        eventually "$host has the write from after the failover" 10 prints new as_app -servers "$host" get app/after
    done
}

in_archive() { # RAFTCTL-ARGUMENT...
    raftctl "$@" -archive "$machines/epsilon/var/lib/raftd-archive"
}

archive_has() { # KEY
    pause 0.5
    rm -f archived.dump
    in_archive backup archived.dump -cluster "$(cluster_of delta)" >/dev/null 2>&1 &&
        raftctl get -from archived.dump "$1" >/dev/null 2>&1
}

# is_archived KEY: writes the key, which must reach the archive of delta's cluster.
is_archived() {
    eventually "$1 is written" 20 as_app -servers delta put "$1" yes
    eventually "the archiver records it" 60 archive_has "$1"
}

start_archiver_by_hand() {
    raftctl init client archive admin >client.out
    type_printed client.out
    save_example archive.env
    tar -c raftd*.deb | ssh root@epsilon 'tar -x && apt-get install -y ./raftd*.deb' &&
        tar --owner=root --group=raftd --mode=g+rX -c archive.env -C raftd-cluster archive |
        ssh root@epsilon 'tar -C /etc/raftd -xm && systemctl enable --now raftd-archive'
}

# ---- set-up ----

# The administrator's fence must not filter what only crosses the test's bridges.
bridge_filter=/proc/sys/net/bridge/bridge-nf-call-iptables
[ ! -e $bridge_filter ] || echo 0 >$bridge_filter
make_region 100 || abort "the second region is connected"
set_up_cluster
type_example roll 's/can-stop/& -with-pause/' # after a failover, delta is the only voter
type_example send_options
type_example timeouts
type_example client-token
type_example standby-add
echo "$typed" >add.out
type_printed add.out
has_roles voter learner
connect_time=$(raftcurl -s -o /dev/null -w '%{time_connect}' https://delta:4001/livez)
check "a round trip to the standby takes at least 100 ms" awk "BEGIN { exit $connect_time < 0.1 }"

check "an archiver starts, with only the first site's addresses" start_archiver_by_hand
type_example standby-archiver
is_archived app/first

# ---- the standby loses its disk ----

type_example replace s/gamma/delta/g
has_roles voter learner

# ---- a planned switchover, under load ----

first_cluster=$(cluster_of alpha)
begin_load
type_example standby-switch
has_roles learner voter
lose_site
eventually "delta accepts a write without the first site" 10 as_app -servers delta put app/moved yes
is_archived app/switched
lacks "without a gap" gap in_archive backup -list
boot_site
type_example standby-switch-back
has_roles voter learner
end_load
eventually "alpha has the write that delta accepted alone" 10 prints yes as_app -servers alpha get app/moved
equals "the switchovers keep the cluster ID" "$first_cluster" "$(cluster_of delta)"

# ---- the link fails, and then the site ----

check "the archiver has only the first site's addresses, as without a switchover" archive_from alpha,beta,gamma
eventually "the standby has no lag" 20 prints 0 lag_of_standby
ip link set far down
eventually "the voters accept a write without the standby" 10 as_app put app/missing acknowledged
matches "the metric shows the lag" '^[1-9]' "$(lag_of_standby)"
type_example standby-lag
matches "the status shows the lag" 'delta:4001[ -]+[1-9]' "$typed"
lose_site
ip link set far up

type_example standby-fence
type_example standby-failover
new_cluster=$(cluster_of delta)
check "the standby has a new cluster ID" [ "$new_cluster" != "$first_cluster" ]
check "the standby has the writes from before the link failed" has_acked_keys
equals "the write from after the link failed is missing" 1 "$(as_app get app/missing 2>/dev/null || echo $?)"
check "a stored user's token is still valid" as_app put app/after new
equals "a client without credentials is still rejected" 2 \
    "$(env -u RAFTCTL_CERT raftctl get app/after 2>/dev/null || echo $?)"

# ---- the site returns with its data, and its services start ----

boot_site
eventually "the old cluster serves a client without the fence, as the manual warns" 30 \
    prints acknowledged as_unfenced_app -servers alpha get app/missing
check "a fenced client cannot write to the old cluster" cannot_write_to_site as_app
check "a fenced client that still lists the old site writes" as_app -servers alpha,beta,gamma,delta put app/listed yes
eventually "its write is in the new cluster" 10 prints yes as_app -servers delta get app/listed
check "delta restarts while the old cluster runs" roll 'systemctl restart raftd' delta
check "the archiver restarts too" ssh root@epsilon systemctl restart raftd-archive
is_archived app/returned
eventually "delta reports the old cluster" 30 reports_old_cluster
check "delta still accepts writes" as_app put app/meanwhile yes
type_example standby-stop-old
check "now no client can write to the old cluster" cannot_write_to_site as_unfenced_app
type_example standby-compare
matches "the comparison shows the missing write" 'app/missing.*acknowledged' "$typed"
greps_nothing "the old cluster has accepted no write since its return" app/split <<<"$typed"
type_example standby-unfence
type_example standby-rejoin
all_are_in_cluster "$new_cluster"
check "the archiver knows both sites again" grep -q '^RAFTCTL_SERVERS=.*alpha.*delta' "$machines/epsilon/etc/raftd/archive.env"
is_archived app/rejoined
type_example standby-switch-back
has_roles voter learner

# ---- the site returns with empty disks, and at first cannot reach the standby ----

lose_site
type_example standby-failover
new_cluster=$(cluster_of delta)
for host in "${site[@]}"; do
    ssh "root@$host" 'find /var/lib/raftd -mindepth 1 -delete; echo RAFTD_JOIN_TIMEOUT=10m >>/etc/default/raftd'
done
ip link set far down
boot_site
eventually "alpha waits for delta instead of forming a cluster" 30 \
    grep -q 'waiting for all members.*missing="[^"]*delta' node.alpha.log
ip link set far up
all_are_in_cluster "$new_cluster"
type_example standby-switch-back
has_roles voter learner

# ---- the site never returns ----

lose_site
type_example standby-failover
raftctl init remove "${site[@]}" >remove.out
type_printed remove.out
check "delta restarts as the only listed member" roll 'systemctl restart raftd' delta
raftctl init add epsilon >add.out
type_printed add.out
eventually "a new machine in the second region becomes a voter" 30 has_ready_voters 2
finish_machines

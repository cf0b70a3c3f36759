#!/usr/bin/env bash
# The Debian packages under systemd, on three machines: installation and removal, the manual's
# set-up with the last release, its upgrade, both units in their sandbox, a reboot, a power cut, and
# a recovery from the bucket.
# shellcheck disable=SC2016 # the machines' shells expand these
. "$(dirname "$0")/lib.sh"
. "$top/tests/e2e/cmd/lib.sh"
PATH=$top/scripts/offsite:$programs/conda/minio-server/bin:$programs/conda/rclone/bin:$PATH
begin_emulation
hosts=(alpha beta gamma)

build_packages
first_packages=("$package" "$client")
if has_release "$last_release"; then
    build_released_packages "$last_release" || abort "the packages of $last_release are built"
    first_packages=("$build/released/$last_release"/raftd*.deb)
else
    skip_part "the git history has no release $last_release, so the upgrade only reinstalls"
fi
for host in "${hosts[@]}"; do power_on "$host" 1024 1; done
await_boot "${hosts[@]}"

# install_on HOST PACKAGE...: a question of dpkg would fail, since there is no input.
install_on() {
    local file
    for file in "${@:2}"; do on "$1" "cat >/tmp/${file##*/}" <"$file" || return; done
    on "$1" 'apt-get install -qy --reinstall --allow-downgrades /tmp/*.deb && rm /tmp/*.deb' </dev/null
}

property() { # HOST UNIT NAME
    on "$1" systemctl show --value --property "$3" "$2"
}

# runs_installed_program HOST: the kernel adds " (deleted)" to the path of a replaced program.
runs_installed_program() {
    [ "$(on "$1" 'readlink /proc/$(systemctl show --value --property MainPID raftd)/exe')" = /usr/bin/raftd ]
}

has_versions() { # VERSION...
    pause 0.2
    [ "$(raftctl status | awk '$1 ~ /^(alpha|beta|gamma)$/' | sort | grep -oP ':4001 +\K\S+' | xargs)" = "$*" ]
}

# ---- one machine, configured by hand ----

check "the packages are installed" install_on alpha "$package" "$client"
equals "the directories belong to the service" "raftd 700 raftd 700" \
    "$(on alpha "stat -c '%U %a' /var/lib/raftd /var/backups/raftd" | xargs)"
equals "and so does that of the audit log" raftd "$(on alpha stat -c %U /var/log/raftd)"
equals "the services are neither enabled nor started" "disabled disabled inactive inactive" \
    "$(on alpha 'systemctl is-enabled raftd raftd-archive; systemctl is-active raftd raftd-archive' | xargs)"

# The comment in /etc/default/raftd has this command.
check_line=$(sed -n '/^# *cat /,/-check/s/^#//p' "$top/scripts/debian/raftd.default")
check_start() {
    on alpha "$check_line" 2>&1
}
printf '%s\n' RAFTD_HOST=alpha RAFTD_CLUSTER=alpha,beta,gamma RAFTD_TRUSTED_NETWORK=1 |
    on alpha 'cat >>/etc/default/raftd'
matches "raftd -check says what a start does" 'a start forms the cluster alpha' "$(check_start)"
on alpha 'echo export RAFTD_NAME=a >>/etc/default/raftd'
matches "and refuses a line that systemd ignores" 'ignores a line with "export"' "$(check_start)"
prints_nothing "and leaves nothing behind" on alpha ls -A /var/lib/raftd

on alpha "sed -i '\$c RAFTD_HEARTBEAT=wrong' /etc/default/raftd"
check "a wrong option fails the start" fails on alpha systemctl start raftd
equals "and systemd does not try again" failed "$(property alpha raftd SubState)"
on alpha "sed -i '\$d' /etc/default/raftd"
check "the service is ready before the other members are there" on alpha systemctl start raftd
check "the journal has the priorities of its lines" on alpha journalctl -q -u raftd -p info..info --grep Listening
matches "raftd -check names the process that runs" "is in use by another process" "$(check_start)"

check "the package is removed" on alpha apt-get remove -qy raftd
lacks "which stops the service" raftd on alpha ps -e
check "the program is gone" on alpha test ! -e /usr/bin/raftd
check "its options stay" on alpha grep -q ^RAFTD_CLUSTER /etc/default/raftd
check "it is purged" on alpha apt-get purge -qy raftd
check "its options are gone" on alpha test ! -e /etc/default/raftd
check "the data stay" on alpha test -e /var/lib/raftd/raftd
matches "the client works without it" sha256: "$(on alpha raftctl token web)"
check "the client is purged" on alpha apt-get purge -qy raftd-client
check "and gone" on alpha test ! -e /usr/bin/raftctl
on alpha rm -r /var/lib/raftd

# ---- the manual's set-up, and an upgrade under load ----

cp "${first_packages[@]}" .
type_example setup
await_cluster "three voters are ready"
first_version=$(dpkg-deb -f "${first_packages[0]}" Version | cut -d + -f 1)
eventually "they run $first_version" 10 has_versions "$first_version"{,,}
begin_load

# A member can return only before the format upgrade, which follows that of the last member.
check "gamma tries the new packages" install_on gamma "$package" "$client"
eventually "and runs them beside the others" 30 has_versions "$first_version" "$first_version" "$version"
check "it returns to the first packages" install_on gamma "${first_packages[@]}"
eventually "and runs those" 30 has_versions "$first_version"{,,}
await_cluster "all are ready for the upgrade"

cp "$package" . # beside the earlier package, which the upgrade must not choose
type_example roll
type_example upgrade
eventually "all members run $version" 10 has_versions "$version"{,,}
for host in "${hosts[@]}"; do
    check "the package has restarted the service on $host" runs_installed_program "$host"
done
lacks "dpkg's conffile is unchanged" /etc/ on alpha dpkg --verify raftd

check "gamma gets both new packages" install_on gamma "$package" "$client"
check "and gets them again, without a question" install_on gamma "$package" "$client"
check "which has restarted the service" runs_installed_program gamma
await_cluster "all are ready"
check "the service stops" on alpha 'systemctl log-level debug && systemctl stop raftd && systemctl log-level info'
eventually "after it has said so" 10 on alpha "journalctl -q --grep 'raftd.service:.*STOPPING=1'"
equals "with status 0" "success 0" "$(property alpha raftd Result) $(property alpha raftd ExecMainStatus)"
matches "raftd -check reads the files of raftctl init" 'a start goes on as member alpha' "$(check_start)"
check "it starts again" on alpha systemctl start raftd
await_cluster "and its member is back"

# ---- systemd ----

is_in_sandbox() { # HOST UNIT
    local status
    status=$(on "$1" cat "/proc/$(property "$1" "$2" MainPID)/status") &&
        [[ $status == *$'CapBnd:\t0000000000000000'*$'NoNewPrivs:\t1\nSeccomp:\t2'* ]]
}

shows_leader() {
    local host
    for host in "${hosts[@]}"; do property "$host" raftd StatusText; done | grep -qx 'leader in term [0-9]*'
}

type_example look
matches "the journal has the member's lines" 'alpha raftd\[[0-9]+\]: ' "$typed"
check "the member runs in its sandbox" is_in_sandbox alpha raftd
eventually "systemctl status names the leader" 10 shows_leader
check "the service is reloaded" on beta systemctl reload raftd
eventually "and reads its files again" 10 grep -q 'read again' node.beta.log
on beta systemctl kill --signal KILL raftd
eventually "systemd restarts a killed member" 10 prints 1 property beta raftd NRestarts
await_cluster "which is ready again"

boot_id=$(on gamma cat /proc/sys/kernel/random/boot_id)
type_example reboot 's/ beta alpha//'
hang_up gamma
check "gamma has rebooted, and started its service" on gamma "[ \$(cat /proc/sys/kernel/random/boot_id) != $boot_id ]"

# ---- the archiver on gamma, and copies off site from both units ----

# give HOST FILE: to /etc/raftd, for the service's group.
give() {
    tar --owner=root --group=raftd --mode=u=rwX,g=rX,o= -c "$2" | on "$1" 'tar -C /etc/raftd -xm && sync -f /etc/raftd'
}

set_up_archiver_by_hand() {
    local file
    raftctl init client archive admin >client.out
    type_printed client.out
    save_example archive.env
    cp -r raftd-cluster/archive .
    for file in archive archive.env; do check "gamma gets $file" give gamma $file; done
    check "the archiver starts" on gamma systemctl enable --now raftd-archive
}

# type_its_output: of raftctl init offsite. One command restarts all members.
type_its_output() {
    printf '%s\n' "$typed" >offsite.out
    equals "two more commands are printed" 2 "$(count_printed offsite.out)"
    matches "the last one is the check" " raftd-offsite check$" "$(grep '^    ' offsite.out | tail -n 1)"
    type_printed offsite.out
}

bucket_has() { # PATTERN
    pause 1
    compgen -G "objects/backups/raftd/$1.zst.age" >/dev/null
}

cluster_id() {
    raftcurl -sf https://alpha:4001/cluster/identity | grep -oP '"cluster":\K[0-9]+'
}

members_upload() {
    local host
    cluster=$(wait_for "$patience" cluster_id)
    for host in "${hosts[@]}"; do eventually "$host uploads a backup" 20 bucket_has "raftd-*-c$cluster-*-$host.dump"; done
}

archiver_uploads() {
    eventually "the archiver uploads a base backup" 20 bucket_has "2*-c$cluster-*.dump"
}

# As in the manual, both packages are in the current directory, and none is in a machine's.
cp "$client" .
for host in "${hosts[@]}"; do on "$host" 'rm -f raftd*.deb'; done
type_example send_options
type_example audit-on 's/ && roll.*//'
if command -v minio >/dev/null && command -v rclone >/dev/null && command -v age >/dev/null; then
    start_bucket
    type_example offsite-init s/epsilon/gamma/
    type_its_output
    members_upload
    archiver_uploads
    lacks "no member has the private key" AGE-SECRET-KEY on gamma 'cat /etc/raftd/* /etc/raftd/archive/* 2>/dev/null; true'
else
    skip_part "MinIO, rclone or age is missing, so nothing is uploaded"
    set_up_archiver_by_hand
fi
require "the archiver takes a base backup" 20 on gamma 'sleep 1; ls /var/lib/raftd-archive | grep -q dump$'
check "in its sandbox" is_in_sandbox gamma raftd-archive
eventually "it checks that base backup" 20 on gamma 'sleep 1; journalctl -u raftd-archive | grep -q "is intact"'
lacks "at a low priority" 'cannot lower' on gamma journalctl -u raftd-archive
check "another user can read its metrics" ssh operator@gamma grep -q ^raftd_archive_ /var/lib/raftd-archive/archive.prom

# ---- a power cut ----

archive_has_key() { # KEY
    pause 1
    on gamma "rm -f now.dump && raftctl backup -archive /var/lib/raftd-archive now.dump && raftctl get -from now.dump $1"
}

# The power fails directly after the commands of raftctl init have replaced a file on each machine.
type_example renew
echo "$typed" >renew.out
eventually "the client is writing" 10 more_acked_than "$(acked)"
type_printed renew.out
kill -STOP "${emulators[@]}"
for host in "${hosts[@]}"; do cut_power "$host"; done
for host in "${hosts[@]}"; do power_on "$host" 1024 1; done
await_boot "${hosts[@]}"
await_cluster "the cluster returns by itself"
end_load
eventually "the archiver continues" 20 archive_has_key "$(tail -n 1 acked.load)"
lacks "without a gap" gap on gamma raftctl backup -archive /var/lib/raftd-archive -list

# ---- the loss of every machine ----

replace_machines() {
    local host
    for host in "${hosts[@]}"; do
        cut_power "$host"
        rm "$dir/$host.disk"
        ip link delete "to-$host"
        power_on "$host" 1024 1
    done
    await_boot "${hosts[@]}"
}

path_has() { # HOST PATTERN
    on "$1" "sleep 1; ls /mnt/*/$2.zst.age" >/dev/null 2>&1
}

if [ -d objects ]; then
    check "a last backup is uploaded" raftctl backup -now
    lost_cluster=$cluster
    replace_machines
    type_example offsite-fetch
    type_example offsite-rebuild
    await_cluster "the recovered cluster is ready"
    check "it has all acknowledged writes" has_acked_keys
    members_upload
    differs "they are those of the new cluster" "$lost_cluster" "$cluster"
    eventually "a key is written" 10 raftctl put shape round
    eventually "the audit log has it" 10 on beta 'sleep 1; grep -q shape /var/log/raftd/audit.log'
    type_example offsite-again
    type_its_output
    archiver_uploads

    # A path needs a drop-in file for each unit. This machine cannot read it, so there is no check.
    for host in "${hosts[@]}"; do on "$host" "install -d -o raftd '/mnt/100% \"off\" site'"; done
    raftctl init offsite '/mnt/100% "off" site' | sed '/raftd-offsite check/d' >path.out
    type_printed path.out
    eventually "a member writes to a path outside its sandbox" 20 path_has alpha 'raftd-*.dump'
    eventually "and so does the archiver" 20 path_has gamma '2*.dump'
fi

check "the package is removed" on gamma apt-get remove -qy raftd
lacks "which stops both services" raft on gamma ps -e
finish

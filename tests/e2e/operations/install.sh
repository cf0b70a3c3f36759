#!/usr/bin/env bash
# A secured cluster on machines that get raftd from "make install" instead of the packages.
. "$(dirname "$0")/machines.sh"
. "$(dirname "$0")/lib.sh"
begin_machines

make_on() ( # MACHINE TARGET
    umask 077
    MAKEFLAGS='' make -s -C "$build" prefix=/usr/local DESTDIR="$machines/$1" "$2" >/dev/null
)

installed_files() {
    find "$machines/alpha/usr/local" ! -type d "$@"
}

for host in alpha beta gamma; do
    check "make install on $host" make_on $host install
    check "the user and the directories are created" ssh root@$host "set -e; $(example install)"
done
prints_nothing "everyone can read the files" installed_files ! -perm -444
prints_nothing "systemd accepts the unit" ssh root@alpha 'systemd-analyze --man=no verify raftd.service 2>&1'

type_example setup '/\.deb/d'
await_cluster "three voters are ready"
eventually "the cluster accepts a write" 20 raftctl put k v

check "the service stops" ssh root@alpha systemctl stop raftd
check "make uninstall" make_on alpha uninstall
prints_nothing "removes every file" installed_files
finish_machines

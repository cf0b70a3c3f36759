#!/usr/bin/env bash
# The Debian package on three machines, each of them a scratch root: it is installed, started as its
# unit says, upgraded from the released commit if git has that, removed and purged. Three more
# machines get it by the commands of raftctl init.
. "$(dirname "$0")/../operations/machines.sh"
begin_machines
service=/lib/systemd/system/raftd.service

# ---- packages, which stay in the build tree for the next run ----

# is_current FILE: whether it is newer than all its sources.
is_current() {
    [ -e "$1" ] && [ -z "$(cd "$top" && find src man README LICENSE Makefile.am configure.ac scripts/debian \
        scripts/completion scripts/package.sh -newer "$1" -print -quit)" ]
}

# package_release FILE: it has the program of the release, and all else from the current package.
package_release() (
    mkdir "$dir/package" && cd "$dir/package" && dpkg-deb -R "$package" . &&
        cp "$build/released/$last_release/raftd" usr/bin/raftd &&
        sed -i "s/^Version:.*/Version: $last_release/" DEBIAN/control &&
        dpkg-deb --root-owner-group -b . "$1" >/dev/null
)

command -v dh >/dev/null || skip "debhelper is not installed"
command -v flit >/dev/null || skip "flit is not installed"
command -v patchelf >/dev/null || skip "patchelf is not installed"
package=$(echo "$build"/raftd_*.deb)
if ! is_current "$package"; then
    check "the package is built" env RAFTD_NO_INSTALL=1 RAFTD_BUILD="$build" "$top/scripts/package.sh"
    package=$(echo "$build"/raftd_*.deb)
fi
[ -e "$package" ] || finish
client=${package%/*}/raftd-client_${package##*/raftd_}
first=$package
if ! has_release "$last_release"; then
    skip_part "the history of git has no release $last_release here: no upgrade from it"
else
    first=$dir/released.deb
    build_release "$last_release"
    check "the release is packaged" package_release "$first"
fi
echo "# packages are there after $SECONDS s"
if command -v lintian >/dev/null; then
    check "lintian finds no error" lintian --allow-root --fail-on error "$package"
    check "nor a warning in the client" lintian --allow-root --fail-on error,warning "$client"
else
    skip_part "lintian is not installed"
fi
equals "the server does not need libcurl" "" "$(dpkg-deb -f "$package" Depends | grep curl)"
equals "the client needs nothing of the server" "" "$(dpkg-deb -f "$client" Depends | grep -E 'raftd|lmdb|civetweb')"

# ---- machines 1 to 3, which are in the network of the test ----

# on N COMMAND...: runs it on that machine, as root.
on() {
    local n=$1
    shift
    chroot "$machines/$n" /usr/bin/env -i PATH=/usr/sbin:/usr/bin:/sbin:/bin \
        DEBIAN_FRONTEND=noninteractive "$@"
}

# install_on N PACKAGE: without triggers, for that of man-db reads all pages of the machine.
install_on() {
    cp "$2" "$machines/$1/run/raftd.deb"
    on "$1" dpkg --no-triggers -i /run/raftd.deb >"$dir/dpkg.log" 2>&1 ||
        { cat "$dir/dpkg.log" && return 1; }
}

# unit N NAME: the value of that line in the unit on machine N.
unit() {
    sed -n "s/^$2=-\?//p" "$machines/$1$service"
}

# launch N: starts the service as systemd would, with stderr as the journal.
launch() {
    local n=$1 log=$dir/node.$1.log variables journal
    : >>"$log"
    journal=$(stat -c %d:%i "$log")
    mapfile -t variables < <(
        unit "$n" Environment
        unit "$n" EnvironmentFile | on "$n" xargs grep -hs '^[A-Z]'
    )
    # shellcheck disable=SC2046 # the command is a list of words
    env -i PATH=/usr/sbin:/usr/bin:/sbin:/bin "${variables[@]}" \
        NOTIFY_SOCKET=/run/notify JOURNAL_STREAM="$journal" \
        chroot --userspec="$(unit "$n" User)" "$machines/$n" $(unit "$n" ExecStart) \
        >>"$log" 2>&1 </dev/null &
    pids[$n]=$!
}

# The service manager's end of NOTIFY_SOCKET on all machines; notified.N has the messages.
listen() {
    python3 - "$machines" "$dir" <<'EOF' &
import os
import select
import socket
import sys

sockets = {}
for n in "123":
    s = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
    path = "%s/%s/run/notify" % (sys.argv[1], n)
    s.bind(path)
    os.chmod(path, 0o666)
    sockets[s] = open("%s/notified.%s" % (sys.argv[2], n), "a", buffering=1)
while True:
    for s in select.select(list(sockets), [], [])[0]:
        sockets[s].write(s.recv(4096).decode() + "\n")
EOF
    helpers+=($!)
    wait_for "$patience" [ -e "$dir/notified.3" ]
}

# was_told N LINE
was_told() {
    grep -qx -- "$2" "$dir/notified.$1"
}

# configure N: sets the options in /etc/default/raftd.
configure() {
    cat >>"$machines/$1/etc/default/raftd" <<EOF
RAFTD_PORT=$(port "$1")
RAFTD_PEER_PORT=$(peer_port "$1")
RAFTD_CLUSTER=localhost:$(port 1),localhost:$(port 2),localhost:$(port 3)
EOF
}

for n in 1 2 3; do
    make_root $n || abort "a scratch root is made"
    check "the package is installed on machine $n" install_on $n "$first"
    configure $n
done
listen
equals "the data directory belongs to the service" "raftd 700" "$(on 1 stat -c '%U %a' /var/lib/raftd)"
equals "and so does the directory for backups" "raftd 700" "$(on 1 stat -c '%U %a' /var/backups/raftd)"
wants=$machines/1/etc/systemd/system/multi-user.target.wants
check "the service is not enabled" [ ! -e "$wants/raftd.service" ]

# ---- from the release ----

if [ "$first" != "$package" ]; then
    for n in 1 2 3; do launch $n; done
    eventually "the released members form a cluster" 20 has_voters "$(port 1)" 3
    check "and take a write" write_until old before 1 2 3
    for n in 1 2 3; do
        check "machine $n is upgraded" install_on $n "$package"
        stop $n
        launch $n
        eventually "its member is back" 20 ready $n
    done
    check "what was written is there" test_value 3 old before
    for n in 1 2 3; do
        stop $n
        equals "member $n stops in an orderly way" 0 "$exit_status"
        rm -r "${machines:?}/$n"/var/lib/raftd/*
        : >"$dir/notified.$n"
    done
    rm "$dir"/node.[123].log
fi

# ---- a new cluster ----

# The comment in /etc/default/raftd has this command.
check_line=$(sed -n '/^# *cat /,/-check/s/^#//p' "$machines/1/etc/default/raftd")
check_start() {
    on 1 sh -c "$check_line" 2>&1
}
matches "raftd -check says what a start does" 'a start forms the cluster localhost:' "$(check_start)"
echo 'export RAFTD_NAME=a' >>"$machines/1/etc/default/raftd"
matches "and refuses a line that systemd ignores" 'ignores a line with "export"' "$(check_start)"
sed -i '$d' "$machines/1/etc/default/raftd"
equals "and leaves nothing behind" "" "$(ls -A "$machines/1/var/lib/raftd")"
launch 1
eventually "a service is ready before the others are there" 10 was_told 1 READY=1
check "which have not been started" [ ! -s "$dir/notified.2" ]
matches "its log lines have priorities" '^<6>' "$(cat "$dir/node.1.log")"
launch 2
launch 3
eventually "all three form the cluster" 20 has_voters "$(port 1)" 3
check "a write is taken" write_until new after 1 2 3
for n in 1 2 3; do eventually "member $n has it" 10 test_value $n new after; done
check "the client is installed" install_on 1 "$client"
equals "and reads" after "$(on 1 raftctl -servers "localhost:$(port 2)" -timeout "$patience" get new)"
for file in man/man1/raftctl.1.gz bash-completion/completions/raftctl zsh/vendor-completions/_raftctl; do
    matches "it has $file" "/usr/share/$file" "$(dpkg-deb -c "$client")"
done
eventually "a leader says so" 10 grep -qx 'STATUS=leader in term [0-9]*' "$dir"/notified.[123]
matches "raftd -check names the process that runs" "is in use by another process" "$(check_start)"
for n in 1 2 3; do
    stop $n
    equals "member $n stops in an orderly way" 0 "$exit_status"
    check "after it has said so" was_told $n STOPPING=1
done
matches "raftd -check knows the member" 'a start goes on as member' "$(check_start)"

# ---- removed, purged ----

check "the package is removed" on 1 dpkg --no-triggers -r raftd
check "the program is gone" [ ! -e "$machines/1/usr/bin/raftd" ]
check "its options stay" grep -q ^RAFTD_CLUSTER "$machines/1/etc/default/raftd"
check "it is purged" on 1 dpkg --no-triggers -P raftd
check "its options are gone" [ ! -e "$machines/1/etc/default/raftd" ]
check "the data stay" [ -e "$machines/1/var/lib/raftd/raftd" ]
matches "the client works without it" sha256: "$(on 1 raftctl token web)"
check "the client is purged" on 1 dpkg --no-triggers -P raftd-client
check "and gone" [ ! -e "$machines/1/usr/bin/raftctl" ]

# ---- a secured cluster ----

cp "$package" "$client" .
set_up_cluster alpha beta gamma
eventually "it takes a write" 20 raftctl put k v
equals "dpkg's conffile is unchanged" "" "$(ssh root@alpha dpkg --verify raftd | grep /etc/)"
check "the package is installed again without a question" ssh root@alpha 'dpkg --no-triggers -i raftd_*.deb' </dev/null
check "the service stops" ssh root@alpha systemctl stop raftd
matches "raftd -check reads the files of raftctl init" 'a start goes on as member alpha' \
    "$(ssh root@alpha sh <<<"$check_line" 2>&1)"
check "it starts again" ssh root@alpha systemctl start raftd
eventually "and its member is back" 30 has_ready_voters 3
finish_machines

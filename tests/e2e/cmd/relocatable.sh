#!/usr/bin/env bash
# The binary tarball runs without root, in a path with a space, on a system that has only glibc.
#
#   relocatable.sh [TARBALL]     by default, it packs the programs of the build tree
. "$(dirname "$0")/../lib.sh"
need_mounts
command -v dpkg-query >/dev/null || skip "this is not a Debian system"
command -v patchelf >/dev/null || skip "patchelf is not installed"
begin 3
tarball=$(realpath "${1:-$dir/raftd.tar}")
root=$dir/root
home="/home/a user"
bin="$home/raftd here/bin"
unpacked=$root${bin%/bin}
nobody=65534

pack() {
    make -s -C "$build" install prefix=/usr DESTDIR="$dir/installed" >/dev/null &&
        "$top/scripts/build/make-relocatable.sh" "$dir/packed" "$dir/installed/usr" &&
        tar -C "$dir" -cf "$tarball" packed
}

make_system() {
    mkdir -p "$root"/{dev,etc,proc} "$unpacked" &&
        dpkg-query --listfiles "libc6:$(dpkg --print-architecture)" | grep '\.so\.[0-9]*$' |
        xargs cp --dereference --parents -t "$root" /usr/bin/env &&
        ldd /usr/bin/env | grep -oP '^\s*\K/\S+' | xargs cp --dereference --parents -t "$root" &&
        echo "127.0.0.1 localhost" >"$root/etc/hosts" &&
        touch "$root/dev/null" && mount --bind /dev/null "$root/dev/null" &&
        mount -t proc -o ro proc "$root/proc"
}

# The prefix of a command on that system; a working directory must follow.
as_user_in=(chroot "--userspec=$nobody:$nobody" "$root" /usr/bin/env -i -C)

as_user() {
    "${as_user_in[@]}" "$home" "$@"
}

# launch N DIRECTORY COMMAND...
launch() {
    "${as_user_in[@]}" "${@:2}" >"$dir/node.$1.log" 2>&1 </dev/null &
    pids[$1]=$!
}

# ctl ARGUMENT...: raftctl with the administrator's environment.
ctl() {
    local variables
    mapfile -t variables < <(cd "$root$home" && bash -c '. raftd-cluster/admin/env && env' | grep ^RAFTCTL_)
    as_user "${variables[@]/"$root"/}" "$bin/raftctl" "$@" -timeout "$patience"
}

umask 022
[ $# -gt 0 ] || pack || abort "the programs are packed"
make_system || abort "a system with only glibc is made"
tar -C "$unpacked" --strip-components=1 -xf "$tarball" || abort "the tarball is unpacked"
chown $nobody "$root$home"

prints_nothing "the tarball has no part of glibc" find "$unpacked" -name 'libc.so*' -o -name 'ld-*' -o -name 'libresolv*'
equals "the tarball has every manual page" "$(find "$top/man" -name '*.[178]' -printf '%f\n' | sort)" \
    "$(find "$unpacked/share/man" -type f -printf '%f\n' | sed 's/\.gz$//' | sort)"
mapfile -t libraries < <(find "$unpacked/lib" -type f -printf '*/%f\n')
for package in $(dpkg-query --search "${libraries[@]}" | grep -oP "^[^:]+(?=:$(dpkg --print-architecture):)" | sort -u); do
    check "the tarball has the licence of $package" cmp "/usr/share/doc/$package/copyright" "$unpacked/licences/$package"
    # shellcheck disable=SC2016 # fields of dpkg-query
    check "and names its exact source package" grep -qxF \
        "$(dpkg-query --show --showformat '${source:Package}=${source:Version}' "$package:$(dpkg --print-architecture)")" \
        "$unpacked/licences/SOURCES"
done
matches "the README states the glibc, and that there are no updates" 'glibc 2\.[0-9]+ or later.*get no updates' \
    "$(<"$unpacked/README")"
if [ "$(. /etc/os-release && echo "$ID $VERSION_ID")" = 'debian 12' ]; then
    needed=$(grep -oP 'glibc \K2\.[0-9]+' "$unpacked/README" | paste -s -d ' ')
    for document in README man/raftd-operations.7; do
        matches "$document names the same versions of glibc" "glibc ${needed% *}.*libcrypt\.so\.1.*glibc ${needed#* }" \
            "$(<"$top/$document")"
    done
fi
matches "raftd prefers a system's libcrypt, which suits its glibc" 'libcrypt\.so\.1 => /lib' "$(ldd "$unpacked/bin/raftd")"
cp "$unpacked/bin/raftd" "$root$home/copy"
matches "a copy of raftd finds no libraries on the system" 'error while loading shared' "$(as_user ./copy -version 2>&1)"

# ---- a cluster with TLS ----

members=("localhost:$(port 1)" "localhost:$(port 2)" "localhost:$(port 3)")
check "raftctl prepares a cluster" as_user "$bin/raftctl" init "${members[@]}"
for n in 1 2 3; do
    launch $n "$home/raftd-cluster/localhost-$(port $n)" "$bin/raftd" -env-file raftd.env -peer-port "$(peer_port $n)" \
        -election-timeout "$RAFTD_ELECTION_TIMEOUT"
done
ctl ready "${members[@]}" || abort "all three members become ready"
check "the members do not run as root" grep -qP "^Uid:\t$nobody\t" "/proc/${pids[1]}/status"
check "the cluster accepts a write" ctl put colour blue
for n in 1 2 3; do
    equals "member $n returns the value over TLS" blue "$(ctl get colour -servers "https://localhost:$(port $n)")"
done

# ---- as etcd ----

ln -s "$bin/raftd" "$root$home/etcd"
url=http://127.0.0.1:$(port 4)
launch 4 "$home" "PATH=$home" etcd --data-dir "etcd data" --listen-client-urls "$url" --advertise-client-urls "$url" \
    --listen-peer-urls "http://127.0.0.1:$(peer_port 4)" --initial-advertise-peer-urls "http://127.0.0.1:$(peer_port 4)"
eventually "a link named etcd starts a member with etcd's flags" 10 ready 4
answers POST 4 /v3/kv/put 200 -d '{"key":"YQ==","value":"Yg=="}'
http POST 4 /v3/kv/range -d '{"key":"YQ=="}'
matches "etcd's API returns the value" '"value":"Yg=="' "$body"
http POST 4 /v3/auth/user/add -d '{"name":"app","password":"secret"}'
equals "the tarball's libcrypt hashes a password" 200 "$status"
finish

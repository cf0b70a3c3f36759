#!/usr/bin/env bash
# The Containerfile, built by buildah as raftd-containers(7) builds it with docker. No registry is
# asked, so the image gcc:16 is replaced by the root in RAFTD_TEST_BASE, or by a Debian 13 that
# debootstrap makes from this machine's archive. That has no GCC 16, and gets clang 22 instead.
# It takes some minutes.
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/lib.sh"
need_programs buildah debootstrap
need_mounts
begin 6
export BUILDAH_ISOLATION=chroot BUILDAH_FORMAT=docker

buildah() {
    command buildah --root "$dir/storage" --runroot "$dir/run" --storage-driver vfs "$@"
}

docker() { # build OPTION...
    buildah build --pull-never "${@:2}"
}

inside() {
    buildah run --volume "$dir/data:/var/lib/raftd" --env RAFTD_PORT="$(port 1)" \
        --env RAFTD_PEER_PORT="$(peer_port 1)" --env RAFTCTL_SERVERS="localhost:$(port 1)" member -- "$@"
}

setting() { # TEMPLATE
    buildah inspect --type image --format "$1" "$image"
}

base_root=${RAFTD_TEST_BASE:-$dir/base}
if [ ! -e "$base_root" ]; then
    # shellcheck disable=SC2016 # a field of apt
    archive=$(apt-get indextargets --format '$(REPO_URI)' 'Origin: Debian' 'Label: Debian' | head -n 1)
    debootstrap --variant=minbase --include=clang-22 trixie "$base_root" "$archive" >"$dir/node.base.log" 2>&1 ||
        skip "debootstrap fails: $(tail -n 1 "$dir/node.base.log")"
    # Like gcc:16, the base prefers a library that belongs to no package.
    install -D -t "$base_root/usr/local/lib64" "$base_root"/usr/lib/*/libz.so.1
    echo /usr/local/lib64 >"$base_root/etc/ld.so.conf.d/000-local-lib.conf"
    ldconfig -r "$base_root"
fi
buildah from --name base scratch && buildah add --quiet base "$base_root" / &&
    buildah commit --quiet --rm base "$(sed -n 's/^ARG BASE=//p' "$top/scripts/containers/Containerfile")"

cd "$top" || exit 1
type_example image
cd "$dir" || exit 1
[ $not_oks = 0 ] || finish
image=raftd:$("$raftd" -version | awk '{ print $2; exit }')
buildah from --pull-never --name member "$image"
root=$(buildah mount member)
check "the image has less than 40 MB: $(du -sm "$root" | cut -f 1)" [ "$(du -sm "$root" | cut -f 1)" -lt 40 ]
equals "and two programs" "raftctl raftd" "$(cd "$root/usr/bin" && echo *)"
check "its libraries are Debian's" [ ! -e "$root/usr/local/lib64" ]
equals "its data directory belongs to its user" "$(setting '{{.Docker.Config.User}}')" \
    "$(stat -c %u:%g "$root/var/lib/raftd")"
cp -a "$root/var/lib/raftd" data

read -ra health < <(setting '{{range slice .Docker.Config.Healthcheck.Test 1}}{{.}} {{end}}')
read -ra command < <(setting '{{range .Docker.Config.Cmd}}{{.}} {{end}}')
inside "${health[@]}"
equals "the health check fails without a member" 3 $?
inside "${command[@]}" >node.1.log 2>&1 </dev/null &
eventually "and succeeds with one" 30 inside "${health[@]}"
check "raftctl writes" inside raftctl put colour blue
check "and the member has the key" test_value 1 colour blue
iconv -t UTF-16 <<<shade=dark >data/wide.env
check "raftctl reads UTF-16" inside raftctl import -all -format env /var/lib/raftd/wide.env
pid=$(ss -Hltnp "sport = $(port 1)" | grep -oP 'pid=\K[0-9]+' | head -n 1)
equals "the member does not run as root" 4001 "$(stat -c %u "/proc/$pid")"
kill -TERM "$pid"
check "it stops in an orderly way" wait $!

cd "$top" || exit 1
type_example offsite-image
buildah from --pull-never --name uploader "$image-offsite"
check "the image for uploads can upload a file" buildah run uploader -- bash -ec '
    cd /var/tmp; mkdir bucket; age-keygen | age-keygen -y >recipients
    OFFSITE_RECIPIENTS=recipients OFFSITE_REMOTE=/var/tmp/bucket raftd-offsite recipients
    test -s bucket/recipients.zst.age'
finish

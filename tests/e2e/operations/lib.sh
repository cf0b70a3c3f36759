# lib.sh -- types the examples of the manual. Source it after machines.sh or ../lib.sh.
# shellcheck shell=bash
# shellcheck disable=SC2034,SC2154 # variables of ../lib.sh, and for the tests
operations=$top/tests/e2e/operations
programs=$(realpath -m "${TEST_PROGRAMS:-$build/programs}")
python=/usr/bin/python3
export PYTHONDONTWRITEBYTECODE=1

# example NAME: prints the block of the manual that has this name.
example() {
    named_example "$1"
}

# save_example NAME [SED-SCRIPT]: as a file of that name.
save_example() {
    local text
    text=$(example "$1" | sed "${2:-}")
    echo "$text" >"$1"
}

# open_terminal: from now on the commands read from a terminal, on which every answer is y.
keyboard=/dev/null
open_terminal() {
    read -r keyboard < <(exec $python "$operations/terminal.py")
    helpers+=($!)
}

# type_command COMMAND: gives it to `typed_in`, by default this shell. As a person would, it repeats
# a raftctl that an election has kept from its work (status 3 or 4). After status 4 the work may be
# done, and the repetition refused; the test looks at the result in any case.
typed_in='eval'
type_command() {
    local status may_be_done='' end=$((SECONDS + patience))
    while :; do
        "$typed_in" "$1" >"$dir/typed.last" 2>&1 <"$keyboard"
        status=$?
        [[ $1 == *raftctl* && $1 != for* && $status == [34] && $SECONDS -lt $end ]] || break
        [ $status = 3 ] || may_be_done=yes
        pause 0.5
    done
    cat "$dir/typed.last" >>"$dir/typed.all"
    [[ $may_be_done && $status == [12] ]] && return 0
    return $status
}

# type_example NAME [SED-SCRIPT]: each command of that block must succeed, or the test ends. The
# script puts real revisions in the place of the page's. `typed` is all that the commands printed.
# A wait of ten minutes is cut short, so that a test that is stuck ends soon.
type_example() {
    local line commands=() command
    while IFS= read -r line; do
        case $line in
        ' '* | done* | ')') commands[-1]+=$'\n'$line ;;
        *) commands+=("$line") ;;
        esac
    done < <(example "$1" | sed "s/-timeout 10m/-timeout ${patience}s/; ${2:-}")
    [ ${#commands[@]} -gt 0 ] || { not_ok "the page has the example $1" && finish; }
    : >"$dir/typed.all"
    for command in "${commands[@]}"; do
        if type_command "$command"; then
            ok "$1: ${command%%$'\n'*}"
        else
            not_ok "$1: status $? of $command"
            tail -n 40 "$dir/typed.all"
            finish
        fi
    done
    typed=$(<"$dir/typed.all")
}

# prints TEXT COMMAND...
prints() {
    pause 0.2
    [ "$("${@:2}")" = "$1" ]
}

# ---- the members, as the command or function raftctl finds them ----

# id_of NAME: of that member.
id_of() {
    raftctl members list -json | grep -oP "\"id\":\K[0-9]+(?=,\"name\":\"$1\")"
}

has_new_id() { # NAME OLD-ID
    local id
    pause 0.2
    id=$(id_of "$1") && [[ $2 =~ ^[0-9]+$ && $id =~ ^[0-9]+$ && $id != "$2" ]]
}

# await_cluster WHAT: three voters are ready, or the test ends.
await_cluster() {
    eventually "$1" 30 has_ready_voters 3
    [ "$not_oks" = 0 ] || finish
}

# ---- a client that keeps writing ----

load_interval=0.1 # seconds between two writes
write_numbered_keys() {
    local n=0
    while [ ! -e "$dir/enough" ]; do
        n=$((n + 1))
        if raftctl put "load/$n" $n >/dev/null 2>>"$dir/load.log"; then
            echo "load/$n" >>"$dir/acked.load"
        fi
        pause $load_interval
    done
}

begin_load() {
    write_numbered_keys &
    load=$!
    helpers+=("$load")
    eventually "a client is writing" 20 more_acked_than 0
}

has_acked_keys() {
    pause 0.2
    [ -z "$(comm -23 <(sort "$dir/acked.load") <(raftctl ls load/ | sort))" ]
}

end_load() {
    eventually "the client is still writing" 20 more_acked_than "$(acked)"
    touch "$dir/enough"
    wait "$load"
    cat "$dir/load.log"
    eventually "the cluster has all $(acked) acknowledged writes" 10 has_acked_keys
}

# ---- a bucket ----

# start_bucket: starts MinIO on the administrator's machine, and saves the manual's rclone.conf for
# it. The bucket "backups" is the directory objects/backups.
start_bucket() {
    local url=http://192.0.2.100:9000
    unset "${!AWS_@}" "${!RCLONE_@}" "${!MINIO_@}" "${!OFFSITE_@}"
    mkdir -p objects/backups
    HOME=$dir MINIO_ROOT_USER=test-key MINIO_ROOT_PASSWORD=test-secret MINIO_UPDATE=off MINIO_BROWSER=off \
        minio server --quiet --address ${url#*//} objects >node.minio.log 2>&1 </dev/null &
    helpers+=($!)
    eventually "MinIO is ready" 20 curl -sf -o /dev/null $url/minio/health/cluster
    save_example rclone.conf "s|https://s3.example.org|$url|; s/KEY/test-key/; s/SECRET/test-secret/"
}

# ---- a second region ----

# make_region MILLISECONDS: puts delta and epsilon behind the device "far", with this round trip.
make_region() {
    $python "$operations/delay.py" near far $(($1 / 2)) &
    helpers+=($!)
    wait_for "$patience" ip link show far >/dev/null 2>&1 || return
    ip -batch - <<END
link add name region up type bridge
link set near master switch up
link set far master region up
link set to-delta master region
link set to-epsilon master region
END
}

# ---- the image for kubeadm, without a container engine ----

images=/run/images

docker() {
    "$stand_ins/docker" "$@"
}

container() {
    "$stand_ins/container" "$@"
}

# ---- Debian's etcd packages, for the build argument ETCD_TOOLS ----

# use_etcd_archive: from now on, apt uses only an empty local archive, and keeps its lists there.
use_etcd_archive() {
    archive=/run/archive
    mkdir -p $archive/{lists/partial,empty,programs}
    : >$archive/Packages
    echo "deb [trusted=yes] copy:$archive ./" >$archive/sources.list
    printf '%s "%s";\n' Dir::Etc::SourceList $archive/sources.list Dir::Etc::SourceParts $archive/empty \
        Dir::Etc::Parts $archive/empty Dir::State::Lists $archive/lists Dir::State::status /dev/null \
        Dir::Cache $archive >$archive/apt.conf
    export APT_CONFIG=$archive/apt.conf
    ln -s "$(command -v etcdctl)" $archive/programs/etcdctl
    # Debian 12 has no etcdutl. Its etcdctl still has the commands that later moved there.
    ln -s "$(command -v etcdutl || command -v etcdctl)" $archive/programs/etcdutl
}

# publish_package NAME VERSION [PROGRAM]
publish_package() {
    local tree=$archive/$1_$2 deb=$1_$2.deb
    mkdir -p "$tree"/{DEBIAN,usr/bin,"usr/share/doc/$1"}
    [ $# = 2 ] || cp "$archive/programs/$3" "$tree/usr/bin"
    echo 'License: Apache-2.0' >"$tree/usr/share/doc/$1/copyright"
    printf '%s\n' "Package: $1" "Version: $2" 'Architecture: all' 'Description: for a test' \
        "$(grep ^Maintainer: "$top/scripts/debian/control")" >"$tree/DEBIAN/control"
    dpkg-deb -Znone --build "$tree" "$archive/$deb" >/dev/null || abort "$deb is built"
    printf '%s\n' "$(<"$tree/DEBIAN/control")" "Filename: ./$deb" "Size: $(stat -c %s "$archive/$deb")" \
        "SHA256: $(sha256sum <"$archive/$deb" | cut -d ' ' -f 1)" '' >>"$archive/Packages"
}

# publish_etcd_tools: packages the tools as Debian 13 does.
publish_etcd_tools() {
    command -v etcdutl >/dev/null || skip_part "etcdutl is missing, so a copy of etcdctl replaces it"
    publish_package etcd-client 3.5.16 etcdctl
    publish_package etcd-server 3.5.16 etcdutl
}

# common.sh -- shared by the scripts and the end-to-end tests: installing, building, asking members.
# Sourced by bash, never run. It changes nothing until one of its functions is called.
# shellcheck shell=bash
# shellcheck disable=SC2034 # variables are for those who source it

# The top of the source tree and the build tree that the scripts use.
top=$(cd "$(dirname "${BASH_SOURCE[0]}")/../.." && pwd)
build=${RAFTD_BUILD:-$top/build}
[[ $OSTYPE == linux-gnu* ]] || . "$top/scripts/lib/platform.sh"

# DEPENDENCIES in src/README and tests/README explains the purpose of these Debian packages.
# The compiler and Node.js come from PATH, because Debian's default versions are too old.
packages_to_build="binutils libc6-dev make autoconf automake pkg-config libcivetweb-dev liblmdb-dev libxxhash-dev liblz4-dev libssl-dev libjansson-dev libcurl4-openssl-dev libnghttp2-dev libcrypt-dev libyaml-dev libpcre2-dev check"
packages_to_run="curl"
packages_to_test="mandoc openssl ca-certificates python3 python3-jsonschema openapi-specification libfuse3-dev zsh git"
packages_to_test+=" xz-utils"
packages_to_package="debhelper dpkg-dev flit patchelf"
packages_to_test_package="$packages_to_package lintian"
packages_to_test_all="chromium-driver haproxy iproute2 nftables patchelf systemd tzdata"
# The last release's package.sh demands build-essential.
packages_to_emulate="build-essential qemu-system-x86 qemu-utils mmdebstrap e2fsprogs iproute2 openssh-client systemd tzdata"
packages_to_fuzz="clang-22 libclang-rt-22-dev llvm-22"
packages_to_cross_build="clang-22 lld-22"
packages_to_lint="clang-22 clang-format-22 clang-tidy-22 shellcheck mandoc"

say() {
    printf '%s\n' "$*"
}

die() {
    printf '%s: %s\n' "$(basename "$0")" "$*" >&2
    exit 1
}

as_root() {
    if [ "$(id -u)" = 0 ]; then
        "$@"
    elif command -v sudo >/dev/null; then
        sudo "$@"
    else
        die "ask an administrator to run as root: $*"
    fi
}

can_become_root() {
    (as_root env true) 2>/dev/null # sudo asks for a password on the terminal
}

package_is_installed() {
    [ "$(dpkg-query -W -f '${db:Status-Status}' "$1" 2>/dev/null)" = installed ]
}

# install_packages NAME...: those that are not there yet, with apt-get; RAFTD_NO_INSTALL=1 forbids
# it.
install_packages() {
    local package log missing=
    if ! command -v apt-get >/dev/null || ! command -v dpkg-query >/dev/null; then
        say "no apt-get on this machine: taking for granted that it has the counterparts of: $*"
        return 0
    fi
    for package; do
        package_is_installed "$package" || missing="$missing${missing:+ }$package"
    done
    [ -n "$missing" ] || return 0
    [ -z "${RAFTD_NO_INSTALL:-}" ] || die "these packages are missing and RAFTD_NO_INSTALL is set: apt-get install $missing"
    say "installing with apt-get: $missing"
    if ! can_become_root; then
        die "installing packages needs root. Ask an administrator to run this as root, and try again:
  apt-get update && apt-get install -y --no-install-recommends $missing"
    fi
    log=$(mktemp)
    # shellcheck disable=SC2086 # a list of words
    if ! apt_install $missing >"$log" 2>&1; then
        as_root apt-get update >>"$log" 2>&1 || true
        apt_install $missing >>"$log" 2>&1 || { tail -n 20 "$log" >&2; die "apt-get install $missing failed (see above)"; }
    fi
    rm -f "$log"
}

apt_install() {
    as_root env DEBIAN_FRONTEND=noninteractive apt-get install -y --no-install-recommends "$@"
}

# find_compiler: prints CC, or a suitable compiler on PATH. Otherwise it says what is needed, and
# fails.
find_compiler() {
    "$top/scripts/build/find-compiler.sh"
}

# install_to_build [NAME...]: the build dependencies and these packages. Without a suitable
# compiler, it ends the script before anything is installed.
install_to_build() {
    find_compiler >/dev/null || exit 1
    # shellcheck disable=SC2086 # a list of words
    install_packages $packages_to_build "$@"
}

# quietly WHAT COMMAND...: runs it and shows what it printed only if it failed.
quietly() {
    local what=$1 log status=0
    shift
    log=$(mktemp)
    "$@" >"$log" 2>&1 || status=$?
    if [ $status -ne 0 ]; then
        tail -n 60 "$log" >&2
        rm -f "$log"
        die "$what failed (see above)"
    fi
    grep -E 'warning:|configure: WARNING:' "$log" | sort -u || true
    rm -f "$log"
}

# lacks_fuse DIRECTORY: whether that tree was configured before libfuse3-dev was installed. It is
# the only optional library: scripts/test installs it, and scripts/quickstart does not.
lacks_fuse() {
    grep -q '^FUSE_LIBS = *$' "$1/Makefile" && pkg-config --exists 'fuse3 >= 3.10'
}

# has_wanted_compiler DIRECTORY: whether that tree's compiler is suitable, and is CC if that is set.
# configure may have appended an option to it.
has_wanted_compiler() {
    local configured
    configured=$(sed -n 's/^CC = //p' "$1/Makefile")
    [[ "$configured " == "${CC:-$configured} "* ]] || return 1
    CC=$configured find_compiler >/dev/null 2>&1
}

# change_compiler DIRECTORY [CONFIGURE-OPTION...]: adds these to the tree's options, and deletes
# what the previous compiler has built.
change_compiler() (
    local compiler options
    compiler=$(find_compiler) || exit 1
    say "$1 was configured with another compiler; rebuilding it with $compiler"
    cd "$1" || exit 1
    eval "options=($(./config.status --config))"
    quietly "configure" "$top/configure" -q "${options[@]}" "${@:2}" CC="$compiler"
    quietly "make clean" make clean
)

# configure_tree DIRECTORY [CONFIGURE-OPTION...]: a tree that exists keeps its options. To choose
# the compiler, set CC in the environment.
configure_tree() {
    local dir=$1
    shift
    if [ ! -x "$top/configure" ] || [ ! -e "$top/build-aux/install-sh" ]; then
        quietly "autoreconf" autoreconf -i "$top"
    fi
    if [ ! -e "$dir/Makefile" ]; then
        mkdir -p "$dir"
        (cd "$dir" && quietly "configure" "$top/configure" -q "$@") || exit 1
    elif ! has_wanted_compiler "$dir"; then
        change_compiler "$dir" "$@" || exit 1
    elif lacks_fuse "$dir"; then
        (cd "$dir" && quietly "configure" ./config.status --recheck && quietly "configure" ./config.status) || exit 1
    fi
}

# build_tree DIRECTORY [CONFIGURE-OPTION...]: configures it and makes raftd there.
build_tree() {
    local dir=$1
    configure_tree "$@"
    quietly "make in $dir" make -C "$dir" -j"$(nproc)"
}

# file_system_of DIRECTORY: prints its type. stat(1) would report ext4 as "ext2/ext3".
file_system_of() {
    df --output=fstype "$1" | tail -n 1
}

# describe_machine: prints its processors and its kernel, for the heading of a benchmark's results.
describe_machine() {
    say "$(nproc) processors, $(sed -n 's/^model name[^:]*: //p' /proc/cpuinfo | head -n 1), $(uname -r)"
}

# new_seed: prints one of 30 bits, never 0. It is for the long runs: scripts/test has fixed seeds.
new_seed() {
    echo $((SRANDOM % (1 << 30) + 1))
}

# wait_for SECONDS COMMAND...: until the command succeeds; fails when the time is over. The last
# attempt starts after that time, because the result of a slow attempt can be out of date.
wait_for() {
    local end=$((SECONDS + $1 + 1)) attempted_at=$SECONDS
    shift
    until "$@"; do
        [ $attempted_at -lt $end ] || return 1
        pause 0.05
        attempted_at=$SECONDS
    done
}

# pause SECONDS: sleeps without a process of its own: nothing ever comes through this pipe.
exec {silence}<> <(:)
pause() {
    read -r -t "$1" -u "$silence" || true
}

port_is_taken() {
    (exec 3<>"/dev/tcp/127.0.0.1/$1") 2>/dev/null
}

is_free() {
    ! port_is_taken "$1"
}

# say_to PORT REQUEST [SECONDS]: starts no process, for what is asked again and again until it is
# so: curl takes 20 ms of a processor for each request. `answer` is all that the member says within
# so many seconds (ask_seconds), head and body; fails if that is nothing.
ask_seconds=2
say_to() {
    local member
    answer=
    { exec {member}<>"/dev/tcp/127.0.0.1/$1"; } 2>/dev/null || return 1
    trap '' PIPE # it may end before it is asked
    { printf '%s' "$2" >&"$member"; } 2>/dev/null || true
    trap - PIPE
    IFS= read -r -d '' -t "${3:-$ask_seconds}" -u "$member" answer 2>/dev/null || true
    exec {member}>&-
    [ -n "$answer" ]
}

# ask PORT PATH [SECONDS]: the same for a GET.
ask() {
    say_to "$1" "GET $2 HTTP/1.1"$'\r\nHost: localhost\r\nConnection: close\r\n\r\n' "${3:-}"
}

# answer_has COUNT TEXT: whether that is so many times in the last answer.
answer_has() {
    local others=${answer//"$2"/}
    [ $((${#answer} - ${#others})) = $(($1 * ${#2})) ]
}

is_ready() {
    ask "$1" /readyz && [[ $answer == 'HTTP/1.1 200 '* ]]
}

# leads PORT: whether that member says that it is the leader.
leads() {
    ask "$1" /status && [[ $answer == *'"role":"leader"'* ]]
}

# leader_among PORT...: the port of the member that leads; fails if none does.
leader_among() {
    local port
    for port; do
        if leads "$port"; then
            echo "$port"
            return 0
        fi
    done
    return 1
}

# has_voters PORT COUNT: whether so many members of the cluster have a vote, says the member at
# PORT.
has_voters() {
    ask "$1" /cluster && answer_has "$2" '"voter":true'
}

# runs PID: whether that process is there, and no zombie without threads. One can stay for long: on
# a busy machine `read -t` of bash 5.2 can leave any signals blocked, SIGCHLD among them.
runs() {
    local state=
    { read -r state <"/proc/${1:-0}/stat"; } 2>/dev/null || true
    [[ -n $state && $state != *') Z '* ]] || [ "$(find "/proc/$1/task" -maxdepth 1 2>/dev/null | wc -l)" -gt 2 ]
}

is_gone() {
    ! runs "$1"
}

#!/usr/bin/env bash
# On a system that lacks something, the scripts and configure name the cause and the next step.
# Mocks of the system's commands stand in for such systems.
# shellcheck disable=SC2016 # the mocks expand their own arguments
. "$(dirname "$0")/../lib.sh"
begin 2
cd "$dir" || exit 1
real_compiler=$(sed -n 's/^CC = //p' "$build/Makefile")
unset CC MAKEFLAGS

# new_system COMMAND...: a PATH with only these real commands.
new_system() {
    rm -rf bin
    mkdir bin
    type -P dirname uname getconf "$@" | xargs -d '\n' ln -s -t bin
}

# mock COMMAND SCRIPT
mock() {
    rm -f "bin/$1"
    printf '#!/bin/sh\n%s\n' "$2" >"bin/$1"
    chmod +x "bin/$1"
}

# mock_compiler COMMAND MACRO=VERSION: the real preprocessor, with only that version.
mock_compiler() {
    mock "$1" "case \$1 in --version) echo 'mock ${2#*=}' && exit ;; esac
        PATH=${PATH@Q} exec $real_compiler -w -U__GNUC__ -U__clang_major__ -D$2 \"\$@\""
}

# scripts_say SITUATION PATTERN: sh is dash on Debian, and bash on RHEL and macOS.
scripts_say() {
    local script shell output
    for script in quickstart test; do
        for shell in "" "$dir/sh"; do
            output=$(PATH=$dir/bin RAFTD_BUILD=$dir/build ${shell:+"$shell"} "$top/scripts/$script" 2>&1)
            matches "$script explains its failure $1${shell:+, with bash as sh}" "^1 .*$script: $2" "$? $output"
        done
    done
}
ln -s "$BASH" sh

new_system
mock getconf 'exit 1'
scripts_say "with musl and no bash" 'raftd needs Linux with glibc.*musl.*docker build'
mock uname 'echo Darwin'
scripts_say "on macOS" 'raftd needs Linux with glibc.*macOS.*docker build'

new_system awk basename bash cat env head mkdir mktemp rm sed tail tr true
mock id 'echo 1000'
mock dpkg-query 'case $4 in liblmdb-dev | check) ;; *) echo installed ;; esac'
mock apt-get 'echo "$*" >>apt-get.calls; exit 100'

# refuses_compiler SITUATION PATTERN: for each script that installs packages and builds.
refuses_compiler() {
    local command output
    for command in quickstart test 'test test_past' package.sh; do
        # shellcheck disable=SC2086 # a script and its argument
        output=$(PATH=$dir/bin RAFTD_BUILD=$dir/build "$top"/scripts/$command 2>&1)
        matches "$command explains its failure $1" "^1 raftd needs GCC 16 or clang 22.*$2.*tarball.*image" "$? $output"
        lacks "and installs nothing" apt-get echo "$output"
    done
}

refuses_compiler "without a compiler" 'gcc: not found'
mock_compiler gcc __GNUC__=15
mock_compiler clang __clang_major__=21
refuses_compiler "with old compilers" 'gcc: mock 15.*clang: mock 21'
mock_compiler clang-22 __clang_major__=22
equals "clang 22 is found beside old compilers" clang-22 "$(PATH=$dir/bin find_compiler)"
mock_compiler gcc __GNUC__=16
equals "GCC 16 is preferred" gcc "$(PATH=$dir/bin find_compiler)"
equals "unless CC names another compiler" clang-22 "$(CC=clang-22 PATH=$dir/bin find_compiler)"
CC=clang refuses_compiler "with an old compiler in CC" 'CC names.*clang: mock 21'

advice=$'.*needs root.*\n  apt-get update && apt-get install -y --no-install-recommends liblmdb-dev check$'
scripts_say "without root or sudo" "$advice"
mock sudo 'echo "not in the sudoers file" >&2; exit 1'
scripts_say "if sudo refuses" "$advice"
check "apt-get is not run without root" [ ! -e apt-get.calls ]
mock sudo 'exec "$@"'
scripts_say "if apt-get fails under sudo" 'apt-get install liblmdb-dev check failed'

output=$(CC=$dir/bin/clang "$top/configure" -q 2>&1)
matches "configure refuses an old compiler" '^1 raftd needs GCC 16 or clang 22.*mock 21' "$? $output"

# ---- a build tree whose compiler is too old, or is not CC ----

setting() { # NAME
    sed -n "s/^$1 = //p" tree/Makefile
}

# configure_with COMPILER: empty for none in CC.
configure_with() (
    CC=$1 PATH=$dir/compilers:$PATH configure_tree "$dir/tree" "${@:2}"
)

mock_compiler earlier __GNUC__=16
mkdir compilers
cp bin/gcc compilers
check "a tree is configured" configure_with "$dir/bin/earlier" CFLAGS='-O0 -g'
touch tree/raftd
prints_nothing "a suitable compiler stays" configure_with ''
check "and so do its programs" [ -e tree/raftd ]
mock_compiler earlier __GNUC__=12
matches "an old one is replaced" 'another compiler; rebuilding it with gcc$' "$(configure_with '')"
equals "the tree keeps its options" 'gcc -O0 -g' "$(setting CC | cut -d ' ' -f 1) $(setting CFLAGS)"
check "and loses the old programs" [ ! -e tree/raftd ]
CC=gcc PATH=$dir/compilers:$PATH check "it stays if CC names its compiler" has_wanted_compiler tree
CC=gcc-16 PATH=$dir/compilers:$PATH check "but not if CC names another" fails has_wanted_compiler tree

# ---- libraries ----

mkdir modules
for module in libssl=1.1.1 libnghttp2=1.33.0 libcurl=7.88.1; do
    printf 'Name: mock\nDescription: mock\nVersion: %s\n' "${module#*=}" >"modules/${module%=*}.pc"
done
output=$(PKG_CONFIG_PATH='' PKG_CONFIG_LIBDIR=$dir/modules "$top/configure" -q 2>&1)
equals "configure refuses old libraries" 1 $?
matches "configure names the versions needed and found" \
    'needs libssl 3.0.0 or later \(found 1.1.1\), libnghttp2 1.52 or later \(found 1.33.0\)\.' "$output"
matches "configure advises installing only the absent libraries" \
    ' liblmdb-dev libxxhash-dev liblz4-dev libcrypt-dev libyaml-dev libjansson-dev libpcre2-dev check$' "$output"
finish

#!/usr/bin/env bash
# On a system that lacks something, the scripts and configure name the cause and the next step.
# Mocks of the system's commands stand in for such systems.
# shellcheck disable=SC2016 # the mocks expand their own arguments
. "$(dirname "$0")/../lib.sh"
begin 2
cd "$dir" || exit 1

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

new_system awk basename bash cat env mkdir mktemp rm sed tail tr true
mock id 'echo 1000'
mock dpkg-query 'case $4 in liblmdb-dev | check) ;; *) echo installed ;; esac'
mock apt-get 'echo "$*" >>apt-get.calls; exit 100'
advice=$'.*needs root.*\n  apt-get update && apt-get install -y --no-install-recommends liblmdb-dev check$'
scripts_say "without root or sudo" "$advice"
mock sudo 'echo "not in the sudoers file" >&2; exit 1'
scripts_say "if sudo refuses" "$advice"
check "apt-get is not run without root" [ ! -e apt-get.calls ]
mock sudo 'exec "$@"'
scripts_say "if apt-get fails under sudo" 'apt-get install liblmdb-dev check failed'

mkdir modules
for module in libssl=1.1.1 libnghttp2=1.33.0 libcurl=7.76.1; do
    printf 'Name: mock\nDescription: mock\nVersion: %s\n' "${module#*=}" >"modules/${module%=*}.pc"
done
output=$(PKG_CONFIG_PATH='' PKG_CONFIG_LIBDIR=$dir/modules "$top/configure" -q 2>&1)
equals "configure refuses old libraries" 1 $?
matches "configure names the versions needed and found" \
    'needs libssl 3.0.0 or later \(found 1.1.1\), libnghttp2 1.43 or later \(found 1.33.0\)\.' "$output"
matches "configure advises installing only the absent libraries" \
    ' liblmdb-dev libxxhash-dev libcrypt-dev libyaml-dev libjansson-dev check$' "$output"
finish

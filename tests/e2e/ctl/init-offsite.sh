#!/usr/bin/env bash
# raftctl init offsite: what it writes and refuses; then its commands for a cluster on this machine.
# operations/offsite.sh types those for machines with the package.
# shellcheck disable=SC2016 # these words must stay unexpanded
. "$(dirname "$0")/../lib.sh"
build=$(realpath "$build")
programs=$(realpath -m "${TEST_PROGRAMS:-$build/programs}")
PATH=$build:$top/scripts/offsite:$programs/conda/rclone/bin:$programs/usr/bin:$PATH
need_programs age rclone zstd flock
begin 3
. "$(dirname "$0")/lib.sh"
unset "${!RCLONE_@}" "${!OFFSITE_@}"
mkdir work && cd work || exit 1
ln -s ../raftctl.log .

all_files() {
    find . -not -name raftctl.log -printf '%p %m\n' | sort
    find . -type f -exec cksum {} + | sort
}

# keeps_files STATUS EXTENDED-REGEX ARGUMENT...
keeps_files() {
    local before
    before=$(all_files)
    gives "$1" "$2" init offsite "${@:3}"
    equals "and changes nothing" "$before" "$(all_files)"
}

option() { # FILE NAME
    sh -c ". ./raftd-cluster/$1 && printf %s \"\$$2\""
}

printf '\357\273\277[s3]\r\ntype = s3\r\n' >given.conf
s3=(s3:backups/raftd -rclone-config given.conf)

# ---- names that init offsite uses ----

gives 0 'for h in offsite recipients beta; do' init offsite,recipients,beta:4002 -alias kv -dir old
gives 0 Wrote init client -dir old offsite.remote read
gives 0 Wrote init add -dir old gamma
keeps_files 74 'old/offsite.remote is a directory' -dir old "${s3[@]}"
rm -r old

# ---- refusals ----

keeps_files 74 'specify the directory that raftctl init created' s3:backups
keeps_files 64 'specify one remote' beta gamma
ctl init alpha beta >/dev/null
keeps_files 64 'specify one remote'
for remote in backups ./a:b :s3; do keeps_files 64 'must be NAME:PATH' $remote; done
keeps_files 64 'control character' $'s3:a\nRAFTD_USERS='
keeps_files 64 'UTF-8' $'s3:\xff'
keeps_files 64 'sandbox hides /var/tmp' /var/tmp/copies
keeps_files 64 'add -rclone-config FILE.* remote s3$' s3:backups
keeps_files 64 'given.conf has no section \[S3\]' S3:backups -rclone-config given.conf
keeps_files 74 'No such file' s3:backups -rclone-config missing.conf
keeps_files 74 'is encrypted.*without naming a remote' s3:backups -rclone-config <(printf '# Encrypted\n\nRCLONE_ENCRYPT_V0:\nabc\n')
printf '[far]\ntype = sftp\npass = %s\n' "$(rclone obscure secret)" >../far.conf
for command in 'show far' redacted; do
    # shellcheck disable=SC2086 # words
    keeps_files 74 'hidden the value of pass.*without naming a remote' far:raftd \
        -rclone-config <(rclone --config ../far.conf config $command)
done
cp -r raftd-cluster shown
gives 0 Wrote init offsite -dir shown far:raftd -rclone-config <(rclone --config ../far.conf config show)
equals "the advised command keeps the password" "$(<../far.conf)" "$(<shown/alpha/rclone.conf)"
rm -r shown
keeps_files 74 'not UTF-8 text' s3:backups -rclone-config <(printf '[s3]\ntype = \xe9\n')
keeps_files 64 'not a loopback address' "${s3[@]}" -archiver localhost
keeps_files 64 'specify a host name' "${s3[@]}" -archiver 'a;b'
matches "it says how to install age" 'apt-get install age' "$(PATH=/none "$raftctl" init offsite "${s3[@]}" 2>&1)"
before=$(all_files)
matches "a write fails" 'nothing is changed' "$(ulimit -f 0 && ctl init offsite "${s3[@]}" 2>&1)"
equals "and no file is left of that run" "$before" "$(all_files)"

# ---- the operator's keys ----

age-keygen -o own.key 2>/dev/null
cp -r raftd-cluster own
cp own.key own/recipients
keeps_files 74 'recipients has a private key' -dir own /mnt/copies
printf '\357\273\277# ours\r\n%s\r\n' "$(age-keygen -y own.key)" >own/recipients
gives 0 'raftd-offsite check -dir own -identity KEY' init offsite -dir own /mnt/copies
equals "the members get that key" "$(age-keygen -y own.key)" "$(<own/beta/recipients)"
check "and no other is generated" test ! -e own/offsite.key
age-keygen -o own/offsite.key 2>/dev/null
keeps_files 74 'could not decrypt' -dir own /mnt/copies
age -R own/beta/recipients own.key >own/offsite.key
keeps_files 0 'raftd-offsite check -dir own$' -dir own /mnt/copies
rm own/recipients
keeps_files 74 'with a passphrase' -dir own /mnt/copies
cp own.key own/offsite.key
gives 0 Wrote init offsite -dir own /mnt/copies
equals "the public key is derived from a private one" "$(age-keygen -y own.key)" "$(<own/recipients)"
rm -r own own.key

# ---- the files ----

printf 'RAFTD_HISTORY_TIME=9d' >>raftd-cluster/alpha/raftd.env
gives 0 '"expires":"2.*raftd-offsite check"\]\}$' init offsite "${s3[@]}" -archiver store -json
equals "two commands remain" 2 "$(python3 -c 'import json, sys; print(len(json.load(sys.stdin)["commands"]))' <<<"$said")"
equals "all is for the owner alone" $'600\n700' "$(find raftd-cluster -printf '%m\n' | sort -u)"
equals "only one file has the private key" raftd-cluster/offsite.key "$(grep -rl AGE-SECRET-KEY raftd-cluster)"
for directory in . alpha raftd-archive; do
    equals "$directory has its public key" "$(age-keygen -y raftd-cluster/offsite.key)" "$(<raftd-cluster/$directory/recipients)"
    equals "and rclone's file" $'[s3]\ntype = s3' "$(<raftd-cluster/$directory/rclone.conf)"
done
equals "the operator's option stays" 9d "$(option alpha/raftd.env RAFTD_HISTORY_TIME)"
equals "the members expect the archive" 1 "$(option beta/raftd.env RAFTD_EXPECT_ARCHIVE)"
keeps_files 0 'sh raftd-cluster/offsite.sh' "${s3[@]}" -archiver store
keeps_files 0 'starts the archiver.*check$' s3:backups/raftd
matches "the script has the long commands" 'restart raftd.*h=store.*backup -now' "$(<raftd-cluster/offsite.sh)"
keeps_files 2 'defines 2 remotes.*-force=local' s3:backups/raftd -rclone-config <(printf '[s3]\n[mine]\n')

key=$(<raftd-cluster/offsite.key)
odd='/mnt/Anne'\''s "100%" $HOME `id` \n'
gives 0 'On store, run' init offsite "$odd" -archiver vault
matches "the script has the new steps" 'service.d/offsite.conf.*h=vault' "$(<raftd-cluster/offsite.sh)"
equals "another remote keeps the key" "$key" "$(<raftd-cluster/offsite.key)"
equals "the remote is saved as typed" "$odd" "$(<raftd-cluster/offsite.remote)"
equals "systemd gets it as text" 'ReadWritePaths="-/mnt/Anne'\''s \"100%%\" $HOME `id` \\n"' "$(tail -n 1 raftd-cluster/beta/offsite.conf)"
gives 0 '\(ls -v \./raftd\*\.deb\) age rclone zstd.*service.d/offsite.conf.*h=vault' init add gamma
for file in alpha/raftd.env gamma/raftd.env raftd-archive/archive.env; do
    equals "$file has it" "$odd" "$(option $file OFFSITE_REMOTE)"
done
equals "a new member has the same files" "$(ls raftd-cluster/beta)" "$(ls raftd-cluster/gamma)"
gives 0 'h=vault' init remove alpha
equals "the archiver has the current members" "$(<raftd-cluster/servers)" "$(option raftd-archive/archive.env RAFTCTL_SERVERS)"
gives 0 'h=vault.*restart raftd-archive' init renew raftd-archive
echo RAFTD_BACKUP_COMMAND=/etc/raftd/upload >>raftd-cluster/beta/raftd.env
keeps_files 2 'beta/raftd.env keeps its own RAFTD_BACKUP_COMMAND' "$odd"
gives 0 '^Wrote' init offsite "$odd" -force=incomplete

# ---- members on this machine ----

local_dir="Anne's \$cluster"

type_command() {
    eval "$1" >>typed.out </dev/null
}

# type_printed FILE: types init's commands, except for the status, which an election may fail.
type_printed() {
    local command pid
    while IFS= read -r -d '' -u 3 command; do
        check "${command%%$'\n'*}" type_command "${command% && raftctl status}"
    done 3< <(sed -n 's/^    //p' "$1" | sed '/\\$/!s/$/\x00/' | sed -z 's/^\n//')
    pids=()
    for pid in $(jobs -pr) $(grep -shom 1 '[0-9]\+' "$local_dir"/{*/data/lock,raftd-archive/pid}); do
        is_gone "$pid" || pids[$pid]=$pid
    done
}

has_copies() { # DIRECTORY
    pause 0.2
    compgen -G "$1/2*.dump.zst.age" >/dev/null && [ "$(compgen -G "$1/raftd-*.age" | grep -o 'localhost.*' | sort -u | wc -l)" = 3 ]
}

ctl init -dir "$local_dir" "localhost:$(port 1)" "localhost:$(port 2)" "localhost:$(port 3)" >start.out
gives 0 Wrote init offsite -dir "$local_dir" "$PWD/first"
type_printed start.out
eventually "the cluster takes a write" 20 ctl put k v
gives 0 '(uploaded.*){3}' backup -now
check "settings from before the first start are in effect" test -n "$(ls first)"
for remote in "$PWD/Anne's \"100%\" \$HOME" "$PWD/second"; do
    ctl init offsite -dir "$local_dir" "$remote" -archiver localhost >offsite.out
    type_printed offsite.out
    eventually "the members and the archiver upload" 30 has_copies "$remote"
    equals "four processes run" 4 ${#pids[@]}
done
# The script has started them, so this shell cannot wait for them.
kill "${pids[@]}"
for pid in "${pids[@]}"; do eventually "process $pid ends" 20 is_gone "$pid"; done
pids=()
finish

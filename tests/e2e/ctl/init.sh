#!/usr/bin/env bash
# raftctl init: what it writes, what it refuses, and that a failure leaves nothing half made; then a
# cluster on this machine. operations/init.sh types its commands for machines with the package.
# shellcheck disable=SC2016 # other shells expand these
. "$(dirname "$0")/../lib.sh"
begin 9
build=$(realpath "$build")
. "$(dirname "$0")/lib.sh"
PATH=$build:$PATH
mkdir work && cd work || exit 1
ln -s ../raftctl.log .

# all_files: their names, modes and contents.
all_files() {
    find . -not -name raftctl.log -printf '%p %m\n' | sort
    find . -type f -exec cksum {} + | sort
}

# refuses STATUS EXTENDED-REGEX ARGUMENT...: and changes no file.
refuses() {
    local before
    before=$(all_files)
    gives "$1" "$2" init "${@:3}"
    equals "and changes nothing" "$before" "$(all_files)"
}

verifies() { # DIRECTORY OPENSSL-OPTION...
    openssl verify -x509_strict -CAfile raftd-cluster/ca.pem "${@:2}" "raftd-cluster/$1/cert.pem" >/dev/null 2>&1
}

lasts_days() { # DIRECTORY DAYS
    openssl x509 -in "raftd-cluster/$1/cert.pem" -noout -checkend $(($2 * 86400 - 43200)) >/dev/null &&
        ! openssl x509 -in "raftd-cluster/$1/cert.pem" -noout -checkend $(($2 * 86400 + 43200)) >/dev/null
}

# ---- hosts that are refused ----

for host in 'a;b' '$(id)' .. a/b root@alpha 10.0.0.256 10.1 4001 alpha:0 alpha:http 'fe80::1%eth0' bücher a..b \
    "$(printf 'x%.0s' {1..64})"; do
    refuses 64 'specify a host name or an IP address' "$host"
done
refuses 64 'specify a host name' -- -alpha
refuses 64 '"\\x1b\[2J"' $'\e[2J'
refuses 64 'specify the machines' ,
refuses 64 'other machines cannot connect to' 0.0.0.0
refuses 64 'at most 55535' alpha:55536
refuses 64 'already in the cluster' alpha beta ALPHA:4002
refuses 64 'do not reach a loopback address' alpha localhost
refuses 64 'already uses one of its ports' localhost 127.0.0.1
refuses 64 'already uses one of its ports' localhost:4001 localhost:14001
refuses 64 'at most 16 members' host{1..17}
long=$(printf 'x%.0s' {1..62})
refuses 64 'its member name kv' "kv.$long" "kv.$long.org"
refuses 64 'reserves the name admin' admin
refuses 64 '-alias "a=b"' alpha -alias a=b
refuses 64 'wildcard must be followed' alpha -alias '*.org'
refuses 64 'more than 32 names' alpha -alias "$(echo name{1..33})"
refuses 64 'expire after their CA' alpha -ttl 11000d
refuses 64 'without backslashes' alpha -dir 'a\tb'
refuses 74 'no/such cannot be written' alpha -dir no/such
refuses 74 'specify the directory that raftctl init created' renew

# ---- the files ----

umask 000
gives 0 'for h in alpha beta gamma; do' init alpha beta gamma -alias 'kv,192.0.2.9,*.kv.example.org'
umask 022
equals "all is for the owner alone, whatever the umask" $'600\n700' "$(find raftd-cluster -printf '%m\n' | sort -u)"
equals "and nothing else is made" "raftctl.log raftd-cluster" "$(echo *)"
for name in beta kv localhost any.kv.example.org; do
    check "a member's certificate names $name" verifies beta -purpose sslserver -verify_hostname $name
done
for address in 192.0.2.9 127.0.0.1 ::1; do check "and $address" verifies beta -verify_ip $address; done
check "but no other member" fails verifies beta -verify_hostname alpha
check "and is for servers alone" fails verifies beta -purpose sslclient
check "the administrator's is for clients" verifies admin -purpose sslclient
check "alone" fails verifies admin -purpose sslserver
check "they last a year" lasts_days admin 365

gives 0 'Wrote second,' init -dir second/ 'Alpha., https://beta:4001/' gamma:4001
check "other spellings give the same options" cmp {raftd-cluster,second}/beta/raftd.env
for file in ca.key alpha/secret admin/token; do
    differs "but another $file" "$(cat raftd-cluster/$file)" "$(cat second/$file)"
done
gives 0 '^\{"dir":"most","expires":"2[0-9-]+T[^"]+","commands":\["for h in host1 .* && raftctl status"\]\}$' \
    init -json -dir most host{1..16}
rm -r most
mkdir build && touch build/raftd_1_all.deb
gives 0 'tar -c build/raftd\*\.deb' init -dir in-sources alpha
rm -r build in-sources

ca_in() { # SHELL DIRECTORY
    env -i PATH="$PATH" "$1" -euc '. "$1/env" && echo "$RAFTCTL_CA"' "$1" "$2"
}
equals "sh sets itself up" "$PWD/second/admin/ca.pem" "$(ca_in sh second/admin)"
gives 0 Wrote init -dir "$PWD/absolute" alpha
gives 0 Wrote init client -dir "$PWD/absolute" web read
for name in admin web; do
    equals "also after an absolute -dir" "$PWD/absolute/$name/ca.pem" "$(cd / && ca_in sh "$OLDPWD/absolute/$name")"
done
refuses 64 'quotation marks are part of the keys' client -dir absolute quoted 'read:"a/"'
rm -r absolute
mv second/admin moved
for shell in bash zsh; do
    ! command -v $shell >/dev/null || equals "$shell finds a moved directory" "$PWD/moved/ca.pem" "$(ca_in $shell moved)"
done
mv moved second/admin

# ---- nothing is overwritten ----

refuses 74 'raftd-cluster already exists, and was not changed' delta
mkdir empty
refuses 74 'empty already exists' -dir empty alpha
refuses 64 'already in the cluster' add beta
refuses 74 'raftd-cluster/beta already exists' client beta read
refuses 64 'reserves the name admin' client admin read
for name in ../web .web 'we b' "${long}xx"; do refuses 64 "a client name must be at most" client "$name" read; done
for permissions in raed read: admin:x 'read, write' 'read:a b' $'read:a\tb' read:%zz ''; do
    refuses 64 'permissions are' client web "$permissions"
done
refuses 64 'cannot contain wildcards' client web 'read:config/*'
refuses 64 '"delta": no machine or client has such a directory' renew alpha delta

cp -p raftd-cluster/ca.key saved.key
cp second/ca.key raftd-cluster
refuses 74 'not match the CA certificate' renew
: >raftd-cluster/ca.key
refuses 74 'not in PEM' client web read
rm raftd-cluster/ca.key
refuses 74 'ca.key: No such file' add delta
mv saved.key raftd-cluster/ca.key

# ---- nothing is half made ----

# No file may grow beyond 1 KiB, so the writing fails after the first files.
head -c 2000 /dev/zero | tr '\0' '#' >>raftd-cluster/beta/users
for arguments in "-dir third $(echo {a..p}."$long")" 'client web read'; do
    before=$(all_files)
    # shellcheck disable=SC2086 # a list of words
    matches "a write fails" 'File too large; nothing is changed.74$' "$(ulimit -f 1 && ctl init $arguments 2>&1; echo $?)"
    equals "and no file is left of that run" "$before" "$(all_files)"
done
refuses 74 'alpha/users and beta/users differ' add delta
cp raftd-cluster/{alpha,beta}/users

# A file cannot be renamed into another file system, so the run fails after it has replaced some.
other=$TEST_MEMORY/other
if may_mount; then small_disk "$other" 1; else mkdir "$other"; fi
if [ "$(stat -c %d "$other")" != "$(stat -c %d .)" ]; then
    mv raftd-cluster/beta "$other" && ln -s "$other/beta" raftd-cluster
    refuses 74 'beta/cert.pem: .*nothing is changed' renew
    rm raftd-cluster/beta && mv "$other/beta" raftd-cluster
else
    skip_part "a failing rename, which needs a second file system"
fi

# ---- later runs, on files that an editor has saved ----

printf '\357\273\277%%6Fld read\r\n%s' "$(tail -n 1 raftd-cluster/alpha/users)" >users
for host in alpha beta gamma; do cp users raftd-cluster/$host; done
chmod 640 raftd-cluster/alpha/users
sed -i '1s/^/\xef\xbb\xbf/; s/$/\r/' raftd-cluster/{servers,aliases,ca.key,ca.pem}
refuses 74 'lists old with different permissions' client old write
gives 0 'Wrote raftd-cluster/web' init client web read:a,write:b -ttl 30d
equals "the user has a line of its own" "$(tail -c +4 users)"$'\nweb read:a,write:b' "$(<raftd-cluster/gamma/users)"
equals "the file keeps its mode" 640 "$(stat -c %a raftd-cluster/alpha/users)"
check "and the old one is kept" cmp users raftd-cluster/replaced/*/gamma/users
check "the certificate has the time of -ttl" lasts_days web 30
rm -r raftd-cluster/web
gives 0 'Wrote raftd-cluster/web' init client web read:a,write:b
equals "a directory that is made again adds no line" 1 "$(grep -c ^web raftd-cluster/beta/users)"

for n in 1 2 3 4; do ctl init client "at-once-$n" - >/dev/null & done
wait
equals "runs at the same time lose no line" 4 "$(grep -c '^at-once-. -$' raftd-cluster/beta/users)"

rm -r raftd-cluster/gamma
echo RAFTD_REJOIN=1 >>raftd-cluster/alpha/raftd.env
expected=$(sed s/gamma/delta/ raftd-cluster/alpha/raftd.env)
sed -i /^RAFTD_CLUSTER/d raftd-cluster/beta/raftd.env
refuses 2 'beta/raftd.env has no line.*-force=incomplete' add delta
gives 0 'for h in alpha beta; do ssh .*sed -i.*for h in delta; do' init add delta -force=incomplete
echo RAFTD_CLUSTER= >>raftd-cluster/beta/raftd.env
equals "another member gets the new list, and keeps its other options" "$expected" "$(<raftd-cluster/alpha/raftd.env)"
equals "a machine without a directory has left" https://alpha:4001,https://beta:4001,https://delta:4001 \
    "$(<raftd-cluster/web/servers)"
check "the new one has the aliases" verifies delta -verify_hostname kv

cp raftd-cluster/alpha/cert.pem alpha.pem
echo balancer >>raftd-cluster/aliases
gives 0 'for h in beta; do.*cert.pem: web' init renew beta web -ttl 90d
check "a renewed member has the new time" lasts_days beta 90
check "and the new alias" verifies beta -purpose sslserver -verify_hostname balancer
check "a renewed client stays one" verifies web -purpose sslclient
check "another member is not renewed" cmp alpha.pem raftd-cluster/alpha/cert.pem
gives 0 'for h in alpha beta delta; do' init renew
differs "until all are, with new keys" "$(openssl pkey -in alpha.pem)" "$(openssl pkey -in raftd-cluster/alpha/cert.pem)"
check "the old file is kept" cmp alpha.pem raftd-cluster/replaced/*/alpha/cert.pem

ctl init client guest -ttl 7d >/dev/null
ctl init client visitor -ttl 1s >/dev/null
has_expired() {
    ! openssl x509 -in raftd-cluster/visitor/cert.pem -checkend 0 >/dev/null
}
eventually "a temporary certificate expires" 10 has_expired
refuses 2 'certificate of visitor was valid for only [12]s, and has expired.*-force=expired' renew
gives 0 'guest is again valid for only 7d' init renew -force=expired
check "a temporary certificate keeps its lifetime" lasts_days guest 7
ctl init renew guest >/dev/null
check "unless it is named" lasts_days guest 365
rm -r raftd-cluster/{guest,visitor}

refuses 64 '"gamma": raftd-cluster/servers lists no such machine' remove beta gamma
refuses 64 'lists no such machine' remove web
refuses 64 'uses port 4001' remove beta:4002
refuses 64 'no machine would be left' remove alpha beta,delta
gives 0 Wrote init add gamma epsilon
rm -r raftd-cluster/epsilon
gives 0 'members remove gamma.*for h in alpha beta delta; do ssh .*sed -i.*ready -timeout 1m alpha beta delta' \
    init remove Gamma epsilon gamma:4001
equals "removed machines are in no list, whether they had a directory or not" \
    https://alpha:4001,https://beta:4001,https://delta:4001 \
    "$(cat raftd-cluster/{.,admin,web}/servers <(sed -n s/^RAFTD_CLUSTER=//p raftd-cluster/*/raftd.env) | sort -u)"
check "the directory is kept" test -f raftd-cluster/replaced/*/gamma/secret
gives 0 Wrote init add gamma
gives 0 '"expires":null' init remove gamma -json

tail -c +4 users | iconv -t UTF-16LE >raftd-cluster/beta/users
refuses 74 'save the file as UTF-8' client late read

# ---- added options, in a directory whose name needs quotes ----

odd="Anne's \$cluster 2"
ctl init -dir "$odd" alpha beta >/dev/null
added=$'RAFTD_HISTORY_TIME=30d\nRAFTD_BACKUP_DIR=/mnt/anne\'s\nNOTE="a\n# b"\nMORE=a\\\nb'
for host in alpha beta; do
    printf '%s\n' "# A='comment" RAFTD_HISTORY_TIME=7d "$added" RAFTD_LEARNER=1 RAFTD_MAX_DB_SIZE=8G >>"$odd/$host/raftd.env"
done
echo RAFTD_MAX_DB_SIZE=9G >>"$odd/beta/raftd.env"
gives 0 'RAFTD_LEARNER in alpha.*RAFTD_MAX_DB_SIZE in beta/raftd.env .* not copied' init add -dir "$odd" gamma
ctl init add -dir "$odd" delta >init.out 2>/dev/null
for host in gamma delta; do
    equals "$host inherits the options that all members share" "$added" "$(sed '1,/^# Copied/d' "$odd/$host/raftd.env")"
done
matches "the printed renewal is for that directory" "kept in Anne's" "$(sh -c "$(sed -n 's/.*Before that, run: //p' init.out)")"
removal=$(ctl init remove -dir "$odd" gamma delta | grep 'members remove delta')
equals "and the printed removal for that cluster" "https://alpha:4001,https://beta:4001 members remove delta" \
    "$(sh -c 'raftctl() { echo "$RAFTCTL_SERVERS $*"; };'"$removal")"

# ---- members on this machine ----

# type_local ARGUMENT...: types what it prints, except for the status, which an election may fail.
type_local() {
    local pid
    ctl init -dir local "$@" >init.out
    sed -n 's/ && raftctl status$//; s/^    //p' init.out >init.sh
    # shellcheck source=/dev/null
    check "the printed commands wait until the members are ready" . ./init.sh
    for pid in $(jobs -p); do pids[$pid]=$pid; done
}

# The peer ports are 10000 above, where other tests have none.
type_local "localhost:$(port 1)" "127.0.0.2:$(port 1)" "127.0.0.1:$(port 3)"
for directory in local/*-*; do ln -s "$PWD/$directory/log" "$dir/node.${directory#*/}.log"; done
eventually "three members form a cluster" 20 is_whole
eventually "it takes a write" 20 ctl put k v
type_local add "localhost:$(port 4)"
eventually "a fourth has the key" 20 says '^v$' -servers "localhost:$(port 4)" get k
gives 0 'reload the file users' init client -dir local reader read
eventually "and admits a new client" 20 says '^v$' -servers "localhost:$(port 4)" -cert local/reader/cert.pem get k

cp local/reader/cert.pem old.pem
ctl init renew -dir local reader >/dev/null
cp local/reader/cert.pem new.pem
python3 -c '
import os
while not os.path.exists("swapped"):
    for name in "old.pem", "new.pem":
        os.link(name, "next.pem")
        os.rename("next.pem", "local/reader/cert.pem")' &
helpers+=($!)
equals "raftctl works while renewals replace its certificate and key" v "$(
    for _ in {1..20}; do
        ctl -servers "localhost:$(port 4)" -cert local/reader/cert.pem get -stale k 2>&1 | grep .
    done | sort -u
)"
touch swapped
wait "${helpers[-1]}"

ctl user add stored read -out stored.token
gives 0 'users file is unchanged' init client -dir local stored
greps_nothing "a user of the store gets no line" -l stored local/*/users
gives 0 '^v$' -cert local/stored/cert.pem get k
gives 0 '^v$' -token-file stored.token get k
rm -r local/stored
gives 0 "disables.that user's token" init client -dir local stored read
eventually "the list warns of a shadowed user" 20 says 'shadows stored and disables its token' user list
eventually "and so does the log" 20 grep -q 'shadows a user of the store.*user="\?stored' local/*/log

# ---- the founder of a cluster that has grown loses its data ----

founder=grown/localhost-$(port 5)
ctl init -dir grown "localhost:$(port 5)" >/dev/null
ctl init add -dir grown "localhost:$(port 6)" >/dev/null
said=$(cd "$founder" && timeout "$patience" raftd -env-file raftd.env -join-timeout 100 2>&1)
matches "a member without data founds no cluster while one that was added is down" 'no cluster was formed' "$said"
finish

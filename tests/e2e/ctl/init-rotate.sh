#!/usr/bin/env bash
# raftctl init rotate-ca, under writes and a watch. Each member runs in a copy of its directory, as
# on a machine. operations/security.sh types the printed commands.
. "$(dirname "$0")/../lib.sh"
build=$(realpath "$build")
begin 4
. "$(dirname "$0")/lib.sh"
members=()
for n in 1 2 3; do members+=("localhost-$(port $n)"); done
last=${members[2]}

ctl init "$(at 1)" "$(at 2)" "$(at 3)" >/dev/null
ctl init client web write:app/,read:app/ >/dev/null
for n in 1 2 3; do
    cp -r "raftd-cluster/${members[n - 1]}" .
    (cd "${members[n - 1]}" && exec "$build/raftd" -env-file raftd.env) >>"node.$n.log" 2>&1 </dev/null &
    pids[$n]=$!
done
# shellcheck disable=SC1091 # from raftctl init
. raftd-cluster/admin/env
eventually "the cluster is ready" 20 ctl ready "$(at 1)" "$(at 2)" "$(at 3)"
cp -r raftd-cluster/web stolen

send() { # FILE MEMBER...
    local member
    for member in "${@:2}"; do
        cp "raftd-cluster/$member/$1" "$member/new" && mv "$member/new" "$member/$1"
    done
}

all_files() {
    find raftd-cluster -type f -exec cksum {} + | sort
}

# keeps_files STATUS EXTENDED-REGEX ARGUMENT...
keeps_files() {
    local before
    before=$(all_files)
    gives "$1" "$2" init rotate-ca "${@:3}"
    equals "and changes nothing" "$before" "$(all_files)"
}

cas_in() { # DIRECTORY
    grep -c 'BEGIN CERTIFICATE' "raftd-cluster/$1/ca.pem"
}

# curl does not retry, so it shows every failure.
write_on() {
    local n=0
    while [ ! -e enough ] && ((n++ < 5000)); do
        curl -fsSL -m "$patience" --cacert raftd-cluster/web/ca.pem --cert "$(cat writer.path)" -X PUT -d $n \
            "https://$(at $((n % 3 + 1)))/db/app/n" >/dev/null 2>>failures && echo $n >>written
        pause 0.05
    done
}

# The writer's certificate is replaced by a new path, because curl reads the file twice.
equip_writer() { # NAME
    cp raftd-cluster/web/cert.pem "$1.pem"
    echo "$1.pem" >writer.new
    mv writer.new writer.path
}

has_watched_all() {
    [ "$(tail -n 1 written)" = "$(tail -n 1 watched | grep -oP '"value":"\K\d+')" ]
}

equip_writer first
touch failures
in_background watched watch app/ -json
write_on &
writer=$!
helpers+=("$writer")
curl -sN --cacert stolen/ca.pem --cert stolen/cert.pem "https://$(at 3)/db/?watch&prefix=app/" >overheard &
thief=$!
helpers+=("$thief")
eventually "a stolen certificate opens a watch" 20 grep -q app/n overheard

# ---- trust ----

keeps_files 64 'the phases are trust' finish
for phase in reissue drop verify; do keeps_files 64 'first run raftctl init rotate-ca trust' $phase; done
openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -noenc -subj /CN=own -keyout /dev/null -out own.pem 2>/dev/null
printf '\357\273\277# our own\r\n%s' "$(cat own.pem raftd-cluster/web/ca.pem | sed 's/$/\r/')" >edited.pem
mv edited.pem raftd-cluster/web/ca.pem
gives 0 'Phase 1 of 3.*The clients are: admin web.*raftctl init rotate-ca reissue$' init rotate-ca
keeps_files 0 'Phase 1 of 3' trust
keeps_files 0 'Phase 1 of 3'
keeps_files 64 'first run raftctl init rotate-ca reissue' drop
ctl init client late >/dev/null
equals "a new client trusts both CAs" 2 "$(cas_in late)"
send ca.pem "${members[@]:0:2}"
keeps_files 3 "$last refuses the user admin with a certificate of the new CA.*first run .* trust" reissue -timeout 1s -force
send ca.pem "$last"

# ---- reissue ----

cp raftd-cluster/late/cert.pem late.pem
gives 0 'Phase 2 of 3.*rotate-ca drop.*expire on' init rotate-ca reissue
keeps_files 0 'Phase 2 of 3.*rotate-ca drop$' reissue
keeps_files 0 'Phase 1 of 3' trust
equip_writer second
cp late.pem raftd-cluster/late/cert.pem
keeps_files 74 'late has a certificate of the old CA' drop
gives 0 'Phase 2 of 3' init rotate-ca reissue
gives 0 Wrote init renew late
send cert.pem "${members[@]:0:2}"
keeps_files 3 "$last still presents a certificate of the old CA.*first run .* reissue" drop -timeout 1s
keeps_files 64 'first run raftctl init rotate-ca drop' verify
send cert.pem "$last"

# ---- drop ----

mv raftd-cluster/ca-old.key .
keeps_files 74 'ca-old.key is missing' trust
mv ca-old.key raftd-cluster
cp -a raftd-cluster shrunk
ctl init remove "$(at 3)" -dir shrunk >/dev/null
gives 3 "with $last, which has no directory.*members remove" init rotate-ca drop -dir shrunk -timeout 1s -force

gives 0 'Phase 3 of 3.*raftctl init rotate-ca verify$' init rotate-ca drop
keeps_files 0 '"commands":\["raftctl init rotate-ca verify"\]' drop -json
equals "the members and the clients have one CA" "1 1 1" "$(cas_in .) $(cas_in "$last") $(cas_in admin)"
check "but an operator's own CA stays" openssl verify -CAfile raftd-cluster/web/ca.pem own.pem
send ca.pem "${members[@]:0:2}"
keeps_files 3 "$last still accepts certificates of the old CA" verify -timeout 1s
check "the stolen watch is still open there" kill -0 "$thief"
send ca.pem "$last"
keeps_files 0 'refuses those of the old one' verify
cp -a raftd-cluster wider
cat own.pem >>"wider/$last/ca.pem"
gives 0 "$last still trusts the other CAs" init rotate-ca verify -dir wider
eventually "and then it is closed" 10 is_gone "$thief"
for n in 1 2 3; do gives 2 '' -servers "$(at $n)" -cert stolen/cert.pem get app/n; done

touch enough
wait "$writer"
prints_nothing "no write has failed" cat failures
eventually "the administrator's watch has gone on" 20 has_watched_all

# ---- the next rotation, with a member that is down ----

stop 3
gives 0 'Phase 1 of 3' init rotate-ca trust
equals "it has two CAs again" 2 "$(cas_in admin)"
send ca.pem "${members[@]}"
eventually "the running members reload it" 20 says 'add -force' init rotate-ca reissue -timeout 1s
keeps_files 3 "$last cannot be checked.*add -force" reissue -timeout 1s
gives 0 'continuing because of -force.*Phase 2 of 3' init rotate-ca reissue -timeout 1s -force

ctl init alpha -dir foreign >/dev/null
cp own.pem foreign/alpha/cert.pem
gives 74 'alpha/cert.pem is not signed by ca.key' init rotate-ca -dir foreign
finish

#!/usr/bin/env bash
# With TLS and users: etcdctl moves the lead, changes members, and does what cron jobs do.
. "$(dirname "$0")/../lib.sh"
need_programs etcdctl openssl
begin 36
use_memory
cd "$dir" || exit 1

# ctl N ARGUMENT...: at that member.
ctl() {
    timeout "$patience" etcdctl --endpoints "https://localhost:$(port "$1")" "${@:2}" 2>&1 | grep -v '^{'
}

# id_of N: as etcdctl writes it.
id_of() {
    ctl "$1" endpoint status | awk -F ', ' '{ print $2 }'
}

leads() {
    ctl "$1" endpoint status | awk -F ', ' '{ exit $5 != "true" }'
}

is_healthy() {
    curl -sf -m "$patience" -o /dev/null --cacert cert.pem "https://localhost:$(port "$1")/health"
}

# says PATTERN N ARGUMENT...
says() {
    [[ $(ctl "${@:2}") == *$1* ]]
}

# has_members N COUNT
has_members() {
    [ "$(ctl "$1" member list | grep -c started)" = "$2" ]
}

misses_one() {
    curl -s -m "$patience" --cacert cert.pem -H "Authorization: Bearer $(token root)" \
        "https://localhost:$(port 1)/cluster" | grep -q '"active":false'
}

lead() {
    ETCDCTL_ENDPOINTS=$(endpoints https://) timeout "$patience" etcdctl move-leader "${ids[$1]}" >/dev/null 2>&1 &&
        leads "$1"
}

check "openssl makes a certificate" openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 30 \
    -subj /CN=localhost -addext subjectAltName=DNS:localhost -keyout key.pem -out cert.pem 2>openssl.out
add_user root admin
add_user app write
options=(-users users -tls-cert cert.pem -tls-key key.pem -tls-ca cert.pem -tls-client-ca cert.pem)
form_cluster https "${options[@]}"
start 4 "${options[@]}" -secret secret -learner -join "https://localhost:$(port 1)"
eventually "a learner has joined" 20 is_healthy 4
ETCDCTL_CACERT=cert.pem ETCDCTL_USER=root:$(token root)
export ETCDCTL_CACERT ETCDCTL_USER
ids=()
for n in 1 2 3 4; do ids[n]=$(id_of $n); done

# ---- cron jobs ----

equals "defrag succeeds at each member" 4 "$(ETCDCTL_USER=app:$(token app) ctl 1 defrag --cluster | grep -c ^Finished)"
check "alarm disarm succeeds" etcdctl --endpoints "https://localhost:$(port 2)" alarm disarm
matches "member add requires the admin permission" 'permission denied' \
    "$(ETCDCTL_USER=app:$(token app) ctl 1 member add new --peer-urls http://localhost:1)"
matches "and so does member update" 'permission denied' \
    "$(ETCDCTL_USER=app:$(token app) ctl 1 member update 1 --peer-urls http://localhost:1)"
matches "user add of a name in the file says where that user is" 'users file' "$(ctl 1 user add app:password)"

# ---- the lead ----

eventually "move-leader makes member 2 the leader" 20 lead 2
eventually "and then member 1" 20 lead 1
matches "a learner cannot lead" 'bad leader transferee' "$(ctl 1 move-leader "${ids[4]}")"
matches "only the leader takes the call" '"etcdserver: not leader","code":9' "$(curl -s -m "$patience" --cacert cert.pem \
    -H "Authorization: $(token root)" "https://localhost:$(port 2)/v3/maintenance/transfer-leadership" \
    -d "{\"targetID\":$((16#${ids[3]}))}")"
for command in "move-leader ${ids[2]}" "member promote ${ids[4]}" "member remove ${ids[4]}"; do
    # shellcheck disable=SC2086 # a list of words
    matches "${command% *} needs the permission admin" 'permission denied' "$(ETCDCTL_USER=app:$(token app) ctl 1 $command)"
done

# ---- promoting ----

stop 4
eventually "the leader misses the learner" 20 misses_one
ctl 1 put missed by-the-learner >/dev/null
matches "a learner that lags is not promoted" 'in sync with leader' "$(ctl 2 member promote "${ids[4]}")"
start 4 "${options[@]}" -secret secret
eventually "a follower has it promoted when it has caught up" 20 says promoted 2 member promote "${ids[4]}"
equals "and lists it as a voter" 4 "$(ctl 2 member list | grep -c 'false$')"
matches "but only once" 'can only promote a learner member$' "$(ctl 2 member promote "${ids[4]}")"

# ---- removing ----

# removed WHO ASKED N
removed() {
    matches "$1" "Member +${ids[$3]} removed" "$(ctl "$2" member remove "${ids[$3]}")"
    eventually "member $3 then stops" 20 ended "$3"
}

removed "a follower removes itself" 4 4
matches "a second time it is not found" 'member not found' "$(ctl 1 member remove "${ids[4]}")"

kill9 3
eventually "the leader misses a member" 20 misses_one
for n in 1 2; do
    matches "member $n refuses a removal that would leave no majority" 'cluster would stop; wait for the others$' \
        "$(ctl $n member remove "${ids[2]}")"
done
start 3 -tls-cert cert.pem -tls-key key.pem -tls-ca cert.pem -secret secret -ignore-backup-auth
eventually "member 3 is back, and admits everybody" 20 is_healthy 3
matches "it removes no member past the leader's users" 'user name is empty' \
    "$(unset ETCDCTL_USER && ctl 3 member remove "${ids[2]}")"
check "so all three are left" has_members 1 3
stop 3
start 3 "${options[@]}" -secret secret
eventually "member 3 is back" 20 is_healthy 3
eventually "member 1 leads" 20 lead 1

removed "a follower removes the leader" 2 1
check "and lists the other two" has_members 2 2
if leads 2; then n=2 last=3; else n=3 last=2; fi
removed "the leader removes itself" $n $n
matches "the last voter stays" 'it is the only voter' "$(ctl $last member remove "${ids[last]}")"
equals "and works" OK "$(ctl $last put a b)"
finish

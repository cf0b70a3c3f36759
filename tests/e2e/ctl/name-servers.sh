#!/usr/bin/env bash
# raftctl reaches members by name although the first name server is silent. If all are silent, it
# keeps to -timeout, and uses the servers that are given by address.
. "$(dirname "$0")/../lib.sh"
unshare --net --mount true 2>/dev/null || skip "a name server needs root and namespaces"
[ -e /etc/resolv.conf ] || skip "there is no /etc/resolv.conf to replace"
[ -n "${HAS_OWN_NETWORK:-}" ] || HAS_OWN_NETWORK=yes exec unshare --net --mount "$BASH" "$0"
ip link set lo up
begin 0
use_memory
. "$top/tests/e2e/ctl/lib.sh"
unset RES_OPTIONS LOCALDOMAIN

# The second server knows one name, and prints a line for each look-up of it.
/usr/bin/python3 -u - >look-ups <<'EOF' &
import socket, struct

silent, server = socket.socket(type=socket.SOCK_DGRAM), socket.socket(type=socket.SOCK_DGRAM)
silent.bind(("127.0.0.52", 53))
server.bind(("127.0.0.53", 53))
open("listening", "w").close()
while True:
    query, client = server.recvfrom(512)
    question = query[12:query.index(0, 12) + 5]
    is_known = question.startswith(b"\5alpha\4test\0")
    record = b""
    if is_known and question.endswith(b"\0\1\0\1"):  # an IPv4 address
        record = struct.pack(">3HIH", 0xC00C, 1, 1, 0, 4) + socket.inet_aton("127.0.0.1")
        print("alpha")
    head = query[:2] + struct.pack(">5H", 0x8180 if is_known else 0x8183, 1, len(record) > 0, 0, 0)
    server.sendto(head + question + record, client)
EOF
helpers+=($!)
eventually "the name servers listen" 10 [ -e listening ]
echo 'nameserver 127.0.0.53' >resolv.conf
mount --bind resolv.conf /etc/resolv.conf || abort "resolv.conf is replaced"
start 1
eventually "member 1 is ready" 10 ready 1
RAFTCTL_SERVERS=alpha.test:$(port 1)

gives 0 '' put colour blue
gives 3 'resolve host: beta.test' -servers beta.test:1 -timeout "$slow" get colour

printf '%s\n' 'nameserver 127.0.0.52' 'nameserver 127.0.0.53' 'options timeout:30' >resolv.conf
gives 0 '^blue$' get colour
gives 0 'can lose 0' status
earlier=$(wc -l <look-ups)
# shellcheck disable=SC2016 # the command expands it
gives 0 '^none$' lock a -- sh -c 'echo "${RES_OPTIONS-none}"'
equals "the requests of a lock share one look-up" $((earlier + 1)) "$(wc -l <look-ups)"

# The C library would wait for five minutes, and `ctl` ends raftctl sooner.
printf '%s\n' 'nameserver 127.0.0.53' >resolv.conf
start 2 -host alpha.test -bind 127.0.0.1
eventually "member 2, which has a host name, is ready" 10 ready 2
start 3 -host alpha.test -bind 127.0.0.1 -join "alpha.test:$(port 2)"
eventually "member 3 follows it" 10 ready 3
printf '%s\n' 'nameserver 127.0.0.52' 'nameserver 127.0.0.52' 'options timeout:30 attempts:5' >resolv.conf
names=$(printf '%s.test:1,' a b c d e f)
gives 0 '^blue$' -servers "${names}127.0.0.1:$(port 1)" -timeout 10 get colour
gives 0 '' -servers "127.0.0.1:$(port 3)" -timeout 10 put redirected yes
gives 3 'resolve host: alpha.test .no name server has responded' -timeout 0.3s put colour red
gives 3 'resolve host: alpha.test' -timeout 0.3s ready
gives 3 'no answer' -servers "127.0.0.1:$(port 3)" -timeout 1 status
finish

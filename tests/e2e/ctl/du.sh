#!/usr/bin/env bash
# The job of raftctl du: a store is full, and the person on call finds the cause. Then the same in a
# backup, which goes through a pipe. tests/wire/test_sizes has the arithmetic.
. "$(dirname "$0")/../lib.sh"
begin 4
use_memory
. "$top/tests/e2e/ctl/lib.sh"
RAFTCTL_SERVERS=$(at 1)

for user in 'root admin' 'web read:app/config/' 'many read:app/cache/1,write:app/cache/1,read:app/cache/10,read:a/,read:readme,read:z' \
    'none write:elsewhere/'; do
    echo "$user sha256:$(openssl rand -hex 32 | tr -d '\n' | tee "${user%% *}.token" | sha256sum | cut -c 1-64)"
done >users
chmod 600 users ./*.token
export RAFTCTL_TOKEN_FILE=root.token
start 1 -users users -max-db-size 32M
eventually "a member is ready" 10 ready 1
gives 0 $'DIRECTORY\n +0 B +0.0% +0  \\(total\\)$' du

ctl put app/config/colour blue
ctl put 'app/%1B[2J/odd' 1
noise 5000 | ctl put readme
equals "the sizes are those of keys and values" \
    '{"prefix":"app/","keys":2,"bytes":34,"partial":false,"direct":{"keys":0,"bytes":0},"directories":[{"prefix":"app/config/","keys":1,"bytes":21}],"omitted":1}' \
    "$(ctl du app/ -limit 1 -json)"
gives 0 $'app/%1B%5B2J/\n' du app/
gives 0 '1 smaller directory is not shown' du app/ -limit 1
gives 64 'from 1 to 32' du -depth 33

# ---- at the quota ----

noise 500000 >value
for ((i = 0; i < 100; i++)); do
    said=$(ctl put "app/cache/$i" <value 2>&1) || break
done
matches "a rejected write points to du" 'raftctl du' "$said"
eventually "so does status" 10 says 'delete keys, or raise -max-db-size; raftctl .*du shows' status
gives 0 "DIRECTORY. +[0-9.]+ MiB +100.0% +$((i + 2))  app/. +4.9 KiB +0.0% +1  \\(in no subdirectory; the largest is readme, 4.9 KiB\\)" du
gives 0 "  app/. +[0-9.]+ MiB +100.0% +$i  app/cache/" du -depth 2

# ---- permissions ----

gives 0 $' 21 B +100.0% +1  app/config/\n +21 B +100.0% +1  \\(total\\)\n.*only the keys that you may read' \
    du app/ -token-file web.token
gives 0 '"partial":false' du app/config/ -json -token-file web.token
equals "overlapping permissions count each key once" $(($(ctl ls app/cache/1 | wc -l) + 1)) \
    "$(ctl du -json -token-file many.token | grep -oP '^{"prefix":"","keys":\K\d+')"
gives 2 'web may not read' du app/cache/ -token-file web.token
gives 2 'none may not read' du -token-file none.token

# ---- backups ----

ctl backup - | cat >piped.dump
equals "a backup is written to a pipe" 0 "${PIPESTATUS[0]}"
equals "and has the same sizes" "$(ctl du -depth 2 -json)" "$(ctl du -depth 2 -json -from piped.dump)"
equals "so has one in lines" "$(ctl du app/)" "$(ctl backup -lines - 2>/dev/null | ctl du app/ -from -)"
"$raftd" convert -ignore-backup-auth piped.dump etcd.db >/dev/null 2>&1
equals "and an etcd snapshot" "$(ctl du app/)" "$(ctl du app/ -from etcd.db)"
matches "a terminal gets no backup" 'standard output is a terminal' "$(on_terminal '' "'$raftctl' backup -")"
said=$(ctl backup - 2>&1 >/dev/full)
equals "a full disk behind the pipe is an error" "74 raftctl: standard output: No space left on device" "$? $said"
gzip -k piped.dump
gives 2 'not a backup.*compressed' restore piped.dump.gz
printf -- '-----BEGIN AGE ENCRYPTED FILE-----\nYWdl\n' >armoured
matches "raftd restore suggests to decrypt a file" 'not a backup.*decrypt it' "$("$raftd" restore armoured node.2 2>&1)"

# This server sends the backup with one wrong bit.
flip_bit piped.dump 1000000
mv piped.dump backup
python3 - "$(port 3)" 2>/dev/null <<'END' &
import http.server, sys


class Member(http.server.SimpleHTTPRequestHandler):
    def end_headers(self):
        self.send_header("Raftd-Term", "1")
        super().end_headers()

    def send_error(self, *_):
        self.send_response(200)
        self.end_headers()


http.server.HTTPServer(("127.0.0.1", int(sys.argv[1])), Member).serve_forever()
END
helpers+=($!)
eventually "a mock server is ready" 10 curl -sfI -o /dev/null "127.0.0.1:$(port 3)/backup"
said=$(ctl -servers "127.0.0.1:$(port 3)" backup - 2>&1 >altered.dump)
equals "a backup that does not verify fails" "3 raftctl: the backup was truncated or altered in transit: discard the output" \
    "$? $said"

# ---- a new cluster from the backup of one with a users file ----

ctl del -prefix app/cache/ -yes >/dev/null
eventually "a user is stored" 10 ctl user add ops admin -out ops.token
said=$(ctl backup - | "$raftd" restore - node.2)
matches "restore names the option that it needs" 'Imported: 1 user, 0 roles\..*starts only with -users' "$said"
stop 1
said+=$("$raftd" recover node.1)
matches "recover does not know that option" "authentication depends on the member's -users" "$said"
check "neither says that authentication is disabled" [ "${said/authentication is disabled/}" = "$said" ]
finish

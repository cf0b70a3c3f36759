#!/usr/bin/env bash
# raftctl run: names, values, limits, restarts, signals and the terminal.
# shellcheck disable=SC2016,SC2119 # the commands expand their variables; no options are needed
. "$(dirname "$0")/../lib.sh"
begin 34
use_memory
. "$top/tests/e2e/ctl/lib.sh"
exec </dev/null
start_named

# ---- variables ----

ctl put app/db/host db1
ctl put app/log-level.x $'$(touch pwned) \xff\n\n'
ctl put app/empty '' -ttl 1h
ctl put prod/db_host db2
DB_HOST=inherited OTHER=kept gives 0 $'^db1\n\nkept$' run -prefix app/ -- printenv DB_HOST EMPTY OTHER
gives 0 '^db2$' run -prefix app/ -prefix prod/ -- printenv DB_HOST
gives 0 '^db1$' run -prefix prod/ -prefix app/ -- printenv DB_HOST
equals "a value loses only one newline" $'$(touch pwned) \xff\n.' "$(ctl run -prefix app/ -- sh -c 'printf %s. "$LOG_LEVEL_X"')"
ctl put windows/lines $'a\r\nb\r\n'
ctl put windows/return $'c\r'
gives 0 $'^a\r\nb\nc\r$' run -prefix windows/ -- printenv LINES RETURN
for mode in -json -restart; do
    gives 7 '^$' run $mode -prefix app/ -- sh -c 'exit 7'
    gives 127 'No such file' run $mode -prefix app/ -- ./none
    gives 1 'no key begins with prdo/' run $mode -prefix app/ -prefix prdo/ -- true
    equals "no descriptor leaks" "$(ls /proc/self/fd)" "$(ctl run $mode -prefix app/ -- ls /proc/self/fd)"
done
gives 0 '^db1$' run -prefix app/ -prefix none/ -force -- printenv DB_HOST
gives 64 'did you mean -prefix pro/' run -prefix app/ -prefix pro -- true
gives 0 '^db2$' run -prefix prod/db_ -- printenv HOST
gives 2 'trailing slash' run -prefix app -force -- true # accepts the prefix, but not the loss of keys
gives 0 'trailing slash' run -prefix app -force=prefix,unusable -- true
gives 1 'no key begins with none/' run -prefix none/ -force=prefix,unusable -- true
gives 1 'no key begins with none:' run -prefix none -force -- true
gives 0 '^$' run -prefix none -force=prefix,empty -- true
gives 64 'add -force=prefix' run -prefix none -force=empty,unusable -- true
gives 0 '^db1$' run -prefix app/ -optional-prefix none/ -- printenv DB_HOST
gives 0 '^db2$' run -prefix app/ -optional-prefix prod/ -- printenv DB_HOST
gives 0 '^db1$' run -optional-prefix prod/ -prefix app/ -- printenv DB_HOST
gives 0 '^$' run -optional-prefix none/ -- true
gives 1 'no key begins with none/' run -optional-prefix app/ -prefix none/ -- true
gives 64 'prefix is empty' run -optional-prefix '' -- true
gives 64 'only with -restart' run -prefix app/ -splay 1s -- true

ctl put consul/ ''
ctl put consul/db/ ''
gives 1 'no key begins with consul/' run -prefix consul/ -- true
ctl put consul/db/port 5432
gives 0 '^DB_PORT=5432$' run -prefix consul/ -- sh -c 'env | grep ^DB_'

for name in good 1st java-opts tmpdir db/host db-host db.host; do ctl put mixed/$name value; done
gives 2 '/1st .*/db-host and.*/db.host and.*/db/host and.*-allow JAVA_OPTS.*-allow TMPDIR.*6 keys cannot' \
    run -prefix mixed/ -- true
JAVA_OPTS=inherited gives 0 $'/1st .*skipping 6 keys.*\nvalue\ndb1\ninherited$' \
    run -prefix app/ -prefix mixed/ -force -- printenv GOOD DB_HOST JAVA_OPTS
gives 2 'add -force=unusable.*here -force=empty' run -prefix none/ -prefix mixed/ -force -- true
gives 2 'add -force=unusable' run -prefix mixed/ -force=empty,prefix -- true
for name in 1st db-host db.host; do ctl del mixed/$name; done
gives 2 'TMPDIR.*1 key cannot' run -prefix mixed/ -allow JAVA_OPTS -- true
gives 0 $'^value\nvalue$' run -prefix mixed/ -allow java-opts -allow TMPDIR -- printenv JAVA_OPTS TMPDIR
gives 64 'repeat it' run -prefix mixed/ -allow JAVA_OPTS,TMPDIR -- true
for name in TF_VAR_region Logging/Microsoft.AspNetCore; do ctl put case/$name value; done
gives 0 $'^value\nvalue$' run -prefix case/ -keep-case -- printenv TF_VAR_region Logging_Microsoft_AspNetCore
gives 0 $'^value\nvalue$' run -prefix case/ -separator __ -- printenv TF_VAR_REGION LOGGING__MICROSOFT.ASPNETCORE
gives 64 'characters' run -prefix case/ -separator = -- true
ctl put net/Jwt:Key colon
gives 0 '^colon$' run -prefix net/ -separator __ -keep-case -- printenv Jwt__Key
gives 2 'colon requires.*-separator __' run -prefix net/ -- true
JWT__KEY=inherited gives 0 '^colon$' run -prefix net/ -separator __ -force -- printenv JWT__KEY
ctl put net/Jwt/Key slash
ctl put net/LD:PRELOAD value
gives 2 'both set JWT_KEY.*-allow LD_PRELOAD' run -prefix net/ -separator _ -- true
JWT__KEY=inherited gives 0 $'both set JWT__KEY.*\ninherited$' run -prefix net/ -separator __ -force -- printenv JWT__KEY
gives 0 '^Done' import -prefix spring/properties/ -format properties - \
    <<<$'v.origins[0]=a\nv.origins[10]=b\nv.routes[0].uri=c\nv.grid[1][2]=d'
gives 0 $'^a\nb\nc\nd$' run -prefix spring/properties/ -- printenv V_ORIGINS_0 V_ORIGINS_10 V_ROUTES_0_URI V_GRID_1_2
gives 0 '^d$' run -prefix spring/properties/ -separator __ -keep-case -- printenv v.grid__1__2
V_GRID_1_2=inherited gives 0 '^d$' run -prefix spring/properties/ -force -- printenv V_GRID_1_2
gives 0 '^Done' import -prefix spring/yaml/ -format yaml - <<<'v: {origins: [y]}'
gives 0 '^y$' run -prefix spring/properties/ -prefix spring/yaml/ -- printenv V_ORIGINS_0
ctl put case/http_proxy value
gives 2 'allow HTTP_PROXY' run -prefix case/ -keep-case -- true
gives 64 'missing -prefix' run -- true
gives 64 'prefix is empty' run -prefix '' -- true

rejects() { # NAME REGEX; the value is standard input
    ctl put "bad/$1"
    gives 2 "$2" run -prefix bad/ -- true
    gives 0 "$2.*skipping" run -prefix bad/ -force -- true
    ctl del "bad/$1"
}
for name in path ld/preload LD_AUDIT bash-env ifs node.options pythonpath perl5opt https_proxy raftctl/servers; do
    rejects $name "bad/$name would set [A-Z]"
done
for name in '' 1st a=b a%00b %C3%A4 _java_options '[0]' 'a[]' 'a[x]' 'a[0' 'a[0]b' 'a]'; do
    rejects "$name" 'not a valid variable name' <<<value
done
rejects nul 'NUL byte' < <(printf 'a\0b')
ctl put bad/a/b 1
rejects a-b 'would both set A_B'
printf '%0131069d' 0 >largest
rejects xx 'limit of 128 KiB' <largest
ctl put big/x <largest
gives 0 '^131069$' run -prefix big/ -- sh -c 'echo ${#X}'
for n in {1..50}; do printf '{"key":"big/v%d","value":"%0130000d"}\n' "$n" 0; done | ctl import -
gives 2 'environment exceeds' run -prefix big/ -- true

# ---- one revision for all prefixes ----

mkdir -p pair/{a,b}
write_pair() {
    echo "$1" | tee pair/a/a >pair/b/b
    ctl apply -prefix pair/ pair -yes >/dev/null
}
write_pair 0
for ((n = 1; n < 10000; n++)); do write_pair $n; done &
helpers+=($!)
for _ in {1..30}; do
    ctl run -prefix pair/a/ -prefix app/ -prefix prod/ -prefix pair/b/ -- sh -c 'echo $A $B'
done >pairs
stop_writers
equals "prefixes are consistent during writes" 30 "$(awk '$1 == $2' pairs | wc -l)"

# This proxy writes and compacts before the first read of a past revision.
cat >proxy.py <<'END'
import http.client, http.server, os, sys
class Proxy(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        if "&at=" in self.path and not os.path.exists("compacted"):
            os.system(sys.argv[3] + " >compacted")
        member = http.client.HTTPConnection(sys.argv[2])
        member.request("GET", self.path, headers=self.headers)
        response = member.getresponse()
        self.send_response(response.status)
        for name, value in response.getheaders():
            if name.lower() != "transfer-encoding":
                self.send_header(name, value)
        self.end_headers()
        self.wfile.write(response.read())
http.server.HTTPServer(("127.0.0.1", int(sys.argv[1])), Proxy).serve_forever()
END
ctl put first/a old
ctl put second/b old
PATH=$build:$PATH python3 proxy.py "$(port 9)" "$(at 1)" \
    'raftctl put first/a new; raftctl compact -yes $(raftctl put second/b new -json | tr -cd 0-9)' 2>proxy.log &
helpers+=($!)
eventually "the proxy listens" 10 curl -sf -m "$patience" -o /dev/null "$(at 9)/livez"
gives 0 $'^new\nnew$' run -servers "$(at 9)" -prefix first/ -prefix second/ -- printenv A B

# ---- -restart ----

in_background starts run -prefix app/ -prefix prod/ -restart -- sh -c \
    'trap "echo usr1" USR1; trap "exit 9" TERM; sleep 600 & echo $! >child; echo $DB_HOST$K1$K5000; until wait; do :; done'
eventually "the program starts" 5 holds starts db2
child=$(<child)
ctl put prod/db_host $'db2\n'
ctl put app/db/host shadowed
ctl put app/path /nowhere
eventually "an invalid key is reported" 5 grep -q 'would set PATH' starts.log
ctl del app/path
eventually "so is the recovery" 5 grep -q 'current again' starts.log
check "none of these writes has restarted the program" runs "$child"
mkdir many
for n in {1..5000}; do echo + >"many/k$n"; done
gives 0 'create 5000 keys' apply -prefix app/ many -yes
eventually "an apply restarts it once" 10 holds starts 'db2 db2++'
check "its descendants have exited" is_gone "$child"
ctl put prod/db_host db3
eventually "the second prefix is watched too" 5 holds starts 'db2 db2++ db3++'
kill -USR1 "$job"
eventually "signals are forwarded" 5 grep -q usr1 starts
kill -TERM "$job"
ends "the exit status is the program's" 9

stubborn='trap "echo term" TERM; echo $DB_HOST; while :; do sleep 0.1; done'
in_background stopped run -prefix prod/ -restart -- sh -c "$stubborn"
stopped=$job
in_background killed run -prefix prod/ -restart -- sh -c "$stubborn"
for name in stopped killed; do eventually "a program that survives SIGTERM starts" 5 holds $name db3; done
ctl put prod/db_host db4
eventually "a restart begins" 5 holds stopped 'db3 term'
kill -TERM "$stopped"
eventually "the program is killed and restarted" 15 holds killed 'db3 term db4'
ends "SIGTERM cancels a restart" 137 "$stopped"
kill -KILL "$job"
eventually "the program gets SIGTERM if raftctl is killed" 5 holds killed 'db3 term db4 term'
check "a program that is being restarted gets no second SIGTERM" holds stopped 'db3 term'

# As process 1 of a container, with and without its own /proc.
if may_mount; then
    for proc in --mount-proc --mount; do
        ctl put prod/db_host db5
        unshare --pid --kill-child $proc "$raftctl" run -prefix prod/ -restart -- sh -c \
            'trap "echo term; exit 9" TERM; (true &); echo $DB_HOST; while :; do sleep 0.1; done' >init$proc 2>>init.log &
        job=$!
        helpers+=("$job")
        eventually "process 1 starts the program ($proc)" 5 holds init$proc db5
        ctl put prod/db_host db6
        eventually "and restarts it with SIGTERM" 5 holds init$proc 'db5 term db6'
        kill -TERM "$(grep -ls "^PPid:.$job$" /proc/[0-9]*/status | cut -d / -f 3)"
        ends "and forwards SIGTERM" 9
    done
else
    skip_part "process 1 needs a namespace"
fi

cat >interactive.py <<'END'
import signal
signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGINT])
print("read", open("/dev/tty").readline(), flush=True)
signal.sigwait([signal.SIGINT])
print("twice" if signal.sigtimedwait([signal.SIGINT], 0.5) else "once")
END
{
    echo typed
    wait_for "$patience" grep -qs 'read typed' shown
    printf '\003'
    wait_for "$patience" grep -qE '^(\^C)?(once|twice)' shown
} | timeout "$patience" script -qfec "exec $raftctl run -prefix prod/ -restart -- python3 interactive.py" shown >/dev/null
matches "the program reads the terminal, and gets one SIGINT" 'read typed.*once' "$(<shown)"
finish

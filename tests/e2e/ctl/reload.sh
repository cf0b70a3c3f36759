#!/usr/bin/env bash
# CONFIGURING APPLICATIONS in raftd-recipes(7), with a real HAProxy.
# shellcheck disable=SC2016,SC2119 # the commands expand their variables; no options are needed
. "$(dirname "$0")/../lib.sh"
begin 37
use_memory
. "$top/tests/e2e/ctl/lib.sh"
exec </dev/null
. "$top/tests/e2e/operations/lib.sh"
need_programs haproxy
start_named
mkdir bin config etc
PATH=$dir/bin:$build:$PATH

ctl put defaults/db/host localhost
ctl put prod/db/host db1
echo 'echo $DB_HOST' >app
chmod +x app
equals "the program gets the override" db1 "$(example run-app | timeout "$patience" sh)"

# It reloads with -sf, because a master process ignores SIGUSR2 until its last reload is complete.
cat >bin/systemctl <<'END'
#!/bin/sh
echo "$1" >>reloads
exec haproxy -D -n 100 -p "$PWD/pid" -f "$PWD/haproxy.cfg" -sf $(cat pid 2>/dev/null)
END
chmod +x bin/systemctl
example reload-haproxy | sed "s|/etc/haproxy|$dir/etc|" >etc/reload
save_example follow-haproxy "s|/etc/haproxy|$dir/etc|; s/^raftctl/exec &/"
printf 'defaults\n mode http\n timeout client 5s\n timeout server 5s\n timeout connect 5s' >config/00-defaults.cfg

publish() { # THE BACKEND THAT IS USED, THE BACKEND THAT IS DEFINED
    rm -f config/backend-*
    printf 'frontend web\n bind 127.0.0.1:%s\n default_backend %s\n' "$(port 9)" "$1" >config/frontend.cfg
    printf 'backend %s\n http-request return content-type text/plain string %s\n' "$2" "$2" >"config/backend-$2.cfg"
    example publish-haproxy | sh >>raftctl.log
}
serves() {
    [ "$(curl -s -m "$patience" "127.0.0.1:$(port 9)")" = "$1" ]
}

publish blue blue
sh follow-haproxy >node.follow.log 2>&1 &
helpers+=($!)
eventually "HAProxy serves the first configuration" 5 serves blue
publish green green
eventually "and a change to several files" 5 serves green
cp etc/haproxy.cfg good.cfg
publish green red
eventually "an invalid configuration is reported" 5 grep -q 'sh exited with status 1' node.follow.log
check "the old configuration is still served" serves green
check "and still installed" cmp good.cfg etc/haproxy.cfg
publish red red
eventually "the correction is served" 5 serves red
equals "each valid apply has caused one reload" 3 "$(wc -l <etc/reloads)"
kill -TERM "$(<etc/pid)"
finish

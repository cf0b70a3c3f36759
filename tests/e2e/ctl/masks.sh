#!/usr/bin/env bash
# raftctl's previews and the console mask the same secrets, and raftctl prints no terminal escapes.
# tests/ctl/masks.json has the cases of each rule, which tests/ctl/test_mask checks for raftctl.
. "$(dirname "$0")/../lib.sh"
begin 31
. "$top/tests/e2e/ctl/lib.sh"
exec </dev/null
RAFTCTL_SERVERS=$(at 1)
start_cluster 1

sensitive=(password 'é pass' APP_KEY aws_credential)
ordinary=(bypass api key)
expected=$(printf '%s\n' "${sensitive[@]}" | sort)

mkdir files
for name in "${sensitive[@]}" "${ordinary[@]}"; do
    printf '<%s>' "$name" >"files/$name"
done

# masked_by ARGUMENT...: prints the names whose values that preview does not print.
masked_by() {
    local name preview
    preview=$(ctl "$@" -diff)
    for name in "${sensitive[@]}" "${ordinary[@]}"; do
        [[ $preview == *"<$name>"* ]] || echo "$name"
    done | sort
}

equals "apply masks these keys" "$expected" "$(masked_by apply -prefix m/ files -dry-run)"
gives 0 'create m/api: 5 bytes.*undo [0-9]+' apply -prefix m/ files -yes
applied=${said##* }
greps_nothing "without -diff, the preview has no value" '<' <<<"$said"
equals "undo masks these keys" "$expected" "$(masked_by undo "$applied" -dry-run)"
equals "history masks these keys" "$expected" "$(masked_by history -revision "$applied" -limit 100)"
lacks "which shows no value without -diff" '<' ctl history -revision "$applied"
gives 0 'created: the value is masked' history m/APP_KEY
gives 0 'created: "<APP_KEY>"' history m/APP_KEY -show-secrets
gives 0 'created: "<api>"' history m/api

# ---- secrets within values ----

# Each line is the content of a file, with printf's escapes. Those with "hunter2" have a secret.
mkdir values
n=10
while read -r text; do
    printf %b "$text" >values/$n
    n=$((n + 1))
done <<'END'
-----BEGIN PRIVATE KEY-----\nhunter2\n-----END PRIVATE KEY-----
AGE-SECRET-KEY-1hunter2
key: LS0tLS1CRUdJTihunter2
postgres://shop:hunter2@db/shop
aws_credential=hunter2
{"host": "db", "password": "hunter2"}
kind: Secret\nstringData:\n  dsn: hunter2
kind: ConfigMap\ndata:\n  a: b
a token expires
END
printf 'pw=hunter2' | iconv -t UTF-16LE >values/$n
secrets=$(cd values && grep -alP 'hunter2|h\x00u' -- * | paste -sd ' ')

# hides ARGUMENT...: that preview prints the secrets only with -show-secrets.
hides() {
    lacks "$* masks the secrets" 'hunter2|h.x00u' ctl "$@" -dry-run
    gives 0 'shop:hunter2@db' "$@" -dry-run -show-secrets
}

hides apply -prefix v/ values
hides apply -prefix v/ values -diff
equals "apply masks parts of these values" "$secrets" "$(ctl apply -prefix v/ values -diff -dry-run |
    awk '$1 == "create" { name = substr($2, 3) } index($0, "********") { print name }' | uniq | paste -sd ' ')"
gives 0 'undo [0-9]+' apply -prefix v/ values -yes
hides undo "${said##* }" -diff
hides mv -prefix v/ w/ -diff
echo A=1 >a.env
hides import -prefix v/ -format env -prune -force -diff a.env
ctl put m/secrets/db hunter2
lacks "the name of the original masks its copy" hunter2 ctl cp m/secrets/db m/plain -diff -dry-run
ctl backup dump >/dev/null 2>&1
ctl put v/15 '{"host": "db", "password": "hunter2 and more"}'
ctl del v/13
hides restore -prefix v/ dump
gives 0 $'v/15\n +-\\{"host": "db", "password": "\\*{8}"\\}\n +\\+\\{"host"' restore -prefix v/ dump -diff -dry-run
gives 0 'change v/15: from 46 to 37 bytes' restore -prefix v/ dump -dry-run
lacks "history KEY masks secrets within values" hunter2 ctl history v/15
lacks "also in a diff" hunter2 ctl history v/15 -diff

if has_node; then
    cp "$top"/src/console/secrets.js secrets.mjs
    prints_nothing "the console agrees with each case" node --input-type=module - "$top/tests/ctl/masks.json" <<'END'
import {readFileSync} from 'node:fs';
import {containsSecret, isSensitive} from './secrets.mjs';

const cases = JSON.parse(readFileSync(process.argv[2], 'latin1'));
const hidesSecret = piece => !containsSecret(`${piece.repeat((2 << 20) / piece.length)}\xff a://u:x@h`);
const failures = [
  ...cases.sensitive_keys.filter(key => !isSensitive(key)),
  ...cases.ordinary_keys.filter(isSensitive),
  ...cases.secrets.filter(([value]) => !containsSecret(value)),
  ...cases.ordinary_values.filter(containsSecret),
  ...cases.repeated.filter(hidesSecret),
];
for (const failure of failures) console.log(JSON.stringify(failure));
END
else
    skip_part "the console's rules need Node.js 26"
fi

# ---- terminal escapes in what other users have written ----

hostile=$'\e[2J\xc2\x9b2J\xe2\x80\xae\x7f\r'
key=lock/$hostile

# shows_no_control STATUS REGEX ARGUMENT...
shows_no_control() {
    gives "$@"
    LC_ALL=C greps_nothing "and prints no control character" -P '[\x1b\x7f\r]|\xc2\x9b|\xe2\x80\xae' <<<"$said"
}

script -qfc "$raftctl watch lock/" changes >/dev/null &
helpers+=($!)
set_key "$key" "$hostile" -ttl 1h
eventually "on a terminal, a watch uses JSON's escapes" 10 grep -qsF '"\u001B[2J\u009B2J\u202E\u007F\r"' changes
shows_no_control 3 'is held by .x1b\[2J' lock "$hostile" -timeout "$slow" -- true
shows_no_control 0 'x1b' get -prefix lock/
shows_no_control 0 'x1b' history -prefix lock/ -diff
shows_no_control 0 '%1B' ls
shows_no_control 0 '%1B' du lock/
shows_no_control 0 'x1b' top -once
printf %s "$hostile" >"files/$hostile"
shows_no_control 0 'x1b' apply -prefix m/ files -diff -yes
shows_no_control 0 'x1b' undo "${said##* }" -diff -dry-run
shows_no_control 2 '%1B' run -prefix m/ -- true
finish

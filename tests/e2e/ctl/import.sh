#!/usr/bin/env bash
# raftctl import -format, and its recipes in raftd-recipes(7). many.sh tests JSON Lines.
# shellcheck disable=SC2016 # a $ in single quotes is input for raftctl
. "$(dirname "$0")/../lib.sh"
begin 33
use_memory
. "$top/tests/e2e/ctl/lib.sh"

for name in admin web; do ctl token $name >$name.token; done
sed -n 's|^admin -|admin admin|p; s|^web -|web write:web/,write:two/|p' admin.token web.token >users
(umask 077 && openssl rand -hex 32 >secret)
export RAFTCTL_TOKEN_FILE=admin.token
start_named -users users -secret secret
export RAFTCTL_TOKEN_FILE=web.token

# pairs PREFIX: prints NAME="VALUE" for each key, in one line.
pairs() {
    ctl get -prefix "$1" -json 2>>raftctl.log |
        sed -E 's|^\{"key":"'"$1"'([^"]*)","etag":[0-9]+,"value(_base64)?":(.*)\}$|\1=\3|' | paste -sd ' '
}

# imports FORMAT PAIRS [OPTION...]: imports standard input under a new `prefix`.
imported=0
imports() {
    prefix=web/$((++imported))/
    gives 0 'Imported [0-9]+ key' import -prefix $prefix -format "$1" - "${@:3}"
    equals "and writes these keys" "$2" "$(pairs $prefix)"
}

# refuses FORMAT LINE EXTENDED-REGEX: for standard input.
refuses() {
    gives 2 "nothing was written: standard input, line $2: .*$3" import -prefix web/refused/ -format "$1" -
}

# objects FORMAT EXTENDED-REGEX [OPTION...]: for standard input.
objects() {
    gives 2 "$2.*nothing was changed" import -prefix web/refused/ -format "$1" - "${@:3}"
}

as_admin() {
    RAFTCTL_TOKEN_FILE=admin.token "$@"
}

# refuses_each FORMAT: each input line is LINE|EXTENDED-REGEX|TEXT, with printf's escapes in TEXT.
refuses_each() {
    local line regex text
    while IFS='|' read -r line regex text; do
        refuses "$1" "$line" "$regex" < <(printf %b "$text")
    done
}

# ---- .env ----

cat >.env <<'END'
# a comment with a ' in it

V_PLAIN=007
export V_URL=postgres://u:p%40@db/app?ssl=1
  V_COMMENT=a # comment
V_EMPTY=
V_NOTHING= # comment
V_SINGLE='$x ${y} \n "z" # `w`'
V_DOUBLE=" it's \"é😀\" # \d 5$" # comment
V_LINES="one
# two"
V_NEWLINE='one
'
V_REFERENCE="${V_PLAIN}-${V_NEWLINE}"
END
variables() {
    "$@" env -0 | grep -z ^V_ | sort -z
}
variables sh -ac '. ./.env && exec "$@"' sh >expected
sed 's/$/\r/' .env >crlf
tr '\n' '\r' <.env >cr
head -c -1 .env >unterminated
for encoding in UTF-8 UTF-16LE UTF-16BE; do
    { printf '\xef\xbb\xbf' && cat crlf; } | iconv -f UTF-8 -t $encoding >$encoding.env
done
for file in .env crlf cr unterminated UTF-*; do
    gives 0 '^Done, at revision.*Imported 10 keys.$' import -prefix "web/$file/" -format env "$file"
    check "run gives the same values as sh" cmp expected <(variables ctl run -prefix "web/$file/" --)
done

imports env 'A="two words & more" B="[\"x\"]" C="1\r\n2" D="host=db port=1" E="-Xmx1g -Da=b"' <<'END'
A = two words & more
B=["x"]
C="1\r\n2"
D=host=db port=1
E=-Xmx1g -Da=b
END
imports env '_A="1" db.host="2"' <<<$'_A=1\ndb.host=2'
matches "names that run cannot keep get a warning" 'line 1: _A: .*rejects.*line 2: db.host: .*converts' "$said"
as_admin gives 0 'line 1: JAVA_OPTS: .*-allow' import -all -format env -dry-run - <<<JAVA_OPTS=hunter2
as_admin gives 0 '30 names in total' import -all -format env -dry-run <(seq -f 'a%g=' 30)

imports env 'A="~/x" B="" C="~/x b:/c "' <<<$'A=~/x\nB=\nC="${A:-a} ${B:-b}:${HOME:-/c} ${D:-}"' -force=incomplete
refuses env 1 'about #.*line 2: .*NAME=VALUE.*line 3: .*escape.*line 5: .*closing quote.*line 6: the name is also' \
    <<<$'A=hunter2#$x\nhunter2 "\nB="\\\\"\nhunter2=${A}\nC="x"y\nA=2'
equals "each faulty line is reported once" 5 "$(wc -l <<<"$said")"
refuses env 1001 'too many errors' < <(seq 2000)
refuses_each env <<'END'
4|A is also set in line 1|A='hunter2\n'\r\nB=2\rA=3
2|about #|A=1\nB=hunter2#x
1|# within brackets|A=["hunter2 #x"]
1|about \$|A=x$hunter2
1|about \$|A="$(hunter2)"
1|an earlier line|A=${HOME}
2|an earlier line|A=1\nB=${A:?hunter2}
1|an earlier line|A=${:-x}
1|plain text|B=${A:-$hunter2}
1|backticks|A=`hunter2`
1|unquoted backslash|A=C:\\hunter2
1|backslash escape|A="hunter2\\t"
1|no-break space|A=hunter2\xc2\xa0
1|a quote within|A=hunter2"x"
1|where this value ends|export A=hunter2 B=2
1|where this value ends|A=hunter2; export A
1|add the closing quote|A="hunter2\nB=2\n
1|closing quote in line 2|A="x\nB="hunter2"
2|expected NAME=VALUE|A=1\nhunter2
1|name is empty|=hunter2
2|not UTF-8|A=1\nB=hunter2\xe9
1|not UTF-8|A\x00=\x00
1|not UTF-8|\xff\xfeA\x00=\x00\x3d\xd8
1|not UTF-8|\xff\xfeA\x00=\x00x
END

V_SET=hunter2 objects env 'environment sets V_SET, .*-force=incomplete' <<<'A=${V_SET:-changeme}'
V_SET=hunter2 imports env 'A="changeme"' -force=incomplete <<<'A=${V_SET:-changeme}'
V_SET=x V_EMPTY='' V_OWN=x imports env 'A="xyzo" V_OWN="o"' <<<$'V_OWN=o\nA=${V_SET:-x}${V_EMPTY:-y}${V_NO:-z}${V_OWN:-w}'
matches "a default that hides nothing gets no warning" '^Done' "$said"

# ---- other formats given as env ----

printf '%s\n' 'ports = [' '  80,' ']' '[db] # main' 'Host = "a"' 'version = 1.10' >app.toml
printf '%s\n' "; it's a comment" 'top = 5%' '[db]' 'Host = a' 'flag' >app.ini
for format in toml ini; do
    gives 2 'expected NAME=VALUE' import -all -format env app.$format
done
echo 'A="x"' | tee valid.toml >valid.properties
for file in valid.*; do
    gives 0 'Imported 1 key' import -prefix "web/$file/" -format env "$file"
    equals "the name $file does not select a format" 'A="x"' "$(pairs "web/$file/")"
done
refuses env 4 'about #' <<<$'A="\n[section]\n"\nB=a#b'

# ---- properties ----

while IFS='|' read -r wanted text; do
    imports properties "$wanted" < <(printf %b "$text")
done <<'END'
a.b="1" c="2 " d="3" e="" f="= 4"|a.b=1\r\n  c : 2 \rd\t\f3\ne\nf = = 4
a="\"x\" # ${y:z}"|# comment \\\n! comment\na="x" # ${y:z}
a="1,#2" b="\\" c="3" d="4"|a=1,\\\n   #2\nb=\\\\\nc=3\\\n\nd=4\\
a%20%3D%3A=" \t\nq"|a\\ \\=\\:=\\ \\t\\n\\q
a="é😀é"|a=\\u00\\\n  E9\\ud83d\\ude00é
a="1" b="2"|#---\na=1\n# title\n#---\n\n #---\n\n#----\nb=2\n#---
a="3"|a=1\na=2\na=3
END
matches "a repeated property gets a warning" 'line 3: this name is also set in line 2' "$said"
refuses_each properties <<'END'
3|four hexadecimal digits|a=\\\n1\nb=C:\\users\\hunter2
1|surrogate pair|a=hunter2\\ud83d
1|name is empty|=hunter2
2|not UTF-8|a=é\nb=\xe9
1|not UTF-8|a=\xe9
3|second Spring document.*-document|a=1\n#---\na=2
END
as_admin gives 0 $'^b\nThis would' import -all -format properties -document 2 -dry-run - <<<$'a=1\n#---\nb=2\n!---\nc=3'
gives 2 'lower -document' import -all -format properties -document 2 - <<<a=1

# ---- names that run rejects ----

while IFS='|' read -r format regex text; do
    gives 0 "$regex" import -prefix web/ -format "$format" -dry-run - < <(printf %b "$text")
done <<'END'
json|Jwt:Key: .*-separator __|{"Jwt:Key": "hunter2"}
yaml|line 2: a/b: .*web/a.b also sets A_B|a.b: 1\na: {b: 2}
properties|a\[x\]: raftctl run rejects|a[x]=hunter2
properties|^web/a%5B0%5D|a[0]=1
env|-allow HTTP_PROXY|http_proxy=hunter2
consul|1st: raftctl run rejects|[{"key": "1st", "value": "eA=="}]
properties|^web/server.port|server.port=1
END
gives 0 'line 2: a name without a value' import -prefix web/pasted/ -format properties - \
    <<<$'key=BEGIN\nhunter2+a\nhunter2+b==\nhunter2+b=='
greps_nothing "no warning shows a line of a pasted secret" hunter2 <<<"$said"
as_admin gives 0 '^a/x' import -all -format yaml -dry-run - <<<'{a: {x: 1}, python: {x: 1}}'

# ---- JSON and YAML ----

for format in json yaml; do
    imports $format 'n/0="1.10" n/1="1e3" n/2="-0" n/3="98765432109876543210" n/4="1E999"' \
        <<<'{"n": [1.10, 1e3, -0, 98765432109876543210, 1E999]}'
    imports $format 'a/b/0/c="true" d%20%25="" e="null" f="é\"\n\\"' \
        <<<'{"a": {"b": [{"c": true}]}, "d %": null, "e": "null", "f": "\u00e9\"\n\\", "g": [], "h": {}}'
    matches "empty containers get a warning" 'creates no key \(2 ' "$said"
    imports $format '0/a="1" 1="b"' <<<'[{"a": 1}, "b"]'
    matches "a list at the top level gets no warning" '^Done' "$said"
    refuses_each $format <<'END'
2|a is also set in line 1|{"a": {"x": "hunter2"},\n"a": {"y": 2}}
2|web/refused/a/b is also set in line 1|{"a/b": 1,\n"a": {"b": 2}}
1|\\x1b is also set|{"\\u001b": 1, "\\u001b": 2}
1|name is empty|{"": 1}
1|is a single value|"hunter2"
2|invalid|{"a": 1,\n"b": "hunter2\n\n
END
    refuses $format 1 'levels deep' < <(printf '[%.0s' {1..10000})
    gives 1 'has no keys' import -prefix web/ -format $format - <<<'{}'
done
imports json 'a="//x" b/0="1" c="/*y*/"' <<<$'// "\n{"a": "//x", /* ,\n */ "b": [1/**/,], "c"/**/: "/*y*/",} // end'
refuses_each json <<'END'
1|double quotes|{"a": hunter2}
1|double quotes|{"a": 007}
1|double quotes|{"a": 1e999x}
1|name in double quotes|{a: 1}
1|quotes.*line 2: .*quotes|{"a": tru,\n"b": nullx}
1|add a colon|{"a" 1}
2|missing comma|{"a": 1\n"b": 2}
1|extra comma|{"a": [1,,]}
1|write a comment|{"a": 1 # hunter2\n}
1|write a comment|{"a": 1 /*/ hunter2\n}
1|ends too early|{"a": 1
2|for JSON Lines|{"a": 1}\n{"a": 2}
END

imports yaml 'a="007" b="no" c="" d="x\ny\n" e="~" null="0x1F"' \
    <<<$'---\na: 007\nb: no\nc: ~\nd: |\n  x\n  y\ne: !!str ~\nnull: 0x1F\n---'
imports yaml 'a/x/p="1" a/y="1" b/y="2" b/z="2" c/x/q="3" c/y="1" c/z="2" d/%3C%3C="2"' <<'END'
a: &a {x: {p: 1}, y: 1}
b: &b {y: 2, z: &two 2}
c: {x: {q: 3}, <<: [*a, *b]}
d: {"<<": *two}
END
refuses_each yaml <<'END'
1|name of an anchor|a: &x:y hunter2
1|name of an anchor|a: &x?y hunter2
2|name of an anchor|é😀: &x 1\nb: &x:y hunter2
1|tag.*line 2: .*tag|a: !x 1\nb: !y 2
3|second YAML document.*-document|a: 1\n---\nb: 2
1|alias is undefined|a: *hunter2
1|alias.*line 2: .*alias|a: *x\nb: *y
2|refers to itself|a: &a 1\nb: &a [*a]
1|tag is not supported|a: !hunter2
1|merge only mappings|<<: hunter2
2|second <<|<<: {a: 1}\n<<: {b: 1}
1|cannot be a name|a: {{ hunter2 }}
2|expected ':'|a: 1\nhunter2\n\nc: 2
2|indentation|a:\n\tb: hunter2
2|remove the character|a: é\nb: \x01
END

imports yaml 'a=":y"' <<<'a: &x :y # unlike &x:y'
printf '%s\n' --- 'a: !x [1]' --- --- 'b: 2' --- 'c: 3' >profiles.yml
as_admin gives 0 $'^b\nThis would' import -all -format yaml -document 2 -dry-run profiles.yml
gives 2 'lower -document' import -all -format yaml -document 4 profiles.yml
gives 64 'requires -format yaml' import -all -format json -document 1 profiles.yml

# ---- a repeated import ----

again=(import -prefix web/again/ -format yaml -)
gives 0 'Imported 3 keys' "${again[@]}" <<<'é: [a, b, c]'
gives 0 $'^(raftctl: [^\n]*run rejects[^\n]*\n){3}Done, at revision [0-9]+. No value has changed.\nImported 3 keys.$' \
    "${again[@]}" <<<'é: [a, b, c]'
gives 2 '2 keys would remain in a list.*%A9/1, .*%A9/2.*-prune.*-force=incomplete' "${again[@]}" <<<'é: [a]'
gives 2 '3 keys would remain in a list' "${again[@]}" -dry-run <<<'{é: [], b: 1}'
gives 0 'Imported 1 key' "${again[@]}" -force=incomplete <<<'é: [a]'
gives 0 'warning: the file lacks 2 keys.*%A9/1, .*%A9/2.*-prune deletes' "${again[@]}" <<<'é: {0: a}'
gives 0 '%C3%A9/2' "${again[@]}" -prune -dry-run <<<'é: [a]'
gives 2 'none of the existing keys' "${again[@]}" -prune -yes <<<'other: 1'
equals "no key has been deleted so far" 3 "$(ctl ls web/again/ | wc -l)"
gives 0 'raftctl undo' "${again[@]}" -prune -yes <<<'é: [z]'
equals "-prune leaves the keys of the file" '%C3%A9/0="z"' "$(pairs web/again/)"
gives 64 'add -format' import -prune -
gives 64 'require -prune' "${again[@]}" -diff

list=(import -prefix web/list/ -format json -)
ctl put web/list/v2 other
gives 0 'lacks 1 key .*web/list/v2' "${list[@]}" <<<'[{"a": 1, "b": 2}]'
gives 2 '1 key would remain in a list.*web/list/0/b' "${list[@]}" <<<'[{"a": 1}]'

# ---- keys with a TTL ----

timed=(import -prefix web/timed/ -format env -)
ctl put web/timed/A old -ttl 1h
gives 2 'TTL or a lease .web/timed/A.*-include-ttl.*-skip-ttl' "${timed[@]}" -force <<<$'A=1\nB=2'
gives 0 '^Imported 0 keys' "${timed[@]}" -skip-ttl <<<A=1
gives 0 'Imported 1 key' "${timed[@]}" -skip-ttl <<<$'A=1\nB=2'
equals "-skip-ttl keeps the key" old "$(ctl get web/timed/A)"
gives 2 'would lose a TTL.*web/timed/A' import -all -format json - <<<'{"web": {"timed/A": 1, "z": [1]}}'
gives 0 'Imported 1 key' "${timed[@]}" -include-ttl <<<A=1
equals "-include-ttl makes the key permanent" 'A="1" B="2"' "$(pairs web/timed/)"
ctl put two/A old -ttl 1h -token-file admin.token
gives 2 'would lose a TTL or a lease .two/A.: [^(]*$' import -all -format json - <<<'{"two/A": 1, "web/two": 1}'
gives 0 'Imported 2 keys' import -all -format json - <<<'{"two/B": 1, "web/two": 1}'

# ---- values that do not parse ----

objects json 'web/refused/a.json is not valid JSON.*b.yml is not valid YAML.*-force=syntax' \
    <<<'{"a.json": "{hunter2", "b.yml": "[hunter2"}'
imports json 'a.json="{"' -force=syntax <<<'{"a.json": "{"}'
gives 2 '29.json is not.*further values.*nothing was changed' import - \
    < <(seq -f '{"key":"web/refused/%g.json","value":"hunter2"}' 10 99)
gives 0 '^Imported 1 key' import - -force=syntax <<<'{"key":"web/forced.json","value":"{"}'

# ---- Consul ----

cat >consul.json <<'END'
[{"key": "c/", "flags": 0, "value": ""},
 {"key": "c/binary", "flags": 18446744073709551615, "value": "/wA="},
 {"key": "c/d/", "flags": 0, "value": "eA=="},
 {"key": "c/null", "flags": 0, "value": null}]
END
imports consul 'c/binary="/wA=" c/d/="x" c/null=""' -force=incomplete <consul.json
equals "base64 is decoded" ' ff 00' "$(ctl get "${prefix}c/binary" | od -An -tx1)"
objects consul 'flags of 1 key would be lost .c/binary.*-force=incomplete' <consul.json
objects json 'use -format consul' <consul.json
refuses_each consul <<'END'
1|not a list|{"a": 1}
1|lacks "key"|[[1]]
2|not base64|[{"key": "a",\n"value": "hunter2"}]
2|also set in line 1|[{"key": "a", "value": ""},\n{"key": "a", "value": ""}]
END

# ---- etcd ----

cat >etcd.json <<'END'
{"header":{"cluster_id":14841639068965178418,"member_id":10276657743932975437,"revision":9,"raft_term":2},"kvs":[
{"key":"ZS9iaW5hcnkA","create_revision":2,"mod_revision":2,"version":1,"value":"/wA="},
{"key":"ZS9lbXB0eQ==","create_revision":3,"mod_revision":3,"version":1},
{"key":"ZS9sb2Nr","create_revision":4,"mod_revision":4,"version":1,"value":"eA==","lease":7587892834839424007}
],"count":3}
END
imports etcd 'e/binary%00="/wA=" e/empty=""' -skip-ttl <etcd.json
imports etcd 'e/binary%00="/wA=" e/empty="" e/lock="x"' -include-ttl <etcd.json
objects etcd '1 key with a lease .e/lock.*-skip-ttl' -force <etcd.json
for format in json yaml env properties consul; do
    imports $format 'e/binary%00="/wA=" e/empty=""' -skip-ttl < <(sed 's/$/\r/' etcd.json | iconv -t UTF-16)
    matches "etcd's output is recognized" 'is read as with -format etcd' "$said"
done
imports json 'kvs/0/key="a" raft_term="1"' <<<'{"kvs": [{"key": "a"}], "raft_term": 1}'
cut='{"header": {}, "kvs": [{"key": "YQ==", "value": "eA==", "lease": "0"}], "more": true}'
imports etcd 'a="x"' -force=incomplete <<<"$cut"
objects etcd 'only the first keys.*-force=incomplete' <<<"$cut"
objects etcd "--keys-only, or add -force=empty" <<<'{"kvs": [{"key": "YQ=="}]}'
gives 0 'Imported 1 key' import -prefix web/empty/ -format etcd -force - <<<'{"kvs": [{"key": "YQ=="}]}'
gives 1 'has no keys' import -prefix web/ -format json - <<<'{"header": {"cluster_id": 1, "raft_term": 2}}'
objects etcd '-prune would also delete.*e/lock.*-force=prune' -skip-ttl -prune -yes <etcd.json
objects etcd 'first keys.*-prune would also delete' -prune -yes -force=incomplete <<<"$cut"
gives 2 'import -format etcd' import - < <(tr -d '\n' <etcd.json)
refuses_each etcd <<'END'
1|no list "kvs"|[]
1|no list "kvs"|{"kvs": 1}
1|lacks "key"|{"kvs": [[]]}
2|value is not base64|{"kvs": [{"key": "YQ==",\n"value": "hunter2"}]}
1|key is not base64|{"kvs": [{"key": "a/b"}]}
END

# ---- limits ----

# doubling LEAF: prints YAML in which aliases repeat the leaf 2^40 times.
doubling() {
    echo "a0: &a0 $1"
    for n in {1..40}; do echo "a$n: &a$n [*a$((n - 1)), *a$((n - 1))]"; done
}
refuses yaml '[0-9]+' 'limited to 500000 keys' < <(doubling x)
refuses yaml '[0-9]+' 'aliases expand' < <(doubling '[]')
refuses yaml 1 'limited to 63 MiB' < <(doubling "$(printf %01000000d 0)" | sed -n 1,8p)
refuses yaml 1 'TAG directives' < <(printf '%%TAG ! %02000d\n---\na: 1' 0)
refuses yaml 101 'TAG directives' < <(seq -f '%%TAG !a%g! b' 200)
gives 2 'too deeply to be skipped' import -all -format yaml -document 2 <(printf '[%.0s' {1..200})
refuses env '[0-9]+' 'value is larger' < <(echo A0=x && for n in {0..40}; do echo "A$((n + 1))=\${A$n}\${A$n}"; done)
refuses env 1 'longer than 4096' < <(printf A%04090d=1 0)
gives 2 'larger than 126 MiB' import -prefix web/refused/ -format env /dev/zero
gives 2 'web/refused/B' import -prefix web/refused/ -format env <(printf 'A=1\nB=%02000000d' 0)

gives 0 'Imported 100000 keys' import -prefix web/many/ -format yaml <(seq -f 'k%g: v' 100000)
matches "all keys have one revision" '^ *100000 "etag":[0-9]+$' \
    "$(ctl get -prefix web/many/ -json | cut -d, -f2 | uniq -c)"
ctl put web/many/z old -ttl 1h
gives 2 'would lose a TTL' import -prefix web/many/ -format yaml - <<<'z: 1'

# ---- the command line ----

gives 64 'add -format' import -prefix web/ .env
gives 64 'requires -prefix' import -format env .env
gives 64 'must be env, json' import -prefix web/ -format toml .env
gives 2 'add -prefix PREFIX and -format' import .env
gives 2 'import -format consul' import consul.json
gives 64 'did you mean -prefix web/x/' import -prefix web/x -format env .env
gives 0 'Imported 2 keys' import -prefix web/x -force -format env - <<<$'A=1\nB=1'
gives 0 '"revision":[0-9]+' import -prefix web/x -force -format env -json - <<<'B=2'
equals "an import overwrites its own keys and keeps others" 'A="1" B="2"' "$(pairs web/x)"
gives 0 $'^web/refused/A\nThis would import 1 key.$' import -prefix web/refused/ -format env -dry-run - <<<A=1
gives 0 '^\{"keys":1\}$' import -prefix web/refused/ -format env -dry-run -json - <<<A=1
gives 2 'web may not' import -all -format json - <<<'{"web/refused/a": 1, "x": 1}'

prints_nothing "no rejected file has written a key" ctl ls web/refused/
greps_nothing "no message contains a value" hunter2 raftctl.log

# ---- the recipes ----

export RAFTCTL_TOKEN_FILE=admin.token PATH=$build:$PATH
bash -c "consul() { sed s/18446744073709551615/0/ consul.json; }; $(named_example import-consul); $(named_example import-env)" >>raftctl.log 2>&1
equals "the recipe for Consul" 'binary="/wA=" d/="x" null=""' "$(pairs c/)"
check "the recipe for .env" cmp expected <(variables ctl run -prefix prod/ --)
bash -c "$(named_example import-ini)" >>raftctl.log 2>&1
equals "the recipe for INI" 'db/Host="a" db/flag="" top="5%"' "$(pairs app/)"
if python3 -c 'import tomllib' 2>/dev/null; then
    bash -c "$(named_example import-toml | sed 's|app/|toml/|')" >>raftctl.log 2>&1
    equals "the recipe for TOML" 'db/Host="a" db/version="1.10" ports/0="80"' "$(pairs toml/)"
else
    skip_part "the recipe for TOML needs Python 3.11"
fi

gives 0 'Imported 1 key' import -all -format env - <<<A=1
greps_nothing "an import with -all does not recommend -prune" -e -prune -e warning <<<"$said"
finish

#!/usr/bin/env bash
# raftctl export and apply: the round trip, the preview and what it binds, and all that must not
# lead out of the directory or delete keys by mistake.
. "$(dirname "$0")/../lib.sh"
begin 31
. "$top/tests/e2e/ctl/lib.sh"
exec </dev/null
RAFTCTL_SERVERS=$(at 1)
start_cluster 1

# pairs PREFIX: its keys and values, without the prefix and the revisions.
pairs() {
    ctl get -prefix "$1" | cut -c $((${#1} + 1))-
}

# ---- the round trip ----

mkdir -p site/db site/.git/refs site/sub
printf 'host = a\nport = 1\n' >site/db/main.conf
printf '\xef\xbb\xbfline\r\n' >'site/from Windows'
printf '\xff\xfeh\0i\0' >site/utf-16
noise 70000 >site/noise
: >site/empty
printf x >'site/100%41'
printf y >site/$'new\nline\e[31m'
printf z >site/$'\xe9t\xe9'
printf d >site/-dash
printf e >site/db-x
echo '*.o' >site/.gitignore
echo ref >site/.git/HEAD
echo 'gitdir: ..' >site/sub/.git

gives 3 'create app/db/main.conf: 18 bytes.*create 11 keys.*give -yes' apply -prefix app/ site
check "no name reaches the terminal as it is" test "${said//$'\e'/}" = "$said"
gives 0 'create 11 keys' apply -prefix app/ site -dry-run
prints_nothing "without a terminal and without -yes nothing is written" ctl ls
gives 0 'Done, at revision [0-9]+\. To take this back: RAFTCTL_SERVERS=[^ ]+ raftctl undo [0-9]+$' apply -prefix app/ site -yes
equals "all keys have one revision" "$(newest -limit 1)" "$(ctl ls -json | grep -oE '"etag":[0-9]+' | cut -d : -f 2 | sort -u)"
equals "a name is not decoded" x "$(ctl get app/100%2541)"
equals ".git is skipped at any depth" app/.gitignore "$(ctl ls | grep -F .git)"
gives 0 '^Exported 11 keys\.$' export -prefix app/ copy
check "the files are the same, byte for byte" diff -r -x .git -x sub site copy
equals "and for their owner alone" "700 600" "$(stat -c %a copy/db copy/noise | xargs)"
before=$(newest -limit 1)
gives 0 '^Nothing to change: 11 unchanged, 0 skipped\.$' apply -prefix app/ copy -prune
equals "that makes no revision" "$before" "$(newest -limit 1)"

# ---- changes, -prune and the undo ----

pairs app/ >original
printf '\xef\xbb\xbfhost = a\r\nport = 1\r\n' >site/db/main.conf
gives 0 'byte-order mark at the beginning was added.*Windows line endings' apply -prefix app/ site -dry-run
printf 'host = b\nport = 1\n' >site/db/main.conf
rm site/empty
ctl put app/lock me -ttl 1h
gives 0 $'change app/db/main.conf\n    -host = a\n    \\+host = b\n.*-prune would delete 1 key' \
    apply -prefix app/ site -diff -dry-run
gives 0 '^\{"created":0,"changed":1,"deleted":1,"skipped":1,"unchanged":9,"kept":0,"created_keys":\[\],'\
'"changed_keys":\["app/db/main.conf"\],"deleted_keys":\["app/empty"\],"skipped_keys":\["app/lock"\]\}$' \
    apply -prefix app/ site -prune -dry-run -json -skip-ttl
for consent in -yes -dry-run '-yes -force'; do
    # shellcheck disable=SC2086 # a list of words
    gives 2 'TTL or a lease: app/lock. Add -skip-ttl.*nothing was changed' apply -prefix app/ site -prune $consent
done
ctl put apple 1
on_terminal y "$raftctl apply -prefix app/ site -prune" >shown
matches "on a terminal it asks" 'delete app/empty.*skip app/lock: it has a TTL.*Apply despite these problems\? \[y/N\].*Done' "$(cat shown)"
gives 1 'no such key' get app/empty
equals "a key with a time stays, and so does one of another prefix" me1 "$(ctl get app/lock && ctl get apple)"
gives 0 Done undo "$(sed -n 's/.*raftctl undo \([0-9]*\).*/\1/p' shown)" -yes
check "the undo that it names takes all of it back" cmp original <(pairs app/ | grep -v ^lock)

chmod 755 copy/db-x
echo old >copy/db-x
echo old >copy/deleted
ln copy/db-x linked
gives 2 'app/lock cannot be exported: it has a TTL.*-include-ttl or -skip-ttl' export -prefix app/ copy -force
equals "a key with a TTL stops the export before it writes" old "$(cat copy/db-x)"
gives 0 'copy/deleted matches no exported key.*Exported 11 keys, and skipped 1' export -prefix app/ copy -skip-ttl
matches "it names the file that it replaces" 'copy/db-x had different content.*another content: 1\.' "$said"
equals "an export replaces a file, with its mode, but not its other names" "e 755 old" \
    "$(cat copy/db-x) $(stat -c %a copy/db-x) $(cat linked)"

# ---- changes between the preview and the answer ----

# meanwhile OPTIONS COMMAND...: applies site, and runs that command of raftctl before it answers y.
meanwhile() {
    rm -f shown
    { wait_for $((30 * slow)) grep -qsF '[y/N]' shown && ctl "${@:2}" && echo y; } |
        timeout $((30 * slow)) script -qfec "$raftctl apply -prefix app/ site $1" shown >/dev/null
    said="$? $(cat shown)"
}

meanwhile '' put app/db/main.conf theirs
matches "a change of a key that it would write" '^1 .*since the preview \(app/db/main.conf\)' "$said"
meanwhile '' del app/db-x
matches "the deletion of one that was equal" '^1 .*since the preview \(app/db-x\)' "$said"
meanwhile '-prune -skip-ttl' put app/new 1
matches "a new key, with -prune" '^1 .*nothing was changed, because keys have changed' "$said"
equals "none of these has written anything" theirs "$(ctl get app/db/main.conf)"
meanwhile '' put app/new 2
matches "without -prune another key does not matter" '^0 .*Done' "$said"
meanwhile -prune put app/lock2 me -ttl 1h
matches "nor does a key with a time" '^0 .*Done' "$said"

# ---- directories and prefixes that are probably wrong ----

pairs app/ >original
mkdir -p bare/.git other
echo 1 >other/unrelated
gives 74 'sight: No such file' apply -prefix app/ sight -prune -yes
gives 74 'Not a directory' apply -prefix app/ original -prune -yes
gives 2 'bare has no files, so -prune would delete all' apply -prefix app/ bare -prune -yes
gives 2 'other contains none of the existing keys' apply -prefix app/ other -prune -yes
gives 64 'did you mean -prefix app/\?' apply -prefix app site -prune -yes
gives 64 'the prefix is empty' apply -prefix '' site -prune -yes
gives 64 'missing -prefix or -all' apply site -yes
gives 64 'argument is empty' apply -prefix app/ '' -prune -yes
for target in "$dir/original" "$dir/other" db; do
    ln -s "$target" site/link
    gives 2 'site/link: it is a symbolic link' apply -prefix app/ site -yes
    rm site/link
done
mkfifo site/pipe
gives 2 'site/pipe: .*special file' apply -prefix app/ site -yes
rm site/pipe
head -c 1572865 /dev/zero >site/long
gives 2 'the longest value is that of app/long.*-max-value-size' apply -prefix app/ site -yes
gives 2 'app/long, with 1572865 bytes.*at most 1572864 bytes' apply -prefix app/ site -dry-run
truncate -s 1572864 site/long
gives 0 'create app/long' apply -prefix app/ site -dry-run
truncate -s 10G site/long
gives 2 '^[^"]*site/long is larger than 32 MiB[^"]*$' apply -prefix fresh/ site -yes # before any preview
rm site/long
check "none of these has changed a key" cmp original <(pairs app/)
gives 2 'accepts one problem, here -force=prefix' apply -prefix app bare -prune -yes -force -skip-ttl
gives 0 'delete 10:.*Done' apply -prefix app/ bare -prune -yes -force -skip-ttl
gives 64 'takes one or more of prefix, .*not "emtpy"' apply -prefix app/ bare -force=prefix,emtpy

# ---- keys with a TTL ----

mkdir timed
printf new >timed/a
ctl put timed/a old -ttl 1h
gives 1 'change timed/a' apply -prefix timed/ timed -check
gives 2 'TTL or a lease: timed/a' apply -prefix timed/ timed -yes
gives 64 'not both' apply -prefix timed/ timed -yes -skip-ttl -include-ttl
gives 0 'Nothing to change: 0 unchanged, 1 skipped' apply -prefix timed/ timed -yes -skip-ttl
gives 0 'it expires in (1h|59m).*undo [0-9]+ -include-ttl$' apply -prefix timed/ timed -yes -include-ttl
matches "the key has the file's value, and still expires" '^new.* left of (1h|59m)' "$(ctl get timed/a && ctl ttl timed/a)"
gives 0 'Nothing to change: 1 unchanged' apply -prefix timed/ timed -check

# ---- keys that are no files ----

ctl put odd/good 1
mkdir jail
for name in ../out a/../../out /root . a//b directory/ .git/config x/.GIT/hooks zero%00 '' "$(printf '%256s' '' | tr ' ' n)"; do
    ctl put "odd/$name" 1
done
gives 2 'odd%2F..%2Fout is not a valid file name: its path has \. or \.\..*11 keys cannot be used as file names' export -prefix odd/ jail/odd
prints_nothing "nothing is written then" ls -A jail
gives 0 'Exported 1 key, and skipped 11' export -prefix odd/ jail/odd -force
equals "-force writes only the others" "jail jail/odd jail/odd/good" "$(find jail | paste -sd " ")"
gives 0 'skip odd/directory/: it ends with a slash.*Nothing to change: 1 unchanged, 11 skipped' \
    apply -prefix odd/ jail/odd -prune -yes -force=unusable
gives 2 'keeps keys that cannot be files: odd/, .* and 6 more' apply -prefix odd/ jail/odd -prune -yes

gives 2 'add -force=unusable' export -prefix odd/ jail/odd -force=empty,prefix
gives 2 'add -force=unusable.*here -force=prefix' export -prefix odd jail/odd -force
gives 1 'all keys are skipped.*-force=empty' export -prefix odd/x/ jail/odd -force=unusable
gives 0 'Exported 0 keys, and skipped 1' export -prefix odd/x/ jail/odd -force=unusable,empty

for key in a a-between a/b; do ctl put "both/$key" 1; done
gives 2 'both/a would be a file.*both/a/b needs a directory' export -prefix both/ both
check "nothing is written" test ! -e both
for key in a a/b a/b/c a/d e e/f g//h; do ctl put "nested/$key" 1; done
for key in '' a/ empty/; do ctl put "nested/$key" ''; done # as in Consul
gives 2 'not a valid.*/a would.*/a/b would.*/e would.*4 keys cannot' export -prefix nested/ nested
gives 0 'Exported 3 keys, and skipped 4' export -prefix nested/ nested -force
equals "-force keeps the directories" "a/b/c a/d e/f" "$(find nested -type f -printf '%P\n' | sort | paste -sd " ")"
ctl del both/a
mkdir both outside
ln -s ../outside both/a
gives 2 'both/a conflicts with the key both/a/b' export -prefix both/ both
rm both/a
ln -s ../outside/file both/a-between
gives 2 'both/a-between conflicts with' export -prefix both/ both
equals "no link is followed" "outside both both/a-between" "$(find outside both | paste -sd " ")"
gives 0 'conflicts with.*Exported 1 key, and skipped 1' export -prefix both/ both -force
check "nor with -force" test -L both/a-between -a ! -e outside/file -a -f both/a/b
gives 1 'no key begins with none/' export -prefix none/ none
gives 1 'no key begins with none/' export -prefix none/ none -force
gives 0 'Exported 0 keys' export -prefix none/ none -force=empty
gives 0 'Exported 11 keys' export -prefix app/ past -at "$before"
check "-at exports the past" cmp past/db/main.conf <(printf 'host = a\nport = 1\n')

# ---- -exclude and -gitignore ----

# created ARGUMENT...: the keys that this apply would create.
created() {
    ctl apply "$@" -dry-run -json | sed -E 's/.*"created_keys":\[([^]]*)\].*/\1/; s/"//g'
}

mkdir -p globs/{sub,tmp}
touch globs/{README,a.bak,sub/{README,b.bak,tmp},tmp/x}
ln -s nowhere globs/tmp/link
equals "patterns match at any depth, at the top, or only directories" g/sub/README,g/sub/tmp \
    "$(created -prefix g/ globs -exclude '*.bak' -exclude /README -exclude tmp/)"
equals "a pattern with a slash matches the path" g/README,g/a.bak,g/sub/README \
    "$(created -prefix g/ globs -exclude './sub/*.bak' -exclude tmp)"
ctl put g/tmp/theirs 1
gives 0 'skip g/tmp/theirs: it matches -exclude.*delete 0' apply -prefix g/ globs -exclude tmp/ -prune -yes
gives 2 'no files that are not excluded' apply -prefix g/ globs -exclude '*' -prune -yes
gives 64 'non-empty GLOB' apply -prefix g/ globs -exclude ''
gives 64 'does not support \*\*' apply -prefix g/ globs -exclude '**/x'

unset "${!GIT_@}"
export HOME=$dir XDG_CONFIG_HOME=$dir GIT_CONFIG_NOSYSTEM=1 GIT_CEILING_DIRECTORIES=$dir
mkdir -p repo/conf/{cache,out,nested}
git init -q repo
git init -q repo/conf/nested
printf '%s\r\n' .env '*~' cache/ out/ link '*.log' '!keep.log' >repo/.gitignore
touch repo/conf/{.env,port,port~,':!a',keep.log,cache/x,out/{tracked,other},nested/{.env,x}} repo/conf/$'a\nb.log'
git -C repo add -f conf/out/tracked
echo hunter2 >repo/conf/.env
gives 2 'git ignores files in repo/conf: .*Add -gitignore.*-no-gitignore' apply -prefix r/ repo/conf -yes -force -diff
greps_nothing "the preview does not print them" hunter2 <<<"$said"
prints_nothing "and nothing is published" ctl ls r/
gives 0 'create r/.env' apply -prefix r/ repo/conf -no-gitignore -dry-run
touch repo/conf/.port.swp
gives 2 'look local: .port.swp. ' apply -prefix r/ repo/conf -no-gitignore -exclude nested -dry-run
rm repo/conf/.port.swp
gives 64 'not both' apply -prefix r/ repo/conf -no-gitignore -gitignore
matches "without git, a work tree is refused" 'git: No such file.*-no-gitignore.*74$' \
    "$(env PATH="$dir/none" "$raftctl" apply -prefix r/ repo/conf -yes 2>&1 || echo $?)"
check "but another directory is not" env PATH="$dir/none" "$raftctl" apply -prefix r/ other -dry-run
ln -s cache repo/conf/link
wanted=r/%3A%21a,r/keep.log,r/nested/x,r/out/tracked,r/port
equals "-gitignore follows git's rules" $wanted "$(created -prefix r/ repo/conf -gitignore)"
equals "also in a hook" $wanted "$(GIT_DIR=$dir/repo/.git created -prefix r/ repo/conf -gitignore)"
gives 0 Done apply -prefix r/ repo/conf -gitignore -yes
for key in .env absent/cache/x link/x old; do ctl put r/$key 1; done
gives 0 'skip r/.env: git ignores it.*delete r/old.*delete 1: 5 unchanged, 3 skipped' \
    apply -prefix r/ repo/conf -gitignore -prune -yes
printf '%s\n' '*' '!*/' '!port' >repo/.gitignore
ctl put r/removed/port 1
gives 1 'delete r/removed/port' apply -prefix r/ repo/conf -gitignore -prune -check
gives 64 'relative to the directory: .* pattern /port' apply -prefix r/ repo/conf/ -exclude ./repo/conf/port -dry-run
printf '.env\rlink\r' >repo/.gitignore # git does not understand these line ends
gives 2 'look local: .env, nested/.env, port~.*-force=local' apply -prefix r/ repo/conf -gitignore -exclude link -dry-run
git -C repo add -f conf/.env conf/port~
gives 0 'This will create' apply -prefix r/ repo/conf -exclude link -exclude nested -dry-run # they are tracked
gives 74 'needs git and a work tree' apply -prefix r/ other -gitignore -yes
matches "without git nothing is applied" 'git: No such file.*nothing was changed.*74$' \
    "$(env PATH="$dir/none" "$raftctl" apply -prefix r/ repo/conf -gitignore -yes 2>&1 || echo $?)"

# ---- secrets ----

# masks ARGUMENT...: that preview prints the secrets only on request.
masks() {
    gives 0 'masked; -show-secrets' "$@" -dry-run
    greps_nothing "no secret is printed" hunter <<<"$said"
    gives 0 hunter "$@" -dry-run -show-secrets
}

mkdir -p vault/secrets
for name in .env prod.env DB_PASSWORD htpasswd apiToken secrets/db; do echo hunter2 >vault/$name; done
gives 2 'look local: .env' apply -prefix v/ vault -yes
masks apply -prefix v/ vault -force=local -diff
gives 0 Done apply -prefix v/ vault -force=local -yes
ctl backup vault.dump >/dev/null
ctl put v/token hunter3
ctl put v/.env hunter4
masks apply -prefix v/ vault -force=local -prune -diff
masks restore -prefix v/ vault.dump -diff
masks undo "$(newest -limit 1)" -diff
masks undo -prefix v/ -to "$before" -diff

# ---- -check ----

gives 1 'change v/.env.*differs from vault in 1 key' apply -prefix v/ vault -force=local -check -yes
equals "-check writes nothing, even with -yes" hunter4 "$(ctl get v/.env)"
ctl put v/.env <vault/.env
gives 0 'Nothing to change' apply -prefix v/ vault -force=local -check
gives 1 '"deleted_keys":\["v/token"\]' apply -prefix v/ vault -force=local -check -prune -json

# ---- placeholders, ConfigMaps and encodings ----

mkdir -p kept/sub
touch kept/{.gitkeep,sub/.keep}
gives 0 Done apply -prefix k/ kept -prune -yes
ctl put k/port 1
gives 2 'only placeholder files.*delete 1 key' apply -prefix k/ kept -prune -yes
gives 0 'delete 1:.*Done' apply -prefix k/ kept -prune -yes -force

mkdir -p map/..2026_01_01
echo 1 >map/..2026_01_01/port
ln -s ..2026_01_01 map/..data
ln -s ..data/port map/port
gives 2 'ConfigMap.*Apply the directory map/\.\.data instead' apply -prefix m/ map -yes
equals "that directory has the keys" m/port "$(created -prefix m/ map/..data)"

mkdir marked
printf '\xef\xbb\xbf1' | tee marked/port >marked/token
for clone in clones/{a,b,b/inner}; do
    git init -q "$clone" && echo key.pem >"$clone/.git/info/exclude" && touch "$clone"/{key.pem,port}
done
touch clones/key.pem
gives 2 'git ignores files in clones: .*a/key.pem' apply -prefix c/ clones -yes
equals "each clone below the directory has its own rules" c/a/port,c/b/inner/port,c/b/port,c/key.pem \
    "$(created -prefix c/ clones -gitignore)"
equals "also within a work tree" c/inner/port,c/port "$(created -prefix c/ clones/b -gitignore)"
rm clones/b/{key.pem,.git/info/exclude}
equals "and in a hook" c/inner/port,c/port \
    "$(GIT_DIR=$dir/clones/b/.git GIT_WORK_TREE=$dir/clones/b created -prefix c/ clones/b -gitignore)"
echo key.pem >clones/.gitignore # git does not read it
gives 74 'needs git and a work tree' apply -prefix c/ clones -gitignore -exclude .gitignore -yes

printf '\xff\xfe1\0' >marked/utf-16
gives 0 '(create m/.*byte-order mark.*){3}' apply -prefix m/ marked -dry-run
gives 0 '(create m/.*byte-order mark.*){3}' apply -prefix m/ marked -dry-run -diff

# ---- export: permissions, temporary files and case ----

ctl put own/port 2
mkdir owned
echo 1 >owned/port
if chown 65534:65533 owned/port 2>/dev/null; then
    chmod 644 owned/port
    gives 0 overwritten export -prefix own/ owned
    equals "a replaced file keeps its owner" "65534:65533 644" "$(stat -c '%u:%g %a' owned/port)"
    echo 1 >owned/port
    lacking() { # CAPABILITY OPTION...
        setpriv --groups 65533 --inh-caps "-$1" --bounding-set "-$1" "$raftctl" export -prefix own/ owned "${@:2}" 2>&1
        echo "status $?: $(cd owned && stat -c %n,%u:%g -- * | xargs) $(cat owned/port)"
    }
    ctl put own/earlier 1
    matches "without the privilege it writes nothing" 'cannot keep its owner.*-force=owner.*status 2: port,65534:65533 1$' \
        "$(lacking chown -force=unusable)"
    ctl del own/earlier
    matches "nor if the mode would be lost" 'cannot keep its mode.*status 2: port,65534:65533 1$' "$(lacking fowner)"
    matches "with consent it keeps the group" 'status 0: port,0:65533 2$' "$(lacking chown -force=owner)"
    chown 65534 owned/port
    matches "an unchanged file needs no consent" 'status 0: port,65534:65533 2$' "$(lacking chown)"
    chown 0 owned/port
else
    skip_part "only root can change a file's owner"
fi
echo 1 >owned/port
acl=0200000001000600ffffffff020004000100000004000000ffffffff10000400ffffffff20000000ffffffff # user 1 may read
if python3 -c "import os; os.setxattr('owned/port', 'system.posix_acl_access', bytes.fromhex('$acl'))"; then
    gives 0 overwritten export -prefix own/ owned
    equals "it keeps its ACL" $acl \
        "$(python3 -c "import os; print(os.getxattr('owned/port', 'system.posix_acl_access').hex())")"
    echo 1 >owned/port
    python3 -c "import os; os.removexattr('owned/port', 'system.posix_acl_access')
os.setxattr('owned', 'system.posix_acl_default', bytes.fromhex('$acl'))"
    gives 0 overwritten export -prefix own/ owned
    equals "and does not gain the directory's default ACL" False \
        "$(python3 -c "import os; print('system.posix_acl_access' in os.listxattr('owned/port'))")"
else
    skip_part "the file system has no ACLs"
fi

if [ -z "$sanitized" ]; then
    need_shim tests/e2e/tools/iofault.so
    echo 1 >owned/port
    echo 'fdatasync:*:EIO' >rules
    matches "a file is replaced only by one that is on the disk" 'Input/output error.*status 74: 1$' \
        "$(LD_PRELOAD=$shim IOF_PATH=owned/ IOF_RULES=$dir/rules "$raftctl" export -prefix own/ owned 2>&1; echo "status $?: $(<owned/port)")"
fi

# The kernel signals the first change of a file in the directory, while the temporary file exists.
mkdir interrupted
python3 - "$raftctl" export -prefix own/ interrupted <<'END'
import fcntl, os, signal, sys
directory = os.open('interrupted', os.O_RDONLY)
os.set_inheritable(directory, True)
fcntl.fcntl(directory, fcntl.F_SETSIG, signal.SIGTERM)
try:
    fcntl.fcntl(directory, fcntl.F_NOTIFY, fcntl.DN_MODIFY)
except OSError:
    sys.exit(77)
os.execv(sys.argv[1], sys.argv[1:])
END
ended=$?
if [ $ended = 77 ]; then
    skip_part "the kernel has no F_NOTIFY"
else
    equals "SIGTERM leaves no temporary file" "143 port" "$ended $(ls -A interrupted)"
fi
echo 1 >owned/port
(echo half >owned/.raftctl-draft.$BASHPID && exec "$raftctl" export -prefix own/ owned)
equals "one that SIGKILL left does not block an export with the same process id" 0 $?
gives 0 'raftctl-draft.[0-9]+ is skipped.*Nothing to change: 1 unchanged' apply -prefix own/ owned -yes

for key in .raftctl-draft.1/x sub/a; do ctl put plain/$key value; done
gives 0 'Exported 2 keys' export -prefix plain/ plain
gives 0 '^Nothing to change: 2 unchanged' apply -prefix plain/ plain -prune -check
ctl put plain/.raftctl-draft.2 value
gives 2 'draft.2 .*reserved for temporary files' export -prefix plain/ plain
ctl del plain/.raftctl-draft.2
ctl put plain/sub/Upper value
touch -d @1000 plain
gives 0 'Exported 3 keys' export -prefix plain/ plain
equals "a new file in a subdirectory does not modify the top directory" 1000 "$(stat -c %Y plain)"

ignoring_case() {
    LD_PRELOAD=$build/tests/e2e/tools/ignore_case.so "$raftctl" "$@" 2>&1
    echo "status $?"
}

for key in DB/a DB/b Port db/c port z; do ctl put case/$key $key; done
gives 0 '^Exported 6 keys\.$' export -prefix case/ sensitive
for round in first second; do
    before=$(find folded -type f 2>/dev/null)
    matches "the $round export names the collisions" 'case/db/c is skipped.*case/port is skipped.*lack 2 keys.*status 2' \
        "$(ignoring_case export -prefix case/ folded)"
    equals "and writes nothing" "files: $before" "files: $(find folded -type f)"
    matches "-force accepts them" 'Exported 4 keys, and skipped 2.*status 0' "$(ignoring_case export -prefix case/ folded -force)"
    equals "and merges nothing" DB/aDB/bPortz "$(cat folded/{DB/*,Port,z})"
    rm folded/z
done
ignoring_case export -prefix case/ folded -force=unusable >>raftctl.log
matches "both keys of a collision are named" 'case/db/c is .*key case/DB/.*case/port is .*key case/Port' \
    "$(ignoring_case export -prefix case/ folded)"
matches "apply -prune keeps the keys that export has skipped" '4 unchanged, 2 skipped.*status 0' \
    "$(ignoring_case apply -prefix case/ folded -prune -check -force=unusable)"

in_lower_case() {
    LOWER_CASE=yes ignoring_case "$@"
}

for key in kind/A kind/a/x lone/Dir/Host lone/same; do ctl put $key value; done
for round in first second; do
    matches "the $round export to a lower-case mount names both keys" \
        'case/DB/a is .*key case/db/c.*case/Port is .*key case/port.*lack 3 keys.*status 2' \
        "$(in_lower_case export -prefix case/ lower)"
    [ $round = second ] || prints_nothing "and writes nothing" ls -A lower
    in_lower_case export -prefix case/ lower -force=unusable >>raftctl.log
    equals "each file has the value of the key that is spelled like it" db/cportz "$(cat lower/{db/*,port,z})"
    matches "the $round export to a lower-case mount accepts upper case" $'Exported 2 keys.\nstatus 0' \
        "$(in_lower_case export -prefix lone/ lone-lower)"
    for mount in ignoring_case in_lower_case; do
        matches "the $round export $mount names the keys of a file and a directory" \
            'kind/(A .*key kind/a/x|a/x .*key kind/A).*status 2' "$($mount export -prefix kind/ $mount)"
    done
done
prints_nothing "no temporary directory remains" find lower folded sensitive -name '.raftctl*'
matches "apply -prune from a lower-case mount keeps the skipped keys" '3 unchanged, 3 skipped.*status 0' \
    "$(in_lower_case apply -prefix case/ lower -prune -check -force=unusable)"
matches "apply -prune does not rename keys to lower case" 'would rename keys.*status 2' \
    "$(in_lower_case apply -prefix lone/ lone-lower -prune -yes)"

gives 0 'Exported 2 keys' export -prefix lone/ lone
ln -f lone/same lone/Dir/Host
matches "hard links are no collision" 'Exported 2 keys.*status 0' "$(ignoring_case export -prefix lone/ lone)"
mv lone/Dir/Host lone/Dir/HOST
matches "a file with another spelling is named" 'lone/Dir/Host is .*existing lone/Dir/HOST.*status 2' \
    "$(ignoring_case export -prefix lone/ lone)"
ignoring_case apply -prefix lone/ lone -prune -yes >>raftctl.log
equals "apply follows a file that was renamed by case" lone/Dir/HOST "$(ctl ls lone/Dir/)"

has_files() { # DIRECTORY NAMES
    [ "$(find "$1" -type f ! -name '.*' -printf '%P\n' | sort | paste -sd ' ')" = "$2" ]
}
LD_PRELOAD=$build/tests/e2e/tools/ignore_case.so in_background follower export -prefix lone/ followed -follow -prune -force
for name in Dir/HOST Dir/host dir/host other; do
    ctl import -prefix lone/ -format json -prune -yes - <<<"{\"$name\": \"value\", \"same\": \"value\"}" >>raftctl.log
    eventually "-follow -prune renames the file to $name" 10 has_files followed "$name same"
done
printf value >followed/mine
ctl put lone/Mine value
ctl put lone/x value
eventually "-follow skips a key that collides with a user's file" 10 has_files followed "mine other same x"
mv followed/mine followed/Mine
ctl del lone/Mine
ctl del lone/x
eventually "-prune keeps the user's file, which export never wrote" 10 has_files followed "Mine other same"
finish

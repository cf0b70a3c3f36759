#!/usr/bin/env bash
# scripts/quickstart: each command that it prints works when it is pasted into a shell, in their
# order, also if the directory of the members has a blank in its name.
. "$(dirname "$0")/../lib.sh"
begin 28
home="$dir/three members"

# A build tree in which make has nothing to do.
mkdir "$dir/build"
echo 'all:' >"$dir/build/Makefile"
ln -s "$(realpath "$raftd")" "$dir/build/raftd"
export RAFTD_BUILD=$dir/build RAFTD_NO_INSTALL=1
cd "$dir" || exit 1

# The members outlive the script, so `cleanup` has to know them.
note_members() {
    [ ! -d "$home" ] || mapfile -t helpers < <(cat "$home"/node.*.pid 2>/dev/null)
}

# paste_line LINE: runs it as a user would, and keeps its output in the file "pasted".
paste_line() {
    timeout $((60 * slow)) bash -c "$1" >pasted 2>&1 </dev/null
}

# shellcheck disable=SC2317 # `eventually` calls it
others_have_leader() {
    leader_among "$(port 2)" "$(port 3)" >/dev/null
}

RAFTD_QUICKSTART_DIR=$home RAFTD_QUICKSTART_PORT=$(port 1) "$top/scripts/quickstart" >printed 2>&1
started=$?
note_members
! grep -q 'these packages are missing' printed || skip "$(cat printed)"
equals "the quickstart succeeds" 0 "$started"
cat printed

# Commands are indented by two blanks. Those that the script has run itself follow a prompt.
mapfile -t commands < <(sed -n 's/^  \(\$ \)\?//p' printed)
equals "it prints its commands" 14 "${#commands[@]}"
for command in "${commands[@]}"; do
    case $command in
    "man "* | *" dev -port "*) # these wait for a user
        check "a shell can read: $command" bash -n -c "$command"
        continue
        ;;
    esac
    check "it can be pasted: $command" paste_line "$command"
    note_members
    case $command in
    *"$(port 3)/db/hello") matches "the value was one word" '^world, [0-9:]{8}$' "$(<pasted)" ;;
    "kill "*)
        eventually "that member has ended" 10 is_gone "${helpers[0]}"
        eventually "another one leads" 10 others_have_leader
        ;;
    *"it catches up") equals "the member that was killed has the last write" baz "$(curl -sS "localhost:$(port 1)/db/foo")" ;;
    esac
done
check "the data are gone" test ! -e "$home"
for n in 1 2 3; do
    check "member $n does not run" eval "! port_is_taken $(port "$n")"
done
finish

# lib.sh -- for the tests of the recipes in raftd-operations(7).
# shellcheck shell=bash
. "$(dirname "${BASH_SOURCE[0]}")/../lib.sh"
raftd=$(realpath "$raftd")
PATH=$(dirname "$raftd"):$PATH:/usr/sbin

# begin_recipe SLOT PROGRAM...: as `begin`; changes to a directory with the files of the rendered
# page. In them alpha, beta and gamma are the members 1 to 3, and port 4000 is that of number 4.
begin_recipe() {
    local tool
    for tool in mandoc "${@:2}"; do
        command -v "$tool" >/dev/null || skip "$tool is not installed"
    done
    begin "$1"
    cd "$dir" || exit 1
    mandoc -Tutf8 "$top/man/raftd-operations.7" |
        sed "s/alpha,beta,gamma/alpha:4001,beta:4001,gamma:4001/; s/localhost:4000/127.0.0.1:$(port 4)/
            s/-h alpha/-h 127.0.0.1 -p $(port 1) -peer-port $(peer_port 1)/
            s/alpha:4001/127.0.0.1:$(port 1)/; s/beta:4001/127.0.0.1:$(port 2)/; s/gamma:4001/127.0.0.1:$(port 3)/" |
        awk '/^ +# [a-z-]+\.[a-z]+$/ { file = $2; margin = index($0, "#") }
            match($0, /[^ ]/) && RSTART < margin { file = "" }
            file != "" { print substr($0, margin) >file }'
}

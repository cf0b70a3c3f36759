#!/usr/bin/env bash
# The recipe for OpenTofu in raftd-operations(7), where it is installed: Debian does not have it.
# shellcheck disable=SC2317 # functions that `eventually` calls
. "$(dirname "$0")/lib.sh"
begin_recipe 18 tofu raftctl
export TF_CLI_CONFIG_FILE=/dev/null TF_CLI_ARGS=-no-color
start_cluster 3
hands_over() { ! leads "$(port 1)" || ! http POST 1 /cluster/leader; }
eventually "the backend's member is a follower" 10 hands_over

for value in first second; do
    mkdir $value && cp backend.tf $value && cd $value || exit 1
    echo "resource \"terraform_data\" \"x\" { input = \"$value\" }" >main.tf
    sh -e ../apply.sh >>../node.tofu.log 2>&1
    equals "the $value directory is applied" 0 $?
    http GET 3 /db/tofu/prod
    matches "the key has its state" "\"value\": ?\"$value\"" "$body"
    cd ..
done
check "the second has changed the resource of the first" grep -q '0 added, 1 changed' node.tofu.log
finish

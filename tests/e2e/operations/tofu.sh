#!/usr/bin/env bash
# The recipe for OpenTofu in raftd-recipes(7).
. "$(dirname "$0")/machines.sh"
. "$(dirname "$0")/lib.sh"
PATH=$programs/conda/opentofu/bin:$PATH
need_programs tofu
export TF_CLI_CONFIG_FILE=/dev/null TF_CLI_ARGS=-no-color
begin_machines
set_up_cluster
eventually "the backend's member is a follower" 10 raftctl members lead beta -yes

for value in first second; do
    mkdir $value && cd $value || exit 1
    save_example backend.tf
    echo "resource \"terraform_data\" \"x\" { input = \"$value\" }" >main.tf
    type_example tofu
    matches "the key has the state of the $value directory" "\"value\": ?\"$value\"" "$(raftctl get tofu/prod)"
    cd ..
done
matches "the second has changed the resource of the first" '0 added, 1 changed' "$typed"
finish_machines

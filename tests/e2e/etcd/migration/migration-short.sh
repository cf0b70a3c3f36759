#!/usr/bin/env bash
# The cases of migration.sh that CI runs: the two ways in which the manual migrates a cluster.
exec "$(dirname "$0")/migration.sh" all_at_once one_at_a_time

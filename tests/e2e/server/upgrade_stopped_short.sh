#!/usr/bin/env bash
# The part of upgrade_stopped.sh that CI runs: the oldest release, whose data needs every migration.
exec "$(dirname "$0")/upgrade_stopped.sh" 0.1.0

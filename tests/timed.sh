#!/usr/bin/env bash
# timed.sh TEST: runs it for make, and ends its log with the seconds that it took: of the clock, and
# of processors in user space and in the kernel. scripts/test names the slowest tests from these.
TIMEFORMAT=$'\ntimed: %1R %1U %1S'
case $1 in
# These only compute, and leave the processors to tests whose members have timers.
*tests/raft/* | *tests/sim/*) time nice "$@" ;;
*) time "$@" ;;
esac

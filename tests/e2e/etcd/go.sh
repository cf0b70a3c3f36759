#!/usr/bin/env bash
# etcd's client for Go, with a certificate, through the death of the leader and a rolling restart.
# recipes.go uses its STM, Mutex, Election and mirror, all at once.
. "$(dirname "$0")/lib.sh"
need_programs go
unset "${!GO@}"
export GO111MODULE=off GOENV=off CGO_ENABLED=0 GOPATH=$programs/usr/share/gocode:/usr/share/gocode
[[ -d ${GOPATH%:*}/src/go.etcd.io/etcd/clientv3 || -d ${GOPATH#*:}/src/go.etcd.io/etcd/clientv3 ]] ||
    skip "clientv3 3.4 of golang-etcd-server-dev is missing: see tests/unpack.sh"
GOCACHE=$(realpath "$build")/go-cache
export GOCACHE
begin 19
cd "$dir" || exit 1

check "the program compiles" go build -o recipes "$top/tests/e2e/etcd/recipes.go"
[ $not_oks = 0 ] || finish
use_certificates
add_client recipes write
start_certified_cluster
./recipes "$(endpoints https://)" >cases 2>node.recipes.log </dev/null &
helpers+=($!)
kill_leader_and_restart_all
touch enough
await_cases
finish

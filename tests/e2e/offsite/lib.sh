# lib.sh -- for the tests of raftd-offsite; sourced after begin.
# shellcheck shell=bash
# shellcheck disable=SC2034,SC2154 # variables are from lib.sh, and for the tests
cd "$dir" || exit 1
unset "${!AWS_@}" "${!RCLONE_@}" "${!MINIO_@}" "${!OFFSITE_@}"
export HOME=$dir AWS_EC2_METADATA_DISABLED=true
export RCLONE_CONFIG=$dir/rclone.conf OFFSITE_RECIPIENTS=$dir/recipients
program=$top/scripts/offsite/raftd-offsite

# offsite STATUS EXTENDED-REGEX ARGUMENT...
offsite() {
    said=$(timeout $((60 * slow)) "$program" "${@:3}" 2>&1)
    equals "raftd-offsite ${*:3} ends with $1" "$1" $?
    matches "and says what it should" "$2" "$said"
}

# start_minio: its address is `endpoint`.
start_minio() {
    export MINIO_ROOT_USER=test-key MINIO_ROOT_PASSWORD=test-secret MINIO_UPDATE=off MINIO_BROWSER=off
    endpoint=127.0.0.1:$(port 10)
    minio server --quiet --address "$endpoint" objects >node.minio.log 2>&1 </dev/null &
    helpers+=($!)
    eventually "MinIO is ready" 20 curl -sf -o /dev/null "http://$endpoint/minio/health/cluster"
}

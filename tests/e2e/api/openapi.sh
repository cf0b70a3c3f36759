#!/usr/bin/env bash
# /openapi.json is valid OpenAPI, and agrees with the route table and with the responses of a
# cluster. The requests are in openapi.py, and the comparisons in openapi_contract.py.
. "$(dirname "$0")/../lib.sh"
official_schema=/usr/share/openapi-specification/schemas/v3.0/schema.json
[ -e $official_schema ] || skip "openapi-specification is not installed"
/usr/bin/python3 -c 'import jsonschema' 2>/dev/null || skip "python3-jsonschema is not installed"
begin 9
use_memory

openapi() {
    PATIENCE=$patience /usr/bin/python3 -B "$top/tests/e2e/api/openapi.py" "$@"
}

mkdir "$dir/backups"
start 1 -backup-dir "$dir/backups" -backup-every 1s -backup-keep 1000 -slow-request 1
start 2
start 3
start 4
for n in 1 2 3 4; do
    eventually "server $n is ready" 10 ready $n
done

"$build/tests/e2e/tools/print_routes" >"$dir/routes" || abort "the route table is printed"
check "the description is valid OpenAPI" openapi validity "$(port 1)" $official_schema
check "it agrees with the route table" openapi routes "$(port 1)" "$dir/routes" "$top/src/api"
check "it agrees with the responses" openapi responses "$(port 1)" "$(port 2)" "$(port 3)" "$(port 4)"
kill9 2
kill9 3
kill9 4
check "also without a quorum" openapi outage "$(port 1)"

finish

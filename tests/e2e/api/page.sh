#!/usr/bin/env bash
# GET /ui: which origins may read, and the page in Chromium (page.py).
. "$(dirname "$0")/../lib.sh"
begin 9

start_cluster 2
answers GET 1 /ui 200
check "it is the file" cmp "$dir/body" "$top/src/api/page.html"
check "which is below 40 KB" [ "$(wc -c <"$dir/body")" -lt 40000 ]
matches "its policy has hashes" "^default-src 'none'; script-src 'sha256-[^ ]+'; style-src 'sha256-[^ ]+';" \
    "$(header Content-Security-Policy)"
answers GET 1 / 200
matches "programs get the paths" '^raftd: .* /ui' "$body"

# allows EXPECTED METHOD PATH ORIGIN
allows() {
    http "$2" 1 "$3" -H "Origin: $4"
    equals "$2 $3 from ${4:0:40} may be read by '$1'" "$1" "$(header Access-Control-Allow-Origin)"
}
member=http://localhost:$(port 2)
for path in /status /cluster '/db/?prefix=a'; do
    allows "$member" GET "$path" "$member"
    allows "$member" OPTIONS "$path" "$member"
done
allows "http://127.0.0.1:$(port 2)" GET /status "http://127.0.0.1:$(port 2)"
allows "" GET /status "http://127.0.0.1:$(port 3)"
allows "" GET /status "http://127.0.0.2:$(port 2)"
for origin in "http://localhost:$(port 3)" "https://localhost:$(port 2)" "http://other.example:$(port 2)" \
    http://localhost null "http://localhost:$(printf %02000d "$(port 2)")"; do
    allows "" GET /status "$origin"
done
allows "" GET /backup "$member"
allows "" POST /db/ "$member"
equals "another member's page cannot write" 403 "$status"

for tool in python3 chromium chromedriver; do
    command -v $tool >/dev/null && continue
    [ $not_oks = 0 ] || finish
    skip "the page was not tried in a browser: $tool is missing (apt-get install chromium-driver)"
done
check "the page works in Chromium" python3 "$top/tests/e2e/api/page.py" "$raftd" "$dir" "$(port 5)" $slow
finish

#!/usr/bin/env bash
# The console as a server sees it: its files, and the origins that may read and write. The tests
# of ../console run it in a browser.
. "$(dirname "$0")/../lib.sh"
begin 9

start_cluster 2
answers GET 1 /ui 200
check "it is the file" cmp "$dir/body" "$top/src/console/index.html"
matches "its policy allows only its own scripts and styles" "^default-src 'none'; script-src 'self'; style-src 'self';" \
    "$(header Content-Security-Policy)"
for file in "$top"/src/console/*.{js,css,svg}; do
    http GET 1 "/ui/${file##*/}"
    check "${file##*/} is in the program" cmp "$dir/body" "$file"
done
answers GET 1 /ui/ 307
equals "the page has one address" ../ui "$(header Location)"
answers GET 1 /ui/none.js 404
answers GET 1 / 200
matches "programs get the paths" '^raftd: .* /ui' "$body"

# allows EXPECTED METHOD PATH ORIGIN
allows() {
    http "$2" 1 "$3" -H "Origin: $4"
    equals "$2 $3 from ${4:0:40} may be read by '$1'" "$1" "$(header Access-Control-Allow-Origin)"
}
member=http://localhost:$(port 2)
for path in /status /cluster /user /metrics '/db/?prefix=a' /history/ /history/a; do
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
for path in /backups /backups/name; do
    allows "$member" GET $path "$member"
    allows "" GET $path "http://other.example:$(port 2)"
done

for path in /txn /undo; do
    allows "$member" POST $path "$member"
    check "another member's page may send it" [ "$status" != 403 ]
    allows "" POST $path "http://localhost:$(port 3)"
    equals "no other page may" 403 "$status"
done
for path in /db/ /db/key /cluster/leader; do
    allows "" POST $path "$member"
    equals "not even a member's page may send it" 403 "$status"
done
finish

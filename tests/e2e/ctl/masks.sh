#!/usr/bin/env bash
# raftctl's previews and the console mask the values of the same keys.
. "$(dirname "$0")/../lib.sh"
begin 31
. "$top/tests/e2e/ctl/lib.sh"
exec </dev/null
RAFTCTL_SERVERS=$(at 1)
start_cluster 1

sensitive=(password DB_PASSWORD pass-word passwd passphrase pass.phrase pwd clientSecret TOKEN api_key apiKey API-KEY
    'api key' private_key privateKey app.env DB_PASS dbPass pass passFile pw db.pw2 'é pass')
ordinary=(bypass passage PASSIVE compass upward PWM api api__key key private environment)
expected=$(printf '%s\n' "${sensitive[@]}" | sort)

mkdir files
for name in "${sensitive[@]}" "${ordinary[@]}"; do
    printf '<%s>' "$name" >"files/$name"
done

# masked_by ARGUMENT...: prints the names whose values that preview does not print.
masked_by() {
    local name preview
    preview=$(ctl "$@" -diff -dry-run)
    for name in "${sensitive[@]}" "${ordinary[@]}"; do
        [[ $preview == *"<$name>"* ]] || echo "$name"
    done | sort
}

equals "apply masks these keys" "$expected" "$(masked_by apply -prefix m/ files)"
gives 0 'undo [0-9]+' apply -prefix m/ files -yes
equals "undo masks these keys" "$expected" "$(masked_by undo "${said##* }")"

if command -v node >/dev/null; then
    cp "$top"/src/console/{mask,dom}.js .
    echo '{"type": "module"}' >package.json
    equals "the console masks these keys" "$expected" "$(node -e 'import("./mask.js").then(({isSensitive}) =>
        console.log(process.argv.slice(1).filter(isSensitive).join("\n")))' "${sensitive[@]}" "${ordinary[@]}" | sort)"
else
    skip_part "the console's rules need Node.js"
fi
finish

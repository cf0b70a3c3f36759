#!/usr/bin/env bash
# The contents of the Debian packages. machine/debian.sh installs them.
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/lib.sh"
begin 6
build_packages

if command -v lintian >/dev/null; then
    check "lintian finds no error" lintian --allow-root --fail-on error "$package"
    check "nor a warning in the client" lintian --allow-root --fail-on error,warning "$client"
else
    skip_part "lintian is not installed"
fi
lacks "the server does not need libcurl" curl dpkg-deb -f "$package" Depends
lacks "the client needs nothing of the server" 'raftd|lmdb|civetweb' dpkg-deb -f "$client" Depends
dpkg-deb -x "$package" "$dir/unpacked" && dpkg-deb -x "$client" "$dir/unpacked"
for program in "$dir"/unpacked/usr/bin/{raftd,raftctl}; do
    lacks "${program##*/} needs nothing from the compiler's installation" 'R(UN)?PATH|libgcc|libatomic' objdump -p "$program"
    matches "and has a build ID" 'Build ID' "$(readelf -n "$program")"
done
for file in man/man1/raftctl.1.gz bash-completion/completions/raftctl zsh/vendor-completions/_raftctl; do
    matches "the client has $file" "/usr/share/$file" "$(dpkg-deb -c "$client")"
done
finish

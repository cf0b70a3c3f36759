#!/usr/bin/env bash
# scripts/build/fetch-sources.sh gets exactly the listed source packages from a mirror, or nothing.
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/lib.sh"
need_programs apt-get
begin 1
cd "$dir" || exit 1
fetch=$top/scripts/build/fetch-sources.sh

outcome_of() { # LINE...
    printf '%s\n' "$@" >list
    "$fetch" list failed 2>&1 || echo "status $?"
    [ -e failed ] || echo "no directory"
}

use_own_mirror
publish_source gmp 2:6.2.1+dfsg1-1.1
publish_source gmp 2:6.3.0-1
publish_source nettle 3.8.1-2
printf 'gmp=2:6.2.1+dfsg1-1.1\nnettle=3.8.1-2\n' >list
check "the packages are fetched from a mirror that has no deb-src line" "$fetch" list one
equals "in the listed versions, although a newer one exists" \
    $'the source of gmp 2:6.2.1+dfsg1-1.1\nthe source of nettle 3.8.1-2' "$(cat one/*)"
matches "a directory that exists is refused" 'one exists' "$("$fetch" list one 2>&1)"

rm sources.list
printf 'Types: deb\nURIs: copy:%s\nSuites: ./\nTrusted: yes\n' "$dir/mirror" >parts/mirror.sources
sed -i 's/$/\r/' list
check "a mirror in the newer syntax and a list with CRLF work too" "$fetch" list two
check "and give the same files" diff -r one two

matches "all superseded versions are named, with the next step" \
    'cannot download gmp=2:6\.1-1 nettle=3\.7-1 .*debsnap.*status 1.no directory$' \
    "$(outcome_of gmp=2:6.1-1 nettle=3.8.1-2 nettle=3.7-1)"
matches "a name without a version is refused" "'nettle' is not NAME=VERSION.status 1.no directory$" "$(outcome_of nettle)"
matches "and so is an empty list" 'names no package.status 1.no directory$' "$(outcome_of '')"
echo "the source of kettle 3.8.1-2" >mirror/nettle_3.8.1-2.dsc
matches "a file with a wrong checksum is refused" 'cannot download nettle=3\.8\.1-2 .*status 1.no directory$' \
    "$(outcome_of nettle=3.8.1-2)"
finish

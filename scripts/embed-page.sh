#!/bin/sh
# embed-page.sh FILE: prints the page and its policy as C, for make. The policy lets a browser
# use the page's one script and one style, by their hashes, and load nothing else. Members come and
# go while the page is open, so it may connect to any address.
set -eu
page=$1

# hash_of ELEMENT: of the text between its tags, each of which has a line of its own.
hash_of() {
    sed -n "/^<$1>\$/,/^<\/$1>\$/p" "$page" | sed '1s/.*//; $d' | sha256sum | cut -c 1-64 |
        tr a-f A-F | basenc -d --base16 | base64 | grep .
}

script=$(hash_of script)
style=$(hash_of style)
cat <<END
#include "api/page.h"

const char page_policy[] =
    "default-src 'none'; script-src 'sha256-$script'; style-src 'sha256-$style'; img-src data:; "
    "connect-src *; base-uri 'none'; form-action 'none'; frame-ancestors 'none'";
static const uint8_t html[] = {
$(od -An -v -tu1 "$page" | sed 's/[0-9][0-9]*/&,/g')
};
const struct view page_html = {.data = html, .size = sizeof html};
END

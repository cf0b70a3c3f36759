#!/bin/sh
# embed-page.sh FILE: prints the answer to GET /ui as C, for Makefile.am. Its policy lets a browser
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
#include "front/routes.h"

static const uint8_t head[] =
    "Content-Security-Policy: default-src 'none'; script-src 'sha256-$script'; "
    "style-src 'sha256-$style'; img-src data:; connect-src *; base-uri 'none'; "
    "form-action 'none'; frame-ancestors 'none'\r\n"
    "X-Content-Type-Options: nosniff\r\nVary: Accept\r\n";
static const uint8_t body[] = {
$(od -An -v -tu1 "$page" | sed 's/[0-9][0-9]*/&,/g')
};
const struct reply page_reply = {
    .status = 200,
    .type = "text/html; charset=utf-8",
    .extra = {.data = head, .size = sizeof head - 1},
    .body = {.data = body, .size = sizeof body},
};
END

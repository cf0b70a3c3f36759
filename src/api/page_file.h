/* page_file.h -- files for browsers, which scripts/build/embed-page.sh compiles into raftd. */
#ifndef API_PAGE_FILE_H
#define API_PAGE_FILE_H

#include "base/bytes.h"

/* The console's Content-Security-Policy. The console may connect to any address, because the
 * membership can change while it is open. The last two directives make a browser refuse to turn any
 * string into HTML or a script. */
#define PAGE_POLICY                                                                                                    \
    "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src *; base-uri 'none'; "        \
    "form-action 'none'; frame-ancestors 'none'; require-trusted-types-for 'script'; trusted-types 'none'"

struct page_file {
    const char *name; /* NULL marks the end of a table */
    const char *type; /* Content-Type */
    struct view content;
};

extern const struct page_file console_files[];
extern const struct page_file openapi_files[]; /* only openapi.json */

/* Returns the file `name` in the table `files`, or NULL if there is no such file. */
const struct page_file *page_file_find(const struct page_file *files, struct view name);

#endif

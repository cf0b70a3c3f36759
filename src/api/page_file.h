/* page_file.h -- files for browsers, which scripts/embed-page.sh compiles into the program. */
#ifndef API_PAGE_FILE_H
#define API_PAGE_FILE_H

#include "base/bytes.h"

/* Members come and go while the console is open, so it may connect to any address. With the last
 * two directives a browser refuses to make HTML or a script of any text. */
#define PAGE_POLICY                                                                                                    \
    "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src *; base-uri 'none'; "        \
    "form-action 'none'; frame-ancestors 'none'; require-trusted-types-for 'script'; trusted-types 'none'"

struct page_file {
    const char *name; /* NULL: the end of a table */
    const char *type; /* Content-Type */
    struct view content;
};

extern const struct page_file console_files[];
extern const struct page_file openapi_files[]; /* only openapi.json */

/* NULL: the table has no such file. */
const struct page_file *page_file_find(const struct page_file *files, struct view name);

#endif

/* page.h -- /ui: the files of the console, and the requests that it may send to other members. */
#ifndef API_PAGE_H
#define API_PAGE_H

#include <stdbool.h>
#include <stddef.h>

#include "api/exchange/exchange.h"
#include "api/routes.h"
#include "base/bytes.h"

struct page_file {
    const char *name;
    const char *type; /* Content-Type */
    struct view content;
};

/* Made from api/console by scripts/embed-page.sh. */
extern const struct page_file page_files[];
extern const size_t page_file_count;

/* Whether the request is from a console that a member has served, and one that `access` allows. If
 * so, the browser is told to show the answer to it. */
bool page_admit(struct exchange *x, enum page_access access);

#endif

/* page.h -- /ui, and the answers that it may read at other members. */
#ifndef API_PAGE_H
#define API_PAGE_H

#include "api/exchange.h"
#include "base/bytes.h"

/* Made from page.html by scripts/embed-page.sh. */
extern const struct view page_html;
extern const char page_policy[]; /* its Content-Security-Policy */

/* Lets the browser show the answer to the page that has asked, if a member has served that page. */
void page_allow_origin(struct exchange *x);

#endif

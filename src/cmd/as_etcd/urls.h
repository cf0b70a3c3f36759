/* urls.h -- reads the comma-separated lists of URLs in etcd's flags. */
#ifndef CMD_AS_ETCD_URLS_H
#define CMD_AS_ETCD_URLS_H

#include "base/address.h"
#include "base/err.h"
#include "cmd/as_etcd/as_etcd.h"

#define URLS_SEPARATORS ", \t\r\n"

/* Returns the list in `flag`, or `otherwise` if the flag is omitted. */
struct view urls_of(const struct as_etcd *e, const char *flag, const char *otherwise);
bool urls_has_more(struct view list);
/* Removes the next URL from the list. Port 0 is replaced by a free port. */
enum err urls_take(struct view *list, const char *flag, struct address *out, struct why *why);

void urls_set_host(struct address *a, const char *host);
bool urls_are_same(const struct address *a, const struct address *b);
/* Keeps in *chosen the first of several addresses that other machines can reach. */
void urls_prefer_reachable(struct address *chosen, const struct address *next);

#endif

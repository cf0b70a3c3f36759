/* lesson_server.h -- the HTTP server of raftd dev, on loopback: the lesson's files, GET /steps and
 * POST /command. No member has these routes. */
#ifndef DEV_LESSON_SERVER_H
#define DEV_LESSON_SERVER_H

#include <stdatomic.h>

#include "api/page_file.h"
#include "dev/children.h"

extern const struct page_file lesson_files[];

struct lesson_server {
    struct children *children;
    struct mg_context *civetweb;
    int port;
    atomic_bool is_stopping;
};

/* Listens on any free port if the usual port is unavailable. Exits if that fails, too. */
void lesson_server_open(struct lesson_server *s, struct children *children);
void lesson_server_close(struct lesson_server *s); /* waits for running commands */

#endif

/* lesson_server.h -- the HTTP server for the lesson of raftd dev, a web page that animates Raft. It
 * listens on loopback, and serves the page's files, GET /steps (the updates of observer.h) and POST
 * /command. It runs in the parent process, so no member has these routes. */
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

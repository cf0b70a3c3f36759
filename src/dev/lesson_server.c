#include "dev/lesson_server.h"

#include <civetweb.h>
#include <error.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/site.h"
#include "dev/command.h"

/* The lesson imports modules of the console by their relative paths in the source tree. */
#define CONSOLE_PATH "/console/"

/* ---- responses: each returns its status, and the body ends with the connection ---- */

static int send_head(struct mg_connection *c, int status, const char *type)
{
    mg_printf(c,
              "HTTP/1.1 %d %s\r\nContent-Type: %s\r\nContent-Security-Policy: " PAGE_POLICY "\r\n"
              "Cross-Origin-Resource-Policy: same-origin\r\nX-Content-Type-Options: nosniff\r\n"
              "Cache-Control: no-store\r\nConnection: close\r\n\r\n",
              status, mg_get_response_code_text(c, status), type);
    return status;
}

static int send_text(struct mg_connection *c, int status, const char *text)
{
    send_head(c, status, "text/plain; charset=utf-8");
    mg_printf(c, "%s\n", text);
    return status;
}

static const struct page_file *find_file(const char *path)
{
    if (strncmp(path, CONSOLE_PATH, strlen(CONSOLE_PATH)) == 0)
        return page_file_find(console_files, view_of_text(path + strlen(CONSOLE_PATH)));
    return page_file_find(lesson_files, view_of_text(path[1] == '\0' ? "index.html" : path + 1));
}

static int send_file(struct mg_connection *c, const struct page_file *file)
{
    const int status = send_head(c, 200, file->type);

    mg_write(c, file->content.data, file->content.size);
    return status;
}

static int send_updates(struct lesson_server *s, struct mg_connection *c)
{
    struct observer *observer = s->children->observer;
    struct viewer *viewer = observer_add_viewer(observer);
    bytes_auto_t updates = {};

    if (viewer == NULL)
        return send_text(c, 503, "the lesson is open in too many tabs: close one");
    const int status = send_head(c, 200, "application/x-ndjson");

    while (!atomic_load(&s->is_stopping) && observer_read(observer, viewer, &updates)) {
        if (mg_write(c, updates.data, updates.size) != (int)updates.size)
            break;
        poll(NULL, 0, LESSON_SEND_MS);
    }
    observer_remove_viewer(observer, viewer);
    return status;
}

static int run_command(const struct lesson_server *s, struct mg_connection *c)
{
    struct dev_result result;
    char line[DEV_LINE_MAX] = "", text[sizeof result.why.text + 2] = "";
    const int size = mg_read(c, line, sizeof line);
    const bool is_line = size > 0 && size < DEV_LINE_MAX && strlen(line) == (size_t)size;
    const enum err err = is_line ? dev_command_run(s->children, line, &result) : ERR_MALFORMED;

    if (err == ERR_MALFORMED)
        return send_text(c, 400, "no such command or member");
    if (result.why.text[0] != '\0')
        snprintf(text, sizeof text, "%c %s", 'a' + result.member, result.why.text);
    return send_text(c, err == 0 ? 200 : 409, text);
}

/* Other sites may link to the page. They may not read the updates, which also slows the links. */
static int on_request(struct mg_connection *c)
{
    const struct mg_request_info *r = mg_get_request_info(c);
    const struct site_headers headers = {.fetch_site = mg_get_header(c, "Sec-Fetch-Site"),
                                         .origin = mg_get_header(c, "Origin"),
                                         .host = mg_get_header(c, "Host")};
    const bool is_get = strcmp(r->request_method, "GET") == 0;
    const char *path = r->local_uri;

    if (headers.host != NULL && site_is_public_name(headers.host))
        return send_text(c, 403, "this server listens on loopback only: address it as localhost");
    if (path == NULL || path[0] != '/')
        return send_text(c, 400, "invalid path");
    const struct page_file *file = find_file(path);

    if (is_get && file != NULL)
        return send_file(c, file);
    if (!site_is_same(headers))
        return send_text(c, 403, "cross-origin requests are not allowed");
    if (is_get && strcmp(path, "/steps") == 0)
        return send_updates(r->user_data, c);
    if (strcmp(r->request_method, "POST") == 0 && strcmp(path, "/command") == 0)
        return run_command(r->user_data, c);
    return send_text(c, 404, "no such route: the lesson is at /");
}

/* ---- the server ---- */

static struct mg_context *listen_on(struct lesson_server *s, int port)
{
    static const struct mg_callbacks callbacks = {.begin_request = on_request};
    char address[32];
    const char *options[] = {"listening_ports", address, "num_threads", LESSON_THREADS, "tcp_nodelay", "1", NULL};

    snprintf(address, sizeof address, "127.0.0.1:%d", port);
    return mg_start(&callbacks, s, options);
}

void lesson_server_open(struct lesson_server *s, struct children *children)
{
    struct mg_server_port port = {};

    *s = (struct lesson_server){.children = children};
    mg_init_library(0);
    s->civetweb = listen_on(s, children->first_port + LESSON_PORT_OFFSET);
    if (s->civetweb == NULL)
        s->civetweb = listen_on(s, 0);
    if (s->civetweb == NULL || mg_get_server_ports(s->civetweb, 1, &port) != 1)
        error(EXIT_FAILURE, 0, "cannot start the HTTP server for the lesson: see ulimit -n and ulimit -u");
    s->port = port.port;
}

void lesson_server_close(struct lesson_server *s)
{
    atomic_store(&s->is_stopping, true);
    mg_stop(s->civetweb);
    mg_exit_library();
}

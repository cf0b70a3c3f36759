/* /db: values, conditions, keys, listings, and errors of the service. */
#include <stdcountof.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "../suite.h"
#include "client.h"

static struct view text(const char *t)
{
    return view_of_text(t);
}

/* ---- values ---- */

START_TEST(statuses_of_writes_and_their_etags)
{
    struct world *w = start_world(4, &patient);
    const struct response *a = send_request(w, "POST", "/db/foo", NULL, "bar");

    ck_assert_int_eq(a->status, 200);
    ck_assert_str_eq(field(a, "Content-Length"), "0");
    ck_assert_str_eq(field(a, "ETag"), "\"101\"");
    ck_assert_str_eq(field(a, "Raftd-Index"), "101");
    a = send_request(w, "PUT", "/db/foo", NULL, "baz");
    ck_assert_int_eq(a->status, 204);
    ck_assert_str_eq(field(a, "Content-Length"), "");
    ck_assert_str_eq(field(a, "ETag"), "\"102\"");
    a = send_request(w, "PUT", "/db/new", NULL, "1");
    ck_assert_int_eq(a->status, 201);
    ck_assert_str_eq(field(a, "ETag"), "\"103\"");
    ck_assert_int_eq(request_status(w, "DELETE", "/db/new"), 204);
    a = send_request(w, "DELETE", "/db/new", NULL, NULL);
    ck_assert_int_eq(a->status, 404);
    ck_assert_str_eq(a->body, "raftd: no such key\n");
    end_world(w);
}
END_TEST

START_TEST(a_read_has_the_raw_value_and_its_etag)
{
    struct world *w = start_world(4, &patient);
    const struct response *a;

    send_request(w, "PUT", "/db/foo", NULL, "bar");
    a = send_request(w, "GET", "/db/foo", NULL, NULL);
    ck_assert_int_eq(a->status, 200);
    ck_assert_str_eq(a->body, "bar");
    ck_assert_str_eq(field(a, "ETag"), "\"101\"");
    ck_assert_str_eq(field(a, "Content-Type"), "application/octet-stream");
    a = send_request(w, "HEAD", "/db/foo", NULL, NULL);
    ck_assert_int_eq(a->status, 200);
    ck_assert_str_eq(field(a, "Content-Length"), "3");
    ck_assert_str_eq(field(a, "ETag"), "\"101\"");
    a = send_request(w, "GET", "/db/none", NULL, NULL);
    ck_assert_int_eq(a->status, 404);
    ck_assert_str_eq(a->body, "raftd: no such key\n");
    a = send_request(w, "HEAD", "/db/none", NULL, NULL);
    ck_assert_int_eq(a->status, 404);
    ck_assert_str_eq(field(a, "Content-Length"), "19");
    end_world(w);
}
END_TEST

START_TEST(any_bytes_are_a_value_and_so_are_none)
{
    struct world *w = start_world(4, &patient);
    struct client *c = connect_client(w);
    static const char bytes[] = "\0\r\n\r\n\xff\x80GET / HTTP/1.1\r\n\r\n";
    const struct response *a;

    send_format(c, "PUT /db/b HTTP/1.1\r\nHost: x\r\nContent-Length: %zu\r\n\r\n", sizeof bytes);
    send_bytes(c, bytes, sizeof bytes);
    ck_assert_int_eq(receive(c, false)->status, 201);
    send_text(c, "GET /db/b HTTP/1.1\r\nHost: x\r\n\r\n");
    a = receive(c, false);
    ck_assert_uint_eq(a->size, sizeof bytes);
    ck_assert_mem_eq(a->body, bytes, sizeof bytes);
    close_client(c);
    ck_assert_int_eq(request_status(w, "PUT", "/db/empty"), 201);
    a = send_request(w, "GET", "/db/empty", NULL, NULL);
    ck_assert_int_eq(a->status, 200);
    ck_assert_str_eq(field(a, "Content-Length"), "0");
    end_world(w);
}
END_TEST

START_TEST(only_stale_makes_a_read_stale)
{
    static const struct {
        const char *path;
        int status;
        enum service_consistency consistency;
    } cases[] = {
        {"/db/k", 200, SERVICE_LINEARIZABLE},         {"/db/k?stale", 200, SERVICE_STALE},
        {"/db/k?stale=1", 200, SERVICE_STALE},        {"/db/k?_=b&stale=true", 200, SERVICE_STALE},
        {"/db/k?stale=0", 200, SERVICE_LINEARIZABLE}, {"/db/k?stale=maybe", 400, SERVICE_LINEARIZABLE},
        {"/db/k?xstale", 400, SERVICE_LINEARIZABLE},  {"/db/?stale", 200, SERVICE_STALE},
        {"/db/", 200, SERVICE_LINEARIZABLE},
    };
    struct world *w = start_world(4, &patient);

    fake_set(w->node, text("k"), text("v"));
    for (size_t i = 0; i < countof(cases); i++) {
        w->fake->consistency = SERVICE_LINEARIZABLE;
        ck_assert_msg(request_status(w, "GET", cases[i].path) == cases[i].status, "%s", cases[i].path);
        ck_assert_msg(w->fake->consistency == cases[i].consistency, "%s", cases[i].path);
    }
    end_world(w);
}
END_TEST

/* ---- parameters ---- */

/* If another system's condition were ignored, it would hold for every client: two could take one
 * lock. */
START_TEST(unknown_parameters_are_refused_with_a_suggestion)
{
    static const struct {
        const char *method, *path, *word;
    } cases[] = {
        {"PUT", "/db/lock?prevExist=false", "If-None-Match: *"},
        {"PUT", "/db/lock?cas=0", "If-None-Match: *"},
        {"PUT", "/db/lock?acquire=me", "If-None-Match: *"},
        {"POST", "/db/k?a", "takes ttl"},
        {"PUT", "/db/k?tll=30", "mean ttl?"},
        {"PATCH", "/db/k?ttl=30", "PATCH renews without it"},
        {"DELETE", "/db/k?ttl=30", "\"ttl\""},
        {"DELETE", "/db/?prefix=a&dryrun", "mean dry-run?"},
        {"PUT", "/db/k?stale", "\"stale\""},
        {"DELETE", "/db/dir?recursive=true", "DELETE /db/?prefix="},
        {"GET", "/db/?prefx=a", "mean prefix?"},
        {"GET", "/db/?perfix=a", "mean prefix?"},
        {"GET", "/db?Prefix=a", "mean prefix?"},
        {"HEAD", "/db/?limits=1", ""},
        {"GET", "/db/k?watch", "GET /db/?prefix=KEY&watch"},
        {"GET", "/db/k?revision=5", "\"revision\": did you mean at?"},
        {"GET", "/db/k?limit=1", "takes stale, at, wait"},
        {"GET", "/db/k?_=1&x_", "\"x_\""},
        {"GET", "/backup?prefix=a", "\"prefix\": did you mean GET /db/?prefix="},
        {"GET", "/cluster?stale", "takes none"},
        {"GET", "/cluster/members?name=n", "takes none"},
        {"GET", "/status?member=n", "takes none"},
        {"GET", "/user?name=web", "takes none"},
        {"GET", "/?prefix=a", "GET /db/?prefix="},
        {"GET", "/db/?limit=1&since=4", "add &watch"},
        {"GET", "/db/?limit=1&until=4", "prefix, after, limit, stale"},
        {"GET", "/db/?limit=1&limit=2", "limit is given more than once"},
        {"POST", "/db/?all", "takes dry-run, growth"},
        {"DELETE", "/cluster/members/n?dryrun=1", "mean dry-run?"},
        {"PUT", "/cluster/members/n?dry_run", "mean dry-run?"},
        {"POST", "/cluster/members?dryRun", "mean dry-run?"},
        {"POST", "/cluster/leader?dry-run=1", "takes none"},
        {"PUT", "/backup?force=1", "takes ignore-backup-auth"},
        {"POST", "/join?x", "takes none"},
    };
    struct world *w = start_world(4, &patient);

    for (size_t i = 0; i < countof(cases); i++) {
        const struct response *a = send_request(w, cases[i].method, cases[i].path, NULL, NULL);

        ck_assert_msg(a->status == 400, "%s: %d", cases[i].path, a->status);
        ck_assert_msg(strstr(a->body, cases[i].word) != NULL, "%s: %s", cases[i].path, a->body);
    }
    ck_assert_uint_eq(w->fake->writes + w->fake->removed.count + w->fake->updated.count + w->fake->transferred.count,
                      0);
    end_world(w);
}
END_TEST

START_TEST(known_and_harmless_parameters_are_accepted)
{
    struct world *w = start_world(4, &patient);

    ck_assert_int_eq(request_status(w, "PUT", "/db/k?"), 201);
    ck_assert_int_eq(request_status(w, "PUT", "/db/k?&&"), 204);
    ck_assert_int_eq(request_status(w, "PUT", "/db/k?_trace=7"), 204);
    ck_assert_int_eq(request_status(w, "GET", "/db/k?_=1&_=2"), 200);
    ck_assert_int_eq(request_status(w, "GET", "/db/?_=1"), 200);
    /* As in etcd. */
    ck_assert_int_eq(request_status(w, "GET", "/livez?x"), 200);
    ck_assert_int_eq(request_status(w, "GET", "/readyz?x"), 200);
    ck_assert_int_eq(request_status(w, "GET", "/metrics?x"), 200);
    ck_assert_int_eq(request_status(w, "GET", "/db/?&limit=1&stale=&prefix=k&after="), 200);
    ck_assert_int_eq(request_status(w, "DELETE", "/cluster/members/n?dry-run=0&force=no"), 204);
    ck_assert(!w->fake->removed.change.dry_run && !w->fake->removed.change.force);
    ck_assert_int_eq(request_status(w, "DELETE", "/cluster/members/n?dry-run="), 200);
    ck_assert(w->fake->removed.change.dry_run);
    end_world(w);
}
END_TEST

/* The leader may run a later version, which knows the parameter. */
START_TEST(the_leader_refuses_parameters_and_others_redirect)
{
    static const char *const methods[] = {"PUT", "DELETE", "POST"};
    static const char *const paths[] = {"/db/k?ttl=30s", "/cluster/members/n?later=1", "/cluster/leader?later"};
    struct world *w = start_world(4, &patient);
    char location[100];

    w->fake->response = SERVICE_NOT_LEADER;
    for (unsigned i = 0; i < 3; i++) {
        const struct response *a = send_request(w, methods[i], paths[i], NULL, NULL);

        snprintf(location, sizeof location, "http://two.example:4002%s", paths[i]);
        ck_assert_int_eq(a->status, 307);
        ck_assert_str_eq(field(a, "Location"), location);
    }
    ck_assert_int_eq(request_status(w, "GET", "/db/?prefx=a"), 400);
    w->fake->no_leader = true;
    ck_assert_int_eq(request_status(w, "PUT", "/db/k?ttl=30s"), 503);
    end_world(w);
}
END_TEST

/* curl -C 10 -T FILE sends the end of a file, which would be stored as the whole value [RFC 9110
 * 14.5]. */
START_TEST(a_part_of_a_value_is_refused)
{
    struct world *w = start_world(4, &patient);
    const struct response *a = send_request(w, "PUT", "/db/k", "Content-Range: bytes 10-12/13\r\n", "end");

    ck_assert_int_eq(a->status, 400);
    ck_assert_ptr_nonnull(strstr(a->body, "Content-Range"));
    ck_assert_int_eq(send_request(w, "POST", "/db/k", "Content-Range: bytes 10-12/13\r\n", "end")->status, 400);
    ck_assert_uint_eq(w->fake->writes, 0);
    end_world(w);
}
END_TEST

/* ---- conditions ---- */

START_TEST(conditional_writes)
{
    struct world *w = start_world(4, &patient);
    const struct response *a;

    ck_assert_int_eq(send_request(w, "PUT", "/db/k", "If-Match: *\r\n", "1")->status, 412);
    a = send_request(w, "PUT", "/db/k", "If-Match: \"7\"\r\n", "1");
    ck_assert_int_eq(a->status, 412);
    ck_assert_str_eq(field(a, "ETag"), ""); /* there is no such key */
    ck_assert_int_eq(send_request(w, "PUT", "/db/k", "If-None-Match: *\r\n", "1")->status, 201);
    a = send_request(w, "PUT", "/db/k", "If-None-Match: *\r\n", "2");
    ck_assert_int_eq(a->status, 412);
    ck_assert_str_eq(field(a, "ETag"), "\"103\"");
    ck_assert_str_ne(a->body, "");
    ck_assert_int_eq(send_request(w, "PUT", "/db/k", "If-Match: \"102\"\r\n", "2")->status, 412);
    ck_assert_int_eq(send_request(w, "PUT", "/db/k", "If-Match: \"103\"\r\n", "2")->status, 204);
    ck_assert_int_eq(send_request(w, "PUT", "/db/k", "If-None-Match: \"106\"\r\n", "2")->status, 412);
    ck_assert_int_eq(send_request(w, "PUT", "/db/k", "if-none-match:\"5\"  \r\n", "3")->status, 204);
    ck_assert_int_eq(send_request(w, "DELETE", "/db/k", "If-Match: \"106\"\r\n", NULL)->status, 412);
    ck_assert_int_eq(send_request(w, "DELETE", "/db/k", "If-Match: *\r\n", NULL)->status, 204);
    end_world(w);
}
END_TEST

START_TEST(malformed_conditions_change_nothing)
{
    static const char *const bad[] = {
        "If-Match: 5\r\n",
        "If-Match: \"5\r\n",
        "If-Match: \r\n",
        "If-Match: ,\r\n",
        "If-Match: **\r\n",
        "If-Match: \"1\" \"2\"\r\n",
        "If-Match: \"1\", *\r\n",
        "If-None-Match: none\r\n",
        "If-None-Match: \"*\"\r\n", /* every client would get the lock */
        "If-None-Match: \"\"\r\n",
        "If-None-Match: \"0\"\r\n",
        "If-None-Match: \"1\", \"+2\"\r\n",
        "If-Match: *\r\nIf-None-Match: *\r\n",
        "If-None-Match: \"1\"x\r\n",
        "If-Match: *\r\nIf-Match: *\r\n",
    };
    struct world *w = start_world(4, &patient);

    fake_set(w->node, text("k"), text("v"));
    for (size_t i = 0; i < countof(bad); i++)
        ck_assert_msg(send_request(w, "PUT", "/db/k", bad[i], "2")->status == 400, "%s", bad[i]);
    ck_assert_uint_eq(w->fake->writes, 0);
    end_world(w);
}
END_TEST

START_TEST(a_write_takes_lists_and_tags_of_others)
{
    static const struct {
        const char *header;
        int status;
    } cases[] = {
        {"If-Match: \"1\", \"2\"\r\n", 412},
        {"If-Match: \"x\"\r\n", 412},
        {"If-Match: \"\"\r\n", 412},
        {"If-Match: \"0\", W/\"x\"\r\n", 412},
        {"If-Match: \"18446744073709551616\"\r\n", 412},
        {"If-Match: \"1\", \"101\", \"2\"\r\n", 204},
        {"If-Match: W/\"101\"\r\n", 204}, /* as compressing proxies write it */
        {"If-Match: ,\"x\",, \"101\" ,\r\n", 204},
        {"If-None-Match: \"1\", \"101\"\r\n", 412},
        {"If-None-Match: W/\"101\"\r\n", 412},
        {"If-None-Match: \"1\", \"2\"\r\n", 204},
    };

    for (size_t i = 0; i < countof(cases); i++) {
        struct world *w = start_world(4, &patient);
        bool written = cases[i].status == 204;

        fake_set(w->node, text("k"), text("v"));
        ck_assert_msg(send_request(w, "PUT", "/db/k", cases[i].header, "2")->status == cases[i].status, "%s",
                      cases[i].header);
        ck_assert_str_eq(send_request(w, "GET", "/db/k", NULL, NULL)->body, written ? "2" : "v");
        ck_assert_int_eq(send_request(w, "PUT", "/db/new", cases[i].header, "2")->status,
                         strncmp(cases[i].header, "If-None", 7) == 0 ? 201 : 412);
        end_world(w);
    }
}
END_TEST

START_TEST(conditional_reads)
{
    static const struct {
        const char *header;
        int status;
    } cases[] = {
        {"If-None-Match: \"101\"\r\n", 304},
        {"If-None-Match: *\r\n", 304},
        {"If-None-Match: \"1\", W/\"101\"\r\n", 304},
        {"If-None-Match: \"100\"\r\n", 200},
        {"If-None-Match: \"of-somebody-else\"\r\n", 200},
        {"If-None-Match: 101\r\n", 400},
        {"If-None-Match: \"1\" \"101\"\r\n", 400},
        {"If-None-Match: ,, \"101\",\r\n", 304},
        {"If-None-Match: ,\r\n", 400},
        {"If-Match: \"101\"\r\n", 200},
        {"If-Match: *\r\n", 200},
        {"If-Match: \"100\"\r\n", 412},
    };
    struct world *w = start_world(4, &patient);
    const struct response *a;

    fake_set(w->node, text("k"), text("v"));
    for (size_t i = 0; i < countof(cases); i++)
        ck_assert_msg(send_request(w, "GET", "/db/k", cases[i].header, NULL)->status == cases[i].status, "%s",
                      cases[i].header);
    a = send_request(w, "GET", "/db/k", "If-None-Match: \"101\"\r\n", NULL);
    ck_assert_str_eq(field(a, "ETag"), "\"101\"");
    ck_assert_str_eq(field(a, "Content-Length"), "");
    ck_assert_int_eq(send_request(w, "HEAD", "/db/k", "If-None-Match: \"101\"\r\n", NULL)->status, 304);
    ck_assert_int_eq(send_request(w, "GET", "/db/none", "If-None-Match: *\r\n", NULL)->status, 404);
    end_world(w);
}
END_TEST

/* ---- keys ---- */

/* A key is returned exactly as it was written, or refused; it never becomes another key. */
START_TEST(keys_are_bytes_decoded_once)
{
    static const char *const keys[] = {
        "a/b",   "a//b",  "/",   "//",    "a/",  "a%00b",     "a",     "%00",   "a.",     ".",
        "..",    "../x",  "./x", "a%5Cb", "%FF", "%FF%FE",    "a%20b", "a+b",   "a%2Bb2", "%25",
        "%2525", "a%3Fb", "a;b", "a#b",   "~",   "%E2%82%AC", "a=b&c", "'\"<>", "a/../b",
    };
    struct world *w = start_world(4, &patient);
    size_t count = countof(keys);
    const struct response *a;
    char path[64];
    unsigned lines = 0;

    for (size_t i = 0; i < count; i++) {
        snprintf(path, sizeof path, "/db/%s", keys[i]);
        ck_assert_msg(send_request(w, "PUT", path, NULL, keys[i])->status == 201, "%s is another key's alias", keys[i]);
    }
    for (size_t i = 0; i < count; i++) {
        snprintf(path, sizeof path, "/db/%s", keys[i]);
        ck_assert_str_eq(send_request(w, "GET", path, NULL, NULL)->body, keys[i]);
    }
    ck_assert_str_eq(send_request(w, "GET", "/db/a%2fb", NULL, NULL)->body,
                     "a/b"); /* the same key with another encoding */
    ck_assert_str_eq(send_request(w, "GET", "/db/%61%2F%62", NULL, NULL)->body, "a/b");
    a = send_request(w, "GET", "/db/", NULL, NULL);
    for (const char *p = a->body; (p = strchr(p, '\n')) != NULL; p++)
        lines++;
    ck_assert_uint_eq(lines, count);
    end_world(w);
}
END_TEST

START_TEST(a_listed_key_can_be_put_after_db)
{
    struct world *w = start_world(4, &patient);
    uint8_t every[256];
    char path[1024];
    const struct response *a;

    for (unsigned i = 0; i < sizeof every; i++)
        every[i] = (uint8_t)i;
    fake_set(w->node, view_of(every, sizeof every), text("all bytes"));
    a = send_request(w, "GET", "/db/", NULL, NULL);
    snprintf(path, sizeof path, "/db/%.*s", (int)strcspn(a->body, "\n"), a->body);
    ck_assert_str_eq(send_request(w, "GET", path, NULL, NULL)->body, "all bytes");
    end_world(w);
}
END_TEST

/* Clients remove the segments "." and ".." from a path before they send it, so a listed key would
 * become another one. */
START_TEST(listed_keys_have_no_segments_of_dots)
{
    static const char *const keys[] = {"./a", "a/../b", "a/.", "../..", "a/./", "/..", ".a/..b/...", "a//b"};
    static const char listed[] = "..%2F..\n.%2Fa\n.a/..b/...\n%2F..\na%2F.\na%2F..%2Fb\na%2F.%2F\na//b\n";
    struct world *w = start_world(4, &patient);
    const struct response *a;

    for (size_t i = 0; i < countof(keys); i++)
        fake_set(w->node, text(keys[i]), text(keys[i]));
    ck_assert_str_eq(send_request(w, "GET", "/db/", NULL, NULL)->body, listed);
    ck_assert_str_eq(send_request(w, "GET", "/db/a%2F..%2Fb", NULL, NULL)->body, "a/../b");
    a = send_request(w, "GET", "/db/?prefix=.%2Fa&limit=1", "Accept: application/json\r\n", NULL);
    ck_assert_ptr_nonnull(strstr(a->body, "\".%2Fa\""));
    a = send_request(w, "GET", "/db/?prefix=./a", "Accept: application/x-ndjson\r\n", NULL);
    ck_assert_ptr_nonnull(strstr(a->body, "\".%2Fa\""));
    end_world(w);
}
END_TEST

START_TEST(the_limits_of_a_key)
{
    struct world *w = start_world(4, &patient);
    char path[3 * 4096 + 8] = "/db/", *p = path + 4;
    const struct response *a;

    memset(p, 'k', 4096);
    p[4096] = '\0';
    ck_assert_int_eq(send_request(w, "PUT", path, NULL, "v")->status, 201);
    ck_assert_str_eq(send_request(w, "GET", path, NULL, NULL)->body, "v");
    p[4096] = 'k';
    p[4097] = '\0';
    a = send_request(w, "PUT", path, NULL, "v");
    ck_assert_int_eq(a->status, 414);
    ck_assert_ptr_nonnull(strstr(a->body, "4096"));
    ck_assert_int_eq(request_status(w, "GET", path), 414);
    for (unsigned i = 0; i < 4096; i++)
        memcpy(p + 3 * i, "%FF", 4);
    ck_assert_int_eq(send_request(w, "PUT", path, NULL, "v")->status, 201);
    memcpy(p + 3 * 4096, "%FF", 4);
    ck_assert_int_eq(send_request(w, "PUT", path, NULL, "v")->status, 414);
    ck_assert_int_eq(send_request(w, "PUT", "/db/", NULL, "v")->status, 400);
    ck_assert_int_eq(send_request(w, "DELETE", "/db/", NULL, "v")->status, 400);
    ck_assert_uint_eq(w->fake->writes, 2);
    end_world(w);
}
END_TEST

START_TEST(bad_percent_encoding_is_refused)
{
    static const char *const bad[] = {"/db/%", "/db/a%", "/db/%4", "/db/%zz", "/db/%%41", "/db/% 41", "/db/%4G"};
    struct world *w = start_world(4, &patient);

    for (size_t i = 0; i < countof(bad); i++)
        ck_assert_msg(send_request(w, "PUT", bad[i], NULL, "v")->status == 400, "%s", bad[i]);
    ck_assert_uint_eq(w->fake->writes, 0);
    end_world(w);
}
END_TEST

/* ---- errors of the service ---- */

START_TEST(another_member_redirects_to_the_leader)
{
    struct world *w = start_world(4, &patient);
    const struct response *a;

    w->fake->response = SERVICE_NOT_LEADER;
    a = send_request(w, "PUT", "/db/a%2Fb//%00?x=%20y&z", NULL, "v");
    ck_assert_int_eq(a->status, 307);
    ck_assert_str_eq(field(a, "Location"), "http://two.example:4002/db/a%2Fb//%00?x=%20y&z");
    ck_assert_str_eq(a->body, "raft.Server: Not current leader\n");
    ck_assert_str_eq(field(a, "Raftd-Error"), "not_leader");
    ck_assert_str_eq(field(a, "Raftd-Leader"), "two");
    a = send_request(w, "DELETE", "/db/k?", NULL, NULL);
    ck_assert_str_eq(field(a, "Location"), "http://two.example:4002/db/k?");
    w->fake->leader_tls = true;
    a = send_request(w, "DELETE", "/db/k", NULL, NULL);
    ck_assert_str_eq(field(a, "Location"), "https://two.example:4002/db/k");
    a = send_request(w, "POST", "/db/k", "Accept: application/json\r\n", "v");
    ck_assert_int_eq(a->status, 307);
    ck_assert_str_eq(a->body, "{\"error\":\"not_leader\",\"message\":\"raft.Server: Not current leader\"}\n");
    end_world(w);
}
END_TEST

START_TEST(each_refusal_has_its_status)
{
    static const struct {
        enum service_code code;
        int read, write;
        const char *retry, *word; /* word: part of both texts */
    } cases[] = {
        {SERVICE_NO_LEADER, 503, 503, "1", "leader"},  {SERVICE_LOST, 503, 503, "1", "leader"},
        {SERVICE_UNKNOWN, 504, 504, "", "quorum"},     {SERVICE_NO_QUORUM, 503, 503, "1", "quorum"},
        {SERVICE_BUSY, 429, 429, "1", "too many"},     {SERVICE_NO_SPACE, 507, 507, "", "no space"},
        {SERVICE_STOPPING, 503, 503, "1", "stopping"}, {SERVICE_INVALID, 400, 400, "", "because"},
        {SERVICE_CONFLICT, 409, 409, "", "because"},   {SERVICE_FAILED, 500, 500, "", "because"},
        {SERVICE_NOT_FOUND, 404, 404, "", "no such"},  {SERVICE_QUARANTINED, 503, 503, "1", "because"},
        {SERVICE_NOT_READY, 503, 503, "1", "because"},
    };
    struct world *w = start_world(4, &patient);

    snprintf(w->fake->text, sizeof w->fake->text, "because");
    for (size_t i = 0; i < countof(cases); i++) {
        const struct response *a;

        w->fake->response = cases[i].code;
        a = send_request(w, "GET", "/db/k", NULL, NULL);
        ck_assert_int_eq(a->status, cases[i].read);
        ck_assert_str_eq(field(a, "Retry-After"), cases[i].retry);
        ck_assert_ptr_nonnull(strstr(a->body, cases[i].word));
        ck_assert_uint_eq(strcspn(a->body, "\n"), a->size - 1); /* on one line */
        ck_assert_int_eq(request_status(w, "GET", "/db/"), cases[i].read);
        a = send_request(w, "PUT", "/db/k", "Accept: text/html, application/json;q=0.9\r\n", "v");
        ck_assert_int_eq(a->status, cases[i].write);
        ck_assert_str_eq(field(a, "Retry-After"), cases[i].retry);
        ck_assert_str_eq(field(a, "Content-Type"), "application/json");
        ck_assert_int_eq(strncmp(a->body, "{\"error\":\"", 10), 0);
        if (cases[i].code == SERVICE_QUARANTINED) /* as in the release */
            ck_assert_ptr_nonnull(strstr(a->body, "\"map_doubted\""));
    }
    end_world(w);
}
END_TEST

START_TEST(without_leader_or_quorum_requests_fail_with_the_reason)
{
    struct world *w = start_world(4, &patient);

    w->fake->response = SERVICE_NO_LEADER;
    w->fake->no_leader = true;
    ck_assert_str_eq(send_request(w, "PUT", "/db/k", NULL, "v")->body, "raft.Server: Not current leader\n");
    ck_assert_ptr_nonnull(strstr(send_request(w, "GET", "/db/k", NULL, NULL)->body, "?stale"));
    w->fake->response = SERVICE_NO_QUORUM;
    ck_assert_ptr_nonnull(strstr(send_request(w, "GET", "/db/k", NULL, NULL)->body, "?stale"));
    w->fake->response = SERVICE_NOT_LEADER; /* and its address is unknown */
    ck_assert_int_eq(send_request(w, "PUT", "/db/k", NULL, "v")->status, 503);
    end_world(w);
}
END_TEST

/* ---- listings ---- */

static void fill(struct world *w)
{
    fake_set(w->node, text("p/1"), text("one"));
    fake_set(w->node, text("p/2"), text("\xff\xfe\xfd"));
    fake_set(w->node, text("p/3 x"), text("\"quoted\"\n\xE2\x82\xAC"));
    fake_set(w->node, text("q"), text(""));
}

START_TEST(listings_as_text)
{
    static const struct {
        const char *path, *body;
    } cases[] = {
        {"/db/", "p/1\np/2\np/3%20x\nq\n"},        {"/db", "p/1\np/2\np/3%20x\nq\n"},
        {"/db/?prefix=p/", "p/1\np/2\np/3%20x\n"}, {"/db/?prefix=p%2F3%20", "p/3%20x\n"},
        {"/db/?prefix=p/&limit=2", "p/1\np/2\n"},  {"/db/?limit=2&after=p/2", "p/3%20x\nq\n"},
        {"/db/?after=p/1x", "p/2\np/3%20x\nq\n"},  {"/db/?prefix=none", ""},
        {"/db/?prefix=&after=&limit=1", "p/1\n"},  {"/db/?prefix=p/3+x", "p/3%20x\n"},
        {"/db/?after=p/3+w", "p/3%20x\nq\n"},      {"/db/?prefix=p/3%2Bx", ""},
    };
    struct world *w = start_world(4, &patient);

    fill(w);
    for (size_t i = 0; i < countof(cases); i++) {
        const struct response *a = send_request(w, "GET", cases[i].path, NULL, NULL);

        ck_assert_int_eq(a->status, 200);
        ck_assert_str_eq(a->body, cases[i].body);
        ck_assert_int_eq(strncmp(field(a, "Content-Type"), "text/plain", 10), 0);
    }
    end_world(w);
}
END_TEST

static void fill_folders(struct world *w)
{
    static const char *const keys[] = {"a", "a/", "a//x", "a/1", "a/b/1", "a/b/2", "a0", "z/Web/1", "z/web/2"};

    for (size_t i = 0; i < countof(keys); i++)
        fake_set(w->node, text(keys[i]), text("v 1"));
}

START_TEST(listings_of_folders_and_searches)
{
    static const struct {
        const char *path, *body;
    } cases[] = {
        {"/db/?folders", "a\na/\na0\nz/\n"},         {"/db/?folders&prefix=a/", "a/\na//\na/1\na/b/\n"},
        {"/db/?folders&prefix=a/b", "a/b/\n"},       {"/db/?folders&after=a/", "a0\nz/\n"},
        {"/db/?folders&after=a/1", "a0\nz/\n"},      {"/db/?folders&after=a&limit=2", "a/\na0\n"},
        {"/db/?contains=wEB", "z/Web/1\nz/web/2\n"}, {"/db/?contains=1&after=a/1&limit=1", "a/b/1\n"},
        {"/db/?contains=a&prefix=a/", ""},           {"/db/?contains=2&folders", "a/\nz/\n"},
        {"/db/?contains=longer+than+all", ""},
    };
    struct world *w = start_world(4, &patient);

    fill_folders(w);
    for (size_t i = 0; i < countof(cases); i++) {
        const struct response *a = send_request(w, "GET", cases[i].path, NULL, NULL);

        ck_assert_msg(a->status == 200 && strcmp(a->body, cases[i].body) == 0, "%s: %s", cases[i].path, a->body);
    }
    end_world(w);
}
END_TEST

START_TEST(folders_and_previews_in_json)
{
    struct world *w = start_world(4, &patient);

    fill_folders(w);
    ck_assert_str_eq(
        send_request(w, "GET", "/db/?folders&limit=2&preview=2", "Accept: application/json\r\n", NULL)->body,
        "{\"items\":[{\"key\":\"a\",\"etag\":101,\"size\":3,\"preview\":\"v%20\"},{\"folder\":\"a/\"}],"
        "\"next\":\"a/\"}\n");
    ck_assert_str_eq(send_request(w, "GET", "/db/?folders&after=a0", "Accept: application/x-ndjson\r\n", NULL)->body,
                     "{\"folder\":\"z/\"}\n");
    ck_assert_int_eq(send_request(w, "GET", "/db/?preview=1025", "Accept: application/json\r\n", NULL)->status, 400);
    ck_assert_int_eq(request_status(w, "GET", "/db/?preview=2"), 400);
    ck_assert_int_eq(request_status(w, "GET", "/db/?watch&folders"), 400);
    end_world(w);
}
END_TEST

START_TEST(a_folder_costs_one_record)
{
    struct world *w = start_world(4, &patient);

    fill_folders(w);
    w->fake->scan_breaks = 5;
    ck_assert_int_eq(request_status(w, "GET", "/db/"), 503);
    ck_assert_int_eq(request_status(w, "GET", "/db/?folders"), 200);
    end_world(w);
}
END_TEST

START_TEST(listings_as_json_and_pairs)
{
    static const char *const ranked[][2] = {
        {"Accept: text/plain;q=0.1, application/json;q=0.9\r\n", "application/json"},
        {"Accept: application/json;q=0.1, text/plain;q=0.9\r\n", "text/plain"},
        {"Accept: application/x-ndjson;q=0.5, application/json\r\n", "application/json"},
        {"Accept: text/plain, application/json;q=0.25, application/x-ndjson;q=1.0\r\n", "application/x-ndjson"},
    };
    struct world *w = start_world(4, &patient);
    const struct response *a;

    fill(w);
    a = send_request(w, "GET", "/db/?prefix=p/", "Accept: application/json\r\n", NULL);
    ck_assert_str_eq(a->body, "{\"items\":[{\"key\":\"p/1\",\"etag\":101},{\"key\":\"p/2\",\"etag\":102},"
                              "{\"key\":\"p/3%20x\",\"etag\":103}]}\n");
    ck_assert_str_eq(field(a, "Content-Type"), "application/json");
    a = send_request(w, "GET", "/db/?prefix=p/&limit=2", "Accept: application/json\r\n", NULL);
    ck_assert_str_eq(a->body,
                     "{\"items\":[{\"key\":\"p/1\",\"etag\":101},{\"key\":\"p/2\",\"etag\":102}],\"next\":\"p/2\"}\n");
    a = send_request(w, "GET", "/db/?prefix=p/&limit=3", "Accept: application/json\r\n", NULL);
    ck_assert_ptr_null(strstr(a->body, "next"));
    a = send_request(w, "GET", "/db/?prefix=x", "Accept: application/json\r\n", NULL);
    ck_assert_str_eq(a->body, "{\"items\":[]}\n");
    a = send_request(w, "GET", "/db/", "Accept: application/x-ndjson\r\n", NULL);
    ck_assert_str_eq(a->body, "{\"key\":\"p/1\",\"etag\":101,\"value\":\"one\"}\n"
                              "{\"key\":\"p/2\",\"etag\":102,\"value_base64\":\"//79\"}\n"
                              "{\"key\":\"p/3%20x\",\"etag\":103,\"value\":\"\\\"quoted\\\"\\n\xE2\x82\xAC\"}\n"
                              "{\"key\":\"q\",\"etag\":104,\"value\":\"\"}\n");
    ck_assert_str_eq(field(a, "Content-Type"), "application/x-ndjson");
    a = send_request(w, "GET", "/db/?prefix=q",
                     "Accept: application/x-ndjson;q=0, application/json; q=0.00 , text/plain\r\n", NULL);
    ck_assert_str_eq(a->body, "q\n"); /* q=0: any type but this one */
    for (size_t i = 0; i < countof(ranked); i++) {
        a = send_request(w, "GET", "/db/?prefix=x", ranked[i][0], NULL);
        ck_assert_msg(strncmp(field(a, "Content-Type"), ranked[i][1], strlen(ranked[i][1])) == 0, "%s", ranked[i][0]);
    }
    a = send_request(w, "GET", "/db/?prefix=x", "Accept: application/json;v=1;q=0.01\r\n", NULL);
    ck_assert_str_eq(a->body, "{\"items\":[]}\n");
    end_world(w);
}
END_TEST

START_TEST(base64_pads)
{
    struct world *w = start_world(4, &patient);

    fake_set(w->node, text("1"), text("\xff"));
    fake_set(w->node, text("2"), text("\xff\xee"));
    ck_assert_str_eq(send_request(w, "GET", "/db/", "Accept: application/x-ndjson\r\n", NULL)->body,
                     "{\"key\":\"1\",\"etag\":101,\"value_base64\":\"/w==\"}\n"
                     "{\"key\":\"2\",\"etag\":102,\"value_base64\":\"/+4=\"}\n");
    end_world(w);
}
END_TEST

START_TEST(bad_queries_of_listings)
{
    static const char *const bad[] = {"/db/?limit=",     "/db/?limit=0", "/db/?limit=-1",
                                      "/db/?limit=1x",   "/db/?limit=x", "/db/?limit=99999999999999999999",
                                      "/db/?prefix=%zz", "/db/?after=%", "/db/?stale=x"};
    struct world *w = start_world(4, &patient);

    for (size_t i = 0; i < countof(bad); i++)
        ck_assert_msg(request_status(w, "GET", bad[i]) == 400, "%s", bad[i]);
    end_world(w);
}
END_TEST

static void fill_large(struct world *w, unsigned count)
{
    char key[32], value[2000];

    memset(value, 'v', sizeof value);
    for (unsigned i = 0; i < count; i++) {
        snprintf(key, sizeof key, "key-%06u", i);
        fake_set(w->node, text(key), view_of(value, sizeof value));
    }
}

START_TEST(a_long_listing_is_streamed)
{
    struct world *w = start_world(4, &patient);
    const struct response *a;
    struct client *c;

    fill_large(w, 1000);
    a = send_request(w, "GET", "/db/", "Accept: application/x-ndjson\r\n", NULL);
    ck_assert(a->chunked);
    ck_assert(!a->broken);
    ck_assert_uint_eq(a->size, 1000 * (2000 + strlen("{\"key\":\"key-000000\",\"etag\":1000,\"value\":\"\"}\n")) - 899);
    /* The connection stays open after the listing, and after a HEAD request for it. */
    c = connect_client(w);
    send_text(c, "GET /db/ HTTP/1.1\r\nHost: x\r\nAccept: application/x-ndjson\r\n\r\n"
                 "HEAD /db/ HTTP/1.1\r\nHost: x\r\nAccept: application/x-ndjson\r\n\r\n"
                 "GET /livez HTTP/1.1\r\nHost: x\r\n\r\n");
    ck_assert(!receive(c, false)->broken);
    ck_assert_int_eq(receive(c, true)->status, 200);
    ck_assert_str_eq(receive(c, false)->body, "alive\n");
    send_text(c, "GET /db/ HTTP/1.0\r\nConnection: keep-alive\r\nAccept: application/x-ndjson\r\n\r\n");
    a = receive(c, false);
    ck_assert(!a->chunked);
    ck_assert_uint_gt(a->size, 2000000);
    close_client(c);
    end_world(w);
}
END_TEST

/* An escaped value can be longer than a request may be. */
START_TEST(pairs_of_large_values_are_whole)
{
    struct world *w = start_world(1, &patient);
    size_t size = 300000;
    char *value = calloc(1, size);
    const struct response *a;

    fake_set(w->node, text("a"), view_of(value, size)); /* each becomes \u0000 */
    memset(value, 0xff, size);
    fake_set(w->node, text("b"), view_of(value, size));
    memset(value, 'v', size);
    fake_set(w->node, text("c"), view_of(value, size));
    free(value);
    a = send_request(w, "GET", "/db/", "Accept: application/x-ndjson\r\n", NULL);
    ck_assert(!a->broken);
    ck_assert_uint_eq(a->size, 6 * size + size / 3 * 4 + size + 2 * strlen("{'key':'a','etag':101,'value':''}\n") +
                                   strlen("{'key':'a','etag':101,'value_base64':''}\n"));
    ck_assert_str_eq(a->body + a->size - 5, "vv\"}\n");
    ck_assert_uint_eq(send_request(w, "GET", "/db/c", NULL, NULL)->size, size);
    end_world(w);
}
END_TEST

START_TEST(an_interrupted_listing_ends_with_an_error)
{
    struct world *w = start_world(4, &patient);
    const struct response *a;

    fill_large(w, 100);
    w->fake->scan_breaks = 90;
    a = send_request(w, "GET", "/db/", "Accept: application/x-ndjson\r\n", NULL);
    ck_assert_int_eq(a->status, 200);
    ck_assert(a->broken);
    w->fake->scan_breaks = 10; /* before anything was sent */
    ck_assert_int_eq(send_request(w, "GET", "/db/", "Accept: application/x-ndjson\r\n", NULL)->status, 503);
    end_world(w);
}
END_TEST

TEST_MAIN("http_kv", statuses_of_writes_and_their_etags, a_read_has_the_raw_value_and_its_etag,
          any_bytes_are_a_value_and_so_are_none, only_stale_makes_a_read_stale,
          unknown_parameters_are_refused_with_a_suggestion, known_and_harmless_parameters_are_accepted,
          the_leader_refuses_parameters_and_others_redirect, a_part_of_a_value_is_refused, conditional_writes,
          malformed_conditions_change_nothing, a_write_takes_lists_and_tags_of_others, conditional_reads,
          keys_are_bytes_decoded_once, a_listed_key_can_be_put_after_db, listed_keys_have_no_segments_of_dots,
          the_limits_of_a_key, bad_percent_encoding_is_refused, another_member_redirects_to_the_leader,
          each_refusal_has_its_status, without_leader_or_quorum_requests_fail_with_the_reason, listings_as_text,
          listings_of_folders_and_searches, folders_and_previews_in_json, a_folder_costs_one_record,
          listings_as_json_and_pairs, base64_pads, bad_queries_of_listings, a_long_listing_is_streamed,
          pairs_of_large_values_are_whole, an_interrupted_listing_ends_with_an_error)

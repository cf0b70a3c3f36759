/* Requests: which server is asked, when a request is repeated, and what its answer means. */
#include <curl/curl.h>
#include <regex.h>

#include "base/check.h"
#include "ctl/ctl.h"

static CURL *curl;
struct answer answer;

static size_t receive(char *data, size_t one, size_t size, void *request)
{
    const struct request *r = request;

    curl_easy_getinfo(curl, CURLINFO_RESPONSE_CODE, &answer.status);
    if (r->take && answer.status == 200)
        r->take(view_of(data, size));
    else
        bytes_append(&body, data, size);
    return one * size;
}

static const char *header(const char *name)
{
    struct curl_header *h;

    return curl_easy_header(curl, name, 0, CURLH_HEADER, -1, &h) == CURLHE_OK ? h->value : "";
}

/* A member's advice is for users of curl. */
static void reword(struct why *why)
{
    const char *const phrases[][2] = {
        {"(:|, or) add \\?stale[^;]*", takes_option(STALE) ? " (-stale reads what one member has)" : ""},
        {" in \"Authorization: .*--location-trusted\\)", " in -token-file"},
        {"^raft.Server: Not current leader[^;]*", "no leader is known"},
        {"force=1 to the query", "-force"},
        {"curl -L -X DELETE [^ ]*/members/", "raftctl members remove "}};

    for (size_t i = 0; i < sizeof phrases / sizeof *phrases; i++) {
        const struct why old = *why;
        regmatch_t at;
        regex_t pattern;

        CHECK(regcomp(&pattern, phrases[i][0], REG_EXTENDED) == 0);
        if (regexec(&pattern, old.text, 1, &at, 0) == 0)
            why_set(why, 0, "%.*s%s%s", (int)at.rm_so, old.text, phrases[i][1], old.text + at.rm_eo);
        regfree(&pattern);
    }
}

static void read_answer(const char *address)
{
    struct view rest = body.size > 0 ? bytes_view(&body) : view_of_text(""), line = text_cut(&rest, '\n');
    const char *reason = header("Raftd-Reason");

    curl_easy_getinfo(curl, CURLINFO_RESPONSE_CODE, &answer.status);
    sscanf(header("ETag"), "%*[W/\"]%lu", &answer.etag);
    sscanf(header("Location"), "%5[htps]://%269[^/]", answer.scheme, answer.leader);
    text_skip(&line, "raftd: ");
    why_set(&answer.why, 0, "%.*s%s%s", (int)line.size, (const char *)line.data, *reason ? "; " : "", reason);
    if (answer.status >= 307)
        reword(&answer.why);
    if (!*header("Raftd-Term")) /* the 503 of a proxy does not promise that nothing was written */
        answer.status = why_set(&answer.why, NO_ANSWER, "%s: the answer %ld is not raftd's", address, answer.status);
    if (answer.status == 307 && only_tls && strcmp(answer.scheme, "https") != 0)
        answer.status = why_set(&answer.why, UNFIT, "the leader at %s does not speak TLS", answer.leader);
}

/* Each request has a new connection: libcurl repeats one that fails on a used connection. */
long ask_at(const struct request *r, bool tls, const char *address, const char *path)
{
    struct curl_slist *headers = curl_slist_append(NULL, r->header);
    char url[2400], error[CURL_ERROR_SIZE] = "";

    snprintf(url, sizeof url, "%s://%s%s", tls || only_tls ? "https" : "http", address, path);
    bytes_reset(&body);
    answer = (struct answer){0};
    curl = curl_easy_init();
    curl_easy_setopt(curl, CURLOPT_URL, url);
    curl_easy_setopt(curl, CURLOPT_PATH_AS_IS, 1L);
    curl_easy_setopt(curl, CURLOPT_PROXY, "");
    curl_easy_setopt(curl, CURLOPT_HTTP_VERSION, (long)CURL_HTTP_VERSION_1_1);
    curl_easy_setopt(curl, CURLOPT_CUSTOMREQUEST, r->method);
    curl_easy_setopt(curl, CURLOPT_HTTPHEADER, headers);
    curl_easy_setopt(curl, CURLOPT_HTTPAUTH, CURLAUTH_BEARER);
    curl_easy_setopt(curl, CURLOPT_XOAUTH2_BEARER, *token && strcmp(path, "/livez") != 0 ? token : NULL);
    curl_easy_setopt(curl, CURLOPT_ERRORBUFFER, error);
    curl_easy_setopt(curl, CURLOPT_WRITEFUNCTION, receive);
    curl_easy_setopt(curl, CURLOPT_WRITEDATA, r);
    curl_easy_setopt(curl, CURLOPT_TIMEOUT_MS, r->take ? 0 : (long)MIN(r->limit_ms, INT_MAX));
    curl_easy_setopt(curl, CURLOPT_LOW_SPEED_TIME, r->take ? (long)r->limit_ms / 1000 : 0);
    curl_easy_setopt(curl, CURLOPT_LOW_SPEED_LIMIT, 1L);
    if (given[CA]) {
        curl_easy_setopt(curl, CURLOPT_CAINFO, given[CA]);
        curl_easy_setopt(curl, CURLOPT_CAPATH, NULL);
    }
    if (r->body.size > 0) {
        curl_easy_setopt(curl, CURLOPT_POSTFIELDSIZE, (long)r->body.size);
        curl_easy_setopt(curl, CURLOPT_POSTFIELDS, r->body.data);
    }
    CURLcode code = curl_easy_perform(curl);
    bool unfit = code == CURLE_PEER_FAILED_VERIFICATION || code == CURLE_SSL_CACERT_BADFILE;
    int failure = unfit ? UNFIT : code == CURLE_COULDNT_CONNECT ? NOT_SENT : NO_ANSWER;

    if (code == CURLE_OK || (r->take && answer.status == 200))
        read_answer(address);
    else
        answer.status = why_set(&answer.why, failure, "%s: %s", address, error);
    curl_easy_cleanup(curl);
    curl_slist_free_all(headers);
    return answer.status;
}

/* Asks for /livez first: a member that hangs would take all the time, and leave the outcome of a
 * write unknown. For the same reason a write is given the time in which every member answers. */
static long attempt(struct request r, uint64_t deadline_ms, bool tls, const char *address, const char *path)
{
    uint64_t now = clock_now_ms(), left = MAX(deadline_ms, now + 1) - now;

    if (!r.take)
        r.limit_ms = MIN(r.once ? MAX(left, ANSWER_MS) : left, r.limit_ms ? r.limit_ms : UINT64_MAX);
    if (ask_at(&(struct request){.limit_ms = MIN(r.limit_ms, PROBE_MS)}, tls, address, "/livez") == 200)
        return ask_at(&r, tls, address, path);
    return answer.status = answer.status == UNFIT || answer.status == 400 || answer.status == 404 ? UNFIT : NOT_SENT;
}

enum outcome ask(const struct request *r, const char *path_format, ...)
{
    uint64_t deadline_ms = r->deadline_ms ? r->deadline_ms : clock_now_ms() + timeout_ms;
    struct answer best = {.status = -1, .why = {"the time is over"}};
    char path[2000];
    va_list list;

    va_start(list, path_format);
    vsnprintf(path, sizeof path, path_format, list);
    va_end(list);
    for (unsigned unfit = 0; clock_now_ms() < deadline_ms; usleep(++turn % server_count ? 0 : 100000)) {
        long status = attempt(*r, deadline_ms, false, servers[turn % server_count], path);
        const struct answer first = answer;

        if (status == 307)
            status = attempt(*r, deadline_ms, strcmp(first.scheme, "https") == 0, first.leader, path);
        unfit = status == UNFIT ? unfit + 1 : 0;
        if (status / 100 == 2 || status == 304)
            return DONE;
        if (status == 412 || (status == 404 && strncmp(path, "/db/", 4) == 0))
            return UNMET;
        if (unfit == server_count || (status / 100 == 4 && status != 429))
            return REFUSED;
        if (status == 507)
            return NOT_APPLIED;
        if (r->once && (status == NO_ANSWER || (status >= 500 && status != 503)))
            return UNKNOWN;
        best = status > best.status ? answer : best; /* a member's word explains most */
    }
    answer = best;
    return NOT_APPLIED;
}

void require(enum outcome outcome)
{
    if (outcome != DONE)
        errx((int)outcome, "%s%s", outcome == UNKNOWN ? "the outcome is unknown: " : "", answer.why.text);
}

json_t *parse(const struct bytes *b)
{
    return json_loadb((const char *)b->data, b->size, JSON_ALLOW_NUL, NULL);
}

const char *text_of(const json_t *object, const char *name)
{
    return json_string_length(json_object_get(object, name)) ? json_string_value(json_object_get(object, name)) : "-";
}

long number_of(const json_t *object, const char *name)
{
    return json_is_true(json_object_get(object, name)) + json_integer_value(json_object_get(object, name));
}

void print(const struct bytes *b)
{
    if ((b->size > 0 && fwrite(b->data, b->size, 1, stdout) != 1) || fflush(stdout) != 0)
        err(LOCAL_ERROR, "standard output");
}

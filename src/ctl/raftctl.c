/* raftctl(1), the client: requests, then the verbs, then the command line. One thread. */
#include <curl/curl.h>
#include <err.h>
#include <errno.h>
#include <fcntl.h>
#include <getopt.h>
#include <jansson.h>
#include <libgen.h>
#include <openssl/sha.h>
#include <poll.h>
#include <spawn.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/check.h"
#include "base/checksum.h"
#include "base/clock.h"
#include "base/err.h"
#include "base/text.h"
#include "wire/dump.h"
#include "wire/key.h"
#include "wire/pairs.h"

#define ANSWER_MS 7000                               /* more than a member waits */
#define PROBE_MS  MIN(timeout_ms / 4 + 1, ANSWER_MS) /* for what it answers at once */
#define STDIN_MAX (33 << 20)                         /* more than any -max-value-size */

enum outcome { DONE, UNMET, REFUSED, NOT_APPLIED, UNKNOWN, USAGE = 64, LOCAL_ERROR = 74, NO_COMMAND = 127 };
enum no_status { NOT_SENT, UNFIT, NO_ANSWER }; /* an UNFIT server is not trusted, or no raftd */
enum { SERVERS, TOKEN_FILE, CA, TIMEOUT, JSON, TTL, IF_ETAG, IF_ABSENT, STALE, YES, FORCE, HELP, OPTIONS };

static const char *given[OPTIONS] = {[SERVERS] = "localhost", [TIMEOUT] = "10s"};
static char **words, **command; /* the verb and its operands; what follows "--" */
static char servers[32][ADDRESS_MAX], token[66];
static unsigned server_count, turn;
static bool only_tls;
static int exit_status;
static uint64_t timeout_ms, ttl_ms;
static struct bytes body = {.limit = SSIZE_MAX};   /* of the last answer */
static struct bytes buffer = {.limit = SSIZE_MAX}; /* for the verb that runs */

/* ---- requests ---- */

struct request {
    const char *method; /* NULL: GET */
    char header[64];
    struct view body;
    bool once;                       /* it must not be repeated if it may have been applied */
    uint64_t deadline_ms;            /* 0: -timeout from now */
    uint64_t limit_ms;               /* of one attempt, or of the silence in a stream; 0: none */
    void (*take)(struct view piece); /* makes a 200 a stream, which may end at any byte */
};

static CURL *curl;
static struct answer { /* to the last request */
    long status;       /* or an enum no_status */
    uint64_t etag;
    char scheme[6], leader[ADDRESS_MAX]; /* of a 307 */
    struct why why;                      /* the first line of the body, or why there is none */
} answer;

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

static void read_answer(const char *address)
{
    struct view rest = body.size > 0 ? bytes_view(&body) : view_of_text(""), line = text_cut(&rest, '\n');
    const char *reason = header("Raftd-Reason");

    curl_easy_getinfo(curl, CURLINFO_RESPONSE_CODE, &answer.status);
    sscanf(header("ETag"), "%*[W/\"]%lu", &answer.etag);
    sscanf(header("Location"), "%5[htps]://%269[^/]", answer.scheme, answer.leader);
    text_skip(&line, "raftd: ");
    why_set(&answer.why, 0, "%.*s%s%s", (int)line.size, (const char *)line.data, *reason ? "; " : "", reason);
    if (!*header("Raftd-Term")) /* the 503 of a proxy does not promise that nothing was written */
        answer.status = why_set(&answer.why, NO_ANSWER, "%s: the answer %ld is not raftd's", address, answer.status);
    if (answer.status == 307 && only_tls && strcmp(answer.scheme, "https") != 0)
        answer.status = why_set(&answer.why, UNFIT, "the leader at %s does not speak TLS", answer.leader);
}

/* Each request has a new connection: libcurl repeats one that fails on a used connection. */
static long ask_at(const struct request *r, bool tls, const char *address, const char *path)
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
        r.limit_ms = r.once ? MAX(left, ANSWER_MS) : MIN(left, r.limit_ms ? r.limit_ms : left);
    if (ask_at(&(struct request){.limit_ms = MIN(r.limit_ms, PROBE_MS)}, tls, address, "/livez") == 200)
        return ask_at(&r, tls, address, path);
    return answer.status = answer.status == UNFIT || answer.status == 400 || answer.status == 404 ? UNFIT : NOT_SENT;
}

/* Asks one of -servers after the other, and follows each to the leader. */
__attribute__((format(printf, 2, 3))) static enum outcome ask(const struct request *r, const char *path_format, ...)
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

static void require(enum outcome outcome)
{
    if (outcome != DONE)
        errx((int)outcome, "%s%s", outcome == UNKNOWN ? "the outcome is unknown: " : "", answer.why.text);
}

static json_t *parse(const struct bytes *b)
{
    return json_loadb((const char *)b->data, b->size, JSON_ALLOW_NUL, NULL);
}

static const char *text_of(const json_t *object, const char *name)
{
    return json_string_length(json_object_get(object, name)) ? json_string_value(json_object_get(object, name)) : "-";
}

static long number_of(const json_t *object, const char *name) /* true is 1 */
{
    return json_is_true(json_object_get(object, name)) + json_integer_value(json_object_get(object, name));
}

static void print(const struct bytes *b)
{
    if ((b->size > 0 && fwrite(b->data, b->size, 1, stdout) != 1) || fflush(stdout) != 0)
        err(LOCAL_ERROR, "standard output");
}

/* ---- get, ls, put, del ---- */

static struct view decoded; /* the operand of the last in_url */

static const char *in_url(const char *operand)
{
    static uint8_t space[COMMAND_KEY_MAX];
    static struct bytes text = {.limit = SSIZE_MAX};

    if (key_decode(view_of_text(operand ? operand : ""), space, &decoded) != 0)
        errx(USAGE, "a key has at most %d bytes, and a %% in it is written %%25", COMMAND_KEY_MAX);
    bytes_reset(&text);
    key_encode(&text, decoded);
    bytes_append_char(&text, '\0');
    return (const char *)text.data;
}

static void run_get(void)
{
    require(ask(&(struct request){0}, "/db/%s?stale=%d", in_url(words[1]), !!given[STALE]));
    if (given[JSON])
        pairs_append(&buffer, &(struct record){.key = decoded, .value = bytes_view(&body), .index = answer.etag});
    bytes_append_text(&body, isatty(STDOUT_FILENO) ? "\n" : "");
    print(given[JSON] ? &buffer : &body);
}

static void run_ls(void)
{
    const struct request text = {0}, json = {.header = "Accept: application/json"};

    require(ask(given[JSON] ? &json : &text, "/db/?prefix=%s&stale=%d", in_url(words[1]), !!given[STALE]));
    print(&body);
}

static void run_write(void)
{
    bool is_put = strcmp(*words, "put") == 0;
    const char *value = is_put ? words[2] : "";
    struct request r = {.method = is_put ? "PUT" : "DELETE", .once = true};
    uint64_t etag = 0;

    if (given[IF_ETAG] && (text_u64(given[IF_ETAG], INT64_MAX, &etag) != 0 || etag == 0))
        errx(USAGE, "-if-etag takes a number above 0, not \"%s\"", given[IF_ETAG]);
    if (given[IF_ETAG] || given[IF_ABSENT])
        snprintf(r.header, sizeof r.header, given[IF_ETAG] ? "If-Match: \"%lu\"" : "If-None-Match: *", etag);
    if (value && strcmp(value, "-") != 0)
        bytes_append_text(&buffer, value);
    else
        buffer.size = fread(bytes_reserve(&buffer, STDIN_MAX), 1, STDIN_MAX, stdin);
    if (ferror(stdin))
        err(LOCAL_ERROR, "standard input");
    r.body = bytes_view(&buffer);
    require(ask(&r, ttl_ms ? "/db/%s?ttl=%lums" : "/db/%s", in_url(words[1]), ttl_ms));
    if (given[JSON])
        printf(is_put ? "{\"etag\":%lu}\n" : "{}\n", answer.etag);
}

/* ---- watch ---- */

/* Returns the process of the command, or 0 after a message. */
static pid_t start_command(const char *key, uint64_t etag, short flags)
{
    posix_spawnattr_t how;
    char number[24];
    pid_t job;

    snprintf(number, sizeof number, "%lu", etag);
    setenv("RAFTD_KEY", key, 1);
    setenv("RAFTD_ETAG", number, 1);
    signal(SIGCHLD, SIG_DFL);
    sighandler_t before = signal(SIGPIPE, SIG_DFL); /* libcurl ignores it */
    posix_spawnattr_init(&how);
    posix_spawnattr_setflags(&how, flags | POSIX_SPAWN_SETSIGMASK);
    if ((errno = posix_spawnp(&job, *command, NULL, &how, command, environ)) != 0) {
        warn("%s", *command);
        job = 0;
    }
    signal(SIGPIPE, before);
    return job;
}

static json_t *pending;    /* lines without their revision, which a resumed stream sends again */
static long revision = -1; /* -1: the stream begins with a listing */

static void report(const json_t *line)
{
    const char *event = number_of(line, "gone") ? "gone" : number_of(line, "deleted") ? "del" : "put";
    const json_t *shown = given[JSON] ? line : json_object_get(line, "value");

    if (*command) {
        setenv("RAFTD_EVENT", event, 1);
        pid_t job = start_command(text_of(line, "key"), (uint64_t)number_of(line, "etag"), 0);
        if (job == 0 || waitpid(job, NULL, 0) < 0)
            exit(NO_COMMAND);
        return;
    }
    if (!given[JSON])
        printf("%s %s %ld%s", event, text_of(line, "key"), number_of(line, "etag"), shown ? " " : "");
    json_dumpf(shown, stdout, JSON_COMPACT | JSON_ENCODE_ANY);
    if (puts("") < 0 || fflush(stdout) != 0)
        err(LOCAL_ERROR, "standard output");
}

static void take_changes(struct view piece)
{
    while (piece.size > 0 && memchr(piece.data, '\n', piece.size)) {
        struct view end = text_cut(&piece, '\n');

        bytes_append(&buffer, end.data, end.size);
        json_auto_t *line = parse(&buffer);
        bytes_reset(&buffer);
        if (json_object_get(line, "key")) {
            json_array_append(pending, line);
        } else if (json_object_get(line, "revision")) {
            for (size_t i = 0; i < json_array_size(pending); i++)
                report(json_array_get(pending, i));
            json_array_clear(pending);
            revision = number_of(line, "revision");
        }
    }
    bytes_append(&buffer, piece.data, piece.size);
}

static void run_watch(void)
{
    json_auto_t *gone = json_pack("{s:b}", "gone", true);

    pending = json_array();
    for (unsigned streams = 0, refusals = 0;; streams++, turn++) {
        enum outcome outcome =
            ask(&(struct request){.take = take_changes, .limit_ms = 15000},
                revision < 0 ? "/db/?watch&prefix=%s" : "/db/?watch&prefix=%s&since=%ld", in_url(words[1]), revision);

        refusals = answer.status == 410 ? refusals + 1 : 0;
        if (refusals == server_count) {
            report(gone);
            revision = -1;
        } else if (outcome == NOT_APPLIED && streams > 0) {
            warnx("still trying: %s", answer.why.text);
        } else if (refusals == 0) {
            require(outcome);
        }
        json_array_clear(pending);
        bytes_reset(&buffer);
        usleep(100000);
    }
}

/* ---- lock ----
 * In tenths of the time to live since the last successful renewal was sent: the next one begins at
 * 2 and is given up at 8, with SIGTERM. SIGKILL follows at 9, before the key can expire. */

static char lock_key[1500];
static uint64_t lock_etag, tenth_ms;

/* The value is unique, so the write may be repeated: the read tells whose it is. */
static void acquire(void)
{
    uint64_t end = clock_now_ms() + timeout_ms;
    struct request get = {.deadline_ms = end, .limit_ms = ANSWER_MS};
    struct request put = {.method = "PUT", .header = "If-None-Match: *", .deadline_ms = end, .limit_ms = ANSWER_MS};
    char host[HOST_NAME_MAX + 1] = "", me[128];
    struct why holder = {""};

    gethostname(host, sizeof host);
    snprintf(me, sizeof me, "%s, process %d, %016lx", host, getpid(), clock_random());
    put.body = view_of_text(me);
    do {
        enum outcome outcome = lock_etag == 0 ? ask(&put, "/db/%s?ttl=%lums", lock_key, 10 * tenth_ms) : DONE;

        snprintf(get.header, sizeof get.header, "If-None-Match: \"%lu\"", lock_etag);
        if (outcome <= UNMET)
            outcome = ask(&get, lock_etag == 0 ? "/db/%s" : "/db/%s?wait=5s", lock_key);
        if (outcome == NOT_APPLIED && lock_etag != 0)
            errx(NOT_APPLIED, "%s is held by %s", lock_key, holder.text);
        require(outcome == UNMET ? DONE : outcome);
        holder = answer.status == 200 ? answer.why : holder;
        lock_etag = answer.etag;
    } while (!view_equal(bytes_view(&body), put.body));
}

static bool ask_as_holder(const char *method, uint64_t deadline_ms)
{
    struct request r = {.method = method, .deadline_ms = deadline_ms, .limit_ms = MIN(2 * tenth_ms, ANSWER_MS)};

    snprintf(r.header, sizeof r.header, "If-Match: \"%lu\"", lock_etag);
    return ask(&r, "/db/%s", lock_key) == DONE;
}

/* The guard kills the job at the last time that it has read, or at the end of the pipe. It is a
 * process of its own, so that it does so even if raftctl hangs, is stopped or is killed. */
static void start_guard(pid_t job, int times[2], uint64_t end)
{
    pid_t guard = pipe(times) == 0 ? fork() : -1;

    if (guard > 0)
        return;
    if (guard == 0 && setsid() > 0 && close(times[1]) == 0)
        for (uint64_t now; (now = clock_now_ms()) < end;)
            if (poll(&(struct pollfd){times[0], POLLIN, 0}, 1, (int)MIN(end - now, INT_MAX)) > 0 &&
                read(times[0], &end, sizeof end) <= 0)
                break;
    kill(-job, SIGKILL);
    if (guard < 0)
        err(LOCAL_ERROR, "cannot guard the command");
    _exit(0);
}

/* Renews the lock and passes signals on until the job has ended. Returns its status. */
static int supervise(pid_t job, uint64_t end, const sigset_t *signals)
{
    const struct timespec pause = {(time_t)(tenth_ms / 500), (long)(tenth_ms % 500 * 2000000)};
    int times[2] = {-1, -1}, status = 0;
    bool held = true;

    start_guard(job, times, end);
    while (waitpid(job, &status, WNOHANG) == 0) {
        int caught = sigtimedwait(signals, NULL, &pause);
        uint64_t sent = clock_now_ms();

        if (caught > 0 && caught != SIGCHLD)
            kill(-job, caught);
        if (!held || (caught == SIGCHLD && sent < end))
            continue;
        held = ask_as_holder("PATCH", end - tenth_ms);
        end = held ? sent + 9 * tenth_ms : MIN(end, clock_now_ms() + tenth_ms);
        if (write(times[1], &end, sizeof end) < 0 || !held) {
            kill(-job, SIGTERM);
            warnx("%s is lost: %s", lock_key, answer.why.text);
        }
    }
    kill(-job, SIGKILL); /* its children must not outlast the lock */
    close(times[1]);
    return WIFEXITED(status) ? WEXITSTATUS(status) : 128 + WTERMSIG(status);
}

static void run_lock(void)
{
    sigset_t signals;

    snprintf(lock_key, sizeof lock_key, "lock/%s", in_url(words[1]));
    tenth_ms = (ttl_ms ? ttl_ms : 30000) / 10;
    acquire();
    sigfillset(&signals);
    sigprocmask(SIG_BLOCK, &signals, NULL);
    uint64_t sent = clock_now_ms();
    if (!ask_as_holder("PATCH", sent + 5 * tenth_ms) || clock_now_ms() > sent + 6 * tenth_ms)
        errx(NOT_APPLIED, "%s was lost before the command began: %s", lock_key, answer.why.text);
    pid_t job = start_command(lock_key, lock_etag, POSIX_SPAWN_SETSID);
    exit_status = job != 0 ? supervise(job, sent + 9 * tenth_ms, &signals) : NO_COMMAND;
    if (!ask_as_holder("DELETE", clock_now_ms() + MIN(timeout_ms, 10 * tenth_ms)) && answer.status / 100 != 4)
        warnx("%s stays until it expires: %s", lock_key, answer.why.text);
}

/* ---- status, members ---- */

static json_t *ask_member(const json_t *m, const char *path, uint64_t limit_ms)
{
    const struct request r = {.limit_ms = limit_ms};

    return ask_at(&r, number_of(m, "tls"), text_of(m, "client"), path) == 200 ? parse(&body) : NULL;
}

static int name_width = 6, address_width = 7;

/* Adds "status" or "error" to each member. Returns the leader, or else any member that answers. */
static json_t *survey(const json_t *cluster)
{
    json_t *m, *witness = NULL;

    for (size_t i = 0; (m = json_array_get(json_object_get(cluster, "members"), i)); i++) {
        json_t *s = ask_member(m, "/status", PROBE_MS);
        const char *error = answer.status == UNFIT || answer.status >= 400 ? answer.why.text : "no answer";

        json_object_set_new(m, s ? "status" : "error", s ? s : json_string(error));
        if (s && (!witness || strcmp(text_of(s, "role"), "leader") == 0))
            witness = m;
        name_width = MAX(name_width, (int)strlen(text_of(m, "name")));
        address_width = MAX(address_width, (int)strlen(text_of(m, "client")));
    }
    return witness;
}

static void print_member(const json_t *m, bool led)
{
    const json_t *s = json_object_get(m, "status");
    long silent = number_of(m, "last_contact_ms") / 1000, kib = number_of(s, "store_used") >> 10;

    printf("%-*s  %-12s  ", name_width, text_of(m, "name"), text_of(s, "role"));
    printf("%-*s  %-7s", address_width, text_of(m, "client"), text_of(s, "version"));
    printf(s ? " %5ld %10ld" : "     -          -", number_of(s, "term"), number_of(s, "applied"));
    printf(led ? " %7ld" : "       -", number_of(m, "lag"));
    printf(s ? " %8ld" : "        -", number_of(s, "keys"));
    printf(s ? " %5ld %s" : "         -", kib > 9999 ? kib >> 10 : kib, kib > 9999 ? "MiB" : "KiB");
    if (silent > 0 && !number_of(m, "active"))
        printf("  no answer for %ld %s\n", silent < 120 ? silent : silent / 60, silent < 120 ? "s" : "min");
    else if (!s && json_is_null(json_object_get(m, "last_contact_ms")))
        puts("  no answer since the election");
    else
        printf(number_of(s, "ready") ? "\n" : "  %s\n", s ? text_of(s, "reason") : text_of(m, "error"));
}

/* Puts the last line of the status into `buffer`, and sets the exit status. */
static void judge(const json_t *witness, bool led, int can_lose, const char *missing)
{
    const char *reason = text_of(json_object_get(witness, "status"), "reason"), *since = NULL;

    if (led && can_lose >= 0 && !strstr(reason, "no space")) {
        bytes_printf(&buffer, "can lose %d more member%s", can_lose, can_lose == 1 ? "" : "s");
        if (missing)
            bytes_printf(&buffer, "; start %s, or if it is lost: raftctl members replace %s HOST:PORT", missing,
                         missing);
        return;
    }
    /* Without a leader only the refusal of a read tells since when the others are silent. */
    if (!led && witness && !ask_member(witness, "/db/%00", ANSWER_MS) && answer.status == 503)
        since = strchr(answer.why.text, ';');
    reason = can_lose < 0 ? "no majority answers" : led ? reason : "no leader answers";
    bytes_printf(&buffer, "nothing can be written: %s%s; %s", reason, since ? since : "",
                 can_lose < 0 ? "start those that are down, or if they are lost: raftd recover"
                              : "see journalctl -u raftd");
    exit_status = NOT_APPLIED;
}

static void run_status(void)
{
    require(ask(&(struct request){0}, "/cluster"));
    json_auto_t *first = parse(&body), *view = NULL; /* the leader's, which alone is current */
    const json_t *m, *witness = survey(first);
    const char *missing = NULL;
    int voters = 0, active = 0;

    if (strcmp(text_of(json_object_get(witness, "status"), "role"), "leader") == 0)
        survey(view = ask_member(witness, "/cluster", PROBE_MS));
    json_t *members = json_object_get(view ? view : first, "members");
    if (!given[JSON])
        printf("%-*s  ROLE          %-*s  VERSION  TERM    APPLIED  BEHIND     KEYS     STORE  NOTE\n", name_width,
               "MEMBER", address_width, "ADDRESS");
    for (size_t i = 0; (m = json_array_get(members, i)); i++) {
        bool votes = number_of(m, "voter"), responds = view ? number_of(m, "active") : !json_object_get(m, "error");

        voters += votes;
        active += votes && responds;
        missing = votes && !responds ? text_of(m, "name") : missing;
        if (!given[JSON])
            print_member(m, view != NULL);
    }
    int can_lose = active - voters / 2 - 1;
    judge(witness, view != NULL, can_lose, missing);
    json_auto_t *all = json_pack("{s:b, s:i, s:s%, s:O}", "writable", exit_status == DONE, "can_lose", can_lose,
                                 "message", buffer.data, buffer.size, "members", members);
    if (given[JSON])
        json_dumpf(all, stdout, JSON_COMPACT);
    puts(given[JSON] ? "" : text_of(all, "message"));
}

static void list_members(void)
{
    require(ask(&(struct request){0}, "/cluster/members"));
    json_auto_t *list = parse(&body);
    const json_t *m;

    for (size_t i = 0; (m = json_array_get(json_object_get(list, "members"), i)); i++)
        bytes_printf(&buffer, "%s\t%s\t%s\t%s\n", text_of(m, "name"), text_of(m, "role"), text_of(m, "client"),
                     text_of(m, "peer"));
    print(given[JSON] ? &body : &buffer);
}

/* The name or address is the value of `field`; without one it ends the path. */
static const struct change {
    const char *name, *method, *path, *field, *role;
} changes[] = {{"add", "POST", "members", "client", NULL},
               {"replace", "POST", "members", "replaces", NULL},
               {"promote", "PUT", "members/", NULL, "voter"},
               {"demote", "PUT", "members/", NULL, "learner"},
               {"remove", "DELETE", "members/", NULL, NULL},
               {"lead", "POST", "leader", "name", NULL},
               {0}};

static void change_members(void)
{
    const struct change *c = changes;
    char text[1000], reply[8];

    while (c->name && strcmp(c->name, words[1]) != 0)
        c++;
    if (!c->name || !*words[2] || (words[3] != NULL) != (strcmp(c->name, "replace") == 0))
        errx(USAGE, "members %s: unknown change, or wrong operands: try -help", words[1]);
    json_auto_t *fields =
        json_pack("{s:s*, s:s*}", c->field ? c->field : "role", c->field ? words[2] : c->role, "client", words[3]);
    struct request r = {.method = c->method, .body = view_of(text, json_dumpb(fields, text, sizeof text, 0))};
    const char *name = c->field ? "" : in_url(words[2]);
    bool has_dry_run = strcmp(c->name, "lead") != 0;

    if (r.body.size == 0 || r.body.size > sizeof text)
        errx(USAGE, "the name or address is invalid");
    if (has_dry_run) {
        require(ask(&r, "/cluster/%s%s?dry-run&force=%d", c->path, name, !!given[FORCE]));
        json_auto_t *outlook = parse(&body);
        bytes_printf(&buffer, "%s\n", text_of(outlook, "message"));
        print(given[JSON] ? &body : &buffer);
    }
    if (!given[YES] && (!isatty(STDIN_FILENO) || fprintf(stderr, "%s %s? [y/N] ", c->name, words[2]) < 0 ||
                        !fgets(reply, sizeof reply, stdin) || rpmatch(reply) != 1))
        errx(NOT_APPLIED, "nothing was changed: answer y on a terminal, or give -yes");
    r.once = true;
    require(ask(&r, "/cluster/%s%s%s", c->path, name, has_dry_run && given[FORCE] ? "?force" : ""));
}

/* ---- backup, token ---- */

static char part_path[PATH_MAX];
static FILE *part;

static void remove_part(void)
{
    unlink(part_path);
}

static void take_dump(struct view piece)
{
    if (fwrite(piece.data, 1, piece.size, part) != piece.size || fflush(part) != 0)
        err(LOCAL_ERROR, "%s", part_path);
}

/* A dump ends with the checksum of all bytes before it (wire/dump.h). */
static bool part_is_whole(size_t size)
{
    const uint8_t *dump = mmap(NULL, size, PROT_READ, MAP_SHARED, fileno(part), 0);

    if (dump == MAP_FAILED)
        err(LOCAL_ERROR, "%s", part_path);
    return memcmp(dump + size - 8, &(uint64_t){htole64(checksum(dump, size - 8, 0))}, 8) == 0;
}

static void run_backup(void)
{
    /* A member sends nothing until it has written the backup to its own disk. */
    const struct request r = {.take = take_dump, .limit_ms = MAX(timeout_ms, 600000)};
    char *path = words[1];
    struct stat old;

    if (strcmp(path, "-") == 0 || (lstat(path, &old) == 0 && !S_ISREG(old.st_mode)))
        errx(USAGE, "%s is not a regular file", path);
    snprintf(part_path, sizeof part_path, "%s.XXXXXX", path);
    int fd = mkstemp(part_path);
    if (fd < 0 || atexit(remove_part) != 0 || !(part = fdopen(fd, "w")))
        err(LOCAL_ERROR, "%s", path);
    require(ask(&r, "/backup?stale=%d", !!given[STALE]));
    if (ftell(part) < DUMP_LEAST_BYTES || !part_is_whole((size_t)ftell(part)))
        errx(NOT_APPLIED, "the backup broke off or is damaged: %s stays as it was", path);
    if (fsync(fd) != 0 || rename(part_path, path) != 0 || (fd = open(dirname(path), O_RDONLY)) < 0 || fsync(fd) != 0)
        err(LOCAL_ERROR, "%s", path);
}

static void format_hex(char out[65], const uint8_t bytes[32])
{
    for (size_t i = 0; i < 32; i++)
        snprintf(out + 2 * i, 3, "%02x", bytes[i]);
}

static void run_token(void)
{
    uint8_t bytes[32];
    char name[64], hash[65];

    if (sscanf(words[1], "%63[A-Za-z0-9_.@-]", name) != 1 || strcmp(name, words[1]) != 0)
        errx(USAGE, "a name has up to 63 letters, digits and -_.@");
    if (getentropy(bytes, sizeof bytes) != 0)
        err(LOCAL_ERROR, "getentropy");
    format_hex(token, bytes);
    format_hex(hash, SHA256((uint8_t *)token, 64, bytes));
    printf(given[JSON] ? "{\"token\":\"%s\",\"line\":\"%s - sha256:%s\"}\n" : "%s\n%s - sha256:%s\n", token, name,
           hash);
}

/* ---- the command line ---- */

/* Both in the order of `given`. */
static const char *const variables[] = {"RAFTCTL_SERVERS", "RAFTCTL_TOKEN_FILE", "RAFTCTL_CA", "RAFTCTL_TIMEOUT",
                                        "RAFTCTL_JSON"};
static const struct option options[OPTIONS + 1] = {{"servers", 1, 0, 0}, {"token-file", 1, 0, 0}, {"ca", 1, 0, 0},
                                                   {"timeout", 1, 0, 0}, {"json", 0, 0, 0},       {"ttl", 1, 0, 0},
                                                   {"if-etag", 1, 0, 0}, {"if-absent", 0, 0, 0},  {"stale", 0, 0, 0},
                                                   {"yes", 0, 0, 0},     {"force", 0, 0, 0},      {"help", 0, 0, 0}};

/* A verb takes the options up to -json, and those that its usage names. */
static const struct verb {
    const char *name;
    void (*run)(void);
    int least, most; /* operands */
    const char *usage;
} verbs[] = {{"status", run_status, 0, 0, ""},
             {"get", run_get, 1, 1, " KEY [-stale]"},
             {"put", run_write, 1, 2, " KEY [VALUE | -] [-ttl TIME] [-if-etag N | -if-absent]"},
             {"del", run_write, 1, 1, " KEY [-if-etag N]"},
             {"ls", run_ls, 0, 1, " [PREFIX] [-stale]"},
             {"watch", run_watch, 1, 1, " PREFIX [-- COMMAND...]"},
             {"lock", run_lock, 1, 1, " NAME [-ttl TIME] -- COMMAND..."},
             {"members", list_members, 0, 0, ""},
             {"members", change_members, 2, 2, " add HOST:PORT | remove|promote|demote|lead NAME [-yes] [-force]"},
             {"members", change_members, 3, 3, " replace NAME HOST:PORT [-yes] [-force]"},
             {"backup", run_backup, 1, 1, " FILE [-stale]"},
             {"token", run_token, 1, 1, " NAME"},
             {0}};

static _Noreturn void usage(FILE *out)
{
    for (const struct verb *v = verbs; v->name; v++)
        fprintf(out, "%-6s raftctl %s%s\n", v == verbs ? "usage:" : "", v->name, v->usage);
    fputs("each with [-servers HOST:PORT,...] [-token-file FILE] [-ca FILE] [-timeout TIME] [-json]\n", out);
    exit(out == stdout ? DONE : USAGE);
}

static const struct verb *parse_words(int argc, char **argv)
{
    const struct verb *v = verbs;
    int count = 0, index = 0, got;

    words = xcalloc((size_t)argc + 1, sizeof *words);
    while ((got = getopt_long_only(argc, argv, "-", options, &index)) == 0 || got == 1)
        if (got == 1)
            words[count++] = optarg;
        else
            given[index] = optarg ? optarg : "1";
    if (got != -1 || !*words || given[HELP])
        usage(given[HELP] ? stdout : stderr);
    for (command = argv + optind; *command && strcmp(*words, "watch") != 0 && strcmp(*words, "lock") != 0;)
        words[count++] = *command++;
    while (v->name && (strcmp(v->name, *words) != 0 || count - 1 < v->least || count - 1 > v->most))
        v++;
    if (!v->name || (given[IF_ETAG] && given[IF_ABSENT]) || (v->run == run_lock && !*command) ||
        (v->run != run_watch && v->least > 0 && !*words[1]))
        usage(stderr);
    for (int i = JSON + 1; i < OPTIONS; i++)
        if (given[i] && !strstr(v->usage, options[i].name))
            errx(USAGE, "%s does not take -%s", v->name, options[i].name);
    return v;
}

/* Without a unit it is in seconds, as in a request. */
static uint64_t parse_time(const char *name, const char *text)
{
    uint64_t most_s = 9000000000, time;

    if (text_u64(text, most_s, &time) == 0 && time > 0)
        return time * 1000;
    if (text_ms(text, most_s * 1000, &time) != 0 || time == 0 || !strpbrk(text, "smh"))
        errx(USAGE, "%s takes a time such as 30s, 5m or 2h, not \"%s\"", name, text);
    return time;
}

static void parse_servers(void)
{
    struct view rest = view_of_text(given[SERVERS]);
    struct address address;
    char text[ADDRESS_MAX];

    do {
        if (server_count == sizeof servers / ADDRESS_MAX || text_copy(text, sizeof text, text_cut(&rest, ',')) != 0 ||
            address_parse_url(text + strspn(text, " "), 4001, &address) != 0)
            errx(USAGE, "-servers takes up to 32 HOST:PORT with commas between them, not \"%s\"", given[SERVERS]);
        address_format(&address, servers[server_count++], ADDRESS_MAX);
        only_tls |= address.tls || given[CA];
    } while (rest.size > 0);
}

static void read_token(const char *path)
{
    FILE *file = fopen(path, "r");

    if (!file)
        err(USAGE, "-token-file %s", path);
    if (fscanf(file, "\xef\xbb\xbf") == EOF || fscanf(file, "%65s", token) != 1 ||
        strspn(token, "0123456789abcdefABCDEF") != 64 || token[64] != '\0')
        errx(USAGE, "-token-file %s does not begin with a token of 64 hexadecimal digits", path);
    fclose(file);
}

int main(int argc, char **argv)
{
    for (int i = 0; i <= JSON; i++) {
        const char *value = getenv(variables[i]);

        if (value && *value && (i != JSON || strchr("1ty", *value))) /* 1, true, yes */
            given[i] = value;
    }
    const struct verb *verb = parse_words(argc, argv);
    timeout_ms = parse_time("-timeout", given[TIMEOUT]);
    ttl_ms = given[TTL] ? parse_time("-ttl", given[TTL]) : 0;
    parse_servers();
    if (given[TOKEN_FILE] && verb->run != run_token)
        read_token(given[TOKEN_FILE]);
    verb->run();
    if (fflush(stdout) != 0 || ferror(stdout))
        err(LOCAL_ERROR, "standard output");
    return exit_status;
}

/* etcd_load.c -- load for any server of etcd's API, through gRPC, on keys that differ.
 *
 * Each caller begins its next call when the last one has ended. An answer counts only if it is
 * right: a key has a value of the expected size, a condition holds, a page has the keys and the
 * count that its place in the list demands, and the watches get one event for each write. */
#include <err.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>

#include "base/check.h"
#include "base/clock.h"
#include "etcd/message/messages.h"
#include "grpc_client.h"
#include "report.h"

#define KINDS         64u /* prefixes, as Kubernetes has one for each kind of object */
#define KEY_FORMAT    "/registry/kind%02u/namespace/object-%010u"
#define KEY_SIZE      44u
#define ALL_KEYS      "/registry/"
#define ALL_KEYS_END  "/registry0"
#define CHANNELS      4u
#define PAGE_KEYS     500
#define FILL_KEYS     100u /* in one transaction */
#define LEASE_SECONDS 3600
#define WARM_UP_US    1000000u
#define PATIENCE_US   120000000u /* for the last answers and events */

static const char usage[] =
    "usage: etcd_load PORT MODE [keys=10000] [value=256] [calls=64] [seconds=4] [watches=0] [lease=0] [token=]\n"
    "  fill    writes each key once; the other modes need that\n"
    "  put     Put of a key at random; with lease=1 all under one lease\n"
    "  get     linearizable Range of a key at random\n"
    "  update  Txn as Kubernetes makes it: if mod_revision is as known then Put, else Range\n"
    "  list    all keys in pages of 500 at the revision of the first page, again and again\n"
    "calls: at a time. watches: of one of 64 prefixes each, with prev_kv, on one more connection.\n" REPORT_USAGE;

struct caller {
    struct grpc_call call; /* first, so that its callbacks find the caller */
    unsigned number;
    uint64_t began_us;
    bool is_right; /* the answer */
    unsigned key;
    struct {
        char from[KEY_SIZE + 1]; /* the last key, and the NUL that makes it the next possible one */
        unsigned seen;           /* keys of earlier pages */
        int64_t revision;
    } list;
};

struct mode {
    const char *name, *path;
    void (*make_request)(struct caller *c, struct bytes *out);
    bool (*check_answer)(struct caller *c, struct view answer);
    bool writes_one_key;
};

static struct {
    unsigned keys, value, calls, seconds, watches, lease;
} options = {.keys = 10000, .value = 256, .calls = 64, .seconds = 4};

static struct {
    const struct mode *mode;
    uint64_t counts_from_us, ends_us;
    unsigned open_calls, filled, watches_created;
    uint64_t events_due, events;
    int64_t lease;
    int64_t *mod_revisions; /* by key */
    uint8_t *value;
    bool has_warned;
} load;

/* ---- keys and messages ---- */

struct key_name {
    char text[KEY_SIZE + 1];
};

static struct view name_of(unsigned key, struct key_name *name)
{
    snprintf(name->text, sizeof name->text, KEY_FORMAT, key % KINDS, key / KINDS);
    return view_of(name->text, KEY_SIZE);
}

static unsigned key_of(struct view name)
{
    char text[KEY_SIZE + 1] = "";

    memcpy(text, name.data, MIN(name.size, KEY_SIZE));
    return (unsigned)(strtoul(text + KEY_SIZE - 10, NULL, 10) * KINDS +
                      strtoul(text + strlen(ALL_KEYS "kind"), NULL, 10));
}

static unsigned random_below(unsigned end)
{
    return (unsigned)random() % end;
}

static int64_t revision_in(struct view header)
{
    struct etcd_header decoded;

    return pb_decode(etcd_header, header, &decoded) ? decoded.revision : 0;
}

static struct etcd_put_request put_of(unsigned key, struct key_name *name)
{
    const uint64_t now_us = clock_now_us();

    memcpy(load.value, &now_us, sizeof now_us); /* so that no write repeats a value */
    return (struct etcd_put_request){
        .key = name_of(key, name), .value = view_of(load.value, options.value), .lease = load.lease};
}

static void add_op(struct bytes *txn, const char *branch, const char *kind, const void *request)
{
    const size_t opened = pb_open(txn, pb_field(etcd_txn_request, branch));

    pb_nest(txn, pb_field(etcd_request_op, kind), request);
    pb_close(txn, opened);
}

/* ---- the modes ---- */

static void make_fill(struct caller *c, struct bytes *out)
{
    (void)c;
    for (unsigned i = 0; i < FILL_KEYS && load.filled < options.keys; i++) {
        struct key_name name;
        const struct etcd_put_request put = put_of(load.filled++, &name);

        add_op(out, "success", "request_put", &put);
    }
}

static void make_put(struct caller *c, struct bytes *out)
{
    struct key_name name;
    const struct etcd_put_request put = put_of(random_below(options.keys), &name);

    (void)c;
    pb_encode(out, etcd_put_request, &put);
}

static bool has_revision(struct caller *c, struct view answer)
{
    struct etcd_empty response;

    (void)c;
    return pb_decode(etcd_empty, answer, &response) && revision_in(response.header) > 0;
}

static void make_get(struct caller *c, struct bytes *out)
{
    struct key_name name;

    c->key = random_below(options.keys);
    pb_encode(out, etcd_range_request, &(struct etcd_range_request){.key = name_of(c->key, &name)});
}

/* Takes the next record of a range; false at the end, or if its value has a wrong size. */
static bool take_record(struct view *records, struct etcd_key_value *out)
{
    struct view item;

    if (!pb_take(records, &item) || !pb_decode(etcd_key_value, item, out))
        return false;
    return out->key.size == KEY_SIZE && out->value.size == options.value;
}

static bool check_get(struct caller *c, struct view answer)
{
    struct etcd_range_response response;
    struct etcd_key_value record;

    if (!pb_decode(etcd_range_response, answer, &response) || !take_record(&response.kvs, &record))
        return false;
    return key_of(record.key) == c->key;
}

/* Each caller has keys of its own, so that every condition must hold. */
static void make_update(struct caller *c, struct bytes *out)
{
    const unsigned key = c->number + options.calls * random_below(options.keys / options.calls);
    struct key_name name;
    const struct etcd_put_request put = put_of(key, &name);
    const struct etcd_compare unchanged = {
        .result = ETCD_EQUAL, .target = ETCD_TARGET_MOD, .key = put.key, .mod_revision = load.mod_revisions[key]};

    c->key = key;
    pb_nest(out, pb_field(etcd_txn_request, "compare"), &unchanged);
    add_op(out, "success", "request_put", &put);
    add_op(out, "failure", "request_range", &(struct etcd_range_request){.key = put.key});
}

static bool check_update(struct caller *c, struct view answer)
{
    struct etcd_txn_response response;

    if (!pb_decode(etcd_txn_response, answer, &response) || !response.succeeded)
        return false;
    load.mod_revisions[c->key] = revision_in(response.header);
    return true;
}

static void make_page(struct caller *c, struct bytes *out)
{
    struct etcd_range_request page = {
        .key = view_of_text(ALL_KEYS), .range_end = view_of_text(ALL_KEYS_END), .limit = PAGE_KEYS};

    if (c->list.seen > 0) {
        page.key = view_of(c->list.from, sizeof c->list.from);
        page.revision = c->list.revision;
    }
    pb_encode(out, etcd_range_request, &page);
}

static bool check_page(struct caller *c, struct view answer)
{
    const unsigned seen = c->list.seen, left = options.keys - seen;
    struct etcd_range_response response;
    struct etcd_key_value record;
    unsigned count = 0;

    c->list.seen = 0; /* after the last page or a wrong one, the list begins again */
    if (!pb_decode(etcd_range_response, answer, &response))
        return false;
    if (seen == 0)
        c->list.revision = revision_in(response.header);
    for (; take_record(&response.kvs, &record); count++) {
        const unsigned key = key_of(record.key);

        if (key >= options.keys || record.mod_revision > c->list.revision)
            return false;
        if (seen + count > 0 && view_compare(record.key, view_of(c->list.from, KEY_SIZE)) <= 0)
            return false;
        load.mod_revisions[key] = record.mod_revision;
        memcpy(c->list.from, record.key.data, KEY_SIZE);
    }
    if (response.count != left || count != MIN(left, PAGE_KEYS))
        return false;
    if ((response.more != 0) != (count < left))
        return false;
    if (response.more)
        c->list.seen = seen + count;
    return true;
}

enum { FILL, PUT, GET, UPDATE, LIST, MODES };

static const struct mode modes[MODES] = {
    [FILL] = {"fill", "/etcdserverpb.KV/Txn", make_fill, has_revision, .writes_one_key = false},
    [PUT] = {"put", "/etcdserverpb.KV/Put", make_put, has_revision, .writes_one_key = true},
    [GET] = {"get", "/etcdserverpb.KV/Range", make_get, check_get, .writes_one_key = false},
    [UPDATE] = {"update", "/etcdserverpb.KV/Txn", make_update, check_update, .writes_one_key = true},
    [LIST] = {"list", "/etcdserverpb.KV/Range", make_page, check_page, .writes_one_key = false},
};

/* ---- callers ---- */

static void begin_call(struct caller *c)
{
    static struct bytes request = {.limit = BYTES_NO_LIMIT};

    bytes_reset(&request);
    load.mode->make_request(c, &request);
    grpc_add_message(&c->call, bytes_view(&request));
    c->is_right = false;
    c->began_us = clock_now_us();
    load.open_calls++;
    grpc_begin(&c->call, load.mode->path);
}

static void answer_received(struct grpc_call *call, struct view answer)
{
    struct caller *c = (struct caller *)call;

    c->is_right = load.mode->check_answer(c, answer);
}

static void note_error(const char *cause)
{
    if (!load.has_warned)
        warnx("the first error: %s", cause);
    load.has_warned = true;
    report_error();
}

static bool has_work(uint64_t now_us)
{
    return load.mode == &modes[FILL] ? load.filled < options.keys : now_us < load.ends_us;
}

static void call_ended(struct grpc_call *call, bool succeeded)
{
    struct caller *c = (struct caller *)call;
    const uint64_t now_us = clock_now_us();

    load.open_calls--;
    if (!succeeded)
        note_error(call->status_text);
    else if (!c->is_right)
        note_error("a wrong answer");
    else if (now_us >= load.counts_from_us && now_us < load.ends_us)
        report_answer(now_us - c->began_us);
    if (c->is_right && load.mode->writes_one_key)
        load.events_due += options.watches / KINDS;
    if (has_work(now_us))
        begin_call(c);
}

static bool calls_have_ended(void)
{
    return load.open_calls == 0;
}

static bool run_until(bool (*is_done)(void), uint64_t latest_us)
{
    while (!is_done() && clock_now_us() < latest_us)
        grpc_turn();
    return is_done();
}

/* ---- before the measurement ---- */

static void preparation_ended(struct grpc_call *call, bool succeeded)
{
    load.open_calls--;
    if (!succeeded)
        errx(1, "a call before the measurement has failed: %s", call->status_text);
}

static void await_preparation(void)
{
    if (!run_until(calls_have_ended, clock_now_us() + PATIENCE_US))
        errx(1, "the server does not answer");
}

static void learn_mod_revisions(struct grpc_channel *channel)
{
    static struct caller lister = {.call = {.received = answer_received, .ended = preparation_ended}};
    const struct mode *mode = load.mode;

    lister.call.channel = channel;
    load.mode = &modes[LIST];
    do {
        begin_call(&lister);
        await_preparation();
        if (!lister.is_right)
            errx(1, "the server has other keys than fill writes with these options");
    } while (lister.list.seen > 0);
    load.mode = mode;
}

static void lease_received(struct grpc_call *call, struct view answer)
{
    struct etcd_lease_response response;

    (void)call;
    CHECK(pb_decode(etcd_lease_response, answer, &response));
    load.lease = response.ID;
}

static void grant_lease(struct grpc_channel *channel)
{
    static struct grpc_call call = {.received = lease_received, .ended = preparation_ended};
    struct bytes request = {.limit = BYTES_NO_LIMIT};

    call.channel = channel;
    pb_encode(&request, etcd_grant_request, &(struct etcd_grant_request){.TTL = LEASE_SECONDS});
    grpc_add_message(&call, bytes_view(&request));
    bytes_clear(&request);
    load.open_calls++;
    grpc_begin(&call, "/etcdserverpb.Lease/LeaseGrant");
    await_preparation();
}

/* ---- watches ---- */

static void events_received(struct grpc_call *call, struct view answer)
{
    struct etcd_watch_response response;
    struct view item;

    (void)call;
    CHECK(pb_decode(etcd_watch_response, answer, &response));
    if (response.canceled)
        errx(1, "a watch was cancelled");
    load.watches_created += response.created != 0;
    while (pb_take(&response.events, &item)) {
        struct etcd_event event;

        if (pb_decode(etcd_event, item, &event) && event.prev_kv.size > options.value)
            load.events++;
    }
}

static void watches_ended(struct grpc_call *call, bool succeeded)
{
    (void)succeeded;
    errx(1, "the stream of the watches has ended: %s", call->status_text);
}

static bool watches_are_created(void)
{
    return load.watches_created == options.watches;
}

static bool events_have_come(void)
{
    return load.events >= load.events_due;
}

static void create_watches(struct grpc_channel *channel)
{
    static struct grpc_call call = {.is_stream = true, .received = events_received, .ended = watches_ended};
    struct bytes request = {.limit = BYTES_NO_LIMIT};

    call.channel = channel;
    for (unsigned i = 0; i < options.watches; i++) {
        char first[KEY_SIZE], end[KEY_SIZE];

        snprintf(first, sizeof first, ALL_KEYS "kind%02u/", i % KINDS);
        snprintf(end, sizeof end, ALL_KEYS "kind%02u0", i % KINDS);
        bytes_reset(&request);
        pb_nest(&request, pb_field(etcd_watch_request, "create_request"),
                &(struct etcd_watch_create){.key = view_of_text(first), .range_end = view_of_text(end), .prev_kv = 1});
        grpc_add_message(&call, bytes_view(&request));
    }
    bytes_clear(&request);
    grpc_begin(&call, "/etcdserverpb.Watch/Watch");
    if (!run_until(watches_are_created, clock_now_us() + PATIENCE_US))
        errx(1, "the server does not create the watches");
}

/* ---- main ---- */

static _Noreturn void refuse(const char *what)
{
    warnx("%s", what);
    fputs(usage, stderr);
    exit(64);
}

static unsigned number_of(const char *text)
{
    char *end = NULL;
    const unsigned long number = strtoul(text, &end, 10);

    if (end == text || *end != '\0' || number > INT32_MAX)
        refuse(text);
    return (unsigned)number;
}

static void read_option(const char *word)
{
    const struct {
        const char *start;
        unsigned *value;
    } known[] = {{"keys=", &options.keys},       {"value=", &options.value},     {"calls=", &options.calls},
                 {"seconds=", &options.seconds}, {"watches=", &options.watches}, {"lease=", &options.lease}};

    if (view_starts_with(view_of_text(word), view_of_text("token="))) {
        grpc_set_token(word + strlen("token="));
        return;
    }
    for (size_t i = 0; i < sizeof known / sizeof known[0]; i++) {
        if (view_starts_with(view_of_text(word), view_of_text(known[i].start))) {
            *known[i].value = number_of(word + strlen(known[i].start));
            return;
        }
    }
    refuse(word);
}

static void read_arguments(int count, char **words)
{
    if (count < 3)
        refuse("PORT and MODE are missing");
    for (unsigned i = 0; i < MODES; i++)
        if (strcmp(words[2], modes[i].name) == 0)
            load.mode = &modes[i];
    if (load.mode == NULL)
        refuse(words[2]);
    for (int i = 3; i < count; i++)
        read_option(words[i]);
    if (options.calls == 0 || options.keys < options.calls)
        refuse("calls must be from 1 to the number of keys");
    if (options.value < sizeof(uint64_t) || options.seconds == 0)
        refuse("value must be at least 8, and seconds at least 1");
    if (options.watches % KINDS != 0)
        refuse("watches must be a multiple of 64");
}

int main(int argc, char **argv)
{
    static struct caller *callers;
    struct grpc_channel *channels[CHANNELS];
    unsigned port = 0;

    read_arguments(argc, argv);
    port = number_of(argv[1]);
    srandom((unsigned)clock_random());
    load.mod_revisions = xcalloc(options.keys, sizeof *load.mod_revisions);
    load.value = xmalloc(options.value);
    for (unsigned i = 0; i < options.value; i++)
        load.value[i] = (uint8_t)random();
    for (unsigned i = 0; i < CHANNELS; i++)
        channels[i] = grpc_connect(port);
    if (options.lease != 0)
        grant_lease(channels[0]);
    if (load.mode == &modes[UPDATE])
        learn_mod_revisions(channels[0]);
    if (options.watches > 0)
        create_watches(grpc_connect(port));

    load.counts_from_us = clock_now_us();
    load.ends_us = UINT64_MAX;
    if (load.mode != &modes[FILL]) {
        load.counts_from_us += WARM_UP_US;
        load.ends_us = load.counts_from_us + options.seconds * UINT64_C(1000000);
    }
    callers = xcalloc(options.calls, sizeof *callers);
    for (unsigned i = 0; i < options.calls && has_work(clock_now_us()); i++) {
        callers[i].number = i;
        callers[i].call =
            (struct grpc_call){.channel = channels[i % CHANNELS], .received = answer_received, .ended = call_ended};
        begin_call(&callers[i]);
    }
    while (has_work(clock_now_us()))
        grpc_turn();
    if (!run_until(calls_have_ended, clock_now_us() + PATIENCE_US))
        note_error("a call has no answer");
    if (!run_until(events_have_come, clock_now_us() + PATIENCE_US) || load.events > load.events_due)
        note_error("the watches do not have one event for each write");
    report_print(options.calls, MIN(clock_now_us(), load.ends_us) - load.counts_from_us);
    return 0;
}

/* etcd_load.c -- load for any server of etcd's API, through gRPC, on keys that differ.
 *
 * Each caller begins its next call when the last one has ended, or at a fixed rate when the call is
 * due. A response counts only if it is right: a key has a value of the expected size, a condition
 * holds, a page has the keys and the count that its place in the list demands, and the watches get
 * one event for each write. A sequence of gRPC calls counts as one call, if all are right. */
#include <err.h>
#include <stdcountof.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>

#include "base/check.h"
#include "base/clock.h"
#include "cloud_costs.h"
#include "costs.h"
#include "etcd/message/messages.h"
#include "etcd_modes.h"
#include "etcd_watches.h"
#include "grpc_client.h"
#include "report.h"
#include "transport.h"
#include "values.h"

#define PORTS_MAX     7u
#define CHANNELS_MIN  4u /* rounded up, so that all ports have equally many */
#define LEASE_SECONDS 3600
#define SECOND_US     UINT64_C(1000000)
#define PATIENCE_US   120000000u /* for the last answers and events */

static const char usage[] =
    "usage: etcd_load PORT[,PORT...] MODE [keys=10000] [value=256] [calls=64] [seconds=4] [OPTION...]\n"
    "  fill    writes each key once; the other modes need that\n"
    "  put     Put of a key at random; with lease=1 all under one lease\n"
    "  batch   Txn with Puts of 100 keys at random; batch-new creates 100 keys at random places;\n"
    "          batch-churn puts or deletes each of 100 keys, so modes that read fail afterwards\n"
    "  get     linearizable Range of a key at random\n"
    "  first   one such Range; prints nothing, and exits with 0 if the response is right\n"
    "  update  Txn as Kubernetes makes it: if mod_revision is as known then Put, else Range\n"
    "  create  Txn that creates a new key at a random place\n"
    "  churn   Txn that creates or deletes one of twice the keys; modes that read fail afterwards\n"
    "  list    all keys in pages of 500 at the revision of the first page, again and again\n"
    "These sequences count as one call:\n"
    "  edit    Put of a key at random, and Range of the ten keys that differ from it in the last digit\n"
    "  job     Put at the end of the caller's queue, Range of its first key, and DeleteRange of that\n"
    "  lock    Lock and Unlock of a lock at random; each caller has its own lease, unless lease=1\n"
    "  batch-expiring  LeaseGrant of 20 s, and batch-new with that lease\n"
    "  compact Put of a mark, and Compact to the revision of the previous mark; needs calls=1\n"
    "The calls are concurrent, and are spread over the ports. Options:\n"
    "  warm_up=N      seconds of load before the measurement (1)\n"
    "  count=N        make N calls in all, without a warm-up or a time limit\n"
    "  rate=N         start N calls per second; latency is measured from the time a call was due\n"
    "  period=N       start them per N seconds instead\n"
    "  padding=N      append N bytes to each key that is written; only for fill, put and the batches\n"
    "  json=1         write JSON like Kubernetes' objects instead of random bytes\n"
    "  skew=1         send nine calls in ten to a tenth of the keys\n"
    "  locks=N        choose among N locks (10000)\n"
    "  watches=N      watch one of 64 prefixes each, with prev_kv, on one more connection\n"
    "  key_watches=N  likewise, watch each of the first N keys\n"
    "  token=TOKEN    authenticate with this token\n"
    "  tls=DIRECTORY  use TLS, with ca.crt, client.crt and client.key from there\n"
    "  started=FILE   create this file when the warm-up starts\n"
    "  pid=PID        measure the resources that this server uses; repeat it for each server\n"
    "  disk=PATH      measure the disk that holds this file\n"
    "  cloud=PATH     or the cloud disk mounted there; repeat it for each server\n" REPORT_USAGE COSTS_USAGE
        CLOUD_COSTS_USAGE;

static struct {
    unsigned keys, value, calls, seconds, watches, key_watches, lease, warm_up, count, rate, period, skew, locks,
        padding, json;
    unsigned ports[PORTS_MAX], port_count;
    const char *started;
} options = {.keys = 10000, .value = 256, .calls = 64, .seconds = 4, .warm_up = 1, .period = 1, .locks = 10000};

static struct {
    const struct mode *mode;
    uint64_t counts_from_us, ends_us;
    struct caller *callers;
    unsigned open_calls;
    uint64_t started_calls, counted_calls;
    int64_t granted_lease; /* the latest one */
    bool has_warned;
} load;

/* ---- callers ---- */

static void begin_step(struct caller *c)
{
    static struct bytes request = {.limit = BYTES_NO_LIMIT};
    const struct step *step = &load.mode->steps[c->step];

    bytes_reset(&request);
    step->make_request(c, &request);
    grpc_add_message(&c->call, bytes_view(&request));
    c->is_right = false;
    grpc_begin(&c->call, step->path);
}

static void begin_call(struct caller *c)
{
    c->step = 0;
    c->has_failed = false;
    c->is_busy = true;
    load.open_calls++;
    begin_step(c);
    c->began_us = clock_now_us();
}

static void respond_to_received(struct grpc_call *call, struct view response)
{
    struct caller *c = (struct caller *)call;

    c->is_right = load.mode->steps[c->step].check_response(c, response);
}

static void note_error(const char *cause)
{
    if (!load.has_warned)
        warnx("the first error: %s", cause);
    load.has_warned = true;
    report_error();
}

static void count_call(uint64_t took_us)
{
    load.counted_calls++;
    report_response(took_us);
}

static bool has_work(uint64_t now_us)
{
    if (load.mode == &modes[FILL])
        return !modes_have_filled();
    if (options.count > 0)
        return load.started_calls < options.count;
    return now_us < load.ends_us;
}

static void begin_call_if_due(struct caller *c)
{
    const uint64_t now_us = clock_now_us();

    if (c->is_busy || now_us < c->due_us || !has_work(now_us))
        return;
    begin_call(c);
    load.started_calls++;
    if (options.rate > 0) {
        c->began_us = c->due_us;
        c->due_us += options.calls * SECOND_US * options.period / options.rate;
    }
}

/* Starts the calls that are due at a fixed rate, and returns the time of the next one. */
static uint64_t begin_due_calls(void)
{
    uint64_t next_us = UINT64_MAX;

    for (unsigned i = 0; i < options.calls && options.rate > 0; i++) {
        struct caller *c = &load.callers[i];

        begin_call_if_due(c);
        if (!c->is_busy)
            next_us = MIN(next_us, c->due_us);
    }
    return next_us;
}

static void end_call(struct caller *c)
{
    const uint64_t now_us = clock_now_us();
    const bool is_measured = now_us >= load.counts_from_us && now_us < load.ends_us;

    load.open_calls--;
    c->is_busy = false;
    if (is_measured && !c->has_failed)
        count_call(now_us - c->began_us);
    begin_call_if_due(c);
}

static void fail_call(struct caller *c, const char *cause)
{
    if (!c->has_failed)
        note_error(cause);
    c->has_failed = true;
}

static void step_ended(struct grpc_call *call, bool succeeded)
{
    struct caller *c = (struct caller *)call;

    if (!succeeded)
        fail_call(c, call->status_text);
    else if (!c->is_right)
        fail_call(c, "a wrong answer");
    if (c->is_right && load.mode->steps[c->step].writes_one_key)
        watches_expect(c->key);
    c->step++;
    if (load.mode->steps[c->step].path != NULL)
        begin_step(c);
    else
        end_call(c);
}

static bool calls_have_ended(void)
{
    return load.open_calls == 0;
}

static bool run_until(bool (*is_done)(void), uint64_t latest_us)
{
    while (!is_done() && clock_now_us() < latest_us)
        grpc_turn(latest_us);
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
    static struct caller lister = {.call = {.received = respond_to_received, .ended = preparation_ended}};
    const struct mode *mode = load.mode;

    lister.call.channel = channel;
    lister.list.reads_latest = true;
    load.mode = &modes[LIST];
    do {
        begin_call(&lister);
        await_preparation();
        if (!lister.is_right)
            errx(1, "the server has other keys than fill writes with these options");
    } while (lister.list.seen > 0);
    load.mode = mode;
}

static void lease_received(struct grpc_call *, struct view message)
{
    struct etcd_lease_response response;

    CHECK(pb_decode(etcd_lease_response, message, &response));
    load.granted_lease = response.ID;
}

static int64_t grant_lease(struct grpc_channel *channel)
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
    return load.granted_lease;
}

static void create_callers(int64_t shared_lease)
{
    load.callers = xcalloc(options.calls, sizeof *load.callers);
    for (unsigned i = 0; i < options.calls; i++)
        load.callers[i] = (struct caller){.number = i, .lease = shared_lease};
}

static void grant_own_leases(struct grpc_channel *channel)
{
    for (unsigned i = 0; i < options.calls; i++)
        load.callers[i].lease = grant_lease(channel);
}

static void create_watches(struct grpc_channel *channel)
{
    watches_create(channel, (struct watch_plan){
                                .prefixes = options.watches, .keys = options.key_watches, .value_size = options.value});
    if (!run_until(watches_are_created, clock_now_us() + PATIENCE_US))
        errx(1, "the server does not create the watches");
}

static void announce_start(void)
{
    FILE *file = fopen(options.started, "we");

    if (file == NULL)
        err(1, "%s", options.started);
    fclose(file);
}

/* ---- arguments ---- */

[[noreturn]]
static void refuse(const char *what)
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

static void read_number_option(const char *word)
{
    const struct {
        const char *start;
        unsigned *value;
    } known[] = {{"keys=", &options.keys},       {"value=", &options.value},     {"calls=", &options.calls},
                 {"seconds=", &options.seconds}, {"watches=", &options.watches}, {"warm_up=", &options.warm_up},
                 {"count=", &options.count},     {"rate=", &options.rate},       {"skew=", &options.skew},
                 {"locks=", &options.locks},     {"lease=", &options.lease},     {"key_watches=", &options.key_watches},
                 {"period=", &options.period},   {"padding=", &options.padding}, {"json=", &options.json}};

    for (size_t i = 0; i < countof(known); i++) {
        if (view_starts_with(view_of_text(word), view_of_text(known[i].start))) {
            *known[i].value = number_of(word + strlen(known[i].start));
            return;
        }
    }
    refuse(word);
}

static void read_option(const char *word)
{
    const struct view name = view_of(word, strcspn(word, "="));
    const char *value = word + name.size + 1;

    if (word[name.size] == '\0')
        refuse(word);
    if (view_equal(name, view_of_text("token")))
        grpc_set_token(value);
    else if (view_equal(name, view_of_text("tls")))
        transport_use_tls(value);
    else if (view_equal(name, view_of_text("started")))
        options.started = value;
    else if (view_equal(name, view_of_text("pid")))
        costs_add_server((pid_t)number_of(value));
    else if (view_equal(name, view_of_text("disk")))
        costs_set_disk(value);
    else if (view_equal(name, view_of_text("cloud")))
        cloud_costs_add_disk(value);
    else
        read_number_option(word);
}

static void read_ports(char *list)
{
    do {
        if (options.port_count == PORTS_MAX)
            refuse("too many ports");
        options.ports[options.port_count++] = number_of(strsep(&list, ","));
    } while (list != NULL);
}

static void read_arguments(int count, char **words)
{
    if (count < 3)
        refuse("PORT and MODE are missing");
    read_ports(words[1]);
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
    if (options.padding > PADDING_MAX)
        refuse("padding must be at most 4000");
    if ((load.mode == &modes[BATCH] || load.mode == &modes[BATCH_CHURN]) && options.keys < BATCH_KEYS)
        refuse("batch needs at least 100 keys");
    if (options.locks == 0)
        refuse("locks must be at least 1");
}

/* ---- main ---- */

static bool read_once(struct grpc_channel *channel)
{
    static struct caller reader = {.call = {.received = respond_to_received, .ended = preparation_ended}};

    reader.call.channel = channel;
    begin_call(&reader);
    await_preparation();
    return reader.is_right;
}

static void start_callers(struct grpc_channel *first)
{
    const unsigned channel_count = roundup(CHANNELS_MIN, options.port_count);
    struct grpc_channel *channels[CHANNELS_MIN + PORTS_MAX] = {first};
    uint64_t now_us = 0;

    for (unsigned i = 1; i < channel_count; i++)
        channels[i] = grpc_connect(options.ports[i % options.port_count]);
    now_us = clock_now_us();
    load.counts_from_us = now_us;
    load.ends_us = UINT64_MAX;
    if (load.mode != &modes[FILL] && options.count == 0) {
        load.counts_from_us += options.warm_up * SECOND_US;
        load.ends_us = load.counts_from_us + options.seconds * SECOND_US;
    }
    for (unsigned i = 0; i < options.calls; i++) {
        struct caller *c = &load.callers[i];

        c->due_us = options.rate > 0 ? now_us + i * SECOND_US * options.period / options.rate : 0;
        c->call = (struct grpc_call){
            .channel = channels[i % channel_count], .received = respond_to_received, .ended = step_ended};
        begin_call_if_due(c);
    }
}

static void measure(void)
{
    while (clock_now_us() < load.counts_from_us)
        grpc_turn(begin_due_calls());
    costs_begin();
    while (has_work(clock_now_us())) {
        grpc_turn(begin_due_calls());
        costs_sample_memory();
    }
    costs_end();
    if (!run_until(calls_have_ended, clock_now_us() + PATIENCE_US))
        note_error("a call has no answer");
    if (!run_until(watches_have_all_events, clock_now_us() + PATIENCE_US))
        note_error("the watches do not have one event for each write");
    report_print(options.rate > 0 ? REPORT_FIXED_RATE : options.calls,
                 MIN(clock_now_us(), load.ends_us) - load.counts_from_us);
    costs_print(load.counted_calls);
}

int main(int argc, char **argv)
{
    struct grpc_channel *channel = NULL;
    int64_t shared_lease = 0;

    read_arguments(argc, argv);
    if (load.mode != &modes[FIRST]) /* whose duration is part of a measured restart */
        values_init(options.json != 0 ? VALUES_JSON : VALUES_RANDOM, options.value);
    channel = grpc_connect(options.ports[0]);
    if (options.lease != 0)
        shared_lease = grant_lease(channel);
    modes_init((struct dataset){.keys = options.keys,
                                .value_size = options.value,
                                .padding = options.padding,
                                .callers = options.calls,
                                .locks = options.locks,
                                .lease = shared_lease,
                                .is_skewed = options.skew != 0});
    if (load.mode == &modes[FIRST])
        return read_once(channel) ? 0 : 1;
    create_callers(shared_lease);
    if (load.mode == &modes[LOCK] && shared_lease == 0)
        grant_own_leases(channel);
    if (load.mode == &modes[UPDATE])
        learn_mod_revisions(channel);
    if (options.watches + options.key_watches > 0)
        create_watches(grpc_connect(options.ports[0]));
    if (options.started != NULL)
        announce_start();
    start_callers(channel);
    measure();
    return 0;
}

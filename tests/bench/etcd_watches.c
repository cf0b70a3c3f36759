#include "etcd_watches.h"

#include <err.h>
#include <stdio.h>

#include "base/check.h"
#include "etcd/message/messages.h"
#include "etcd_modes.h"

/* Watches are numbered from 0, those of prefixes first. The watch ID is the number plus one. */
static struct watch_plan plan;
static unsigned watch_count, created_count;
static int64_t *events_due; /* by watch: acknowledged writes minus events */

static bool covers(unsigned watch, unsigned key)
{
    return watch < plan.prefixes ? watch % KINDS == key % KINDS : watch - plan.prefixes == key;
}

static bool is_right_record(unsigned watch, struct view encoded)
{
    struct etcd_key_value record;

    if (!pb_decode(etcd_key_value, encoded, &record) || record.key.size != KEY_SIZE)
        return false;
    return record.value.size == plan.value_size && covers(watch, modes_key_of(record.key));
}

static void events_received(struct grpc_call *, struct view message)
{
    struct etcd_watch_response response;
    struct view item;

    CHECK(pb_decode(etcd_watch_response, message, &response));
    if (response.canceled)
        errx(1, "a watch was cancelled");
    created_count += response.created != 0;
    while (pb_take(&response.events, &item)) {
        const unsigned watch = (unsigned)(response.watch_id - 1);
        struct etcd_event event;

        CHECK(watch < watch_count);
        CHECK(pb_decode(etcd_event, item, &event));
        if (!is_right_record(watch, event.kv) || !is_right_record(watch, event.prev_kv))
            errx(1, "watch %u has received a wrong event", watch);
        events_due[watch]--;
    }
}

static void stream_ended(struct grpc_call *call, bool)
{
    errx(1, "the stream of the watches has ended: %s", call->status_text);
}

static void add_watch(struct grpc_call *call, struct etcd_watch_create create)
{
    struct bytes request = {.limit = BYTES_NO_LIMIT};

    create.watch_id = ++watch_count;
    create.prev_kv = 1;
    pb_nest(&request, pb_field(etcd_watch_request, "create_request"), &create);
    grpc_add_message(call, bytes_view(&request));
    bytes_clear(&request);
}

void watches_create(struct grpc_channel *channel, struct watch_plan wanted)
{
    static struct grpc_call call = {.is_stream = true, .received = events_received, .ended = stream_ended};

    plan = wanted;
    call.channel = channel;
    for (unsigned i = 0; i < plan.prefixes; i++) {
        char first[KEY_SIZE], end[KEY_SIZE];

        snprintf(first, sizeof first, ALL_KEYS "kind%02u/", i % KINDS);
        snprintf(end, sizeof end, ALL_KEYS "kind%02u0", i % KINDS);
        add_watch(&call, (struct etcd_watch_create){.key = view_of_text(first), .range_end = view_of_text(end)});
    }
    for (unsigned key = 0; key < plan.keys; key++) {
        struct key_name name;

        add_watch(&call, (struct etcd_watch_create){.key = modes_name_of(key, &name)});
    }
    events_due = xcalloc(watch_count, sizeof *events_due);
    grpc_begin(&call, "/etcdserverpb.Watch/Watch");
}

bool watches_are_created(void)
{
    return created_count == watch_count;
}

void watches_expect(unsigned key)
{
    for (unsigned watch = key % KINDS; watch < plan.prefixes; watch += KINDS)
        events_due[watch]++;
    if (key < plan.keys)
        events_due[plan.prefixes + key]++;
}

bool watches_have_all_events(void)
{
    for (unsigned watch = 0; watch < watch_count; watch++)
        if (events_due[watch] != 0)
            return false;
    return true;
}

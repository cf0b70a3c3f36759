#include "auth/throttle.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/queue.h>

#include "auth/limits.h"
#include "base/check.h"
#include "base/checksum.h"
#include "base/search_tree.h"

/* ---- refusals ---- */

const char *exceeded_limit_cause(const struct exceeded_limit *exceeded)
{
    static const char *const causes[] = {
        [LIMIT_REQUESTS] = "requests", [LIMIT_WRITE_BYTES] = "write_bytes", [LIMIT_WATCHES] = "watches"};

    CHECK(exceeded->kind != LIMIT_NONE);
    return causes[exceeded->kind];
}

struct why exceeded_limit_explain(const struct exceeded_limit *exceeded)
{
    static const char *const subjects[] = {[LIMIT_REQUESTS] = "requests per second",
                                           [LIMIT_WRITE_BYTES] = "bytes written per second",
                                           [LIMIT_WATCHES] = "open watches"};
    const char *next_step = exceeded->kind == LIMIT_WATCHES ? "close a watch" : "try again later";
    struct why why;

    CHECK(exceeded->kind != LIMIT_NONE);
    snprintf(why.text, sizeof why.text,
             "too many requests: this user's rate limit for %s on each member is %" PRIu64
             ": %s, or have it raised with raftctl user limit",
             subjects[exceeded->kind], exceeded->limit, next_step);
    return why;
}

/* ---- one rate ---- */

struct leaky_bucket {
    uint64_t rate; /* a second, and so its capacity; 0: it has no limit */
    double level;
    uint64_t leaked_ms;
};

/* A new rate counts from the last call on, so that a higher one ends a long wait at once. */
static void leak(struct leaky_bucket *b, uint64_t rate, uint64_t now_ms)
{
    const double leaked = (double)rate * (double)(now_ms - b->leaked_ms) / 1000;

    b->level = rate == 0 ? 0 : MAX(b->level - leaked, 0);
    b->rate = rate;
    b->leaked_ms = now_ms;
}

static bool has_room(const struct leaky_bucket *b, enum limit_kind kind, struct exceeded_limit *excess)
{
    const double overflow = b->level + 1 - (double)b->rate;

    if (b->rate == 0 || overflow <= 0)
        return true;
    *excess = (struct exceeded_limit){.kind = kind, .limit = b->rate};
    excess->retry_after_s = (uint64_t)(overflow / (double)b->rate + 0.999);
    excess->retry_after_s = MAX(excess->retry_after_s, 1);
    return false;
}

static void fill(struct leaky_bucket *b, uint64_t amount)
{
    if (b->rate != 0)
        b->level += (double)amount;
}

/* ---- the meters ---- */

struct meter {
    const char *name; /* first, so that a pointer to a name can stand for a meter in a search */
    LIST_ENTRY(meter) link;
    struct leaky_bucket requests, write_bytes;
    uint64_t watches;
    char name_bytes[];
};

struct recent_release {
    uint64_t id;
    uint64_t until_ms;
    unsigned tries;
};

struct throttle {
    struct recent_release releases[THROTTLE_RECENT_RELEASES];
    LIST_HEAD(meter_list, meter) meters;
    void *by_name; /* the same meters, as a tree of tsearch */
    unsigned count;
    unsigned count_after_sweep;
};

static int compare_names(const void *a, const void *b)
{
    return strcmp(*(const char *const *)a, *(const char *const *)b);
}

static void remove_meter(struct throttle *t, struct meter *m)
{
    CHECK(m->watches == 0);
    LIST_REMOVE(m, link);
    tdelete(m, &t->by_name, compare_names);
    t->count--;
    free(m);
}

/* Then it is as good as a new one. */
static bool is_idle(struct meter *m, uint64_t now_ms)
{
    leak(&m->requests, m->requests.rate, now_ms);
    leak(&m->write_bytes, m->write_bytes.rate, now_ms);
    return m->watches == 0 && m->requests.level <= 0 && m->write_bytes.level <= 0;
}

/* Names come and go, those of certificates above all. */
static void sweep(struct throttle *t, uint64_t now_ms)
{
    struct meter *m = LIST_FIRST(&t->meters);

    while (m != NULL) {
        struct meter *next = LIST_NEXT(m, link);

        if (is_idle(m, now_ms))
            remove_meter(t, m);
        m = next;
    }
    t->count_after_sweep = t->count;
}

static struct meter *add_meter(struct throttle *t, const char *name, uint64_t now_ms)
{
    const size_t size = strlen(name) + 1;
    struct meter *m = xcalloc(1, sizeof *m + size);

    if (t->count >= 2 * t->count_after_sweep + THROTTLE_IDLE_METERS)
        sweep(t, now_ms);
    memcpy(m->name_bytes, name, size);
    m->name = m->name_bytes;
    if (tsearch(m, &t->by_name, compare_names) == NULL)
        DIE("out of memory");
    LIST_INSERT_HEAD(&t->meters, m, link);
    t->count++;
    return m;
}

static struct meter *meter_of(struct throttle *t, struct throttled_user user, uint64_t now_ms)
{
    struct meter *const *found = tfind(&user.name, &t->by_name, compare_names);
    struct meter *m = found != NULL ? *found : add_meter(t, user.name, now_ms);

    leak(&m->requests, user.limits.requests, now_ms);
    leak(&m->write_bytes, user.limits.write_bytes, now_ms);
    return m;
}

struct throttle *throttle_new(void)
{
    struct throttle *t = xcalloc(1, sizeof *t);

    LIST_INIT(&t->meters);
    return t;
}

void throttle_free(struct throttle *t)
{
    struct meter *m = LIST_FIRST(&t->meters);

    while (m != NULL) {
        struct meter *next = LIST_NEXT(m, link);

        remove_meter(t, m);
        m = next;
    }
    free(t);
}

unsigned throttle_meter_count(const struct throttle *t)
{
    return t->count;
}

/* ---- requests ---- */

bool throttle_take_request(struct throttle *t, struct throttled_user user, uint64_t now_ms,
                           struct exceeded_limit *exceeded)
{
    struct meter *m;

    if (user.limits.requests == 0)
        return true;
    m = meter_of(t, user, now_ms);
    if (!has_room(&m->requests, LIMIT_REQUESTS, exceeded))
        return false;
    fill(&m->requests, 1);
    return true;
}

bool throttle_take_write(struct throttle *t, struct throttled_user user, uint64_t bytes, uint64_t now_ms,
                         struct exceeded_limit *exceeded)
{
    struct meter *m;

    if (user.limits.requests == 0 && user.limits.write_bytes == 0)
        return true;
    m = meter_of(t, user, now_ms);
    /* The bytes come first, since their wait can be the longer one. */
    if (!has_room(&m->write_bytes, LIMIT_WRITE_BYTES, exceeded))
        return false;
    if (!has_room(&m->requests, LIMIT_REQUESTS, exceeded))
        return false;
    fill(&m->requests, 1);
    fill(&m->write_bytes, bytes);
    return true;
}

bool throttle_take_release(struct throttle *t, struct throttled_user user, struct throttled_release release,
                           uint64_t now_ms)
{
    const uint64_t id = checksum(release.key.data, release.key.size, release.revision);
    struct recent_release *recent = &t->releases[id % THROTTLE_RECENT_RELEASES];
    struct meter *m = meter_of(t, user, now_ms);

    if (recent->id != id || now_ms >= recent->until_ms)
        *recent = (struct recent_release){.id = id, .until_ms = now_ms + THROTTLE_RELEASE_MS};
    if (recent->tries == THROTTLE_RELEASE_TRIES)
        return false;
    recent->tries++;
    fill(&m->requests, 1);
    fill(&m->write_bytes, release.bytes);
    return true;
}

void throttle_add_written(struct throttle *t, struct throttled_user user, uint64_t bytes, uint64_t now_ms)
{
    if (user.limits.write_bytes != 0)
        fill(&meter_of(t, user, now_ms)->write_bytes, bytes);
}

/* ---- watches ---- */

bool throttle_open_watch(struct throttle *t, struct throttled_user user, uint64_t now_ms, struct meter **meter,
                         struct exceeded_limit *exceeded)
{
    struct meter *m;

    if (user.name[0] == '\0') {
        *meter = NULL;
        return true;
    }
    m = meter_of(t, user, now_ms);
    if (user.limits.watches != 0 && m->watches >= user.limits.watches) {
        *exceeded = (struct exceeded_limit){LIMIT_WATCHES, user.limits.watches, THROTTLE_WATCH_RETRY_S};
        return false;
    }
    m->watches++;
    *meter = m;
    return true;
}

void throttle_close_watch(struct meter *meter)
{
    if (meter == NULL)
        return;
    CHECK(meter->watches > 0);
    meter->watches--;
}

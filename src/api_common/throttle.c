#include "api_common/throttle.h"

#include <inttypes.h>
#include <search.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/queue.h>

#include "api_common/limits.h"
#include "base/check.h"

/* ---- refusals ---- */

const char *excess_cause(const struct excess *excess)
{
    static const char *const causes[] = {
        [LIMIT_REQUESTS] = "requests", [LIMIT_WRITE_BYTES] = "write_bytes", [LIMIT_WATCHES] = "watches"};

    CHECK(excess->kind != LIMIT_NONE);
    return causes[excess->kind];
}

struct why excess_explain(const struct excess *excess)
{
    static const char *const subjects[] = {[LIMIT_REQUESTS] = "requests a second",
                                           [LIMIT_WRITE_BYTES] = "bytes written a second",
                                           [LIMIT_WATCHES] = "open watches"};
    const char *next_step = excess->kind == LIMIT_WATCHES ? "end a watch" : "try again later";
    struct why why;

    CHECK(excess->kind != LIMIT_NONE);
    snprintf(why.text, sizeof why.text,
             "too many requests: this user's limit of %s at each member is %" PRIu64
             ": %s, or have it raised with raftctl user limit",
             subjects[excess->kind], excess->limit, next_step);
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

static bool has_room(const struct leaky_bucket *b, enum limit_kind kind, struct excess *excess)
{
    const double overflow = b->level + 1 - (double)b->rate;

    if (b->rate == 0 || overflow <= 0)
        return true;
    *excess = (struct excess){.kind = kind, .limit = b->rate};
    excess->retry_after_s = (uint64_t)(overflow / (double)b->rate + 0.999);
    excess->retry_after_s = MAX(excess->retry_after_s, 1);
    return false;
}

static void fill(struct leaky_bucket *b, uint64_t amount)
{
    if (b->rate != 0)
        b->level += (double)amount;
}

/* ---- the accounts ---- */

struct account {
    const char *name; /* first, so that a pointer to a name can stand for an account in a search */
    LIST_ENTRY(account) link;
    struct leaky_bucket requests, write_bytes;
    uint64_t watches;
    char name_bytes[];
};

struct throttle {
    LIST_HEAD(, account) accounts;
    void *by_name; /* the same accounts, as a tree of tsearch */
    unsigned count;
    unsigned count_after_sweep;
};

static int compare_names(const void *a, const void *b)
{
    return strcmp(*(const char *const *)a, *(const char *const *)b);
}

static void remove_account(struct throttle *t, struct account *a)
{
    CHECK(a->watches == 0);
    LIST_REMOVE(a, link);
    tdelete(a, &t->by_name, compare_names);
    t->count--;
    free(a);
}

/* Then it is as good as a new one. */
static bool is_idle(struct account *a, uint64_t now_ms)
{
    leak(&a->requests, a->requests.rate, now_ms);
    leak(&a->write_bytes, a->write_bytes.rate, now_ms);
    return a->watches == 0 && a->requests.level <= 0 && a->write_bytes.level <= 0;
}

/* Names come and go, those of certificates above all. */
static void sweep(struct throttle *t, uint64_t now_ms)
{
    struct account *a = LIST_FIRST(&t->accounts);

    while (a != NULL) {
        struct account *next = LIST_NEXT(a, link);

        if (is_idle(a, now_ms))
            remove_account(t, a);
        a = next;
    }
    t->count_after_sweep = t->count;
}

static struct account *add_account(struct throttle *t, const char *name, uint64_t now_ms)
{
    const size_t size = strlen(name) + 1;
    struct account *a = xcalloc(1, sizeof *a + size);

    if (t->count >= 2 * t->count_after_sweep + THROTTLE_IDLE_ACCOUNTS)
        sweep(t, now_ms);
    memcpy(a->name_bytes, name, size);
    a->name = a->name_bytes;
    if (tsearch(a, &t->by_name, compare_names) == NULL)
        DIE("out of memory");
    LIST_INSERT_HEAD(&t->accounts, a, link);
    t->count++;
    return a;
}

static struct account *account_of(struct throttle *t, struct throttled_user user, uint64_t now_ms)
{
    struct account *const *found = tfind(&user.name, &t->by_name, compare_names);
    struct account *a = found != NULL ? *found : add_account(t, user.name, now_ms);

    leak(&a->requests, user.limits.requests, now_ms);
    leak(&a->write_bytes, user.limits.write_bytes, now_ms);
    return a;
}

struct throttle *throttle_new(void)
{
    struct throttle *t = xcalloc(1, sizeof *t);

    LIST_INIT(&t->accounts);
    return t;
}

void throttle_free(struct throttle *t)
{
    struct account *a = LIST_FIRST(&t->accounts);

    while (a != NULL) {
        struct account *next = LIST_NEXT(a, link);

        remove_account(t, a);
        a = next;
    }
    free(t);
}

unsigned throttle_account_count(const struct throttle *t)
{
    return t->count;
}

/* ---- requests ---- */

bool throttle_take_request(struct throttle *t, struct throttled_user user, uint64_t now_ms, struct excess *excess)
{
    struct account *a;

    if (user.limits.requests == 0)
        return true;
    a = account_of(t, user, now_ms);
    if (!has_room(&a->requests, LIMIT_REQUESTS, excess))
        return false;
    fill(&a->requests, 1);
    return true;
}

bool throttle_take_write(struct throttle *t, struct throttled_user user, uint64_t bytes, uint64_t now_ms,
                         struct excess *excess)
{
    struct account *a;

    if (user.limits.requests == 0 && user.limits.write_bytes == 0)
        return true;
    a = account_of(t, user, now_ms);
    if (!has_room(&a->write_bytes, LIMIT_WRITE_BYTES, excess)) /* first, as its wait can be longer */
        return false;
    if (!has_room(&a->requests, LIMIT_REQUESTS, excess))
        return false;
    fill(&a->requests, 1);
    fill(&a->write_bytes, bytes);
    return true;
}

void throttle_add_written(struct throttle *t, struct throttled_user user, uint64_t bytes, uint64_t now_ms)
{
    if (user.limits.write_bytes != 0)
        fill(&account_of(t, user, now_ms)->write_bytes, bytes);
}

/* ---- watches ---- */

bool throttle_open_watch(struct throttle *t, struct throttled_user user, uint64_t now_ms, struct account **account,
                         struct excess *excess)
{
    struct account *a;

    if (user.name[0] == '\0') {
        *account = NULL;
        return true;
    }
    a = account_of(t, user, now_ms);
    if (user.limits.watches != 0 && a->watches >= user.limits.watches) {
        *excess = (struct excess){LIMIT_WATCHES, user.limits.watches, ANSWER_RETRY_AFTER_S};
        return false;
    }
    a->watches++;
    *account = a;
    return true;
}

void throttle_close_watch(struct account *account)
{
    if (account == NULL)
        return;
    CHECK(account->watches > 0);
    account->watches--;
}

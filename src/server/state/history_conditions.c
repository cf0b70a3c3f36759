#include "server/state/history_conditions.h"

#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>

#include "base/advice.h"
#include "base/log_field.h"
#include "server/state/limits.h"
#include "server/state/shared.h"

struct span_text {
    char text[32];
};

static struct span_text span_of(uint64_t ms)
{
    const unsigned long long seconds = (ms + 500) / 1000, minutes = (seconds + 30) / 60;
    struct span_text out;

    if (seconds < 120)
        snprintf(out.text, sizeof out.text, "%llu s", seconds);
    else if (minutes < 120)
        snprintf(out.text, sizeof out.text, "%llu min", minutes);
    else
        snprintf(out.text, sizeof out.text, "%llu h", (minutes + 30) / 60);
    return out;
}

/* A message is cut at its end, so this comes last. */
static void append_top_writer(struct bytes *out, const struct history_top_writer *f)
{
    if (f->percent == 0)
        return;
    bytes_printf(out, "; about %u%% of the history came from", f->percent);
    if (f->user.size > 0)
        log_field_append(out, "user", history_name_view(&f->user));
    else if (f->client.size > 0)
        log_field_append(out, "client", history_name_view(&f->client));
    else
        bytes_append_text(out, " keys that expired:");
    log_field_append(out, "prefix", history_name_view(&f->prefix));
}

/* Changes that were imported from etcd have the time of the import, which precedes the creation of
 * all members. A history that reaches back to them is of unknown age, and lacks no later change. */
static bool predates_members(const struct shared *s)
{
    const struct members *all = &s->membership.latest;

    for (const struct member *m = all->list; m < all->list + all->count; m++)
        if (m->created_ns / 1000000 < s->store.metadata.compact_time_ms)
            return false;
    return true;
}

static void add_shortening(const struct shared *s, uint64_t time_ms, struct conditions *out)
{
    const struct retention *r = &s->retention;
    const enum shortening why = retention_why_far_shorter(s, time_ms);
    const struct member *poorest = membership_find(&s->membership, r->shortened_for);
    bytes_auto_t text = {.limit = BYTES_NO_LIMIT};

    if (why == SHORTENED_NOT || predates_members(s))
        return;
    bytes_printf(&text, advice("history retention is %s instead of the %s set by -history-time, "),
                 span_of(time_ms - MIN(s->store.metadata.compact_time_ms, time_ms)).text, span_of(r->time_ms).text);
    if (why == SHORTENED_FOR_SIZE)
        bytes_append_text(&text,
                          advice("because the history has reached -history-size; raise -history-size, or write less"));
    else
        bytes_printf(&text, advice("for lack of space on %s; free disk space, or raise -max-db-size"),
                     poorest != NULL ? poorest->name : "some member");
    append_top_writer(&text, &r->top_writer);
    conditions_raise(out, why == SHORTENED_FOR_SIZE ? CONDITION_HISTORY_CUT_FOR_SIZE : CONDITION_HISTORY_CUT_FOR_SPACE,
                     "%.*s", (int)text.size, (const char *)text.data);
}

/* Without a majority that has room nobody waits, and no_space tells. */
static void add_wait(const struct shared *s, raft_time now, const struct member *m, struct conditions *out)
{
    const raft_time left_ms = retention_wait_left(s, now, m->id);

    if (left_ms == 0 || retention_history_capacity(s, 0) == 0 ||
        s->store.metadata.kept.bytes > retention_capacity(s).bytes)
        return;
    conditions_raise(
        out, CONDITION_MEMBER_SHORT_OF_SPACE,
        "%s is short of space, so the history will be trimmed in %s; free space on its disk, or raise its -max-db-size",
        m->name, span_of(left_ms).text);
}

static void add_clock(int64_t lead_ms, const struct member *m, struct conditions *out)
{
    if (llabs(lead_ms) > CLOCKS_STEP_MS)
        conditions_raise(
            out, CONDITION_CLOCK_DIFFERS,
            "clock skew: the clock of %s is %s %s the time used to timestamp changes; check NTP on all members",
            m->name, span_of((uint64_t)llabs(lead_ms)).text, lead_ms > 0 ? "ahead of" : "behind");
}

/* Of several members with the same trouble, one is named. */
void history_conditions_add(const struct shared *s, raft_time now, uint64_t wall_ms, struct conditions *out)
{
    const struct members *all = &s->membership.latest;

    if (!raft_is_leader(s->raft))
        return;
    add_shortening(s, clocks_time(&s->clocks, now, wall_ms), out);
    for (const struct member *m = all->list; m < all->list + all->count; m++) {
        add_wait(s, now, m, out);
        add_clock(clocks_lead_ms(s, now, wall_ms, m->id), m, out);
    }
}

#include "server/state/request_times.h"

#include <sys/param.h>

#include "server/state/limits.h"
#include "server/state/shared.h"

/* ---- noting ---- */

static void note_once(uint64_t *moment_us, bool has_come, const struct request_clock *clock)
{
    if (*moment_us == 0 && has_come)
        *moment_us = clock->now_us;
}

static void note_write(const struct request_clock *clock, struct request *r)
{
    note_once(&r->times.durable_us, r->index <= clock->durable, clock);
    note_once(&r->times.agreed_us, r->index <= clock->commit, clock);
}

/* Looks at the writes of the entries after `before` up to `last`. */
static void note_writes(struct requests *q, raft_index before, raft_index last)
{
    for (raft_index index = before + 1; index <= MIN(last, before + REQUEST_BUCKETS); index++)
        for (struct request *r = q->writes[index % REQUEST_BUCKETS].first; r != NULL; r = r->next)
            note_write(&q->clock, r);
}

static void note_reads(const struct request_clock *clock, struct request *begin, const struct request *end)
{
    for (struct request *r = begin; r != end; r = r->next)
        note_once(&r->times.durable_us, r->index <= clock->durable, clock);
}

void request_times_advance(struct shared *s, uint64_t now_us)
{
    struct requests *q = &s->requests;
    const struct request_clock before = q->clock;

    q->clock = (struct request_clock){
        .now_us = now_us, .durable = raft_durable_index(s->raft), .commit = raft_commit_index(s->raft)};
    if (q->waiting == 0)
        return;
    note_writes(q, before.durable, q->clock.durable);
    note_writes(q, before.commit, q->clock.commit);
    if (q->clock.durable <= before.durable)
        return;
    note_reads(&q->clock, q->reads.first, q->unconfirmed);
    note_reads(&q->clock, q->local_reads.first, NULL);
}

void request_times_record_now(struct shared *s, uint64_t now_us)
{
    s->requests.clock.now_us = now_us;
}

void request_times_record_proposed(const struct shared *s, struct request *r)
{
    r->times = (struct request_times){.is_write = true, .sent_us = s->requests.clock.now_us};
    note_write(&s->requests.clock, r);
}

void request_times_record_confirmed(const struct shared *s, struct request *r)
{
    const struct request_clock *clock = &s->requests.clock;

    r->times.agreed_us = clock->now_us;
    note_once(&r->times.durable_us, r->index <= clock->durable, clock);
}

void request_times_record_local(const struct shared *s, struct request *r)
{
    r->times = (struct request_times){.sent_us = s->requests.clock.now_us};
    request_times_record_confirmed(s, r);
}

/* ---- dividing the time ---- */

#define STAGES 3

struct stage {
    enum time_use use;
    uint64_t from_us;
};

static void replay_stages(const struct stage stages[STAGES], struct stopwatch *w)
{
    for (unsigned i = 0; i < STAGES && stages[i].from_us != 0; i++)
        stopwatch_switch(w, stages[i].use, stages[i].from_us);
}

void request_times_replay(const struct request_times *times, struct stopwatch *w)
{
    const struct stage of_write[STAGES] = {
        {TIME_DISK, times->sent_us}, {TIME_MAJORITY, times->durable_us}, {TIME_STORE, times->agreed_us}};
    const struct stage of_read[STAGES] = {
        {TIME_MAJORITY, times->sent_us}, {TIME_DISK, times->agreed_us}, {TIME_STORE, times->durable_us}};

    replay_stages(times->is_write ? of_write : of_read, w);
    if (times->done_us != 0)
        stopwatch_switch(w, TIME_QUEUE, times->done_us);
}

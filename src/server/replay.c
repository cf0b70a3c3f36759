#include "server/replay.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/check.h"
#include "base/err.h"
#include "wire/recording.h"

void replay_init(struct replay *p, const struct replay_watch *watch)
{
    memset(p, 0, sizeof *p);
    p->watch = *watch;
    p->decoded = xmalloc(sizeof *p->decoded);
    p->recorded = xmalloc(RAFT_STATE_MAX * sizeof *p->recorded);
    p->replayed = xmalloc(RAFT_STATE_MAX * sizeof *p->replayed);
}

void replay_clear(struct replay *p)
{
    raft_free(p->raft);
    free(p->decoded);
    free(p->recorded);
    free(p->replayed);
    memset(p, 0, sizeof *p);
}

uint64_t replay_hash(struct replay *p)
{
    return p->raft == NULL ? 0 : recording_hash(p->replayed, raft_save(p->raft, p->replayed, NULL));
}

/* ---- reports ---- */

enum finding { REMARK, FAULT };

/* After a fault all later states would be wrong, too. So nothing is repeated until the next
 * recorded state. */
__attribute__((format(printf, 3, 4))) static void report(struct replay *p, enum finding what, const char *format, ...)
{
    replay_report *callback = what == FAULT ? p->watch.fault : p->watch.remark;
    char text[400];
    va_list args;

    va_start(args, format);
    vsnprintf(text, sizeof text, format, args);
    va_end(args);
    p->faults += what == FAULT;
    if (callback != NULL)
        callback(p->watch.context, p, text);
    if (what == FAULT) {
        raft_free(p->raft);
        p->raft = NULL;
    }
}

/* ---- inputs ---- */

static void tell(struct replay *p, const struct raft_input *in)
{
    struct raft_event e;

    if (p->watch.input != NULL)
        p->watch.input(p->watch.context, p, in);
    while (raft_next_event(p->raft, &e))
        if (p->watch.event != NULL)
            p->watch.event(p->watch.context, p, &e);
}

static void run_inputs(struct replay *p, struct recording_reader *r)
{
    const struct raft_input *in = &p->decoded->input;
    int err = 0;

    while (p->raft != NULL && (err = recording_next(r, p->decoded)) == 0) {
        if (in->now != 0)
            p->wall_ns = p->clock_ns + in->now * 1000000;
        if (raft_digest(p->raft) != p->decoded->digest) {
            report(p, FAULT, "the state before input %llu is not the recorded one", (unsigned long long)p->next);
            return;
        }
        p->verb = in->verb;
        raft_repeat(p->raft, in);
        p->inputs++;
        p->next++;
        raft_check(p->raft);
        tell(p, in);
    }
    if (err != 0 && err != ERR_NOT_FOUND)
        report(p, FAULT, "input %llu cannot be decoded", (unsigned long long)p->next);
}

/* ---- states ---- */

static void load(struct replay *p, const struct recording_head *h)
{
    struct raft_status status;

    p->raft = raft_new(1, 0, 2, 1); /* any values: the recorded state replaces them */
    if (!raft_load(p->raft, p->recorded, h->numbers) || replay_hash(p) != h->hash)
        report(p, FAULT, "the state cannot be decoded by raftd %s: raftd %s wrote it", PACKAGE_VERSION, h->version);
    else if (h->first == 0) {
        status = raft_status(p->raft);
        report(p, REMARK, "a start: term %llu, last entry %llu, applied up to %llu", (unsigned long long)status.term,
               (unsigned long long)status.last, (unsigned long long)status.applied);
    }
}

/* Reports which number differs, if the recording has them all. */
static void compare(struct replay *p, const struct recording_head *h)
{
    static const char *names[RAFT_STATE_MAX];
    size_t count = raft_save(p->raft, p->replayed, names), at = 0;

    p->compared++;
    if (recording_hash(p->replayed, count) == h->hash)
        return;
    while (at < count && at < h->numbers && p->replayed[at] == p->recorded[at])
        at++;
    if (at < count && at < h->numbers)
        report(p, FAULT, "the state before input %llu is not the recorded one: %s is %llu, was %llu",
               (unsigned long long)h->first, names[at], (unsigned long long)p->replayed[at],
               (unsigned long long)p->recorded[at]);
    else
        report(p, FAULT, "the state before input %llu is not the recorded one", (unsigned long long)h->first);
}

/* Keeps the latest configuration, and earlier members as far as there is room: events may still
 * name them. */
static void learn_members(struct replay *p, struct view encoded)
{
    struct members now;

    if (encoded.size == 0 || members_decode(encoded, &now) != 0)
        return;
    for (unsigned i = 0; i < p->members.count && now.count < RAFT_MEMBERS_MAX; i++)
        if (members_by_id(&now, p->members.list[i].id) == NULL)
            now.list[now.count++] = p->members.list[i];
    p->members = now;
}

/* A block has the configuration at its beginning. Members that joined within it are in the next
 * block. */
static void look_ahead(struct replay *p, struct view rest)
{
    struct recording_reader r;
    struct recording_head next;
    struct view block;
    size_t skipped = 0;

    if (recording_find(rest, &skipped, &block) == 0 && recording_open(&r, block, &next, p->replayed) == 0)
        learn_members(p, next.members);
}

static void run_block(struct replay *p, struct view block, struct view rest)
{
    struct recording_reader r;
    struct recording_head h;

    if (recording_open(&r, block, &h, p->recorded) != 0) {
        report(p, FAULT, "a block cannot be decoded");
        return;
    }
    if (p->raft != NULL && h.run == p->run && h.first != p->next) {
        report(p, REMARK, "%llu inputs were not recorded", (unsigned long long)(h.first - p->next));
        p->missing += h.first - p->next;
    }
    if (h.run != p->run || h.first != p->next) {
        raft_free(p->raft);
        p->raft = NULL;
    }
    p->runs += h.run != p->run;
    p->run = h.run;
    p->next = h.first;
    p->clock_ns = h.wall_ns;
    learn_members(p, h.members);
    look_ahead(p, rest);
    if (p->raft != NULL)
        compare(p, &h);
    if (p->raft == NULL && h.numbers > 0)
        load(p, &h);
    run_inputs(p, &r);
}

void replay_run(struct replay *p, struct view recording)
{
    struct view rest = recording, block;
    size_t skipped = 0;

    while (recording_find(rest, &skipped, &block) == 0) {
        if (skipped > 0)
            report(p, REMARK, "%zu bytes are not a complete block: a crash or a full disk truncated it", skipped);
        rest = view_of(block.data + block.size, rest.size - skipped - block.size);
        run_block(p, block, rest);
    }
    if (rest.size > 0)
        report(p, REMARK, "the last %zu bytes are not a complete block: a crash or a full disk truncated it",
               rest.size);
}

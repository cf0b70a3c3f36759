#include "server/replay.h"

#include <errno.h>
#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#include "base/check.h"
#include "base/err.h"
#include "base/timestamp.h"
#include "server/event.h"
#include "wire/recording.h"

#define TIME_SIZE 32

#define VERB_TEXT(name, text, has) [RAFT_DO_##name] = (text),
const char *const replay_verbs[RAFT_VERB_END] = {RAFT_VERBS(VERB_TEXT)};
#undef VERB_TEXT

/* 0: a sender asked for a message, and there was none */
const char *const replay_messages[RAFT_TIMEOUT_NOW + 1] = {
    "none", "vote", "voted", "append", "appended", "snapshot", "read-index", "read-index-response", "timeout-now"};

static uint64_t recorded[RAFT_STATE_MAX], replayed[RAFT_STATE_MAX];

void replay_clear(struct replay *p)
{
    raft_free(p->raft);
    p->raft = NULL;
}

uint64_t replay_hash(const struct replay *p)
{
    return p->raft == NULL ? 0 : recording_hash(replayed, raft_save(p->raft, replayed, NULL));
}

/* ---- output ---- */

/* After a fault all later states would be wrong, too. So nothing is repeated until the next
 * recorded state. */
[[gnu::format(printf, 2, 3)]]
static void fault(struct replay *p, const char *format, ...)
{
    va_list args;

    printf("%s WRONG: ", timestamp_of(p->wall_ns / 1000000).text);
    va_start(args, format);
    vprintf(format, args);
    va_end(args);
    printf("\n");
    p->errors++;
    replay_clear(p);
}

/* Whether this moment is to be printed; `time` gets its text. */
static bool is_in_range(const struct replay *p, char time[TIME_SIZE])
{
    snprintf(time, TIME_SIZE, "%s", timestamp_of(p->wall_ns / 1000000).text);
    if (p->from != NULL && strcmp(time, p->from) < 0)
        return false;
    return p->to == NULL || strncmp(time, p->to, strlen(p->to)) <= 0;
}

static void print_message(const struct raft_message *m)
{
    printf(" message=%s from=%" PRIu64 " to=%" PRIu64 " term=%" PRIu64, replay_messages[m->type], m->from, m->to,
           m->term);
    if (m->type == RAFT_APPEND_ENTRIES)
        printf(" previous-index=%" PRIu64 " entries=%u commit=%" PRIu64, m->append.prev.index, m->append.count,
               m->append.commit);
    else if (m->type == RAFT_APPEND_ENTRIES_RESPONSE)
        printf(" ok=%d index=%" PRIu64, m->append_response.ok, m->append_response.index);
    else if (m->type == RAFT_REQUEST_VOTE_RESPONSE)
        printf(" granted=%d pre=%d", m->vote_response.granted, m->vote_response.pre);
    else if (m->type == RAFT_REQUEST_VOTE)
        printf(" last-index=%" PRIu64 " pre=%d", m->vote.last.index, m->vote.pre);
}

static void print_input(const char *time, const struct replay *p, const struct raft_input *in)
{
    printf("%s  %" PRIu64 " %s", time, p->next - 1, p->verb);
    if (in->peer != 0)
        printf(" peer=%" PRIu64, in->peer);
    if (in->pos.index != 0)
        printf(" position=%" PRIu64 " position-term=%" PRIu64, in->pos.index, in->pos.term);
    if (in->index != 0)
        printf(" index=%" PRIu64, in->index);
    if (in->amount != 0)
        printf(" amount=%" PRIu64, in->amount);
    if (in->write != NULL)
        printf(" first=%" PRIu64 " last=%" PRIu64 " term=%" PRIu64, in->write->first, in->write->last,
               in->write->hard.term);
    if (in->message != NULL)
        print_message(in->message);
    printf("\n");
}

/* Prints the members of the latest configuration, by name if that is known. */
static void print_servers(const struct replay *p)
{
    const struct raft_config *c = raft_config_latest(p->raft);
    struct members now = {.count = c->count};
    char line[EVENT_LINE_MAX];

    for (unsigned i = 0; i < c->count; i++) {
        const struct member *known = member_find(&p->members, c->members[i].id);
        struct member *m = &now.list[i];

        snprintf(m->name, sizeof m->name, "%" PRIu64, c->members[i].id);
        if (known != NULL)
            *m = *known;
        m->role = c->members[i].role;
    }
    event_servers(&now, line, sizeof line);
    printf(" servers=\"%s\"", line);
}

/* Prints an input that took effect, and the events that it caused. */
static void print_effects(struct replay *p, const struct raft_input *in)
{
    const struct raft_status status = raft_status(p->raft);
    const struct member *self = member_find(&p->members, status.self);
    const struct event_names names = {&p->members, self != NULL ? self->peer : "?", status.last};
    char time[TIME_SIZE], line[EVENT_LINE_MAX];
    struct raft_event e;

    if (p->debug && is_in_range(p, time)) {
        if (p->trace)
            print_input(time, p, in);
        if (status.commit > p->commit)
            printf("%s committed: index=%" PRIu64 " term=%" PRIu64 "\n", time, status.commit, status.term);
        p->commit = status.commit;
    }
    while (raft_next_event(p->raft, &e)) {
        if (!is_in_range(p, time))
            continue;
        if (event_format(&e, &names, line, sizeof line) >= LOG_LEVEL_DEBUG && !p->debug)
            continue;
        printf("%s %s", time, line);
        if (e.type == RAFT_EVENT_CONFIG)
            print_servers(p);
        printf("\n");
    }
}

/* ---- inputs ---- */

static void run_inputs(struct replay *p, struct recording_reader *r)
{
    static struct recording_input decoded;
    const struct raft_input *in = &decoded.input;
    enum err err = 0;

    while (p->raft != NULL) {
        err = recording_next(r, &decoded);
        if (err != 0)
            break;
        if (in->now != 0)
            p->wall_ns = p->clock_ns + in->now * 1000000;
        if (raft_digest(p->raft) != decoded.digest) {
            fault(p, "the state before input %" PRIu64 " is not the recorded one", p->next);
            return;
        }
        p->verb = replay_verbs[in->verb];
        raft_repeat(p->raft, in);
        p->inputs++;
        p->next++;
        raft_check(p->raft);
        print_effects(p, in);
    }
    if (err != 0 && err != ERR_NOT_FOUND)
        fault(p, "input %" PRIu64 " cannot be decoded", p->next);
}

/* ---- states ---- */

static void load(struct replay *p, const struct recording_head *h)
{
    p->raft = raft_new(1, 0, 2, 1); /* any values: the recorded state replaces them */
    if (p->raft == NULL)
        DIE("out of memory");
    if (!raft_load(p->raft, recorded, h->numbers) || replay_hash(p) != h->hash)
        fault(p, "the state cannot be decoded by raftd %s: raftd %s wrote it", PACKAGE_VERSION, h->version);
    else if (h->first == 0)
        printf("(a start: term %" PRIu64 ", last entry %" PRIu64 ", applied up to %" PRIu64 ")\n",
               raft_current_term(p->raft), raft_last_index(p->raft), raft_applied_index(p->raft));
}

/* Says which number differs, if the recording has them all. */
static void compare(struct replay *p, const struct recording_head *h)
{
    static const char *names[RAFT_STATE_MAX];
    size_t count = raft_save(p->raft, replayed, names), at = 0;

    p->compared++;
    if (recording_hash(replayed, count) == h->hash)
        return;
    while (at < count && at < h->numbers && replayed[at] == recorded[at])
        at++;
    if (at < count && at < h->numbers)
        fault(p, "the state before input %" PRIu64 " is not the recorded one: %s is %" PRIu64 ", was %" PRIu64,
              h->first, names[at], replayed[at], recorded[at]);
    else
        fault(p, "the state before input %" PRIu64 " is not the recorded one", h->first);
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

    if (recording_find(rest, &skipped, &block) == 0 && recording_open(&r, block, &next, replayed) == 0)
        learn_members(p, next.members);
}

static void run_block(struct replay *p, struct view block, struct view rest)
{
    struct recording_reader r;
    struct recording_head h;

    if (recording_open(&r, block, &h, recorded) != 0) {
        fault(p, "a block cannot be decoded");
        return;
    }
    if (p->raft != NULL && h.run == p->run && h.first != p->next) {
        printf("(%" PRIu64 " %s not recorded)\n", h.first - p->next,
               h.first - p->next == 1 ? "input was" : "inputs were");
        p->missing += h.first - p->next;
    }
    if (h.run != p->run || h.first != p->next)
        replay_clear(p);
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
            printf("(%zu bytes are not a complete block: a crash or a full disk truncated it)\n", skipped);
        rest = view_of(block.data + block.size, rest.size - skipped - block.size);
        run_block(p, block, rest);
    }
    if (rest.size > 0)
        printf("(the last %zu bytes are not a complete block: a crash or a full disk truncated it)\n", rest.size);
}

enum err replay_run_file(struct replay *p, const char *path, struct why *why)
{
    FILE *file = fopen(path, "re");
    struct stat st;

    if (file == NULL)
        return why_set(why, err_from_errno(errno), "%s cannot be read: %s", path, strerror(errno));
    const bool has_size = fstat(fileno(file), &st) == 0;
    bytes_auto_t all = {.limit = has_size ? (size_t)st.st_size : 0};
    enum err err = 0;

    if (all.limit > 0)
        all.size = fread(bytes_reserve(&all, all.limit), 1, all.limit, file);
    if (!has_size || ferror(file))
        err = why_set(why, err_from_errno(errno), "%s cannot be read: %s", path, strerror(errno));
    else
        replay_run(p, bytes_view(&all));
    fclose(file);
    return err;
}

/* explore.c -- all states that a cluster of three can reach within small bounds, with the real
 * core.
 *
 *     explore --terms 2 --entries 2 --crashes 1 --delayed 1
 *
 * From the initial state on, each member can at any time have its election timeout, finish a write,
 * propose, crash, or send a message that is true of its state (explore_member.h). The message
 * arrives at once, is lost, or is delayed: then it may arrive at any later time, any number of
 * times, whatever else was sent in between. So messages are lost, late, duplicated and reordered.
 * At most one message at a time is delayed, none with --delayed 0.
 *
 * Two things make the search feasible. Members are interchangeable: of the six ways to name them
 * one is searched. And states that differ only in the delayed message are one state with a set of
 * such messages, because a step without the message is the same for all of them.
 *
 * When a rule is broken, the search is repeated with separate states, breadth first, and prints the
 * shortest way. */
#include <signal.h>
#include <stdcountof.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "../mutants.h"
#include "base/text.h"
#include "explore_walk.h"

#define MEMBERS   3
#define TURNS     6 /* ways to name three members */
#define LINKS     6 /* two from each member */
#define SET_WORDS 2

/* For each link a bit for each message. */
struct set {
    uint64_t bits[LINKS][SET_WORDS];
};

struct world {
    uint32_t members[MEMBERS];
    uint8_t crashes;
    /* Facts of the past that no member may know any more. */
    /* The leader of each term + 1; 0 also if that term can have no leader any more. */
    uint8_t leaders[TERMS_LIMIT];
    struct short_log committed;
    uint8_t committed_in[ENTRIES_LIMIT]; /* the term of the leader that did it */
};

/* The same in sixteen bytes. */
struct state {
    uint64_t members, rest;
};

static struct {
    unsigned terms, entries, crashes, delayed, runs, first_run;
    uint64_t states_max;
} bounds = {.terms = 2, .entries = 1, .crashes = 1, .delayed = 1, .states_max = 4000000};

/* All states in the order in which they were found. Each has the messages that may be delayed in
 * it, those with which it was not searched yet, and the state before it. A hash table finds them
 * again. */
static struct state *states;
static struct set *delayed, *fresh;
static uint32_t *parents, *table;
static bool *looked_at;
static uint32_t count, table_size, current;
static uint64_t arrivals;

static struct set carried; /* what may be delayed in the states that are looked at now */

/* ---- names ---- */

/* With turn t, place i has the member that was at place_of(t, i); and the other way round. */
static unsigned place_of(unsigned turn, unsigned i)
{
    static const uint8_t places[TURNS][MEMBERS] = {{0, 1, 2}, {1, 2, 0}, {2, 0, 1}, {0, 2, 1}, {1, 0, 2}, {2, 1, 0}};

    return places[turn][i];
}

static unsigned place_after(unsigned turn, unsigned i)
{
    static const uint8_t places[TURNS][MEMBERS] = {{0, 1, 2}, {2, 0, 1}, {1, 2, 0}, {0, 2, 1}, {1, 0, 2}, {2, 1, 0}};

    return places[turn][i];
}

static unsigned link_to(unsigned member, enum side from)
{
    return 2 * member + from;
}

static unsigned neighbour(unsigned i, enum side side)
{
    return (i + (side == NEXT ? 1 : MEMBERS - 1)) % MEMBERS;
}

static unsigned link_after(unsigned turn, unsigned link)
{
    return link_to(place_after(turn, link / 2), (enum side)(turn < MEMBERS ? link % 2 : !(link % 2)));
}

static uint64_t rest_number(const struct world *w, unsigned turn)
{
    uint64_t n = 0;

    for (unsigned t = 0; t < TERMS_LIMIT; t++)
        n = n << 2 | (w->leaders[t] == 0 ? 0 : place_after(turn, w->leaders[t] - 1U) + 1);
    for (unsigned i = 0; i < ENTRIES_LIMIT; i++)
        n = n << 4 | (i < w->committed.last ? (uint64_t)w->committed.terms[i] << 2 | w->committed_in[i] : 0);
    return n << 2 | w->crashes;
}

static uint64_t members_number(const uint32_t members[MEMBERS], unsigned turn)
{
    return (uint64_t)members[place_of(turn, 0)] << 42 | (uint64_t)members[place_of(turn, 1)] << 21 |
           members[place_of(turn, 2)];
}

/* Of the six ways to name the members the one that gives the lowest number. */
static struct state state_of(const struct world *w, unsigned *turn)
{
    struct state best = {.members = UINT64_MAX, .rest = UINT64_MAX};
    uint32_t mirrored[MEMBERS];

    for (unsigned i = 0; i < MEMBERS; i++)
        mirrored[i] = member_mirrored(w->members[i]);
    for (unsigned t = 0; t < TURNS; t++) {
        struct state s = {.members = members_number(t < MEMBERS ? w->members : mirrored, t)};

        if (s.members > best.members)
            continue;
        s.rest = rest_number(w, t);
        if (s.members == best.members && s.rest >= best.rest)
            continue;
        best = s;
        *turn = t;
    }
    return best;
}

static struct world world_of(struct state s)
{
    struct world w = {.crashes = s.rest & 3};

    s.rest >>= 2;
    for (unsigned i = ENTRIES_LIMIT; i-- > 0; s.rest >>= 4) {
        w.committed.terms[i] = s.rest >> 2 & 3;
        w.committed_in[i] = s.rest & 3;
        w.committed.last += w.committed.terms[i] != 0;
    }
    for (unsigned t = TERMS_LIMIT; t-- > 0; s.rest >>= 2)
        w.leaders[t] = s.rest & 3;
    for (unsigned i = MEMBERS; i-- > 0; s.members >>= 21)
        w.members[i] = s.members & ((1U << 21) - 1);
    return w;
}

/* ---- the way to a failure ---- */

enum deed_type { STEPS_ALONE, ARRIVES, IS_DELAYED, ARRIVES_LATE };

static struct deed {
    enum deed_type type;
    unsigned member, to;
    enum step step;
    uint32_t message;
} deed;

static struct {
    bool wanted;
    bool searching; /* separate states, to print the way */
    bool telling, told;
    struct state target;
    struct world before;
    char names[MEMBERS + 1];
} story = {.wanted = true, .names = "ABC"};

static void deed_tell(const struct deed *d)
{
    static const char *const steps[] = {
        "hears nothing for an election timeout",
        "has written to disk",
        "takes a proposal",
        "crashes, its write is lost, and starts again",
        "crashes with its write on disk, and starts again",
        "crashes, its write and its store are lost, and starts again",
        "crashes with its write on disk, its store is lost, and starts again",
    };
    static const char *const fates[] = {"", "", ", which is delayed", ", said before"};

    printf("  %c", story.names[d->member]);
    if (d->type == STEPS_ALONE) {
        printf(" %s\n", steps[d->step]);
        return;
    }
    printf(" to %c: ", story.names[d->to]);
    message_tell(d->message, stdout);
    printf("%s\n", fates[d->type]);
}

static void step_tell(const struct world *w, unsigned turn)
{
    char names[MEMBERS + 1] = "";

    deed_tell(&deed);
    for (unsigned i = 0; i < MEMBERS; i++) {
        names[i] = story.names[place_of(turn, i)];
        if (w->members[i] == story.before.members[i])
            continue;
        printf("      %c: ", story.names[i]);
        member_tell(w->members[i], stdout);
        putchar('\n');
    }
    memcpy(story.names, names, sizeof names);
    story.told = true;
}

/* ---- the rules ---- */

/* [paper 5.2] */
static void check_leaders(struct world *w)
{
    for (unsigned i = 0; i < MEMBERS; i++) {
        const struct member_view *m = member_view(w->members[i]);

        if (!m->leads)
            continue;
        if (w->leaders[m->term - 1] != 0 && w->leaders[m->term - 1] != i + 1)
            explore_failed("two leaders in one term");
        w->leaders[m->term - 1] = (uint8_t)(i + 1);
        for (unsigned e = 0; e < w->committed.last; e++)
            if (w->committed_in[e] < m->term && (e >= m->log.last || m->log.terms[e] != w->committed.terms[e]))
                /* [paper 5.4]. */
                explore_failed("a leader lacks an entry that was committed before its term");
    }
}

/* One entry only is ever committed at an index, and a quorum of disks has it. */
static void check_committed(struct world *w)
{
    for (unsigned i = 0; i < MEMBERS; i++) {
        const struct member_view *m = member_view(w->members[i]);

        for (unsigned e = 0; e < m->commit; e++) {
            if (e == w->committed.last) {
                w->committed.terms[w->committed.last++] = m->log.terms[e];
                w->committed_in[e] = m->term;
            }
            if (w->committed.terms[e] != m->log.terms[e])
                explore_failed("two entries are committed at one index");
        }
    }
    for (unsigned e = 0; e < w->committed.last; e++) {
        unsigned disks = 0;

        for (unsigned i = 0; i < MEMBERS; i++) {
            const struct short_log *disk = &member_view(w->members[i])->disk;

            disks += e < disk->last && disk->terms[e] == w->committed.terms[e];
        }
        if (disks <= MEMBERS / 2)
            explore_failed("a committed entry is not on the disks of a quorum");
    }
}

/* [paper 5.3] The same term at an index: the same entries up to there. */
static void check_matching(const struct short_log *a, const struct short_log *b)
{
    bool same = false;

    for (unsigned e = a->last < b->last ? a->last : b->last; e-- > 0;) {
        if (same && a->terms[e] != b->terms[e])
            explore_failed("two logs have an entry in common and differ before it");
        same = same || a->terms[e] == b->terms[e];
    }
}

static void check(struct world *w)
{
    check_leaders(w);
    check_committed(w);
    for (unsigned i = 0; i < MEMBERS; i++)
        check_matching(&member_view(w->members[i])->log, &member_view(w->members[(i + 1) % MEMBERS])->log);
}

/* ---- finding ---- */

/* The leader of a term is irrelevant once all disks are in a later one. */
static void forget_leaders(struct world *w)
{
    unsigned oldest = TERMS_LIMIT;

    for (unsigned i = 0; i < MEMBERS; i++) {
        unsigned term = member_view(w->members[i])->disk_term;

        oldest = term < oldest ? term : oldest;
    }
    for (unsigned t = 1; t < oldest; t++)
        w->leaders[t - 1] = 0;
}

static uint32_t *place_in_table(struct state s)
{
    uint64_t h = (s.members ^ (s.rest << 32 | s.rest >> 32)) * UINT64_C(0x9e3779b97f4a7c15);

    h = (h ^ h >> 32) * UINT64_C(0xd6e8feb86659fd93);
    return &table[(h >> 32) * table_size >> 32];
}

static uint32_t number_of(struct state s, uint32_t *place)
{
    for (; *place != 0; place = place + 1 == table + table_size ? table : place + 1)
        if (memcmp(&states[*place], &s, sizeof s) == 0)
            return *place;
    if (count == bounds.states_max)
        explore_no_room("so many states");
    count++;
    *place = count;
    states[count] = s;
    parents[count] = current;
    return count;
}

/* States that were found wait here while the CPU fetches their random places in memory. */
static struct waiting {
    struct state state;
    uint32_t *place;
    struct set delayed;
} waiting[32];
static unsigned waiting_count;

static void enter(const struct waiting *f)
{
    uint32_t number = number_of(f->state, f->place);

    for (unsigned link = 0; link < LINKS; link++)
        for (unsigned i = 0; i < SET_WORDS; i++) {
            uint64_t new = f->delayed.bits[link][i] & ~delayed[number].bits[link][i];

            if (new == 0)
                continue;
            delayed[number].bits[link][i] |= new;
            fresh[number].bits[link][i] |= new;
        }
}

static void enter_all(void)
{
    for (unsigned i = 0; i < waiting_count; i++) {
        __builtin_prefetch(&states[*waiting[i].place]);
        __builtin_prefetch(&delayed[*waiting[i].place]);
        __builtin_prefetch(&delayed[*waiting[i].place].bits[LINKS - 1]);
    }
    for (unsigned i = 0; i < waiting_count; i++)
        enter(&waiting[i]);
    waiting_count = 0;
}

/* When the way is printed, the delayed message is part of the state. */
static uint64_t story_rest(unsigned turn)
{
    for (unsigned link = 0; link < LINKS; link++)
        for (unsigned m = 0; m < 64 * SET_WORDS; m++)
            if (carried.bits[link][m / 64] >> m % 64 & 1)
                return (uint64_t)(link_after(turn, link) * 64 * SET_WORDS + m + 1) << 32;
    return 0;
}

static void found(const struct world *from)
{
    struct waiting *f = &waiting[waiting_count];
    struct world w = *from;
    unsigned turn = 0;

    arrivals++;
    check(&w);
    forget_leaders(&w);
    f->state = state_of(&w, &turn);
    if (story.searching)
        f->state.rest |= story_rest(turn);
    if (story.telling) {
        if (!story.told && memcmp(&f->state, &story.target, sizeof f->state) == 0)
            step_tell(&w, turn);
        return;
    }
    f->place = place_in_table(f->state);
    __builtin_prefetch(f->place);
    for (unsigned link = 0; link < LINKS; link++)
        memcpy(f->delayed.bits[link_after(turn, link)], carried.bits[link], sizeof carried.bits[link]);
    if (++waiting_count == countof(waiting))
        enter_all();
}

/* ---- steps ---- */

static void hear(const struct world *w, unsigned to, enum side from, uint32_t message, enum deed_type type)
{
    struct world next = *w;

    deed = (struct deed){.type = type, .member = neighbour(to, from), .to = to, .message = message};
    next.members[to] = member_hear(w->members[to], from, message);
    if (next.members[to] != 0 && next.members[to] != w->members[to])
        found(&next);
}

static void carry_only(unsigned link, unsigned message)
{
    carried = (struct set){};
    carried.bits[link][message / 64] = UINT64_C(1) << message % 64;
}

static void hear_delayed(const struct world *w)
{
    struct set all = carried;

    for (unsigned link = 0; link < LINKS; link++)
        for (unsigned i = 0; i < SET_WORDS; i++)
            for (uint64_t left = all.bits[link][i]; left != 0; left &= left - 1) {
                unsigned message = 64 * i + (unsigned)__builtin_ctzll(left);

                carry_only(link, message);
                hear(w, link / 2, (enum side)(link % 2), message, ARRIVES_LATE);
            }
    carried = all;
}

/* The new message is delayed, in place of the old one. */
static void delay(const struct world *w, const struct set *said)
{
    if (!story.searching) {
        carried = *said;
        found(w);
        return;
    }
    for (unsigned link = 0; link < LINKS; link++)
        for (unsigned m = 0; m < 64 * SET_WORDS; m++) {
            if ((said->bits[link][m / 64] >> m % 64 & 1) == 0)
                continue;
            deed = (struct deed){IS_DELAYED, neighbour(link / 2, (enum side)(link % 2)), link / 2, STEPS, m};
            carry_only(link, m);
            found(w);
        }
}

static void speak(const struct world *w, unsigned i, enum side to, struct set *all)
{
    unsigned hearer = neighbour(i, to);
    enum side from = to == NEXT ? BEFORE : NEXT;
    uint16_t said[SAYINGS_MAX];
    unsigned n = member_say(w->members[i], to, said);

    for (unsigned s = 0; s < n; s++) {
        if (said[s] >= 64 * SET_WORDS)
            explore_no_room("so many messages");
        if (message_is_void(said[s], w->members[hearer]))
            continue;
        all->bits[link_to(hearer, from)][said[s] / 64] |= UINT64_C(1) << said[s] % 64;
        hear(w, hearer, from, said[s], ARRIVES);
    }
}

static void take_step(const struct world *w, unsigned i, enum step step)
{
    struct world next = *w;

    next.members[i] = member_step(w->members[i], step);
    if (next.members[i] == 0 || (next.members[i] == w->members[i] && step < STEP_CRASH))
        return;
    next.crashes = (uint8_t)(w->crashes + (step >= STEP_CRASH));
    deed = (struct deed){.type = STEPS_ALONE, .member = i, .step = step};
    found(&next);
}

static void expand(const struct world *w)
{
    struct set said = {};

    for (unsigned i = 0; i < MEMBERS; i++) {
        for (enum step s = 0; s < (w->crashes < bounds.crashes ? STEPS : STEP_CRASH); s++)
            take_step(w, i, s);
        speak(w, i, NEXT, &said);
        speak(w, i, BEFORE, &said);
    }
    hear_delayed(w);
    if (bounds.delayed > 0 && !looked_at[current])
        delay(w, &said);
    enter_all();
}

/* ---- the search ---- */

static void *memory(uint64_t things, size_t size)
{
    void *p = calloc(things, size);

    if (p == NULL)
        explore_no_room("memory");
    return p;
}

static bool set_is_empty(const struct set *s)
{
    static const struct set empty;

    return memcmp(s, &empty, sizeof empty) == 0;
}

static bool look_at(uint32_t number)
{
    struct world w;

    if (looked_at[number] && set_is_empty(&fresh[number]))
        return false;
    current = number;
    w = world_of(states[number]);
    carried = fresh[number];
    fresh[number] = (struct set){};
    expand(&w);
    looked_at[number] = true;
    return true;
}

static void search(void)
{
    uint32_t first = member_new();
    struct world w = {.members = {first, first, first}};
    bool more = true;

    memset(table, 0, table_size * sizeof *table);
    memset(looked_at, 0, count + 1);
    memset(delayed, 0, (count + 1) * sizeof *delayed);
    memset(fresh, 0, (count + 1) * sizeof *fresh);
    count = 0;
    current = 0;
    waiting_count = 0;
    carried = (struct set){};
    found(&w);
    enter_all();
    while (more) {
        more = false;
        for (uint32_t i = 1; i <= count; i++)
            more |= look_at(i);
    }
}

static void prepare(void)
{
    table_size = (uint32_t)(bounds.states_max + bounds.states_max / 2);
    table = memory(table_size, sizeof *table);
    states = memory(bounds.states_max + 1, sizeof *states);
    parents = memory(bounds.states_max + 1, sizeof *parents);
    looked_at = memory(bounds.states_max + 1, sizeof *looked_at);
    delayed = memory(bounds.states_max + 1, sizeof *delayed);
    fresh = memory(bounds.states_max + 1, sizeof *fresh);
}

/* ---- a broken rule ---- */

static void tell_way_to(uint32_t state)
{
    if (parents[state] == 0)
        return;
    tell_way_to(parents[state]);
    story.before = world_of(states[parents[state]]);
    story.target = states[state];
    story.told = false;
    current = parents[state];
    carried = delayed[current];
    looked_at[current] = false;
    expand(&story.before);
}

[[noreturn]]
void explore_failed(const char *rule)
{
    struct deed last = deed;
    uint32_t at = current;

    if (!story.searching)
        printf("FAILED after %u states: %s\n", count, rule);
    if (!story.searching && story.wanted) {
        fflush(stdout);
        story.searching = true;
        search();
    }
    if (story.searching && !story.telling) {
        story.telling = true;
        tell_way_to(at);
        deed_tell(&last);
        printf("%s\n", rule);
    }
    fflush(stdout);
    _exit(1);
}

[[noreturn]]
void explore_no_room(const char *what)
{
    printf("%s: no room for %s\n", story.searching ? "the way there is too long to be told" : "not closed", what);
    exit(story.searching ? 1 : 2);
}

static void assertion_failed(int signal_number)
{
    sigset_t all;

    signal(signal_number, assertion_failed);
    sigemptyset(&all);
    sigprocmask(SIG_SETMASK, &all, NULL); /* it may fail again during the second search */
    explore_failed("an assertion of the core");
}

/* ---- runs of real members ---- */

static struct world lived; /* the facts of the present run */
static unsigned run;

bool explore_knows(const uint32_t members[MEMBERS], unsigned crashes)
{
    struct state s;
    unsigned turn = 0;

    memcpy(lived.members, members, sizeof lived.members);
    lived.crashes = (uint8_t)crashes;
    check(&lived);
    forget_leaders(&lived);
    s = state_of(&lived, &turn);
    for (uint32_t *place = place_in_table(s); *place != 0; place = place + 1 == table + table_size ? table : place + 1)
        if (memcmp(&states[*place], &s, sizeof s) == 0)
            return true;
    for (unsigned i = 0; i < MEMBERS; i++) {
        member_tell(members[i], stdout);
        putchar('\n');
    }
    printf("FAILED in run %u: real members came to this state, and the search did not find it\n", run);
    exit(1);
}

static void live(void)
{
    uint64_t steps = 0;

    story.wanted = false; /* the way there is not known */
    for (run = bounds.first_run; run < bounds.first_run + bounds.runs; run++) {
        lived = (struct world){};
        steps += walk(run, bounds.crashes);
    }
    printf("%u runs of real members, %llu steps: each state was among them\n", bounds.runs, (unsigned long long)steps);
}

/* ---- the command ---- */

static int usage(void)
{
    fprintf(stderr, "usage: explore [--terms N] [--entries N] [--crashes N] [--delayed 0|1] [--states MILLIONS]"
                    " [--story 0|1]\n       [--runs N] [--first-run N] [--mutant NAME]\n");
    return 64;
}

static bool number(const char *text, uint64_t max, unsigned *out)
{
    uint64_t n;

    if (text_u64(text, max, &n) != 0)
        return false;
    *out = (unsigned)n;
    return true;
}

static bool parse(int argc, char **argv)
{
    unsigned millions, wanted;

    for (int i = 1; i < argc; i += 2) {
        const char *value = i + 1 < argc ? argv[i + 1] : "";

        if (strcmp(argv[i], "--terms") == 0 && number(value, TERMS_LIMIT, &bounds.terms))
            continue;
        if (strcmp(argv[i], "--entries") == 0 && number(value, ENTRIES_LIMIT, &bounds.entries))
            continue;
        if (strcmp(argv[i], "--crashes") == 0 && number(value, 3, &bounds.crashes))
            continue;
        if (strcmp(argv[i], "--delayed") == 0 && number(value, 1, &bounds.delayed))
            continue;
        if (strcmp(argv[i], "--runs") == 0 && number(value, 100000000, &bounds.runs))
            continue;
        if (strcmp(argv[i], "--first-run") == 0 && number(value, 2000000000, &bounds.first_run))
            continue;
        if (strcmp(argv[i], "--story") == 0 && number(value, 1, &wanted)) {
            story.wanted = wanted == 1;
            continue;
        }
        if (strcmp(argv[i], "--states") == 0 && number(value, 1000, &millions)) {
            bounds.states_max = (uint64_t)millions * 1000000;
            continue;
        }
        if (strcmp(argv[i], "--mutant") == 0 && mutant_choose(value))
            continue;
        return false;
    }
    return true;
}

int main(int argc, char **argv)
{
    uint32_t members, messages;
    uint64_t steps, together = 0;

    if (!parse(argc, argv))
        return usage();
    signal(SIGABRT, assertion_failed);
    members_begin(bounds.terms, bounds.entries);
    prepare();
    search();
    members_count(&members, &messages, &steps);
    for (uint32_t i = 1; i <= count; i++)
        for (unsigned link = 0; link < LINKS; link++)
            for (unsigned k = 0; k < SET_WORDS; k++)
                together += (unsigned)__builtin_popcountll(delayed[i].bits[link][k]);
    printf(
        "closed: %u terms, %u entries, %u crashes, %u message delayed: %u states, %llu with the message, reached %llu"
        " times, in %.1f s; %u states of a member, %u messages, %llu steps of the core\n",
        bounds.terms, bounds.entries, bounds.crashes, bounds.delayed, count, (unsigned long long)together,
        (unsigned long long)arrivals, (double)clock() / CLOCKS_PER_SEC, members, messages, (unsigned long long)steps);
    if (bounds.runs > 0)
        live();
    return 0;
}

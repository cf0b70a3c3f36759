/* check_history.c -- checks the history of the clients of real members for linearizability.
 *
 *     check_history FILE
 *
 * The file has a line for each operation: KEY KIND OUTCOME EXISTED VALUE EXPECTED INVOKED RETURNED
 * INDEX, as clients.py writes them. For each key: no client read a value that was reported as not
 * applied; the indexes that raftd returns increase with time; and some order of the operations
 * explains all values (tests/linear.c), without use of the indexes. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "../linear.h"
#include "base/check.h"

#define KEY_MAX  64
#define TOLD_MAX 40 /* lines printed of the history of a key that is wrong */

struct line {
    char key[KEY_MAX];
    struct linear_op op;
    bool never; /* reported as not applied */
    uint64_t index;
};

static const char *const kinds[] = {"read", "set", "delete", "set-if"};
static const char *const outcomes[] = {"done", "refused", "unknown"};

static int find(const char *word, const char *const *words, int count)
{
    for (int i = 0; i < count; i++)
        if (strcmp(word, words[i]) == 0)
            return i;
    return -1;
}

static bool parse(const char *text, struct line *l)
{
    char kind[16], outcome[16];
    int existed = 0;

    memset(l, 0, sizeof *l);
    if (sscanf(text, "%63s %15s %15s %d %" SCNu64 " %" SCNu64 " %" SCNu64 " %" SCNu64 " %" SCNu64, l->key, kind,
               outcome, &existed, &l->op.value, &l->op.expected, &l->op.invoked, &l->op.returned, &l->index) != 9)
        return false;

    int k = find(kind, kinds, 4), o = find(outcome, outcomes, 3);

    l->never = strcmp(outcome, "never") == 0;
    l->op.kind = (enum linear_kind)k;
    l->op.outcome = l->never ? LINEAR_UNKNOWN : (enum linear_outcome)o;
    l->op.existed = existed != 0;
    return k >= 0 && (o >= 0 || l->never);
}

static int by_key_and_time(const void *a, const void *b)
{
    const struct line *x = a, *y = b;
    int order = strcmp(x->key, y->key);

    return order != 0 ? order : (x->op.invoked > y->op.invoked) - (x->op.invoked < y->op.invoked);
}

static int by_return(const void *a, const void *b)
{
    const struct line *x = *(const struct line *const *)a, *y = *(const struct line *const *)b;

    return (x->op.returned > y->op.returned) - (x->op.returned < y->op.returned);
}

static void tell(const char *what, const struct line *l)
{
    printf("  %s: %s %s %s value=%" PRIu64 " expected=%" PRIu64 " index=%" PRIu64 " from %" PRIu64 " to %" PRIu64
           " us\n",
           what, l->key, kinds[l->op.kind], l->never ? "never" : outcomes[l->op.outcome], l->op.value, l->op.expected,
           l->index, l->op.invoked / 1000, l->op.returned / 1000);
}

/* ---- surely not applied ---- */

static unsigned check_never(const struct line *lines, size_t count)
{
    unsigned wrong = 0;

    for (size_t i = 0; i < count; i++)
        for (size_t j = 0; lines[i].never && lines[i].op.value != 0 && j < count; j++)
            if (lines[j].op.kind == LINEAR_READ && lines[j].op.value == lines[i].op.value) {
                printf("a write that was surely not applied was read:\n");
                tell("write", &lines[i]);
                tell("read", &lines[j]);
                wrong++;
            }
    return wrong;
}

/* ---- by index ---- */

static unsigned check_indexes(const struct line *lines, size_t count)
{
    const struct line **returned = xcalloc(count + 1, sizeof *returned);
    const struct line *highest = NULL;
    size_t known = 0, passed = 0;
    unsigned wrong = 0;

    for (size_t i = 0; i < count; i++)
        if (lines[i].index != 0)
            returned[known++] = &lines[i];
    qsort(returned, known, sizeof *returned, by_return);
    for (size_t i = 0; i < count; i++) {
        for (; passed < known && returned[passed]->op.returned < lines[i].op.invoked; passed++)
            if (highest == NULL || returned[passed]->index > highest->index)
                highest = returned[passed];
        if (lines[i].index == 0 || highest == NULL || lines[i].index > highest->index ||
            (lines[i].index == highest->index && lines[i].op.kind == LINEAR_READ))
            continue;
        printf("an index went back:\n");
        tell("before", highest);
        tell("after", &lines[i]);
        wrong++;
    }
    free(returned);
    return wrong;
}

/* ---- by values and times ---- */

/* The history as it was known at `now`: operations in progress have an unknown outcome. */
static enum linear_result check_until(const struct line *lines, size_t count, uint64_t now)
{
    struct linear_op *ops = xcalloc(count + 1, sizeof *ops);
    enum linear_result result = LINEAR_UNDECIDED;
    size_t used = 0;

    for (size_t i = 0; i < count; i++) {
        if (lines[i].never || lines[i].op.invoked > now)
            continue;
        ops[used] = lines[i].op;
        if (ops[used].returned > now)
            ops[used].outcome = LINEAR_UNKNOWN;
        used++;
    }
    result = linear_check(ops, used);
    free(ops);
    return result;
}

/* Prints the first moment at which no order explains the results, and the operations around it. */
static void tell_wrong(const struct line *lines, size_t count)
{
    uint64_t good = 0, bad = 0;

    for (size_t i = 0; i < count; i++)
        if (lines[i].op.returned > bad)
            bad = lines[i].op.returned;
    while (bad - good > 1) {
        uint64_t middle = good + (bad - good) / 2;

        if (check_until(lines, count, middle) == LINEAR_NO)
            bad = middle;
        else
            good = middle;
    }
    printf("no order explains the operations on %s that returned until %" PRIu64 " us:\n", lines[0].key, bad / 1000);

    size_t last = 0;

    while (last < count && lines[last].op.invoked <= bad)
        last++;
    for (size_t i = last > TOLD_MAX ? last - TOLD_MAX : 0; i < last; i++)
        tell(lines[i].op.returned == bad ? "=>" : "  ", &lines[i]);
}

int main(int argc, char **argv)
{
    struct line *lines = NULL;
    size_t count = 0, room = 0, keys = 0;
    unsigned wrong = 0, undecided = 0;
    char text[512];
    FILE *in = argc == 2 ? fopen(argv[1], "r") : NULL;

    if (in == NULL) {
        fprintf(stderr, "usage: check_history FILE\n");
        return 64;
    }
    while (fgets(text, sizeof text, in) != NULL) {
        if (count == room) {
            room = room == 0 ? 1024 : 2 * room;
            lines = xrealloc(lines, room * sizeof *lines);
        }
        if (!parse(text, &lines[count++])) {
            fprintf(stderr, "check_history: not an operation: %s", text);
            return 1;
        }
    }
    fclose(in);
    if (count > 0)
        qsort(lines, count, sizeof *lines, by_key_and_time);
    for (size_t i = 0, end = 0; i < count; i = end, keys++) {
        while (end < count && strcmp(lines[end].key, lines[i].key) == 0)
            end++;

        enum linear_result result = check_until(&lines[i], end - i, UINT64_MAX - 1);

        wrong += check_never(&lines[i], end - i) + check_indexes(&lines[i], end - i) + (result == LINEAR_NO);
        undecided += result == LINEAR_UNDECIDED;
        if (result == LINEAR_NO)
            tell_wrong(&lines[i], end - i);
    }
    printf("%zu operations on %zu keys: %u wrong, %u keys left undecided by the search\n", count, keys, wrong,
           undecided);
    free(lines);
    return wrong == 0 ? 0 : 1;
}

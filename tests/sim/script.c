/* script.c -- a run as text: the settings that differ from the default, and each fault with its
 * time and its choices.
 *
 *      # a comment
 *      mutant ACK_LAST         the mutant with which some run must fail
 *      runs 100                with as many seeds
 *      voters 5                a field of struct sim_config
 *      at 1204500 pause 1 0 7  a fault, its time in microseconds, and its choices
 *      faults pause crash      or: draws these faults at random times (fault_every) */
#include <stdcountof.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>

#include "base/check.h"
#include "base/text.h"
#include "sim.h"

static const struct field {
    const char *name;
    size_t offset;
    uint64_t plain, max;
} fields[] = {
#define FIELD(name, plain, max) {#name, offsetof(struct sim_config, name), plain, max}
    /* clang-format off */
    FIELD(voters, 3, 7),
    FIELD(learners, 0, 2),
    FIELD(election_ms, 150, 10000),
    FIELD(heartbeat_ms, 30, 1000),
    FIELD(fault_every, 0, 1000000000),
    FIELD(delay_min, 100, 1000000000),
    FIELD(delay_max, 1000, 1000000000),
    FIELD(loss, 0, 1000),
    FIELD(duplicate, 0, 1000),
    FIELD(straggle, 0, 1000),
    FIELD(stream, 1, 1),
    FIELD(bandwidth, 0, 1000000000),
    FIELD(sync_min, 100, 1000000000),
    FIELD(sync_max, 2000, 1000000000),
    FIELD(slow_sync, 0, 1000),
    FIELD(wakeup_max, 100, 1000000000),
    FIELD(slow_wakeup, 0, 1000),
    FIELD(instant, 900, 1000),
    FIELD(clients, 4, SIM_CLIENTS_MAX),
    FIELD(keys, 4, SIM_KEYS_MAX),
    FIELD(think_max, 20000, 1000000000),
    FIELD(client_timeout, 2000000, 1000000000),
    FIELD(batch, 1, CLIENT_BATCH),
    FIELD(large, 0, 1000),
    FIELD(value_max, 0, SIM_VALUE_MAX),
    FIELD(medium, 0, 1000),
    FIELD(reads, 300, 1000),
    FIELD(deletes, 0, 1000),
    FIELD(conditions, 0, 1000),
    FIELD(many, 0, 1000),
    FIELD(restores, 0, 1000),
    FIELD(events, 5000, 1000000000),
    FIELD(until_ms, 0, 1000000000),
    FIELD(log_max, 0, 1000000000),
    FIELD(log_bytes, SIM_LOG_BYTES, SIM_LOG_BYTES),
    FIELD(chunk, 500, 1000000000),
    FIELD(whole_history, 0, 1),
    FIELD(commit_max, 0, 1000000000),
    FIELD(formats_behind, 0, KV_STORE_FORMAT - FORMAT_OLDEST),
    FIELD(format_upgrade_ms, 0, 1000),
    FIELD(older, 0, 1000),
    FIELD(ttls, 0, 1000),
    FIELD(txns, 0, 1000),
    FIELD(ttl_max_ms, 0, 1000),
    FIELD(short_ttl_ms, 0, 1000),
    FIELD(watchers, 0, SIM_WATCHERS_MAX),
    FIELD(history_uses, 0, 1000),
    FIELD(bumps, 0, 10),
    FIELD(repeats, 0, 500),
    FIELD(user_changes, 0, 1000),
    FIELD(places, 0, SIM_MACHINES),
/* clang-format on */
#undef FIELD
};
static_assert(countof(fields) + 2 == sizeof(struct sim_config) / sizeof(uint64_t),
              "each field but seed and faults is in the table");

static uint64_t *value_of(struct sim_config *c, const struct field *f)
{
    return (uint64_t *)(void *)((char *)c + f->offset);
}

void config_default(struct sim_config *c, uint64_t seed)
{
    memset(c, 0, sizeof *c);
    c->seed = seed;
    for (unsigned i = 0; i < countof(fields); i++)
        *value_of(c, &fields[i]) = fields[i].plain;
}

unsigned config_fields(void)
{
    return countof(fields);
}

bool config_simplify(struct sim_config *c, unsigned field)
{
    uint64_t *value = value_of(c, &fields[field]);

    if (*value == fields[field].plain)
        return false;
    *value = fields[field].plain;
    return true;
}

bool config_amplify(struct sim_config *c, unsigned field)
{
    uint64_t *value = value_of(c, &fields[field]);

    if (*value <= fields[field].plain || *value == fields[field].max)
        return false;
    *value = 2 * *value < fields[field].max ? 2 * *value : fields[field].max;
    return true;
}

/* Prints the fields that differ from the default run. */
static void print_fields(const struct sim_config *c, char end, struct bytes *out)
{
    struct sim_config copy = *c;

    for (unsigned i = 0; i < countof(fields); i++)
        if (*value_of(&copy, &fields[i]) != fields[i].plain)
            bytes_printf(out, "%s %llu%c", fields[i].name, (unsigned long long)*value_of(&copy, &fields[i]), end);
}

void config_print(const struct sim_config *c, struct bytes *out)
{
    bytes_printf(out, "seed %llu, ", (unsigned long long)c->seed);
    print_fields(c, ' ', out);
    bytes_printf(out, "\nfaults:");
    for (unsigned f = 0; f < FAULT_COUNT; f++)
        if ((c->faults & 1u << f) != 0)
            bytes_printf(out, " %s", fault_name((enum sim_fault)f));
    bytes_append_char(out, '\n');
}

/* ---- scripts ---- */

void script_add(struct script *s, const struct scripted_fault *o)
{
    if (s->count == s->capacity) {
        s->capacity = 2 * s->capacity + 64;
        s->faults = xrealloc(s->faults, s->capacity * sizeof *s->faults);
    }
    s->faults[s->count++] = *o;
}

void script_clear(struct script *s)
{
    free(s->faults);
    memset(s, 0, sizeof *s);
}

void script_print(const struct script *s, struct bytes *out)
{
    if (s->mutant[0] != '\0')
        bytes_printf(out, "mutant %s\n", s->mutant);
    bytes_printf(out, "runs %llu\n", (unsigned long long)s->runs);
    print_fields(&s->config, '\n', out);
    for (unsigned i = 0; i < s->count; i++) {
        const struct scripted_fault *o = &s->faults[i];
        unsigned count = o->count;

        while (count > 0 && o->choices[count - 1] == 0)
            count--;
        bytes_printf(out, "at %llu %s", (unsigned long long)o->at, fault_name(o->fault));
        for (unsigned k = 0; k < count; k++)
            bytes_printf(out, " %llu", (unsigned long long)o->choices[k]);
        bytes_append_char(out, '\n');
    }
}

/* The next word of a line; "" at its end. */
static const char *next_word(char **rest)
{
    const char *word = strtok_r(NULL, " ", rest);

    return word != NULL ? word : "";
}

static bool parse_order(char **rest, struct script *out)
{
    struct scripted_fault o = {.fault = FAULT_COUNT};
    const char *word = next_word(rest);

    if (text_u64(word, UINT64_MAX, &o.at) != 0)
        return false;
    word = next_word(rest);
    for (unsigned f = 0; f < FAULT_COUNT; f++)
        if (strcmp(word, fault_name((enum sim_fault)f)) == 0)
            o.fault = (enum sim_fault)f;
    for (word = next_word(rest); *word != '\0'; word = next_word(rest))
        if (o.count == FAULT_CHOICES || text_u64(word, UINT64_MAX, &o.choices[o.count++]) != 0)
            return false;
    if (o.fault == FAULT_COUNT)
        return false;
    out->config.faults |= 1u << o.fault;
    script_add(out, &o);
    return true;
}

static bool parse_faults(char **rest, struct script *out)
{
    uint64_t known = 0;

    for (const char *word = next_word(rest); *word != '\0'; word = next_word(rest)) {
        known = out->config.faults;
        for (unsigned f = 0; f < FAULT_COUNT; f++)
            if (strcmp(word, fault_name((enum sim_fault)f)) == 0)
                out->config.faults |= 1u << f;
        if (out->config.faults == known)
            return false;
    }
    return true;
}

static bool parse_line(char *line, struct script *out)
{
    char *rest = NULL;
    const char *name = strtok_r(line, " ", &rest);
    const char *value = NULL;

    if (name == NULL || name[0] == '#')
        return true;
    if (strcmp(name, "faults") == 0)
        return parse_faults(&rest, out);
    if (strcmp(name, "at") == 0)
        return parse_order(&rest, out);
    value = next_word(&rest);
    if (strcmp(name, "mutant") == 0) {
        bool fits = strlen(value) < sizeof out->mutant;

        if (fits)
            memcpy(out->mutant, value, strlen(value) + 1);
        return fits;
    }
    if (strcmp(name, "runs") == 0)
        return text_u64(value, UINT64_MAX, &out->runs) == 0;
    for (unsigned i = 0; i < countof(fields); i++)
        if (strcmp(name, fields[i].name) == 0)
            return text_u64(value, fields[i].max, value_of(&out->config, &fields[i])) == 0;
    return false;
}

bool script_parse(const char *text, struct script *out, unsigned *line)
{
    char *copy = xmalloc(strlen(text) + 1);
    char *rest = copy;
    bool good = true;

    memcpy(copy, text, strlen(text) + 1);
    memset(out, 0, sizeof *out);
    config_default(&out->config, 0);
    out->runs = 1;
    for (*line = 0; good && rest != NULL; (*line)++) {
        char *next = strchr(rest, '\n');

        if (next != NULL)
            *next++ = '\0';
        good = parse_line(rest, out);
        rest = next;
    }
    free(copy);
    return good;
}

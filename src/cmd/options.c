#include "cmd/options.h"

#include <ctype.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <unistd.h>

#include "wire/members.h"

#define DATADIR_VARIABLE "RAFTD_DATADIR"
#define MIB              ((uint64_t)1 << 20)
#define GIB              ((uint64_t)1 << 30)
#define AT(field)        offsetof(struct options, field)
#define LOG_MAX_ENTRIES  200000
#define SNAPSHOT_ENTRIES 10000 /* of raftexample: between two snapshots, and kept after one */

enum option_kind { KIND_TEXT, KIND_NUMBER, KIND_SIZE, KIND_TIME, KIND_FLAG };

struct option {
    unsigned profiles; /* a bit for each that has the option */
    enum option_kind kind;
    const char *name;
    size_t offset;        /* in struct options */
    const char *argument; /* for -help; NULL: a flag */
    uint64_t min, max, default_value;
    const char *text, *alias, *default_text; /* the last two may be NULL */
};

enum {
    RAFTD = 1 << PROFILE_RAFTD,
    ETCD = 1 << PROFILE_RAFTEXAMPLE,
    SHAJ13 = 1 << PROFILE_SHAJ13,
    BALSA = 1 << PROFILE_BALSA,
    ALL = RAFTD | ETCD | SHAJ13 | BALSA
};

/* In the order of -help. Numbers have a minimum, a maximum and a default. */
static const struct option options[] = {
    {RAFTD, KIND_NUMBER, "port", AT(port), "PORT", 1, 65535, CLIENT_PORT, .alias = "p", .text = "port for clients"},
    {RAFTD, KIND_TEXT, "host", AT(host), "HOST", .alias = "h",
     .text = "name or address that others use to reach this server", .default_text = "localhost"},
    {RAFTD, KIND_TEXT, "bind", AT(bind), "ADDR",
     .text = "address to listen on; by default loopback while -host is a loopback name, else every address"},
    {RAFTD, KIND_NUMBER, "peer-port", AT(peer_port), "PORT", 1, 65535,
     .text = "port for the other members (client port + 10000)"},

    {ETCD, KIND_NUMBER, "id", AT(id), "N", 1, RAFT_MEMBERS_MAX, 1,
     .text = "which of the URLs in --cluster is this member's"},
    {ETCD, KIND_TEXT, "cluster", AT(cluster), "URL[,...]", .text = "where the members reach each other",
     .default_text = "http://127.0.0.1:9021"},
    {ETCD, KIND_NUMBER, "port", AT(port), "PORT", 1, 65535, 9121, .text = "port for clients, on every address"},
    {ETCD, KIND_FLAG, "join", AT(joins),
     .text = "join the cluster that the other URLs belong to, as soon as it has added this id"},

    {SHAJ13, KIND_TEXT, "raft", AT(raft_address), "ADDR", .text = "where the other members reach this one",
     .default_text = ":8080"},
    {SHAJ13, KIND_TEXT, "api", AT(api_address), "ADDR", .text = "where clients reach it", .default_text = ":9090"},
    {SHAJ13, KIND_TEXT, "state_dir", AT(datadir), "DIR", .text = "directory of its data", .default_text = "raft-state"},
    {SHAJ13, KIND_TEXT, "join", AT(join), "ADDR[,...]", .text = "join the cluster of any of these members, by -raft"},
    {SHAJ13, KIND_TIME, "join-timeout", AT(join_timeout_ms), "MS", 100, 86400000, JOIN_TIMEOUT_MS,
     .text = "give up joining after this long"},

    {BALSA, KIND_NUMBER, "http-server-port", AT(port), "PORT", 1, 65535, 8000,
     .text = "port for clients, on 127.0.0.1 alone"},
    {BALSA, KIND_NUMBER, "raft-server-port", AT(peer_port), "PORT", 1, 65535, .text = "port for the other members"},
    {BALSA, KIND_TEXT, "raft-node-id", AT(name), "NAME", .text = "name of this member"},
    {BALSA, KIND_TEXT, "raft-volume-dir", AT(datadir), "DIR", .text = "directory of its data"},

    {ALL, KIND_NUMBER, "admin", AT(admin_port), "PORT", 1, 65535,
     .text = "port for /cluster, /backup, /status, /metrics, /livez, /readyz and /leader alone"},

    {RAFTD, KIND_TEXT, "join", AT(join), "HOST[:PORT][,...]",
     .text = "join the cluster of any of these members, by client (4001) or peer port"},
    {RAFTD, KIND_TEXT, "cluster", AT(cluster), "HOST[:PORT][,...]",
     .text = "form a cluster of exactly these members (client ports, 4001), all started with the same list"},
    {RAFTD, KIND_TIME, "join-timeout", AT(join_timeout_ms), "MS", 100, 86400000, JOIN_TIMEOUT_MS,
     .text = "give up joining, or forming a cluster, after this long"},
    {RAFTD, KIND_TEXT, "tls-cert", AT(tls_cert), "FILE", .text = "speak TLS to clients, with this certificate"},
    {RAFTD, KIND_TEXT, "tls-key", AT(tls_key), "FILE", .text = "its key, if that is in another file"},
    {RAFTD, KIND_TEXT, "tls-ca", AT(tls_ca), "FILE", .text = "trust these authorities when asking other members"},
    {RAFTD, KIND_FLAG, "learner", AT(learner), .text = "join without a vote"},
    {RAFTD, KIND_TEXT, "name", AT(name), "NAME", .text = "name of this member (generated and kept in DATADIR)"},

    {ALL, KIND_TIME, "heartbeat", AT(heartbeat_ms), "MS", 5, 10000,
     .text = "interval of an idle leader's heartbeats (a third of -election-timeout, 100 at most)"},
    {ALL, KIND_TIME, "election-timeout", AT(election_ms), "MS", 20, 60000, 300,
     .text = "start an election after one to two times this without a leader"},
    {ALL, KIND_SIZE, "max-value-size", AT(max_value_size), "BYTES", 1, 32 * MIB, MIB,
     .text = "largest value that a client may write"},
    {ALL, KIND_SIZE, "max-db-size", AT(max_db_size), "BYTES", 16 * MIB, 16384 * GIB, 64 * GIB,
     .text = "largest size of the store on disk"},
    {ALL & ~ETCD, KIND_NUMBER, "log-max-entries", AT(log_max_entries), "N", 100, 1000000000, LOG_MAX_ENTRIES,
     .text = "entries in the log before its older half is compacted"},
    {ETCD, KIND_NUMBER, "log-max-entries", AT(log_max_entries), "N", 100, 1000000000, 2 * SNAPSHOT_ENTRIES,
     .text = "entries in the log before its older half is compacted"},
    {ALL, KIND_SIZE, "log-max-size", AT(log_max_size), "BYTES", MIB, 1024 * GIB, 128 * MIB,
     .text = "size of the log before its older half is compacted"},
    {ALL, KIND_TEXT, "record", AT(record), "FILE", .text = "record the inputs of the Raft core for raftd replay"},
    {ALL, KIND_SIZE, "record-size", AT(record_size), "BYTES", MIB / 8, 16 * GIB, 128 * MIB,
     .text = "size of the recording, which keeps the latest inputs"},
    {ALL, KIND_TEXT, "secret", AT(secret), "FILE", .text = "reject members that do not share the secret in this file"},
    {ALL, KIND_TEXT, "users", AT(users), "FILE", .text = "admit only the clients in this file, with their rights"},
    {ALL, KIND_NUMBER, "threads", AT(threads), "N", 2, 4096, 64, .text = "requests that may have to wait, at a time"},
    {ALL, KIND_TIME, "idle-timeout", AT(idle_timeout_ms), "MS", 1000, 86400000, 75000,
     .text = "close client connections without a request for so long"},
    {ALL, KIND_FLAG, "v", AT(verbose), .text = "log more, as -debug"},
    {ALL, KIND_FLAG, "debug", AT(debug), .text = "log the events of the protocol"},
    {ALL, KIND_FLAG, "trace", AT(trace), .text = "log everything"},
    {ALL, KIND_TEXT, "log-format", AT(log_format_name), "text|json", .text = "how log lines are written to stderr",
     .default_text = "text"},
    {ALL, KIND_FLAG, "check", AT(check), .text = "check whether a start would succeed, and exit"},
    {ALL, KIND_FLAG, "version", AT(version), .text = "print the version and exit"},
    {ALL, KIND_FLAG, "help", AT(help), .text = "print this and exit"},
};

/* The option of this profile after `o`, or the first one if that is NULL; NULL: no more. */
static const struct option *option_next(enum profile p, const struct option *o)
{
    const struct option *end = options + sizeof options / sizeof options[0];

    for (o = o == NULL ? options : o + 1; o < end; o++)
        if ((o->profiles & 1U << p) != 0)
            return o;
    return NULL;
}

static const struct option *find(enum profile p, struct view name)
{
    const struct option *o = NULL;

    while ((o = option_next(p, o)) != NULL)
        if (view_equal(name, view_of_text(o->name)) || (o->alias != NULL && view_equal(name, view_of_text(o->alias))))
            break;
    return o;
}

static bool is_blank(const char *text)
{
    return text[strspn(text, " \t\r\n")] == '\0';
}

/* How numbers of a kind are parsed, and how messages show them; units in descending order. */
struct number_kind {
    int (*parse)(const char *text, uint64_t max, uint64_t *out);
    const char *forms;
    struct {
        uint64_t size;
        const char *name;
    } units[5];
};

/* Uses the largest unit that divides the number, as a person would write the option. */
static const char *format_number(const struct number_kind *k, uint64_t number, char out[24])
{
    unsigned i = 0;

    while (k->units[i].size > 1 && (number == 0 || number % k->units[i].size != 0))
        i++;
    snprintf(out, 24, "%llu%s", (unsigned long long)(number / k->units[i].size), k->units[i].name);
    return out;
}

static int set_number(const struct option *o, uint64_t *out, const char *from, const char *value, struct why *why)
{
    static const struct number_kind kinds[] = {
        [KIND_NUMBER] = {text_u64, "", {{1, ""}}},
        [KIND_SIZE] = {text_size,
                       ", in bytes or with K, M, G or T behind it",
                       {{1024 * GIB, "T"}, {GIB, "G"}, {MIB, "M"}, {1024, "K"}, {1, ""}}},
        [KIND_TIME] = {text_ms,
                       ", in milliseconds or as 500ms, 2s",
                       {{3600000, "h"}, {60000, "m"}, {1000, "s"}, {1, "ms"}}},
    };
    const struct number_kind *k = &kinds[o->kind];
    char min[24], max[24];

    if (k->parse(value, o->max, out) != 0 || *out < o->min)
        return why_set(why, ERR_INVALID, "%s must be a number from %s to %s%s, not \"%s\"", from,
                       format_number(k, o->min, min), format_number(k, o->max, max), k->forms, value);
    return 0;
}

static int set_flag(bool *out, const char *from, const char *value, struct why *why)
{
    static const char *const words[] = {"false", "true", "f", "t", "0", "1", "no", "yes", "off", "on"};

    for (size_t i = 0; i < sizeof words / sizeof words[0]; i++) {
        if (strcasecmp(value, words[i]) == 0) {
            *out = i % 2 != 0;
            return 0;
        }
    }
    return why_set(why, ERR_INVALID, "%s is true or false, not \"%s\"", from, value);
}

/* `from`: the option with its dash, or the environment variable, for error messages. */
static int set(const struct option *o, struct options *out, const char *from, const char *value, struct why *why)
{
    void *field = (char *)out + o->offset;

    if (o->kind == KIND_FLAG)
        return set_flag(field, from, value != NULL ? value : "true", why);
    if (value == NULL || (o->kind == KIND_TEXT && is_blank(value)))
        return why_set(why, ERR_INVALID, "%s wants a value: %s", from, o->argument);
    if (o->kind == KIND_NUMBER || o->kind == KIND_SIZE || o->kind == KIND_TIME)
        return set_number(o, field, from, value, why);
    *(const char **)field = value;
    return 0;
}

/* ---- the command line ---- */

/* A cursor, and the option or operand that it has read last. */
struct words {
    char **next, **end;
    bool after_dashes, is_operand;
    const char *word, *value; /* value NULL: none was given */
    struct view name;
    const struct option *option; /* NULL: unknown, or an operand */
};

static bool next_word(enum profile p, struct words *w)
{
    const char *text;

    if (w->next < w->end && !w->after_dashes && strcmp(*w->next, "--") == 0) {
        w->after_dashes = true;
        w->next++;
    }
    if (w->next >= w->end)
        return false;
    w->word = *w->next++;
    w->is_operand = w->after_dashes || w->word[0] != '-' || w->word[1] == '\0';
    text = w->is_operand ? "" : w->word + (w->word[1] == '-' ? 2 : 1);
    w->name = view_of(text, strcspn(text, "="));
    w->option = find(p, w->name);
    w->value = text[w->name.size] == '=' ? text + w->name.size + 1 : NULL;
    if (w->value == NULL && w->option != NULL && w->option->kind != KIND_FLAG && w->next < w->end)
        w->value = *w->next++;
    return true;
}

static int read_option(const struct words *w, struct options *out, struct why *why)
{
    char name[40];

    if (w->option != NULL) {
        snprintf(name, sizeof name, "-%s", w->option->name);
        return set(w->option, out, name, w->value, why);
    }
    for (const struct option *o = NULL; (o = option_next(out->profile, o)) != NULL;)
        if (strlen(o->name) > 2 && text_is_almost(w->name, view_of_text(o->name)))
            return why_set(why, ERR_INVALID, "unknown option %s: did you mean -%s?", w->word, o->name);
    return why_set(why, ERR_INVALID, "unknown option %s; -help lists the options", w->word);
}

/* Whether the command line, parsed for profile p, has the option `name`, or if that is NULL an
 * operand. */
static bool command_line_has(enum profile p, struct words line, const char *name)
{
    while (next_word(p, &line))
        if (name == NULL ? line.is_operand : line.option != NULL && strcmp(line.option->name, name) == 0)
            return true;
    return false;
}

/* ---- the environment ---- */

/* The options that only balsa has are called as its variables. */
static void environment_name(const struct option *o, char *out, size_t size)
{
    snprintf(out, size, o->profiles == 1U << PROFILE_BALSA ? "%s" : "RAFTD_%s", o->name);
    for (char *c = out; *c != '\0'; c++)
        *c = *c == '-' ? '_' : (char)toupper((unsigned char)*c);
}

/* Kubernetes sets RAFTD_PORT=tcp://ADDRESS:PORT in each pod if there is a Service called raftd, and
 * a dozen variables with _SERVICE_ or _PORT_ in their names. A Service called raftd-peer gives
 * RAFTD_PEER_PORT. */
static bool is_service_port(const char *name, size_t length, const char *value)
{
    return memmem(name, length, "_PORT", 5) != NULL && strncmp(value, "tcp://", 6) == 0;
}

/* The value of a variable, without the blanks at its end that a file with Windows line ends leaves;
 * NULL if it is not set, empty, or set by Kubernetes. */
static const char *value_of(const char *name)
{
    char *value = getenv(name);

    if (value == NULL || is_blank(value) || is_service_port(name, strlen(name), value))
        return NULL;
    for (char *last = value + strlen(value) - 1; is_blank(last); last--)
        *last = '\0';
    return value;
}

static bool is_known(enum profile p, struct view variable)
{
    char name[40] = DATADIR_VARIABLE;
    bool known = p == PROFILE_RAFTD && view_equal(variable, view_of_text(name));

    for (const struct option *o = NULL; !known && (o = option_next(p, o)) != NULL;) {
        environment_name(o, name, sizeof name);
        known = view_equal(variable, view_of_text(name));
    }
    return known;
}

/* Appends a name and a remark to a list, if there is room. */
static void add_name(char *list, size_t size, const char *name, size_t length, const char *remark)
{
    size_t used = strlen(list);

    if (used + length + strlen(remark) + 3 <= size)
        snprintf(list + used, size - used, "%s%.*s%s", used > 0 ? ", " : "", (int)length, name, remark);
}

/* Lists the variables that begin with RAFTD_ but are ignored: misspelt names, options of another
 * profile, and ports set by Kubernetes. Other variables of Kubernetes are not listed. */
static void note_unknown_variables(struct options *out)
{
    for (char *const *e = environ; *e != NULL; e++) {
        size_t length = strcspn(*e, "=");
        const char *value = *e + length + ((*e)[length] == '=');
        bool of_service = memmem(*e, length, "_SERVICE_", 9) != NULL || memmem(*e, length, "_PORT_", 6) != NULL ||
                          is_service_port(*e, length, value);

        if (strncmp(*e, "RAFTD_", 6) == 0 && is_known(out->profile, view_of(*e, length)) == of_service)
            add_name(out->unknown_variables, sizeof out->unknown_variables, *e, length,
                     of_service ? " (set by Kubernetes for a Service)" : "");
    }
}

/* Sets the options that the command line has not set; `used` lists their variables. */
static int read_environment(struct words line, struct options *out, struct why *used, struct why *why)
{
    int err = 0;

    for (const struct option *o = NULL; err == 0 && (o = option_next(out->profile, o)) != NULL;) {
        char name[40];

        environment_name(o, name, sizeof name);
        if (value_of(name) == NULL || command_line_has(out->profile, line, o->name))
            continue;
        err = set(o, out, name, value_of(name), why);
        add_name(used->text, sizeof used->text, name, strlen(name), "");
    }
    if (out->profile == PROFILE_RAFTD && out->datadir == NULL)
        out->datadir = value_of(DATADIR_VARIABLE);
    note_unknown_variables(out);
    return err;
}

/* ---- the profile ---- */

static enum profile choose_profile(const char *program, struct words line)
{
    const enum profile balsa = PROFILE_BALSA, etcd = PROFILE_RAFTEXAMPLE;

    if (strcmp(program, "raftexample") == 0)
        return PROFILE_RAFTEXAMPLE;
    if (strcmp(program, "raft") == 0 || command_line_has(PROFILE_SHAJ13, line, "api"))
        return PROFILE_SHAJ13;
    if (value_of(DATADIR_VARIABLE) != NULL)
        return PROFILE_RAFTD; /* no other takes DATADIR so, or as an operand */
    if (command_line_has(etcd, line, "cluster") && command_line_has(etcd, line, "port") &&
        !command_line_has(etcd, line, NULL))
        return PROFILE_RAFTEXAMPLE;
    if ((value_of("HTTP_SERVER_PORT") != NULL || command_line_has(balsa, line, "http-server-port")) &&
        !command_line_has(balsa, line, NULL))
        return PROFILE_BALSA;
    return PROFILE_RAFTD;
}

int options_parse(int argc, char **argv, struct options *out, struct why *why)
{
    struct why used = {""}, wrong = {""};
    const struct words line = {.next = argv + 1, .end = argv + argc};
    int err = 0;

    *out = (struct options){.profile = choose_profile(basename(argv[0]), line)};
    for (const struct option *o = NULL; (o = option_next(out->profile, o)) != NULL;)
        if (o->kind == KIND_TEXT)
            memcpy((char *)out + o->offset, &o->default_text, sizeof o->default_text);
        else if (o->kind != KIND_FLAG)
            memcpy((char *)out + o->offset, &o->default_value, sizeof o->default_value);
    for (struct words w = line; err == 0 && next_word(out->profile, &w);) {
        if (!w.is_operand)
            err = read_option(&w, out, why);
        else if (out->profile != PROFILE_RAFTD)
            err = why_set(why, ERR_INVALID, "unexpected argument \"%s\": only options are allowed", w.word);
        else if (out->datadir != NULL)
            err = why_set(why, ERR_INVALID, "one DATADIR is wanted, but there are \"%s\" and \"%s\"", out->datadir,
                          w.word);
        else
            out->datadir = w.word;
    }
    if (err == 0 && !out->help && !out->version)
        err = read_environment(line, out, &used, why);
    if (err != 0 || out->help || out->version)
        return err;
    err = options_complete(out, &wrong);
    if (err != 0)
        why_set(why, err, "%s%s%.120s", wrong.text, used.text[0] != '\0' ? "; set in the environment: " : "",
                used.text);
    return err;
}

/* ---- help ---- */

static const char *const abouts[PROFILES] = {
    [PROFILE_RAFTD] = ("raftd [options] DATADIR\n\n"
                       "A replicated key-value server: Raft, HTTP or TLS, LMDB. DATADIR is created if it is missing; "
                       "a new one without\n-join starts a cluster of one.\n\n"
                       "raftd dev -help       try three members in one terminal\n"
                       "raftd restore -help   make a new cluster from a backup\n"
                       "raftd verify -help    check a backup, or the DATADIR of a stopped server\n"
                       "raftd replay -help    repeat and check what a recorded member did\n"
                       "raftd recover -help   start again after a majority was lost for good\n"),
    [PROFILE_RAFTEXAMPLE] = ("raftexample --id N --cluster URL[,URL...] --port PORT [--join]\n\n"
                             "raftd with the interface of etcd's raftexample: PUT and GET /KEY, POST and DELETE "
                             "/MEMBER-ID; data in raftexample-N.\n"),
    [PROFILE_SHAJ13] = ("raft -raft ADDR -api ADDR -state_dir DIR [-join ADDR]\n\n"
                        "raftd with the interface of shaj13/raft's example: PUT /, GET /KEY, GET /mgmt/nodes, DELETE "
                        "/mgmt/nodes/ID.\n"),
    [PROFILE_BALSA] =
        ("HTTP_SERVER_PORT=PORT RAFT_SERVER_PORT=PORT RAFT_NODE_ID=NAME RAFT_VOLUME_DIR=DIR raftd\n\n"
         "raftd with the interface of balchua/balsa: /join, /set, /get, /remove by query, on 127.0.0.1.\n"),
};

static void print_option(const struct option *o)
{
    char left[60];

    snprintf(left, sizeof left, "  -%s%s%s%s%s", o->alias != NULL ? o->alias : "", o->alias != NULL ? ", -" : "",
             o->name, o->argument != NULL ? " " : "", o->argument != NULL ? o->argument : "");
    printf("%-28s %s", left, o->text);
    if (o->kind == KIND_SIZE && o->default_value % GIB == 0)
        printf(" (%llu GiB)", (unsigned long long)(o->default_value / GIB));
    else if (o->kind == KIND_SIZE)
        printf(" (%llu MiB)", (unsigned long long)(o->default_value / MIB));
    else if (o->default_value != 0)
        printf(" (%llu)", (unsigned long long)o->default_value);
    else if (o->default_text != NULL)
        printf(" (%s)", o->default_text);
    printf("\n");
}

void options_help(const struct options *o)
{
    printf("%s\nOptions, with one or two dashes, -x VALUE or -x=VALUE; each also as environment variable %s:\n\n",
           abouts[o->profile],
           o->profile == PROFILE_BALSA ? "(http-server-port as\nHTTP_SERVER_PORT, those from -admin on as RAFTD_ADMIN)"
                                       : "RAFTD_NAME\n(RAFTD_MAX_DB_SIZE for -max-db-size)");
    for (const struct option *each = NULL; (each = option_next(o->profile, each)) != NULL;)
        print_option(each);
    printf("\nExit status: 0 stopped by a signal or removed from the cluster, 1 error, 64 wrong usage.\nMore: "
           "raftd(8), raftd-operations(7) for a cluster on several machines, raftd-http(7) for all "
           "requests, and\nraftd-profiles(7) for the other profiles.\n");
}

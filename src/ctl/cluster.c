/* The verbs status and members. */
#include "ctl/ctl.h"

static json_t *ask_member(const json_t *m, const char *path, uint64_t limit_ms)
{
    const struct request r = {.limit_ms = limit_ms};

    answer.status = NOT_SENT;
    if (json_string_length(json_object_get(m, "client")) == 0) /* it has not joined yet */
        return NULL;
    return ask_at(&r, number_of(m, "tls"), text_of(m, "client"), path) == 200 ? parse(&body) : NULL;
}

static int name_width = 6, address_width = 7;

/* Adds "status" or "error" to each member. Returns the leader, or else any member that answers. */
static json_t *survey(const json_t *cluster)
{
    json_t *m, *witness = NULL;

    for (size_t i = 0; (m = json_array_get(json_object_get(cluster, "members"), i)); i++) {
        json_t *s = ask_member(m, "/status", PROBE_MS);
        const char *error = answer.status == UNFIT || answer.status >= 400 ? answer.why.text : "no answer";

        json_object_set_new(m, s ? "status" : "error", s ? s : json_string(error));
        if (s && (!witness || strcmp(text_of(s, "role"), "leader") == 0))
            witness = m;
        name_width = MAX(name_width, (int)strlen(text_of(m, "name")));
        address_width = MAX(address_width, (int)strlen(text_of(m, "client")));
    }
    return witness;
}

static void print_member(const json_t *m, bool led)
{
    const json_t *s = json_object_get(m, "status");
    long unheard = number_of(m, "unheard_ms"), ms = unheard + number_of(m, "last_contact_ms");
    long silent = ms / 1000, kib = number_of(s, "store_used") >> 10;

    printf("%-*s  %-12s  ", name_width, text_of(m, "name"), text_of(s, "role"));
    printf("%-*s  %-7s", address_width, text_of(m, "client"), text_of(s, "version"));
    printf(s ? " %5ld %10ld" : "     -          -", number_of(s, "term"), number_of(s, "applied"));
    printf(led && number_of(m, "match") ? " %7ld" : "       -", number_of(m, "lag"));
    printf(s ? " %8ld" : "        -", number_of(s, "keys"));
    printf(s ? " %5ld %s" : "         -", kib > 9999 ? kib >> 10 : kib, kib > 9999 ? "MiB" : "KiB");
    if (ms > 0 && !number_of(m, "active"))
        printf("  no answer for %s%ld %s\n", unheard ? "at least " : "", silent < 120 ? silent : silent / 60,
               silent < 120 ? "s" : "min");
    else if (!s && json_is_null(json_object_get(m, "last_contact_ms")))
        puts("  no answer since the election");
    else
        printf(number_of(s, "ready") ? "\n" : "  %s\n", s ? text_of(s, "reason") : text_of(m, "error"));
}

/* Puts the last line of the status into `buffer`, and sets the exit status. */
static void judge(const json_t *witness, bool led, int can_lose, const char *missing)
{
    const char *reason = text_of(json_object_get(witness, "status"), "reason"), *since = NULL;

    if (led && can_lose >= 0 && !strstr(reason, "no space")) {
        bytes_printf(&buffer, "can lose %d more member%s", can_lose, can_lose == 1 ? "" : "s");
        if (missing)
            bytes_printf(&buffer, "; start %s, or if it is lost: raftctl members replace %s HOST:PORT", missing,
                         missing);
        return;
    }
    /* Without a leader only the refusal of a read tells since when the others are silent. */
    if (!led && witness && !ask_member(witness, "/db/%00", ANSWER_MS) && answer.status == 503)
        since = strchr(answer.why.text, ';');
    reason = can_lose < 0 ? "no majority answers" : led ? reason : "no leader answers";
    bytes_printf(&buffer, "nothing can be written: %s%s; %s", reason, since ? since : "",
                 can_lose < 0 ? "start those that are down, or if they are lost: raftd recover"
                              : "see journalctl -u raftd");
    exit_status = NOT_APPLIED;
}

void run_status(void)
{
    require(ask(&(struct request){0}, "/cluster"));
    json_auto_t *first = parse(&body), *view = NULL; /* the leader's, which alone is current */
    const json_t *m, *witness = survey(first);
    const char *missing = NULL;
    int voters = 0, active = 0;

    if (strcmp(text_of(json_object_get(witness, "status"), "role"), "leader") == 0)
        survey(view = ask_member(witness, "/cluster", PROBE_MS));
    /* Through a tunnel or proxy the members' own addresses may be out of reach. */
    for (size_t i = 0; !view && (m = json_array_get(json_object_get(first, "members"), i)); i++)
        if (number_of(m, "id") == number_of(first, "leader_id") && number_of(m, "active"))
            view = json_incref(first);
    json_t *members = json_object_get(view ? view : first, "members");
    if (!given[JSON])
        printf("%-*s  ROLE          %-*s  VERSION  TERM    APPLIED  BEHIND     KEYS     STORE  NOTE\n", name_width,
               "MEMBER", address_width, "ADDRESS");
    for (size_t i = 0; (m = json_array_get(members, i)); i++) {
        bool votes = number_of(m, "voter"), responds = view ? number_of(m, "active") : !json_object_get(m, "error");

        voters += votes;
        active += votes && responds;
        missing = votes && !responds ? text_of(m, "name") : missing;
        if (!given[JSON])
            print_member(m, view != NULL);
    }
    int can_lose = active - voters / 2 - 1;
    if (!view && number_of(first, "leader_id") != 0) {
        bytes_append_text(&buffer, "nothing can be written from here: there is a leader, but it does not answer at its "
                                   "address; try again, or from a member's machine");
        exit_status = NOT_APPLIED;
    } else {
        judge(witness, view != NULL, can_lose, missing);
    }
    json_auto_t *all = json_pack("{s:b, s:i, s:s%, s:O}", "writable", exit_status == DONE, "can_lose", can_lose,
                                 "message", buffer.data, buffer.size, "members", members);
    if (given[JSON])
        json_dumpf(all, stdout, JSON_COMPACT);
    puts(given[JSON] ? "" : text_of(all, "message"));
}

void list_members(void)
{
    require(ask(&(struct request){0}, "/cluster/members"));
    json_auto_t *list = parse(&body);
    const json_t *m;

    for (size_t i = 0; (m = json_array_get(json_object_get(list, "members"), i)); i++)
        bytes_printf(&buffer, "%s\t%s\t%s\t%s\n", text_of(m, "name"), text_of(m, "role"), text_of(m, "client"),
                     text_of(m, "peer"));
    print(given[JSON] ? &body : &buffer);
}

/* The name or address is the value of `field`; without one it ends the path. */
static const struct reconfig {
    const char *name, *method, *path, *field, *role;
} changes[] = {{"add", "POST", "members", "client", NULL},
               {"replace", "POST", "members", "replaces", NULL},
               {"promote", "PUT", "members/", NULL, "voter"},
               {"demote", "PUT", "members/", NULL, "learner"},
               {"remove", "DELETE", "members/", NULL, NULL},
               {"lead", "POST", "leader", "name", NULL},
               {0}};

void change_members(void)
{
    const struct reconfig *c = changes;
    char text[1000], reply[8];

    while (c->name && strcmp(c->name, words[1]) != 0)
        c++;
    if (!c->name || !*words[2] || (words[3] != NULL) != (strcmp(c->name, "replace") == 0))
        errx(USAGE, "members %s: unknown change, or wrong operands: try -help", words[1]);
    json_auto_t *fields =
        json_pack("{s:s*, s:s*}", c->field ? c->field : "role", c->field ? words[2] : c->role, "client", words[3]);
    struct request r = {.method = c->method, .body = view_of(text, json_dumpb(fields, text, sizeof text, 0))};
    const char *name = c->field ? "" : in_url(words[2]);
    bool has_dry_run = strcmp(c->name, "lead") != 0;

    if (r.body.size == 0 || r.body.size > sizeof text)
        errx(USAGE, "the name or address is invalid");
    if (has_dry_run) {
        require(ask(&r, "/cluster/%s%s?dry-run&force=%d", c->path, name, !!given[FORCE]));
        json_auto_t *outlook = parse(&body);
        bytes_printf(&buffer, "%s\n", text_of(outlook, "message"));
        print(given[JSON] ? &body : &buffer);
    }
    if (!given[YES] && (!isatty(STDIN_FILENO) || fprintf(stderr, "%s %s? [y/N] ", c->name, words[2]) < 0 ||
                        !fgets(reply, sizeof reply, stdin) || rpmatch(reply) != 1))
        errx(NOT_APPLIED, "nothing was changed: answer y on a terminal, or give -yes");
    r.once = true;
    require(ask(&r, "/cluster/%s%s%s", c->path, name, has_dry_run && given[FORCE] ? "?force" : ""));
}

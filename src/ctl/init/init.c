/* The subcommands init, init add, remove, client and renew: the directories of a secured cluster.
 *
 * Each checks all that it is given, fills a draft, commits it, and prints the steps that remain.
 * None asks a server or looks up a name. */
#include <err.h>
#include <stdlib.h>
#include <string.h>

#include "base/check.h"
#include "base/text.h"
#include "ctl/args/consent.h"
#include "ctl/client/token.h"
#include "ctl/ctl.h"
#include "ctl/init/init_ca.h"
#include "ctl/init/init_draft.h"
#include "ctl/init/init_layout.h"
#include "ctl/init/init_machines.h"
#include "ctl/init/init_setup.h"
#include "ctl/init/init_steps.h"
#include "ctl/init/init_uploads.h"
#include "ctl/init/init_users.h"
#include "ctl/io/exit_status.h"
#include "ctl/limits.h"

/* The files that all machines have in common. */
enum { COMMON_CA, COMMON_SECRET, COMMON_USERS, COMMON_FILES };
static const char *const common_names[COMMON_FILES] = {LAYOUT_CA, LAYOUT_SECRET, LAYOUT_USERS};
struct common {
    struct bytes files[COMMON_FILES];
    struct bytes added_options; /* by the operator, to LAYOUT_OPTIONS */
    struct uploads uploads;
};

/* ---- what the user has typed ---- */

/* Returns the new ones. */
static struct machines take_machines(struct setup *s, const struct arguments *args)
{
    struct machines added = {};

    for (int i = 0; i < args->operand_count; i++) {
        struct view list = view_of_text(args->operands[i]);

        for (struct view word = text_word(&list, SETUP_SEPARATORS); word.size > 0;
             word = text_word(&list, SETUP_SEPARATORS)) {
            const struct machine m = setup_parse_machine("the host", word);

            setup_add_machine(s, "the host", word, &m);
            added.all[added.count++] = m;
        }
    }
    if (added.count == 0)
        errx(EXIT_USAGE, "specify the machines, as in: raftctl init alpha beta gamma");
    return added;
}

/* ---- new directories ---- */

/* It clears `common`. */
static void add_machine_files(struct setup *s, const struct machines *added, struct common *common)
{
    for (const struct machine *m = added->all; m < added->all + added->count; m++) {
        struct bytes *options = setup_add_file(s, m->directory, LAYOUT_OPTIONS);

        layout_write_options(m, &s->machines, options);
        if (s->adds_learners)
            bytes_append_text(options, "RAFTD_LEARNER=1\n");
        if (common->added_options.size > 0) {
            bytes_append_text(options, "# Copied from the other members. These lines override those above.\n");
            bytes_append(options, common->added_options.data, common->added_options.size);
        }
        if (common->uploads.remote != NULL)
            uploads_equip_member(s, &common->uploads, m, options);
        setup_certify_machine(s, m, setup_add_file(s, m->directory, LAYOUT_CERTIFICATE));
        for (int i = 0; i < COMMON_FILES; i++)
            bytes_append(setup_add_file(s, m->directory, common_names[i]), common->files[i].data,
                         common->files[i].size);
    }
    for (int i = 0; i < COMMON_FILES; i++)
        bytes_clear(&common->files[i]);
    bytes_clear(&common->added_options);
    uploads_clear(&common->uploads);
}

/* ---- init ---- */

static void add_top_files(struct setup *s)
{
    struct bytes *aliases = draft_add_file(s->draft, LAYOUT_ALIASES);

    for (unsigned i = 0; i < s->aliases.count; i++)
        bytes_printf(aliases, "%s\n", s->aliases.all[i].host);
    ca_write_key(&s->ca, draft_add_file(s->draft, LAYOUT_CA_KEY));
    bytes_append(draft_add_file(s->draft, LAYOUT_CA), s->trusted.data, s->trusted.size);
    layout_write_servers(&s->machines, draft_add_file(s->draft, LAYOUT_SERVERS));
    /* In a checkout no key gets into a commit. */
    bytes_append_text(draft_add_file(s->draft, ".gitignore"), "*\n");
}

/* The members' secret has the form of a token. */
static struct common new_common(const struct setup *s, const struct token *admin)
{
    struct common common = {.added_options = {.limit = BYTES_NO_LIMIT}};

    for (int i = 0; i < COMMON_FILES; i++)
        bytes_init(&common.files[i], BYTES_NO_LIMIT);
    ca_write_certificate(&s->ca, &common.files[COMMON_CA]);
    bytes_printf(&common.files[COMMON_SECRET], "%s\n", token_new().text);
    bytes_printf(&common.files[COMMON_USERS], "# NAME PERMISSIONS TOKENS: see raftd-security(7).\n%s admin sha256:%s\n",
                 LAYOUT_ADMIN, admin->hash);
    return common;
}

int run_init(struct ctl *ctl)
{
    struct setup *s = setup_new(&ctl->args);
    const struct machines added = take_machines(s, &ctl->args);
    const struct token admin = token_new(); /* for the console, which shows no certificate */

    if (ctl->args.alias != NULL)
        setup_take_aliases(s, "-alias", view_of_text(ctl->args.alias));
    setup_choose_expiry(s, &ctl->args);
    s->draft = draft_new(s->dir);
    ca_create(&s->ca);
    ca_write_certificate(&s->ca, &s->trusted);
    struct common common = new_common(s, &admin);

    add_top_files(s);
    add_machine_files(s, &added, &common);
    setup_add_client_files(s, LAYOUT_ADMIN);
    bytes_append_text(setup_add_file(s, LAYOUT_ADMIN, LAYOUT_TOKEN), admin.text);
    steps_say(&s->steps,
              "Wrote %s, with a directory for each member and one for you.\n"
              "Keep it safe: its " LAYOUT_CA_KEY " signs certificates that the cluster trusts.",
              s->dir);
    steps_start(&s->steps, &added, UPLOADS_NONE);
    return setup_finish(s, &ctl->args);
}

/* ---- init add ---- */

/* Of files that differ nobody can tell which one the cluster has. */
static struct bytes read_common_file(const struct setup *s, const char *name)
{
    const struct path first = path_of(s->machines.all[0].directory, name);
    const enum text_file_rule rule = strcmp(name, LAYOUT_USERS) == 0 ? TEXT_FILE_STRICT : TEXT_FILE_OR_BYTES;
    struct bytes content = {.limit = BYTES_NO_LIMIT};

    draft_read(s->draft, first.text, rule, &content);
    for (unsigned i = 1; i < s->machines.count; i++) {
        const struct path path = path_of(s->machines.all[i].directory, name);
        bytes_auto_t other = {.limit = BYTES_NO_LIMIT};

        draft_read(s->draft, path.text, rule, &other);
        if (!view_equal(bytes_view(&content), bytes_view(&other)))
            errx(EXIT_LOCAL_ERROR, "%s and %s differ in %s: copy the correct file over the other", first.text,
                 path.text, s->dir);
    }
    return content;
}

static struct bytes read_added_options(const struct setup *s, const struct machines *present)
{
    struct bytes buffers[RAFT_MEMBERS_MAX] = {}, added = {.limit = BYTES_NO_LIMIT};
    struct view files[RAFT_MEMBERS_MAX] = {};

    for (unsigned i = 0; i < present->count; i++)
        files[i] = setup_read_text(s, path_of(present->all[i].directory, LAYOUT_OPTIONS).text, &buffers[i]);
    layout_inherit_options(present, files, &added);
    for (unsigned i = 0; i < present->count; i++)
        bytes_clear(&buffers[i]);
    return added;
}

/* After the loss of its data a member founds a cluster if no other one of its list has any. So the
 * list must name the new members, too. */
static void update_options(struct setup *s, const struct arguments *args, const struct machine *m)
{
    const struct path path = path_of(m->directory, LAYOUT_OPTIONS);
    bytes_auto_t buffer = {};
    const struct view old = setup_read_text(s, path.text, &buffer);

    if (!layout_update_options(old, &s->machines, draft_replace_file(s->draft, path.text)))
        consent_object_unless_forced(args, PROBLEM_INCOMPLETE,
                                     "%s/%s has no line that begins with RAFTD_CLUSTER=, so it would keep its old list "
                                     "of members. Restore that line",
                                     s->dir, path.text);
}

/* Writes s->machines into the options of those `present`, and into each list of servers. */
static void update_lists(struct setup *s, const struct arguments *args, const struct machines *present)
{
    struct view clients = bytes_view(&s->clients);

    for (unsigned i = 0; i < present->count; i++)
        update_options(s, args, &present->all[i]);
    layout_write_servers(&s->machines, draft_replace_file(s->draft, LAYOUT_SERVERS));
    for (const char *name = setup_next_client(&clients); name != NULL; name = setup_next_client(&clients))
        layout_write_servers(&s->machines, draft_replace_file(s->draft, path_of(name, LAYOUT_SERVERS).text));
}

int run_init_add(struct ctl *ctl)
{
    struct setup *s = setup_load(&ctl->args);
    struct machines *present = xcalloc(1, sizeof *present);
    struct common common;

    for (int i = 0; i < COMMON_FILES; i++)
        common.files[i] = read_common_file(s, common_names[i]);
    *present = s->machines;
    const struct machines added = take_machines(s, &ctl->args);

    s->adds_learners = ctl->args.learner;
    common.added_options = read_added_options(s, present);
    common.uploads = uploads_load(s);
    const enum upload_kind kind = uploads_kind(&common.uploads);

    update_lists(s, &ctl->args, present);
    for (unsigned i = 0; i < added.count; i++)
        draft_add_directory(s->draft, added.all[i].directory);
    add_machine_files(s, &added, &common);
    steps_say(&s->steps,
              "Wrote a directory for each new member into %s, and updated the member list of the\n"
              "other members: with the old list, a member that loses its data could bootstrap a second cluster.",
              s->dir);
    if (!machines_are_local(present)) {
        steps_update_cluster(&s->steps, present, &s->machines);
        steps_say(&s->steps, "If you have set options on those machines, such as RAFTD_HISTORY_TIME, add them to\n"
                             "the " LAYOUT_OPTIONS " of each new member now.");
    }
    free(present);
    steps_start(&s->steps, &added, kind);
    uploads_update_archiver(s);
    return setup_finish(s, &ctl->args);
}

/* ---- init remove ---- */

/* The directory alone is left if an earlier run has crashed. */
/* A host alone stands for its machine, whatever port that has. */
static struct machine parse_listed_machine(const struct setup *s, struct view word)
{
    const struct machine m = setup_parse_machine("the host", word);
    const struct machine *listed = machines_find(&s->machines, &m);
    struct why why;

    if (listed == NULL || m.address.port == CLIENT_PORT || m.address.port == listed->address.port)
        return m;
    why_printf(&why, "that machine uses port %u", (unsigned)listed->address.port);
    setup_refuse_word("the host", word, &why);
}

static void remove_machine(struct setup *s, struct view word)
{
    const struct machine m = parse_listed_machine(s, word);
    const bool has_directory = draft_finds(s->draft, path_of(m.directory, LAYOUT_OPTIONS).text);
    const bool was_listed = machines_remove(&s->machines, &m) || machines_remove(&s->gone, &m);
    struct why why;

    if (!was_listed && !has_directory) {
        why_printf(&why, "%s/" LAYOUT_SERVERS " lists no such machine", s->dir);
        setup_refuse_word("the host", word, &why);
    }
    if (s->machines.count == 0)
        errx(EXIT_USAGE, "no machine would be left: add another one first, or delete %s", s->dir);
    if (draft_finds(s->draft, m.directory))
        draft_retire_directory(s->draft, m.directory);
    steps_say(&s->steps, "If the cluster still has that member, remove it, and then disable its service:");
    steps_suggest(&s->steps, "members remove %s", m.name);
}

int run_init_remove(struct ctl *ctl)
{
    struct setup *s = setup_load_without_ca(&ctl->args);
    unsigned removed = 0;

    steps_say(&s->steps,
              "Updated the member list in the options of the other members, and in each file " LAYOUT_SERVERS ".\n"
              "The old files and directories are kept in %s/" DRAFT_REPLACED ".",
              s->dir);
    for (int i = 0; i < ctl->args.operand_count; i++) {
        struct view list = view_of_text(ctl->args.operands[i]);

        for (struct view word = text_word(&list, SETUP_SEPARATORS); word.size > 0;
             word = text_word(&list, SETUP_SEPARATORS)) {
            remove_machine(s, word);
            removed++;
        }
    }
    if (removed == 0)
        errx(EXIT_USAGE, "specify the machine, as in: raftctl init remove gamma");
    update_lists(s, &ctl->args, &s->machines);
    steps_say(&s->steps, "If a client uses a copy of its directory, give it the new file " LAYOUT_SERVERS ".");
    if (!machines_are_local(&s->machines))
        steps_update_cluster(&s->steps, &s->machines, &s->machines);
    steps_show_cluster(&s->steps, &s->machines);
    uploads_update_archiver(s);
    return setup_finish(s, &ctl->args);
}

/* ---- init client ---- */

int run_init_client(struct ctl *ctl)
{
    const struct new_user user = {.name = ctl->args.operands[0],
                                  .permissions = ctl->args.operand_count > 1 ? ctl->args.operands[1] : NULL};

    init_users_check(&user);
    struct setup *s = setup_load(&ctl->args);

    for (unsigned i = 0; user.permissions != NULL && i < s->machines.count; i++)
        setup_admit(s, &s->machines.all[i], &user);
    draft_add_directory(s->draft, user.name);
    setup_add_client_files(s, user.name);
    steps_say(&s->steps,
              "Wrote %s/%s: give that directory to the client.\n"
              "It contains the CA in " LAYOUT_CA ", and both certificate and key in " LAYOUT_CERTIFICATE ".",
              s->dir, user.name);
    if (user.permissions == NULL) {
        steps_say(&s->steps, "The users file is unchanged. Unless the user exists, add it:");
        steps_suggest(&s->steps, "user add %s PERMISSIONS", user.name);
    } else {
        steps_say(&s->steps,
                  "If raftctl user list shows %s in the store, the new line in each file " LAYOUT_USERS " disables\n"
                  "that user's token and password. Then delete the line: the certificate works without it.",
                  user.name);
        steps_copy(&s->steps, &s->machines, LAYOUT_USERS);
    }
    return setup_finish(s, &ctl->args);
}

/* ---- init renew ---- */

static bool is_chosen(const struct arguments *args, const char *directory)
{
    for (int i = 0; i < args->operand_count; i++)
        if (strcmp(args->operands[i], directory) == 0)
            return true;
    return args->operand_count == 0;
}

static void check_directory(const struct setup *s, const char *name)
{
    struct why why;

    for (unsigned i = 0; i < s->machines.count; i++)
        if (strcmp(s->machines.all[i].directory, name) == 0)
            return;
    if (setup_is_client(s, name))
        return;
    why_printf(&why, "no machine or client has such a directory in %s", s->dir);
    setup_refuse_word("the name", view_of_text(name), &why);
}

static void renew_machines(struct setup *s, const struct arguments *args)
{
    struct machines renewed = {};

    for (const struct machine *m = s->machines.all; m < s->machines.all + s->machines.count; m++) {
        if (is_chosen(args, m->directory)) {
            setup_certify_machine(s, m, setup_replace_certificate(s, m->directory));
            renewed.all[renewed.count++] = *m;
        }
    }
    if (renewed.count > 0)
        steps_copy(&s->steps, &renewed, LAYOUT_CERTIFICATE);
}

static void renew_clients(struct setup *s, const struct arguments *args)
{
    struct view clients = bytes_view(&s->clients);
    bytes_auto_t renewed = {.limit = BYTES_NO_LIMIT};

    for (const char *name = setup_next_client(&clients); name != NULL; name = setup_next_client(&clients)) {
        if (is_chosen(args, name)) {
            const time_t end = args->operand_count > 0 ? s->end : setup_choose_successor_end(s, args, name);

            ca_certify_client(&s->ca, name, end, setup_replace_certificate(s, name));
            if (uploads_is_archiver(s, name))
                uploads_restart_archiver(s);
            else
                bytes_printf(&renewed, " %s", name);
        }
    }
    if (renewed.size > 0)
        steps_say(&s->steps, "If a client uses a copy of its directory, give it the new " LAYOUT_CERTIFICATE ":%.*s",
                  (int)renewed.size, (const char *)renewed.data);
}

int run_init_renew(struct ctl *ctl)
{
    struct setup *s = setup_load(&ctl->args);

    for (int i = 0; i < ctl->args.operand_count; i++)
        check_directory(s, ctl->args.operands[i]);
    steps_say(&s->steps,
              "Wrote new certificates and keys. The old certificates are valid until they expire,\n"
              "and are kept in %s/" DRAFT_REPLACED ".",
              s->dir);
    renew_machines(s, &ctl->args);
    renew_clients(s, &ctl->args);
    return setup_finish(s, &ctl->args);
}

/* init rotate-ca: replaces the CA in three phases, without a failed request.
 *
 *     trust     every ca.pem gains the new CA
 *     reissue   ca.key becomes the new CA's, and so does every cert.pem
 *     drop      every ca.pem loses the old CA
 *
 * A phase first asks the members whether the previous one has reached them, and verify does that
 * for the last. The files alone show the progress, and a phase changes only those that it has not
 * changed yet, so it can be repeated, also after a crash. */
#include <err.h>
#include <stdcountof.h>
#include <stdlib.h>
#include <string.h>

#include "base/check.h"
#include "ctl/args/consent.h"
#include "ctl/ctl.h"
#include "ctl/init/init_layout.h"
#include "ctl/init/init_probe.h"
#include "ctl/init/init_setup.h"
#include "ctl/init/init_uploads.h"
#include "ctl/io/exit_status.h"

/* The last phase that the files of the top directory show. */
enum progress_of_files { NOT_BEGUN, HAS_TRUSTED, HAS_REISSUED, HAS_DROPPED };

struct rotation {
    struct setup *s;
    const struct arguments *args;
    struct ca old_ca, new_ca; /* empty if the rotation has not begun */
    enum progress_of_files progress;
};

/* ---- the state ---- */

static void load_saved_ca(const struct setup *s, const char *name, struct ca *out)
{
    bytes_auto_t buffer = {};
    const struct view text = setup_read_text(s, name, &buffer);
    struct why why;

    if (ca_load(out, text, text, &why) != 0)
        errx(EXIT_LOCAL_ERROR, "%s/%s: %s; restore that file", s->dir, name, why.text);
}

static void save_ca(struct setup *s, const char *name, const struct ca *a)
{
    bytes_auto_t text = {.limit = BYTES_NO_LIMIT};

    ca_write_certificate(a, &text);
    ca_write_key(a, &text);
    draft_put_file(s->draft, name, bytes_view(&text));
}

static bool is_trusted_in(const struct setup *s, const char *file, const struct ca *a)
{
    bytes_auto_t buffer = {};
    return ca_is_listed(a, setup_read_text(s, file, &buffer));
}

/* Returns whether the file has a CA besides the one that signs. */
static bool has_other_ca(const struct setup *s, const char *file)
{
    static const char mark[] = "-----BEGIN";
    bytes_auto_t buffer = {}, others = {.limit = BYTES_NO_LIMIT};

    ca_unlist(&s->ca, setup_read_text(s, file, &buffer), &others);

    return others.size > 0 && memmem(others.data, others.size, mark, strlen(mark)) != NULL;
}

static bool is_certified_by(const struct setup *s, const char *directory, const struct ca *a)
{
    bytes_auto_t buffer = {};
    return ca_has_signed(a, setup_read_text(s, path_of(directory, LAYOUT_CERTIFICATE).text, &buffer));
}

/* After a crash at the beginning of a rotation, one of the two files is from the previous one. */
static enum progress_of_files load_progress(struct rotation *r)
{
    const struct setup *s = r->s;

    if (!draft_finds(s->draft, LAYOUT_NEW_CA))
        return NOT_BEGUN;
    load_saved_ca(s, LAYOUT_NEW_CA, &r->new_ca);
    if (!draft_finds(s->draft, LAYOUT_OLD_CA)) {
        if (ca_equal(&s->ca, &r->new_ca) && has_other_ca(s, LAYOUT_CA))
            errx(EXIT_LOCAL_ERROR,
                 "%s/" LAYOUT_OLD_CA
                 " is missing, so the old CA would stay trusted: restore it, or remove that CA from every " LAYOUT_CA,
                 s->dir);
        return NOT_BEGUN;
    }
    load_saved_ca(s, LAYOUT_OLD_CA, &r->old_ca);
    if (ca_equal(&r->old_ca, &r->new_ca))
        return NOT_BEGUN;
    if (ca_equal(&s->ca, &r->old_ca))
        return HAS_TRUSTED;
    if (!ca_equal(&s->ca, &r->new_ca))
        return NOT_BEGUN;
    return is_trusted_in(s, LAYOUT_CA, &r->old_ca) ? HAS_REISSUED : HAS_DROPPED;
}

[[noreturn]]
static void demand_phase(int status, const char *phase)
{
    errx(status, "nothing was changed: first run raftctl init rotate-ca %s, and the commands that it prints", phase);
}

/* -force passes over a member that is down, but not over one that would be cut off. */
static void require_of_members(const struct rotation *r, enum probe_goal goal, const char *previous_phase)
{
    const struct probe p = {
        .old_ca = &r->old_ca, .new_ca = &r->new_ca, .goal = goal, .timeout_ms = r->args->timeout_ms};

    switch (probe_members(&p, &r->s->machines)) {
    case PROBE_MET:
        return;
    case PROBE_UNREACHABLE:
        if (goal == PROBE_REFUSES_OLD)
            errx(EXIT_NOT_APPLIED, "the rotation is not verified: repeat this when every member is running");
        if (!consent_is_forced(r->args, PROBLEM_IN_USE))
            errx(EXIT_NOT_APPLIED, "nothing was changed: remove a member that is gone with raftctl members remove and "
                                   "raftctl init remove, or add -force=in-use if it is only down");
        warnx("continuing because of -force");
        return;
    case PROBE_UNMET:
        demand_phase(EXIT_NOT_APPLIED, previous_phase);
    case PROBE_UNLISTED:
        errx(EXIT_NOT_APPLIED, "that member would keep the old CA: remove it with raftctl members remove");
    }
}

/* ---- the files ---- */

static void add_new_ca(struct rotation *r, const char *file)
{
    bytes_auto_t buffer = {};
    const struct view text = setup_read_text(r->s, file, &buffer);

    if (!ca_is_listed(&r->new_ca, text)) {
        struct bytes *out = draft_replace_file(r->s->draft, file);

        bytes_append(out, text.data, text.size);
        if (text.size > 0 && text.data[text.size - 1] != '\n')
            bytes_append_char(out, '\n');
        ca_write_certificate(&r->new_ca, out);
    }
}

static void remove_old_ca(struct rotation *r, const char *file)
{
    bytes_auto_t buffer = {};
    const struct view text = setup_read_text(r->s, file, &buffer);

    if (!ca_is_listed(&r->new_ca, text)) {
        warnx("%s/%s lacks the new CA", r->s->dir, file);
        demand_phase(EXIT_LOCAL_ERROR, "reissue");
    }
    if (ca_is_listed(&r->old_ca, text))
        ca_unlist(&r->old_ca, text, draft_replace_file(r->s->draft, file));
}

static void edit_each_ca_file(struct rotation *r, void (*edit)(struct rotation *r, const char *file))
{
    const struct setup *s = r->s;
    struct view clients = bytes_view(&s->clients);

    edit(r, LAYOUT_CA);
    for (unsigned i = 0; i < s->machines.count; i++)
        edit(r, path_of(s->machines.all[i].directory, LAYOUT_CA).text);
    for (const char *name = setup_next_client(&clients); name != NULL; name = setup_next_client(&clients))
        edit(r, path_of(name, LAYOUT_CA).text);
}

/* Returns the first directory with a certificate of the old CA, or NULL. */
static const char *find_old_certificate(const struct rotation *r)
{
    const struct setup *s = r->s;
    struct view clients = bytes_view(&s->clients);

    for (unsigned i = 0; i < s->machines.count; i++) {
        if (is_certified_by(s, s->machines.all[i].directory, &r->old_ca))
            return s->machines.all[i].directory;
    }
    for (const char *name = setup_next_client(&clients); name != NULL; name = setup_next_client(&clients)) {
        if (is_certified_by(s, name, &r->old_ca))
            return name;
    }
    return NULL;
}

static void replace_old_certificates(struct rotation *r)
{
    struct setup *s = r->s;
    struct view clients = bytes_view(&s->clients);

    setup_choose_expiry(s, r->args);
    for (const struct machine *m = s->machines.all; m < s->machines.all + s->machines.count; m++) {
        if (is_certified_by(s, m->directory, &r->old_ca))
            setup_certify_machine(s, m, setup_replace_certificate(s, m->directory));
    }
    for (const char *name = setup_next_client(&clients); name != NULL; name = setup_next_client(&clients)) {
        if (is_certified_by(s, name, &r->old_ca))
            ca_certify_client(&s->ca, name, setup_choose_successor_end(s, r->args, name),
                              setup_replace_certificate(s, name));
    }
}

/* ---- the steps ---- */

static void tell_to_send(struct rotation *r, const char *file)
{
    struct setup *s = r->s;
    struct view clients = bytes_view(&s->clients);
    bytes_auto_t names = {.limit = BYTES_NO_LIMIT};

    steps_copy(&s->steps, &s->machines, file);
    for (const char *name = setup_next_client(&clients); name != NULL; name = setup_next_client(&clients)) {
        if (uploads_is_archiver(s, name))
            uploads_restart_archiver(s);
        else
            bytes_printf(&names, " %s", name);
    }
    bytes_append_char(&names, '\0');
    steps_say(&s->steps,
              "If a client uses a copy of its directory, give it the new %s. Restart the programs that\n"
              "read that file only once. The clients are:%s",
              file, (const char *)names.data);
}

/* ---- the phases ---- */

static void begin(struct rotation *r)
{
    struct setup *s = r->s;

    for (const struct machine *m = s->machines.all; m < s->machines.all + s->machines.count; m++) {
        if (!is_certified_by(s, m->directory, &s->ca))
            errx(EXIT_LOCAL_ERROR,
                 "%s/%s/" LAYOUT_CERTIFICATE " is not signed by " LAYOUT_CA_KEY
                 ": for a CA of your own, see raftd-security(7), Using your own CA",
                 s->dir, m->directory);
    }
    ca_clear(&r->old_ca);
    ca_clear(&r->new_ca);
    ca_copy(&r->old_ca, &s->ca);
    ca_create(&r->new_ca);
    save_ca(s, LAYOUT_OLD_CA, &r->old_ca);
    save_ca(s, LAYOUT_NEW_CA, &r->new_ca);
}

static void trust(struct rotation *r)
{
    struct steps *steps = &r->s->steps;

    if (r->progress == NOT_BEGUN || r->progress == HAS_DROPPED)
        begin(r);
    edit_each_ca_file(r, add_new_ca);
    steps_say(steps, "Phase 1 of 3: every " LAYOUT_CA " in %s now has both the old and the new CA.", r->s->dir);
    tell_to_send(r, LAYOUT_CA);
    steps_say(steps, "A client without a directory here also needs the new " LAYOUT_CA ". When all have it, run:");
    steps_suggest_init(steps, "rotate-ca reissue");
}

static void reissue(struct rotation *r)
{
    struct setup *s = r->s;

    if (r->progress == NOT_BEGUN)
        demand_phase(EXIT_USAGE, "trust");
    if (r->progress == HAS_TRUSTED) {
        require_of_members(r, PROBE_TRUSTS_NEW, "trust");
        ca_clear(&s->ca);
        ca_copy(&s->ca, &r->new_ca);
        ca_write_key(&s->ca, draft_replace_file(s->draft, LAYOUT_CA_KEY));
    }
    edit_each_ca_file(r, add_new_ca);
    if (find_old_certificate(r) != NULL)
        replace_old_certificates(r);
    steps_say(&s->steps, "Phase 2 of 3: the new CA has signed the certificates in %s.", s->dir);
    tell_to_send(r, LAYOUT_CERTIFICATE);
    steps_say(&s->steps, "A client without a directory here needs a new one from raftctl init client. When all use\n"
                         "their new certificates, run:");
    steps_suggest_init(&s->steps, "rotate-ca drop");
}

static void drop(struct rotation *r)
{
    struct setup *s = r->s;

    if (r->progress == NOT_BEGUN)
        demand_phase(EXIT_USAGE, "trust");
    if (r->progress == HAS_TRUSTED)
        demand_phase(EXIT_USAGE, "reissue");

    const char *outdated = find_old_certificate(r);
    if (outdated != NULL) {
        warnx("%s/%s has a certificate of the old CA", s->dir, outdated);
        demand_phase(EXIT_LOCAL_ERROR, "reissue");
    }
    require_of_members(r, PROBE_PRESENTS_NEW, "reissue");
    edit_each_ca_file(r, remove_old_ca);
    steps_say(&s->steps, "Phase 3 of 3: no " LAYOUT_CA " in %s has the old CA any more.", s->dir);
    tell_to_send(r, LAYOUT_CA);
    steps_say(&s->steps, "Check that the members refuse the old certificates:");
    steps_run_init(&s->steps, "rotate-ca verify");
}

static void verify(struct rotation *r)
{
    static const char *const next[] = {[NOT_BEGUN] = "trust", [HAS_TRUSTED] = "reissue", [HAS_REISSUED] = "drop"};

    if (r->progress != HAS_DROPPED)
        demand_phase(EXIT_USAGE, next[r->progress]);
    require_of_members(r, PROBE_REFUSES_OLD, "drop");
    for (const struct machine *m = r->s->machines.all; m < r->s->machines.all + r->s->machines.count; m++) {
        if (has_other_ca(r->s, path_of(m->directory, LAYOUT_CA).text))
            warnx("%s still trusts the other CAs in its " LAYOUT_CA, m->name);
    }
    steps_say(&r->s->steps,
              "Every member of %s presents a certificate of the new CA, and refuses those of the old one.\n"
              "Update your copies of that directory. Tokens and the cluster secret are unchanged.",
              r->s->dir);
}

static const struct phase {
    const char *name;
    void (*run)(struct rotation *r);
} phases[] = {{"trust", trust}, {"reissue", reissue}, {"drop", drop}, {"verify", verify}};

/* A repetition without a name must not advance, because the clients may not be ready. */
static const struct phase *choose_phase(const struct arguments *args)
{
    if (args->operand_count == 0)
        return &phases[0];
    for (size_t i = 0; i < countof(phases); i++) {
        if (strcmp(args->operands[0], phases[i].name) == 0)
            return &phases[i];
    }
    errx(EXIT_USAGE, "the phases are trust, reissue and drop, in this order, and verify checks the result");
}

int run_init_rotate(struct ctl *ctl)
{
    const struct phase *phase = choose_phase(&ctl->args);
    struct rotation r = {.s = setup_load(&ctl->args), .args = &ctl->args};

    r.s->end = 0;
    r.progress = load_progress(&r);
    phase->run(&r);
    ca_clear(&r.old_ca);
    ca_clear(&r.new_ca);
    return setup_finish(r.s, &ctl->args);
}

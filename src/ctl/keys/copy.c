/* The subcommands cp and mv: the keys of FROM, under their new names, are the wanted keys of TO. */
#include <err.h>

#include "ctl/args/consent.h"
#include "ctl/args/operand.h"
#include "ctl/ctl.h"
#include "ctl/io/exit_status.h"
#include "ctl/io/spool.h"
#include "ctl/key_sets/difference.h"
#include "ctl/key_sets/exclusion.h"
#include "ctl/key_sets/listing.h"

struct copy {
    struct operand from, to;
    struct listing originals;
    struct bytes key; /* of the copy that was returned last */
};

static struct view view_of_operand(const struct operand *operand)
{
    return view_of(operand->decoded, operand->decoded_size);
}

static bool next_copy(void *context, struct record *out)
{
    struct copy *c = context;

    if (!listing_next(&c->originals, out))
        return false;
    bytes_reset(&c->key);
    bytes_append(&c->key, c->to.decoded, c->to.decoded_size);
    bytes_append(&c->key, out->key.data + c->from.decoded_size, out->key.size - c->from.decoded_size);
    if (c->key.size > COMMAND_KEY_MAX)
        errx(EXIT_REFUSED, "nothing was changed: a key would be longer than %d bytes. Use a shorter prefix than %s",
             COMMAND_KEY_MAX, c->to.encoded);
    out->key = bytes_view(&c->key);
    return true;
}

/* ---- one key ---- */

static bool ends_with_slash(const struct operand *key)
{
    return key->decoded[key->decoded_size - 1] == '/';
}

static void check_keys(const struct arguments *args, const struct copy *c)
{
    if (c->to.decoded_size == 0)
        errx(EXIT_USAGE, "the second argument is empty");
    if (view_equal(view_of_operand(&c->from), view_of_operand(&c->to)))
        errx(EXIT_USAGE, "both arguments are the key %s", c->to.encoded);
    if (!ends_with_slash(&c->to) || consent_is_forced(args, PROBLEM_PREFIX))
        return;
    if (ends_with_slash(&c->from))
        errx(EXIT_USAGE, "these look like prefixes: did you mean %s -prefix %s %s? If not, add -force=prefix",
             args->name, c->from.encoded, c->to.encoded);
    errx(EXIT_USAGE, "%s is not a directory: give the full name of the new key, or add -force=prefix", c->to.encoded);
}

static void open_key(struct ctl *ctl, struct copy *c)
{
    c->from = operand_parse(ctl->args.operands[0]);
    c->to = operand_parse(ctl->args.operands[1]);
    check_keys(&ctl->args, c);
    listing_open_key(&c->originals, ctl, &c->from);
    if (c->originals.lines.content.size == 0)
        errx(EXIT_UNMET, "no such key: %s; for all keys with a prefix, use %s -prefix FROM TO", c->from.encoded,
             ctl->args.name);
}

/* ---- a prefix ---- */

static void check_end_of_prefix(const struct arguments *args, const struct operand *prefix)
{
    if (operand_ends_within_word(prefix) && !consent_is_forced(args, PROBLEM_PREFIX))
        errx(EXIT_USAGE, "the prefix %s also includes %sx: did you mean %s/? If not, add -force=prefix",
             prefix->encoded, prefix->encoded, prefix->encoded);
}

/* A key with both prefixes would be an original and a copy at once. */
static void check_overlap(const struct copy *c)
{
    const struct view from = view_of_operand(&c->from), to = view_of_operand(&c->to);

    if (view_starts_with(from, to) || view_starts_with(to, from))
        errx(EXIT_USAGE, "the prefixes %s and %s overlap: go through a third prefix, in two steps", c->from.encoded,
             c->to.encoded);
}

/* A pattern with the prefix would match nothing, and so protect nothing. */
static void check_globs(const char *const *globs, const struct operand *prefix)
{
    for (; *globs != NULL; globs++) {
        const char *path = *globs;

        if (path[0] == '/' && prefix->decoded[0] != '/')
            path++;
        if (view_starts_with(view_of_text(path), view_of_operand(prefix)))
            errx(EXIT_USAGE, "-exclude is relative to the prefix: did you mean the pattern /%s? If not, write ./%s",
                 path + prefix->decoded_size, path);
    }
}

static void open_prefix(struct ctl *ctl, struct copy *c)
{
    if (ctl->args.prefix[0] == '\0') /* it may be a variable that was not set */
        errx(EXIT_USAGE, "the prefix is empty");
    c->from = operand_parse(ctl->args.prefix);
    c->to = operand_parse(ctl->args.operands[0]);
    check_overlap(c);
    exclusion_check(ctl->args.excludes);
    check_globs(ctl->args.excludes, &c->from);
    check_globs(ctl->args.excludes, &c->to);
    check_end_of_prefix(&ctl->args, &c->from);
    check_end_of_prefix(&ctl->args, &c->to);
    listing_open(&c->originals, ctl, &c->from);
    if (c->originals.lines.content.size == 0)
        listing_exit_without_keys(&c->from);
}

/* ---- both ---- */

static int copy_keys(struct ctl *ctl, enum original_fate fate)
{
    const bool is_one_key = ctl->args.prefix == NULL;
    struct copy c = {.key.limit = BYTES_NO_LIMIT};

    spool_avoid_disk();
    if (is_one_key)
        open_key(ctl, &c);
    else
        open_prefix(ctl, &c);
    difference_apply(ctl, &(struct wanted_keys){.prefix = &c.to,
                                                .is_one_key = is_one_key,
                                                .source = c.from.encoded,
                                                .question = fate == ORIGINAL_DELETED ? "Move" : "Copy",
                                                .next = next_copy,
                                                .context = &c,
                                                .originals = &c.from,
                                                .original_fate = fate,
                                                .prunes = ctl->args.prune,
                                                .must_share_a_key = true});
    listing_close(&c.originals);
    bytes_clear(&c.key);
    operand_clear(&c.to);
    operand_clear(&c.from);
    return EXIT_DONE;
}

int run_cp(struct ctl *ctl)
{
    return copy_keys(ctl, ORIGINAL_STAYS);
}

int run_mv(struct ctl *ctl)
{
    return copy_keys(ctl, ORIGINAL_DELETED);
}

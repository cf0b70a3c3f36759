#include "ctl/rebuild/base_file.h"

#include <err.h>
#include <string.h>

#include "base/check.h"
#include "ctl/io/exit_status.h"
#include "wire/dump.h"

static void check_header(struct reader *in, const struct archive_name *name)
{
    const struct dump_header *h = &in->header;

    if (!dump_read_header(in))
        return;

    const bool is_backup = metadata_has_history(&h->metadata) && h->restoring == 0;
    const bool has_revisions = h->metadata.store_revision == name->first && h->position.index == name->last.revision;
    if (!is_backup || !has_revisions || h->cluster != name->cluster)
        (void)reader_fail(in, ERR_CORRUPT, "its header does not match its name");
}

void base_file_open(struct base_file *b, struct catalogue *c, size_t entry)
{
    const struct archive_name *name = &c->entries[entry].name;
    const struct path path = archive_name_path(c->directory, name);

    CHECK(name->kind == ARCHIVE_BASE);
    *b = (struct base_file){.directory = c->directory, .entry = &c->entries[entry], .file = dump_file_new(path.text)};

    const enum err error = dump_file_open(b->file, NULL);
    if (error == ERR_PERMISSION)
        err(EXIT_LOCAL_ERROR, "%s", path.text);
    b->in = dump_file_reader(b->file);
    b->in->err = error;
    check_header(b->in, name);
}

void base_file_advance(struct base_file *b)
{
    b->has_record = reader_next(b->in, &b->record);
}

bool base_file_finish(struct base_file *b)
{
    while (b->in->err == 0 && !b->in->ended)
        base_file_advance(b);
    if (b->in->err != 0)
        return false;
    if (b->in->keys != b->entry->name.count)
        return reader_fail(b->in, ERR_CORRUPT, "its number of keys does not match its name");
    return true;
}

/* The reader's advice is meant for a download, which a file of an archive need not be. */
static int length_without_advice(const char *cause)
{
    const char *advice = strstr(cause, ", so fetch it again");

    return (int)(advice != NULL ? (size_t)(advice - cause) : strlen(cause));
}

void base_file_close(struct base_file *b)
{
    const struct reader *in = b->in;

    if (in->err != 0) {
        const char *cause = in->why.text[0] != '\0' ? in->why.text : err_text(in->err);

        warnx("%s, %.*s", archive_name_path(b->directory, &b->entry->name).text, length_without_advice(cause), cause);
        b->entry->health = FILE_UNUSABLE;
    }
    reader_free(b->in);
    dump_file_free(b->file);
}

bool base_file_check(struct catalogue *c, size_t entry)
{
    struct base_file b;

    base_file_open(&b, c, entry);

    const bool is_intact = base_file_finish(&b);
    base_file_close(&b);
    return is_intact;
}

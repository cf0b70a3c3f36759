#include "store/backup_directory.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/check.h"
#include "base/text.h"
#include "store/disk/dump_file.h"
#include "store/disk/file.h"
#include "store/disk/limits.h"
#include "store/kv/kv_store.h"
#include "store/limits.h"
#include "wire/auth/auth.h"
#include "wire/content.h"
#include "wire/reader.h"

#define MARK_ENDING      ".extra"
#define NUMBER_TEXT_SIZE sizeof "18446744073709551615"
#define SENT_TEXT_SIZE   (4 * NUMBER_TEXT_SIZE + sizeof "destination=elsewhere=written_ms=")

/* ---- names and lists ---- */

enum err backup_directory_check_path(const char *directory, struct why *why)
{
    const char *after_scheme = directory + strcspn(directory, ":/");

    if (strncmp(after_scheme, "://", strlen("://")) != 0)
        return 0;
    return why_set(why, ERR_INVALID, "-backup-dir is a URL: give a local directory, and upload with -backup-command");
}

struct path backup_directory_path(const char *directory, const struct backup_name *name)
{
    return path_add(path_add(directory, "/").text, backup_name_format(name).text);
}

static struct path hidden_path(const struct backup_directory *f, const char *ending)
{
    struct path path;

    snprintf(path.text, sizeof path.text, "%s/.raftd-%" PRIu64 "-%s.%s", f->path, f->cluster, f->member, ending);
    return path;
}

/* The mark is not in the backup's name, because earlier releases would not recognize that name. */
static struct path mark_path(const struct backup_directory *f, const struct backup_name *name)
{
    struct path path;

    snprintf(path.text, sizeof path.text, "%s/.%s" MARK_ENDING, f->path, backup_name_format(name).text);
    return path;
}

static bool exists(const char *path)
{
    struct stat ignored;

    return lstat(path, &ignored) == 0;
}

static bool is_own(const struct backup_directory *f, const struct backup_name *name)
{
    return name->cluster == f->cluster && strcmp(name->member, f->member) == 0;
}

static void append_if_backup(struct bytes *files, DIR *dir, const char *name)
{
    struct backup_file file = {};
    struct stat st;

    if (!backup_name_parse(name, &file.name))
        return;
    if (fstatat(dirfd(dir), name, &st, AT_SYMLINK_NOFOLLOW) != 0 || !S_ISREG(st.st_mode))
        return;
    file.size = (uint64_t)st.st_size;
    bytes_append(files, &file, sizeof file);
}

static int compare_names(const void *a, const void *b)
{
    const struct backup_file *one = a, *other = b;

    if (one->name.time_ms != other->name.time_ms) /* that comes first in a name */
        return one->name.time_ms < other->name.time_ms ? -1 : 1;
    return strcmp(backup_name_format(&one->name).text, backup_name_format(&other->name).text);
}

enum err backup_directory_list(const char *directory, struct backup_files *out, struct why *why)
{
    struct bytes files = {.limit = BYTES_NO_LIMIT};
    DIR *dir = opendir(directory);

    if (dir == NULL && errno != ENOENT)
        return file_failed(why, "read", directory);
    if (dir != NULL) {
        for (const struct dirent *entry = readdir(dir); entry != NULL; entry = readdir(dir))
            append_if_backup(&files, dir, entry->d_name);
        closedir(dir);
    }
    *out = (struct backup_files){.all = (void *)files.data, .count = files.size / sizeof out->all[0]};
    if (out->count > 0) /* qsort must not be given NULL */
        qsort(out->all, out->count, sizeof out->all[0], compare_names);
    return 0;
}

enum err backup_directory_list_own(const struct backup_directory *f, struct backup_files *out, struct why *why)
{
    const enum err err = backup_directory_list(f->path, out, why);
    size_t own = 0;

    if (err != 0)
        return err;
    for (size_t i = 0; i < out->count; i++)
        if (is_own(f, &out->all[i].name))
            out->all[own++] = out->all[i];
    out->count = own;
    for (size_t i = 0; i < own; i++)
        out->all[i].is_extra = exists(mark_path(f, &out->all[i].name).text);
    backup_retention_sort(out);
    return 0;
}

enum err backup_directory_prepare(const struct backup_directory *f, struct why *why)
{
    const struct path draft = hidden_path(f, "draft");
    enum err err = backup_directory_check_path(f->path, why);

    if (err == 0)
        err = dir_make_with_parents(f->path, why);
    return err == 0 ? file_explain(why, file_remove(draft.text), "write to", f->path) : err;
}

/* ---- checking ---- */

struct content {
    struct metadata metadata;
    enum auth_mode auth;
    uint64_t keys;
    uint64_t hash; /* of records and configuration */
};

static enum err read_content(const char *path, const atomic_bool *cancel, struct content *out, struct why *why)
{
    struct dump_file *file = dump_file_new(path);
    enum err err = file_explain(why, dump_file_open(file, NULL), "read", path);
    struct reader *r = dump_file_reader(file);
    struct record record;
    bool has_more = false;

    dump_file_drop_cache(file); /* so that the disk is checked, and not the memory */
    has_more = err == 0 && reader_begin_backup(r);
    while (has_more && !atomic_load(cancel))
        has_more = reader_next(r, &record);
    dump_file_drop_cache(file); /* which the store needs */
    if (has_more)
        err = ERR_STOPPED;
    else if (err == 0 && r->err != 0)
        err = why_set(why, ERR_IO, "%s is corrupt: %s", path, r->why.text);
    if (err == 0)
        *out = (struct content){
            .metadata = r->header.metadata, .auth = dump_auth_mode(&r->header), .keys = r->keys, .hash = r->hash};
    reader_free(r);
    dump_file_free(file);
    return err;
}

bool backup_directory_has_data(const struct backup_directory *f, const struct backup_name *name)
{
    struct content backup;

    if (name->keys > 0)
        return true;
    if (read_content(backup_directory_path(f->path, name).text, f->cancel, &backup, NULL) != 0)
        return false;
    return auth_metadata_is_used(&backup.metadata.auth);
}

static bool has_same_users(const struct auth_metadata *then, const struct auth_metadata *now)
{
    return then->is_on == now->is_on && auth_totals_equal(then->totals, now->totals);
}

bool backup_directory_is_current(const struct backup_directory *f, const struct backup_name *name, struct kv_store *kv,
                                 enum auth_mode auth)
{
    struct kv_position store;
    struct content backup;
    uint64_t hash = 0;

    if (kv_store_position(kv, &store) != 0 || store.metadata.store_revision != name->revision)
        return false;
    if (read_content(backup_directory_path(f->path, name).text, f->cancel, &backup, NULL) != 0)
        return false;
    if (!store.metadata.auth.is_on && auth_mode_needs_credentials(auth) && backup.auth != auth)
        return false;
    if (!has_same_users(&backup.metadata.auth, &store.metadata.auth))
        return false;
    /* Leases, renewals and members change the hash without a revision. */
    if (store.hash - content_metadata_hash(&store.metadata) == backup.hash)
        return true; /* no value is compressed */
    return kv_store_hash_as_backup(kv, f->cancel, &hash) == 0 && hash == backup.hash;
}

/* ---- writing ---- */

/* Subvolumes of Btrfs and datasets of ZFS are devices of their own, but have the same free
 * space. */
static bool share_disk(const char *one, const char *other)
{
    const uint64_t free_one = dir_free(one), free_other = dir_free(other);
    struct stat a, b;

    if (MAX(free_one, free_other) - MIN(free_one, free_other) < DUMP_FILE_RESERVE)
        return true;
    return stat(one, &a) == 0 && stat(other, &b) == 0 && a.st_dev == b.st_dev;
}

/* The bytes that a backup must leave free. */
static uint64_t reserve_for(const struct backup_directory *f, const struct backup_order *order)
{
    const uint64_t used = kv_store_used(order->kv) + kv_store_history_used(order->kv);
    const uint64_t to_grow = MIN(order->to_grow, dir_disk_size(order->datadir) / BACKUP_GROWTH_DISK_PART);

    if (!share_disk(f->path, order->datadir))
        return DUMP_FILE_RESERVE;
    return DUMP_FILE_RESERVE + BACKUP_STORE_COPIES * used + to_grow;
}

static enum err explain_no_space(const struct backup_directory *f, uint64_t reserve, struct why *why)
{
    if (reserve == DUMP_FILE_RESERVE)
        return why_set(why, ERR_NO_SPACE, "there is no space for a backup in %s", f->path);
    return why_set(why, ERR_NO_SPACE,
                   "there is no space for a backup in %s, in addition to the %" PRIu64
                   " MiB that DATADIR needs on that disk",
                   f->path, reserve >> 20);
}

static enum err write_draft(const struct backup_directory *f, const struct backup_order *order, struct dump_file *draft,
                            struct why *why)
{
    const uint64_t reserve = reserve_for(f, order);
    struct dump_id id;
    enum err err = file_explain(why, dump_file_create_new(draft), "write to", f->path);

    if (err != 0)
        return err;
    dump_file_set_reserve(draft, reserve);
    err = kv_store_backup(order->kv, f->cluster, BACKUP_WITH_USERS, order->auth, draft, f->cancel, &id);
    if (err == 0)
        err = dump_file_sync(draft);
    if (err == ERR_NO_SPACE)
        return explain_no_space(f, reserve, why);
    if (err != 0)
        return why_set(why, err, "no backup can be written to %s: %s", f->path, err_text(err));
    return 0;
}

/* A time of the history is by the leader's clock. If this member's is behind, the backup must not
 * claim to be older than a change that it has. */
static struct backup_name name_of(const struct backup_directory *f, const struct backup_order *order,
                                  const struct content *content)
{
    struct backup_name name = {
        .time_ms = roundup(MAX(order->wall_ms, content->metadata.latest_ms), 1000),
        .cluster = f->cluster,
        .serial = order->serial,
        .revision = content->metadata.store_revision,
        .keys = content->keys,
    };

    memcpy(name.member, f->member, sizeof name.member);
    return name;
}

/* The backup is published afterwards, which makes the mark durable too. */
static enum err mark_extra(const struct backup_directory *f, const struct backup_name *name, struct why *why)
{
    const struct path path = mark_path(f, name);
    const int fd = open(path.text, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);

    if (fd < 0)
        return errno == EEXIST ? 0 : file_failed(why, "create", path.text);
    close(fd);
    return 0;
}

enum err backup_directory_add(const struct backup_directory *f, struct backup_order *order, struct backup_name *out,
                              struct why *why)
{
    const struct path path = hidden_path(f, "draft");
    struct dump_file *draft = dump_file_new(path.text);
    struct content content = {};
    struct backup_name name = {};
    struct stat st;
    enum err err = write_draft(f, order, draft, why);

    order->written = stat(path.text, &st) == 0 ? (uint64_t)st.st_size : 0;
    if (err == 0)
        err = read_content(path.text, f->cancel, &content, why);
    if (err == 0)
        name = name_of(f, order, &content);
    if (err == 0 && order->is_extra)
        err = mark_extra(f, &name, why);
    if (err == 0)
        err = file_explain(why, dump_file_publish(draft, backup_directory_path(f->path, &name).text), "rename",
                           path.text);
    dump_file_free(draft);
    if (err == 0)
        *out = name;
    else
        (void)file_remove(path.text); /* else the next attempt does */
    return err;
}

enum err backup_directory_promote(const struct backup_directory *f, struct backup_file *file, struct why *why)
{
    const struct path mark = mark_path(f, &file->name);
    const enum err err = file_explain(why, file_remove(mark.text), "remove", mark.text);

    if (err == 0)
        file->is_extra = false;
    return err;
}

/* ---- removing ---- */

static bool parse_mark(const char *text, struct backup_name *out)
{
    struct backup_file_name backup;
    const char *ending = strrchr(text, '.');

    if (text[0] != '.' || ending == text || strcmp(ending, MARK_ENDING) != 0)
        return false;
    if (text_copy(backup.text, sizeof backup.text, view_of(text + 1, (size_t)(ending - text) - 1)) != 0)
        return false;
    return backup_name_parse(backup.text, out);
}

/* An operator, the command or an earlier release may have removed the backup. */
static void remove_stale_marks(const struct backup_directory *f)
{
    DIR *dir = opendir(f->path);
    struct backup_name name;

    if (dir == NULL)
        return;
    for (const struct dirent *entry = readdir(dir); entry != NULL; entry = readdir(dir))
        if (parse_mark(entry->d_name, &name) && is_own(f, &name) && !exists(backup_directory_path(f->path, &name).text))
            (void)file_remove(mark_path(f, &name).text); /* else the next call does */
    closedir(dir);
}

static enum err remove_expired(const struct backup_directory *f, const enum backup_rank *ranks,
                               struct backup_files *own, struct why *why)
{
    size_t left = 0;
    enum err first_err = 0;

    for (size_t i = 0; i < own->count; i++) {
        if (ranks[i] == BACKUP_EXPIRED) {
            const struct path path = backup_directory_path(f->path, &own->all[i].name);
            const enum err err = file_remove(path.text);

            if (err == 0)
                continue;
            if (first_err == 0)
                first_err = file_explain(why, err, "remove", path.text);
        }
        own->all[left++] = own->all[i];
    }
    own->count = left;
    return first_err;
}

enum err backup_directory_prune(const struct backup_directory *f, const struct backup_retention *rules,
                                struct backup_files *own, struct why *why)
{
    enum backup_rank *ranks = backup_retention_rank(own, rules);
    const enum err err = remove_expired(f, ranks, own, why);

    free(ranks);
    remove_stale_marks(f);
    return err;
}

void backup_directory_drop_repeat(const struct backup_directory *f, const struct backup_retention *rules,
                                  struct kv_store *kv, enum auth_mode auth, struct backup_files *own)
{
    const size_t end = backup_retention_end(own, rules->revision);

    if (end < 3)
        return;

    const struct backup_name *original = &own->all[end - 3].name, *repeat = &own->all[end - 2].name;
    if (!own->all[end - 2].is_extra || backup_retention_pins(rules, repeat))
        return;
    if (!backup_directory_is_current(f, original, kv, auth))
        return;
    if (!backup_directory_is_current(f, repeat, kv, auth))
        return;

    enum backup_rank *ranks = xcalloc(own->count, sizeof *ranks);
    for (size_t i = 0; i < own->count; i++)
        ranks[i] = i == end - 2 ? BACKUP_EXPIRED : BACKUP_PINNED;
    (void)remove_expired(f, ranks, own, NULL); /* else it expires as any other */
    free(ranks);
}

/* Reads the files before `end`, the newest first, and pins the valid ones up to the first that has
 * keys. False: there is no such file. */
static bool pin_newest_valid(const struct backup_directory *f, const struct backup_files *own, size_t end,
                             enum backup_rank *ranks)
{
    for (size_t i = end; i-- > 0;) {
        struct content content = {};

        if (read_content(backup_directory_path(f->path, &own->all[i].name).text, f->cancel, &content, NULL) != 0)
            continue;
        ranks[i] = BACKUP_PINNED;
        if (content.keys > 0)
            return true;
    }
    return false;
}

/* The bytes that must be freed for that backup; UINT64_MAX: unknown. The size is measured, since
 * the store may have grown or shrunk by any amount since the last backup. */
static uint64_t shortfall_of(const struct backup_directory *f, const struct backup_order *order)
{
    struct dump_file *counter = dump_file_new_counter();
    struct dump_id id = {};
    const enum err err =
        kv_store_backup(order->kv, f->cluster, BACKUP_WITH_USERS, order->auth, counter, f->cancel, &id);
    const uint64_t needed = id.size + reserve_for(f, order), available = dir_free(f->path);

    dump_file_free(counter);
    if (err != 0)
        return UINT64_MAX;
    if (available < needed)
        return needed - available;
    /* A quota, or a disk that reports no size. A network file system may have accepted more bytes
     * than it could store, so at most half of the backup is taken to fit. */
    return id.size - MIN(order->written, id.size / 2);
}

/* Lets files expire until they add up to `bytes`. False: all together are too small. */
static bool expire_bytes(const struct backup_files *own, uint64_t bytes, enum backup_rank *ranks)
{
    uint64_t freed = 0;

    for (enum backup_rank rank = BACKUP_EXPIRED; rank < BACKUP_PINNED; rank++) {
        for (size_t i = 0; i < own->count && freed < bytes; i++) {
            if (ranks[i] == rank) {
                ranks[i] = BACKUP_EXPIRED;
                freed += own->all[i].size;
            }
        }
    }
    return freed >= bytes;
}

size_t backup_directory_free_space(const struct backup_directory *f, const struct backup_order *order,
                                   const struct backup_retention *rules, struct backup_files *own)
{
    const size_t count = own->count, end = backup_retention_end(own, rules->revision);
    enum backup_rank *ranks = backup_retention_rank(own, rules);

    for (size_t i = 0; i < count; i++)
        if (order->is_extra && ranks[i] > BACKUP_EXTRA)
            ranks[i] = BACKUP_PINNED;
    if (end < count) /* those above the store's revision do not replace these */
        (void)pin_newest_valid(f, own, end, ranks);
    if (pin_newest_valid(f, own, count, ranks) && expire_bytes(own, shortfall_of(f, order), ranks))
        (void)remove_expired(f, ranks, own, NULL); /* the caller reports the lack of space */
    free(ranks);
    return count - own->count;
}

/* ---- the progress of -backup-command ---- */

/* Takes the next word of *rest, which should be `label` and a number. 0: it is anything else. */
static uint64_t take_number(struct view *rest, const char *label, uint64_t max)
{
    struct view word = text_word(rest, " \n");
    uint64_t number = 0;

    if (!text_skip(&word, label))
        return 0;
    return text_digits(word, max, &number) == 0 ? number : 0;
}

struct backup_sent backup_directory_sent(const struct backup_directory *f)
{
    char text[SENT_TEXT_SIZE] = "";
    struct backup_sent sent;

    (void)file_load(hidden_path(f, "sent").text, text, sizeof text - 1);
    struct view rest = view_of_text(text);
    sent.serial = take_number(&rest, "", INT64_MAX - 1);
    sent.destination = take_number(&rest, "destination=", UINT64_MAX);
    sent.elsewhere = take_number(&rest, "elsewhere=", INT64_MAX - 1);
    sent.written_ms = take_number(&rest, "written_ms=", INT64_MAX);
    return sent;
}

/* By way of the draft, since a file that is overwritten may be a link that leads elsewhere. */
enum err backup_directory_record_sent(const struct backup_directory *f, const struct backup_sent *sent, struct why *why)
{
    const struct path path = hidden_path(f, "sent"), fresh = hidden_path(f, "draft");
    struct dump_file *draft = dump_file_new(fresh.text);
    char text[SENT_TEXT_SIZE];
    enum err err = dump_file_create_new(draft);

    snprintf(text, sizeof text, "%" PRIu64 "\ndestination=%" PRIu64 " elsewhere=%" PRIu64 " written_ms=%" PRIu64 "\n",
             sent->serial, sent->destination, sent->elsewhere, sent->written_ms);
    dump_file_set_reserve(draft, 0);
    if (err == 0)
        err = dump_file_write(draft, 0, view_of_text(text));
    if (err == 0)
        err = dump_file_publish(draft, path.text);
    err = file_explain(why, err, "write", path.text);
    dump_file_free(draft);
    (void)file_remove(fresh.text);
    return err;
}

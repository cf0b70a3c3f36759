#include "store/lmdb/library.h"

#include <stdcountof.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include "store/disk/file.h"
#include "store/lmdb/env.h"
#include "store/lmdb/env_private.h"
#include "store/lmdb/limits.h"

#define LMDB_MAGIC 0xBEEFC0DEu

/* ---- release lines ---- */

/* A file begins with a page header, the magic number and the data version. */
static const struct line {
    const char *name;
    uint32_t page_header, data_version;
} lines[] = {{"0.9", LMDB_0_9_PAGE_HEADER, 1}, {"1.0", LMDB_1_0_PAGE_HEADER, 3}};

static const struct line *own_line(void)
{
    int major = 0;

    mdb_version(&major, NULL, NULL);
    return &lines[major == 0 ? 0 : 1];
}

uint64_t library_page_header(void)
{
    return own_line()->page_header;
}

static bool has_written(const struct line *line, const char *path)
{
    const uint32_t mark[] = {LMDB_MAGIC, line->data_version};
    uint8_t start[LMDB_1_0_PAGE_HEADER + sizeof mark];

    if (file_load(path_add(path, ENV_DATA).text, start, sizeof start) != (int)sizeof start)
        return false;
    return memcmp(start + line->page_header, mark, sizeof mark) == 0;
}

enum err library_check_file(const char *path, struct why *why)
{
    for (const struct line *line = lines; line < lines + countof(lines); line++) {
        if (line != own_line() && has_written(line, path))
            return why_set(why, ERR_FORMAT,
                           "%s was written with LMDB %s, but this raftd uses LMDB %s, which cannot read it: use a "
                           "raftd built with LMDB %s, or migrate by replacing the member or restoring a backup; see "
                           "raftd-upgrading(7), CHANGING THE LMDB VERSION",
                           path, line->name, own_line()->name, line->name);
    }
    return 0;
}

/* ---- the probe. Its steps return LMDB's code, or UNEXPECTED ---- */

#define UNEXPECTED   MDB_INCOMPATIBLE
#define PROBE_TABLE  "probe"
#define PROBE_VALUES 4u /* of two pages each */
#define PROBE_MAP    (2u << 20)

struct probe {
    int fd;
    MDB_env *mdb;
    MDB_txn *txn;
    size_t page_size;
};

static int open_probe(struct probe *p)
{
    char path[sizeof "/proc/self/fd/-2147483648"];
    MDB_stat st = {};
    int rc = mdb_env_create(&p->mdb);

    snprintf(path, sizeof path, "/proc/self/fd/%d", p->fd);
    if (rc == 0)
        rc = mdb_env_set_mapsize(p->mdb, PROBE_MAP);
    if (rc == 0)
        rc = mdb_env_set_maxdbs(p->mdb, 1);
    if (rc == 0)
        rc = mdb_env_open(p->mdb, path, MDB_NOSUBDIR | MDB_NOLOCK | MDB_NOSYNC | MDB_NOTLS, 0600);
    if (rc == 0)
        rc = mdb_env_stat(p->mdb, &st);
    p->page_size = st.ms_psize;
    return rc == 0 ? mdb_txn_begin(p->mdb, NULL, 0, &p->txn) : rc;
}

static int check_key_size(struct probe *p)
{
    return mdb_env_get_maxkeysize(p->mdb) >= (int)ENV_KEY_MAX ? 0 : UNEXPECTED;
}

static int check_handles(struct probe *p)
{
    MDB_dbi unnamed = 0, first = 0;
    int rc = mdb_dbi_open(p->txn, NULL, 0, &unnamed);

    if (rc == 0)
        rc = mdb_dbi_open(p->txn, PROBE_TABLE, MDB_CREATE, &first);
    if (rc != 0)
        return rc;
    return unnamed == META_DBI && first == FIRST_DBI ? 0 : UNEXPECTED;
}

static int check_page_header(struct probe *p)
{
    MDB_stat st;
    int rc = 0;

    for (unsigned i = 0; rc == 0 && i < PROBE_VALUES; i++) {
        MDB_val value = {.mv_size = 2 * p->page_size - library_page_header()};

        rc = mdb_put(p->txn, FIRST_DBI, &(MDB_val){sizeof i, &i}, &value, MDB_RESERVE);
        if (rc == 0)
            memset(value.mv_data, 0, value.mv_size);
    }
    if (rc == 0)
        rc = mdb_stat(p->txn, FIRST_DBI, &st);
    if (rc != 0)
        return rc;
    return st.ms_overflow_pages == 2 * (size_t)PROBE_VALUES ? 0 : UNEXPECTED;
}

static int check_spill(struct probe *p)
{
    struct stat st;
    const int rc = env_spill_beyond(p->txn, PROBE_TABLE, 0);

    if (rc != 0)
        return rc;
    return fstat(p->fd, &st) == 0 && (size_t)st.st_size > 2 * p->page_size * PROBE_VALUES ? 0 : UNEXPECTED;
}

static int commit_and_begin(struct probe *p, unsigned flags)
{
    int rc = 0;

    env_spill_end(p->txn);
    rc = mdb_txn_commit(p->txn);
    p->txn = NULL;
    return rc == 0 ? mdb_txn_begin(p->mdb, NULL, flags, &p->txn) : rc;
}

/* A count, and then that many page numbers in descending order. */
static bool is_page_list(const struct probe *p, MDB_val record)
{
    size_t numbers[8 * PROBE_VALUES] = {};
    size_t above = PROBE_MAP / p->page_size;

    if (record.mv_size > sizeof numbers)
        return false;
    memcpy(numbers, record.mv_data, record.mv_size);
    if (numbers[0] < 2 * (size_t)PROBE_VALUES || numbers[0] >= record.mv_size / sizeof numbers[0])
        return false;
    for (size_t i = 1; i <= numbers[0]; i++) {
        if (numbers[i] >= above)
            return false;
        above = numbers[i];
    }
    return true;
}

/* env_space.c punches holes where this list has pages, so to misread it would destroy data. */
static int check_free_list(struct probe *p)
{
    MDB_cursor *c = NULL;
    MDB_val key, record;
    size_t id = 0;
    int rc = commit_and_begin(p, 0);

    if (rc == 0)
        rc = mdb_drop(p->txn, FIRST_DBI, 0);
    if (rc == 0)
        rc = commit_and_begin(p, MDB_RDONLY);
    if (rc != 0)
        return rc;
    if (mdb_cursor_open(p->txn, FREE_DBI, &c) != 0)
        return UNEXPECTED;
    rc = mdb_cursor_get(c, &key, &record, MDB_LAST);
    mdb_cursor_close(c);
    id = mdb_txn_id(p->txn);
    if (rc != 0 || !view_equal(view_of(key.mv_data, key.mv_size), view_of(&id, sizeof id)))
        return UNEXPECTED;
    return is_page_list(p, record) ? 0 : UNEXPECTED;
}

static const struct step {
    int (*run)(struct probe *p);
    const char *fault;
} steps[] = {
    {open_probe, "it cannot create an environment"},
    {check_key_size, "its maximum key size is too small"},
    {check_handles, "it does not number tables in the order in which they are opened"},
    {check_page_header, "its page header has an unknown size"},
    {check_spill, "it does not spill dirty pages on request"},
    {check_free_list, "its list of free pages has an unknown format"},
};

enum err library_check(struct why *why)
{
    struct probe p = {.fd = memfd_create("lmdb-probe", MFD_CLOEXEC)};
    const char *fault = NULL;
    int rc = 0;

    if (p.fd < 0)
        return 0;
    for (size_t i = 0; rc == 0 && i < countof(steps); i++) {
        rc = steps[i].run(&p);
        fault = steps[i].fault;
    }
    if (p.txn != NULL)
        env_spill_end(p.txn);
    mdb_txn_abort(p.txn);
    mdb_env_close(p.mdb);
    close(p.fd);
    if (rc >= 0) /* an errno says nothing about the library */
        return 0;
    return why_set(why, ERR_INTERNAL, "cannot use the library \"%s\": %s; install LMDB 0.9 or 1.0 with default options",
                   mdb_version(NULL, NULL, NULL), fault);
}

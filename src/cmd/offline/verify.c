/* raftd verify: checks the checksums and the order of everything in a backup, in a directory of
 * them, in a snapshot of etcd, or in a DATADIR that no server uses. Changes nothing. */

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/err.h"
#include "base/text.h"
#include "cmd/as_etcd/as_etcd.h"
#include "cmd/offline/etcd_file.h"
#include "cmd/offline/progress.h"
#include "cmd/subcommand.h"
#include "store/backup_directory.h"
#include "store/datadir.h"
#include "store/disk/dump_file.h"
#include "store/disk/file.h"
#include "store/verify.h"
#include "wire/reader.h"

static void print_fault(void *context, const char *fault)
{
    const char *const *part = context;

    printf("%s: %s\n", *part, fault);
    fflush(stdout);
}

static void print_users(const char *name, const struct auth_metadata *auth, const struct auth_census *census)
{
    if (auth_metadata_is_used(auth))
        printf("%s: it has %s%s\n", name, auth_summarise(census, auth->is_on).text,
               auth->is_on ? "" : " unless raftd has -users or -tls-client-ca");
}

/* ---- backups ---- */

/* Whether all records after the header are valid. */
static bool read_to_end(struct reader *r)
{
    struct record record;

    while (r->err == 0 && !r->ended)
        (void)reader_next(r, &record);
    return r->err == 0;
}

static void print_backup(const char *name, const char *kind, const struct reader *r)
{
    printf("%s: a whole %s of cluster %" PRIu64 ": %" PRIu64 " key%s as of entry %" PRIu64 " of term %" PRIu64 "\n",
           name, kind, r->header.cluster, r->keys, text_plural(r->keys), r->header.position.index,
           r->header.position.term);
    print_users(name, &r->header.metadata.auth, &r->census);
}

static bool verify_snapshot_of_etcd(const char *name, FILE *file, struct reader *peeked)
{
    const struct path scratch = path_add(dir_temporary(), "/raftd-verify");
    struct etcd_file *f = etcd_file_open(
        &(struct etcd_file_source){.name = name, .stream = file, .peeked = peeked, .scratch = scratch.text});
    const bool whole = read_to_end(etcd_file_reader(f));
    const struct import_info *facts = etcd_file_finish(f);

    if (whole && facts->extra == IMPORT_EXTRA_USED) {
        print_backup(name, "backup in etcd's format", etcd_file_reader(f));
        etcd_file_print_warnings(facts);
    } else if (whole) {
        printf("%s: a whole snapshot of etcd: %" PRIu64 " key%s and %" PRIu64 " lease%s as of revision %" PRIu64 "\n",
               name, facts->keys, text_plural(facts->keys), facts->leases, text_plural(facts->leases), facts->revision);
        etcd_file_print_notes(facts);
    } else {
        print_fault(&name, etcd_file_reader(f)->why.text);
    }
    etcd_file_close(f);
    return whole;
}

static bool verify_own_backup(const char *name, struct reader *r)
{
    struct progress_line progress = {};

    progress_line_follow(&progress, "verifying the backup", r);
    const bool whole = reader_begin_backup(r) && read_to_end(r);
    r->on_receive = NULL;
    progress_line_erase(&progress);
    if (whole)
        print_backup(name, r->in_lines ? "backup" : "dump", r);
    else
        print_fault(&name, r->why.text);
    return whole;
}

/* Whether the backup is complete and valid. */
static bool verify_backup(const char *name, FILE *file)
{
    struct reader *r = dump_stream_reader(file);
    const bool whole = reader_has_bbolt(r) ? verify_snapshot_of_etcd(name, file, r) : verify_own_backup(name, r);

    reader_free(r);
    return whole;
}

static bool verify_file(const char *path)
{
    FILE *file = fopen(path, "re");
    bool whole;

    if (file == NULL) {
        fprintf(stderr, "raftd: cannot read %s: %s\n", path, strerror(errno));
        return false;
    }
    whole = verify_backup(path, file);
    fclose(file);
    return whole;
}

/* ---- a directory of scheduled backups ---- */

static bool has_backups(const char *path)
{
    struct backup_files files = {};

    if (access(path_add(path, "/raftd").text, F_OK) == 0) /* it is a DATADIR */
        return false;
    (void)backup_directory_list(path, &files, NULL);
    free(files.all);
    return files.count > 0;
}

static bool verify_directory(const char *path)
{
    struct backup_files files = {};
    bool are_whole = backup_directory_list(path, &files, NULL) == 0;

    for (size_t i = 0; i < files.count; i++)
        if (!verify_file(backup_directory_path(path, &files.all[i].name).text))
            are_whole = false;
    free(files.all);
    return are_whole;
}

/* ---- a data directory ---- */

/* Results of the child processes, in shared memory. */
struct findings {
    struct verify_store store;
    struct verify_log log;
    unsigned faults;
};

/* The log or the store, while it is being verified. */
struct part {
    const char *name;
    struct progress_line progress;
};

static void print_fault_of_part(void *part, const char *fault)
{
    struct part *p = part;

    progress_line_erase(&p->progress);
    print_fault(&p->name, fault);
}

static void show_progress(void *part, const char *step, uint64_t done, uint64_t total)
{
    struct part *p = part;

    progress_line_count(&p->progress, step, done, total);
}

/* Checks log or store in a child process, because a corrupt page of LMDB may crash it. */
static void verify_in_child(const struct datadir *d, enum datadir_path which, struct findings *f)
{
    struct part part = {.name = which == DATADIR_LOG ? "log" : "kv"};
    struct verify v = {.on_error = print_fault_of_part, .on_progress = show_progress, .context = &part};
    int status = 0;
    pid_t pid = 0;

    fflush(stdout);
    pid = fork();
    if (pid == 0) {
        if (which == DATADIR_LOG)
            verify_log(datadir_path(d, which), &f->store, &v, &f->log);
        else
            verify_store(datadir_path(d, which), &v, &f->store);
        progress_line_erase(&part.progress);
        f->faults += v.errors;
        fflush(stdout);
        _exit(0);
    }
    if (pid < 0 || waitpid(pid, &status, 0) != pid)
        verify_error(&v, "no process can be started for the check: %s", strerror(errno));
    else if (WIFSIGNALED(status))
        verify_error(&v, "reading it crashed with signal %d (%s): a page is corrupt, or its file was truncated",
                     WTERMSIG(status), strsignal(WTERMSIG(status)));
    else if (WEXITSTATUS(status) != 0) /* a sanitizer, for example */
        verify_error(&v, "reading it fails: a page is corrupt");
    f->faults += v.errors;
}

static void summarize(const char *path, const struct identity *i, const struct findings *f)
{
    printf("%s: sound: member %s of cluster %" PRIu64 ", term %" PRIu64 ", ", path, i->name, i->cluster,
           f->log.hard.term);
    if (f->log.last > f->log.base.index)
        printf("entries %" PRIu64 " to %" PRIu64 ", ", f->log.base.index + 1, f->log.last);
    else
        printf("no entries after %" PRIu64 ", ", f->log.base.index);
    printf("%" PRIu64 " key%s as of entry %" PRIu64 ", hash %016" PRIx64 "\n", f->store.keys,
           text_plural(f->store.keys), f->store.applied.index, f->store.hash);
    if (f->log.applied > f->store.applied.index)
        printf("%s: the entries up to %" PRIu64 " are committed too, and a start applies them\n", path, f->log.applied);
    print_users(path, &f->store.auth, &f->store.census);
}

static bool is_there(const struct datadir *d, enum datadir_path which)
{
    return access(datadir_path(d, which), F_OK) == 0;
}

static bool verify_parts(const char *path, const struct datadir *d, struct findings *f)
{
    const struct identity *i = datadir_identity(d);

    if (i->joined != 0 && (i->cluster == 0 || i->id == 0 || i->name[0] == '\0')) {
        print_fault(&path, "its identity file describes a member, but lacks the cluster, id or name");
        f->faults++;
    }
    if (is_there(d, DATADIR_KV)) /* a member that was killed in its first start has none yet */
        verify_in_child(d, DATADIR_KV, f);
    if (i->joined != 0 || is_there(d, DATADIR_LOG))
        verify_in_child(d, DATADIR_LOG, f);
    if (is_there(d, DATADIR_DUMP) && !verify_file(datadir_path(d, DATADIR_DUMP)))
        f->faults++;
    if (f->faults == 0)
        summarize(path, i, f);
    return f->faults == 0;
}

static bool verify_datadir(const char *path)
{
    struct findings *f = mmap(NULL, sizeof *f, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    struct datadir *d = NULL;
    struct why why = {};
    bool sound = false;
    enum err err;

    if (f == MAP_FAILED) {
        fprintf(stderr, "raftd: out of memory\n");
        return false;
    }
    err = datadir_open_read_only(path, &d, &why);
    if (err == 0)
        sound = verify_parts(path, d, f);
    else if (err == ERR_CORRUPT || err == ERR_FORMAT) /* a finding: the identity is corrupt */
        printf("%s\n", why.text);
    else
        fprintf(stderr, "raftd: %s\n", why.text);
    datadir_close(d);
    munmap(f, sizeof *f);
    return sound;
}

/* ---- the command ---- */

int verify_main(int argc, char **argv)
{
    const struct subcommand command = {
        .name = "verify",
        .usage = "[options] DATADIR|FILE",
        .about = "Verifies checksums and ordering in the DATADIR of a stopped server, in a backup\n"
                 "or etcd snapshot (- for standard input), or in each backup in a -backup-dir,\n"
                 "and prints a line for each error. Changes nothing.",
        .operands = {"DATADIR or FILE"},
    };
    const char *path = NULL;
    int status = subcommand_parse(&command, argc, argv, &path);
    struct path found;
    struct stat st;
    bool sound;

    if (status != SUBCOMMAND_RUNS)
        return status;
    found = as_etcd_find_datadir(path);
    path = found.text;
    if (strcmp(path, "-") == 0)
        sound = verify_backup("standard input", stdin);
    else if (etcd_file_refuse_directory(path))
        sound = false;
    else if (has_backups(path))
        sound = verify_directory(path);
    else if (stat(path, &st) == 0 && S_ISDIR(st.st_mode))
        sound = verify_datadir(path);
    else
        sound = verify_file(path);
    return sound ? EXIT_SUCCESS : EXIT_FAILURE;
}

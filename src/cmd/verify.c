/* raftd verify: checks the checksums and the order of everything in a backup, or in a DATADIR that
 * no server uses. Changes nothing. */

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
#include "cmd/subcommand.h"
#include "store/datadir.h"
#include "store/verify.h"
#include "wire/dump.h"
#include "wire/pairs.h"

#define PIECE_BYTES (64u << 10)

static void print_fault(void *context, const char *fault)
{
    const char *const *part = context;

    printf("%s: %s\n", *part, fault);
    fflush(stdout);
}

/* ---- backups ---- */

/* A backup is read once from its beginning, because it may come through a pipe. */
struct source {
    const char *name;
    FILE *file;
    struct verify v;
    struct view piece; /* read last; empty at the end, and after an error, which was printed */
};

static void read_piece(struct source *s)
{
    static uint8_t buffer[PIECE_BYTES];
    size_t size = fread(buffer, 1, sizeof buffer, s->file);

    if (ferror(s->file))
        verify_fault(&s->v, "it cannot be read: %s", strerror(errno));
    s->piece = view_of(buffer, s->v.faults == 0 ? size : 0);
}

static void print_whole(const struct source *s, const char *kind, uint64_t cluster, struct raft_pos pos, uint64_t keys)
{
    printf("%s: a whole %s of cluster %" PRIu64 ": %" PRIu64 " keys as of entry %" PRIu64 " of term %" PRIu64 "\n",
           s->name, kind, cluster, keys, pos.index, pos.term);
}

static void verify_dump(struct source *s)
{
    struct dump_decoder *d = dump_decoder_new();
    uint64_t records = 0;
    enum dump_step step;
    struct record record;
    bool end = false;
    int err = 0;

    while (err == 0 && s->piece.size > 0) {
        dump_decoder_feed(d, s->piece);
        while ((err = dump_decoder_next(d, &step, &record)) == 0 && step != DUMP_WANTS_MORE) {
            records += step == DUMP_RECORD;
            end = step == DUMP_END;
        }
        if (err == 0)
            read_piece(s);
    }
    if (s->v.faults == 0 && (err != 0 || !end))
        verify_fault(&s->v, "at byte %" PRIu64 ", after %" PRIu64 " records: %s", dump_decoder_offset(d), records,
                     err != 0 ? dump_decoder_fault(d) : "it ends before its trailer does");
    if (s->v.faults == 0)
        print_whole(s, "dump", dump_decoder_header(d)->cluster, dump_decoder_header(d)->position, records);
    dump_decoder_free(d);
}

static void verify_lines(struct source *s)
{
    struct pairs_reader *r = pairs_reader_new();
    enum pairs_step step = PAIRS_HEADER;
    struct pairs_item item, header = {.cluster = 0};
    uint64_t pairs = 0;

    pairs_reader_feed(r, s->piece);
    while (s->v.faults == 0 && !(step == PAIRS_WANTS_MORE && s->piece.size == 0)) {
        if (step == PAIRS_WANTS_MORE) {
            read_piece(s);
            if (s->piece.size > 0)
                pairs_reader_feed(r, s->piece);
            else
                pairs_reader_end(r);
        }
        if (s->v.faults == 0 && pairs_reader_next(r, &step, &item) != 0)
            verify_fault(&s->v, "%s", pairs_reader_fault(r));
        else if (step == PAIRS_HEADER)
            header = item;
        else if (step == PAIRS_PAIR)
            pairs++;
    }
    if (s->v.faults == 0)
        print_whole(s, "backup", header.cluster, (struct raft_pos){header.index, header.term}, pairs);
    pairs_reader_free(r);
}

/* Whether the backup is complete and valid. */
static bool verify_backup(const char *name, FILE *file)
{
    struct source s = {.name = name, .file = file, .v = {.report = print_fault, .context = &name}};

    read_piece(&s);
    if (pairs_expected(s.piece))
        verify_lines(&s);
    else
        verify_dump(&s);
    return s.v.faults == 0;
}

static bool verify_file(const char *path)
{
    FILE *file = fopen(path, "re");
    const bool whole = file != NULL && verify_backup(path, file);

    if (file == NULL)
        fprintf(stderr, "raftd: cannot read %s: %s\n", path, strerror(errno));
    else
        fclose(file);
    return whole;
}

/* ---- a data directory ---- */

/* Results of the child processes, in shared memory. */
struct findings {
    struct verify_store store;
    struct verify_log log;
    unsigned faults;
};

/* Checks log or store in a child process, because a corrupt page of LMDB may crash it. */
static void verify_in_child(const struct datadir *d, enum datadir_path which, struct findings *f)
{
    const char *name = which == DATADIR_LOG ? "log" : "kv";
    struct verify v = {.report = print_fault, .context = &name};
    int status = 0;
    pid_t pid = 0;

    fflush(stdout);
    pid = fork();
    if (pid == 0) {
        if (which == DATADIR_LOG)
            verify_log(datadir_path(d, which), &f->store, &v, &f->log);
        else
            verify_store(datadir_path(d, which), &v, &f->store);
        f->faults += v.faults;
        fflush(stdout);
        _exit(0);
    }
    if (pid < 0 || waitpid(pid, &status, 0) != pid)
        verify_fault(&v, "no process can be started for the check: %s", strerror(errno));
    else if (WIFSIGNALED(status))
        verify_fault(&v, "reading it ends by signal %d (%s): a page is corrupt, or its file was truncated",
                     WTERMSIG(status), strsignal(WTERMSIG(status)));
    else if (WEXITSTATUS(status) != 0) /* a sanitizer, for example */
        verify_fault(&v, "reading it fails: a page is corrupt");
    f->faults += v.faults;
}

static void summarize(const char *path, const struct identity *i, const struct findings *f)
{
    printf("%s: sound: member %s of cluster %" PRIu64 ", term %" PRIu64 ", ", path, i->name, i->cluster,
           f->log.hard.term);
    if (f->log.last > f->log.base.index)
        printf("entries %" PRIu64 " to %" PRIu64 ", ", f->log.base.index + 1, f->log.last);
    else
        printf("no entries after %" PRIu64 ", ", f->log.base.index);
    printf("%" PRIu64 " keys as of entry %" PRIu64 ", hash %016" PRIx64 "\n", f->store.keys, f->store.applied.index,
           f->store.hash);
}

static bool is_there(const struct datadir *d, enum datadir_path which)
{
    return access(datadir_path(d, which), F_OK) == 0;
}

static bool verify_parts(const char *path, const struct datadir *d, struct findings *f)
{
    const struct identity *i = datadir_identity(d);

    if (i->joined != 0 && (i->cluster == 0 || i->id == 0 || i->name[0] == '\0')) {
        print_fault(&path, "its identity is of a member, but has no cluster, id or name");
        f->faults++;
    }
    if (is_there(d, DATADIR_KV)) /* a member that was killed in its first start has none yet */
        verify_in_child(d, DATADIR_KV, f);
    if (i->joined != 0 || is_there(d, DATADIR_LOG))
        verify_in_child(d, DATADIR_LOG, f);
    if (is_there(d, DATADIR_DUMP))
        f->faults += !verify_file(datadir_path(d, DATADIR_DUMP));
    if (f->faults == 0)
        summarize(path, i, f);
    return f->faults == 0;
}

static bool verify_datadir(const char *path)
{
    struct findings *f = mmap(NULL, sizeof *f, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    struct datadir *d = NULL;
    struct why why = {"out of memory"};
    const int err = f == MAP_FAILED ? ERR_NO_RESOURCES : datadir_look(path, &d, &why);
    const bool sound = err == 0 && verify_parts(path, d, f);

    if (err == ERR_CORRUPT || err == ERR_FORMAT) /* a finding: the identity is corrupt */
        printf("%s\n", why.text);
    else if (err != 0)
        fprintf(stderr, "raftd: %s\n", why.text);
    datadir_close(d);
    if (f != MAP_FAILED)
        munmap(f, sizeof *f);
    return sound;
}

/* ---- the command ---- */

int verify_main(int argc, char **argv)
{
    const struct subcommand command = {
        .name = "verify",
        .usage = "[options] DATADIR|FILE",
        .about = "Checks the checksums and the order of everything in the DATADIR of a stopped\nserver, or in a "
                 "backup, - for standard input, and prints a line for each error.\nChanges nothing.",
        .operands = {"DATADIR or FILE"},
    };
    const char *path = NULL;
    int status = subcommand_parse(&command, argc, argv, &path);
    struct stat st;
    bool sound;

    if (status != SUBCOMMAND_RUNS)
        return status;
    if (strcmp(path, "-") == 0)
        sound = verify_backup("standard input", stdin);
    else
        sound = stat(path, &st) == 0 && S_ISDIR(st.st_mode) ? verify_datadir(path) : verify_file(path);
    return sound ? EXIT_SUCCESS : EXIT_FAILURE;
}

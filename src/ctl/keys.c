/* The verbs for keys and values: get, ls, put, del, watch and backup. */
#include <fcntl.h>
#include <libgen.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/wait.h>

#include "base/checksum.h"
#include "ctl/ctl.h"
#include "wire/dump.h"
#include "wire/key.h"
#include "wire/pairs.h"

#define STDIN_MAX (33 << 20) /* more than any -max-value-size */

static struct view decoded; /* the operand of the last in_url */

const char *in_url(const char *operand)
{
    static uint8_t space[COMMAND_KEY_MAX];
    static struct bytes text = {.limit = SSIZE_MAX};

    if (key_decode(view_of_text(operand ? operand : ""), space, &decoded) != 0)
        errx(USAGE, "a key has at most %d bytes, and a %% in it is written %%25", COMMAND_KEY_MAX);
    bytes_reset(&text);
    key_encode(&text, decoded);
    bytes_append_char(&text, '\0');
    return (const char *)text.data;
}

void run_get(void)
{
    require(ask(&(struct request){0}, "/db/%s?stale=%d", in_url(words[1]), !!given[STALE]));
    if (given[JSON])
        pairs_append(&buffer, &(struct record){.key = decoded, .value = bytes_view(&body), .revision = answer.etag});
    bytes_append_text(&body, isatty(STDOUT_FILENO) ? "\n" : "");
    print(given[JSON] ? &buffer : &body);
}

void run_ls(void)
{
    const struct request text = {0}, json = {.header = "Accept: application/json"};

    require(ask(given[JSON] ? &json : &text, "/db/?prefix=%s&stale=%d", in_url(words[1]), !!given[STALE]));
    print(&body);
}

void run_write(void)
{
    bool is_put = strcmp(*words, "put") == 0;
    const char *value = is_put ? words[2] : "";
    struct request r = {.method = is_put ? "PUT" : "DELETE", .once = true};
    uint64_t etag = 0;

    if (given[IF_ETAG] && (text_u64(given[IF_ETAG], INT64_MAX, &etag) != 0 || etag == 0))
        errx(USAGE, "-if-etag takes a number above 0, not \"%s\"", given[IF_ETAG]);
    if (given[IF_ETAG] || given[IF_ABSENT])
        snprintf(r.header, sizeof r.header, given[IF_ETAG] ? "If-Match: \"%lu\"" : "If-None-Match: *", etag);
    if (value && strcmp(value, "-") != 0)
        bytes_append_text(&buffer, value);
    else
        buffer.size = fread(bytes_reserve(&buffer, STDIN_MAX), 1, STDIN_MAX, stdin);
    if (ferror(stdin))
        err(LOCAL_ERROR, "standard input");
    r.body = bytes_view(&buffer);
    require(ask(&r, ttl_ms ? "/db/%s?ttl=%lums" : "/db/%s", in_url(words[1]), ttl_ms));
    if (given[JSON])
        printf(is_put ? "{\"etag\":%lu}\n" : "{}\n", answer.etag);
}

/* ---- watch ---- */

static json_t *pending;    /* lines without their revision, which a resumed stream sends again */
static long revision = -1; /* -1: the stream begins with a listing */

static void report(const json_t *line)
{
    const char *event = number_of(line, "gone") ? "gone" : number_of(line, "deleted") ? "del" : "put";
    const json_t *shown = given[JSON] ? line : json_object_get(line, "value");

    if (*command) {
        setenv("RAFTD_EVENT", event, 1);
        pid_t job = start_command(text_of(line, "key"), (uint64_t)number_of(line, "etag"), 0);
        if (job == 0 || waitpid(job, NULL, 0) < 0)
            exit(NO_COMMAND);
        return;
    }
    if (!given[JSON])
        printf("%s %s %ld%s", event, text_of(line, "key"), number_of(line, "etag"), shown ? " " : "");
    json_dumpf(shown, stdout, JSON_COMPACT | JSON_ENCODE_ANY);
    if (puts("") < 0 || fflush(stdout) != 0)
        err(LOCAL_ERROR, "standard output");
}

static void take_changes(struct view piece)
{
    while (piece.size > 0 && memchr(piece.data, '\n', piece.size)) {
        struct view end = text_cut(&piece, '\n');

        bytes_append(&buffer, end.data, end.size);
        json_auto_t *line = parse(&buffer);
        bytes_reset(&buffer);
        if (json_object_get(line, "key")) {
            json_array_append(pending, line);
        } else if (json_object_get(line, "revision")) {
            for (size_t i = 0; i < json_array_size(pending); i++)
                report(json_array_get(pending, i));
            json_array_clear(pending);
            revision = number_of(line, "revision");
        }
    }
    bytes_append(&buffer, piece.data, piece.size);
}

void run_watch(void)
{
    json_auto_t *gone = json_pack("{s:b}", "gone", true);

    pending = json_array();
    for (unsigned streams = 0, refusals = 0;; streams++, turn++) {
        enum outcome outcome =
            ask(&(struct request){.take = take_changes, .limit_ms = 15000},
                revision < 0 ? "/db/?watch&prefix=%s" : "/db/?watch&prefix=%s&since=%ld", in_url(words[1]), revision);

        refusals = answer.status == 410 ? refusals + 1 : 0;
        if (refusals == server_count) {
            report(gone);
            revision = -1;
        } else if (outcome == NOT_APPLIED && streams > 0) {
            warnx("still trying: %s", answer.why.text);
        } else if (refusals == 0) {
            require(outcome);
        }
        json_array_clear(pending);
        bytes_reset(&buffer);
        usleep(100000);
    }
}

/* ---- backup ---- */

static char part_path[PATH_MAX];
static FILE *part;

static void remove_part(void)
{
    unlink(part_path);
}

static void take_dump(struct view piece)
{
    if (fwrite(piece.data, 1, piece.size, part) != piece.size || fflush(part) != 0)
        err(LOCAL_ERROR, "%s", part_path);
}

/* A dump ends with the checksum of all bytes before it (wire/dump.h). */
static bool part_is_whole(size_t size)
{
    const uint8_t *dump = mmap(NULL, size, PROT_READ, MAP_SHARED, fileno(part), 0);

    if (dump == MAP_FAILED)
        err(LOCAL_ERROR, "%s", part_path);
    return memcmp(dump + size - 8, &(uint64_t){htole64(checksum(dump, size - 8, 0))}, 8) == 0;
}

void run_backup(void)
{
    /* A member sends nothing until it has written the backup to its own disk. */
    const struct request r = {.take = take_dump, .limit_ms = MAX(timeout_ms, 600000)};
    char *path = words[1];
    struct stat old;

    if (strcmp(path, "-") == 0 || (lstat(path, &old) == 0 && !S_ISREG(old.st_mode)))
        errx(USAGE, "%s is not a regular file", path);
    snprintf(part_path, sizeof part_path, "%s.XXXXXX", path);
    int fd = mkstemp(part_path);
    if (fd < 0 || atexit(remove_part) != 0 || !(part = fdopen(fd, "w")))
        err(LOCAL_ERROR, "%s", path);
    require(ask(&r, "/backup?stale=%d", !!given[STALE]));
    if (ftell(part) < DUMP_LEAST_BYTES || !part_is_whole((size_t)ftell(part)))
        errx(NOT_APPLIED, "the backup broke off or is damaged: %s stays as it was", path);
    if (fsync(fd) != 0 || rename(part_path, path) != 0 || (fd = open(dirname(path), O_RDONLY)) < 0 || fsync(fd) != 0)
        err(LOCAL_ERROR, "%s", path);
}

#include "base/upload_destination.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/checksum.h"
#include "base/clock.h"
#include "base/limits.h"
#include "base/text.h"

static const char offsite[] = "raftd-offsite";

static const char *variable_or(const char *name, const char *otherwise)
{
    const char *value = getenv(name);

    return value != NULL && value[0] != '\0' ? value : otherwise;
}

/* ---- the program to ask ---- */

bool upload_program_is_offsite(const char *program)
{
    return strcmp(basename(program), offsite) == 0;
}

/* raftd-offsite is installed beside raftd and raftctl. PATH may have another release. */
static bool find_beside_self(char path[PATH_MAX])
{
    char self[PATH_MAX];

    if (realpath("/proc/self/exe", self) == NULL)
        return false;
    *strrchr(self, '/') = '\0';
    return path_join(path, PATH_MAX, self, offsite) == 0 && access(path, X_OK) == 0;
}

void upload_destination_init(struct upload_destination *d, const char *upload_program)
{
    *d = (struct upload_destination){.question = {.program = d->program, .limit_ms = UPLOAD_QUESTION_MS}};
    if (variable_or("OFFSITE_REMOTE", NULL) == NULL)
        return;
    if (upload_program_is_offsite(upload_program))
        snprintf(d->program, sizeof d->program, "%s", upload_program);
    else if (!find_beside_self(d->program))
        snprintf(d->program, sizeof d->program, "%s", offsite);
    d->is_in_doubt = true;
}

void upload_destination_clear(struct upload_destination *d)
{
    backup_command_stop(&d->question);
}

/* ---- when to ask ---- */

static uint64_t sum_of_metadata(const char *path, uint64_t seed)
{
    struct stat s;

    if (stat(path, &s) != 0 || !S_ISREG(s.st_mode))
        return seed;

    const uint64_t facts[] = {s.st_ino, (uint64_t)s.st_size, (uint64_t)s.st_ctim.tv_sec, (uint64_t)s.st_ctim.tv_nsec};
    return checksum(facts, sizeof facts, seed);
}

/* A file that is being rewritten looks like a new destination for a moment, so the question waits,
 * and one that is already running is void. */
static void watch_files(struct upload_destination *d)
{
    const uint64_t keys = sum_of_metadata(variable_or("OFFSITE_RECIPIENTS", "/etc/raftd/recipients"), 1);
    const uint64_t files = sum_of_metadata(variable_or("RCLONE_CONFIG", "/etc/raftd/rclone.conf"), keys);
    const bool is_waiting = d->is_in_doubt && d->question.pid == 0;

    if (files != d->files && !is_waiting) {
        backup_command_stop(&d->question);
        d->retry = (struct backoff){.due_ms = clock_now_ms() + UPLOAD_SETTLE_MS};
        d->is_in_doubt = true;
    }
    d->files = files;
}

/* ---- the question ---- */

/* Returns ERR_AGAIN if there is no new result. */
static enum err ask(struct upload_destination *d, uint64_t *answer, struct why *why)
{
    const char *line = d->question.line;
    enum err err = 0;

    if (d->question.pid == 0 && clock_now_ms() < d->retry.due_ms)
        return ERR_AGAIN;
    if (d->question.pid == 0)
        err = backup_command_start_with(&d->question, "destination", why);
    if (err == 0)
        err = backup_command_poll(&d->question, why);
    if (err != 0)
        return err;
    if (strlen(line) != 64 || !text_consists_of(line, "0123456789abcdef"))
        return why_set(why, ERR_MALFORMED, "%.100s has printed no fingerprint", d->program);
    *answer = MAX(checksum(line, strlen(line), 0), 1);
    return 0;
}

static enum upload_destination_news adopt(uint64_t *fingerprint, uint64_t answer)
{
    if (answer == *fingerprint)
        return UPLOAD_DESTINATION_NO_NEWS;
    *fingerprint = answer;
    return UPLOAD_DESTINATION_NEW;
}

enum upload_destination_news upload_destination_watch(struct upload_destination *d, uint64_t *fingerprint,
                                                      struct why *why)
{
    uint64_t answer = 0;
    struct why cause;

    if (d->program[0] == '\0')
        return adopt(fingerprint, 0);
    watch_files(d);

    const enum err err = ask(d, &answer, &cause);
    if (err == ERR_AGAIN)
        return UPLOAD_DESTINATION_NO_NEWS;
    d->is_in_doubt = false;
    if (err == 0) {
        d->retry = (struct backoff){.due_ms = UINT64_MAX};
        return adopt(fingerprint, answer);
    }

    const bool has_failed_before = d->retry.delay_ms != 0;
    backoff_extend(&d->retry, UPLOAD_QUESTION_RETRY_MAX_MS);
    why_printf(why, "a new destination cannot be noticed until this release's raftd-offsite answers: %.300s",
               cause.text);
    return has_failed_before ? UPLOAD_DESTINATION_NO_NEWS : UPLOAD_DESTINATION_UNKNOWN;
}

#include "server/tasks/backup_uploader.h"

#include <stdlib.h>
#include <sys/param.h>

#include "base/check.h"
#include "base/clock.h"
#include "base/logger.h"
#include "base/options.h"
#include "server/tasks/limits.h"

void backup_uploader_init(struct backup_uploader *u, const struct backup_directory *f, const struct options *o)
{
    *u = (struct backup_uploader){
        .directory = f,
        .command = {.program = o->backup_command, .limit_ms = MAX(o->backup_every_ms, BACKUP_COMMAND_LIMIT_MIN_MS)},
        .is_queue_stale = true,
        .every_ms = o->backup_every_ms,
    };
    if (backup_uploader_has_command(u))
        upload_destination_init(&u->watch, o->backup_command);
}

void backup_uploader_clear(struct backup_uploader *u)
{
    backup_command_stop(&u->command);
    upload_destination_clear(&u->watch);
    free(u->queue.all);
}

bool backup_uploader_has_command(const struct backup_uploader *u)
{
    return u->command.program != NULL;
}

uint64_t backup_uploader_running(const struct backup_uploader *u)
{
    return u->command.pid != 0 ? u->sending->name.serial : 0;
}

bool backup_uploader_awaits_data(const struct backup_uploader *u)
{
    return backup_uploader_has_command(u) && !u->is_queue_stale && !u->queue.has_had_data;
}

struct service_uploads backup_uploader_status(const struct backup_uploader *u)
{
    return (struct service_uploads){.has_command = backup_uploader_has_command(u),
                                    .elsewhere = u->elsewhere,
                                    .sent = u->queue.sent,
                                    .newest = u->newest};
}

/* ---- the state that survives a restart ---- */

void backup_uploader_resume(struct backup_uploader *u, const struct backup_files *own, struct backup_clocks at)
{
    const struct backup_sent saved = backup_directory_sent(u->directory);

    u->queue.sent = saved.serial;
    u->destination = saved.destination;
    u->elsewhere = saved.elsewhere;
    u->written_ms = saved.written_ms;
    if (saved.written_ms == 0 && own->count > 0)
        u->written_ms = own->all[own->count - 1].name.time_ms;
    u->refresh_at = at.now + UPLOAD_REFRESH_MS;

    const struct service_uploads uploads = backup_uploader_status(u);
    for (size_t i = 0; i < own->count; i++) {
        const struct backup_name *name = &own->all[i].name;

        if (service_uploads_include(&uploads, name) && name->serial > u->newest.serial)
            u->newest = *name;
    }
    backup_uploader_review(u, at);
}

static void save(const struct backup_uploader *u)
{
    const struct backup_sent state = {
        .serial = u->queue.sent, .destination = u->destination, .elsewhere = u->elsewhere, .written_ms = u->written_ms};
    struct why why;

    if (backup_directory_record_sent(u->directory, &state, &why) != 0)
        log_warn("-backup-command will get that backup again after a restart: error=\"%s\"", why.text);
}

/* ---- when the destination needs a new file ---- */

/* A command that is running may have read the old settings. A new member needs no further file for
 * its first destination. */
static void review_destination(struct backup_uploader *u)
{
    const bool had_destination = u->destination != 0;
    struct why why;
    const enum upload_destination_news news = upload_destination_watch(&u->watch, &u->destination, &why);

    if (news == UPLOAD_DESTINATION_UNKNOWN)
        log_warn("the destination of -backup-command is unknown: error=\"%s\"", why.text);
    if (news != UPLOAD_DESTINATION_NEW)
        return;
    u->elsewhere = MAX(MAX(u->queue.sent, u->queue.highest_done), backup_uploader_running(u));
    if (u->elsewhere == 0 && !had_destination)
        return;
    log_info("the destination or the key of the uploads has changed, so a new backup is due");
    u->newest = (struct backup_name){};
    u->needs_new_file = true;
}

/* Only the wall clock knows the time before the start. It is compared with its own reading at the
 * last backup, since a name may have the leader's time. So a wrong clock causes one refresh. */
static bool is_refresh_due(const struct backup_uploader *u, struct backup_clocks at)
{
    if (at.now >= u->refresh_at)
        return true;
    if (at.now < u->trusts_wall_at)
        return false;
    if (at.wall_ms + BACKUP_CLOCK_SLACK_MS < u->written_ms)
        return true;
    return at.wall_ms >= u->written_ms + UPLOAD_REFRESH_MS;
}

void backup_uploader_review(struct backup_uploader *u, struct backup_clocks at)
{
    if (!backup_uploader_has_command(u))
        return;
    review_destination(u);
    if (u->queue.has_had_data && is_refresh_due(u, at)) {
        u->needs_new_file = true;
        u->trusts_wall_at = at.now + MIN(u->every_ms, BACKUP_CLOCK_SLACK_MS);
    }
}

void backup_uploader_add(struct backup_uploader *u, const struct backup_name *name, struct backup_clocks at)
{
    if (!backup_uploader_has_command(u))
        return;
    if (u->needs_new_file)
        u->queue.urgent = name->serial;
    u->needs_new_file = false;
    u->is_queue_stale = true;
    u->queue.retries.pause.due_ms = 0;
    u->written_ms = at.wall_ms;
    u->refresh_at = at.now + UPLOAD_REFRESH_MS;
    save(u);
}

/* ---- the command ---- */

enum err backup_uploader_start(struct backup_uploader *u, const struct backup_files *own, struct why *why)
{
    const raft_time now = clock_now_ms();
    enum err err = 0;

    CHECK(u->command.pid == 0);
    review_destination(u); /* or else this upload could be attributed to the old one */
    backup_queue_update(&u->queue, u->directory, own);
    u->is_queue_stale = false;

    struct backup_upload *next = backup_queue_next(&u->queue, &u->due_at);
    if (u->watch.is_in_doubt)
        u->due_at = now + BACKUP_COMMAND_POLL_MS;
    u->sending = now >= u->due_at ? next : NULL;
    if (u->sending == NULL)
        return 0;
    err = backup_command_start(&u->command, backup_directory_path(u->directory->path, &u->sending->name).text, why);
    if (err != 0) {
        backup_queue_failed(&u->queue, u->sending, u->every_ms);
        return err;
    }
    return ERR_AGAIN;
}

enum err backup_uploader_poll(struct backup_uploader *u, struct why *why)
{
    const struct backup_name *name = &u->sending->name;
    const enum err err = backup_command_poll(&u->command, why);

    if (err == ERR_AGAIN)
        return err;
    if (err != 0) {
        backup_queue_failed(&u->queue, u->sending, u->every_ms);
        return err;
    }
    backup_queue_succeeded(&u->queue, u->sending);
    if (name->serial > MAX(u->newest.serial, u->elsewhere))
        u->newest = *name;
    log_info("-backup-command has taken a backup: file=%s", backup_name_format(name).text);
    save(u);
    return 0;
}

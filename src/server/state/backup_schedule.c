#include "server/state/backup_schedule.h"

#include <sys/param.h>

#include "base/check.h"
#include "server/state/limits.h"
#include "server/state/shared.h"

void backup_schedule_init(struct backup_schedule *b, raft_time now, raft_time every_ms, uint64_t random)
{
    const uint64_t base_id = random % BACKUP_REQUEST_BASE_LIMIT;

    *b = (struct backup_schedule){
        .every_ms = every_ms,
        .owed_from = now,
        .writing.next_at = now,
        .sending.next_at = RAFT_NEVER,
        .review_at = RAFT_NEVER,
        .made.as_of = now,
        .checked.as_of = now,
        .base_id = base_id,
        .last_id = base_id,
        .ended.id = base_id,
    };
}

void backup_schedule_resume(struct backup_schedule *b, raft_time now, uint64_t age_ms)
{
    b->made = (struct backup_age){.ms = age_ms, .as_of = now};
    b->checked = b->made;
}

void backup_schedule_resume_interval(struct backup_schedule *b, raft_time now, uint64_t age_ms)
{
    b->owed_from = now + b->every_ms - MIN(age_ms, b->every_ms);
    b->writing.next_at = b->owed_from;
}

bool backup_schedule_is_due(const struct backup_schedule *b, raft_time now)
{
    return now >= b->owed_from;
}

void backup_schedule_met(struct backup_schedule *b, raft_time began)
{
    b->checked = (struct backup_age){.as_of = began};
    if (backup_schedule_is_due(b, began))
        b->owed_from = began + b->every_ms;
    b->writing.next_at = b->owed_from;
}

void backup_schedule_failed(const struct backup_schedule *b, raft_time now, struct backup_attempts *attempts)
{
    attempts->failures++;
    attempts->pause_ms = MIN(MAX(2 * attempts->pause_ms, BACKUP_RETRY_MIN_MS), b->every_ms);
    attempts->next_at = now + attempts->pause_ms;
}

uint64_t backup_schedule_request(struct backup_schedule *b, raft_time now)
{
    b->last_id++;
    if (backup_schedule_has_request(b))
        b->writing.next_at = MIN(b->writing.next_at, now);
    return b->last_id;
}

bool backup_schedule_has_request(const struct backup_schedule *b)
{
    return b->active.id == 0 && b->last_id > b->ended.id;
}

void backup_schedule_begin_request(struct backup_schedule *b)
{
    CHECK(backup_schedule_has_request(b));
    b->active = (struct backup_request){.id = b->last_id, .state = BACKUP_REQUEST_WRITING};
}

void backup_schedule_end_request(struct backup_schedule *b, const struct why *failure)
{
    CHECK(b->active.id != 0);
    b->ended = b->active;
    b->ended.state = failure == NULL ? BACKUP_REQUEST_DONE : BACKUP_REQUEST_FAILED;
    if (failure != NULL)
        b->ended.why = *failure;
    b->active = (struct backup_request){};
}

struct backup_request backup_schedule_find_request(const struct backup_schedule *b, uint64_t id)
{
    struct backup_request found = {.state = BACKUP_REQUEST_WRITING};

    if (id <= b->base_id || id > b->last_id)
        found.state = BACKUP_REQUEST_UNKNOWN;
    else if (id <= b->ended.id)
        found = b->ended;
    else if (id <= b->active.id)
        found = b->active;
    found.id = id;
    found.has_command = b->uploads.has_command;
    return found;
}

static uint64_t age_ms(struct backup_age age, raft_time now)
{
    return age.ms + (now - MIN(now, age.as_of));
}

struct service_backups backup_schedule_status(const struct backup_schedule *b, raft_time now)
{
    return (struct service_backups){
        .every_ms = b->every_ms,
        .count = b->count,
        .time_ms = b->newest_time_ms,
        .revision = b->newest_revision,
        .age_ms = age_ms(b->made, now),
        .oldest_time_ms = b->oldest_time_ms,
        .oldest_revision = b->oldest_revision,
        .checked_ms = age_ms(b->checked, now),
        .failures = b->writing.failures,
        .command_failures = b->sending.failures,
        .uploads = b->uploads,
    };
}

void backup_schedule_add_condition(const struct shared *s, raft_time now, struct conditions *out)
{
    const struct backup_schedule *b = &s->backups;
    struct why obstacle;

    if (b->every_ms == 0 || condition_holds(out, CONDITION_BACKUP_FAILS))
        return;
    if (now <= b->owed_from + MAX(b->every_ms, BACKUP_OVERDUE_MIN_MS))
        return;
    if (availability_explain(s, USE_BACKUP, now, &obstacle) != SERVICE_OK)
        conditions_raise(out, CONDITION_BACKUP_OVERDUE,
                         "a backup is overdue, because %s; it will be written once that is resolved", obstacle.text);
    else
        conditions_raise(out, CONDITION_BACKUP_OVERDUE,
                         "a backup takes longer than -backup-every, and the store may grow meanwhile; check whether "
                         "the disk of -backup-dir hangs, or raise -backup-every");
}

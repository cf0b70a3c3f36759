#include "base/upload_retries.h"

#include <sys/param.h>

#include "base/clock.h"

static bool is_refused(struct upload_failures file)
{
    return file.refused_ms != 0;
}

/* Of the files that have not failed, the newest is the best probe: a destination that refuses to
 * replace objects may already have thousands of the older ones. */
bool upload_retries_prefer(const struct upload_retries *r, struct upload_failures file, struct upload_failures older)
{
    if (is_refused(file) != is_refused(older))
        return is_refused(older);
    if (!is_refused(file) && r->pause.delay_ms == 0)
        return false;
    return file.last <= older.last;
}

uint64_t upload_retries_due_ms(const struct upload_retries *r, struct upload_failures next)
{
    return is_refused(next) ? MAX(r->pause.due_ms, r->rotation.due_ms) : r->pause.due_ms;
}

void upload_retries_succeeded(struct upload_retries *r, struct upload_failures *file)
{
    if (is_refused(*file))
        r->rotation = (struct backoff){};
    r->pause = (struct backoff){};
    r->has_just_succeeded = true;
    *file = (struct upload_failures){};
}

/* The failure of a refused file says nothing about the destination, so it delays no other file. */
void upload_retries_failed(struct upload_retries *r, struct upload_failures *file, uint64_t pause_max_ms)
{
    const bool fails_alone = file->last != 0 && r->has_just_succeeded;

    backoff_extend(is_refused(*file) ? &r->rotation : &r->pause, pause_max_ms);
    if (fails_alone && !is_refused(*file))
        file->refused_ms = clock_now_ms();
    file->last = ++r->failures;
    r->has_just_succeeded = false;
}

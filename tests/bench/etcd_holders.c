/* Arrival times would prove little, because a caller sends its Unlock as soon as it has the lock.
 * Also, the Lock response of the next holder may overtake the Unlock response of the previous one.
 * Their revisions are therefore compared when the later of the two responses arrives. */
#include "etcd_holders.h"

#include <sys/param.h>

#include "base/check.h"

struct lock {
    struct holder *holder; /* the latest one, until its Unlock response arrives */
    int64_t unlocked_revision;
};

static struct lock *locks;

void holders_init(unsigned lock_count)
{
    locks = xcalloc(lock_count, sizeof *locks);
}

bool holders_note_lock(struct holder *holder, int64_t revision)
{
    struct lock *lock = &locks[holder->lock];

    if (lock->holder != NULL)
        lock->holder->successor_revision = revision;
    lock->holder = holder;
    holder->locked_revision = revision;
    holder->successor_revision = INT64_MAX;
    return revision >= lock->unlocked_revision;
}

bool holders_note_unlock(struct holder *holder, int64_t revision)
{
    struct lock *lock = &locks[holder->lock];

    if (lock->holder == holder)
        lock->holder = NULL;
    lock->unlocked_revision = MAX(lock->unlocked_revision, revision);
    if (revision <= holder->locked_revision)
        return false;
    return revision <= holder->successor_revision;
}

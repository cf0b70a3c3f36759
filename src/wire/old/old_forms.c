#include "wire/old/old_forms.h"

#include "base/check.h"
#include "wire/metadata.h"
#include "wire/old/old_lease.h"

bool old_entry_can_have_step(const struct txn_step *step)
{
    return !txn_step_is_long(step);
}

bool old_entry_can_have_record(const struct record *r)
{
    if (r->key.size > OLD_KEY_MAX)
        return false;
    return r->created == 0 && r->version == 0;
}

bool old_dump_can_have(unsigned format, const struct record *r)
{
    CHECK(format < FORMAT_HISTORY);
    if (r->key.size > OLD_KEY_MAX)
        return false;
    if (r->version == 1 && r->created != r->revision)
        return false; /* a restore created its keys again */
    if (format == FORMAT_ATTRIBUTES)
        return true;
    return r->version == 1 && r->lease == 0 && r->ttl_ms == 0;
}
